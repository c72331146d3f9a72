"""A node that boots Debian 13's ARM64 kernel in QEMU, and the package for it.

Emulation is slow, so the preparation runs natively. Debian's packages are only unpacked, Paceline's
is cross-built, and Python's bytecode is compiled beforehand. `test_arm64.py` does those steps under
emulation. The machine's only network is a tap device in the namespace of the node that is its
switch. The ssh client that controls the machine runs there too.
"""

import os
import platform
import shlex
import shutil
import subprocess
from pathlib import Path
from unittest.mock import patch

import make_package
from debian_roots import get_root
from tests.harness.labs import SYSTEMD_LOGS, Checked
from tests.harness.waiting import wait_until
from two_systemd_nodes import DEVICE, run

from paceline.lab.systemd_node import ADDRESSES, SystemdNode

NAME = "worker2"
TAP = "arm0"
COMMAND_S_MAX = 1800
PACKAGES = (
    "linux-image-arm64,busybox-static,systemd-sysv,dbus,openssh-server,"
    "python3,corosync,resource-agents,iproute2,kmod,procps,psmisc"
)
REGISTER = (
    'mkdir -p "$1/var/lib/dpkg/info"; cd "$1/var/lib/dpkg"; echo 1 >info/format; '
    'for deb in "$1"/var/cache/apt/archives/*.deb; do '
    'dpkg-deb --field "$deb"; printf "Status: install ok installed\\n\\n"; done >status'
)
"""Tells dpkg what was unpacked, so that it checks the dependencies of Paceline's package."""
MODULES = "virtio_blk virtio_net crc32c_generic ext4"
HOSTS = "\n".join(f"{address} {name}" for name, address in ADDRESSES.items())
CONFIGURE = rf"""
cp usr/share/base-passwd/passwd.master etc/passwd
cp usr/share/base-passwd/group.master etc/group
cp usr/share/libc-bin/nsswitch.conf etc
pwconv --root "$PWD"
for kind in auth account password session; do
    echo "$kind required pam_unix.so" >etc/pam.d/common-$kind
done
ln -s gawk usr/bin/awk
ln -s which.debianutils usr/bin/which
systemd-machine-id-setup --root "$PWD"
echo {NAME} >etc/hostname
echo '127.0.0.1 localhost
{HOSTS}' >etc/hosts
mkdir -p opt usr/local/{{bin,sbin,lib,share/man}} var/log/journal var/lib/dpkg/updates root/.ssh
rmdir var/run && ln -s /run var/run
cp ../key.pub root/.ssh/authorized_keys
: >etc/ssh/sshd_config
ssh-keygen -q -t ed25519 -N '' -f etc/ssh/ssh_host_ed25519_key
echo "{NAME} $(cat etc/ssh/ssh_host_ed25519_key.pub)" >../known_hosts
systemctl -q --root "$PWD" add-wants multi-user.target ssh.service
systemctl -q --root "$PWD" mask systemd-udevd systemd-udev-trigger systemd-hwdb-update \
    systemd-firstboot systemd-journal-catalog-update systemd-logind \
    serial-getty@ttyAMA0 getty.target
mkdir etc/systemd/system/service.d
cat >etc/systemd/system/service.d/slow.conf <<END
[Service]
TimeoutStartSec=infinity
WatchdogSec=0
# With their usual priority, Corosync and the daemon can leave no time for other processes.
RestrictRealtime=yes
LimitNICE=0
CapabilityBoundingSet=~CAP_SYS_NICE
END
# depmod would decompress thousands of drivers.
find usr/lib/modules/*/kernel/{{drivers,sound}} -type f ! -regex '.*\(virtio\|failover\).*' -delete
depmod -b "$PWD" "$(ls usr/lib/modules)"
"""
"""What the packages' own scripts would do, as far as the node needs it."""
PRECOMPILE = """
dpkg-deb --extract system/root/paceline_*.deb unpacked
mv unpacked/opt/paceline system/opt
bwrap --unshare-all --ro-bind {python}/usr /usr --symlink usr/lib /lib --symlink usr/lib64 /lib64 \\
    --bind system /mnt /usr/bin/python3 -m compileall \\
    -q -s /mnt -p / /mnt/opt/paceline/libraries /mnt/"$(cd system; ls -d usr/lib/python3.??)"
find system/opt/paceline -type f ! -name '*.pyc' -delete
rm -r unpacked
mkdir system/root/no-compiler
: >system/root/no-compiler/compileall.py
"""
"""Bytecode is the same for all architectures. Only the bytecode stays in /opt."""
INSTALL_PACKAGE = "PYTHONPATH=/root/no-compiler dpkg -i /root/paceline_*_arm64.deb"
"""The package's script would compile all modules again."""
INIT = f"""#!/busybox sh
set -e
/busybox mount -t devtmpfs devtmpfs /dev
for module in /modules/*; do /busybox insmod $module; done
/busybox ip link set eth0 up
/busybox ip address add {ADDRESSES[NAME]}/24 dev eth0
/busybox mount -t ext4 /dev/vda /system
exec /busybox switch_root /system /usr/lib/systemd/systemd
"""
PACK = f"""
cp system/boot/vmlinuz-* kernel
mkdir initramfs/dev initramfs/modules initramfs/system
cp system/usr/bin/busybox initramfs
modprobe -d "$PWD/system" -S "$(ls system/usr/lib/modules)" --show-depends -a {MODULES} |
    awk '$1 == "insmod" && !seen[$2]++ {{ print ++count + 10, $2 }}' |
    while read -r number file; do xzcat "$file" >initramfs/modules/$number.ko; done
chmod 755 initramfs/init
(cd initramfs; find . | cpio --quiet -o -H newc) >initramfs.cpio
mkfs.ext4 -q -d system disk 3G
rm -r system initramfs
"""
QEMU = (
    "qemu-system-aarch64", "-nodefaults", "-display", "none", "-machine", "virt", "-accel", "tcg",
    "-cpu", "cortex-a72", "-smp", "1", "-m", "1024", "-kernel", "kernel",
    "-initrd", "initramfs.cpio", "-append", "console=ttyAMA0 quiet mitigations=off",
    "-chardev", "file,id=console,path=console,append=on", "-serial", "chardev:console",
    "-drive", "file=disk,format=raw,if=virtio,cache=unsafe",
    "-netdev", f"tap,id=cable,ifname={TAP},script=no,downscript=no",
    "-device", "virtio-net-pci,netdev=cable,romfile=",
)  # fmt: skip
"""The Cortex-A72 is the processor of the Raspberry Pi 4."""


