"""Installing into a machine's places, and taking it away again."""

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from paceline.adapters.executor.systemd import OVERRIDE_NAME
from paceline.adapters.host.installation import CONTROLLER, SELINUX_MODULE, Installation
from paceline.cli.installing import summary
from paceline.model.errors import InvalidRequestError

PROGRAM = "#!/bin/python\nfrom paceline.cli.main import main\n"


class Tools:
    """Answers for the system's tools; a tool that the test did not name fails the test."""

    def __init__(self, **statuses: int) -> None:
        self.statuses = {"getent": 0, "systemctl": 3, **statuses}
        self.asked: list[tuple[str, ...]] = []

    def run(self, words: tuple[str, ...]) -> tuple[int, str]:
        self.asked.append(words)
        return self.statuses[words[0]], ""


def make_installation(tmp_path: Path, tools: Tools) -> tuple[Path, Installation]:
    programs = tmp_path / "venv"
    programs.mkdir()
    for name in ("paceline", "paceline-daemon", "paceline-api", "pcs"):
        (programs / name).write_text(PROGRAM)
        (programs / name).chmod(0o755)
    (programs / "pip").write_text("#!/bin/python\n")
    root = tmp_path / "root"
    root.mkdir()
    return root, Installation(root=root, programs=programs, run_tool=tools.run)


def add_tool(tmp_path: Path) -> None:
    """Put `crm_mon` beside the other programs."""
    (tmp_path / "venv/crm_mon").write_text(PROGRAM)
    (tmp_path / "venv/crm_mon").chmod(0o755)


