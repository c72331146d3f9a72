"""What people install, in machines with a real systemd: the .deb, the wheel, the README's steps."""

import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from two_systemd_nodes import wait_for

from paceline import PACEMAKER_RELEASE
from paceline.lab.systemd_node import SystemdNode, why_not
from paceline.lab.upgrade import packages
from paceline.lab.upgrade.history import Release

pytestmark = [pytest.mark.lab, pytest.mark.long]

CHECKOUT = Path(__file__).resolve().parents[2]
ADDRESS = "192.168.77.30"
PLACES = (
    "/usr/local/share/man/man8/paceline-resource.8*",
    "/usr/local/share/man/man8/crm_mon.8*",
    "/usr/local/share/bash-completion/completions/paceline",
    "/usr/sbin/crm_mon",
)
"""What every way of installing brings: pages, completion, and tools where exporters look."""
LEFT_OF_OURS = "ls /opt/paceline; find /usr/sbin -lname '/opt/paceline/*' -o -name '*.pacemaker'"
"""Where Pacemaker is installed, its own tools have their names back."""
EXAMPLE = """totem {
    version: 2
    cluster_name: debian
}
nodelist {
    node {
        name: node1
        nodeid: 1
        ring0_addr: 127.0.0.1
    }
}
quorum {
    provider: corosync_votequorum
}"""
TOOLS_SPEC = """Name: pacemaker-cli
Version: %{v}
Release: 1
Summary: stand-in
License: none
BuildArch: noarch
AutoReqProv: no
%description
%install
echo 'echo %{v}' | install -D /dev/stdin %{buildroot}/usr/sbin/crm_mon
%files
/usr/sbin/crm_mon
"""


