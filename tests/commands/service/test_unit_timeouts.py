"""A service's units get the time that systemd gives them."""

import json

import pytest
from tests.commands.service.test_add import NODES, Cluster

from paceline.cib.tree import parse_cib
from paceline.model.status import OperationOutcome
from paceline.ports.host_calls import HostChanged, RunProgram

ADD = "paceline service add unit db --unit redis-server --address 192.168.222.40/24 --take-over"
USUAL = {"Type": "simple", "TimeoutStartUSec": "1min 30s", "TimeoutStopUSec": "1min 30s"}
AS_IS = "20s"
"""What `resource create` takes from the metadata of these nodes."""
COMMAND = "{ path=true ; argv[]=true ; ignore_errors=no }"


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path)


def shown(**settings):
    """Return what `systemctl show` prints. A number stands for so many commands."""
    return "".join(
        f"{name}={COMMAND}\n" * value if isinstance(value, int) else f"{name}={value}\n"
        for name, value in (USUAL | settings).items()
    )


def set_unit(cluster, nodes=NODES, other="", **settings):
    def run(program):
        if program.argv[:2] != ("systemctl", "show"):
            return HostChanged()
        return HostChanged(out=shown(**settings) if program.argv[-1] == "redis-server" else other)

    for system in map(cluster.system, nodes):
        system.run = run


def timeouts(cluster):
    root = parse_cib(cluster.run("pcs cluster cib").encode())
    path = ".//primitive[@id='db-unit']/operations/op[@name='{}']"
    return tuple(root.find(path.format(task)).get("timeout") for task in ("start", "stop"))


def warnings(cluster):
    cluster.run("paceline service verify db")
    concerns = json.loads(cluster.replicas.pcs("overview --json")[1])["concerns"]
    return [each for each in concerns if each["code"] == "unit-timeout"]


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({}, (AS_IS, AS_IS)),
        ({"TimeoutStartUSec": "5s", "TimeoutStopUSec": "500ms"}, (AS_IS, AS_IS)),
        ({"TimeoutStartUSec": "15min", "TimeoutStopUSec": "1h"}, ("990s", "66min")),
        ({"TimeoutStartUSec": "3min 20.500000s"}, ("220s", AS_IS)),
        ({"TimeoutStartUSec": "infinity", "TimeoutStopUSec": "1y"}, ("66min", "11min")),
        ({"ExecStartPre": 2, "ExecStartPost": 1, "ExecStop": 1}, ("297s", "198s")),
        ({"Type": "forking", "ExecStart": 1, "ExecCondition": 1}, ("198s", AS_IS)),
        ({"Type": "oneshot", "ExecStart": 3, "ExecStopPost": 2}, ("297s", "297s")),
        ({"Type": "notify", "NotifyAccess": "main"}, ("66min", AS_IS)),
    ],
)
def test_new_service_gets_the_units_time_and_a_margin(cluster, settings, expected):
    set_unit(cluster, **settings)
    cluster.run(ADD)
    assert timeouts(cluster) == expected
    assert not warnings(cluster)


def test_longest_timeouts_of_all_nodes_count_also_for_a_warm_service(cluster):
    set_unit(cluster, ["node1"], TimeoutStopUSec="5min")
    set_unit(cluster, ["node2"], TimeoutStartUSec="10min")
    assert "a failover waits for up to 330s" in cluster.run(f"{ADD} --warm")
    assert timeouts(cluster) == ("11min", "330s")


def test_start_includes_the_units_that_it_pulls_in(cluster):
    other = shown(LoadState="loaded", ActiveState="inactive", TimeoutStartUSec="8min 30s")
    set_unit(cluster, other=other, Requires="recover.service sysinit.target")
    cluster.run(ADD)
    assert timeouts(cluster) == ("11min", AS_IS)


def test_existing_service_is_kept_and_warned_until_the_advice_is_followed(cluster):
    set_unit(cluster)
    cluster.run(ADD)
    cluster.run("pcs resource update db-unit op stop timeout=20s on-fail=block")
    set_unit(cluster, ["node1"], TimeoutStartUSec="5min", TimeoutStopUSec="15min")
    set_unit(cluster, ["node2"], TimeoutStartUSec="15min")
    assert "already configured" in cluster.run(ADD)
    cluster.run("paceline service update db --address 192.168.222.41/24")
    assert timeouts(cluster) == (AS_IS, AS_IS)

    (found,) = warnings(cluster)
    command = found["remedies"][0]["command"]
    assert command.replace("pcs", "paceline", 1) in cluster.run("paceline service verify db")
    cluster.run(command)
    assert timeouts(cluster) == ("990s", "990s")
    assert "on-fail=block" in cluster.run("pcs resource config db-unit")
    assert not warnings(cluster)

    set_unit(cluster, ["node2"], TimeoutStartUSec="20min")
    assert "timeout=22min" in warnings(cluster)[0]["remedies"][0]["command"]


def test_advice_after_an_aborted_start_has_the_units_time(cluster):
    cluster.run(ADD)
    set_unit(cluster, TimeoutStartUSec="15min")
    cluster.run("paceline service verify db")
    plain = cluster.replicas.agent
    cluster.replicas.agent = lambda x: (
        OperationOutcome.TIMED_OUT
        if (x.action.resource, x.action.task) == ("db-unit", "start")
        else plain(x)
    )
    cluster.replicas.pcs("resource restart db-unit")
    assert "raise the start timeout to 990s" in cluster.replicas.pcs("overview --json")[1]


def test_existing_service_with_systemds_default_timeouts_gets_no_warning(cluster):
    cluster.run(ADD)
    set_unit(cluster, Type="notify", NotifyAccess="main", ExecStartPre=1, ExecStop=1)
    assert not warnings(cluster)


def test_take_over_outlasts_a_slow_stop(cluster):
    cluster.run(ADD)
    programs = (x for x in cluster.system("node2").changes if isinstance(x, RunProgram))
    (stop,) = (each for each in programs if "--now" in each.argv)
    assert stop.timeout_ms > 15 * 60_000
