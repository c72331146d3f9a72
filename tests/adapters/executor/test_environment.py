"""What agents are given, by class: the pure parts."""

import os
import time
from pathlib import Path

import pytest
from executor_site import OperationMaker

from paceline.adapters.executor.environment import (
    SETTLED_NS,
    AgentFolders,
    ProgramLinks,
    base_environment,
    unit_variables,
)
from paceline.adapters.executor.fence import agent_options, find_fence_agent
from paceline.adapters.executor.lsb import ocf_status
from paceline.adapters.executor.ocf import find_exit_reason, ocf_command


def test_base_environment_passes_on_only_what_is_named(tmp_path: Path) -> None:
    own = {"TZ": "UTC", "PACELINE_RUNTIME_DIR": "/r", "SECRET": "x", "LD_PRELOAD": "y"}
    base = base_environment(AgentFolders(tools=tmp_path, runtime=tmp_path), own)
    assert base["PACELINE_RUNTIME_DIR"] == "/r"
    assert base["PATH"].startswith(f"{tmp_path}:")
    assert base["HA_SBIN_DIR"] == str(tmp_path / "sbin")
    assert not {"SECRET", "LD_PRELOAD"} & set(base)


def test_agents_get_what_the_administrator_set_and_still_our_tools_first(tmp_path: Path) -> None:
    given = {"https_proxy": "http://proxy:3128", "PATH": "/opt/bin", "HA_SBIN_DIR": "/usr/sbin"}
    base = base_environment(AgentFolders(tools=tmp_path, variables=given), {})
    assert base["https_proxy"] == "http://proxy:3128"
    assert (base["PATH"], base["HA_SBIN_DIR"]) == (f"{tmp_path}:/opt/bin", "/run/paceline/sbin")


def test_variables_of_the_unit_are_passed_on_without_those_of_systemd() -> None:
    own = {"no_proxy": "a", "NOTIFY_SOCKET": "/run/notify", "WATCHDOG_USEC": "1"}
    assert unit_variables({**own, "INVOCATION_ID": "1"}) == {"no_proxy": "a"}
    assert unit_variables(own) == {}


def test_sbin_folder_has_our_tools_and_all_other_programs_also_new_ones(tmp_path: Path) -> None:
    folders = AgentFolders(tools=tmp_path / "tools", runtime=tmp_path, sbin=tmp_path / "system")
    folders.sbin.mkdir()
    for name in ("crm_node", "sm-notify"):
        (folders.sbin / name).write_text("the system's")
    ProgramLinks(folders).update()  # as debug-start does before the daemon has ever run
    folders.tools.mkdir()
    (folders.tools / "crm_node").write_text("ours")
    links = ProgramLinks(folders)
    links.update()
    (folders.sbin / "clvmd").write_text("installed later")
    links.update()
    sbin = Path(base_environment(folders, {})["HA_SBIN_DIR"])
    assert {path.name: path.read_text() for path in sbin.iterdir()} == {
        "crm_node": "ours",
        "sm-notify": "the system's",
        "clvmd": "installed later",
    }


def test_unchanged_folders_are_not_listed_again_and_a_new_program_is_still_linked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folders = AgentFolders(tools=tmp_path / "tools", sbin=tmp_path / "usr", runtime=tmp_path)
    folders.tools.mkdir()
    folders.sbin.mkdir()
    made_ns = folders.sbin.stat().st_ctime_ns
    listed, listdir = [], os.listdir
    monkeypatch.setattr(os, "listdir", lambda path: listed.append(path) or listdir(path))
    links = ProgramLinks(folders)

    monkeypatch.setattr(time, "time_ns", lambda: made_ns)
    links.update()
    links.update()
    assert listed.count(folders.sbin) == 2, "a folder that has just changed may change unnoticed"

    monkeypatch.setattr(time, "time_ns", lambda: made_ns + 10 * SETTLED_NS)
    links.update()
    links.update()
    assert listed.count(folders.sbin) == 3

    while folders.sbin.stat().st_ctime_ns == made_ns:  # Until the kernel's clock has advanced.
        (folders.sbin / "clvmd").unlink(missing_ok=True)
        (folders.sbin / "clvmd").touch()
    links.update()
    assert (folders.programs / "clvmd").is_symlink()


def test_shell_is_left_for_the_agent_s_own_to_name(tmp_path: Path) -> None:
    # Agents written for bash start "$SHELL" with words that only bash understands.
    assert "SHELL" not in base_environment(AgentFolders(tools=tmp_path), {"SHELL": "/bin/sh"})


def test_check_level_is_no_resource_parameter(make_operation: OperationMaker) -> None:
    operation = make_operation("monitor", parameters=(("OCF_CHECK_LEVEL", "10"),))
    environment = ocf_command(operation, Path("/ocf"), {}).environment
    assert environment["OCF_CHECK_LEVEL"] == "10"
    assert "OCF_RESKEY_OCF_CHECK_LEVEL" not in environment


def test_meta_names_become_variables(make_operation: OperationMaker) -> None:
    operation = make_operation(
        "notify", meta=(("clone-max", "2"), ("notify_type", "pre")), migrate_source="worker2"
    )
    environment = ocf_command(operation, Path("/ocf"), {}, node_id=1).environment
    assert environment["OCF_RESKEY_CRM_meta_clone_max"] == "2"
    assert environment["OCF_RESKEY_CRM_meta_notify_type"] == "pre"
    assert environment["OCF_RESKEY_CRM_meta_migrate_source"] == "worker2"
    assert environment["OCF_RESKEY_CRM_meta_on_node_uuid"] == "1"
    assert "OCF_RESKEY_CRM_meta_interval" not in environment


def test_last_exit_reason_counts() -> None:
    output = "ocf-exit-reason:first\nnoise\nocf-exit-reason: second \nmore"
    assert find_exit_reason(output) == "second"
    assert find_exit_reason("nothing") == ""


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({}, {"action": "monitor"}),
        ({"plug": "9", "pcmk_host_list": "a"}, {"action": "monitor", "plug": "9"}),
        ({"pcmk_monitor_action": "status", "priority": "1"}, {"action": "status"}),
        ({"a": "x\naction=on"}, {"action": "monitor"}),
    ],
)
def test_fence_agent_gets_its_own_options_and_the_action(
    parameters: dict[str, str], expected: dict[str, str]
) -> None:
    assert agent_options("monitor", parameters) == expected


def test_fence_agent_is_a_plain_name(tmp_path: Path) -> None:
    (tmp_path / "fence_x").touch()
    assert find_fence_agent((tmp_path,), "fence_x") == tmp_path / "fence_x"
    assert find_fence_agent((tmp_path,), "../fence_x") is None
    assert find_fence_agent((tmp_path,), "fence_y") is None


@pytest.mark.parametrize(
    ("task", "status", "expected"),
    [
        ("monitor", 0, 0), ("monitor", 1, 7), ("monitor", 3, 7), ("monitor", 4, 1),
        ("start", 5, 5), ("start", 150, 1), ("stop", 0, 0),
    ],
)  # fmt: skip
def test_init_scripts_answer_in_ocf_numbers(task: str, status: int, expected: int) -> None:
    assert ocf_status(task, status) == expected
