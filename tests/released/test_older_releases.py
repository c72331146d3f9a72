"""A release before the last one is refused, and its cluster is upgraded by stopping it.

The simulated nodes run the real replicas of those releases, and keep what those have stored.
"""

import re
from functools import cache
from pathlib import Path

import pytest
from tests.released.old_release import old_release
from tests.released.old_replica import Classes, OldReplica, modules_of

import paceline
from paceline.lab.upgrade.history import RELEASES
from paceline.replica import Replica
from paceline.replica.log.entries import FEATURE_LEVEL
from paceline.scheduler import schedule
from paceline.sim.planner import Planner
from paceline.sim.world import RunOptions, World

*EARLIER, BEFORE_LAST, LAST = RELEASES
TODAY = "today"
OLDER = [*(pytest.param(each, marks=pytest.mark.long) for each in EARLIER), BEFORE_LAST]
GIVES_WAY, KEEPS_OUT = "run 'pcs cluster stop --all'", "run 'pcs cluster stop node1'"


@cache
def classes_of(commit):
    if commit == TODAY:
        return Classes()
    with modules_of(old_release(commit)):
        return Classes()


class Cluster:
    def __init__(self, *installed, **more):
        self.installed = list(installed)
        options = RunOptions(
            nodes=len(installed), fencing=True, has_clients=False, shapes=(), **more
        )
        self.world = World(1, options, make=self._make, planner=Planner(schedule), faults=())
        self.machines = self.world.machines
        assert self.world.begin()
        self.wait(20)

    def _make(self, identity, stored):
        commit = self.installed[identity.node_id - 1]
        if commit == TODAY:
            return Replica(identity, stored)
        return OldReplica(classes_of(commit), classes_of(TODAY), identity, stored)

    def wait(self, seconds):
        self.world.clock.run_until_us(self.world.clock.now_us + seconds * 1_000_000)

    def stop(self, *places):
        for place in places:
            self.world._stop_stack(self.machines[place])
        self.wait(40)
        assert not any(self.machines[place].daemon for place in places)

    def start(self, commit, *places, seconds=40):
        for place in places:
            self.installed[place] = commit
            self.machines[place].start_stack()
        self.wait(seconds)

    def stop_upgrade_start(self):
        everywhere = range(len(self.machines))
        self.stop(*everywhere)
        self.start(TODAY, *everywhere)

    def running(self):
        return sorted(x.resource for x in self.world.services.running() if ":" not in x.resource)

    def resources(self):
        document = self.machines[-1].daemon.replica.configuration
        return document[document.index(b"<resources") :]

    def has_logged(self, text):
        return any(text in line for _, _, line in self.world.trace.lines)

    def check_unharmed(self):
        assert [x.target for x in self.world.devices.ledger if x.task in ("off", "reboot")] == []
        assert {each.boots for each in self.machines} == {1}
        assert not self.world.judge.violations, self.world.judge.violations[0]

    def check_upgraded(self, running, resources):
        self.check_unharmed()
        assert {each.daemon.replica.level for each in self.machines} == {FEATURE_LEVEL}
        assert running and (self.running(), self.resources()) == (running, resources)


@pytest.mark.parametrize("nodes", [2, pytest.param(3, marks=pytest.mark.long)])
@pytest.mark.parametrize("commit", OLDER)
def test_upgraded_node_exits_unfenced_and_the_steps_that_it_names_work(commit, nodes):
    cluster = Cluster(*[commit] * nodes)
    running, resources = cluster.running(), cluster.resources()
    cluster.stop(0)
    changes = len(cluster.world.services.logged)
    cluster.start(TODAY, 0, seconds=90)
    assert cluster.machines[0].daemon is None and cluster.has_logged(GIVES_WAY)
    assert len(cluster.world.services.logged) == changes
    cluster.stop_upgrade_start()
    cluster.check_upgraded(running, resources)


