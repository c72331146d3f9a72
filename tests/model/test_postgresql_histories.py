"""The pure decisions of the PostgreSQL agent, through thousands of seeded histories.

The world is a model of what PostgreSQL does: a WAL is a list of commits, and an LSN is its length.
The judge compares each new primary's WAL with the commits that clients saw acknowledged.
"""

from collections import Counter
from dataclasses import dataclass, field, replace
from random import Random

import pytest

from paceline.model.postgresql import primary as primaries
from paceline.model.postgresql.election import (
    Ballot,
    can_follow,
    elect,
    keeps_guarantee,
    verify_voters,
)
from paceline.model.postgresql.guarantee import Guarantee, Mode, Policy, alone, find_guarantee
from paceline.model.postgresql.report import Phase, Report, Standby
from paceline.model.postgresql.verified import Verified
from paceline.model.postgresql.wal import Position, Server

LIMIT, SEGMENT = 3, 16
HISTORIES, STEPS = 3000, 70


@dataclass
class Node:
    name: str
    wal: list[int] = field(default_factory=lambda: [0])
    timeline: int = 1
    ancestors: tuple[tuple[int, int], ...] = ()
    is_up: bool = True
    is_connected: bool = True
    report: Report | None = None

    @property
    def position(self) -> Position:
        return Position(timeline=self.timeline, lsn=len(self.wal), ancestors=self.ancestors)

    def copy(self, other: "Node") -> None:
        self.wal, self.timeline, self.ancestors = list(other.wal), other.timeline, other.ancestors


