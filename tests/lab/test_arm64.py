"""Build the package in Debian 13 for arm64, install it, and run commands on a file, all under QEMU.

QEMU is registered for arm64 programs only in the test's own user namespace. That needs Linux 6.7.
"""

import platform
import subprocess
import zipfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

import pytest
from debian_roots import get_root
from package_lock import CHECKOUT, fetch_wheels

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.timeout(3600)]

ARM64_HEADER = r"\x7fELF\x02\x01\x01" + r"\x00" * 9 + r"\x02\x00\xb7\x00"
HEADER_MASK = r"\xff" * 7 + r"\x00" + r"\xff" * 8 + r"\xfe\xff\xff\xff"
"""Any ABI, and both fixed and position-independent programs."""
BINFMT = "/proc/sys/fs/binfmt_misc"
PACKAGES = "python3,corosync,resource-agents,iproute2,kmod,procps,psmisc,python3-packaging,binutils"
"""What the package depends on, and what builds it."""
COMPILED = (
    "aiohttp._http_parser, _cffi_backend, cryptography.x509, dbus_fast.aio, fast_sugiyama, "
    "lxml.etree, msgspec, yaml._yaml"
)
Run = Callable[[str], str]


@contextmanager
def emulating(qemu: Path) -> Iterator[Sequence[str]]:
    """Yield a command that runs another one where arm64 programs can be started."""
    holding = ["unshare", "--user", "--mount", "sh", "-c", "echo; read -r _"]
    with subprocess.Popen(holding, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        for ids in ("uid_map", "gid_map"):
            Path(f"/proc/{holder.pid}/{ids}").write_text("0 0 65536")
        within = ("nsenter", "-t", str(holder.pid), "--user", "--mount")
        if subprocess.run([*within, "mount", "-t", "binfmt_misc", "none", BINFMT]).returncode:
            pytest.skip("this kernel has no binfmt_misc for a user namespace")
        rule = f":arm64:M::{ARM64_HEADER}:{HEADER_MASK}:{qemu}:FP"
        registering = [*within, "dd", "status=none", f"of={BINFMT}/register"]
        subprocess.run(registering, input=rule, text=True, check=True)
        yield within


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Run]:
    """Runs a shell line in an arm64 system that has built and installed the package."""
    qemu = get_root("qemu", ("--variant=extract", "--include=qemu-user"))
    with emulating(qemu / "usr/bin/qemu-aarch64") as within:
        options = ("--arch=arm64", "--variant=apt", "--skip=check/qemu", f"--include={PACKAGES}")
        system = tmp_path_factory.mktemp("arm64") / "system"
        pristine = get_root("arm64", options, within=within)
        subprocess.run(["cp", "-a", pristine, system], check=True)
        # The system has no network. The build finds the wheels in the checkout, and imports some.
        with patch.object(platform, "machine", return_value="aarch64"):
            for wheel in fetch_wheels():
                with zipfile.ZipFile(wheel) as content:
                    content.extractall(system / "root/libraries")
        entering = (
            *within, "bwrap", "--unshare-pid", "--unshare-net", "--unshare-ipc",
            "--die-with-parent", "--cap-add", "ALL", "--bind", system, "/", "--dev", "/dev",
            "--proc", "/proc", "--ro-bind", CHECKOUT, "/mnt", "--chdir", "/root",
            "--clearenv", "--setenv", "PATH", "/usr/local/sbin:/usr/sbin:/usr/bin",
        )  # fmt: skip

        def run_line(line: str) -> str:
            done = subprocess.run(
                [*entering, "bash", "-ec", line], capture_output=True, text=True, check=False
            )
            assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
            return done.stdout

        run_line("PYTHONPATH=libraries python3 /mnt/tools/make_package.py --output .")
        run_line("rm -r libraries; apt install -y ./paceline_*_arm64.deb")
        yield run_line


def test_package_has_the_compiled_libraries_for_arm64(run: Run) -> None:
    assert run("uname -m; dpkg-query -W -f '${Architecture}' paceline") == "aarch64\narm64"
    run(f"/opt/paceline/bin/python -c 'import {COMPILED}, paceline.daemon.main'")


def test_commands_on_a_file_configure_a_cluster_and_plan_its_start(run: Run) -> None:
    run(
        """cibadmin --empty >cib.xml
        export CIB_file=cib.xml
        for n in 1 2; do cibadmin --create -o nodes -X "<node id='$n' uname='worker$n'/>"; done
        unset CIB_file
        pcs -f cib.xml property set stonith-enabled=false
        pcs -f cib.xml resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.1 cidr_netmask=24
        pcs -f cib.xml constraint location ip prefers worker2
        crm_verify --xml-file cib.xml"""
    )
    assert "ip=192.0.2.1" in run("pcs -f cib.xml resource config")
    run("crm_simulate -x cib.xml --quorum true -u worker1 -u worker2 -S -O after.xml")
    assert "Started worker2" in run("CIB_file=after.xml crm_mon -1")
    assert "worker2" in run("paceline -f after.xml why ip")
