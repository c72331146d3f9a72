"""Find the machine's identity, BMC, watchdog and disks. Nothing is opened for writing."""

import os
import re
from collections.abc import Sequence
from pathlib import Path

from paceline.adapters.setup.programs import Programs
from paceline.model.host.sbd_devices import MAGIC
from paceline.ports.setup_calls import Disk

_SHARED_IDS = ("dm-uuid-mpath-*", "wwn-*", "nvme-eui.*", "scsi-*", "virtio-*")
"""Names in /dev/disk/by-id that are the same on all machines which see a disk, the best first."""
_BLKID_NOTHING_FOUND = 2


def read_dmi(root: Path, name: str) -> str:
    """Return a field of the SMBIOS tables; "" if there is none."""
    try:
        return (root / "sys/class/dmi/id" / name).read_text("ascii", "replace").strip()
    except OSError:
        return ""


def has_bmc(root: Path) -> bool:
    """Say whether there is a BMC: its driver is loaded, or SMBIOS lists one (type 38)."""
    signs = ("dev/ipmi0", "sys/firmware/dmi/entries/38-0")
    return any((root / each).exists() for each in signs)


def read_bmc_address(programs: Programs) -> str:
    """Return the address that the BMC reports through the local interface; "" if it has none."""
    listed = programs.output("ipmitool", "lan", "print")
    found = re.search(r"^IP Address\s*: ([\d.]+)", listed, re.MULTILINE)
    return found[1] if found and found[1] != "0.0.0.0" else ""


def find_watchdog(root: Path) -> str:
    """Return the first watchdog device. It is not opened, because that would arm it."""
    device = root / "dev/watchdog"  # In a lab it is a FIFO.
    return "/dev/watchdog" if device.is_char_device() or device.is_fifo() else ""


def find_disks(root: Path) -> list[str]:
    """Return one stable name for each whole disk that has a WWN or a serial number."""
    names: dict[Path, str] = {}
    for pattern in _SHARED_IDS:
        for link in sorted((root / "dev/disk/by-id").glob(pattern)):
            if not re.search(r"-part\d+$", link.name):
                names.setdefault(link.resolve(), str(link))
    return list(names.values())


def whole_disk_of(root: Path, path: str) -> str:
    """Return the kernel's name of the disk that a block device is, or is a partition of."""
    device = (root / "sys/class/block" / Path(path).resolve().name).resolve()
    return device.parent.name if (device / "partition").exists() else device.name


def describe_disks(programs: Programs, paths: Sequence[str]) -> tuple[Disk, ...]:
    """Describe those of the paths that are block devices."""
    return tuple(_describe(programs, path) for path in paths if Path(path).is_block_device())


def _describe(programs: Programs, path: str) -> Disk:
    try:
        # O_EXCL fails for a device that is mounted, or held by LVM, multipath or DRBD.
        with open(os.open(path, os.O_RDONLY | os.O_EXCL | os.O_CLOEXEC), "rb") as device:
            # Another node may have written since this one cached the first block.
            os.posix_fadvise(device.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            magic, size = device.read(len(MAGIC)), device.seek(0, os.SEEK_END)
    except OSError as error:
        return Disk(path=path, content=f"cannot be opened: {error.strerror}")
    if magic == MAGIC:
        header, slots = (programs.output("sbd", "-d", path, verb) for verb in ("dump", "list"))
        if found := re.search(r"^UUID\s*: (\S+)", header, re.MULTILINE):
            nodes = tuple(re.findall(r"^\d+\t(\S+)", slots, re.MULTILINE))
            return Disk(path=path, size=size, sbd_uuid=found[1], sbd_nodes=nodes)
        return Disk(path=path, size=size, content="has an unreadable sbd header")
    probed = programs.run("blkid", "-p", "-o", "export", path)
    if probed.rc == _BLKID_NOTHING_FOUND:
        return Disk(path=path, size=size)
    if probed.rc != 0:
        return Disk(path=path, size=size, content="cannot be examined with blkid")
    types = re.findall(r"^(?:PT)?TYPE=(.+)", probed.out.decode(errors="replace"), re.MULTILINE)
    return Disk(path=path, size=size, content=f"contains data ({types[0]})" if types else "")
