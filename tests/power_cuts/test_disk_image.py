"""The power cut itself. The safety check is tried only on images that the test has made."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from tests.harness.disks import count_loop_devices, need_disk_images, power_cycle
from tests.harness.waiting import wait_until

from paceline.adapters.storage.durable_files import replace_file
from paceline.lab.disk_image import DiskError, private_disks

HOLDER = """
import pathlib, sys
from paceline.lab.disk_image import private_disks
with private_disks(pathlib.Path(sys.argv[1])) as [disk]:
    print(disk.device.name, flush=True)
    sys.stdin.read()
"""


def test_check_accepts_only_files_on_its_own_image(disks):
    one, other = disks
    with (one.root / "file").open("w") as file, open(os.memfd_create("file")) as in_memory:
        one.check_owns(file.fileno())
        for foreign in (file, in_memory):
            with pytest.raises(DiskError, match="it is not on /dev/loop"):
                other.check_owns(foreign.fileno())


def test_check_refuses_a_loop_device_with_another_image(disks, monkeypatch):
    one, other = disks
    monkeypatch.setattr(one, "_loop", other._loop)
    with (other.root / "file").open("w") as file, pytest.raises(DiskError, match="another image"):
        one.check_owns(file.fileno())


def test_cut_spares_another_file_system_at_its_mount_point(disks):
    one, other = disks
    subprocess.run(["mount", "--bind", other.root, one.root], check=True)
    with pytest.raises(DiskError, match="refusing to cut"):
        one.cut_power()
    replace_file(other.root / "file", b"still works", mode=0o600)


def test_cut_drops_exactly_what_was_not_flushed(disks):
    disk = disks[0]
    for name in ("flushed", "overwritten", "replaced"):
        replace_file(disk.root / name, b"old", mode=0o600)
    with (disk.root / "overwritten").open("r+") as file:
        file.write("new")
    (disk.root / "aside").write_text("new")
    (disk.root / "aside").rename(disk.root / "replaced")
    replace_file(disk.root / "flushed", b"new", mode=0o600)
    (disk.root / "created").write_text("new")
    power_cycle(disk)
    found = {path.name: path.read_text() for path in disk.root.iterdir()}
    assert found == {"flushed": "new", "overwritten": "old", "replaced": ""}


def test_killed_process_leaves_no_device_mount_or_image(tmp_path):
    need_disk_images()
    with subprocess.Popen(
        [sys.executable, "-c", HOLDER, tmp_path / "disk"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
        env={**os.environ, "TMPDIR": str(tmp_path)},
    ) as holder:  # fmt: skip
        assert holder.stdout.readline().startswith("loop")
        assert count_loop_devices(tmp_path) == 1
        holder.kill()
    wait_until(lambda: not count_loop_devices(tmp_path), "the loop device to detach")
    assert str(tmp_path) not in Path("/proc/self/mountinfo").read_text()
    assert list(tmp_path.rglob("*")) == [tmp_path / "disk"]


def test_ordinary_user_is_told_that_root_is_needed(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    with pytest.raises(DiskError, match="require root"), private_disks(tmp_path / "disk"):
        pass