def test_install_writes_units_with_aliases_when_the_names_are_free(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    units = root / "usr/local/lib/systemd/system"
    assert "paceline-daemon" in (units / "paceline.service").read_text()
    assert (units / "pacemaker.service").readlink() == Path("paceline.service")
    assert (units / "pcsd.service").readlink() == Path("paceline-api.service")
    assert (root / "usr/local/sbin/pcs").is_symlink()
    assert not (root / "usr/local/sbin/pip").exists()


def test_watchdog_driver_can_be_disarmed_and_the_quorum_device_goes_first(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    units = root / "usr/local/lib/systemd/system"
    assert "modprobe %i nowayout=0\n" in (units / "paceline-watchdog@.service").read_text()
    assert "\nNice=-20\n" in (units / "corosync-qdevice.service.d/paceline.conf").read_text()


@pytest.mark.parametrize("name", ["paceline", "paceline-remote", "paceline-api"])
def test_out_of_memory_kill_in_a_unit_does_not_stop_it(tmp_path: Path, name: str) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    unit = (root / f"usr/local/lib/systemd/system/{name}.service").read_text()
    assert "\nOOMPolicy=continue\n" in unit.partition("[Service]")[2]


def test_needrestart_leaves_the_cluster_and_its_units_alone(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    (tmp_path / "web@a.service.d").mkdir()
    (tmp_path / "web@a.service.d" / OVERRIDE_NAME).touch()
    snippet = (root / "etc/needrestart/conf.d/paceline.conf").read_text()
    exempt = ["corosync", "corosync-qdevice", "sbd", "paceline", "paceline-remote", "web@a"]
    units = [f"{name}.service" for name in (*exempt, "ssh", "paceline-api", "corosync-qnetd")]
    program = f"""use strict; my %nrconf = (override_rc => {{}});
        {snippet.replace("/run/systemd/system", str(tmp_path))}
        for my $unit (@ARGV) {{
            print "$unit " if grep {{ $unit =~ /$_/ }} keys %{{$nrconf{{override_rc}}}};
        }}"""
    said = subprocess.run(["perl", "-e", program, *units], capture_output=True, check=True)
    assert said.stdout.decode().split() == units[: len(exempt)]


def test_alias_becomes_an_enabled_unit_on_demand_and_stays_one(tmp_path: Path) -> None:
    tools = Tools(systemctl=0)
    root, installation = make_installation(tmp_path, tools)
    units = root / "usr/local/lib/systemd/system"
    units.mkdir(parents=True)
    (units / "paceline.service").write_text("[Unit]\n")
    (units / "pacemaker.service").symlink_to("paceline.service")
    installation.install(has_stand_in=True)
    installation.install()
    assert not (units / "pacemaker.service").is_symlink()
    assert ("systemctl", "enable", "pacemaker.service") in tools.asked


def test_daemon_is_not_tied_to_a_real_pacemaker(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    (root / "usr/lib/systemd/system").mkdir(parents=True)
    (root / "usr/lib/systemd/system/pacemaker.service").write_text("[Unit]\n")
    installation.install(has_stand_in=True)
    unit = (root / "usr/local/lib/systemd/system/paceline.service").read_text()
    assert "Requires=pacemaker" not in unit


def test_folders_that_others_write_to_are_made_and_theirs_are_left_as_they_are(
    tmp_path: Path,
) -> None:
    root, installation = make_installation(tmp_path, Tools())
    (root / "etc/pacemaker").mkdir(parents=True, mode=0o700)
    installation.install()
    assert (root / "etc/pacemaker").stat().st_mode & 0o777 == 0o700
    assert (root / "var/lib/pacemaker/cib").stat().st_mode & 0o777 == 0o750
    assert (root / "var/lib/pcsd").stat().st_mode & 0o777 == 0o700


def test_daemon_starts_after_what_agents_need_and_stops_before(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    unit = (root / "usr/local/lib/systemd/system/paceline.service").read_text()
    assert "\nAfter=resource-agents-deps.target\n" in unit


def test_install_links_manual_pages_and_lets_bash_complete(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    pages = tmp_path / "share/man/man8"
    pages.mkdir(parents=True)
    for name in ("crm_mon.8.gz", "paceline-resource.8"):
        (pages / name).write_text("")
    installation.install()
    linked = sorted((root / "usr/local/share/man/man8").iterdir())
    assert [page.readlink() for page in linked] == sorted(pages.iterdir())
    completions = root / "usr/local/share/bash-completion/completions"
    assert "paceline completion bash" in (completions / "pcs").read_text()


def test_tools_are_found_by_the_path_that_agents_have_built_in(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    add_tool(tmp_path)
    installation.install()
    assert (root / "usr/sbin/crm_mon").readlink() == tmp_path / "venv/crm_mon"
    installation.uninstall()
    assert not (root / "usr/sbin/crm_mon").is_symlink()


def test_all_that_users_type_is_in_the_path_of_rhels_sudo(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    add_tool(tmp_path)
    installation.install()
    assert in_sbin(root) == dict.fromkeys(("paceline", "pcs", "crm_mon"), PROGRAM)
    installation.uninstall()
    assert in_sbin(root) == {}


def test_pcs_that_is_installed_later_keeps_its_place(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    put(root, "usr/sbin/pcs", "theirs")
    assert installation.install() == ("Everything is already installed.",)
    installation.uninstall()
    assert in_sbin(root) == {"pcs": "theirs"}


def test_pacemakers_own_tool_is_put_aside_where_dpkg_can_and_comes_back(tmp_path: Path) -> None:
    tools = Tools(**{"dpkg-divert": 0})
    root, installation = make_installation(tmp_path, tools)
    add_tool(tmp_path)
    for name in ("usr/bin/dpkg-divert", "usr/sbin/pcs"):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text("another package's")
    assert "skipped pcs: /usr/sbin/pcs belongs to another package" in installation.install()
    installation.install()
    installation.uninstall()
    changes = [words[-2:] for words in tools.asked if words[0] == "dpkg-divert"]
    assert changes == [("--add", "/usr/sbin/crm_mon"), ("--remove", "/usr/sbin/crm_mon")]


def put(root: Path, name: str, text: str = "") -> None:
    """Install a file as a package manager does: it replaces a link."""
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).unlink(missing_ok=True)
    (root / name).write_text(text)


def in_sbin(root: Path, pattern: str = "*") -> dict[str, str]:
    return {path.name: path.read_text() for path in (root / "usr/sbin").glob(pattern)}


@pytest.mark.parametrize("undo", [Installation.uninstall, Installation.return_tools])
def test_pacemakers_own_tool_is_renamed_without_dpkg_and_its_newest_version_comes_back(
    tmp_path: Path, undo: Callable[[Installation], object]
) -> None:
    root, installation = make_installation(tmp_path, Tools())
    add_tool(tmp_path)
    for version in ("2.1.7", "2.1.9"):
        put(root, "usr/sbin/crm_mon", version)
        installation.install()
        assert in_sbin(root, "crm*") == {"crm_mon": PROGRAM, "crm_mon.pacemaker": version}
        assert (root / "usr/local/sbin/crm_mon").read_text() == PROGRAM
    undo(installation)
    assert in_sbin(root, "crm*") == {"crm_mon": "2.1.9"}


@pytest.mark.parametrize("had_older", [False, True])
def test_uninstall_leaves_what_another_package_put_over_our_links(
    tmp_path: Path, had_older: bool
) -> None:
    root, installation = make_installation(tmp_path, Tools())
    add_tool(tmp_path)
    if had_older:
        put(root, "usr/sbin/crm_mon", "older")
    installation.install()
    put(root, "usr/sbin/crm_mon", "theirs")
    put(root, CONTROLLER, "theirs")
    put(root, "opt/pcs", "theirs")
    (root / "usr/local/sbin/pcs").unlink()
    (root / "usr/local/sbin/pcs").symlink_to("../../../opt/pcs")
    assert (
        "skipped /usr/sbin/crm_mon: it now belongs to another package" in installation.uninstall()
    )
    left = {path.relative_to(root): path.read_text() for path in root.rglob("*") if path.is_file()}
    names = ("usr/sbin/crm_mon", CONTROLLER, "opt/pcs", "usr/local/sbin/pcs")
    assert left == {Path(name): "theirs" for name in names}


def test_install_does_not_overwrite_a_pacemaker_built_from_source(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    put(root, CONTROLLER, "theirs")
    installation.install()
    assert (root / CONTROLLER).read_text() == "theirs"


def test_pam_service_has_only_directives_that_suse_knows(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    put(root, "etc/pam.d/common-auth")
    installation.install()
    lines = (root / "etc/pam.d/paceline").read_text().splitlines()
    assert lines == ["auth include common-auth", "account include common-account"]


def test_selinux_labels_are_loaded_once_applied_and_removed(tmp_path: Path) -> None:
    tools = Tools(semodule=0, restorecon=0)
    root, installation = make_installation(tmp_path, tools)
    put(root, "sys/fs/selinux/enforce")
    installation.install()
    installation.install()
    labels = re.findall(r'filecon "(.*)" .* object_r (\w+)', (root / SELINUX_MODULE).read_text())
    relabelled = next(words for words in tools.asked if words[0] == "restorecon")
    for path, label in (
        (str(tmp_path.resolve() / "venv/paceline-daemon"), "cluster_exec_t"),
        ("/var/lib/paceline", "cluster_var_lib_t"),
        ("/run/paceline", "cluster_var_run_t"),
    ):
        assert [each for pattern, each in labels if re.fullmatch(pattern, path)] == [label]
        assert path in relabelled
    installation.uninstall()
    changes = [words[1:] for words in tools.asked if words[0] == "semodule"]
    assert changes == [("--install", f"/{SELINUX_MODULE}"), ("--remove", "paceline")]


def test_policy_without_the_cluster_types_gets_a_warning_and_another_try(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools(semodule=1))
    put(root, "sys/fs/selinux/enforce")
    for _ in range(2):
        assert "will not be confined: status 1" in installation.install()[-1]


def test_install_leaves_names_alone_when_another_package_has_them(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    foreign = root / "usr/lib/systemd/system/pcsd.service"
    foreign.parent.mkdir(parents=True)
    foreign.write_text("[Unit]\n")
    lines = installation.install()
    assert (root / "usr/local/lib/systemd/system/paceline-api.service").exists()
    assert not (root / "usr/local/lib/systemd/system/pcsd.service").exists()
    assert any("skipped pcsd.service: it belongs to another package" in line for line in lines)


def test_install_changes_nothing_when_done_again(tmp_path: Path) -> None:
    _root, installation = make_installation(tmp_path, Tools())
    installation.install()
    assert installation.install() == ("Everything is already installed.",)


def test_uninstall_removes_what_install_made_and_nothing_else(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    other = root / "etc/systemd/system/other.service"
    other.parent.mkdir(parents=True)
    other.write_text("[Unit]\n")
    installation.install()
    installation.uninstall()
    left = sorted(p.name for p in root.rglob("*") if p.is_file() or p.is_symlink())
    assert left == ["other.service"]


def programs_in(root: Path) -> list[str]:
    return sorted(path.name for path in root.glob("usr/**/sbin/*"))


def test_a_running_pacemaker_keeps_its_tools(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools(systemctl=0))
    add_tool(tmp_path)
    (root / "usr/bin").mkdir(parents=True)
    (root / "usr/bin/dpkg-divert").touch()
    assert "paceline adopt" in installation.install()[-1]
    assert programs_in(root) == ["paceline", "paceline", "paceline-api", "paceline-daemon"]


def test_tools_are_given_back_when_who_took_them_was_killed(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools(systemctl=0))
    add_tool(tmp_path)
    installation.install()
    manifest = root / "var/lib/paceline/installed.json"
    before = manifest.read_text()
    installation.take_tools()
    assert programs_in(root).count("crm_mon") == 2
    manifest.write_text(before)
    installation.return_tools()
    assert programs_in(root) == ["paceline", "paceline", "paceline-api", "paceline-daemon"]


def test_uninstall_removes_what_several_installs_made(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    installation.install()
    add_tool(tmp_path)
    (root / "usr/local/sbin/pcs").unlink()
    again = Installation(root=root, programs=tmp_path / "venv", run_tool=Tools().run)
    assert [line.partition(" to ")[0] for line in again.install()] == [
        "linked /usr/local/sbin/crm_mon",
        "linked /usr/sbin/crm_mon",
        "linked /usr/local/sbin/pcs",
    ]
    again.uninstall()
    assert [path for path in root.rglob("*") if not path.is_dir()] == []
    assert again.uninstall() == ("Paceline is not installed on this host.",)


def test_nothing_is_installed_without_our_programs(tmp_path: Path) -> None:
    root, installation = make_installation(tmp_path, Tools())
    (tmp_path / "venv/paceline-daemon").unlink()
    with pytest.raises(InvalidRequestError, match="paceline-daemon not found in"):
        installation.install()
    assert list(root.iterdir()) == []


def test_accounts_are_made_where_they_are_missing(tmp_path: Path) -> None:
    tools = Tools(getent=2, groupadd=0, useradd=0)
    root, installation = make_installation(tmp_path, tools)
    lines = installation.install()
    assert lines[0] == "created the group haclient"
    assert lines[1].startswith("created the user hacluster")
    made = [words for words in tools.asked if words[0] in ("groupadd", "useradd")]
    assert made[0] == ("groupadd", "--system", "haclient")
    assert made[1][-3:] == ("--shell", "/usr/sbin/nologin", "hacluster")
    for name, mode in (("etc/paceline", 0o750), ("var/lib/paceline", 0o700)):
        assert (root / name).stat().st_mode & 0o777 == mode
    tools.statuses["groupadd"] = 9
    with pytest.raises(InvalidRequestError, match="unable to create the group haclient: status 9"):
        installation.install()


def test_only_the_first_installation_ends_with_the_next_command(tmp_path: Path) -> None:
    _, installation = make_installation(tmp_path, Tools())
    first = summary(installation.install())
    assert len(first) < 8 and first[-1].split()[:2] == ["paceline", "init"]
    add_tool(tmp_path)
    (upgrade,) = summary(installation.install())
    assert upgrade.startswith("Installed")


def test_installation_beside_a_running_pacemaker_ends_with_its_own_advice(tmp_path: Path) -> None:
    _, installation = make_installation(tmp_path, Tools(systemctl=0))
    assert "paceline adopt" in summary(installation.install())[-1]
