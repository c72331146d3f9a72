"""Compare the nodes' examinations, to find what would keep each from running a service.

Some facts mean something only beside another node's: an empty folder is in order if it is empty
everywhere. But the nodes are examined at different times, so a change on all of them looks like a
difference at first. A difference therefore counts only once both examinations have seen it.

An obstacle was observed, and steers moves. A hint rests on a guess, and is only shown.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple, TypeVar
from zlib import crc32

from msgspec.structs import replace

from paceline.model.service.file_state import FILES_WRITTEN, Difference
from paceline.model.service.readiness import (
    CERTIFICATE_EXPIRED,
    FIREWALL,
    NO_ROUTE,
    NOT_STREAMING,
    OTHER_IDS,
    Firewall,
    Obstacle,
    Readiness,
    Setup,
)
from paceline.services.files.unsynced_parts import DIFFERS, UNCOMPARED, compare_parts, parts_of
from paceline.services.reachability import find_closed_ports, find_reached_instead, is_reached

CERTIFICATE_WARNING_MS = 14 * 86_400_000
"""Automatic renewals begin 30 days ahead, so by now one has failed."""
_VERSION, _FILES = "version", "files"
_Key = TypeVar("_Key")


class _Lack(NamedTuple):
    """Something that another node has. Nodes compare `subject`, so it must stay as it is."""

    subject: str
    obstacle: Obstacle
    is_hint: bool = False


def find_result(results: Iterable[Readiness], resource: str, node: str) -> Readiness | None:
    """Return one node's result for a service."""
    return next((each for each in results if (each.resource, each.node) == (resource, node)), None)


def find_obstacles(results: Iterable[Readiness], resource: str) -> dict[str, tuple[Obstacle, ...]]:
    """Return the obstacles of each node that was examined; none means that it is ready."""
    known = _examined(results, resource)
    return {
        each.node: (
            *each.obstacles,
            *(lack.obstacle for lack in _confirmed_lacks(each, known) if not lack.is_hint),
            *_expired(each, known),
        )
        for each in known
    }


def find_hints(results: Iterable[Readiness], resource: str) -> dict[str, tuple[Obstacle, ...]]:
    """Return what may be wrong with each node. It neither marks a node nor refuses a move."""
    known = _examined(results, resource)
    return {
        each.node: (
            *each.hints,
            *(lack.obstacle for lack in _confirmed_lacks(each, known) if lack.is_hint),
            *(_closed(each.node, x, "the other nodes") for x in find_closed_ports(each, known)),
        )
        for each in known
    }


def find_avoided(results: Iterable[Readiness], resource: str) -> set[str]:
    """Return the nodes that are not ready. Replication is left to the promotion scores."""
    return {node for node, own in _own_obstacles(results, resource).items() if own}


def find_file_lacks(results: Iterable[Readiness], resource: str) -> dict[str, str]:
    """Return those of them that only lack some files, which may be a cache, each with the text."""
    return {
        node: own[0].text
        for node, own in _own_obstacles(results, resource).items()
        if own and all(each.code in (FILES_WRITTEN, DIFFERS) for each in own)
    }


def _own_obstacles(results: Iterable[Readiness], resource: str) -> dict[str, list[Obstacle]]:
    return {
        node: [each for each in own if each.code != NOT_STREAMING and not each.is_shared]
        for node, own in find_obstacles(results, resource).items()
    }


def judge_ports(own: Readiness, results: Sequence[Readiness]) -> Iterator[tuple[int, Firewall]]:
    """Yield what is known about each port. It is blocked exactly if that is an obstacle."""
    known = _examined(results, own.resource)
    lacks = {each.subject for each in _confirmed_lacks(own, known)}
    for port, _ in own.ports:
        if _firewall_subject(own.node, port) in lacks:
            yield port, Firewall.BLOCKED
        elif is_reached(own, port, known) or is_reached(own, port, known, is_virtual=True):
            yield port, Firewall.OPEN
        else:
            yield port, Firewall.FILTERED


def find_expiring(result: Readiness, now_ms: int) -> list[tuple[str, int]]:
    """Return a node's certificates that need renewal, each with the time when it expires."""
    known = result.setup.certificates if result.setup else ()
    return [(name, ends_ms) for name, ends_ms in known if ends_ms - now_ms < CERTIFICATE_WARNING_MS]


def find_differences(one: Readiness, other: Readiness) -> list[str]:
    """Return the configuration files that differ, or that only one of two nodes has."""
    return sorted(x for x in _differing(one, other) - {_VERSION} if _is_confirmed(x, one, other))


