"""Going back to the last release, or removing a package, leaves nothing of the newer one behind.

The node has a real systemd and Pacemaker's real tools. Each test leaves it as it found it.
"""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.released.old_release import TODAY, old_release

from paceline import __version__
from paceline.adapters.storage.own_files import SETTLE_S
from paceline.lab.systemd_node import SystemdNode, why_not
from paceline.lab.upgrade.history import RELEASES
from paceline.lab.upgrade.packages import get_old_package, make_package

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.large]

FIRST, SECOND, LAST = *RELEASES[:2], RELEASES[-1]
"""The one package of the first two had the files of both of today's."""
APT = "apt-get -qy --no-install-recommends"
UNITS = "/usr/local/lib/systemd/system"
FOOTPRINT = f"""
find /usr/sbin /usr/local/sbin /usr/local/share/man /usr/local/share/bash-completion {UNITS} \
    /usr/local/lib/pacemaker {UNITS}-generators \
    /etc/pam.d /etc/systemd/system ! -type d -printf '%p %s %l\\n'
find {UNITS} -name '*.d'
find /opt/paceline -type d ! -name __pycache__
dpkg-divert --list
"""
"""All that an installation changes outside the files that its package owns."""
STANDS_STILL = "[Service]\nType=simple\nWatchdogSec=0\nExecStart=\nExecStart=/bin/sleep infinity"
WRITE_COMPILED = """
import contextlib, itertools, os
for number in itertools.count():
    for package in ("paceline", "paceline/lab"):
        cache = f"/opt/paceline/libraries/{package}/__pycache__"
        with contextlib.suppress(OSError):
            os.mkdir(cache)
        with contextlib.suppress(OSError):
            open(f"{cache}/{number % 2000}.pyc", "w").close()
"""
"""What Python does when it imports a module that is not compiled, without a pause."""


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return make_package(TODAY, tmp_path_factory.mktemp("package"))


@pytest.fixture(scope="module")
def machine(tmp_path_factory: pytest.TempPathFactory, package: Path) -> Iterator[SystemdNode]:
    if reason := why_not():
        pytest.skip(reason)
    if not Path("/usr/sbin/crm_mon").exists():
        pytest.skip("Pacemaker's tools are not installed")
    with CheckedSystemdNode(tmp_path_factory.mktemp("node")) as made:
        # A node without the real pcs and Pacemaker's daemon: there Paceline takes the most names.
        done(made, "rm -f /lib/systemd/system/{pacemaker,pacemaker_remote,pcsd}.service")
        done(made, "rm -f /etc/init.d/{pacemaker,pcsd} /usr/sbin/pcs; systemctl daemon-reload")
        done(made, ": >/var/lib/dpkg/triggers/File")  # Indexing manual pages takes long.
        yield made


@pytest.fixture
def node(machine: SystemdNode) -> Iterator[SystemdNode]:
    """The node without Paceline. A test ends by removing it, and then nothing may be left."""
    before = footprint(machine)
    yield machine
    assert footprint(machine) == before
    assert done(machine, "/usr/sbin/crm_mon --version").startswith("Pacemaker ")


def done(node: SystemdNode, line: str) -> str:
    result = node.run(line)
    assert result.returncode == 0, f"{line}: {result.stderr!r}\n{result.stdout}"
    assert "not set up" not in result.stderr, result.stderr
    return result.stdout


def footprint(node: SystemdNode) -> set[str]:
    return set(node.run(FOOTPRINT).stdout.splitlines())


def old_package(commit: str, kind: str = "deb") -> Path:
    return get_old_package(old_release(commit), kind)


def lab_package(package: Path) -> Path:
    [found] = package.parent.glob(f"paceline-lab*{package.suffix}")
    return found


def has_lab(node: SystemdNode) -> bool:
    """Say whether the commands of paceline-lab work; if they do not, they must name it."""
    result = node.run("paceline sim --help && paceline lab --help")
    assert result.returncode == 0 or "needs the package paceline-lab" in result.stderr, result
    return result.returncode == 0


def dpkg(*arguments: object) -> str:
    return f"dpkg --force-unsafe-io {' '.join(map(str, arguments))}"


@pytest.mark.parametrize("commit", [FIRST, SECOND])
def test_upgrade_splits_a_package_that_had_the_lab_too(
    node: SystemdNode, package: Path, commit: str
) -> None:
    done(node, dpkg("--install", old_package(commit)))
    done(node, "systemctl enable paceline && systemctl enable --now paceline-api")
    # dpkg can unpack the new ones in either order.
    if commit == SECOND:
        done(node, dpkg("--auto-deconfigure", "--install", lab_package(package), package))
    else:
        assert "1 upgraded" in done(node, f"{APT} install {package}")
    assert has_lab(node) == (commit == SECOND)
    assert done(node, "paceline --version").startswith(f"{__version__}+g")
    assert done(node, "readlink /usr/sbin/crm_mon") == "/opt/paceline/bin/crm_mon\n"
    assert done(node, "find /usr/sbin /usr/local/{sbin,share/man} -xtype l -lname '/opt/*'") == ""
    done(node, dpkg("--purge", "paceline-lab", "paceline"))


def test_going_back_gives_the_node_that_the_old_package_made(
    node: SystemdNode, package: Path
) -> None:
    old = old_package(LAST)
    done(node, f"{dpkg('--install', old)} && paceline install --pacemaker-unit")
    done(node, "systemctl enable paceline && systemctl enable --now paceline-api")
    before = footprint(node)
    assert "1 upgraded" in done(node, f"{APT} install {package}")
    assert "1 downgraded" in done(node, f"{APT} --allow-downgrades install {old}")
    assert footprint(node) == before
    assert done(node, "systemctl is-active paceline-api") == "active\n"
    done(node, dpkg("--purge", "paceline"))


