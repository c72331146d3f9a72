"""Have nodes observe which folders they share: one places a marker, and the others look for it.

Only mounts in which files change are probed. So a frozen disk holds up no sync of other files.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from paceline.commands.service.sync.site import Site
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.service.file_tree import is_within, parent_of, path_text
from paceline.ports.file_calls import (
    FilesHandled,
    ListMounts,
    PlaceMarkers,
    Planned,
    Read,
    RemoveMarkers,
    Shelf,
)


class Observed(NamedTuple):
    """For each node, the folders in which it has seen another's marker, or another its own."""

    shared: dict[str, set[bytes]]
    failures: dict[str, Report]
    is_new: bool = False
    """A node has learned something, so the plans must be made again."""


def observe_all(
    site: Site, scans: Mapping[str, FilesHandled], plans: Mapping[str, FilesHandled]
) -> Observed:
    """Observe for the plans of a sync."""
    mounts = _touched(scans.values(), [each.planned for each in plans.values()])
    missing = {mount for each in scans.values() for mount in each.missing_mounts}
    return _observe(site, plans, mounts, missing if len(plans) == len(site.online) else None)


def observe_one(site: Site, node: str, planned: Planned) -> bool:
    """Observe for one node's plan, and say whether it is outdated. Raises InvalidRequestError."""
    answers, _ = site.nodes.ask_each(dict.fromkeys(site.online, ListMounts()))
    observed = _observe(site, (node,), _touched(answers.values(), (planned,)), None)
    if observed.failures:
        raise InvalidRequestError(*observed.failures.values())
    return observed.is_new


def _touched(answers: Iterable[FilesHandled], plans: Iterable[Planned]) -> set[bytes]:
    mounts = {mount for each in answers for mount in each.mounts}
    lists = [y for x in plans for y in (x.changed, x.added, x.replaced, x.deleted, x.conflicts)]
    if any(each.count > len(each.first) for each in lists):
        return mounts
    paths = {path.encode() for each in lists for path in each.first}
    named = ((mount, path_text(mount).encode()) for mount in mounts)
    return {mount for mount, name in named if any(is_within(path, name) for path in paths)}


def _observe(
    site: Site, nodes: Iterable[str], mounts: Collection[bytes], missing: Collection[bytes] | None
) -> Observed:
    """A folder stays shared while a node may only be `missing` its mount. None is unknown."""
    seen = {node: set[bytes]() for node in site.online}
    if not mounts:
        return Observed(seen, {})
    request = PlaceMarkers(mounts=tuple(sorted(mounts)))
    placed, failures = site.nodes.ask_each(dict.fromkeys(nodes, request))
    owners = {marker: node for node, each in placed.items() for marker in each.markers}
    wanted = {node: tuple(x for x in owners if owners[x] != node) for node in site.online}
    looks, silent = site.nodes.ask_each(
        {node: Read(shelf=Shelf.CONTENT, pieces=x) for node, x in wanted.items() if x}
    )
    for node, look in looks.items():
        for marker, content in zip(wanted[node], look.contents, strict=True):
            for each in (node, owners[marker]) if content else ():
                seen[each].add(parent_of(marker.path))

    def conclude(node: str) -> RemoveMarkers:
        markers = tuple(each.path for each in placed[node].markers)
        unseen = () if silent or site.away else sorted({*map(parent_of, markers)} - seen[node])
        return RemoveMarkers(
            markers=markers,
            shared=tuple(sorted(seen[node])),
            unshared=tuple(x for x in unseen if not any(is_within(x, y) for y in missing or ())),
            may_forget=missing is not None,
        )

    answers, more = site.nodes.ask_each({node: conclude(node) for node in placed})
    return Observed(seen, failures | more, any(each.has_learned for each in answers.values()))
