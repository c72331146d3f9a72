"""The real feeder on Debian's watchdog drivers, in QEMU guests that share this machine's Python."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from real_things import need_programs
from watchdog_guest import PROMISED_S

import paceline
from paceline.adapters.watchdog.last_reset import UNRECORDED

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.safety("0.8.0")]

QEMU = "/usr/bin/qemu-system-x86_64"
LATE_MS_MAX = 200
"""The i6300esb runs up to 2.4 % long. The others' wait begins more than a second late."""
INIT = """\
#!/busybox sh
set -e
for module in /modules/*; do /busybox insmod $module; done
for each in {shared}; do
    /busybox mkdir -p $each
    /busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 share$((n += 1)) $each
done
for each in proc:proc sysfs:sys devtmpfs:dev tmpfs:run; do
    /busybox mkdir -p /${{each#*:}}
    /busybox mount -t ${{each%:*}} none /${{each#*:}}
done
for each in bin lib lib64 sbin; do /busybox ln -s usr/$each /$each; done
export PATH=/usr/sbin:/usr/bin MODPROBE_OPTIONS="-d {folder}/kernel" PYTHONPATH={source}
/usr/sbin/modprobe -a $(echo $drivers | /busybox tr , ' ')
{python} -u {guest}
/busybox poweroff -f
"""
PACK = r"""
apt-get download $(apt-cache depends linux-image-amd64 | awk '/Depends:/ { print $2 }')
dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x -C kernel --wildcards '*/vmlinuz-*' \
    '*/modules.*' '*/9p/*' '*/fscache/*' '*/netfs/*' '*/drivers/virtio/*' '*/drivers/watchdog/*' \
    '*/ipmi/*' '*/mfd/*'
rm linux-image-*.deb
release=$(ls kernel/lib/modules)
depmod -b kernel "$release"
cp kernel/boot/vmlinuz-* vmlinuz
cp /bin/busybox initramfs
modprobe -d "$PWD/kernel" -S "$release" --show-depends -a virtio_pci 9pnet_virtio 9p |
    awk '$1 == "insmod" && !seen[$2]++ { print ++count + 10, $2 }' |
    while read -r number file; do cp "$file" initramfs/modules/$number.ko; done
chmod 755 initramfs/init
(cd initramfs; find . | cpio --quiet -o -H newc) >initramfs.cpio
"""
KERNEL_OPTIONS = "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off cryptomgr.notests"
Q35, TCO = "-machine pc-q35-7.2", "lpc_ich,iTCO_wdt"
FIRES = "-global ICH9-LPC.noreboot=false"
AS_BARE_METAL = "-cpu qemu64,-hypervisor -smbios type=1,manufacturer=Example,product=Server"
BMC = "-device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc"


def shared_folders(folder: Path) -> list[str]:
    """Return what a guest may read, each folder before those below it."""
    tests, source = Path(__file__).parent, Path(paceline.__file__).parents[1]
    return sorted({"/usr", sys.base_prefix, sys.prefix, *map(str, (tests, source, folder))})


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    need_programs(QEMU, "/bin/busybox", "/usr/bin/cpio", "/usr/bin/apt-get")
    folder = tmp_path_factory.mktemp("guest")
    for name in ("kernel", "initramfs/modules"):
        (folder / name).mkdir(parents=True)
    source, guest = Path(paceline.__file__).parents[1], Path(__file__).parent / "watchdog_guest.py"
    shared = " ".join(shared_folders(folder))
    init = INIT.format(
        folder=folder, shared=shared, source=source, python=sys.executable, guest=guest
    )
    (folder / "initramfs/init").write_text(init)
    subprocess.run(["bash", "-ec", PACK], cwd=folder, check=True)
    return folder


def boot(folder: Path, options: str, drivers: str, story: str = "starve") -> str:
    """Return what the guest has printed until its end."""
    words = [
        QEMU, "-nodefaults", "-display", "none", "-accel", "tcg", "-m", "512",
        "-serial", "file:console", "-kernel", "vmlinuz", "-initrd", "initramfs.cpio",
        "-append", f"{KERNEL_OPTIONS} drivers={drivers} PACELINE_TEST_GUEST={story}",
        *shlex.split(options),
    ]  # fmt: skip
    for number, path in enumerate(shared_folders(folder), start=1):
        share = f"local,path={path},mount_tag=share{number},security_model=none,readonly=on"
        words += ["-virtfs", share]
    subprocess.run(words, cwd=folder, stdin=subprocess.DEVNULL, check=True)
    return (folder / "console").read_text()


def check_reset_in_time(console: str) -> None:
    assert f"promised: {1000 * PROMISED_S}" in console, console
    alive_ms = max(map(int, re.findall(r"alive: (\d+)", console)))
    print(f"reset {alive_ms} ms after the last proof")
    assert 1000 * PROMISED_S < alive_ms <= 2000 * PROMISED_S + LATE_MS_MAX


@pytest.mark.parametrize(
    ("options", "drivers", "devices"),
    [
        pytest.param(f"{Q35} {FIRES} {AS_BARE_METAL}", TCO, ["iTCO_wdt"], id="tco-counts-twice"),
        pytest.param(Q35, TCO, ["iTCO_wdt", "Software Watchdog"], id="tco-never-fires"),
        pytest.param(
            f"{Q35} -device i6300esb", f"{TCO},i6300esb", ["iTCO_wdt", "i6300ESB timer"], id="both"
        ),
        pytest.param(BMC, "ipmi_si,ipmi_watchdog", ["IPMI"], id="bmc"),
    ],
)
def test_reset_comes_within_two_timeouts_although_the_feeder_is_killed(
    folder: Path, options: str, drivers: str, devices: list[str]
) -> None:
    console = boot(folder, f"{options} -no-reboot", drivers)
    assert f"devices: {devices}" in console, console
    check_reset_in_time(console)


def test_i6300esb_resets_in_time_and_says_so_after_the_boot(folder: Path) -> None:
    console = boot(folder, "-device i6300esb", "i6300esb")
    check_reset_in_time(console)
    assert f"last reset: {UNRECORDED}" in console


def test_daemon_resets_its_machine_without_shutting_the_devices_down(folder: Path) -> None:
    console = boot(folder, "-no-reboot", "softdog", story="itself")
    assert "sysrq: Resetting" in console and "Restarting system" not in console, console
