"""Find out what a block device holds, which disks are below it, and which other names it has.

Only programs with a timeout read it: a disk whose storage is gone can block a read for ever.
"""

import glob
import os
import re
from collections.abc import Callable, Iterator
from hashlib import sha256

from paceline.adapters.process.run_command import Completed
from paceline.model.host.sbd_devices import MAGIC
from paceline.ports.host_calls import DiskState

Run = Callable[..., Completed]
_BLKID_NOTHING_FOUND = 2
_HEAD_BYTES = 68 << 10
"""The superblock of Btrfs ends here. Those of ext4 and XFS come earlier."""
_LINKS = ("/dev/disk/*/*", "/dev/mapper/*")


def read_disk(run: Run, path: str) -> DiskState:
    """Describe a block device. `run` takes the words of a command."""
    mounts = run("findmnt", "-nr", "-o", "TARGET", "--source", path).out
    mounted_at = tuple(mounts.decode(errors="replace").split())
    # blkid gives the same exit status for an empty device and for one that it cannot open.
    try:
        with open(path, "rb", buffering=0) as device:
            if not mounted_at:  # Another node may have written since this one cached the disk.
                os.posix_fadvise(device.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            size = device.seek(0, os.SEEK_END)
    except OSError as error:
        return DiskState(mounted_at=mounted_at, problem=error.strerror or str(error))
    below, above = _list(run, path, "--inverse"), _list(run, path)
    content = uuid = ""
    head = run("dd", f"if={path}", "iflag=direct", f"bs={_HEAD_BYTES}", "count=1", "status=none")
    if not (problem := _problem_of("dd", head)):
        content, uuid, problem = _probe(run, path)
    return DiskState(
        content="sbd" if head.out.startswith(MAGIC) else content,
        uuid=uuid,
        size_bytes=size,
        mounted_at=mounted_at,
        problem=problem,
        names=tuple(_names_of(path)),
        layers=tuple(dict.fromkeys(map(_identity, below))),
        bases=tuple(dict.fromkeys(_identity(x) for x in below if x["TYPE"] in ("disk", "loop"))),
        holders=tuple(dict.fromkeys(each["NAME"] for each in above[1:])),
        head="" if problem else sha256(head.out).hexdigest(),
    )


def _probe(run: Run, path: str) -> tuple[str, str, str]:
    """Return the content, the UUID and the problem."""
    done = run("blkid", "--probe", "--output", "export", path)
    lines = done.out.decode(errors="replace").splitlines()
    found = dict(line.split("=", 1) for line in lines if "=" in line)
    table = f"{found['PTTYPE']} partition table" if "PTTYPE" in found else ""
    problem = "" if done.rc == _BLKID_NOTHING_FOUND else _problem_of("blkid", done)
    return found.get("TYPE") or table, found.get("UUID", ""), problem


def _problem_of(program: str, done: Completed) -> str:
    if done.has_timed_out:
        return "it does not answer"
    said = done.err.decode(errors="replace").strip().rpartition(": ")[2]
    return (said or f"{program} exited with {done.rc}") if done.rc else ""


def _list(run: Run, path: str, *options: str) -> list[dict[str, str]]:
    """Return the device, and then those that are made of it, or those that it is made of."""
    columns = "--output=NAME,KNAME,TYPE,WWN"
    shown = run("lsblk", "--pairs", columns, *options, path).out.decode(errors="replace")
    rows = (dict(re.findall(r'(\w+)="([^"]*)"', line)) for line in shown.splitlines())
    # lsblk sorts such a list by device numbers, whatever their relation.
    own = os.path.basename(os.path.realpath(path))
    return sorted(rows, key=lambda row: row["KNAME"] != own)


def _identity(row: dict[str, str]) -> str:
    """The paths of a multipath disk have one WWN. A partition shows that of its disk."""
    return f"wwn:{row['WWN']}" if row["WWN"] and row["TYPE"] == "disk" else row["KNAME"]


def _names_of(path: str) -> Iterator[str]:
    yield (real := os.path.realpath(path))
    links = sorted(each for pattern in _LINKS for each in glob.glob(pattern))
    yield from (each for each in links if os.path.realpath(each) == real)
