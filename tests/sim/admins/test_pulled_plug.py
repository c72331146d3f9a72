"""A node and its BMC lose power: what every view advises once an attempt to fence has failed."""

import json

import msgspec
from calm_cluster import CalmCluster, calm_cluster

from paceline.display.alerts.wording import problem_lines
from paceline.model.health.problem import Problem

CONFIRM = "stonith confirm node2"
MAKE_SURE = "Make sure that node2 is off"


def incident(cluster: CalmCluster) -> dict:
    return json.loads(cluster.do("paceline overview --json"))["concerns"][0]


def test_first_advice_after_a_failed_attempt_is_to_confirm_that_the_node_is_off():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change("pcs resource create x ocf:heartbeat:Dummy", "pcs resource move x node2")
        cluster.unplug("node2")
        cluster.wait(10)
        wait, confirm = incident(cluster)["remedies"]
        assert wait["text"].startswith("Wait") and not confirm["is_first"]
        assert confirm["text"].startswith("If its fence device has no power either")
        for seconds in (25, 60):
            cluster.wait(seconds)
            assert "Pending Fencing Actions" in cluster.do("pcs status")
            found = incident(cluster)
            first = found["remedies"][0]
            assert first["text"].startswith(MAKE_SURE) and first["command"].endswith(CONFIRM)
            assert first["warning"] and first["is_first"]
            # Neither a script that runs `command` nor a button may confirm it.
            assert "confirm" not in found["command"] and found["remedy_offers"][0] is None
        why = json.loads(cluster.do("paceline why node2 --output-format=json"))
        alert = problem_lines(msgspec.convert(why["problems"], list[Problem]), 0)
        lines = ("paceline overview", "paceline why x", "paceline why node2")
        for text in ("\n".join(alert), *map(cluster.do, lines)):
            advice = " ".join(text.split()).partition(" 1. ")[2].partition(" 2. ")[0]
            assert advice.startswith("DANGER") and MAKE_SURE in advice, text
            assert advice.endswith(CONFIRM), text
        status = cluster.do("pcs status")
        assert status.index(MAKE_SURE) < status.index(CONFIRM)
        assert "Fix the fence device" not in status
        cluster.change(f"{first['command']} --force")
        assert cluster.nodes_of("x") == ["node1"]