def test_api_service_outlasts_a_slow_downgrade(node: SystemdNode, package: Path) -> None:
    done(node, dpkg("--install", package))
    done(node, "systemctl reset-failed; systemctl enable --now paceline-api")
    # dpkg runs this script while the files of both releases are there.
    done(node, f"sed -i '1a sleep {3 * SETTLE_S}' /var/lib/dpkg/info/paceline.postrm")
    done(node, dpkg("--unpack", old_package(LAST)))
    done(node, f"sleep {2 * SETTLE_S}")
    done(node, dpkg("--configure", "paceline"))
    state = node.run("systemctl is-active paceline-api").stdout
    log = node.run("journalctl --unit paceline-api --lines 30").stdout
    done(node, dpkg("--purge", "paceline"))
    assert state == "active\n", log


@pytest.mark.expects("paceline-api")
def test_upgrade_starts_an_api_service_that_gave_up(node: SystemdNode, package: Path) -> None:
    done(node, dpkg("--install", package))
    done(node, "systemctl reset-failed; systemctl enable --now paceline-api")
    done(node, "rm /usr/local/sbin/paceline-api; systemctl kill --signal KILL paceline-api")
    gave_up = "journalctl --unit paceline-api --lines 5 | grep -q 'repeated too quickly'"
    done(node, f"until {gave_up} && systemctl is-failed paceline-api; do sleep 0.2; done")
    done(node, dpkg("--install", package))
    state = node.run("systemctl is-active paceline-api").stdout
    done(node, dpkg("--purge", "paceline"))
    assert state == "active\n"


def test_programs_that_write_compiled_modules_do_not_fail_dpkg(
    node: SystemdNode, package: Path
) -> None:
    done(node, dpkg("--install", package, lab_package(package)))
    done(node, f"systemd-run --unit writer python3 -c '{WRITE_COMPILED}'")
    try:
        done(node, dpkg("--remove", "paceline-lab"))
        done(node, dpkg("--unpack", package))
        done(node, dpkg("--unpack", old_package(LAST)))
        done(node, "systemctl is-active writer")
    finally:
        done(node, "systemctl stop writer")
    done(node, dpkg("--configure", "paceline"))
    done(node, dpkg("--purge", "paceline"))


def test_going_back_on_a_running_node_is_refused_and_changes_nothing(
    node: SystemdNode, package: Path
) -> None:
    done(node, dpkg("--install", package))
    before = footprint(node)
    for unit in ("paceline", "paceline-remote"):
        folder = f"/run/systemd/system/{unit}.service.d"
        done(node, f"mkdir {folder} && echo '{STANDS_STILL}' >{folder}/test.conf")
        done(
            node, f"systemctl daemon-reload; systemctl start --job-mode=ignore-dependencies {unit}"
        )
        refused = node.run(dpkg("--install", old_package(LAST)))
        done(node, f"systemctl stop {unit} && rm -r {folder} && systemctl daemon-reload")
        assert refused.returncode != 0
        assert "Stop it first" in refused.stderr
        assert footprint(node) == before
        assert done(node, "paceline --version").startswith(__version__)
        assert done(node, "dpkg-query -Wf '${Status}' paceline") == "install ok installed"
    # An upgrade that ends after unpacking: dpkg removes such a package without its prerm.
    done(node, dpkg("--unpack", package))
    done(node, dpkg("--purge", "paceline"))


@pytest.mark.extra
def test_tools_that_the_old_packages_lost_come_back_with_this_one(
    node: SystemdNode, package: Path
) -> None:
    for commit in (SECOND, FIRST):
        done(node, dpkg("--install", old_package(commit)))
    done(node, dpkg("--remove", "paceline"))
    assert node.run("ls /usr/sbin/crm_mon").returncode != 0
    done(node, dpkg("--install", package))
    done(node, dpkg("--remove", "paceline"))


@pytest.mark.extra
@pytest.mark.expects("paceline-api", "traceback")  # If rpm is slow: see open-findings.md.
def test_going_back_by_rpm_gives_the_node_that_the_old_package_made(
    node: SystemdNode, tmp_path: Path
) -> None:
    if shutil.which("rpmbuild") is None:
        pytest.skip("no rpmbuild here")
    old, new = old_package(LAST, "rpm"), make_package(TODAY, tmp_path, "rpm")
    done(node, f"rpm --install --nodeps {old} && systemctl enable --now paceline-api")
    before = footprint(node)
    done(node, f"rpm --upgrade --nodeps {new}")
    assert done(node, "paceline --version").startswith(f"{__version__}+g")
    assert not has_lab(node)
    assert node.run("ls -d /opt/paceline/libraries/paceline/{lab,sim}").stdout == ""
    done(node, f"rpm --upgrade --nodeps --oldpackage {old}")
    assert footprint(node) == before
    assert done(node, "systemctl is-active paceline-api") == "active\n"
    done(node, f"rpm --upgrade --nodeps {new} {lab_package(new)}")
    assert has_lab(node)
    done(node, "rpm --verify --nodeps paceline paceline-lab")
    assert "/copyright" in done(node, "rpm --query --licensefiles paceline")
    assert "needed by (installed) paceline-lab" in node.run("rpm --erase paceline").stderr
    done(node, "rpm --erase paceline-lab")
    assert not has_lab(node)
    done(node, "rpm --erase paceline")
