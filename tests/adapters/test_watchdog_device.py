"""The machine's watchdog devices: each driver's ioctls, and what sysfs says about them."""

import errno
import os
import struct
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from paceline.adapters.watchdog import device as watchdog_device
from paceline.adapters.watchdog.device import IPMI_PARAMETERS, WatchdogDevice, open_device
from paceline.adapters.watchdog.inventory import read_watchdogs
from paceline.model.host.watchdog_devices import find_backup, find_device
from paceline.model.host.watchdog_feeding import Feeding

SUPPORT, SET_TIMEOUT, GET_TIMEOUT = 0x80285700, 0xC0045706, 0x80045707
SET_PRETIMEOUT, GET_PRETIMEOUT = 0xC0045708, 0x80045709
MAGIC_CLOSE = 0x0100
HPWDT, ESB, SOFT = "HPE iLO2+ HW Watchdog Timer", "i6300ESB timer", "Software Watchdog"


@dataclass
class Kernel:
    """One driver's answers."""

    identity: str
    options: int = MAGIC_CLOSE
    timeout: int = 60
    timeout_min: int = 1
    step: int = 1
    pretimeout: int = 0
    is_pretimeout_fixed: bool = False

    def ioctl(self, _file: int, request: int, given: bytes) -> bytes:
        if request == SUPPORT:
            return struct.pack("II32s", self.options, 1, self.identity.encode())
        (asked,) = struct.unpack("i", given)
        if request == SET_TIMEOUT:
            if asked < self.timeout_min:
                raise OSError(errno.EINVAL, "Invalid argument")
            self.timeout = -(-asked // self.step) * self.step
        if request == SET_PRETIMEOUT and not self.is_pretimeout_fixed:
            self.pretimeout = asked
        return struct.pack("i", self.pretimeout if request == GET_PRETIMEOUT else self.timeout)


@pytest.fixture
def arm(monkeypatch: pytest.MonkeyPatch, tmp_path: Path):
    """Return what opens a driver's device, and gives the promise in seconds, or the objection."""

    def arm(kernel: Kernel, promised_s: int) -> int | str:
        monkeypatch.setattr(watchdog_device.fcntl, "ioctl", kernel.ioctl)
        device, feeding = WatchdogDevice(os.open(os.devnull, os.O_WRONLY), tmp_path), Feeding()
        feeding.set_timer(device, device.driver, promised_s)
        why_unfit = device.why_unfit()
        device.disarm()
        return why_unfit or feeding.reset_ms // 1000

    return arm


def write(root: Path, folder: str, **values: str) -> None:
    (root / folder).mkdir(parents=True, exist_ok=True)
    for name, value in values.items():
        (root / folder / name).write_text(f"{value}\n")


def add_device(root: Path, number: int, identity: str, **values: str) -> Path:
    write(root, f"sys/class/watchdog/watchdog{number}", identity=identity, **values)
    write(root, "dev", **{f"watchdog{number}": ""})
    return root / f"dev/watchdog{number}"


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    ("kernel", "promised_s", "timeout_s", "reset_s"),
    [
        (Kernel(ESB), 7, 7, 7),
        (Kernel(ESB), 0, 60, 60),
        (Kernel(SOFT, step=4), 5, 8, 8),
        (Kernel("iTCO_wdt", timeout_min=3), 7, 3, 7),
        (Kernel("iTCO_wdt", timeout_min=3), 19, 4, 19),
        (Kernel("iTCO_wdt", timeout_min=3), 4, 3, 6),
        (Kernel("iTCO_wdt", timeout=30), 0, 30, 60),
        (Kernel("wdat_wdt"), 10, 4, 10),
        (Kernel("a new driver"), 7, 3, 7),
        (Kernel("a new driver", timeout_min=60), 7, 60, 120),
    ],
)
def test_promise_covers_all_countdowns_of_the_driver(arm, kernel, promised_s, timeout_s, reset_s):
    assert (arm(kernel, promised_s), kernel.timeout) == (reset_s, timeout_s)


