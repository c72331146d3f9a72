"""Linux-HA's fence plug-ins, by a stand-in for the program `stonith` and by the real one."""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest
from executor_site import OperationMaker, Site

from paceline.adapters.agents import metadata as agent_metadata
from paceline.adapters.agents.manual_run import AgentsByHand
from paceline.adapters.agents.metadata import InstalledAgents
from paceline.cib.agents.parse import parse_metadata
from paceline.cib.fencing.devices import FenceDevice
from paceline.model.identifiers import NodeName, OperationId, ResourceId
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.model.values.agent_name import AgentName
from paceline.ports.agents import AgentMetadataError, AgentRun
from paceline.replica.events import FenceFinished, OperationFinished

IPMI = AgentName(standard="stonith", type="external/ipmi")
REAL = Path("/usr/sbin/stonith")


def fence(
    site: Site, task: str, target: str = "n2", plugin: str = IPMI.type, **given: str
) -> FenceResult:
    """Ask a device as the replica does."""
    words = {"passwd": "hunter2", **given}.items()
    device = FenceDevice(
        id=ResourceId("dev"), agent_type=plugin,
        parameters=tuple(each for each in words if not each[0].startswith("pcmk_")),
        special=tuple(each for each in words if each[0].startswith("pcmk_")),
    )  # fmt: skip
    operation = FenceOperation(
        operation_id=OperationId(task), device=device.id, agent_type=plugin, task=task,
        target=NodeName(target), parameters=device.parameters_for(target), timeout_ms=15_000,
    )  # fmt: skip

    async def play() -> FenceResult:
        own = Site(site.folder)
        own.folders = site.folders
        own.executor().fence(operation)
        event = (await own.wait_for(1))[0]
        assert isinstance(event, FenceFinished)
        return event.result

    return asyncio.run(play())


def stand_in(site: Site, body: str = "") -> Path:
    """Write a `stonith` that notes its words, and beside them its environment."""
    words = site.folder / "words"
    site.agent("stonith", f'echo "$*" >> {words}; env > {site.folder}/env\n{body}', kind="fence")
    return words


@pytest.mark.parametrize(
    ("task", "words"),
    [("reboot", "-T reset n2"), ("off", "-T off n2"), ("on", "-T on n2"), ("list", "-l")],
)
def test_parameters_come_in_the_environment(site: Site, task: str, words: str) -> None:
    asked = stand_in(site)
    assert fence(site, task, PATH="/elsewhere").rc == 0
    assert asked.read_text() == f"-t external/ipmi -E {words}\n"
    environment = (site.folder / "env").read_text().splitlines()
    assert {"passwd=hunter2", "passwd_method=env"} <= set(environment)
    assert not {"port=n2", "PATH=/elsewhere"} & set(environment)


def test_host_is_the_mapped_name_and_an_own_port_stays(site: Site) -> None:
    asked = stand_in(site)
    fence(site, "off", pcmk_host_map="n2:vm2")
    fence(site, "off", plugin="ipmilan", port="623")
    assert asked.read_text() == "-t external/ipmi -E -T off vm2\n-t ipmilan -E -T off n2\n"
    assert "port=623" in (site.folder / "env").read_text().splitlines()


@pytest.mark.parametrize(("task", "host"), [("off", "a;b"), ("off", "-L"), ("dance", "n2")])
def test_program_is_not_run_for_an_odd_host_or_action(site: Site, task: str, host: str) -> None:
    asked = stand_in(site)
    assert fence(site, task, host).rc != 0
    assert not asked.exists()


def test_device_knows_only_the_hosts_that_it_lists(site: Site) -> None:
    stand_in(site, "echo n1; echo 'WARN: n2 is not mine' >&2")
    assert fence(site, "list").output == "n1\n"
    assert (fence(site, "status", "N1").rc, fence(site, "status", "n2").rc) == (0, 1)


def test_failure_is_never_taken_for_off_and_tells_no_password(site: Site) -> None:
    stand_in(site, 'echo "login with $passwd failed"; exit 2')
    result = fence(site, "status")
    assert (result.rc, result.exit_reason) == (1, "login with ******** failed")
    assert "hunter2" not in result.output


