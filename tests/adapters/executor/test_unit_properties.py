"""The small D-Bus client of `pcs status`, on a real bus with a made-up systemd behind it."""

import asyncio
import shutil
import socket
from pathlib import Path

import pytest
from fake_systemd import PATH, Unit, fake_systemd

from paceline.adapters.host.unit_properties import read_unit_properties

pytestmark = pytest.mark.skipif(not shutil.which("dbus-daemon"), reason="needs dbus-daemon")
NAMES = ("ActiveState", "LoadState")


def read(folder: Path, *units: str) -> list[dict[str, str]]:
    async def run() -> list[dict[str, str]]:
        async with fake_systemd(folder) as (manager, _):
            running = Unit("my-db.service")
            running.active_state = "active"
            manager.bus.export(f"{PATH}/unit/my_2ddb_2eservice", running)
            manager.bus.export(f"{PATH}/unit/web_2eservice", Unit("web.service", is_there=False))
            return await asyncio.to_thread(read_unit_properties, units, NAMES, 60, f"{folder}/bus")

    return asyncio.run(run())


def test_each_unit_gets_its_own_values(tmp_path: Path) -> None:
    assert read(tmp_path, "my-db.service", "web.service") == [
        {"ActiveState": "active", "LoadState": "loaded"},
        {"ActiveState": "inactive", "LoadState": "not-found"},
    ]


def test_error_reply_is_not_taken_for_a_value(tmp_path: Path) -> None:
    with pytest.raises(ConnectionError):
        read(tmp_path, "unknown.service", "web.service")


def test_silent_bus_is_given_up(tmp_path: Path) -> None:
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"{tmp_path}/bus")
        listener.listen()
        with pytest.raises(TimeoutError):
            read_unit_properties(["web.service"], NAMES, 0.01, f"{tmp_path}/bus")
