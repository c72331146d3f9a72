"""The real PostgreSQL agent passes random histories, and fails them when a safeguard is removed."""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

import pytest

from paceline.agents.postgresql import (
    agent,
    candidate,
    closed_primary,
    detachment,
    health,
    node,
    premises,
    promotion,
    replay,
)
from paceline.agents.postgresql.cluster import Cluster
from paceline.cib.edit import live_records
from paceline.model import elections
from paceline.model.postgresql import election, primary
from paceline.model.postgresql.guarantee import Guarantee, Mode
from paceline.model.postgresql.sessions import Lowered
from paceline.model.postgresql.verified import Verified
from paceline.sim.postgresql import controller
from paceline.sim.postgresql.cli import format_story
from paceline.sim.postgresql.history import Options, run_history

SEEDS_MAX = 40
"""Most bugs are found by the first few. A change to the agent changes what each seed does."""


@pytest.mark.parametrize("seed", range(1, 13))
def test_a_history_violates_no_invariant(seed):
    result = run_history(seed, Options())
    assert not result.violations, format_story(result)


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(208640583, id="a moment of lag restarted the timeout of a full primary"),
        pytest.param(208640978, id="a standby with a full tablespace may take over"),
        pytest.param(208641941, id="a successor with a full tablespace has its own timeout"),
        pytest.param(403331001, id="a forced node replays again after its promotion timed out"),
        pytest.param(403331165, id="a forced node has 16 minutes of WAL to replay"),
        pytest.param(357730168, id="a winner kept the guarantee of an outdated configuration"),
        pytest.param(700021411, id="a lock kept the agent from ending a pause of replay"),
        pytest.param(648191589, id="the mode became synchronous as the primary's disk filled"),
    ],
)
def test_a_history_that_once_failed_violates_no_invariant(seed):
    assert not run_history(seed, Options()).violations


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(205, id="each full standby is tried once"),
        pytest.param(261, id="a checkpoint crashes a full primary"),
    ],
)
def test_a_shortage_that_once_failed_violates_no_invariant(seed):
    assert not run_history(seed, Options(rounds=("shortage",))).violations


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    ("seed", "rounds"),
    [
        pytest.param(61, "pause pause seesaw", id="a voter confirmed the paused primary's commits"),
        pytest.param(131, "pause pause seesaw", id="a candidate followed the resumed primary"),
        pytest.param(305, "pause pause seesaw", id="a paused candidate stored its old election"),
        *((seed, "pause") for seed in range(6)),
        *((seed, "seesaw") for seed in (0, 2, 4)),
    ],
)
def test_a_node_that_counted_as_off_does_no_harm(seed, rounds):
    result = run_history(seed, Options(rounds=tuple(rounds.split())))
    assert not result.violations, format_story(result)


def test_a_seed_determines_the_whole_history():
    options = Options(rounds=("storm",))
    assert run_history(1, options) == run_history(1, options)


def count_unverified_standbys(patch):
    patch(Verified, "restrict", lambda _self, names: names)


def restore_old_records(patch):
    patch(live_records, "keep_live_records", lambda _root, _running: "")


def vote_only_by_sql(patch):
    patch(node.Node, "read_standby", lambda _self: None)


def restart_after_a_refusal(patch):
    patch(agent.Agent, "_may_be_primary", lambda _self: True)


def ignore_a_frozen_disk(patch):
    patch(health.Health, "_is_failover_due", lambda *_: False)


def hand_over_unsent_commits(patch):
    patch(health.Health, "_has_sent_all_wal", lambda _self: True)


def ignore_the_primarys_position(patch):
    patch(Cluster, "find_written", lambda _self: None)


def wait_for_the_slowest_standby(patch):
    applied_to = candidate._Patience.applied_to

    def renewed_by_any_voter(self, ballot):
        ballot = applied_to(self, ballot)
        replays = not all(each.has_replayed_all for each in ballot.servers)
        return replace(ballot, is_patient=True, posted=()) if replays else ballot

    patch(candidate._Patience, "applied_to", renewed_by_any_voter)


def take_half_for_a_majority(patch):
    view = Cluster.view.fget
    patch(Cluster, "view", property(lambda self: replace(view(self), has_majority=True)))


def trust_an_old_record_that_waits(patch):
    find = election._find_objection

    def trusting(ballot, *rest):
        is_informed = ballot.is_informed or ballot.guarantee.needs_waiting
        return find(replace(ballot, is_informed=is_informed), *rest)

    patch(election, "_find_objection", trusting)


def forget_a_lone_start(patch):
    patch(Cluster, "_has_vouched", lambda *_: True)


def stop_waiting_before_the_record_is_durable(patch):
    names = primary._names
    patch(primary, "_names", lambda x, around, y: names(x, replace(around, is_settled=True), y))