@pytest.mark.parametrize("nodes", [pytest.param(2, marks=pytest.mark.long), 3])
@pytest.mark.parametrize("commit", OLDER)
def test_older_node_is_kept_out_unfenced_and_the_steps_that_are_named_work(commit, nodes):
    cluster = Cluster(*[TODAY] * nodes)
    running, resources = cluster.running(), cluster.resources()
    cluster.stop(0)
    changes = len(cluster.world.services.logged)
    cluster.start(commit, 0, seconds=90)
    assert cluster.has_logged(KEEPS_OUT) and cluster.machines[1].daemon.replica.is_idle()
    assert len(cluster.world.services.logged) == changes
    cluster.stop(0)
    cluster.start(TODAY, 0)
    cluster.check_upgraded(running, resources)


@pytest.mark.long
@pytest.mark.parametrize("commit", [BEFORE_LAST, TODAY])
def test_refusal_resets_no_node_of_a_pair_with_watchdogs(commit):
    cluster = Cluster(commit, commit, has_watchdogs=True, quorum_device="ffsplit")
    running, resources = cluster.running(), cluster.resources()
    cluster.stop(0)
    cluster.start(BEFORE_LAST if commit == TODAY else TODAY, 0, seconds=120)
    assert cluster.has_logged("mixes only with") and cluster.running() == running
    cluster.stop_upgrade_start()
    cluster.check_upgraded(running, resources)


@pytest.mark.long
@pytest.mark.parametrize("older", [(0,), (2,), (0, 1), (1, 2)], ids=str)
def test_cold_start_with_forgotten_nodes_fences_nobody(older):
    cluster = Cluster(*[BEFORE_LAST] * 3)
    running, resources = cluster.running(), cluster.resources()
    cluster.stop(0, 1, 2)
    cluster.start(BEFORE_LAST, *older, seconds=0)
    cluster.start(TODAY, *sorted({0, 1, 2} - set(older)), seconds=90)
    assert cluster.has_logged("mixes only with")
    cluster.stop_upgrade_start()
    cluster.check_upgraded(running, resources)


def test_cluster_whose_last_upgrade_was_never_completed_is_raised():
    cluster = Cluster(LAST, BEFORE_LAST, LAST)
    running, resources = cluster.running(), cluster.resources()
    cluster.stop(0)
    cluster.start(TODAY, 0, seconds=90)
    assert cluster.machines[0].daemon is None and cluster.has_logged(GIVES_WAY)
    cluster.stop_upgrade_start()
    cluster.check_upgraded(running, resources)


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize("commit", OLDER)
def test_node_that_was_upgraded_with_its_resources_running_resets_itself(commit):
    cluster = Cluster(*[commit] * 3)
    running, name = cluster.running(), cluster.world.services.running()[0].node
    place = [each.name for each in cluster.machines].index(name)
    cluster.installed[place] = TODAY
    cluster.machines[place].kill_daemon()
    cluster.wait(120)
    assert cluster.has_logged("rebooting itself") and cluster.running() == running
    assert not cluster.world.judge.violations, cluster.world.judge.violations[0]


def test_no_switch_for_an_earlier_feature_level_remains():
    switch = re.compile(r"^(WITH_\w+|LEVEL_MIN) = (\d+)$", re.M)
    sources = (each.read_text() for each in Path(paceline.__file__).parent.rglob("*.py"))
    found = (each for text in sources for each in switch.findall(text))
    assert [name for name, level in found if int(level) < FEATURE_LEVEL] == []


def test_last_release_is_the_one_that_mixes():
    source = old_release(LAST).source / "paceline"
    series = paceline.PREVIOUS_RELEASE.rpartition(".")[0]
    assert f'__version__ = "{series}.' in (source / "__init__.py").read_text()
    entries = (source / "replica/log/entries.py").read_text()
    assert f"\nFEATURE_LEVEL = {FEATURE_LEVEL - 1}\n" in entries
