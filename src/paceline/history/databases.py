"""The times in which a database's commits wait for a standby. Its end-to-end check passes then."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from msgspec import ValidationError, convert

from paceline.display.dates import length_text
from paceline.model.history import HELD_COMMITS, HistoryEvent
from paceline.model.identifiers import NodeName
from paceline.model.postgresql.report import STREAMING, Report
from paceline.model.serving import Service, find_left_running
from paceline.model.status import ClusterStatus


class CommitWait(NamedTuple):
    """The primary on `node` acknowledges no commit; `ended_ms` is 0 while that lasts.

    `is_upper_bound`: it counts from the standby's loss, or from when that was told to stop.
    `is_first`: no standby had streamed from this primary just before.
    """

    resource: str
    node: str
    began_ms: int
    ended_ms: int = 0
    is_upper_bound: bool = False
    is_first: bool = False

    @property
    def trouble(self) -> str:
        """A clause whose subject is the service. The primary reports only at its checks."""
        bound = "up to" if self.is_upper_bound else "about"
        length = self.ended_ms and f" for {bound} {length_text(self.ended_ms - self.began_ms)}"
        return f"{HELD_COMMITS}{length or ''} (waiting for a standby)"

    def as_event(self) -> HistoryEvent:
        """Return its beginning or its end."""
        how, what = ("resumed", "no longer wait") if self.ended_ms else ("waiting", "wait")
        return HistoryEvent(
            time_ms=self.ended_ms or self.began_ms,
            kind=f"commits-{how}",
            text=f"commits of {self.resource} on {self.node} {what} for a standby",
            node=self.node,
            resource=self.resource,
        )


class CommitWaits:
    """Follows the primaries' reports."""

    def __init__(self) -> None:
        """Know of no wait."""
        self._waits: dict[str, CommitWait] = {}
        self._standbys: dict[str, set[NodeName]] = {}
        """Those that streamed in the moment before."""

    def follow(
        self,
        status: ClusterStatus,
        offers: Mapping[Service, set[NodeName]],
        gone_ms: Callable[[NodeName], int],
        now_ms: int,
    ) -> Iterator[CommitWait]:
        """Yield the waits that begin or end. One ends also with its primary."""
        before, self._standbys, waiting = self._standbys, {}, set()
        for report in _reports(status):
            name = report.resource
            if report.node not in offers.get(Service(name, is_promotion=True), ()):
                continue
            rows = {each.node for each in report.standbys if each.state == STREAMING}
            running = offers[Service(name)] | find_left_running(status).get(name, set())
            streaming = self._standbys[name] = {x for x in running if x in rows}
            if len(streaming) >= report.standbys_per_commit:
                continue
            waiting.add(name)
            if name not in self._waits:
                gone = before.get(name, set()) - running
                self._waits[name] = CommitWait(
                    name,
                    report.node,
                    began_ms=max(map(gone_ms, gone), default=now_ms),
                    is_upper_bound=bool(gone),
                    is_first=not before.get(name),
                )
                yield self._waits[name]
        for name in sorted(self._waits.keys() - waiting):
            yield self._waits.pop(name)._replace(ended_ms=now_ms)


def _reports(status: ClusterStatus) -> Iterator[Report]:
    for each in status.databases:
        with suppress(ValidationError):  # A later release may have other phases.
            yield convert(each, Report)
