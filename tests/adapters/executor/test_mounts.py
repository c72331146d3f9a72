"""A start runs its agent only if the device holds the recorded file system."""

import asyncio
import subprocess

import pytest
from msgspec.structs import replace

from paceline.model.host.file_system import ACTION_META

UUID, OTHER = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"


def started(site, made, record):
    async def start():
        executor = site.executor()
        executor.execute(replace(made, action=replace(made.action, meta=((ACTION_META, record),))))
        (finished,) = await site.wait_for(1)
        await executor.close(wait_ms_max=5000)
        return finished.result.entry

    return asyncio.run(start())


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    ("found", "recorded", "reason"),
    [
        (UUID, "disk", ""),
        (OTHER, "disk", f"holds the file system {OTHER}"),
        ("", "disk", "has failed, timed out or found no file system"),
        pytest.param(OTHER, "earlier", "", id="the user has chosen another device"),
    ],
)
def test_other_file_system_is_never_mounted(
    site, make_operation, tmp_path, found, recorded, reason
):
    disk, ran = tmp_path / "disk", tmp_path / "ran"
    disk.write_bytes(bytes(2 << 20))
    if found:
        subprocess.run(["/sbin/mkfs.ext2", "-q", "-U", found, disk], check=True)
    site.agent("agent", f'[ "$1" != start ] || touch {ran}')
    made = make_operation("start", parameters=(("device", str(disk)),))
    entry = started(site, made, f"{tmp_path / recorded}={UUID}")
    assert (ran.exists(), entry.rc) == (not reason, int(bool(reason)))
    assert reason in entry.exit_reason


def test_start_waits_for_a_device_that_udev_has_yet_to_name(site, make_operation, tmp_path):
    disk, link = tmp_path / "disk", tmp_path / "link"
    disk.write_bytes(bytes(2 << 20))
    subprocess.run(["/sbin/mkfs.ext2", "-q", "-U", UUID, disk], check=True)
    site.folders.tools.mkdir(exist_ok=True)
    (udevadm := site.folders.tools / "udevadm").write_text(f"#!/bin/sh\nln -s {disk} {link}\n")
    udevadm.chmod(0o755)
    site.agent("agent", "true")
    made = make_operation("start", parameters=(("device", str(link)),))
    assert started(site, made, f"{link}={UUID}").rc == 0
