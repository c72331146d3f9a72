"""The agents that are installed: lists, metadata, its cache, and agents that misbehave."""

import os
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from paceline.adapters.agents import metadata as agent_metadata
from paceline.adapters.agents.metadata import InstalledAgents
from paceline.adapters.process.run_command import run_bounded
from paceline.adapters.process.user_ids import UserIds
from paceline.model.values.agent_name import AgentName
from paceline.ports.agents import AgentMetadataError

root_only = pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
DUMMY = AgentName(standard="ocf", provider="demo", type="Dummy")


def install(root: Path, name: str, script: str) -> Path:
    """Put an agent of the provider `demo` under an OCF root."""
    folder = root / "ocf" / "resource.d" / "demo"
    folder.mkdir(parents=True, exist_ok=True)
    for each in (folder, *folder.parents[:2]):
        each.chmod(0o755)
    path = folder / name
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return path


def agents(root: Path) -> InstalledAgents:
    """Return what is installed under a root of the test's own."""
    return InstalledAgents(
        {
            "OCF_ROOT": str(root / "ocf"),
            "PACELINE_CACHE_DIR": str(root / "cache"),
            "PACELINE_FENCE_DIR": str(root / "fence"),
        }
    )


def test_agents_are_listed_without_regard_to_case(tmp_path: Path) -> None:
    for name in ("Zeta", "alpha", ".hidden"):
        install(tmp_path, name, "exit 0")
    assert agents(tmp_path).providers() == ("demo",)
    assert agents(tmp_path).agents("ocf", "demo") == ("alpha", "Zeta")
    assert agents(tmp_path).agents("ocf", "nosuch") == ()


def test_agents_whose_metadata_is_in_a_file_are_listed_with_the_others(tmp_path: Path) -> None:
    install(tmp_path, "Zeta", "exit 0")
    folder = tmp_path / "described"
    folder.mkdir()
    for name in ("ocf__demo__alpha", "ocf__other__beta", "stonith__fence_file"):
        (folder / f"{name}.xml").write_text("<resource-agent/>")
    found = InstalledAgents(
        {"OCF_ROOT": str(tmp_path / "ocf"), "PCS_SUITE_METADATA_DIR": str(folder), "PATH": "/none"}
    )
    assert found.providers() == ("demo", "other")
    assert found.agents("ocf", "demo") == ("alpha", "Zeta")
    assert "fence_file" in found.agents("stonith")
    assert found.metadata(AgentName(standard="ocf", provider="other", type="beta"))


def test_metadata_is_asked_once_per_version_of_the_agent(tmp_path: Path) -> None:
    path = install(tmp_path, "Dummy", f"echo run >> {tmp_path}/log; echo '<resource-agent/>'")
    for _time in range(3):
        assert agents(tmp_path).metadata(DUMMY) == b"<resource-agent/>\n"
    assert (tmp_path / "log").read_text() == "run\n"
    path.write_text("#!/bin/sh\necho '<resource-agent name=\"2\"/>'\n")
    assert b'name="2"' in agents(tmp_path).metadata(DUMMY)


@pytest.mark.parametrize("script", ["exit 1", "true", "echo oops >&2; exit 5"])
def test_an_agent_that_prints_nothing_is_an_error(tmp_path: Path, script: str) -> None:
    install(tmp_path, "Dummy", script)
    with pytest.raises(AgentMetadataError, match="printed no metadata"):
        agents(tmp_path).metadata(DUMMY)


def test_an_agent_that_cannot_be_started_is_refused_with_the_cause(tmp_path: Path) -> None:
    path = install(tmp_path, "Dummy", "")
    path.write_bytes(b"#!/usr/bin/env bash\r\n")
    with pytest.raises(AgentMetadataError, match="Windows line endings"):
        agents(tmp_path).metadata(DUMMY)
    path.chmod(0o644)
    with pytest.raises(AgentMetadataError, match=r"chmod \+x"):
        agents(tmp_path).metadata(DUMMY)


def test_a_missing_agent_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(AgentMetadataError, match="does not exist"):
        agents(tmp_path).metadata(DUMMY)


@root_only
def test_agent_is_asked_with_the_rights_of_who_wants_to_know(tmp_path: Path) -> None:
    """What he could make his own process say is not kept for others."""
    asker = UserIds(uid=64_999, gid=64_998, groups=(64_997,))
    with TemporaryDirectory() as folder:  # pytest's own is closed to others
        Path(folder).chmod(0o755)
        install(Path(folder), "Dummy", "echo $(id -u) $(id -g) $(id -G)")
        environment = {"OCF_ROOT": f"{folder}/ocf", "PACELINE_CACHE_DIR": str(tmp_path)}
        asked = InstalledAgents(environment, asker=asker)
        assert asked.metadata(DUMMY) == b"64999 64998 64998 64997\n"
        assert InstalledAgents(environment).metadata(DUMMY).startswith(b"0 0 ")


