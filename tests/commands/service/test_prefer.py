"""The commands for a preferred node. `tests/services/test_failback.py` has the waiting."""

import pytest
from tests.commands.service.pairs import ADDRESS, Pair
from tests.commands.service.test_add import mistakes
from tests.commands.service.test_intents import told


@pytest.fixture
def pair(tmp_path):
    return Pair(tmp_path)


UPDATE = "paceline service update vip"


def test_service_starts_on_its_node_and_is_not_moved_off_it(pair):
    added = told(pair, f"{ADDRESS} --prefer node2")
    assert added == ["added the address service vip at 192.168.222.30"]
    assert pair.shown("vip")["nodes"] == ["node2"]
    assert not mistakes(pair)
    for line in ("service move vip", "service move vip node1", "resource move vip-ip"):
        assert "node standby node2" in pair.refused(f"paceline {line}")
    assert told(pair, f"{UPDATE} --prefer node1") == ["made vip prefer node1"]
    assert "running on node1" in pair.run("paceline service move vip")
    assert told(pair, f"{UPDATE} --prefer none") == ["made vip prefer no node"]
    assert "running on node2" in pair.run("paceline service move vip")


@pytest.mark.parametrize("stickiness", ["0", "INFINITY"])
def test_service_returns_when_due_whatever_the_default_stickiness(pair, stickiness):
    pair.run(f"pcs resource defaults update resource-stickiness={stickiness}")
    pair.run(ADDRESS)
    pair.run(f"{UPDATE} --prefer node2 --prefer-after 2min")
    assert "returns to node2 when that node has been healthy for 2" in pair.run("pcs service list")
    pair.run("attrd_updater -N node2 -n paceline-failback-vip -U due")
    pair.replicas.rest()
    assert pair.shown("vip")["nodes"] == ["node2"]


def test_bad_input_changes_nothing(pair):
    for options, text in (
        ("--prefer node9", "not one of the nodes"),
        ("--prefer node2 --nodes node1", "not one of --nodes"),
        ("--prefer-after 5s", "needs --prefer"),
        ("--prefer node1 --prefer-after soon", "not a duration"),
    ):
        assert text in pair.refused(f"{ADDRESS} {options}")
    pair.run(f"{ADDRESS} --prefer node2")
    assert "--prefer none" in pair.refused(f"{UPDATE} --nodes node1")
