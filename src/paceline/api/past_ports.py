"""The past as a user may read it, and that of another node."""

from collections.abc import Mapping
from typing import TypeVar, assert_never

from msgspec.structs import replace

from paceline.adapters.past.database import find_value, pack
from paceline.commands.peers.trouble import report_problem
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.past import Episode, Moment, PastEvent, Span, Timings
from paceline.ports.node import Rights
from paceline.ports.node_calls import PastPart, PastRead, ReadPast
from paceline.ports.past import RECORDS_MAX, Episodes, Past
from paceline.ports.peers import PeerProblem, Peers

PEER_MS_MAX = 5_000
T = TypeVar("T")


class ReadableEpisodes:
    """What a user may read by his rights of today.

    All of the past is status. Of a configuration he gets the parts that he may read, and what was
    changed is named to him only if he may read all.
    """

    def __init__(self, past: Episodes, rights: Rights, user: str) -> None:
        """Raises InvalidRequestError where he may not read the status."""
        reading = rights.reading_of(user)
        if not reading.has_status:
            raise refusal("not-permitted", f"user '{user}' has no permission to read the status")
        self._episodes, self._rights, self._user = past, rights, user
        self._has_all = reading.has_all

    def episodes(self, *, since_ms: int = 0, limit: int = RECORDS_MAX) -> tuple[Episode, ...]:
        return tuple(map(self._episode, self._episodes.episodes(since_ms=since_ms, limit=limit)))

    def episode(self, number: int) -> Episode | None:
        found = self._episodes.episode(number)
        return found and self._episode(found)

    def spans(self) -> tuple[Span, ...]:
        return self._episodes.spans()

    def moment(self, at_ms: int) -> Moment | None:
        return self._moment(self._episodes.moment(at_ms))

    def decided_on(self, moment: int) -> Moment | None:
        return self._moment(self._episodes.decided_on(moment))

    def _event(self, event: PastEvent) -> PastEvent:
        return event if self._has_all else replace(event, changes=())

    def _episode(self, episode: Episode) -> Episode:
        return replace(episode, causes=tuple(map(self._event, episode.causes)))

    def _moment(self, moment: Moment | None) -> Moment | None:
        if moment is None:
            return None
        readable = self._rights.find_readable(moment.configuration, self._user)
        if readable is None:
            raise refusal("not-permitted", f"user '{self._user}' may read nothing of that moment")
        return replace(moment, configuration=readable)


class ReadablePast(ReadableEpisodes):
    """The same of all that this node keeps."""

    def __init__(self, past: Past, rights: Rights, user: str) -> None:
        super().__init__(past, rights, user)
        self._past = past

    def events(self, *, after: int = 0, limit: int = RECORDS_MAX) -> tuple[PastEvent, ...]:
        return tuple(map(self._event, self._past.events(after=after, limit=limit)))

    def newest_event(self) -> int:
        return self._past.newest_event()

    def timings(self) -> Timings:
        return self._past.timings()

    def last_fenced(self) -> Mapping[str, int]:
        return self._past.last_fenced()


class PeerEpisodes:
    """What another member keeps, by its node service."""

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
    """Return what `PeerEpisodes` asks for. Raises InvalidRequestError."""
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