def test_an_instance_of_a_unit_is_found_by_its_template(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("backup@.service", "web.service"):
        (tmp_path / name).touch()
    monkeypatch.setattr(agent_metadata, "UNIT_FOLDERS", (tmp_path,))
    monkeypatch.setattr(agent_metadata, "MADE_UNIT_FOLDERS", ())
    monkeypatch.setattr(agent_metadata, "SYSTEMD_RUNS_MARK", str(tmp_path))
    found = agents(tmp_path)
    instance = found.metadata(AgentName(standard="systemd", type="backup@home:daily"))
    assert b'name="backup@home:daily"' in instance
    for other in ("web@home", "other@home"):
        with pytest.raises(AgentMetadataError, match="no systemd agent with this name"):
            found.metadata(AgentName(standard="systemd", type=other))
    assert found.agents("systemd") == ("web",)
    with pytest.raises(AgentMetadataError, match=r"is a template: .* backup@NAME\.service"):
        found.metadata(AgentName(standard="systemd", type="backup@"))


@pytest.mark.parametrize("standard", ["systemd", "service"])
@pytest.mark.parametrize(
    "name", ["web.service", "web.timer", "srv-a\\x2db.mount", "web.target", "job@daily.timer"]
)
def test_unit_is_found_by_its_full_name_whatever_its_type(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, standard: str, name: str
) -> None:
    (tmp_path / name.replace("daily", "")).touch()
    monkeypatch.setattr(agent_metadata, "UNIT_FOLDERS", (tmp_path,))
    monkeypatch.setattr(agent_metadata, "MADE_UNIT_FOLDERS", ())
    monkeypatch.setattr(agent_metadata, "SYSTEMD_RUNS_MARK", str(tmp_path))
    assert name.encode() in agents(tmp_path).metadata(AgentName(standard=standard, type=name))


def test_units_and_init_scripts_have_metadata_made_up(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("web.service", "a&b.service", "x.timer"):
        (tmp_path / name).touch()
    (tmp_path / "init").mkdir()
    for name, mode in (("old", 0o755), ("a&b", 0o755), ("README", 0o644)):
        (tmp_path / "init" / name).touch()
        (tmp_path / "init" / name).chmod(mode)
    monkeypatch.setattr(agent_metadata, "UNIT_FOLDERS", (tmp_path,))
    monkeypatch.setattr(agent_metadata, "MADE_UNIT_FOLDERS", ())
    monkeypatch.setattr(agent_metadata, "LSB_DIR", str(tmp_path / "init"))
    monkeypatch.setattr(agent_metadata, "SYSTEMD_RUNS_MARK", str(tmp_path))
    found = agents(tmp_path)
    assert found.standards() == ("lsb", "ocf", "service", "systemd")
    assert found.agents("systemd") == ("web", "x.timer")
    assert found.agents("lsb") == ("a&b", "old")
    assert found.agents("service") == ("a&b", "old", "web", "x.timer")
    assert found.agents("nagios") == ()
    unit = found.metadata(AgentName(standard="systemd", type="web"))
    assert b"systemd unit file for web" in unit
    assert b'name="a&amp;b"' in found.metadata(AgentName(standard="lsb", type="a&b"))
    assert b'timeout="100s" interval="60s"' in unit
    script = found.metadata(AgentName(standard="lsb", type="old"))
    assert b"old service" in script and b'timeout="15s" interval="15s"' in script
    with pytest.raises(AgentMetadataError, match="no lsb agent with this name"):
        found.metadata(AgentName(standard="lsb", type="web"))
    with pytest.raises(AgentMetadataError, match="unknown agent class 'nagios'"):
        found.metadata(AgentName(standard="nagios", type="x"))
    monkeypatch.setattr(agent_metadata, "SYSTEMD_RUNS_MARK", str(tmp_path / "none"))
    assert found.standards() == ("lsb", "ocf", "service")
    assert (found.agents("systemd"), found.agents("service")) == ((), ("a&b", "old"))


def test_fence_agents_are_found_by_their_name(tmp_path: Path) -> None:
    folder = tmp_path / "fence"
    folder.mkdir()
    (folder / "fence_own").write_text(
        "#!/bin/sh\n[ \"$2\" = metadata ] && echo '<resource-agent/>'\n"
    )
    (folder / "fence_own").chmod(0o755)
    assert "fence_own" in agents(tmp_path).agents("stonith")
    name = AgentName(standard="stonith", type="fence_own")
    assert agents(tmp_path).metadata(name) == b"<resource-agent/>\n"


def test_a_hanging_program_is_ended_at_its_time_limit() -> None:
    done = run_bounded(("/bin/sh", "-c", "echo begun; exec sleep 60"), {}, 300)
    assert done.has_timed_out
    assert done.out == b"begun\n"
    assert done.rc < 0


def test_a_child_that_holds_the_pipe_does_not_hang_us() -> None:
    done = run_bounded(("/bin/sh", "-c", "sleep 20 & echo done"), {"PATH": "/bin:/usr/bin"}, 10_000)
    assert (done.rc, done.out, done.has_timed_out) == (0, b"done\n", False)


def test_input_reaches_the_program() -> None:
    done = run_bounded(("/bin/cat",), {}, 5_000, b"hello")
    assert done.out == b"hello"


def test_a_program_that_cannot_start_says_why() -> None:
    done = run_bounded(("/nonexistent",), {}, 1_000)
    assert done.rc == 127
    assert b"No such file" in done.err


def test_the_agent_for_dlm_is_ours_until_pacemakers_is_installed(tmp_path: Path) -> None:
    controld = AgentName(standard="ocf", provider="pacemaker", type="controld")
    assert b"allow_stonith_disabled" in agents(tmp_path).metadata(controld)
    assert agents(tmp_path).agents("ocf", "pacemaker") == ("controld",)
    theirs = install(tmp_path, "controld", "echo theirs")
    theirs.parent.rename(theirs.parent.with_name("pacemaker"))
    assert agents(tmp_path).metadata(controld) == b"theirs\n"
