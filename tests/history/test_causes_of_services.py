"""The history and the alerts tell a fault of the README's pair by service, cause and downtime."""

import re
from dataclasses import replace
from functools import partial

import pytest

from paceline.cib.parse.document import read_configuration
from paceline.display.alerts.alarm import Alarm
from paceline.display.alerts.troubles import troubles_of
from paceline.display.history_entries import entry_line
from paceline.display.overview.happenings import happening_of
from paceline.display.overview.records import Level
from paceline.history.builder import HistoryBuilder
from paceline.history.entries import own_entries
from paceline.history.pages import Memory
from paceline.model.snapshot import Snapshot
from paceline.problems.finder import find_problems, known_from
from paceline.sim.pair.clusters import read_recorded
from paceline.sim.pair.history import Fault, Fencing, History, Kind, Service, Setup
from paceline.sim.pair.world import _World

DOWN = r" Down for [\d.]+ m?s\."


class WatchedPair(_World):
    """The first daemon of node2 keeps the history, and that of each node follows the alerts."""

    def __init__(self, service=Service.DATA, **options):
        setup = Setup(fencing=Fencing.BMC, service=service, **options)
        super().__init__(History(setup=setup, faults=()), read_recorded(Fencing.BMC, False))
        self._builder, self._feed = HistoryBuilder(Memory()), None
        self._builder.notice_ms = 2200
        self.alerts = []
        self._set_up()

    def _pass_event(self, machine, event, effects):
        super()._pass_event(machine, event, effects)
        if machine.name == "node2" and machine.daemon is not None:
            self._feed = self._feed or machine.daemon.replica.make_history_feed()
            for sight in self._feed.look(machine.wall_ms()):
                self._builder.see(sight)

    def entries(self):
        return own_entries(list(self._builder.pages().episodes.values()))

    def play_out(self, begin, seconds, *, with_alerts=False):
        """Return the entries that follow from a fault or a command."""
        before, alarms = len(self.entries()), {each: Alarm(0) for each in self._site.machines}
        self._clock.after_ms(600, begin)
        try:
            for _ in range(seconds * 2):
                for machine, alarm in alarms.items():
                    if with_alerts and machine.daemon is not None:
                        self._look(machine, alarm)
                self._run_ms(500)
        finally:
            self.console.close()
        return self.entries()[before:]

    def _look(self, machine, alarm):
        replica, episodes = machine.daemon.replica, self._builder.pages().episodes.values()
        now = Snapshot(
            configuration=read_configuration(replica.configuration), status=replica.status()
        )
        known = replace(known_from(now), episodes=tuple(episodes))
        look = troubles_of(
            known.view, now.status, find_problems(known), self.entries(), now.configuration
        )
        self.alerts += filter(None, [alarm.handle(look, quiet_ms=0, now_ms=self._clock.now_ms)])

    def fault(self, kind, lasts_ms=60_000):
        return partial(self._begin, Fault(kind=kind, node="node1", lasts_ms=lasts_ms))

    def command(self, line):
        return partial(self._type, "node1", line)


@pytest.mark.parametrize(
    ("kind", "options", "told"),
    [
        (Kind.ERRORS, {}, r"web answered with errors on node1 \(HTTP status 502\) and moved"),
        (Kind.HANG, {"service": Service.WARM}, r"web stopped answering on node1 \(no answer"),
        (Kind.CABLE, {"has_direct_link": True}, r"web lost its network on node1 \(the link is"),
        (Kind.FIREWALL, {}, r"web stopped answering on node1 \(connections did not reach"),
    ],
)
def test_move_by_a_check_names_the_cause_and_has_no_tick(kind, options, told):
    pair = WatchedPair(**options)
    (entry,) = pair.play_out(pair.fault(kind), 45)
    assert re.fullmatch(rf"{told}.* to node2\.{DOWN}", entry_line(entry))
    assert happening_of(entry).level is Level.WARNING


def test_alert_says_what_the_history_says():
    pair = WatchedPair()
    (entry,) = pair.play_out(pair.fault(Kind.SERVER_DIES, 0), 14, with_alerts=True)
    line, resolved = entry_line(entry), pair.alerts[-1]
    assert line.startswith("web stopped answering on node1 (port 80 closed) and moved to node2.")
    assert line in resolved.lines
    assert f"web was down for {line.rpartition('Down for ')[2].rstrip('.')}" in resolved.title


def test_lost_node_and_the_failback_are_told_apart():
    pair = WatchedPair(preferred="node1")
    lost, *_, back = pair.play_out(pair.fault(Kind.CRASH, 20_000), 90)
    told = rf"web moved from node1 to node2\.{DOWN} The cluster fenced node1\."
    assert re.fullmatch(rf"node1 was lost\. {told}", entry_line(lost))
    told = rf"web moved from node2 to node1\.{DOWN}"
    assert re.fullmatch(rf"node1, the preferred node of web, is healthy\. {told}", entry_line(back))
    assert [happening_of(each).level for each in (lost, back)] == [Level.WARNING, Level.OFF]


@pytest.mark.parametrize("service", [Service.DATA, Service.STATELESS])
def test_stop_of_the_whole_cluster_sends_no_alert(service):
    pair = WatchedPair(service)
    pair.play_out(pair.command("pcs cluster stop --all"), 8, with_alerts=True)
    assert all(each.daemon is None for each in pair._site.machines)
    assert pair.alerts == []


@pytest.mark.parametrize("line", ["pcs node standby node1", "pcs cluster stop node1"])
def test_fence_device_that_stops_with_a_drained_node_sends_no_alert(line):
    pair = WatchedPair()
    pair._require(pair._site.machines[0], "pcs constraint location fence-node2 avoids node2")
    pair.play_out(pair.command(line), 5, with_alerts=True)
    assert pair.alerts == []


def test_check_that_fails_after_a_planned_move_is_reported_once_it_lasts():
    pair = WatchedPair()
    pair._begin(Fault(kind=Kind.FIREWALL, node="node2", lasts_ms=90_000))
    pair.play_out(pair.command("pcs node standby node1"), 30, with_alerts=True)
    assert "PROBLEM: web is DOWN" in pair.alerts[0].title


def test_stop_of_the_only_node_that_can_serve_is_an_outage():
    pair = WatchedPair()
    pair._require(pair._site.machines[0], "pcs node standby node2")
    pair.play_out(pair.command("pcs cluster stop node1 --force"), 8, with_alerts=True)
    assert "PROBLEM: web is DOWN" in pair.alerts[-1].title
