"""A failover that depends on a BMC is shown with that caveat, which is not a problem."""

import json
import re
from pathlib import Path

import pytest
from tests.commands.service.test_add import NODES, WEB, Cluster

CAVEAT = (
    "If node1 loses power, so does its fence device bmc-node1, and the failover waits until you"
    " confirm that node1 is off."
)
PDU = "pcs stonith create pdu fence_apc_snmp ip=pdu pcmk_host_list=node1,node2 --force"


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    for name in NODES:
        cluster.run(
            f"pcs stonith create bmc-{name} fence_ipmilan ip=b-{name} pcmk_host_list={name} --force"
        )
    cluster.run("pcs property set stonith-enabled=true")
    cluster.added = cluster.run(WEB)
    return cluster


def failover(cluster: Cluster) -> dict:
    return json.loads(cluster.run("paceline service show web --output-format=json"))["failover"]


def test_every_view_says_that_the_failover_depends_on_the_power_of_the_bmc(cluster):
    lines = ("paceline service list", "paceline service show web", "paceline overview")
    for text in (cluster.added, *map(cluster.run, lines)):
        assert re.search("can fail over to node2|CAN FAIL OVER TO\n.* node2\n", text)
        assert CAVEAT in " ".join(text.split())
    assert failover(cluster) == {
        "state": "yes", "node": "node2", "why": "", "text": "can fail over to node2",
        "caveat": CAVEAT,
    }  # fmt: skip
    overview = json.loads(cluster.run("paceline overview --json"))
    assert overview["failovers"] == [
        {"service": "web", "level": "well", "text": "web can fail over to node2", "caveat": CAVEAT}
    ]
    assert (overview["level"], overview["concerns"]) == ("well", [])


@pytest.mark.parametrize(
    ("lines", "has_caveat"),
    [
        ((PDU,), False),
        ((PDU, "pcs stonith level add 1 node1 bmc-node1 pdu"), True),
        ((PDU, "pcs stonith disable pdu"), True),
        (("pcs stonith create sbd fence_sbd devices=/dev/sdb --force",), False),
        (("pcs property set stonith-enabled=false --force",), False),
        (("pcs resource meta web requires=quorum",), False),
    ],
)
def test_caveat_ends_when_the_failover_does_without_the_bmc(cluster, lines, has_caveat):
    for line in lines:
        cluster.run(line)
    assert failover(cluster)["caveat"] == CAVEAT * has_caveat
