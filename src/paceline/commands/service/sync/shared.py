"""Have nodes observe which folders they share: one places a marker, and the others look for it."""

from collections.abc import Collection, Iterable, Mapping

from paceline.commands.service.sync.site import Site
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.service.file_tree import is_within, parent_of
from paceline.ports.file_calls import (
    FilesHandled,
    ListMounts,
    PlaceMarkers,
    Read,
    RemoveMarkers,
    Shelf,
)

Seen = dict[str, set[bytes]]
"""For each node, the folders in which it has seen another's marker, or another has seen its own."""


def observe_all(
    site: Site, scans: Mapping[str, FilesHandled], manifest: str, only: Collection[bytes]
) -> tuple[Seen, dict[str, Report]]:
    """Observe for a sync of all files, or `only` of some. Also return which nodes have failed."""
    mounts = {
        mount
        for each in scans.values()
        for mount in each.mounts
        if not only or any(is_within(x, mount) or is_within(mount, x) for x in only)
    }
    nodes = [node for node, each in scans.items() if each.has_protection]
    missing = {mount for each in scans.values() for mount in each.missing_mounts}
    is_known = len(nodes) == len(site.online)
    return _observe(site, nodes, mounts, manifest, missing if is_known else None)


def observe_one(site: Site, node: str, manifest: str = "") -> None:
    """Observe for one node that is about to write. Raises InvalidRequestError."""
    answers, _ = site.nodes.ask_each(dict.fromkeys(site.online, ListMounts()))
    mounts = {mount for each in answers.values() for mount in each.mounts}
    if failures := _observe(site, (node,), mounts, manifest, None)[1]:
        raise InvalidRequestError(*failures.values())


def _observe(
    site: Site,
    nodes: Iterable[str],
    mounts: Collection[bytes],
    manifest: str,
    missing: Collection[bytes] | None,
) -> tuple[Seen, dict[str, Report]]:
    """A folder stays shared while a node may only be `missing` its mount. None is unknown."""
    seen: Seen = {node: set() for node in site.online}
    if not mounts:
        return seen, {}
    request = PlaceMarkers(mounts=tuple(sorted(mounts)), manifest=manifest)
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

    return seen, failures | site.nodes.ask_each({node: conclude(node) for node in placed})[1]
