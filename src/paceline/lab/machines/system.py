"""What a machine has beyond another member: disks, the files that boot it, units for systemd."""

import contextlib
import os
import shutil
import stat
from pathlib import Path

from paceline.lab import layout, programs
from paceline.lab.layout import EXIT_REBOOT, MACHINE_PARTS, NETWORKS
from paceline.lab.machines import kernel, line
from paceline.lab.netadmin import run_checked
from paceline.lab.network import Spoil

SYSTEM_DISK_MIB = 1024
DATA_DISK_MIB = 512
"""Each of the two others: the machine's own, and the one that all share."""

# About the host's hardware and services, or Paceline's, which is not installed yet.
_LEFT_OUT = (
    "etc/fstab", "etc/crypttab", "etc/modules", "etc/modules-load.d", "etc/rc?.d", "etc/rc.local",
    "etc/sysctl.conf", "etc/sysctl.d", "etc/udev/rules.d", "etc/paceline", "etc/pam.d/paceline",
    "var/*/paceline", "var/log/cluster", "var/log/journal",
)  # fmt: skip
# What would only slow the boot down. A checkout may lie in /tmp, which must stay as it is.
_MASKED = (
    "getty.target", "timers.target", "tmp.mount", "dev-hugepages.mount", "dev-mqueue.mount",
    "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "sys-fs-fuse-connections.mount",
    "proc-sys-fs-binfmt_misc.automount", "modprobe@.service", "ldconfig.service",
    *(f"systemd-{name}.service" for name in (
        "binfmt", "firstboot", "hwdb-update", "journal-catalog-update", "logind", "modules-load",
        "random-seed", "remount-fs", "repart", "sysusers", "udev-trigger", "update-utmp",
        "update-utmp-runlevel", "user-sessions",
    )),
)  # fmt: skip
_GENERATORS = Path("/lib/systemd/system-generators")
_VAR_DEPTH = 2
_FILLER = "/var/lib/paceline-lab/full"

_ATTENDANT_SOCKET = f"""\
[Socket]
ListenStream={line.ATTENDANT_ADDRESS}:{line.PORT}
NetworkNamespacePath=/run/netns/lab
NoDelay=yes
"""
_ATTENDANT_SERVICE = f"""\
[Unit]
Description=Paceline lab control service

[Service]
ExecStart={MACHINE_PARTS}/attendant
WorkingDirectory=/root
TasksMax=infinity
SendSIGHUP=yes
TimeoutStopSec=5
"""
_MADE_AT_BOOT = f"""\
L {layout.NODE_SHARED_DISK} - - - - ubdb
L {layout.MACHINE_OWN_DISK} - - - - ubdc
d /run/httpd
"""


def make_image(path: Path, size_mib: int) -> None:
    """Make an empty disk, which takes room as it is written."""
    with open(path, "wb") as image:
        image.truncate(size_mib << 20)


def has_amx() -> bool:
    """Say whether the host's processor needs `registers.c`."""
    return "amx_tile" in Path("/proc/cpuinfo").read_text()


def make_parts(folder: Path, member: str) -> None:
    """Make what the enclosure sees as `layout.MACHINE_PARTS`. Raises NetAdminError."""
    folder.mkdir()
    make_image(folder / "own.img", DATA_DISK_MIB)
    make_image(folder / "system.img", SYSTEM_DISK_MIB)
    run_checked(["mkfs.ext4", "-q", "-m", "0", str(folder / "system.img")])
    (folder / "filter").write_bytes(kernel.CARD_FILTER)
    (folder / "cards").write_text(kernel.card_commands(member))
    (folder / "line").write_text(kernel.line_commands())
    (folder / "reboot").write_text(f"#!/bin/sh\nexit {EXIT_REBOOT}\n")
    for name in ("first.sh", "watchdog.sh"):
        shutil.copyfile(Path(__file__).with_name(name), folder / name)
    for name in ("first.sh", "watchdog.sh", "reboot"):
        (folder / name).chmod(0o755)
    for name in ("board", "attendant"):
        programs.write_lab_program(folder / name, f"paceline.lab.machines.{name}")
    if has_amx():
        source = Path(__file__).with_name("registers.c")
        library = folder / kernel.REGISTERS_LIBRARY.name
        # Bound at once: the kernel's stacks are too small for the dynamic linker.
        run_checked(
            ["cc", "-O2", "-shared", "-fPIC", "-Wl,-z,now", "-o", str(library), str(source)]
        )