def test_diagnosis_tells_no_password(site: Site) -> None:
    stand_in(site, 'sh -c "sleep 60; :" "$passwd"')
    fence(site, "off", pcmk_off_timeout="2s")
    (saved,) = site.folders.diagnosis.iterdir()
    assert "sleep 60; : ********" in saved.read_text()


def test_device_is_started_by_asking_its_status(site: Site, make_operation: OperationMaker) -> None:
    asked = stand_in(site)

    async def play() -> None:
        site.executor().execute(make_operation("start", "meatware", agent_class="stonith"))
        event = (await site.wait_for(1))[0]
        assert isinstance(event, OperationFinished)
        assert event.result.entry.rc == 0

    asyncio.run(play())
    assert asked.read_text() == "-t meatware -E -S\n"


@pytest.mark.parametrize("plugin", ["external/ipmi", "ssh"])
def test_package_is_named_where_it_is_missing(
    site: Site, monkeypatch: pytest.MonkeyPatch, plugin: str
) -> None:
    site.agent("ssh", "exit 0", kind="fence")
    result = fence(site, "reboot", plugin=plugin)
    assert result.outcome is OperationOutcome.NOT_INSTALLED
    assert "package cluster-glue" in result.exit_reason
    monkeypatch.setattr(agent_metadata, "FENCE_DIR_DEFAULT", "")
    environment = {"PATH": str(site.folders.fence[0])}
    with pytest.raises(AgentMetadataError, match="package cluster-glue"):
        InstalledAgents(environment).metadata(replace(IPMI, type=plugin))
    run = AgentRun(
        standard="stonith", provider="", agent_type=plugin, task="monitor", resource="dev",
        parameters=(),
    )  # fmt: skip
    with pytest.raises(AgentMetadataError, match="package cluster-glue"):
        AgentsByHand(environment).run(run)


def test_only_listed_plugins_have_metadata(site: Site) -> None:
    stand_in(site, "test $1 = -L && echo external/ipmi || echo \"<resource-agent name='$2'/>\"")
    agents = InstalledAgents({"PACELINE_FENCE_DIR": str(site.folders.fence[0])})
    assert IPMI.type in agents.agents("stonith")
    assert agents.metadata(IPMI) == b"<resource-agent name='external/ipmi'/>\n"
    with pytest.raises(AgentMetadataError, match="does not list this plug-in"):
        agents.metadata(replace(IPMI, type="external/typo"))


@pytest.mark.large
@pytest.mark.skipif(not REAL.exists(), reason="cluster-glue is not installed")
def test_real_plugin_switches_a_board_that_is_a_script(site: Site) -> None:
    asked = site.folder / "asked"
    board = site.agent(
        "board",
        f'test "$IPMI_PASSWORD" = hunter2 || {{ echo "no session"; exit 1; }}\n'
        f'echo "$*" >> {asked}; echo Power is on',
    )
    site.folders = replace(site.folders, fence=(REAL.parent,))
    given = {"hostname": "n2", "ipaddr": "127.0.0.1", "userid": "u", "ipmitool": str(board)}

    def ask(task: str, target: str = "n2", **other: str) -> FenceResult:
        return fence(site, task, target, IPMI.type, **given | other)

    assert ask("list").output == "n2\n"
    assert (ask("status").rc, ask("status", "n1").rc, ask("status", hostname="").rc) == (0, 1, 1)
    assert [ask(task).rc for task in ("monitor", "off", "on", "reboot")] == [0, 0, 0, 0]
    done = [line.split()[-1] for line in asked.read_text().splitlines()]
    assert done == ["status", "off", "on", "status", "reset"]
    assert "hunter2" not in asked.read_text()
    refused = ask("off", passwd="wrong")
    assert refused.rc == 1
    assert refused.exit_reason.startswith("ERROR: ")
    assert refused.exit_reason.endswith("no session")
    assert fence(site, "list", plugin="null", hostlist="a b").output == "a\nb\n"
    metadata = parse_metadata(IPMI, InstalledAgents({}).metadata(IPMI))
    assert {"ipaddr", "pcmk_host_list"} <= {each.name for each in metadata.parameters}