def test_device_that_stops_with_its_owner_does_not_count(arm):
    assert "stops counting" in arm(Kernel("a new driver", options=0x80), 5)


def test_pretimeout_is_turned_off_and_read_back(arm):
    kernel = Kernel(HPWDT, pretimeout=9)
    assert (arm(kernel, 10), kernel.pretimeout) == (10, 0)
    assert "9 s before" in arm(Kernel(HPWDT, pretimeout=9, is_pretimeout_fixed=True), 10)


def test_bmc_counts_without_any_flag_unless_its_action_is_none(arm, tmp_path):
    write(tmp_path, IPMI_PARAMETERS, action="reset")
    assert arm(Kernel("IPMI", options=0, timeout=10), 7) == 7
    write(tmp_path, IPMI_PARAMETERS, action="none")
    assert "action=none" in arm(Kernel("IPMI", options=0), 7)


def test_watchdog_that_is_not_there_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        open_device(tmp_path / "watchdog")


def test_plain_file_does_not_count_as_a_watchdog(tmp_path: Path) -> None:
    """`echo V >/dev/watchdog` leaves one on a machine whose driver is not loaded."""
    (tmp_path / "watchdog").touch()
    device = open_device(tmp_path / "watchdog")
    assert device.why_unfit() and not device.timeout_s()
    device.feed()
    device.disarm()
    assert (tmp_path / "watchdog").read_bytes() == b".V"


def test_fifo_of_a_lab_opens_only_while_it_is_read_and_only_once(tmp_path: Path) -> None:
    os.mkfifo(path := tmp_path / "watchdog")
    with pytest.raises(OSError, match="No such device or address"):
        open_device(path)
    reader = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    device = open_device(path)
    with pytest.raises(OSError, match="busy"):
        open_device(path)
    device.disarm()
    os.close(reader)


def test_watchdog_that_cannot_be_disarmed_is_known_before(tmp_path: Path) -> None:
    add_device(tmp_path, 0, SOFT, nowayout="1")
    add_device(tmp_path, 1, ESB, nowayout="0")
    devices = read_watchdogs(tmp_path)
    paths = ("/dev/watchdog", "/dev/watchdog0", "/dev/watchdog1")
    assert [find_device(devices, each).can_be_disarmed for each in paths] == [False, False, True]


def test_bmc_is_found_although_sysfs_does_not_list_it(tmp_path: Path) -> None:
    add_device(tmp_path, 1, "iTCO_wdt")
    write(tmp_path, "dev", watchdog="")
    write(tmp_path, IPMI_PARAMETERS, action="none", nowayout="Y")
    bmc = find_device(read_watchdogs(tmp_path), "/dev/watchdog")
    assert (bmc.identity, bmc.can_be_disarmed) == ("IPMI", False)
    assert "action=none" in bmc.obstacle


def test_program_that_has_the_device_open_is_named(tmp_path: Path) -> None:
    with add_device(tmp_path, 0, ESB, state="active").open() as file:
        other = subprocess.Popen(["sleep", "600"], stdin=file)
    with other:
        (device,) = read_watchdogs(tmp_path)
        other.kill()
    assert device.obstacle.startswith(f"sleep (pid {other.pid}) has it open")


@pytest.mark.safety("0.8.0")
def test_tco_chip_needs_a_second_device_only_in_a_guest(tmp_path: Path) -> None:
    for number, identity in enumerate(("iTCO_wdt", SOFT, ESB)):
        add_device(tmp_path, number, identity)
    assert not read_watchdogs(tmp_path)[0].may_be_dead
    write(tmp_path, "sys/class/dmi/id", sys_vendor="QEMU")
    tco, soft, esb = read_watchdogs(tmp_path)
    assert tco.may_be_dead
    assert [find_backup(x) for x in ([tco], [tco, soft], [tco, soft, esb])] == [None, soft, esb]
    write(tmp_path, "sys/class/watchdog/watchdog1", state="active")
    assert find_backup(read_watchdogs(tmp_path)).path == soft.path, "an earlier daemon's choice"
