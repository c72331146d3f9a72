"""Plan how this node gets to a generation, and keep the plan until it is applied."""

import hashlib
import os
from collections.abc import Iterator, Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.adapters.service_files.scanner import Scanned
from paceline.adapters.service_files.store import PLANS, State, Store
from paceline.adapters.service_files.summary import update_listing
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import refusal
from paceline.model.service.file_state import Generation
from paceline.model.service.file_tree import Kind, Listing, Scope, Step, is_within, pack, path_text
from paceline.ports.file_calls import (
    BATCH_BYTES_MAX,
    NAMES_MAX,
    OVERTAKEN,
    FilesHandled,
    Names,
    Piece,
    Planned,
    Prepare,
    Propose,
    Shelf,
)
from paceline.services.files.merge import Choice, Merge, merge, propose
from paceline.services.files.scope import Coverage

_PIECE_OVERHEAD = 100
"""Bytes on the wire, beside its path."""


class Plan(Struct, frozen=True, kw_only=True):
    """The way from one state of the node to the generation with this digest."""

    digest: str
    state: State
    merge: Merge
    mounts: tuple[bytes, ...]


def names_of(paths: Sequence[bytes]) -> Names:
    """Return paths for an answer."""
    return Names(len(paths), tuple(path_text(each)[:1000] for each in paths[:NAMES_MAX]))


def describe_steps(steps: Sequence[Step]) -> Planned:
    """Return steps for an answer."""
    return Planned(
        added=names_of([each.path for each in steps if not each.old]),
        replaced=names_of([each.path for each in steps if each.old and each.new]),
        deleted=names_of([each.path for each in steps if not each.new]),
    )


def plan_as_source(store: Store, state: State, request: Propose) -> FilesHandled:
    """Make the next generation's manifest of the scanned files."""
    scanned, base = store.load(Shelf.LISTING, Scanned), store.base(state)
    if scanned is None or not scanned.is_complete:
        raise refusal(OVERTAKEN, "its files were being read again; repeat the command")
    choice = Choice(only=request.only, overwrites=request.overwrites)
    manifest = propose(base, scanned.listing, choice)
    for path in request.only:
        is_known = path in scanned.listing.entries or path in base.manifest.entries
        has_roots = any(is_within(each, path) for each in scanned.listing.scope.roots)
        if not (has_roots or (is_known and path in Coverage(manifest.scope))):
            raise refusal(
                "not-a-service-file", f"{path_text(path)} is not one of the service's files"
            )
    packed = pack(manifest)
    digest = hashlib.sha256(packed).hexdigest()
    store.write_piece(Shelf.MANIFEST, Piece(digest, len(packed)), packed)
    merged = merge(base, digest, manifest, scanned.listing, Choice(only=request.only))
    generation = Generation(number=request.number, digest=digest, size=len(packed))
    return _keep_plan(store, state, generation, merged, scanned.listing, choice)


def plan_as_target(tree: Tree, store: Store, state: State, request: Prepare) -> FilesHandled:
    """Compare a generation with the scanned files. Roots that are new here are scanned now."""
    generation = request.generation
    if state.generation and state.generation.number > generation.number:
        raise refusal(OVERTAKEN, f"it has the newer generation {state.generation.number} already")
    if (manifest := store.find_manifest(generation.digest)) is None:
        raise refusal(OVERTAKEN, "the list of the files is missing there; repeat the command")
    scanned = store.load(Shelf.LISTING, Scanned) or Scanned()
    scope = scanned.listing.scope
    is_usable = scanned.is_complete and scope.excludes == request.excludes
    if not is_usable or not {*manifest.scope.roots} <= {*scope.roots}:
        roots = tuple(sorted({*scope.roots, *manifest.scope.roots}))
        scope = Scope(roots=roots, excludes=request.excludes)
        scanned, _ = update_listing(tree, store, scope, reading_s_max=None)
    choice = Choice(
        only=request.only, overwrites=request.overwrites, replaces_older=request.replaces_older
    )
    merged = merge(store.base(state), generation.digest, manifest, scanned.listing, choice)
    for entry in (each.new for each in merged.steps if each.new):
        tree.accounts.check_known(entry)
    return _keep_plan(store, state, generation, merged, scanned.listing, choice)


def _keep_plan(
    store: Store,
    state: State,
    generation: Generation,
    merged: Merge,
    listing: Listing,
    choice: Choice,
) -> FilesHandled:
    paths = [each.path for each in (*merged.steps, *merged.changed)]
    gone = [x for x in state.mounts if x not in listing.mounts]
    unmounted = [x for x in gone if any(is_within(path, x) for path in paths)]
    plan = Plan(
        digest=generation.digest,
        state=state,
        merge=merged,
        mounts=tuple(sorted({*state.mounts, *listing.mounts} - {*unmounted})),
    )
    plan_id = hashlib.sha256(pack(plan)).hexdigest()
    store.cache(f"{PLANS}/{plan_id}", plan)
    store.prune_proposals(state)
    planned = replace(
        describe_steps(merged.steps),
        id=plan_id,
        changed=names_of([each.path for each in merged.changed]),
        kept=names_of(list(filter(choice.selects, merged.kept))),
        conflicts=names_of(list(filter(choice.selects, merged.conflicts))),
        unproven=names_of(merged.unproven),
        emptied=names_of(merged.emptied),
        unmounted=names_of(unmounted),
        needed_bytes=sum(each.size for each in _lacking(store, plan)),
    )
    return replace(find_needed(store, plan), generation=generation, planned=planned)


def get_plan(store: Store, plan_id: str) -> Plan:
    """Return a plan. Raises InvalidRequestError if newer ones have displaced it."""
    plan = store.load(f"{PLANS}/{plan_id}", Plan) if plan_id.isalnum() else None
    if plan is None:
        raise refusal(OVERTAKEN, "other syncs have begun there meanwhile")
    return plan


def find_needed(store: Store, plan: Plan) -> FilesHandled:
    """Name as many of the contents that the node lacks as fit into an answer."""
    needed, size = list[Piece](), 0
    for piece in _lacking(store, plan):
        size += len(piece.path) + _PIECE_OVERHEAD
        if size > BATCH_BYTES_MAX // 2:
            return FilesHandled(needed=tuple(needed))
        needed.append(piece)
    return FilesHandled(needed=tuple(needed), is_complete=True)


def _lacking(store: Store, plan: Plan) -> Iterator[Piece]:
    """What is replaced or deleted goes to the store first, so a renamed file is not sent again."""
    steps = plan.merge.steps
    present = {each.old.content.hex() for each in steps if each.old and each.old.kind is Kind.FILE}
    present.update(os.listdir(store.folder / Shelf.CONTENT))
    for step in steps:
        if step.new and step.new.kind is Kind.FILE and step.new.content.hex() not in present:
            present.add(step.new.content.hex())
            yield Piece(step.new.content.hex(), step.new.size, step.path)
