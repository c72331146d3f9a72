"""Whether a node could run a service now.

Each node examines itself, and keeps the result in a private attribute. Some facts mean something
only beside another node's: an empty folder is in order if it is empty everywhere. Later releases
may add fields; unknown ones are ignored.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from enum import StrEnum
from typing import TypeVar

from msgspec import Struct

from paceline.model.values.stored_json import parse_stored

READINESS_PREFIX = "paceline-ready-"
"""Followed by the id of the service's main resource, this is the attribute's name."""
INTERVAL_MS = 30_000
"""How often a node examines itself. It takes a few tenths of a second of processor time."""
CERTIFICATE_WARNING_MS = 14 * 86_400_000
"""Automatic renewals begin 30 days ahead, so by now one has failed."""
FILE_MISSING, SERVER_SILENT, NOT_STREAMING = "file-missing", "no-answer", "not-streaming"
_Key = TypeVar("_Key")


class Obstacle(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Why a node could not run a service: a clause that names the node, and the cure."""

    code: str
    text: str
    evidence: tuple[str, ...] = ()
    advice: str = ""
    command: str = ""


class Firewall(StrEnum):
    """What a node's packet filter does with connections to a port."""

    OPEN = "open"
    FILTERED = "filtered"
    """No rule names the port, and the default is to refuse. A wider rule may still allow it."""
    BLOCKED = "blocked"


class Setup(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What should be the same on all nodes of a service.

    By path: the checksum of each configuration file, whether each content folder has anything in
    it and a start page that the server may read, and when each certificate expires. `ports` says
    whether the configuration names the service's port, and `backends` whether something listens at
    each local port or socket file that requests are passed to.
    """

    version: str = ""
    files: tuple[tuple[str, str], ...] = ()
    folders: tuple[tuple[str, bool], ...] = ()
    pages: tuple[tuple[str, bool], ...] = ()
    certificates: tuple[tuple[str, int], ...] = ()
    ports: tuple[tuple[int, bool], ...] = ()
    backends: tuple[tuple[str, bool], ...] = ()


class Readiness(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What was found on one node. `unchecked` says why it could not be examined."""

    resource: str
    node: str
    obstacles: tuple[Obstacle, ...] = ()
    unchecked: str = ""
    setup: Setup | None = None
    firewall: tuple[tuple[int, Firewall], ...] = ()
    """By port."""
    has_default_route: bool | None = None
    """For the IP version of the service's address; None without one, or with a Route resource."""
    failed: str = ""
    """A primitive whose failure drove the service off this node, and has not run here since."""


def readiness_in(attributes: Iterable[tuple[str, str]]) -> list[Readiness]:
    """Return the results among a node's attributes. Unreadable ones are left out."""
    found = []
    for name, value in attributes:
        if name.startswith(READINESS_PREFIX):
            with suppress(ValueError):
                found.append(parse_stored(value, Readiness))
    return found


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
