"""A member's disk: a file system of a fixed size, in memory or as an image in a folder.

Both are mounted in the keeper's mount namespace only and are gone with it. Only a plain node's
image loses writes in a power cut: a machine's page cache ends with its own kernel.
"""

import contextlib
import os
from pathlib import Path

from paceline.adapters.storage.durable_files import sync_folder
from paceline.lab.disk_image import DiskImage
from paceline.lab.layout import LabPaths, LabSpec, is_node
from paceline.lab.netadmin import NetAdminError, run_checked

_MACHINE_MIB = 2048
"""Room for the images of a machine's own disks."""
_SHRINK_TRIES = 20
_FILLER = ".full"
_CHUNKS_BYTES = (1 << 24, 1 << 16, 1 << 12)


class Disk:
    """One member's disk, mounted."""

    def __init__(self, member: str, spec: LabSpec, paths: LabPaths) -> None:
        """Make and mount it, empty. Raises NetAdminError or OSError."""
        self.root = paths.disk(member)
        self._size_mib = _MACHINE_MIB if spec.is_machine(member) else spec.disk_mib
        self._is_in_memory = not (spec.disk_folder and is_node(member))
        self._loses_writes = not (self._is_in_memory or spec.has_machines)
        self._logs = self.root.with_suffix(".logs")
        if self._is_in_memory:
            mount_memory(self.root, f"{self._size_mib}m")
            return
        self._image = DiskImage(self.root, size_mib=self._size_mib, folder=Path(spec.disk_folder))
        if self._loses_writes:
            mount_memory(self._logs, f"{self._size_mib}m")
            (self.root / "var/log").mkdir(parents=True)
            self._mount_logs()

    def _mount_logs(self) -> None:
        """Keep the logs off the image: their last lines before a power cut matter most."""
        run_checked(["mount", "--bind", str(self._logs), str(self.root / "var/log")])

    def flush(self) -> None:
        """Make all writes durable."""
        if self._loses_writes:
            self._image.flush()

    def cut_power(self) -> None:
        """Drop unflushed writes, if this kind of disk can. `restore_power` must follow."""
        if self._loses_writes:
            self._image.cut_power()

    def restore_power(self) -> None:
        """Mount what is left, once the member's processes are gone."""
        if self._loses_writes:
            self._image.restore_power()
            self._mount_logs()

    def read_logs(self) -> dict[str, str]:
        """Return the log files below /var/log, by their paths there."""
        folder, logs = self.root / "var/log", {}
        for path in sorted(folder.rglob("*")):
            if path.name.removesuffix(".1").endswith("log") and not path.is_symlink():
                with contextlib.suppress(OSError):  # It is a folder, or was just rotated.
                    logs[str(path.relative_to(folder))] = path.read_text(errors="replace")
        return logs

    def fill(self) -> None:
        """Leave no room on it."""
        if self._is_in_memory:
            self._shrink_to_used()
            return
        with open(self.root / _FILLER, "ab") as filler:
            for chunk in _CHUNKS_BYTES:
                with contextlib.suppress(OSError):
                    while True:
                        end = os.fstat(filler.fileno()).st_size
                        os.posix_fallocate(filler.fileno(), end, chunk)
            os.fsync(filler.fileno())  # It stays full after a power cut.

    def _shrink_to_used(self) -> None:
        """The kernel refuses a size below what is used, and the member may be writing."""
        for tries_left in reversed(range(_SHRINK_TRIES)):
            status = os.statvfs(self.root)
            used = (status.f_blocks - status.f_bfree) * status.f_frsize
            try:
                run_checked(["mount", "-o", f"remount,size={used}", str(self.root)])
            except NetAdminError:
                if not tries_left:
                    raise
            else:
                return

    def free(self) -> None:
        """Give it its room again."""
        if self._is_in_memory:
            run_checked(["mount", "-o", f"remount,size={self._size_mib}m", str(self.root)])
        else:
            (self.root / _FILLER).unlink(missing_ok=True)
            sync_folder(self.root)


def mount_memory(folder: Path, size: str) -> None:
    """Mount a tmpfs of this size at a folder, which is made."""
    folder.mkdir(parents=True)
    options = f"size={size},mode=755"
    run_checked(["mount", "-t", "tmpfs", "-o", options, "paceline-lab", str(folder)])
