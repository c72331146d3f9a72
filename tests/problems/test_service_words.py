"""On a bad day, a user of `service add` reads of services and machines."""

import re

import pytest
from tests.problems.advice.simulated_pair import simulated_pair

from paceline.sim.pair.history import Kind, Service

INTERNAL = re.compile(r"(?i)web-(ip|server|fs)|successor|unclean|score|clone|its resources")


def prose(pair, line, on):
    """Return what a command says, without its tables, commands and changed settings."""
    said = pair.type(line, on)[1].partition(" nodes online")[0]
    said = re.sub(r"(?m)(paceline|journalctl|systemctl) .*$", "", said)
    return " ".join(said.split()).replace("resource web-server added", "")


@pytest.mark.parametrize(
    ("service", "kind", "node", "expected"),
    [
        (Service.STATELESS, Kind.UNPLUG, "node2", "Services cannot start or move until node2"),
        (Service.DATA, Kind.UNPLUG, "node1", "parts of web may still be running on node1"),
        (Service.DATA, Kind.NO_START, "", "the server of web failed to start"),
    ],
)
def test_outage_is_told_without_resource_names(service, kind, node, expected):
    with simulated_pair(service) as pair:
        pair.fault(kind, node)
        pair.wait(50)
        on = "node1" if node == "node2" else "node2"
        said = " ".join(prose(pair, f"paceline {x}", on) for x in ("overview", "why web"))
    assert expected in said and not INTERNAL.findall(said), said


def test_fence_device_of_a_node_that_is_confirmed_off_is_not_shown_as_broken():
    with simulated_pair() as pair:
        pair.fault(Kind.UNPLUG, "node2")
        pair.wait(30)
        pair.type("pcs stonith confirm node2 --force", "node1")
        pair.type("pcs constraint location fence-node2 avoids node1", "node1")
        pair.wait(30)
        said = pair.type("paceline overview", "node1")[1]
    assert re.search(r"(?m)^- fence-node2 +not needed while its node is off", said), said
