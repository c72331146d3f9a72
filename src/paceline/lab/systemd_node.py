"""A node whose first process is a real systemd: root only, its own namespaces and cgroup.

For what is about systemd itself; the nodes of a `Lab` start faster and need no root. Everything
that systemd and installations write (/etc, /var, /usr, /opt, /root, /tmp) goes to an overlay in a
folder of the caller's; /run and /dev/shm are its own. Killing its first process ends it.
It has this machine's files, or another root file system. In both, that folder is its /mnt.
"""

import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from paceline.lab.members import LabError

BOOT_SECONDS = 30
_UMASK = 0o022
"""A new system's. With the caller's, /etc and /usr could be closed to the node's other users."""
BOOT = r"""
set -e
mount --make-rprivate /
mkdir "$2"
echo $$ > "$2/cgroup.procs"
exec unshare --cgroup bash -c '
set -e
mount --bind "$1" /mnt
overlay() {
    mkdir -p "$2/up" "$2/work"
    [ "$3" != /tmp ] || chmod 1777 "$2/up"
    mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/up,workdir=$2/work" "$3"
}
if [ -z "$4" ]; then
    for name in etc var usr opt root tmp; do overlay "/$name" "/mnt/$name" "/$name"; done
else
    overlay "$4" /mnt/system /media
    cd /media
    mount --bind /mnt mnt
    # Packages that are installed there must find no disk and no watchdog of this machine.
    mount -t sysfs -o ro sysfs sys
    mount -t tmpfs -o mode=755 tmpfs dev
    cp -a /dev/{null,zero,full,random,urandom,tty} dev
    mkdir dev/pts dev/shm
    mount -t devpts -o gid=5,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
    mount -t proc proc proc
    pivot_root . media
    cd /
    export PATH=/usr/sbin:/usr/bin
    umount --lazy /media
fi
if mountpoint -q /sys/fs/cgroup; then umount -R /sys/fs/cgroup; fi
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mount -t proc proc /proc
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
hostname "$2"
echo "$2" > /etc/hostname
echo "127.0.0.1 localhost
192.168.77.1 sdnode
192.168.77.31 worker1
192.168.77.32 worker2" > /etc/hosts
if [ -e /mnt/has-booted ]; then
    cat /proc/sys/kernel/random/uuid > /run/boot-id
    mount --bind /run/boot-id /proc/sys/kernel/random/boot_id
else
    rm -f /etc/machine-id && : > /etc/machine-id
    find /etc/systemd/system -name "*.service" -path "*.wants/*" -delete
    : > /mnt/has-booted
fi
for unit in getty@tty1 serial-getty@ttyS0 console-getty systemd-tmpfiles-setup-dev \
    systemd-udevd systemd-udev-trigger systemd-sysctl systemd-modules-load systemd-binfmt; do
    ln -sf /dev/null "/etc/systemd/system/$unit.service"
done
# A boot would empty /tmp, where the checkout may be.
mkdir -p /etc/tmpfiles.d
ln -sf /dev/null /etc/tmpfiles.d/tmp.conf
ln -sf /dev/null /etc/systemd/system/tmp.mount
ip link set lo up
ip link add service0 type bridge
ip link set service0 up
ip addr add "$3/24" dev service0
export container=paceline-lab
exec /lib/systemd/systemd --system --unit=multi-user.target --log-target=journal
' boot "$1" "$3" "$4" "$5"
"""
NAME = "sdnode"
ADDRESSES = {NAME: "192.168.77.1", "worker1": "192.168.77.31", "worker2": "192.168.77.32"}


def why_not() -> str:
    """Return why no such node can be made here; empty where one can."""
    if os.geteuid() != 0:
        return "a node with systemd requires root"
    if not Path("/lib/systemd/systemd").exists():
        return "systemd is not installed"
    if find_cgroup2() is None:
        return "no cgroup2 is mounted"
    return ""


def find_cgroup2() -> Path | None:
    """Return where this machine has its cgroup2."""
    for line in Path("/proc/mounts").read_text().splitlines():
        _, folder, kind, *_ = line.split()
        if kind == "cgroup2":
            return Path(folder)
    return None


