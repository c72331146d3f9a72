"""Reconstruct from the agents' log which copies of a service ran where and when. Pure."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from paceline.lab.campaign.evidence import Mark, PowerLoss

_BEGINS = {"starting": False, "started": False, "promoting": True, "promoted": True}
"""The events that begin a copy, and whether it is the promoted role that they begin."""
_ENDS = {"stopped": (False, True), "absent": (False, True), "demoted": (True,)}


@dataclass(frozen=True, slots=True, kw_only=True)
class Copy:
    """One service on one node, from the beginning of its start to the end of its stop.

    A promoted service is two copies: the one that runs, and one with `is_promoted` that lasts from
    the promotion to the demotion. `ended_ms` is None while it lasts.
    """

    node: str
    resource: str
    service: str
    is_promoted: bool
    begun_ms: int
    ended_ms: int | None = None

    def __str__(self) -> str:
        """Return the service and its node."""
        return f"{self.service} on {self.node}"


def find_copies(marks: Sequence[Mark], losses: Sequence[PowerLoss]) -> list[Copy]:
    """Return every copy that ever ran, oldest first. A power loss or a reboot ends a node's."""
    events: list[Mark | PowerLoss] = [*marks, *losses]
    events.sort(key=lambda event: event.at_ms if isinstance(event, Mark) else event.ended_ms)
    copies: list[Copy] = []
    lasting: dict[tuple[str, str, bool], int] = {}
    boots: dict[str, str] = {}

    def end(key: tuple[str, str, bool], at_ms: int) -> None:
        if key in lasting:
            index = lasting.pop(key)
            copies[index] = replace(copies[index], ended_ms=at_ms)

    def end_all(node: str, at_ms: int) -> None:
        for key in [key for key in lasting if key[0] == node]:
            end(key, at_ms)

    for event in events:
        if isinstance(event, PowerLoss):
            end_all(event.node, event.ended_ms)
            continue
        if boots.get(event.node) != event.boot:
            boots[event.node] = event.boot
            end_all(event.node, event.at_ms)
        service = event.service or event.resource
        for is_promoted in _ENDS.get(event.event, ()):
            end((event.node, service, is_promoted), event.at_ms)
        if event.event in _BEGINS and (event.node, service, _BEGINS[event.event]) not in lasting:
            lasting[event.node, service, _BEGINS[event.event]] = len(copies)
            copies.append(
                Copy(
                    node=event.node,
                    resource=event.resource,
                    service=service,
                    is_promoted=_BEGINS[event.event],
                    begun_ms=event.at_ms,
                )
            )
    return copies


def overlaps(copies: Sequence[Copy]) -> Iterator[tuple[Copy, list[Copy]]]:
    """Yield each copy that began beside others of its service or resource and role, with those."""
    lasting: list[Copy] = []
    for copy in copies:
        lasting = [old for old in lasting if old.ended_ms is None or old.ended_ms > copy.begun_ms]
        others = [
            old
            for old in lasting
            if old.is_promoted == copy.is_promoted
            and (old.service == copy.service or old.resource == copy.resource)
        ]
        if others:
            yield copy, others
        lasting.append(copy)
