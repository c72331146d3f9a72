"""The machine's watchdog, as a file."""

import os
import struct
from pathlib import Path

import pytest

from paceline.adapters.watchdog import device as watchdog_device
from paceline.adapters.watchdog.device import WatchdogDevice, can_be_disarmed

SUPPORT, SET_TIMEOUT, GET_TIMEOUT = 0x80285700, 0xC0045706, 0x80045707
MAGIC_CLOSE = 0x0100


@pytest.mark.parametrize(("is_clean", "written"), [(True, b"..V"), (False, b"..")])
def test_watchdog_is_disarmed_only_at_a_clean_end(
    tmp_path: Path, is_clean: bool, written: bytes
) -> None:
    path = tmp_path / "watchdog"
    path.touch()
    device = WatchdogDevice(path)
    device.feed()
    device.feed()
    device.close(is_clean=is_clean)
    assert path.read_bytes() == written


@pytest.mark.parametrize(
    ("path", "expected"),
    [("watchdog", False), ("watchdog0", False), ("watchdog1", True), ("watchdog2", True)],
)
def test_watchdog_that_cannot_be_disarmed_is_known_before(
    tmp_path: Path, path: str, expected: bool
) -> None:
    for name, told in (("watchdog0", "1\n"), ("watchdog1", "0\n")):
        (tmp_path / name).mkdir()
        (tmp_path / name / "nowayout").write_text(told)
    assert can_be_disarmed(Path("/nowhere") / path, tmp_path) is expected


def test_watchdog_that_is_not_there_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        WatchdogDevice(tmp_path / "watchdog")


def test_device_that_does_not_say_its_time_is_not_believed_to_take_another() -> None:
    device = WatchdogDevice(Path("/dev/null"))
    assert device.set_reset_seconds(5) == 0
    device.close(is_clean=True)


@pytest.mark.parametrize(
    ("options", "steps", "wanted", "expected"),
    [
        (MAGIC_CLOSE, 1, 5, 5),
        (MAGIC_CLOSE | 0x80, 1, 0, 60),
        (MAGIC_CLOSE, 4, 5, 8),
        (0x80, 1, 5, 0),
    ],
)
def test_device_counts_only_where_it_goes_on_without_its_owner(
    monkeypatch: pytest.MonkeyPatch, options: int, steps: int, wanted: int, expected: int
) -> None:
    """Without the magic close a dead daemon would stop it: then nobody may rely on it."""
    seconds = [60]

    def ioctl(_file: int, request: int, given: bytes) -> bytes:
        if request == SUPPORT:
            return struct.pack("II32s", options, 1, b"test")
        if request == SET_TIMEOUT:
            (asked,) = struct.unpack("i", given)
            seconds[0] = -(-asked // steps) * steps
        return struct.pack("i", seconds[0])

    monkeypatch.setattr(watchdog_device.fcntl, "ioctl", ioctl)
    device = WatchdogDevice(Path("/dev/null"))
    assert device.set_reset_seconds(wanted) == expected
    device.close(is_clean=True)


def test_plain_file_does_not_count_as_a_watchdog(tmp_path: Path) -> None:
    """`echo V >/dev/watchdog` leaves one on a machine whose driver is not loaded."""
    (tmp_path / "watchdog").touch()
    device = WatchdogDevice(tmp_path / "watchdog")
    assert device.set_reset_seconds(7) == 0
    device.close(is_clean=False)


def test_fifo_of_a_lab_counts_only_while_it_is_read(tmp_path: Path) -> None:
    os.mkfifo(path := tmp_path / "watchdog")
    with pytest.raises(OSError, match="No such device or address"):
        WatchdogDevice(path)
    reader = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    device = WatchdogDevice(path)
    assert device.set_reset_seconds(7) == 7
    device.close(is_clean=False)
    os.close(reader)
