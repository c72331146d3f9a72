"""Either of two nodes goes on alone only where nothing else decides which one may."""

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.nodes_in_memory import ContentEngine

from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.ports.node_calls import FileName

ADD_DEVICE = "quorum device add model net host=arbiter algorithm=ffsplit"


def _prompt(*names: str) -> ClusterLine:
    """Return the prompt of the first of these nodes, a stopped cluster; an arbiter is set up."""
    network = make_cluster(*names, others=("arbiter", "n9"))
    ClusterLine(network, "arbiter").ok("qdevice setup model net --enable --start")
    return ClusterLine(network, names[0], open_engine_tools=ContentEngine)


def _is_set(pcs: ClusterLine) -> bool:
    text = pcs.network.nodes["n1"].files[FileName.COROSYNC_CONF].decode()
    return next(parse_corosync_conf(text).all_named("quorum")).find_option("two_node") == "1"


@pytest.mark.parametrize(
    ("nodes", "lines", "is_set"),
    [
        ("n1", "", False),
        ("n1 n2", "", True),
        ("n1 n2 n3", "", False),
        ("n1", "cluster node add n9", True),
        ("n1 n2", "cluster node add n9", False),
        ("n1 n2", "cluster node remove n2", False),
        ("n1 n2 n3", "cluster node remove n3", True),
        ("n1 n2 n3", f"{ADD_DEVICE}; cluster node remove n3", False),
        ("n1 n2 n3", "quorum update auto_tie_breaker=1; cluster node remove n3", False),
        ("n1", f"{ADD_DEVICE}; cluster node add n9", False),
        ("n1 n2", "quorum update auto_tie_breaker=1", False),
        ("n1 n2", "quorum update auto_tie_breaker=1; quorum update auto_tie_breaker=0", True),
        ("n1 n2", "quorum update wait_for_all=1", True),
        ("n1 n2", ADD_DEVICE, False),
        ("n1 n2", f"{ADD_DEVICE}; quorum device remove", True),
        ("n1 n2 n3", f"{ADD_DEVICE}; quorum device remove", False),
    ],
)
def test_two_node_is_set_just_for_two_nodes_among_whom_nothing_else_decides(
    nodes: str, lines: str, is_set: bool
) -> None:
    pcs = _prompt(*nodes.split())
    for line in filter(None, lines.split("; ")):
        pcs.ok(line)
    assert _is_set(pcs) is is_set


def test_a_new_cluster_of_two_with_a_tie_breaker_has_no_two_node() -> None:
    pcs = _prompt("n1", "n2")
    pcs.ok("cluster setup shop n1 n2 quorum auto_tie_breaker=1 --force")
    assert not _is_set(pcs)


def test_options_that_no_corosync_starts_with_are_refused() -> None:
    pcs = _prompt("n1", "n2", "n3")
    both = "auto_tie_breaker=1 last_man_standing=1"
    assert "requires wait_for_all=1" in pcs.refused(f"quorum update {both}")
    pcs.ok(f"quorum update {both} wait_for_all=1")
    assert "requires wait_for_all=1" in pcs.refused("quorum update wait_for_all=0")


def test_tie_breaker_that_corosync_passes_over_is_warned_of_once() -> None:
    pcs = _prompt("n1", "n2", "n3")
    assert "ignores auto_tie_breaker=1" in pcs("quorum update auto_tie_breaker=1")[2]
    assert "ignores" not in pcs("quorum update last_man_standing=0")[2]
    pcs.ok("quorum update wait_for_all=1")
    assert "ignores auto_tie_breaker=1" in pcs("quorum update wait_for_all=")[2]


def test_node_whose_leaving_would_keep_corosync_from_starting_stays() -> None:
    pcs = _prompt("n1", "n2", "n3", "n4")
    pcs.ok("quorum update auto_tie_breaker=1 last_man_standing=1")
    assert "requires wait_for_all=1" in pcs.refused("cluster node remove n4")
    pcs.ok("quorum update wait_for_all=1")
    pcs.ok("cluster node remove n4")
