"""The simulator finds the known faults of 0.4.0's failover, and a mixed cluster adds none."""

import pytest
from tests.released.old_watch import old_watch_maker
from tests.sim.test_service_failover import path, play_seed, read_script

from paceline.sim.failover.cli import format_story
from paceline.sim.failover.judge import Rule
from paceline.sim.failover.layout import Layout
from paceline.sim.failover.run import run_history
from paceline.sim.failover.watchers import real_watch

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def old_watch():
    return old_watch_maker()


@pytest.mark.parametrize(
    ("seed", "kinds", "rule", "old_path", "new_path"),
    [
        pytest.param(17, "spike", Rule.NEEDLESS_MOVE, "node2", "", id="moves in a spike"),
        pytest.param(122, "backend", Rule.NOT_SERVED, "node1", "", id="never returns"),
        pytest.param(635, "island", Rule.NEEDLESS_MOVE, "node2", "", id="trusts a guest"),
        pytest.param(187, "cable not-ready", Rule.NOT_SERVED, "", "node2", id="loops"),
    ],
)
def test_seed_fails_only_with_the_old_decision(old_watch, seed, kinds, rule, old_path, new_path):
    old, new = play_seed(seed, old_watch), play_seed(seed)
    assert {each.kind for each in old.troubles} == set(kinds.split())
    assert rule in {each.rule for each in old.violations}
    assert path(old).split()[:1] == old_path.split()
    assert (new.violations, path(new)) == ((), new_path)


def test_old_decision_restarts_the_server_again_and_again_when_both_nodes_have_a_mark(old_watch):
    old, new = (format_story(play_seed(187, each)) for each in (old_watch, real_watch))
    assert old.count("stop web-server") > 10
    assert new.count("stop web-server") == 1


def play_mixed(old_watch, old_node, script, layout):
    def make_watch(node, passes):
        return (old_watch if node == old_node else real_watch)(node, passes)

    result = run_history(layout, read_script(script), 1, make_watch)
    print(format_story(result))
    return result


LAYOUTS = pytest.mark.parametrize("layout", [Layout(), Layout(size=3, is_warm=False)])
HARMLESS = (
    "api-down node1 0 8, api-down node2 10 18, not-ready node1 20 30, not-ready node2 25 40",
    "cable node2 0 15, dead-path node2 20 40, backend node2 45 55, power node2 60 80",
)
MISLEADING = ("spike all 0 60", "maintenance node1 0 20", "island node2 0 30", "dns node2 0 20")
"""With these, an active node of 0.4.0 still gives the service away by itself."""


@LAYOUTS
@pytest.mark.parametrize(
    ("old_node", "script"),
    [*(("node1", each) for each in HARMLESS), *(("node2", x) for x in (*HARMLESS, *MISLEADING))],
)
def test_mixed_cluster_moves_nothing_needlessly(old_watch, old_node, script, layout):
    result = play_mixed(old_watch, old_node, script, layout)
    assert (path(result), result.violations) == ("", ())


@LAYOUTS
@pytest.mark.parametrize("old_node", ["node1", "node2"])
@pytest.mark.parametrize("kind", ["cable", "deaf", "backend", "dead-path", "port-drops"])
def test_mixed_cluster_moves_once_if_the_active_node_fails(old_watch, old_node, kind, layout):
    result = play_mixed(old_watch, old_node, f"{kind} node1 0 60", layout)
    assert len(result.moves) == 1
    # A standby of 0.4.0 cannot be asked, so errors wait for the deadline as with a cold one.
    is_unknown = (kind, old_node) == ("backend", "node2")
    assert result.downtime_ms <= (38_000 if is_unknown else 20_000)