class SystemdNode:
    """One node; use it in a `with`."""

    def __init__(self, folder: Path, name: str = NAME, *, root: Path | None = None) -> None:
        """Describe it; `name` is one of ADDRESSES.

        What it writes is kept in `folder`, which is there already and goes with the node.
        `root` is a root file system with systemd and iproute2, which stays unchanged.
        """
        self._folder = folder
        self._root = root
        self.name = name
        cgroup = find_cgroup2()
        if cgroup is None:
            raise LabError(why_not())
        self._cgroup = cgroup / f"paceline-lab-{os.getpid()}-{name}"
        self._outer: subprocess.Popen[bytes] | None = None
        self._first = 0

    def __enter__(self) -> "SystemdNode":
        """Boot it."""
        self.boot()
        return self

    @property
    def pid(self) -> int:
        """The host's id of its first process; 0 while it is off."""
        return self._first

    def boot(self) -> None:
        """Switch it on, and wait until its jobs are done. It has no cables yet."""
        words = ["unshare", "--mount", "--pid", "--fork", "--uts", "--ipc", "--net"]
        self._outer = subprocess.Popen(
            [
                *words,
                "bash",
                "-c",
                BOOT,
                "boot",
                str(self._folder),
                str(self._cgroup),
                self.name,
                ADDRESSES[self.name],
                str(self._root or ""),
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=(self._folder / "boot.log").open("wb"),
            umask=_UMASK,
        )
        self._first = self._find_first(self._outer.pid, time.monotonic() + BOOT_SECONDS)
        deadline = time.monotonic() + BOOT_SECONDS
        while self.run("systemctl is-system-running").stdout.strip() not in ("running", "degraded"):
            if time.monotonic() > deadline:
                raise LabError(f"systemd has jobs left: {self.run('systemctl list-jobs').stdout}")
            time.sleep(0.2)

    def power_off(self) -> None:
        """End all its processes at once. Its files are kept. It may have ended already."""
        first, self._first = self._first, 0
        if self._outer is not None:
            if first and self._outer.poll() is None:
                os.kill(first, signal.SIGKILL)
            self._outer.wait(timeout=BOOT_SECONDS)
        remove_cgroup(self._cgroup)

    def __exit__(self, *_: object) -> None:
        """End it and everything in it."""
        self.power_off()
        shutil.rmtree(self._folder, ignore_errors=True)

    def connect(self, other: "SystemdNode") -> None:
        """Plug a cable in: both are in one network from now on. A node can have several."""
        cable = f"{self._first:x}-{other._first:x}"
        ends = f"name {cable} netns {self._first} type veth peer name {cable} netns {other._first}"
        subprocess.run(["ip", "link", "add", *ends.split()], check=True)
        for node in (self, other):
            node.run(f"ip link set dev {cable} master service0 up")

    @property
    def entering(self) -> tuple[str, ...]:
        """The words before a program that is to run in the node."""
        return ("nsenter", "-t", str(self._first), "-m", "-p", "-u", "-i", "-n", "-C")

    def run(self, line: str, *, timeout_s: float = 120) -> "subprocess.CompletedProcess[str]":
        """Run a line in the node."""
        environment = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
        return subprocess.run(
            [*self.entering, "bash", "-c", line],
            capture_output=True,
            text=True,
            timeout=timeout_s,
            env=environment,
            umask=_UMASK,
            check=False,
        )

    def _find_first(self, outer: int, deadline: float) -> int:
        children = Path(f"/proc/{outer}/task/{outer}/children")
        while time.monotonic() < deadline:
            for child in children.read_text().split():
                if Path(f"/proc/{child}/comm").read_text().strip() == "systemd":
                    return int(child)
            time.sleep(0.1)
        raise LabError((self._folder / "boot.log").read_text())


def remove_cgroup(folder: Path) -> None:
    """Remove a cgroup and those below it, once they are empty."""
    deadline = time.monotonic() + 5
    while folder.exists() and time.monotonic() < deadline:
        for each in sorted((p for p in folder.rglob("*") if p.is_dir()), reverse=True):
            try_to_remove(each)
        try_to_remove(folder)
        time.sleep(0.1)


def try_to_remove(folder: Path) -> None:
    """Remove a cgroup if it is empty by now."""
    try:
        folder.rmdir()
    except OSError:
        return
