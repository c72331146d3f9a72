"""Agents given by their path: who may have them looked at, and what nobody may list."""

import os
from pathlib import Path

import pytest

from paceline.adapters.agents.manual_run import AgentsByHand
from paceline.adapters.agents.metadata import InstalledAgents
from paceline.adapters.process.user_ids import UserIds
from paceline.model.values.agent_name import AgentName, parse_agent_name
from paceline.ports.agents import AgentMetadataError, AgentRun

USER = UserIds(uid=os.getuid(), gid=os.getgid(), groups=())


@pytest.fixture
def places(tmp_path: Path) -> dict[str, str]:
    """Return an environment with one provider, and a program outside of the agent folders."""
    (tmp_path / "ocf/resource.d/demo").mkdir(parents=True)
    (tmp_path / "srv").mkdir()
    program = tmp_path / "srv/app.sh"
    program.write_text(f"#!/bin/sh\necho $1 >> {tmp_path}/calls\necho '<resource-agent/>'\n")
    program.chmod(0o755)
    return {
        "OCF_ROOT": str(tmp_path / "ocf"),
        "PACELINE_CACHE_DIR": str(tmp_path / "cache"),
        "PACELINE_STATE_DIR": str(tmp_path / "state"),
        "PACELINE_RUNTIME_DIR": str(tmp_path / "run"),
    }


def names_of(folder: Path, file: str) -> list[AgentName]:
    """Return the ways to name a file in `srv` as an agent."""
    path = f"{folder}/srv/{file}"
    texts = (f"lsb:{path}", f"service:{path}", f"ocf:demo:../../../srv/{file}")
    return [parse_agent_name(text) for text in (*texts, f"ocf:../../srv:{file}")]


def test_root_gets_the_metadata_of_an_agent_given_by_its_path(
    tmp_path: Path, places: dict[str, str]
) -> None:
    agents = InstalledAgents(places)
    for name in names_of(tmp_path, "app.sh"):
        assert b"<resource-agent" in agents.metadata(name)
    for name in names_of(tmp_path, "missing.sh"):
        with pytest.raises(AgentMetadataError):
            agents.metadata(name)
    assert os.listdir(tmp_path / "srv") == ["app.sh"], "the cache stays in its own folder"


def test_user_without_the_right_cannot_run_a_path_or_learn_whether_it_exists(
    tmp_path: Path, places: dict[str, str]
) -> None:
    agents = InstalledAgents(places, asker=USER)
    for name in (*names_of(tmp_path, "app.sh"), *names_of(tmp_path, "missing.sh")):
        with pytest.raises(AgentMetadataError, match="needs write permission on the whole"):
            agents.metadata(name)
    assert not (tmp_path / "calls").exists()


def test_user_with_the_right_to_everything_may_use_a_path(
    tmp_path: Path, places: dict[str, str]
) -> None:
    agents = InstalledAgents(places, asker=USER, may_use_paths=lambda: True)
    assert b"<resource-agent" in agents.metadata(names_of(tmp_path, "app.sh")[0])


@pytest.mark.parametrize("standard", ["stonith", "systemd"])
def test_other_classes_take_no_path(tmp_path: Path, places: dict[str, str], standard: str) -> None:
    name = AgentName(standard=standard, type=f"../..{tmp_path}/srv/app.sh")
    with pytest.raises(AgentMetadataError, match="cannot be given by path"):
        InstalledAgents(places).metadata(name)
    assert not (tmp_path / "calls").exists()


def test_no_other_folder_is_listed_as_a_provider(tmp_path: Path, places: dict[str, str]) -> None:
    for provider in ("../../srv", f"{tmp_path}/srv", "demo/../../../srv"):
        assert InstalledAgents(places, asker=USER).agents("ocf", provider) == ()


def test_init_script_given_by_its_path_runs_by_hand(tmp_path: Path, places: dict[str, str]) -> None:
    run = AgentRun(
        standard="lsb", provider="", agent_type=f"{tmp_path}/srv/app.sh", task="monitor",
        resource="app", parameters=(), timeout_ms=20_000,
    )  # fmt: skip
    assert AgentsByHand(places).run(run).rc == 0
    assert (tmp_path / "calls").read_text() == "status\n"
