"""What Corosync's, systemd's and Pacemaker's programs print, as `adopt` reads it."""

from pathlib import Path

import pytest

from paceline.adapters.adoption.machine import LocalManagers, ring_of
from paceline.adapters.adoption.pacemaker import steps_of_graph
from paceline.cib.tree import parse_cib
from paceline.model.errors import InvalidRequestError
from paceline.ports.managers import Side

KEYS = """nodelist.local_node_pos (u32) = 1
nodelist.node.0.name (str) = a
nodelist.node.0.nodeid (u32) = 10
nodelist.node.1.nodeid (u32) = 2
nodelist.node.1.ring0_addr (str) = b
nodelist.node.2.name (str) = c
nodelist.node.2.nodeid (u32) = 3
runtime.members.10.status (str) = joined
runtime.members.2.status (str) = joined
runtime.members.3.status (str) = left
"""
GROUPS = "GRP_NAME|PID|NODEID\ncib\\x00|285|10\npaceline|7|2\nanother|8|2\n"
GRAPH = b"""<transition_graph><synapse><action_set>
<rsc_op operation="monitor" on_node="a"><primitive id="R:1"/><attributes/></rsc_op>
<rsc_op operation="monitor" on_node="b"><primitive id="R"/><attributes CRM_meta_interval="5"/>
</rsc_op><pseudo_event operation="stop"><attributes/></pseudo_event>
<crm_event operation="stonith" on_node="c"><attributes CRM_meta_stonith_action="off"/></crm_event>
</action_set></synapse></transition_graph>"""


def test_corosync_says_who_runs_which_manager() -> None:
    assert [(n.name, n.is_local, n.is_member, n.sides) for n in ring_of(KEYS, GROUPS)] == [
        ("b", True, True, (Side.PACELINE,)),
        ("c", False, False, ()),
        ("a", False, True, (Side.PACEMAKER,)),
    ]
    with pytest.raises(InvalidRequestError, match="nodeid"):
        ring_of(KEYS.replace("2.nodeid", "2.other"), GROUPS)


def test_a_graph_gives_operations_and_fencings() -> None:
    found = [(step.resource, step.task, step.node) for step in sorted(steps_of_graph(GRAPH))]
    assert found == [("", "fence", "c"), ("R", "monitor", "b"), ("R", "probe", "a")]


@pytest.mark.parametrize(
    ("named", "rules", "given"), [("4.0", 1, "4.0"), ("4.0", 2, "3.10"), ("3.9", 2, "3.9")]
)
def test_pacemaker_3_gets_an_older_schema_only_for_syntax_that_its_newest_refuses(
    named: str, rules: int, given: str
) -> None:
    scheduled = []

    def crm_simulate(words: tuple[str, ...]) -> tuple[int, str]:
        cib = Path(words[words.index("--xml-file") + 1]).read_text()
        if "pacemaker-4.0" in cib and cib.count("<rule") > 1:
            return 78, "too many rules"
        if "--save-graph" in words:
            Path(words[words.index("--save-graph") + 1]).write_bytes(GRAPH)
            scheduled.append(parse_cib(cib.encode()).get("validate-with"))
        return 0, ""

    constraints = f"<constraints><rsc_location>{'<rule/>' * rules}</rsc_location></constraints>"
    cib = (
        f'<cib validate-with="pacemaker-{named}"><configuration>{constraints}</configuration></cib>'
    )
    LocalManagers({}, crm_simulate).get(Side.PACEMAKER).decide(cib.encode())
    assert scheduled == [f"pacemaker-{given}"]


def test_our_alias_is_not_taken_for_pacemaker() -> None:
    def run(words: tuple[str, ...]) -> tuple[int, str]:
        assert words[:2] == ("systemctl", "show")
        return 0, "Id=paceline.service\nLoadState=loaded\nActiveState=active\n"

    managers = LocalManagers({}, run)
    assert [side for side in Side if managers.get(side).is_running()] == [Side.PACELINE]
    managers.get(Side.PACEMAKER).stop()


@pytest.mark.parametrize("hangs", [False, True])
def test_pcsd_is_killed_only_if_it_hangs_while_it_stops(hangs: bool) -> None:
    killed = []

    def run(words: tuple[str, ...]) -> tuple[int, str]:
        if "kill" in words:
            killed.append(words[-1])
        if "stop" in words and "pcsd.service" in words and hangs and not killed:
            assert words[0] == "timeout", "this would wait until systemd gives up"
            return 124, ""
        return 0, f"Id={words[-1]}\nLoadState=loaded\nActiveState=active\n"

    LocalManagers({}, run).get(Side.PACEMAKER).stop()
    assert killed == (["pcsd.service"] if hangs else [])


def test_only_one_changes_a_node_at_a_time(tmp_path: Path) -> None:
    managers = LocalManagers({"PACELINE_RUNTIME_DIR": str(tmp_path)})
    managers.lock()
    with pytest.raises(InvalidRequestError, match="another 'adopt'"):
        managers.lock()