def make_package(kind: str, builder: str, folder: Path) -> Path:
    """Return a package of this checkout."""
    if shutil.which(builder) is None:
        pytest.skip(f"no {builder} here")
    return packages.make_package(Release(folder=CHECKOUT), folder, kind)


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The .deb of this checkout."""
    return make_package("deb", "dpkg-deb", tmp_path_factory.mktemp("package"))


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[SystemdNode, SystemdNode]]:
    """Two machines on one network, as they are before anything of ours is installed."""
    if reason := why_not():
        pytest.skip(reason)
    with ExitStack() as stack:
        one, two = (
            stack.enter_context(CheckedSystemdNode(tmp_path_factory.mktemp(name), name))
            for name in ("worker1", "worker2")
        )
        one.connect(two)
        yield one, two


def done(node: SystemdNode, line: str) -> str:
    """Run a line that must succeed."""
    result = node.run(line)
    assert result.returncode == 0, f"{line}\n{result.stdout}{result.stderr}"
    return result.stdout


def make_wheel(folder: Path) -> str:
    words = ["wheel", "--quiet", "--no-deps", "--no-build-isolation", "--wheel-dir", str(folder)]
    subprocess.run([sys.executable, "-m", "pip", *words, str(CHECKOUT)], check=True)
    [wheel] = folder.glob("*.whl")
    return str(wheel)


def make_git_url(folder: Path) -> str:
    """Return that of a new repository: of a shallow one pip fetches each file by itself."""
    git = ["git", f"--git-dir={folder}", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    subprocess.run([*git, "init", "--quiet", "--bare"], check=True)
    for words in (["add", "--all"], ["commit", "--quiet", "--no-gpg-sign", "--message=all"]):
        subprocess.run([*git, f"--work-tree={CHECKOUT}", *words], cwd=CHECKOUT, check=True)
    return f"git+{folder.as_uri()}"


def install_with_pip(node: SystemdNode, place: str, source: str) -> None:
    # Its libraries are those of this checkout's environment: nothing is asked of an index.
    libraries = sysconfig.get_path("purelib")
    done(node, f"{sys.executable} -m venv {place}")
    done(node, f"echo {libraries} > $(echo {place}/lib/python3*/site-packages)/libraries.pth")
    alone = "--no-index --no-deps --no-build-isolation"
    done(node, f"{place}/bin/pip install --quiet {alone} {source}")
    assert place in done(node, f"{place}/bin/python -c 'import paceline; print(paceline.__file__)'")
    assert "Installed Paceline" in done(node, f"{place}/bin/paceline install")


@pytest.mark.parametrize("make", [make_wheel, make_git_url])
def test_install_works_by_pip_and_uninstall_undoes_it(
    nodes: tuple[SystemdNode, SystemdNode], tmp_path: Path, make: Callable[[Path], str]
) -> None:
    node, place = nodes[0], f"/opt/{make.__name__}"
    install_with_pip(node, place, make(tmp_path))
    for brought in PLACES:
        done(node, f"ls {brought}")
    assert "DLM" in done(node, "OCF_ROOT=/none paceline resource describe ocf:pacemaker:controld")
    done(node, "systemctl start paceline-api.service")
    assert done(node, "systemctl is-active paceline-api.service") == "active\n"
    done(node, "systemctl stop paceline-api.service")
    assert "removed" in done(node, f"{place}/bin/paceline uninstall")
    assert node.run("ls /usr/local/sbin/paceline").returncode != 0


def test_the_five_steps_of_the_readme_make_a_cluster_of_machines_with_the_package(
    nodes: tuple[SystemdNode, SystemdNode], package: Path
) -> None:
    one, two = nodes
    for node in nodes:
        done(node, f"dpkg -i {package}")
        done(node, "systemctl enable --now paceline-api")
        done(node, "echo hacluster:secret | chpasswd")
        for brought in PLACES:
            done(node, f"ls {brought}")
        assert done(node, "pacemakerd --version").startswith("Pacemaker ")
        # On a fresh Debian it runs already, with an example that its package brings.
        done(node, f"echo '{EXAMPLE}' >/etc/corosync/corosync.conf; systemctl start corosync")
    assert done(one, "readlink -f /usr/local/sbin/paceline") == "/opt/paceline/bin/paceline\n"
    done(one, "paceline host auth worker1 worker2 -u hacluster -p secret")
    done(two, "echo 'export PCMK_debug=yes' >>/etc/default/pacemaker")
    examined = one.run("paceline doctor worker1 worker2").stdout
    assert "PCMK_debug" in examined.partition("worker2:")[2]
    done(one, "paceline cluster setup mycluster worker1 worker2 --start --enable --wait")
    wait_for(one, "paceline status", "Online: [ worker1 worker2 ]")
    done(one, "paceline property set stonith-enabled=false")
    done(
        one,
        f"paceline resource create VirtualIP ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24 "
        "op monitor interval=30s",
    )
    wait_for(two, "paceline status", "Started worker")
    assert one.run(f"ping -c 1 -w 5 {ADDRESS}").returncode == 0
    # A compiled launcher of 0.7.0 may start this copy during the upgrade.
    wait_for(one, "PACELINE_LAUNCHER_TRIED=1 /opt/paceline/libexec/crm_node -n", "worker1")
    assert done(two, "systemctl is-enabled paceline.service corosync.service").split() == (
        ["enabled"] * 2
    )


@pytest.mark.in_order
def test_the_package_is_not_removed_from_a_running_node_and_leaves_nothing_when_it_is_stopped(
    nodes: tuple[SystemdNode, SystemdNode],
) -> None:
    one, two = nodes
    refused = one.run("dpkg -r paceline")
    assert refused.returncode != 0
    assert "pcs cluster stop" in refused.stderr
    assert "Started worker" in done(two, "paceline status")
    done(one, "paceline cluster stop --all")
    for node in nodes:
        done(node, "dpkg -r paceline")
        assert node.run("systemctl cat paceline.service").returncode != 0
        assert node.run("ls /usr/local/sbin/paceline").returncode != 0
        assert node.run(LEFT_OF_OURS).stdout == ""


def test_the_rpm_installs_where_rpm_does_without_its_dependencies(
    nodes: tuple[SystemdNode, SystemdNode], tmp_path: Path
) -> None:
    """Its dependencies have the names that they have on RHEL and Fedora."""
    package = make_package("rpm", "rpmbuild", tmp_path)
    node = nodes[0]
    done(node, f"rpm --install --nodeps {package}")
    for brought in PLACES:
        done(node, f"ls {brought}")
    done(node, "systemctl start paceline-api.service")
    done(node, "rpm --erase paceline")
    assert node.run(LEFT_OF_OURS).stdout == ""

    # As on an RPM system: no dpkg, and Pacemaker's tools come and go with their own package.
    done(node, "rm /usr/bin/dpkg-divert /usr/sbin/crm_mon")
    older, newer = (make_tools_rpm(node, version) for version in ("1", "2"))
    versions = "crm_mon --version; /usr/sbin/crm_mon --version; /usr/sbin/crm_mon.pacemaker"
    done(node, f"rpm --install {older} && rpm --install --nodeps {package}")
    done(node, "rpm --query --whatprovides pacemaker")
    ours = done(node, "/opt/paceline/bin/crm_mon --version") * 2
    assert done(node, versions) == f"{ours}1\n"
    done(node, f"rpm --upgrade {newer}")
    assert done(node, versions) == f"{ours}2\n"
    done(node, "rpm --erase pacemaker-cli")
    assert node.run(versions).stdout == ours
    done(node, f"rpm --install {older}")
    assert done(node, versions) == f"{ours}1\n"
    done(node, "rm /usr/sbin/dlm_stonith; echo theirs > /usr/sbin/dlm_stonith")
    done(node, "rpm --erase paceline && rpm --verify pacemaker-cli")
    assert done(node, "cat /usr/sbin/dlm_stonith") == "theirs\n"


def make_tools_rpm(node: SystemdNode, version: str) -> str:
    """Return a stand-in for Pacemaker's package of tools: its `crm_mon` prints the version."""
    done(node, f"cat > /root/tools.spec <<'END'\n{TOOLS_SPEC}END")
    done(node, f"rpmbuild -bb --quiet --define 'v {version}' /root/tools.spec -D '_topdir /root'")
    return f"/root/RPMS/noarch/pacemaker-cli-{version}-1.noarch.rpm"


def test_the_deb_satisfies_packages_that_depend_on_pacemaker(package: Path) -> None:
    def field(name: str) -> str:
        return subprocess.check_output(["dpkg-deb", "--field", package, name], text=True).strip()

    assert f"pacemaker (= {PACEMAKER_RELEASE})" in field("Provides").split(", ")
    assert field("Conflicts") == field("Breaks") == "", "adopt needs both installed"