def need_one_vote_less(patch):
    patch(Guarantee, "voters_needed", property(lambda self: len(self.nodes) - self.copies))


def promote_without_fetching(patch):
    patch(candidate.Candidate, "_stream_from", lambda *_: False)
    patch(candidate, "_has_wal", lambda *_: True)


def read_only_the_catalog(patch):
    patch(premises, "outdated_sessions", lambda *_: ())


def forget_a_standbys_sessions(patch):
    patch(promotion, "recall_sessions", lambda _node: Lowered())


def spare_all_queries(patch):
    patch(replay, "do_commits_wait", lambda _node: False)


def spare_no_query(patch):
    patch(replay, "do_commits_wait", lambda _node: True)


def drop_standbys_only_by_sql(patch):
    patch(closed_primary, "_lacks_standbys", lambda _node: False)


def merge_no_elections(patch):
    patch(elections, "find_later_records", lambda *_: {})


def start_a_rival_copy(patch):
    patch(Cluster, "rivals", property(lambda _self: []))


def promote_by_score_alone(patch):
    patch(controller, "may_be_promoted", lambda *_, **__: True)


def keep_voters_attached(patch):
    patch(detachment, "needs_detachment", lambda _node: False)


class Bug(NamedTuple):
    inject: Callable
    rule: str
    nodes: int
    mode: Mode
    rounds: str
    faults: str = ""
    first_seed: int = 0


ASYNC, SYNC, ADAPTIVE = Mode.ASYNCHRONOUS, Mode.SYNCHRONOUS, Mode.ADAPTIVE
BUGS = (
    Bug(count_unverified_standbys, "lost-commit", 3, SYNC, "relapse"),
    Bug(restore_old_records, "lost-commit", 2, ADAPTIVE, "stale", "power-cut"),
    Bug(vote_only_by_sql, "no-primary", 3, SYNC, "failover", "overflow blackout"),
    Bug(restart_after_a_refusal, "needless-restart", 2, ASYNC, "stale", "power-cut"),
    Bug(ignore_a_frozen_disk, "no-failover", 3, SYNC, "failover", "long-freeze"),
    Bug(hand_over_unsent_commits, "needless-failover", 2, ASYNC, "backlog"),
    Bug(spare_all_queries, "no-commits", 3, SYNC, "failover", "blocked-replay power-cut"),
    Bug(spare_no_query, "needless-cancel", 2, SYNC, "calm", "blocked-replay"),
    Bug(drop_standbys_only_by_sql, "no-commits", 2, ADAPTIVE, "desertion", "catalog-lock"),
    Bug(ignore_the_primarys_position, "no-failover", 3, ASYNC, "failover", "short-lag power-cut"),
    Bug(wait_for_the_slowest_standby, "no-failover", 3, ASYNC, "failover", "slow-replay power-cut"),
    Bug(take_half_for_a_majority, "lost-commit", 2, ASYNC, "absence"),
    Bug(forget_a_lone_start, "lost-commit", 2, ADAPTIVE, "absence", "slow-replay power-cut"),
    Bug(trust_an_old_record_that_waits, "lost-commit", 2, SYNC, "absence", "mode-change"),
    Bug(trust_an_old_record_that_waits, "lost-commit", 2, ADAPTIVE, "absence"),
    Bug(stop_waiting_before_the_record_is_durable, "lost-commit", 2, ADAPTIVE, "relapse"),
    Bug(need_one_vote_less, "lost-commit", 2, ADAPTIVE, "stale", "power-cut"),
    Bug(promote_without_fetching, "lost-commit", 3, SYNC, "absence"),
    Bug(read_only_the_catalog, "lost-commit", 2, ADAPTIVE, "pool"),
    Bug(forget_a_standbys_sessions, "lost-commit", 3, SYNC, "pool", first_seed=40),
    Bug(merge_no_elections, "no-primary", 2, ASYNC, "seesaw"),
    Bug(start_a_rival_copy, "own-choice", 2, ASYNC, "seesaw"),
    Bug(promote_by_score_alone, "stale-primary", 2, ADAPTIVE, "pause"),
    Bug(keep_voters_attached, "two-primaries", 3, SYNC, "pause"),
)


@pytest.mark.parametrize("bug", BUGS, ids=lambda bug: bug.inject.__name__)
def test_an_injected_bug_fails_a_history_that_passes_without_it(bug, monkeypatch):
    faults = tuple(bug.faults.split())
    options = Options(nodes=bug.nodes, mode=bug.mode, rounds=(bug.rounds,), faults=faults)

    def fails(seed):
        return any(each.rule == bug.rule for each in run_history(seed, options).violations)

    with monkeypatch.context() as patched:
        bug.inject(patched.setattr)
        seed = next(filter(fails, range(bug.first_seed, bug.first_seed + SEEDS_MAX)), None)
    assert seed is not None
    result = run_history(seed, options)
    assert not result.violations, format_story(result)
