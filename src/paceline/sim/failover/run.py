"""Play one history with failover and without, and have it judged."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from paceline.problems.finder import find_problems, known_from
from paceline.services.failover.marks import marks_of
from paceline.sim.chance import Chance
from paceline.sim.clock import MS, Clock
from paceline.sim.failover.cluster import Cluster
from paceline.sim.failover.judge import ALL, TICK_MS, Judge, Move, Rule, Violation, find_moves
from paceline.sim.failover.layout import SERVICE, Layout, draw_layout
from paceline.sim.failover.site import CLIENTS_PER_S, Sample, Site
from paceline.sim.failover.troubles import (
    EVERYWHERE,
    SETTINGS,
    Kind,
    Trouble,
    draw_application_troubles,
    draw_troubles,
)
from paceline.sim.failover.watchers import Watcher, WatchMaker, real_watch

START_MS = 4_000
"""For each step of the start: the first node, the other nodes, and the checks."""
FENCING_MS = 7_000
"""From the loss of a node until the others go on without it."""
QUIET_MS = 15_000
"""A history ends when the overview is green at two looks that are this far apart."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """How a history went. Downtime counts by the share of the clients that it affects."""

    layout: Layout
    troubles: tuple[Trouble, ...]
    violations: tuple[Violation, ...]
    moves: tuple[Move, ...]
    downtime_ms: int
    downtime_without_ms: int
    failed: int
    failed_without: int
    """The requests during the downtime, and those that were in progress at a stop."""
    warm_wait_ms: int
    """The longest outage during which one warm standby could have served all clients."""
    story: tuple[tuple[int, str, str], ...]


def run_seed(seed: int, make_watch: WatchMaker = real_watch) -> Result:
    """Run the random history of a seed."""
    layout = draw_layout(seed)
    troubles = draw_troubles(seed, layout) + draw_application_troubles(seed, layout)
    return run_history(layout, troubles, seed, make_watch)


def run_history(
    layout: Layout, troubles: Sequence[Trouble], seed: int, make_watch: WatchMaker = real_watch
) -> Result:
    """Run these troubles. The seed chooses only delays and clocks."""
    play, without = _Play(layout, troubles, seed, make_watch), _Play(layout, troubles, seed, None)
    usual = play.find_problems()
    repaired_ms = max(each.until_ms for each in troubles)
    play.run_until(repaired_ms)
    left = play.wait_for_green(usual, Judge(layout, play.samples()).green_by_ms(troubles))
    without.run_until(play.now_ms)
    samples, others = play.samples(), without.samples()
    judge = Judge(layout, samples)
    violations = [*judge.find_harm(others), *judge.find_neglect(), *judge.find_restlessness()]
    if left:
        violations.append(Violation(Rule.NOT_GREEN, play.now_ms, ", ".join(left)))
    return Result(
        layout=layout,
        troubles=tuple(troubles),
        violations=tuple(sorted(violations, key=lambda each: each.at_ms)),
        moves=tuple(find_moves(samples)),
        downtime_ms=_downtime_ms(samples),
        downtime_without_ms=_downtime_ms(others),
        failed=_count_failed(samples),
        failed_without=_count_failed(others),
        warm_wait_ms=judge.longest_wait_ms() if layout.is_warm else 0,
        story=play.story(),
    )


def _downtime_ms(samples: Sequence[Sample]) -> int:
    return sum(ALL - each.served for each in samples) * TICK_MS // ALL


def _count_failed(samples: Sequence[Sample]) -> int:
    return _downtime_ms(samples) * CLIENTS_PER_S // 1000 + samples[-1].dropped


class _Play:
    """A running service with troubles ahead. Without a watch, no check moves it."""

    def __init__(
        self, layout: Layout, troubles: Sequence[Trouble], seed: int, make_watch: WatchMaker | None
    ) -> None:
        self._clock = clock = Clock()
        self.site = site = Site(layout, clock)
        self._cluster = cluster = Cluster(site, Chance(seed, "cluster"))
        self._zero_ms = 3 * START_MS + layout.start_ms
        cluster.set_online(layout.first, is_online=True)
        clock.run_until_us(START_MS * MS)
        for node in (each for each in layout.nodes if each != layout.first):
            cluster.set_online(node, is_online=True)
        self.run_until(-START_MS)
        self._watchers = {
            node: Watcher(node, site, cluster, make_watch, Chance(seed, node))
            for node in layout.nodes
            if make_watch
        }
        self.run_until(0)
        for each in troubles:
            clock.after_ms(each.at_ms, partial(self._strike, each))
            clock.after_ms(each.until_ms, partial(self._repair, each))

    @property
    def now_ms(self) -> int:
        return self._clock.now_ms - self._zero_ms

    def run_until(self, at_ms: int) -> None:
        self._clock.run_until_us((self._zero_ms + at_ms) * MS)

    def find_problems(self) -> set[str]:
        """Return the ids of the overview's problems."""
        snapshot = self._cluster.snapshot(self.site.layout.first)
        return {each.id for each in find_problems(known_from(snapshot))}

    def wait_for_green(self, usual: set[str], deadline_ms: int) -> list[str]:
        """Run until only the `usual` problems are left. Return what is wrong at the deadline."""
        was_green = False
        while True:
            self.run_until(self.now_ms + QUIET_MS)
            nodes = self._cluster.snapshot("").status.nodes
            wrong = [
                f"{x} is marked {mark}" for x, mark in marks_of(nodes, SERVICE).items() if mark
            ]
            if self.site.samples[-1][1].served < ALL:
                wrong.append("clients are not served")
            wrong = wrong or sorted(self.find_problems() - usual)
            if (wrong and self.now_ms >= deadline_ms) or (was_green and not wrong):
                return wrong
            was_green = not wrong

    def samples(self) -> list[Sample]:
        """Return a sample for each tick since the troubles could begin."""
        found: list[Sample] = []
        changes = self.site.samples
        ends_ms = [*(at_ms for at_ms, _ in changes[1:]), self._clock.now_ms]
        for (_, sample), end_ms in zip(changes, ends_ms, strict=True):
            found += [sample] * ((end_ms - self._zero_ms) // TICK_MS + 1 - len(found))
        return found

    def story(self) -> tuple[tuple[int, str, str], ...]:
        lines = ((at_ms - self._zero_ms, who, text) for at_ms, who, text in self.site.story)
        return tuple(each for each in lines if each[0] >= 0)

    def _strike(self, trouble: Trouble) -> None:
        self.site.log("TROUBLE", str(trouble))
        self.site.begin(trouble)
        if trouble.kind is Kind.POWER:
            fenced = partial(self._cluster.set_online, trouble.node, is_online=False)
            self._clock.after_ms(FENCING_MS, fenced)
        self._spread(trouble)

    def _repair(self, trouble: Trouble) -> None:
        self.site.log("REPAIR", str(trouble))
        self.site.end(trouble)
        if trouble.kind is Kind.POWER:
            self._cluster.set_online(trouble.node, is_online=True)
        self._spread(trouble)

    def _spread(self, trouble: Trouble) -> None:
        self.site.record()
        if trouble.kind in SETTINGS:
            self._cluster.reconfigure()
        for node, watcher in self._watchers.items():
            if trouble.node in (node, EVERYWHERE):
                watcher.notice(trouble.kind)
