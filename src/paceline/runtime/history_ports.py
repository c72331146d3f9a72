"""Access to the history: filtered by a user's permissions, or fetched from another node.

An *episode* is what the manual calls an incident. A *moment* is the cluster's configuration and
status at one time in the past.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import takewhile
from typing import TypeVar, assert_never

from paceline.adapters.history.database import find_value, pack
from paceline.cib.access.history import Hidden
from paceline.commands.peers.trouble import report_problem
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.history import Episode, HistoryEvent, Moment, Span, Timings, Version
from paceline.ports.history import RECORDS_MAX, Episodes, HistoryStore
from paceline.ports.node import Rights
from paceline.ports.node_calls import PastPart, PastRead, ReadPast
from paceline.ports.peers import PeerProblem, Peers

PEER_MS_MAX = 5_000
"""Timeout for a request to another node. It is short, because a user is waiting for the output."""
T = TypeVar("T")


class ReadableEpisodes:
    """A view of the episodes and moments without the parts that a user may not read.

    `cib.access.history` has the rules, which use both the user's current and earlier roles.
    """

    def __init__(
        self, past: Episodes, rights: Rights, user: str, versions: Callable[[], Iterable[Version]]
    ) -> None:
        """Wrap `past` for this user.

        `versions` yields this node's old configurations, newest first. They show which roles the
        user had at each time. Raises InvalidRequestError if the user may not read the status.
        """
        if not rights.reading_of(user).has_status:
            raise refusal("not-permitted", f"user '{user}' has no permission to read the status")
        self._episodes, self._user, self._versions = past, user, versions
        self._rights = rights.to_past(user)

    def episodes(self, *, since_ms: int = 0, limit: int = RECORDS_MAX) -> tuple[Episode, ...]:
        return self._readable(self._episodes.episodes(since_ms=since_ms, limit=limit))

    def episode(self, number: int) -> Episode | None:
        found = self._episodes.episode(number)
        return found and next(iter(self._readable([found])), None)

    def spans(self) -> tuple[Span, ...]:
        return self._episodes.spans()

    def moment(self, at_ms: int) -> Moment | None:
        return self._moment(self._episodes.moment(at_ms))

    def decided_on(self, moment: int) -> Moment | None:
        return self._moment(self._episodes.decided_on(moment))

    def _readable(self, episodes: Sequence[Episode]) -> tuple[Episode, ...]:
        """Mask the hidden names in each episode, and drop episodes that are hidden entirely."""
        causes = [cause for each in episodes for cause in each.causes]
        times_ms = {each.began_ms for each in episodes}
        hidden = self._rights.hidden_at(times_ms, causes, self._versions())
        pairs = ((hidden[each.began_ms], each) for each in episodes)
        return tuple(then.episode(each) for then, each in pairs if not then.is_all)

    def _moment(self, moment: Moment | None) -> Moment | None:
        """Filter a moment. Raises InvalidRequestError if the user may read none of it."""
        if moment is None:
            return None
        since = takewhile(lambda each: each.time_ms >= moment.status.now_ms, self._versions())
        readable = self._rights.moment(moment, (each.document for each in since))
        if readable is None:
            message = f"user '{self._user}' had no permission to read the status at that time"
            raise refusal("not-permitted", message)
        return readable


class ReadableHistory(ReadableEpisodes):
    """The same filtered view for this node's whole history, including events and timings."""

    def __init__(self, past: HistoryStore, rights: Rights, user: str) -> None:
        super().__init__(past, rights, user, past.versions)
        self._past = past

    def events(self, *, after: int = 0, limit: int = RECORDS_MAX) -> tuple[HistoryEvent, ...]:
        events = self._past.events(after=after, limit=limit)
        hidden = self._rights.hidden_at({each.time_ms for each in events}, events, self._versions())
        return tuple(hidden[each.time_ms].event(each) for each in events)

    def newest_event(self) -> int:
        return self._past.newest_event()

    def versions(self) -> Iterator[Version]:
        raise refusal("not-permitted", "only root can read old configurations unfiltered")

    def timings(self) -> Timings:
        return self._rights.timings(self._past.timings())

    def last_fenced(self) -> Mapping[str, int]:
        found = self._past.last_fenced()
        hidden = self._rights.hidden_today() if found else Hidden()
        return {node: at_ms for node, at_ms in found.items() if not hidden.is_in(node)}


class PeerEpisodes:
    """The episodes and moments that another node has stored, read through its API service.

    Every method raises InvalidRequestError if that node cannot be reached or refuses the request.
    """

    def __init__(self, peers: Peers, node: str) -> None:
        self._peers, self._node = peers, node

    def episodes(self, *, since_ms: int = 0, limit: int = RECORDS_MAX) -> tuple[Episode, ...]:
        asked = ReadPast(part=PastPart.EPISODES, which=since_ms, limit=limit)
        return self._ask(asked, tuple[Episode, ...]) or ()

    def episode(self, number: int) -> Episode | None:
        return self._ask(ReadPast(part=PastPart.EPISODE, which=number), Episode)

    def spans(self) -> tuple[Span, ...]:
        return self._ask(ReadPast(part=PastPart.SPANS), tuple[Span, ...]) or ()

    def moment(self, at_ms: int) -> Moment | None:
        return self._ask(ReadPast(part=PastPart.MOMENT, which=at_ms), Moment)

    def decided_on(self, moment: int) -> Moment | None:
        return self._ask(ReadPast(part=PastPart.INPUT, which=moment), Moment)

    def _ask(self, asked: ReadPast, kind: type[T]) -> T | None:
        ((name, answer),) = self._peers.ask(
            [(self._node, asked)], PastRead, wait_ms_max=PEER_MS_MAX
        )
        if isinstance(answer, PeerProblem):
            raise InvalidRequestError(report_problem(name, answer))
        return find_value(answer.packed, kind)


def answer_peer(asked: ReadPast, past: Episodes) -> PastRead:
    """Answer a request from `PeerEpisodes` on another node. Raises InvalidRequestError."""
    found: object
    match asked.part:
        case PastPart.EPISODES:
            found = past.episodes(since_ms=asked.which, limit=max(0, min(asked.limit, RECORDS_MAX)))
        case PastPart.EPISODE:
            found = past.episode(asked.which)
        case PastPart.SPANS:
            found = past.spans()
        case PastPart.MOMENT:
            found = past.moment(asked.which)
        case PastPart.INPUT:
            found = past.decided_on(asked.which)
        case _:
            assert_never(asked.part)
    return PastRead(packed=pack(found))
