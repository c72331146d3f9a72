"""An ext4 file system on a loop device, which loses its unflushed writes in a power cut.

    with private_disks(folder) as [disk]:     # without a lab
        (disk.root / "file").write_text("never flushed")
        disk.cut_power()
        disk.restore_power()                  # the file is gone, or empty

The cut is the ioctl EXT4_IOC_SHUTDOWN. It would stop a file system of the host just as well, so
`check_owns` examines the very descriptor that gets it.

Nothing outlives a killed process: the image has no name, the loop device detaches with its last
user, and the mount is in a private namespace. The constants are from linux/loop.h and linux/ext4.h.
"""

import ctypes
import errno
import fcntl
import os
import shutil
import struct
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from paceline.lab.layout import SEARCH_PATH
from paceline.lab.netadmin import run_checked

_LOOP_CONTROL = Path("/dev/loop-control")
_LOOP_MAJOR = 7
_LOOP_GET_STATUS64, _LOOP_CONFIGURE, _LOOP_CTL_GET_FREE = 0x4C05, 0x4C0A, 0x4C82
_LO_FLAGS_AUTOCLEAR = 4
_LOOP_STATUS = struct.Struct("=QQ216x")
"""Of `loop_info64`: the device and the inode of the backing file."""
_LOOP_CONFIG = struct.Struct("=I56xI240x")
"""Of `loop_config`: the descriptor of the backing file, and the flags."""
_EXT4_IOC_SHUTDOWN, _EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2
_CLONE_NEWNS = 0x20000
_MOUNT_OPTIONS = "noauto_da_alloc,commit=600,noinit_itable"
"""By default ext4 flushes a file that replaces another, and its journal every 5 s. Both would hide
a missing fsync."""
_ATTACH_TRIES = 20
"""Another process can take the free loop device first."""
_RELEASE_WAIT_S = 20


class DiskError(OSError):
    """A disk image cannot be made, cut or mounted; the text says why."""


def why_unavailable() -> str:
    """Return why this process cannot make disk images, or "" if it can."""
    if os.geteuid() != 0:
        return "disk images use loop devices, which require root"
    if not shutil.which("mkfs.ext4", path=SEARCH_PATH):
        return "disk images need mkfs.ext4, from the package e2fsprogs"
    try:
        os.close(os.open(_free_loop_device(), os.O_RDONLY))
    except OSError as error:
        return f"disk images use loop devices, which are not available here ({error})"
    return ""


