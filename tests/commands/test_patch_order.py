"""A patch run chooses its nodes so that each service moves as few times as possible."""

import pytest
from command_line import CommandLine

from paceline.cib.parse.document import snapshot_of_root
from paceline.cib.tree import parse_cib
from paceline.commands.cluster.patch.cycle import draining_commands
from paceline.commands.cluster.patch.order import choose_next
from paceline.commands.cluster.patch.progress import Phase, Progress, read_progress, write_progress
from paceline.model.secrecy.masked_command import masked_command
from paceline.scheduler import schedule

NODES = ("n1", "n2", "n3")
STARTED = (
    '<lrm_resource id="{0}" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op '
    'id="{0}_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" '
    'transition-key="1:1:0:x"/></lrm_resource>'
)


def cluster(*lines, **running):
    states = "".join(
        f'<node_state id="{n}" uname="{n}" in_ccm="true" crmd="online" join="member" '
        f'expected="member"><lrm id="{n}"><lrm_resources>'
        + "".join(STARTED.format(name) for name, node in running.items() if node == n)
        + "</lrm_resources></lrm></node_state>"
        for n in NODES
    )
    nodes = "".join(f'<node id="{n}" uname="{n}"/>' for n in NODES)
    pcs = CommandLine(
        f'<cib epoch="1" have-quorum="1"><configuration><crm_config/><nodes>{nodes}</nodes>'
        f"<resources/><constraints/></configuration><status>{states}</status></cib>"
    )
    for line in (
        "property set stonith-enabled=false",
        "resource defaults update resource-stickiness=100",
        *(f"resource create {name} ocf:pacemaker:Dummy" for name in running),
        *lines,
    ):
        assert pcs(line)[0] == 0, line
    return pcs


def next_of(pcs, waiting):
    root = parse_cib(pcs.cib.document)
    patched = [each for each in NODES if each not in waiting]
    return choose_next(snapshot_of_root(root, 0), root, waiting, patched)


@pytest.mark.parametrize("busy", NODES)
def test_an_idle_node_comes_before_one_with_a_service(busy):
    assert next_of(cluster(a=busy), NODES) != busy


def test_a_node_whose_service_goes_to_a_patched_node_comes_first():
    pcs = cluster("constraint location a prefers n2=50", a="n1", b="n2")
    assert next_of(pcs, ("n1", "n2")) == "n2"


def test_draining_steers_only_the_moving_services_to_patched_nodes():
    done = [
        f"node attribute {n} 'paceline-patch=1 {p}'" for n, p in (("n2", "waiting"), ("n3", "done"))
    ]
    pcs = cluster(*done, a="n1", b="n2", c="n3", d="n3")
    for words in draining_commands(pcs.cib.read(), 0, "n1"):
        assert pcs(masked_command(words).removeprefix("pcs "))[0] == 0
    placed = schedule(snapshot_of_root(parse_cib(pcs.cib.document), 0)).placements
    assert {e.resource: e.node for e in placed} == {"a": "n3", "b": "n2", "c": "n3", "d": "n3"}


def test_progress_is_read_back_and_leaves_nothing():
    root = parse_cib(cluster().cib.document)
    progress = {"n1": Progress("1a", Phase.RUNNING, "exit status 1"), "n2": Progress("1a")}
    write_progress(root, progress)
    assert read_progress(root) == progress
    write_progress(root, dict.fromkeys(progress))
    assert root.find(".//nodes//nvpair") is None
