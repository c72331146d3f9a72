"""When each primitive was up, down, or not observed, by one node's history.

The history records an outage only when something that was running stops. It says nothing about a
resource that is new, or that was already stopped when the recording began. So the state of those is
looked up in a stored moment, and until then it is unknown. Unknown time is never counted as up.

    unknown --a moment shows it--> up <--outages--> planned or unplanned downtime

`service_availability` combines the results into services.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from enum import StrEnum
from typing import NamedTuple

from paceline.model.history import FAULT_KINDS, Episode, Span
from paceline.model.identifiers import base_name
from paceline.model.serving import Service

FREE_LOOKUPS = 20
"""Moments are slow to rebuild. After so many, one is read only before an ever longer quiet time."""
_FAULTS = frozenset({*FAULT_KINDS, "daemon-lost", "ticket-revoked"})
_COMMANDS = frozenset({"configured", "node-leaving", "node-left", "reconsidered"})


class State(StrEnum):
    """The state of a service. Where several apply, the first one counts."""

    UNPLANNED = "unplanned"
    """Down after a failure, or for a reason that the history does not have."""
    PLANNED = "planned"
    """Down because of a command or a time-based rule, with no failure in the same incident."""
    NO_DATA = "no-data"
    UP = "up"
    ABSENT = "absent"
    """Not configured at that time. For a whole service this becomes `NO_DATA`."""


DOWN = (State.UNPLANNED, State.PLANNED)


class Period(NamedTuple):
    """A time with one state. `incident` is the one in which downtime began, if that is known."""

    began_ms: int
    ended_ms: int
    state: State
    incident: str = ""


class Sample(NamedTuple):
    """What a stored moment shows. `enabled` and `disabled` are the configured primitives."""

    serving: Collection[Service]
    enabled: Collection[str]
    disabled: Collection[str]
    left_running: Collection[str] = ()
    """What may be running on a node on which the cluster is stopped."""


class Recording(NamedTuple):
    """A time in which one node recorded and had quorum, and its named incidents, oldest first."""

    span: Span
    incidents: Sequence[tuple[str, Episode]]
    find_sample: Callable[[int], Sample | None]


def state_caused_by(episode: Episode) -> State:
    """Return which kind of downtime an incident's outages are."""
    kinds = {cause.kind for cause in episode.causes}
    return State.PLANNED if kinds & _COMMANDS and not kinds & _FAULTS else State.UNPLANNED


def periods_of(recording: Recording, parts: Collection[Service]) -> dict[Service, list[Period]]:
    """Return the periods of each part. They cover the recording's span without gaps."""
    span, incidents = recording.span, recording.incidents
    tracks = {part: _Track(part, span.began_ms) for part in parts}
    begins_ms = [*(episode.began_ms for _, episode in incidents), span.ended_ms]
    if begins_ms[0] > span.began_ms:
        _apply_sample(tracks, recording.find_sample(span.began_ms), span.began_ms, "")
    lookups = 0
    for place, (name, episode) in enumerate(incidents, start=1):
        _apply_incident(tracks, name, episode)
        doubtful = {part: track for part, track in tracks.items() if track.is_doubtful(episode)}
        if not doubtful:
            continue
        ended_ms = min(episode.ended_ms or span.ended_ms, span.ended_ms)
        quiet_ms_min = 1000 << (lookups - FREE_LOOKUPS) // 2 if lookups >= FREE_LOOKUPS else 0
        is_read = place == len(incidents) or begins_ms[place] - ended_ms >= quiet_ms_min
        lookups += is_read
        sample = recording.find_sample(ended_ms) if is_read else None
        _apply_sample(doubtful, sample, ended_ms, name)
    return {part: track.periods(span.ended_ms) for part, track in tracks.items()}


class _Track:
    """The changes of one part's state, in the order of time."""

    def __init__(self, part: Service, began_ms: int) -> None:
        self._part, self._name = part, base_name(part.resource)
        self._changes = [(began_ms, State.NO_DATA, "")]
        self._is_disabled = self._is_left_running = False
        self.has_outage = False
        """The history has an open outage for it, and so will record when it is back."""

    @property
    def state(self) -> State:
        return self._changes[-1][1]

    def change(self, time_ms: int, state: State, incident: str = "") -> None:
        self.has_outage = self.has_outage and state in DOWN
        if state is not self.state:
            self._changes.append((max(time_ms, self._changes[-1][0]), state, incident))

    def is_doubtful(self, episode: Episode) -> bool:
        """Say whether only a stored moment can tell the state after this incident."""
        if self.state not in DOWN:
            return self.state is State.NO_DATA or self._part.resource in episode.left_running
        if any("target-role" in change for cause in episode.causes for change in cause.changes):
            return True
        return bool(episode.deeds) and not self.has_outage and not self._is_disabled

    def see(self, sample: Sample | None, time_ms: int, incident: str) -> None:
        was_disabled, was_left_running = self._is_disabled, self._is_left_running
        self._is_left_running = sample is not None and self._part.resource in sample.left_running
        self._is_disabled = sample is not None and self._name in sample.disabled
        if sample is None:
            if not self.has_outage:
                self.change(time_ms, State.NO_DATA)
        elif self._part in sample.serving:
            self.change(time_ms, State.UP)
        elif self._is_left_running and not self.has_outage:
            self.change(time_ms, State.NO_DATA)
        elif self._is_disabled or was_left_running:
            self.change(time_ms, State.PLANNED, incident)
        elif self._name not in sample.enabled:
            self.change(time_ms, State.ABSENT)
        elif was_disabled or self.state not in DOWN:
            self.change(time_ms, State.UNPLANNED, incident)

    def periods(self, ended_ms: int) -> list[Period]:
        ends_ms = [*(time_ms for time_ms, _, _ in self._changes[1:]), ended_ms]
        return [
            Period(began_ms, min(end_ms, ended_ms), state, incident)
            for (began_ms, state, incident), end_ms in zip(self._changes, ends_ms, strict=True)
            if began_ms < min(end_ms, ended_ms)
        ]


def _apply_sample(
    tracks: Mapping[Service, _Track], sample: Sample | None, time_ms: int, incident: str
) -> None:
    for track in tracks.values():
        track.see(sample, time_ms, incident)


def _apply_incident(tracks: Mapping[Service, _Track], name: str, episode: Episode) -> None:
    changes = {change: cause.time_ms for cause in episode.causes for change in cause.changes}
    failures = {
        base_name(cause.resource): cause.time_ms
        for cause in reversed(episode.causes)
        if cause.kind == "resource-failed"
    }
    for part, track in tracks.items() if changes or failures else ():
        resource = base_name(part.resource)
        if (time_ms := changes.get(f"resource {resource} added")) is not None:
            track.change(time_ms, State.NO_DATA)
        if resource in failures and track.state in (State.PLANNED, State.NO_DATA):
            track.change(failures[resource], State.UNPLANNED, name)
    for outage in episode.outages:
        if found := tracks.get(Service(outage.resource, outage.is_promotion)):
            if found.state not in DOWN and not outage.is_upper_bound:
                found.change(outage.began_ms, state_caused_by(episode), name)
            if outage.ended_ms:
                found.change(outage.ended_ms, State.UP)
            found.has_outage = not outage.ended_ms
    for part, track in tracks.items() if changes else ():
        if (time_ms := changes.get(f"resource {base_name(part.resource)} removed")) is not None:
            track.change(time_ms, State.ABSENT)
