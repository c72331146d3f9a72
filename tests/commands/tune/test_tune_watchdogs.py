"""`paceline tune` fits the timeouts of a quorum device and of watchdogs, safely at every step."""

import json
import re
from itertools import count

import pytest
from tests.commands.cluster_line import ClusterLine
from tests.commands.nodes_in_memory import MemoryNode
from tests.commands.tune.test_safe_timers import DEVICE_ADD, Cluster, set_watchdogs

from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_record import DAY_MS, Seen
from paceline.model.corosync.watchdog_times import (
    configured_ring_ms,
    read_device_times,
    shared_vote_ms,
)
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.daemon import Daemon
from paceline.ports.interrupts import NO_INTERRUPTS
from paceline.ports.node_calls import FileName, Service, ServiceAction
from paceline.replica.member.settings import read_settings

NODES = ("n1", "n2")
APPLY = "tune --apply --watch 1"


class Guarded(Cluster):
    """A pair as release 0.6.0 set it up. It checks its timeouts after each change."""

    def __init__(self, monkeypatch):
        self.is_ready, self.lives = False, dict.fromkeys(NODES, 1)
        super().__init__()
        self.network.nodes["n3"].serve_as_witness()
        self.pcs.ok(DEVICE_ADD.format(""))
        self.pcs.ok("cluster start --all")
        set_watchdogs(self, reset_s=19, fencing_s=58)
        self.nodes = [self.network.nodes[name] for name in NODES]
        self.heartbeats = dict.fromkeys(NODES, 10_000)
        """The `timeout` with which each corosync-qdevice was started."""
        self.rounds_to_s, self.changes_left = 1, 1000
        for node in self.nodes:
            node.watchdog_ms = 19_000
            node.files[FileName.DAEMON_SETTINGS] = b"A=1\nPACELINE_WATCHDOG_TIMEOUT=19\n"
        act = MemoryNode.act
        monkeypatch.setattr(MemoryNode, "act", lambda node, *what: self._act(act, node, *what))
        cluster = self

        class Announcing(Daemon):
            def ask(self, request, *, timeout_ms=0):
                said = " ".join(f"{x.name}={x.watchdog_ms}" for x in cluster.nodes)
                own = str(cluster.nodes[0].watchdog_ms)
                return {"ok": True, "internals": {"watchdog-ms": own, "watchdog-timeouts-ms": said}}

        self.pcs = ClusterLine(
            self.network,
            "n1",
            cib=self,
            daemon=Announcing(),
            open_engine_tools=lambda: self,
            now_ms=self._tick,
            monotonic_ms=count(0, 60_000).__next__,
            pause=lambda _: None,
            interrupts=NO_INTERRUPTS,
        )
        self.is_ready = True

    @property
    def conf(self):
        return parse_corosync_conf(self.nodes[0].files[FileName.COROSYNC_CONF].decode())

    @property
    def times(self):
        """The device's timeout, the watchdogs' and the wait."""
        wait_ms = read_settings(self.document, 0).watchdog_timeout_ms
        return {*self.heartbeats.values()}, {x.watchdog_ms for x in self.nodes}, wait_ms

    def _act(self, act, node, action, service, instance=""):
        if not self.changes_left:
            return "it is interrupted"
        self.changes_left -= 1
        if action is ServiceAction.RESTART_IN_PLACE:
            seconds = int(re.findall(rb"TIMEOUT=(\d+)", node.files[FileName.DAEMON_SETTINGS])[0])
            node.watchdog_ms = -(-seconds // self.rounds_to_s) * self.rounds_to_s * 1000
            self.lives[node.name] += 1
        elif (action, service) == (ServiceAction.START, Service.QDEVICE):
            self.heartbeats[node.name] = read_device_times(self.conf).timeout_ms
        self._check()
        return act(node, action, service, instance)

    def read(self):
        nodes = (NodeStatus(name=x, is_online=True, incarnation=n) for x, n in self.lives.items())
        status = ClusterStatus(now_ms=0, is_quorate=True, nodes=tuple(nodes))
        return CibSnapshot(self.document, "1", status)

    def reload(self):
        super().reload()
        self._check()

    def push(self, document, **how):
        outcome = super().push(document, **how)
        for node in self.nodes:
            node.watchdog_fencing_ms = self.times[2]
        self._check()
        return outcome

    def _check(self):
        if self.is_ready:
            timeouts, watchdogs, wait_ms = self.times
            assert wait_ms >= 2 * max(watchdogs) + shared_vote_ms(max(timeouts))
            assert 2 * min(watchdogs) >= configured_ring_ms(self.conf)


@pytest.fixture
def cluster(monkeypatch):
    return Guarded(monkeypatch)


def test_existing_cluster_keeps_its_timeouts_until_they_are_applied(cluster):
    shown = cluster.pcs.ok("tune") + cluster.pcs.ok(f"{APPLY} --dry-run")
    assert re.search(r"\n10 s +7 s +15 s +17.2 s +recommended\n", shown)
    assert cluster.times == ({10_000}, {19_000}, 58_000)
    cluster.pcs.ok(APPLY)
    assert cluster.times == ({1500}, {7000}, 15_000)
    assert cluster.nodes[1].files[FileName.DAEMON_SETTINGS] == b"A=1\nPACELINE_WATCHDOG_TIMEOUT=7\n"
    assert "The current timers are the recommended ones" in cluster.pcs.ok("tune")


def test_shorter_time_to_stop_is_named_as_the_cost_and_kept_by_later_runs(cluster):
    said = cluster.pcs.ok(f"{APPLY} --stop-time 4")
    assert (
        "after 11.2 s, and a node without quorum is reset if its services need more than 4" in said
    )
    cluster.pcs.ok(APPLY)
    assert cluster.times == ({1500}, {4000}, 9000)
    rows = json.loads(cluster.pcs.ok("tune --output-format=json"))["watchdogs"]
    assert [each["wait_s"] for each in rows if each["is_current"]] == [9]


def test_longer_token_gets_longer_watchdogs_first_and_a_shorter_one_afterwards(cluster):
    cluster.pcs.ok(f"{APPLY} --stop-time 4")
    for stall_ms, timeout_ms in ((2500, 3500), (0, 1500)):
        cluster.seen = Seen(watched_ms=DAY_MS, busy_ms=DAY_MS, standstills={stall_ms: 1})
        cluster.reload()
        cluster.pcs.ok(f"{APPLY} --stop-time 4")
        assert cluster.times[0] == {timeout_ms}
    assert cluster.times == ({1500}, {4000}, 9000)


@pytest.mark.parametrize("changes", range(6))
def test_run_that_ends_early_is_finished_by_the_next(cluster, changes):
    cluster.changes_left = changes
    cluster.pcs.refused(APPLY)
    cluster.changes_left = 1000
    cluster.pcs.ok(APPLY)
    assert cluster.times == ({1500}, {7000}, 15_000)


def test_wait_follows_a_watchdog_that_rounds_its_timeout_up(cluster):
    cluster.rounds_to_s = 8
    for line in (APPLY, f"{APPLY} --stop-time 10"):
        assert "a watchdog timeout of 8 s and a wait of 17 s" in cluster.pcs.ok(line)
    assert cluster.times == ({1500}, {8000}, 17_000)


def test_time_to_stop_is_refused_without_watchdogs_or_out_of_range(cluster):
    assert "applies only to" in Cluster().pcs.refused("tune --stop-time 4")
    assert "from 1 to 120" in cluster.pcs("tune --stop-time 0")[2]