def find_file_difference(one: Readiness, other: Readiness) -> Difference | None:
    """Return the names of the synced files that differ between two nodes, if any do."""
    if not _has_other_files(one, other) or not _is_confirmed(_FILES, one, other):
        return None
    earlier, later = sorted((one, other), key=lambda each: each.node)
    found = later.files.differences if later.files else ()
    return next((each for each in found if each.node == earlier.node and each.count), None)


def find_file_caveat(own: Readiness, active: Readiness) -> str:
    """Return a clause if a node that can take over might then serve another site, or ""."""
    if own.node != active.node and find_file_difference(own, active):
        return f"some of its files are not as on {active.node}"
    if own.files and own.files.is_behind:
        return "its files are outdated"
    lacks = _confirmed_lacks(own, (own, active))
    is_unread = any(x.files and x.files.error for x in (own, active)) and own.node != active.node
    is_unknown = is_unread or any(each.obstacle.code == UNCOMPARED for each in lacks)
    return "some of its files were not compared" * is_unknown


def has_other_version(one: Readiness, other: Readiness) -> bool:
    """Say whether two nodes have different versions of the server."""
    return _VERSION in _differing(one, other) and _is_confirmed(_VERSION, one, other)


def with_seen(own: Readiness, results: Iterable[Readiness]) -> Readiness:
    """Return a new result with its differences from the other nodes' `results`.

    Those must not be newer than this one.
    """
    others = [each for each in _examined(results, own.resource) if each.node != own.node]
    known, subjects = [own, *others], set[str]()
    for other in others:
        lacks = (*_lacks(own, other, known), *_lacks(other, own, known))
        subjects |= {each.subject for each in lacks} | _differing(own, other)
        subjects.update([_FILES] * _has_other_files(own, other))
    return replace(own, seen=tuple(sorted(crc32(each.encode()) for each in subjects)))


def other_ids_obstacle(account: str, own: tuple[str, str], other: tuple[str, str]) -> Obstacle:
    """Return the obstacle for an account that differs. The pairs are a node and the ids there."""
    return Obstacle(
        code=OTHER_IDS,
        text=f"the {account} has the id {own[1]} on {own[0]} and {other[1]} on {other[0]}, so the "
        "files on the disk would belong to another account after a failover",
        advice=f"Give it the same id on {own[0]} with usermod or groupmod, and chown its files",
    )


def _examined(results: Iterable[Readiness], resource: str) -> list[Readiness]:
    return [each for each in results if each.resource == resource and not each.unchecked]


def _is_confirmed(subject: str, *results: Readiness) -> bool:
    return all(each.seen is None or crc32(subject.encode()) in each.seen for each in results)


def _has_other_files(one: Readiness, other: Readiness) -> bool:
    return len({each.files.digest for each in (one, other) if each.files} - {""}) > 1


def _differing(one: Readiness, other: Readiness) -> set[str]:
    if one.setup is None or other.setup is None:
        return set()
    found = {path for path, _ in set(one.setup.files) ^ set(other.setup.files)}
    for setup in (each for each in (one.setup, other.setup) if each.is_partial):
        found &= {path for path, _ in setup.files}
    if one.files and other.files and one.files.digest and other.files.digest:
        # These are compared exactly, unless the user has excluded them.
        roots = tuple(f"{each}/" for each in (*one.files.roots, *other.files.roots))
        found = {path for path in found if not f"{path}/".startswith(roots)}
    if len({one.setup.version, other.setup.version} - {""}) > 1:
        found.add(_VERSION)
    return found


def _confirmed_lacks(own: Readiness, results: Sequence[Readiness]) -> Iterable[_Lack]:
    found: dict[str, _Lack] = {}
    for other in (each for each in results if each.node != own.node):
        for lack in _lacks(own, other, results):
            if _is_confirmed(lack.subject, own, other):
                found.setdefault(lack.subject, lack)
    return found.values()


def _lacks(own: Readiness, other: Readiness, results: Sequence[Readiness]) -> Iterator[_Lack]:
    for port, _ in own.ports:
        if other.node in find_reached_instead(own, port, results):
            yield _Lack(_firewall_subject(own.node, port), _closed(own.node, port, other.node))
    if other.has_default_route and own.has_default_route is False:
        obstacle = Obstacle(
            code=NO_ROUTE,
            text=f"{own.node} has no default route, which clients in other networks need",
            advice=f"Add the one that {other.node} has. To see it, run there",
            command="ip route show default; ip -6 route show default",
        )
        yield _Lack("route", obstacle)
    theirs = dict(other.accounts if other.is_active else ())
    for name, ids in (each for each in own.accounts if theirs.get(each[0], each[1]) != each[1]):
        obstacle = other_ids_obstacle(name, (own.node, ids), (other.node, theirs[name]))
        yield _Lack(name, obstacle)
    if other.is_active and not own.is_active:
        yield from _lacking_files(own, other)
    if own.setup and other.setup:
        yield from _lacking_content(own.node, own.setup, other.node, other.setup)
        yield from _lacking_sockets(own.node, own.setup, other.node, other.setup)