class World:
    """A database under a cluster whose configuration reaches every node that is up."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        names = "abcde"[: self.random.choice((2, 3, 3, 5))]
        self.nodes = {name: Node(name) for name in names}
        mode = self.random.choice(list(Mode))
        self.policy = Policy(nodes=tuple(names), mode=mode, lag_bytes_max=LIMIT)
        self.primary: Node | None = self.nodes["a"]
        self.winner, self.timeline, self.records = "a", 1, {"a": alone("a", 1)}
        self.names = self.policy.standby_names(self.guarantee)
        self.names_in_force, self.is_undermined = self.names, False
        self.verified, self.ancestors = Verified(timeline=1, nodes=frozenset(names)), ()
        self.confirmed_lsn = 0
        """The highest position that enough standbys have claimed, on whichever timeline."""
        self.waiting: list[int] = []
        self.acknowledged: set[int] = set()
        self.excused: set[int] = set()
        """Commits that the agent had no chance to know about: it looks only now and then."""
        self.is_sabotaged = False
        self.now_s = self.commits = 0
        self.counts: Counter[str] = Counter()

    @property
    def guarantee(self) -> Guarantee:
        return find_guarantee(self.records, self.policy, self.winner, self.timeline)

    def standbys(self) -> list[Node]:
        return [x for x in self.nodes.values() if x.is_up and x is not self.primary]

    def streaming(self) -> list[Node]:
        end = self.primary.position
        return [x for x in self.standbys() if x.is_connected and end.contains(x.position)]

    def senders(self) -> list[Node]:
        """A node that has diverged connects too, if the primary has the start of its segment."""
        end = self.primary.position
        connected = (x for x in self.standbys() if x.is_connected)
        return [x for x in connected if len(x.wal) // SEGMENT <= end.lsn // SEGMENT]

    # What clients and the network do.

    def write(self) -> None:
        for _ in range(self.random.choice((1, 1, 5)) if self.primary else 0):
            self.commits += 1
            self.primary.wal.append(self.commits)
            self.waiting.append(self.commits)

    def stream(self) -> None:
        for standby in self.streaming() if self.primary else ():
            if self.random.random() < 0.8:
                standby.copy(self.primary)

    def acknowledge(self) -> None:
        if not self.primary:
            return
        needed = 0 if self.is_undermined or not self.names_in_force else int(self.names_in_force[4])
        claims = sorted(len(x.wal) for x in self.senders() if f'"{x.name}"' in self.names)
        if 0 < needed <= len(claims):
            self.confirmed_lsn = max(self.confirmed_lsn, claims[-needed])
        for commit in list(self.waiting):
            if not needed or self.primary.wal.index(commit) < self.confirmed_lsn:
                self.waiting.remove(commit)
                self.acknowledged.add(commit)
                if self.is_sabotaged or not self.guarantee.is_exact:
                    self.excused.add(commit)

    def read_configuration(self) -> None:
        self.names_in_force = self.names

    def cut_or_heal(self) -> None:
        self.random.choice(list(self.nodes.values())).is_connected = self.random.random() < 0.6

    def crash(self) -> None:
        node = self.random.choice([self.primary or self.nodes["a"], *self.nodes.values()])
        node.is_up, node.report = False, None
        if node is self.primary:
            self.primary, self.waiting = None, []

    def boot(self) -> None:
        self.random.choice(list(self.nodes.values())).is_up = True

    def rebuild(self) -> None:
        if self.primary and self.standbys():
            self.random.choice(self.standbys()).copy(self.primary)

    # What the administrator does.

    def sabotage(self) -> None:
        if self.primary and self.policy.mode is not Mode.ASYNCHRONOUS:
            self.is_sabotaged = True
            if self.random.random() < 0.7:
                everyone = self.policy.synchronous(self.timeline).standby_names
                self.names = self.names_in_force = self.random.choice(("", everyone))
            else:
                self.is_undermined = True

    def repent(self) -> None:
        self.is_undermined &= self.is_sabotaged

    def change_mode(self) -> None:
        self.policy = replace(self.policy, mode=self.random.choice(list(Mode)))

    def shut_down(self) -> None:
        if node := self.primary:
            self.stream()
            self.primary, self.waiting = None, []
            node.report = Report(
                resource="db",
                node=node.name,
                timeline=node.timeline,
                lsn=len(node.wal),
                is_final=True,
            )

    # What the agent does.

    def check(self) -> None:
        if not (node := self.primary):
            return
        self.now_s += self.random.choice((0, 5))
        senders = (
            Standby(node=x.name, state="streaming", flushed_lsn=len(x.wal)) for x in self.senders()
        )
        seen = primaries.Primary(
            node=node.name,
            position=node.position,
            flushed_lsn=len(node.wal),
            segment_bytes=SEGMENT,
            senders=tuple(senders),
            standby_names=self.names,
            is_checkpointer_idle=self.names == self.names_in_force,
            is_undermined=self.is_undermined,
        )
        present = {each.name for each in self.nodes.values() if each.is_up}
        around = primaries.Surroundings(
            policy=self.policy,
            recorded=self.guarantee,
            verified=self.verified,
            positions={each.name: each.position for each in self.standbys()},
            present=present,
            is_settled=True,
            now_s=self.now_s,
        )
        before = node.report or Report(resource="db", node=node.name)
        decision = primaries.decide(seen, before, around)
        node.report = replace(
            before,
            phase=Phase.PRIMARY,
            standbys=decision.standbys,
            waiting_from_lsn=decision.waiting_from_lsn,
        )
        if decision.needs_wal_switch and self.random.random() < 0.7:
            node.wal += [0] * (SEGMENT - len(node.wal) % SEGMENT)
        if self.random.random() < 0.05:
            return  # The record could not be stored.
        self.records[node.name], self.verified = decision.guarantee, decision.verified
        self.is_sabotaged = self.is_sabotaged and decision.guarantee.needs_waiting
        self.excused = self._still_excused(decision.guarantee)
        self.counts["synchronous"] += decision.guarantee.needs_waiting
        if self.random.random() < 0.95:
            self.names = decision.standby_names

    def _still_excused(self, guarantee: Guarantee) -> set[int]:
        """After a check, only an asynchronous service may lose commits: those within its limit."""
        if self.is_sabotaged:
            return self.excused
        return set() if guarantee.is_exact else set(self.primary.wal[-LIMIT:])

    def promote(self) -> None:
        if self.primary or not self.standbys():
            return
        node = self.random.choice(self.standbys())
        voters = [x for x in self.standbys() if x is node or self.random.random() < 0.9]
        servers = {x.name: Server(node=x.name, system="1", position=x.position) for x in voters}
        ballot = Ballot(
            candidate=node.name,
            policy=self.policy,
            guarantee=self.guarantee,
            former=self.winner,
            ancestors=self.ancestors,
            servers=list(servers.values()),
            reports=[each.report for each in self.standbys() if each.report],
        )
        verdict = elect(ballot)
        self.counts["refused"] += verdict.best is None
        if verdict.best is None or not can_follow(servers[node.name], verdict.best):
            return
        node.copy(self.nodes[verdict.best.node])
        self.judge(node)
        names = self.policy.standby_names(ballot.guarantee) * (self.random.random() < 0.9)
        self.timeline += 1
        if ballot.guarantee.needs_waiting and not keeps_guarantee(ballot, verdict, names):
            self.records[node.name] = alone(node.name, self.timeline)
        node.ancestors = (*node.ancestors, (node.timeline, len(node.wal)))
        node.timeline, node.report = self.timeline, None
        self.primary, self.winner = node, node.name
        self.verified = verify_voters(ballot, verdict, verdict.best, self.timeline)
        self.ancestors, self.confirmed_lsn = node.ancestors, 0
        names = self.verified.restrict(self.policy.standby_names(self.guarantee))
        self.names = self.names_in_force = names
        self.is_sabotaged = self.is_undermined

    def judge(self, successor: Node) -> None:
        lost = self.acknowledged - set(successor.wal)
        assert lost <= self.excused, f"{successor.name} lacks {sorted(lost - self.excused)}"
        self.acknowledged -= lost
        self.counts["failovers"] += successor.name != self.winner

    def play(self) -> None:
        weights = {
            self.write: 6, self.stream: 6, self.check: 8, self.read_configuration: 4,
            self.promote: 6, self.boot: 4, self.cut_or_heal: 2, self.rebuild: 2, self.crash: 2,
            self.shut_down: 0.5, self.sabotage: 0.5, self.repent: 1, self.change_mode: 0.5,
        }  # fmt: skip
        for step in self.random.choices(list(weights), list(weights.values()), k=STEPS):
            step()
            self.acknowledge()


def play(histories: int) -> Counter[str]:
    counts: Counter[str] = Counter()
    for seed in range(histories):
        world = World(seed)
        world.play()
        counts += world.counts
    return counts


def test_no_failover_loses_more_than_the_mode_allows() -> None:
    counts = play(HISTORIES)
    assert min(counts[each] for each in ("failovers", "refused", "synchronous")) > HISTORIES // 5


def test_judge_notices_an_election_that_ignores_the_record(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Guarantee, "is_met_by", lambda *_: True)
    with pytest.raises(AssertionError, match="lacks"):
        play(100)


def test_judge_notices_a_diverged_node_that_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Verified, "restrict", lambda _, names: names)
    with pytest.raises(AssertionError, match="lacks"):
        play(HISTORIES)


@pytest.mark.parametrize("mode", Mode)
def test_healthy_standbys_can_take_over_again_after_a_few_checks(mode: Mode) -> None:
    for seed in range(200):
        world = World(seed)
        world.play()
        world.policy, world.is_undermined = replace(world.policy, mode=mode), False
        for node in world.nodes.values():
            node.is_up = node.is_connected = True
        for _ in range(30):
            world.promote()
        for _ in range(10):
            for node in world.standbys():
                node.copy(world.primary)
            world.check()
            world.read_configuration()
        assert world.guarantee.is_met_by({each.name for each in world.standbys()}), seed