def make_bootable(root: Path) -> None:
    """Turn the fresh installation at `root` into one that systemd boots and apt installs in."""
    for name in ("cache", "lib", "log", "spool"):
        _copy_folders(Path("/var", name), root / "var" / name, _VAR_DEPTH)
    for path in [path for pattern in _LEFT_OUT for path in root.glob(pattern)]:
        if path.is_symlink() or not path.is_dir():
            path.unlink()
        else:
            shutil.rmtree(path)
    for name in ("apt.conf.d", "preferences.d", "sources.list.d"):
        (root / "etc/apt" / name).mkdir(parents=True)
    for name, text in _files().items():
        _room_for(root / name).write_text(text)
    for name, target in _links().items():
        _room_for(root / name).symlink_to(target)


def _files() -> dict[str, str]:
    return {
        "etc/fstab": "",
        "etc/machine-id": f"{os.urandom(16).hex()}\n",
        "etc/systemd/journald.conf": "[Journal]\nStorage=persistent\nSystemMaxUse=64M\n",
        "etc/systemd/system/lab.socket": _ATTENDANT_SOCKET,
        "etc/systemd/system/lab.service": _ATTENDANT_SERVICE,
        "etc/tmpfiles.d/lab.conf": _MADE_AT_BOOT,
        "etc/tmpfiles.d/tmp.conf": "",
        "root/.bash_profile": f"export PATH={layout.MACHINE_SEARCH_PATH}\n. ~/.bashrc\n",
    }


def _links() -> dict[str, str]:
    unneeded = [each.name for each in _GENERATORS.glob("*") if "fstab" not in each.name]
    return {
        "etc/systemd/system/sockets.target.wants/lab.socket": "../lab.socket",
        **{f"etc/systemd/system/{name}": os.devnull for name in _MASKED},
        **{f"etc/systemd/system-generators/{name}": os.devnull for name in unneeded},
    }


def _room_for(path: Path) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    return path


def _copy_folders(source: Path, target: Path, depth: int) -> None:
    """Make the folders that the host's packages made, empty, with their modes and owners."""
    with contextlib.suppress(PermissionError, FileNotFoundError), os.scandir(source) as entries:
        for entry in entries:
            if not entry.is_dir(follow_symlinks=False):
                continue
            made, status = target / entry.name, entry.stat()
            if not made.exists():
                made.mkdir()
                made.chmod(stat.S_IMODE(status.st_mode))
                with contextlib.suppress(OSError):  # An ordinary user's lab has not all ids.
                    os.chown(made, status.st_uid, status.st_gid)
            if depth > 1:
                _copy_folders(Path(entry.path), made, depth - 1)


def faults_script(spoil: Spoil | None, *, is_full: bool) -> str:
    """Return the script that gives a machine these faults and no others, now and at each boot."""
    lines = []
    for network in NETWORKS:
        queue = f"dev {network.device} root"
        if spoil is None:
            lines.append(f"tc qdisc del {queue} 2>/dev/null || true")
        else:
            how = f"delay {spoil.delay_ms}ms loss {spoil.loss_permille / 10}%"
            lines.append(f"tc qdisc replace {queue} netem {how}")
    if is_full:
        lines.append(f"fallocate --length {SYSTEM_DISK_MIB}MiB {_FILLER} 2>/dev/null || true")
        lines.append(f"cat /dev/zero >>{_FILLER} 2>/dev/null || true")
    else:
        lines.append(f"[ ! -e {_FILLER} ] || {{ rm {_FILLER}; sync; }}")
    return "\n".join(["set -e", *lines, ""])
