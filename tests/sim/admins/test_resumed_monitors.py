"""A monitor that has failed without a recovery is resumed after a pause, like any other."""

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.sim.agents import Trouble

CREATE = "pcs resource create web ocf:heartbeat:Dummy op monitor interval=10s"
PAUSES = {
    "maintenance-mode": "pcs property set maintenance-mode={on}",
    "node maintenance": "pcs node attribute node1 maintenance={on}",
}


def is_monitored(cluster: CalmCluster) -> bool:
    """Say whether the agent's monitor is called within two intervals."""
    troubles = cluster.machine("node1").agents.troubles
    troubles["web", "monitor"] = trouble = Trouble("fail", 1000)
    cluster.wait(25)
    return trouble.runs < 1000


@pytest.mark.parametrize("is_first_run", [False, True])
@pytest.mark.parametrize("pause", PAUSES)
def test_monitor_with_an_ignored_failure_is_resumed(pause: str, is_first_run: bool) -> None:
    with calm_cluster(is_empty=True) as cluster:
        if is_first_run:
            cluster.machine("node1").agents.troubles["web", "monitor"] = Trouble("fail", 1000)
        cluster.push(f"{CREATE} on-fail=ignore", "pcs constraint location web prefers node1")
        cluster.wait(10)
        assert is_monitored(cluster)
        assert cluster.do("crm_mon -1 --include=failures").count("web_monitor_10000") <= 1
        assert "fail-count=1 " in cluster.do("crm_mon -1 --failcounts")
        cluster.change(PAUSES[pause].format(on="true"))
        assert not is_monitored(cluster)
        cluster.change(PAUSES[pause].format(on="false"))
        assert is_monitored(cluster)
        assert cluster.events("web") == ["start web node1"]


def test_failed_monitor_of_an_unmanaged_resource_is_resumed_after_maintenance() -> None:
    with calm_cluster(is_empty=True) as cluster:
        cluster.push(CREATE, "pcs constraint location web prefers node1")
        cluster.wait(10)
        cluster.change("pcs resource unmanage web")
        assert is_monitored(cluster)
        cluster.change("pcs property set maintenance-mode=true")
        assert not is_monitored(cluster)
        cluster.change("pcs property set maintenance-mode=false")
        assert is_monitored(cluster)


@pytest.mark.parametrize("ending", ["cleanup", "expiry"])
def test_failure_of_a_first_run_can_be_cleared(ending: str) -> None:
    with calm_cluster(is_empty=True) as cluster:
        cluster.machine("node1").agents.troubles["web", "monitor"] = Trouble("fail", 1000)
        cluster.push(f"{CREATE} on-fail=ignore", "pcs constraint location web prefers node1")
        cluster.wait(20)
        assert "Failed Resource Actions" in cluster.do("crm_mon -1")
        if ending == "cleanup":
            cluster.change("crm_resource --cleanup -r web --operation monitor --interval 10s")
        else:
            cluster.change("pcs resource meta web failure-timeout=30s")
        cluster.machine("node1").agents.troubles.clear()
        cluster.wait(120)
        assert "Failed Resource Actions" not in cluster.do("crm_mon -1")
        assert "fail-count" not in cluster.do("crm_mon -1 --failcounts")
        assert is_monitored(cluster)