class DiskImage:
    """A mounted image. All methods raise OSError or NetAdminError."""

    def __init__(self, root: Path, *, size_mib: int, folder: Path) -> None:
        """Make an empty image in `folder` and mount it. The caller has its own mount namespace."""
        self.root = root
        with ExitStack() as stack:
            self._image = stack.enter_context(tempfile.TemporaryFile(dir=folder))
            self._image.truncate(size_mib << 20)
            self.device, self._loop = _attach(self._image.fileno())
            stack.callback(os.close, self._loop)
            mkfs = shutil.which("mkfs.ext4", path=SEARCH_PATH) or "mkfs.ext4"
            run_checked([mkfs, "-q", "-m0", "-b4096", "-Elazy_journal_init", str(self.device)])
            root.mkdir(parents=True, exist_ok=True)
            self._mount()
            (root / "lost+found").rmdir()
            self.flush()
            self._open_files = stack.pop_all()

    def check_owns(self, descriptor: int) -> None:
        """Raise DiskError unless an open file is on a loop device that this image backs."""
        device, image = os.fstat(descriptor).st_dev, os.fstat(self._image.fileno())
        if os.major(device) != _LOOP_MAJOR or device != os.fstat(self._loop).st_rdev:
            raise DiskError(f"refusing to cut the power of {self.root}: it is not on {self.device}")
        status = fcntl.ioctl(self._loop, _LOOP_GET_STATUS64, bytes(_LOOP_STATUS.size))
        if _LOOP_STATUS.unpack(status) != (image.st_dev, image.st_ino):
            raise DiskError(
                f"refusing to cut the power of {self.root}: {self.device} holds another image"
            )

    def cut_power(self) -> None:
        """Drop all that was not flushed. Reads and writes fail until `restore_power`."""
        descriptor = os.open(self.root, os.O_RDONLY | os.O_DIRECTORY)
        try:
            self.check_owns(descriptor)
            flags = struct.pack("I", _EXT4_GOING_FLAGS_NOLOGFLUSH)
            fcntl.ioctl(descriptor, _EXT4_IOC_SHUTDOWN, flags)
        finally:
            os.close(descriptor)

    def restore_power(self) -> None:
        """Mount it again, as a boot does. All its files must be closed."""
        run_checked(["umount", "--recursive", str(self.root)])
        # A node that boots just now holds a copy of the mount, and `mount` would reuse that.
        deadline = time.monotonic() + _RELEASE_WAIT_S
        while _is_mounted(self.device):
            if time.monotonic() > deadline:
                raise DiskError(f"{self.root} is still mounted in another namespace")
            time.sleep(0.01)
        self._mount()

    def flush(self) -> None:
        """Make all writes so far durable."""
        run_checked(["sync", "--file-system", str(self.root)])

    def close(self) -> None:
        """Unmount it, and free the loop device and the image."""
        with self._open_files:
            run_checked(["umount", "--lazy", str(self.root)])

    def _mount(self) -> None:
        run_checked(["mount", "-t", "ext4", "-o", _MOUNT_OPTIONS, str(self.device), str(self.root)])


@contextmanager
def private_disks(*roots: Path, size_mib: int = 256) -> Iterator[list[DiskImage]]:
    """Mount an image at each folder, for this thread and the processes that it starts.

    Do not nest such blocks, and end the threads that one starts. Raises OSError or NetAdminError.
    """
    if reason := why_unavailable():
        raise DiskError(reason)
    folder = Path(tempfile.gettempdir())
    with _private_mounts(), ExitStack() as stack:
        disks = (DiskImage(root, size_mib=size_mib, folder=folder) for root in roots)
        yield [stack.enter_context(closing(disk)) for disk in disks]


@contextmanager
def _private_mounts() -> Iterator[None]:
    libc, folder = ctypes.CDLL(None, use_errno=True), Path.cwd()
    with open("/proc/thread-self/ns/mnt", "rb") as outer:
        if libc.unshare(_CLONE_NEWNS):
            raise DiskError(ctypes.get_errno(), "cannot make a mount namespace")
        try:
            run_checked(["mount", "--make-rprivate", "/"])
            yield
        finally:
            if libc.setns(outer.fileno(), _CLONE_NEWNS):
                raise DiskError(ctypes.get_errno(), "cannot leave the mount namespace")
            os.chdir(folder)


def _free_loop_device() -> Path:
    with _LOOP_CONTROL.open("rb") as control:
        return Path(f"/dev/loop{fcntl.ioctl(control, _LOOP_CTL_GET_FREE)}")


def _attach(image: int) -> tuple[Path, int]:
    """Return a loop device for an open file, and a descriptor that keeps it attached.

    `losetup` needs a second step to make it detach by itself, and a kill in between would leak it.
    """
    for _ in range(_ATTACH_TRIES):
        device = _free_loop_device()
        loop = os.open(device, os.O_RDWR)
        try:
            fcntl.ioctl(loop, _LOOP_CONFIGURE, _LOOP_CONFIG.pack(image, _LO_FLAGS_AUTOCLEAR))
        except OSError as error:
            os.close(loop)
            if error.errno != errno.EBUSY:
                raise
        else:
            return device, loop
    raise DiskError("other processes keep taking the free loop devices")


def _is_mounted(device: Path) -> bool:
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return True
    return False