def get_system() -> Path:
    options = (
        "--arch=arm64", "--variant=extract", "--skip=check/qemu", "--include=?essential",
        f"--include={PACKAGES}", f"--extract-hook={REGISTER}",
    )  # fmt: skip
    return get_root("machine-arm64", options)


def get_native_python() -> Path:
    return get_root("python", ("--variant=extract", "--include=python3"))


def cross_build_package(output: Path) -> Path:
    """Return the package for arm64. It lacks the list of its libraries, which asks each of them."""
    output_of = make_package.output_of

    def answer_as_arm64(*words: str, time_s: int = 0) -> str:
        return "arm64" if "--print-architecture" in words else output_of(*words, time_s=time_s)

    with_strip = f"/usr/aarch64-linux-gnu/bin:{os.environ['PATH']}"
    with (
        patch.dict(os.environ, PATH=with_strip),
        patch.object(platform, "machine", return_value="aarch64"),
        patch.object(make_package, "output_of", answer_as_arm64),
        patch.object(make_package, "bundled_text", return_value=""),
    ):
        assert make_package.main(["--quiet", "--output", str(output)]) == 0
    [package] = output.glob("paceline_*_arm64.deb")
    return package


def make_machine_files(folder: Path, package: Path) -> None:
    """Write the kernel, the initramfs, the ssh keys and the disk, with the package in /root."""

    def shell(script: str, where: Path) -> None:
        subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=where, check=True, umask=0o22)

    shell(f"cp -a {shlex.quote(str(get_system()))} system", folder)
    shell("ssh-keygen -q -t ed25519 -N '' -f key; mkdir initramfs", folder)
    shell(CONFIGURE, folder / "system")
    shutil.copy(package, folder / "system/root")
    shell(PRECOMPILE.format(python=shlex.quote(str(get_native_python()))), folder)
    (folder / "initramfs/init").write_text(INIT)
    shell(PACK, folder)


class Arm64Machine(Checked):
    """The node, for a `with`. `folder` has its files, and is removed with it."""

    name = NAME

    def __init__(self, folder: Path, switch: SystemdNode) -> None:
        self._folder, self._switch = folder, switch
        self._in_network = ("nsenter", "-t", str(switch.pid), "--net")
        self._qemu: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> "Arm64Machine":
        run(self._switch, f"ip tuntap add {TAP} mode tap && ip link set {TAP} master {DEVICE} up")
        self.begin_checks()
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.end_checks()
        finally:
            self.power_off()
            shutil.rmtree(self._folder)

    def boot(self) -> None:
        """Switch it on, and wait until it accepts commands."""
        qemu = self._qemu = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *self._in_network, *QEMU],
            cwd=self._folder,
            stdin=subprocess.DEVNULL,
        )

        def is_up() -> bool:
            assert qemu.poll() is None, "QEMU has ended"
            return self.run("true").returncode == 0

        wait_until(is_up, self._read_console, seconds=COMMAND_S_MAX, pause_s=2)

    def power_off(self) -> None:
        qemu, self._qemu = self._qemu, None
        if qemu is not None:
            qemu.kill()
            qemu.wait()

    def run(self, line: str) -> "subprocess.CompletedProcess[str]":
        """Run a shell line as root."""
        ssh = (
            "ssh", "-F", "none", "-i", "key", "-o", "BatchMode=yes", "-o", "ConnectTimeout=120",
            "-o", "UserKnownHostsFile=known_hosts", "-o", f"HostKeyAlias={NAME}",
            "-o", "KexAlgorithms=curve25519-sha256", f"root@{ADDRESSES[NAME]}",
        )  # fmt: skip
        return subprocess.run(
            [*self._in_network, *ssh, line],
            cwd=self._folder,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=COMMAND_S_MAX,
            check=False,
        )

    def copy_logs(self) -> None:
        self.copied[NAME, "console"] = self._read_console()
        if self._qemu is not None:
            for name, line in SYSTEMD_LOGS.items():
                self.copied[NAME, name] = self.run(line).stdout

    def _read_console(self) -> str:
        console = self._folder / "console"
        return console.read_text(errors="replace") if console.exists() else ""