def _firewall_subject(node: str, port: int) -> str:
    return f"firewall {node} {port}"


def _closed(node: str, port: int, source: str) -> Obstacle:
    return Obstacle(
        code=FIREWALL,
        text=f"port {port} of {node} cannot be reached from {source}",
        advice=f"Allow port {port}/tcp in the firewall of {node}. To see its rules, run there",
        command="nft list ruleset",
    )


def _lacking_files(own: Readiness, active: Readiness) -> Iterator[_Lack]:
    """Synced files that the user has changed are no obstacle: the standby has a whole site."""
    ours, theirs = own.files, active.files
    if ours is None or theirs is None:
        return
    if ours.fingerprints is not None and theirs.fingerprints is not None:
        pair = {own.node: ours.fingerprints, active.node: theirs.fingerprints}
        for each in compare_parts(ours.service, parts_of((ours, theirs)), pair):
            yield _Lack(each.text, each, is_hint=each.code == UNCOMPARED)
    difference = find_file_difference(own, active)
    for written in (x for x in (difference.written if difference else ()) if x.node == active.node):
        files = f"{written.count:,} file{'s' * (written.count != 1)}"
        obstacle = Obstacle(
            code=FILES_WRITTEN,
            text=f"{own.node} lacks {files} that the server has written in {written.folder}",
            advice=f"Sync from {active.node}, or exclude the folder if it is a cache. For uploads, "
            "see the advice of",
            command="paceline overview",
        )
        yield _Lack(_FILES, obstacle)


def _lacking_content(node: str, own: Setup, other: str, theirs: Setup) -> Iterator[_Lack]:
    """A folder without an index page need not be part of a site: it may be for ACME challenges."""
    empty = _lacking(own.folders, theirs.folders)
    for folder in empty:
        obstacle = Obstacle(
            code="content-missing",
            text=f"{folder} is missing or empty on {node}",
            advice=f"Copy it from {other}",
        )
        yield _Lack(f"folder {folder}", obstacle, own.is_serving or (folder, False) in theirs.pages)
    for folder in (each for each in _lacking(own.pages, theirs.pages) if each not in empty):
        obstacle = Obstacle(
            code="content-missing",
            text=f"{folder} on {node} has no index page that the server may read",
            advice=f"Compare its files, owners and modes with those on {other}",
        )
        yield _Lack(f"folder {folder}", obstacle, own.is_serving)


def _lacking_sockets(node: str, own: Setup, other: str, theirs: Setup) -> Iterator[_Lack]:
    for port in _lacking(own.ports, theirs.ports):
        obstacle = Obstacle(
            code="not-listening",
            text=f"the server on {node} is not configured to listen on port {port}",
            advice=f"Compare its configuration with that on {other}",
        )
        yield _Lack(f"port {port}", obstacle, own.is_serving)
    for place in _lacking(own.backends, theirs.backends):
        name = f"port {place}" if place.isdigit() else place
        obstacle = Obstacle(
            code="backend-down",
            text=f"the backend at {name} is not running on {node}",
            advice=f"Start and enable it. To see which program it is, run on {other}",
            command="ss --listening --processes --numeric --tcp --unix",
        )
        yield _Lack(f"backend {place}", obstacle)


def _lacking(own: Sequence[tuple[_Key, bool]], theirs: Sequence[tuple[_Key, bool]]) -> list[_Key]:
    return [key for key, has_it in own if not has_it and (key, True) in theirs]


def _expired(own: Readiness, results: Sequence[Readiness]) -> Iterator[Obstacle]:
    """A certificate that is both in a file and served is named once."""
    ends = dict(own.setup.certificates if own.setup else ())
    for end_ms, name in {ends.get(each): each for each in reversed(own.expired)}.items():
        yield Obstacle(
            code=CERTIFICATE_EXPIRED,
            text=f"the certificate {name} on {own.node} has expired",
            advice="Renew it, and reload the server",
            is_shared=all(
                name in each.expired or end_ms in dict(each.setup.certificates).values()
                for each in results
                if each.setup
            ),
        )
