"""Judge steps on this node: just before they are made, and for the overview's advice."""

from collections.abc import Collection, Sequence

from paceline.adapters.service_files.application import assess
from paceline.adapters.service_files.packages import Packages
from paceline.adapters.service_files.planning import describe_steps, get_plan
from paceline.adapters.service_files.scanner import Scanned
from paceline.adapters.service_files.sharing import find_shared
from paceline.adapters.service_files.store import Store
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import refusal
from paceline.model.service.file_tree import Harm, Kind, Listing, Step, is_folder, path_text
from paceline.ports.file_calls import (
    PROTECTED,
    Apply,
    Assess,
    FilesHandled,
    FindPackages,
    Restore,
    Shelf,
    Usage,
)
from paceline.ports.host_calls import HostSystem
from paceline.services.files.merge import Choice, Merge, Verdict, decide, find_unsynced


def check_unshared(tree: Tree, store: Store, steps: Sequence[Step]) -> None:
    """Raise InvalidRequestError if a step would write to a shared folder."""
    if not steps:
        return
    shared = find_shared(tree, store)
    for path in (each.path for each in steps if each.path in shared):
        raise refusal(
            "files-shared",
            f"{path_text(path)} is in {path_text(shared.top_of(path))}, which the nodes share, and "
            "Paceline changes no file there; name only other paths",
        )


def find_harm_now(
    tree: Tree, store: Store, usage: Usage, merged: Merge, request: Apply | Restore
) -> dict[bytes, Harm]:
    """Return the steps of a request that need the user's consent."""
    if not (merged.steps and request.is_active):
        return {}
    return assess(tree, usage, merged.steps, merged.unsynced, _listing(store))


def refuse_harm(paths: Collection[bytes]) -> None:
    """Raise InvalidRequestError if there are such paths."""
    if paths:
        more = f" and {len(paths) - 1:,} more" * (len(paths) > 1)
        raise refusal(
            PROTECTED,
            f"changing {path_text(min(paths))}{more} could harm the running service, and you have "
            "not confirmed that; repeat the command",
        )


def assess_difference(
    tree: Tree, store: Store, system: HostSystem, request: Assess
) -> FilesHandled:
    """Judge the steps to another node's files. A sync would leave this node's own changes."""
    base, writers = store.base(store.state()), request.usage.writers
    old = base.entries
    steps = [x for x in request.steps if decide(old.get(x.path), x.new, x.old) is not Verdict.KEEP]
    unsynced = find_unsynced(steps, base)
    harm = assess(tree, request.usage, steps, unsynced, _listing(store)) if steps else {}
    files = (
        x.path
        for x in request.steps
        if x.old and x.old.kind is Kind.FILE and x.old.owner not in writers
    )
    packages = Packages(tree, system)
    versions = packages.find_versions({*packages.find_owners(files), *request.packages})
    return FilesHandled(planned=describe_steps(steps, harm), packages=versions)


def find_packages(
    tree: Tree, store: Store, system: HostSystem, request: FindPackages
) -> FilesHandled:
    """Name the packages whose files a plan copies from this node, or changes here."""
    merged, packages = get_plan(store, request.plan).merge, Packages(tree, system)
    versions, choice = packages.find_versions(request.packages), Choice(only=request.only)
    edited = packages.find_edited(versions) if request.is_source else request.edited
    steps = (*merged.steps, *(merged.changed if request.is_source else ()))
    files = {x.path for x in steps if not is_folder(x.new or x.old) and choice.selects(x.path)}
    owners = packages.find_owners(sorted(files.difference(edited)))
    return FilesHandled(owners=tuple(sorted(owners)), packages=versions, edited=tuple(edited))


def _listing(store: Store) -> Listing:
    return (store.load(Shelf.LISTING, Scanned) or Scanned()).listing
