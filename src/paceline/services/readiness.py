"""Compare the nodes' examinations, to find what would keep each from running a service.

Some facts mean something only beside another node's: an empty folder is in order if it is empty
everywhere.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TypeVar

from paceline.model.service.readiness import (
    NOT_STREAMING,
    Firewall,
    Obstacle,
    Readiness,
    Setup,
)

CERTIFICATE_WARNING_MS = 14 * 86_400_000
"""Automatic renewals begin 30 days ahead, so by now one has failed."""
_Key = TypeVar("_Key")


def find_result(results: Iterable[Readiness], resource: str, node: str) -> Readiness | None:
    """Return one node's result for a service."""
    return next((each for each in results if (each.resource, each.node) == (resource, node)), None)


def find_obstacles(results: Iterable[Readiness], resource: str) -> dict[str, tuple[Obstacle, ...]]:
    """Return the obstacles of each node that was examined; none means that it is ready."""
    known = [each for each in results if each.resource == resource and not each.unchecked]
    return {each.node: (*each.obstacles, *_compared(each, known)) for each in known}


def find_avoided(results: Iterable[Readiness], resource: str) -> set[str]:
    """Return the nodes that are not ready. Replication is left to the promotion scores."""
    found = find_obstacles(results, resource).items()
    return {node for node, own in found if any(each.code != NOT_STREAMING for each in own)}


def _compared(own: Readiness, results: Sequence[Readiness]) -> Iterator[Obstacle]:
    for port, stance in own.firewall:
        is_open_elsewhere = any((port, Firewall.OPEN) in each.firewall for each in results)
        if stance is Firewall.BLOCKED or (stance is Firewall.FILTERED and is_open_elsewhere):
            verb = "blocks" if stance is Firewall.BLOCKED else "has no rule that allows"
            yield Obstacle(
                code="firewall",
                text=f"the firewall of {own.node} {verb} port {port}",
                advice=f"Allow port {port}/tcp on {own.node}. To see its rules, run there",
                command="nft list ruleset",
            )
    routed = [each.node for each in results if each.has_default_route]
    if routed and own.has_default_route is False:
        yield Obstacle(
            code="no-route",
            text=f"{own.node} has no default route, which clients in other networks need",
            advice=f"Add the one that {routed[0]} has. To see it, run there",
            command="ip route show default; ip -6 route show default",
        )
    empty = _find_lacking(own, results, lambda setup: setup.folders)
    for folder, other in empty.items():
        yield Obstacle(
            code="content-missing",
            text=f"{folder} is missing or empty on {own.node}",
            advice=f"Copy it from {other}",
        )
    for folder, other in _find_lacking(own, results, lambda setup: setup.pages).items():
        if folder not in empty:
            yield Obstacle(
                code="content-missing",
                text=f"{folder} on {own.node} has no index page that the server may read",
                advice=f"Compare its files, owners and modes with those on {other}",
            )
    for port, other in _find_lacking(own, results, lambda setup: setup.ports).items():
        yield Obstacle(
            code="not-listening",
            text=f"the server on {own.node} is not configured to listen on port {port}",
            advice=f"Compare its configuration with that on {other}",
        )
    for place, other in _find_lacking(own, results, lambda setup: setup.backends).items():
        yield Obstacle(
            code="backend-down",
            text=f"the backend at {'port ' * place.isdigit()}{place} is not running on {own.node}",
            advice=f"Start and enable it. To see which program it is, run on {other}",
            command="ss --listening --processes --numeric --tcp --unix",
        )


def _find_lacking(
    own: Readiness,
    results: Sequence[Readiness],
    facts_of: Callable[[Setup], Sequence[tuple[_Key, bool]]],
) -> dict[_Key, str]:
    """Return what a node lacks, each with the first node that has it."""
    return {
        key: other.node
        for key, has_it in (facts_of(own.setup) if own.setup else ())
        for other in reversed(results)
        if not has_it and other.setup and (key, True) in facts_of(other.setup)
    }


def find_expiring(result: Readiness, now_ms: int) -> list[tuple[str, int]]:
    """Return a node's certificates that need renewal, each with the time when it expires."""
    known = result.setup.certificates if result.setup else ()
    return [(name, ends_ms) for name, ends_ms in known if ends_ms - now_ms < CERTIFICATE_WARNING_MS]


def find_differences(one: Setup, other: Setup) -> list[str]:
    """Return the configuration files that differ, or that only one of two nodes has."""
    return sorted({path for path, _ in set(one.files) ^ set(other.files)})
