"""Plan how this node gets to a generation, and keep the plan until it is applied."""

import hashlib
import os
import time
from collections.abc import Collection, Iterator, Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.adapters.service_files.application import (
    assess,
    find_changed,
    find_configuration,
    find_open,
)
from paceline.adapters.service_files.common_files import find_common
from paceline.adapters.service_files.mounts import find_mounts_written
from paceline.adapters.service_files.scanner import Scanned
from paceline.adapters.service_files.sharing import find_shared
from paceline.adapters.service_files.store import PLANS, State, Store
from paceline.adapters.service_files.summary import update_listing
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import refusal
from paceline.model.service.file_state import Generation
from paceline.model.service.file_tree import (
    Harm,
    Kind,
    Listing,
    Step,
    is_within,
    pack,
    path_text,
)
from paceline.ports.file_calls import (
    BATCH_BYTES_MAX,
    GIT,
    NAMES_MAX,
    OVERTAKEN,
    FilesHandled,
    Names,
    Piece,
    Planned,
    Prepare,
    Propose,
    Shelf,
    Usage,
)
from paceline.services.files.merge import (
    Base,
    Choice,
    Merge,
    find_deviations,
    merge,
    postpone,
    propose,
)
from paceline.services.files.protection import consent_code, find_withheld, with_journals
from paceline.services.files.scope import Coverage, Regions

WATCH_S = 1.0
"""How long the source looks for files that keep changing, before a conflict stops the sync."""
RETRIES_MAX = 8
"""A missing content is looked for in so many other files that had it. Each takes a round trip."""
_BLOCK_BYTES = 4096
"""A file takes up to this much more room than its size."""
_PIECE_OVERHEAD = 100
"""Bytes on the wire, beside its path."""


class Plan(Struct, frozen=True, kw_only=True):
    """The way from one state of the node to the generation with this digest."""

    digest: str
    state: State
    merge: Merge
    mounts: tuple[bytes, ...]
    mounts_written: tuple[bytes, ...] = ()
    usage: Usage | None = None
    configuration: dict[bytes, bool] = {}
    harm: dict[bytes, Harm] = {}
    """What the user is asked about."""
    changing: tuple[bytes, ...] = ()
    retries: int = 0
    """How often contents were missing."""

    def can_skip(self, path: bytes) -> bool:
        """Say whether the other files can do without this one. Configuration is all or nothing."""
        return self.usage is not None and path not in Regions(self.configuration)

    def skipping(self, paths: Collection[bytes]) -> "Plan":
        """Return the plan without the steps of files that keep changing."""
        merged = postpone(self.merge, paths)
        skipped = {x.path for x in self.merge.steps} - {x.path for x in merged.steps}
        return replace(self, merge=merged, changing=(*self.changing, *sorted(skipped)))


def names_of(paths: Sequence[bytes]) -> Names:
    """Return paths for an answer."""
    return Names(len(paths), tuple(path_text(each)[:1000] for each in paths[:NAMES_MAX]))


def describe_steps(steps: Sequence[Step], harm: Mapping[bytes, Harm]) -> Planned:
    """Return steps for an answer."""
    return Planned(
        added=names_of([each.path for each in steps if not each.old]),
        replaced=names_of([each.path for each in steps if each.old and each.new]),
        deleted=names_of([each.path for each in steps if not each.new]),
        harm={
            why: names_of(sorted(x for x in harm if harm[x] is why))
            for why in sorted({*harm.values()})
        },
        harm_code=consent_code([(x.path, not x.new) for x in steps if x.path in harm]),
    )


def plan_as_source(tree: Tree, store: Store, state: State, request: Propose) -> FilesHandled:
    """Make the next generation's manifest of the scanned files."""
    scanned, base = store.load(Shelf.LISTING, Scanned), store.base(state)
    if scanned is None or not scanned.is_complete:
        raise refusal(OVERTAKEN, "its files were being read again; repeat the command")
    shared = find_shared(tree, store)
    without = sorted(_find_changing(tree, base, scanned.listing, request, shared))
    choice = Choice(only=request.only, overwrites=request.overwrites, without=frozenset(without))
    manifest = propose(base, scanned.listing, choice, shared)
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
    merged = merge(base, digest, manifest, scanned.listing, Choice(only=request.only), shared)
    generation = Generation(number=request.number, digest=digest, size=len(packed))
    plan = Plan(digest=digest, state=state, merge=merged, mounts=state.mounts)
    answer = _complete(tree, store, plan, scanned, choice, request)
    planned = replace(answer.planned, changing=names_of(without))
    return replace(answer, generation=generation, planned=planned, without=tuple(without))


def _find_changing(
    tree: Tree, base: Base, listing: Listing, request: Propose, shared: Regions
) -> set[bytes]:
    """Return the changed content that is still being written. A copy of it could be torn."""
    configuration, choice = find_configuration(tree, request.usage), Choice(only=request.only)
    paths = [
        path
        for path in find_deviations(base, listing)
        if choice.selects(path) and path not in configuration and path not in shared
    ]
    changing = find_open(tree, paths)
    if request.watches and paths:
        time.sleep(WATCH_S)
        changing.update(find_changed(tree, ((x, listing.entries.get(x)) for x in paths)))
    return with_journals(changing, paths)


def plan_as_target(tree: Tree, store: Store, state: State, request: Prepare) -> FilesHandled:
    """Compare a generation with the scanned files. Roots that are new here are scanned now."""
    generation = request.generation
    if state.generation and state.generation.number > generation.number:
        raise refusal(OVERTAKEN, f"it has the newer generation {state.generation.number} already")
    if (manifest := store.find_manifest(generation.digest)) is None:
        raise refusal(OVERTAKEN, "the list of the files is missing there; repeat the command")
    scanned = store.load(Shelf.LISTING, Scanned) or Scanned()
    scope = scanned.listing.scope
    # The scan has decided whether this node keeps syncing `GIT`.
    has_same_excludes = {*request.excludes} in ({*scope.excludes}, {*scope.excludes, GIT})
    is_usable = scanned.is_complete and has_same_excludes
    if not is_usable or not {*manifest.scope.roots} <= {*scope.roots}:
        roots = tuple(sorted({*scope.roots, *manifest.scope.roots}))
        excludes = scope.excludes if has_same_excludes and scope.roots else request.excludes
        scope = replace(scope, roots=roots, excludes=excludes)
        scanned, _ = update_listing(tree, store, scope, reading_s_max=None)
    choice = Choice(
        only=request.only,
        overwrites=request.overwrites,
        replaces_older=request.replaces_older,
        without=frozenset(request.without),
    )
    base, shared = store.base(state), find_shared(tree, store)
    if state.generation is None and not request.replaces_older:  # It catches up unattended.
        base = Base(held=base.held, common=find_common(store, generation.source))
    merged = merge(base, generation.digest, manifest, scanned.listing, choice, shared)
    for entry in (each.new for each in merged.steps if each.new):
        tree.accounts.check_known(entry)
    plan = Plan(digest=generation.digest, state=state, merge=merged, mounts=state.mounts)
    answer = _complete(tree, store, plan, scanned, choice, request)
    undelivered = [x for x in merged.kept if choice.selects(x) and x in manifest.entries]
    planned = replace(answer.planned, undelivered=names_of(undelivered))
    return replace(answer, generation=generation, planned=planned)


def _protect(
    tree: Tree, plan: Plan, listing: Listing, choice: Choice, request: Propose | Prepare
) -> tuple[Plan, list[bytes]]:
    """Note what the user must be asked about. Postpone, and return, what nobody has asked for."""
    steps, configuration = plan.merge.steps, find_configuration(tree, request.usage)
    unsynced = plan.merge.unsynced
    harm = assess(tree, request.usage, steps, unsynced, listing) if request.is_active else {}
    is_attended = isinstance(request, Propose) or request.replaces_older
    asked = {each.path for each in steps if is_attended and choice.selects(each.path)}
    unasked = {path: why for path, why in harm.items() if path not in asked}
    withheld = sorted(find_withheld(unasked, steps, listing, configuration) - asked)
    merged = postpone(plan.merge, withheld)
    if withheld:
        harm = assess(tree, request.usage, merged.steps, unsynced, listing)
    tops = dict(configuration.tops)
    return replace(plan, merge=merged, usage=request.usage, configuration=tops, harm=harm), withheld


def _complete(
    tree: Tree,
    store: Store,
    plan: Plan,
    scanned: Scanned,
    choice: Choice,
    request: Propose | Prepare,
) -> FilesHandled:
    """Add to a plan what the merge does not know, keep it, and describe it."""
    plan, withheld = _protect(tree, plan, scanned.listing, choice, request)
    merged = plan.merge
    paths = [each.path for each in (*merged.steps, *merged.changed)]
    unmounted = plan.state.find_unmounted(scanned.listing, paths)
    plan = replace(
        plan,
        mounts=tuple(sorted({*plan.mounts, *scanned.listing.mounts} - {*unmounted})),
        mounts_written=find_mounts_written(tree, merged.steps, scanned.mount_points),
    )
    store.remove_damaged(x.new for x in merged.steps if x.new and x.new.kind is Kind.FILE)
    needed = [each.size for each in _lacking(store, plan)]
    _check_room(store, needed, merged.steps)
    plan_id = _keep(store, plan)
    store.prune_proposals(plan.state)
    planned = replace(
        describe_steps(merged.steps, plan.harm),
        id=plan_id,
        withheld=names_of(withheld),
        shared=names_of(merged.shared),
        changed=names_of([each.path for each in merged.changed]),
        kept=names_of(list(filter(choice.selects, merged.kept))),
        conflicts=names_of(list(filter(choice.selects, merged.conflicts))),
        unproven=names_of(merged.unproven),
        emptied=names_of(merged.emptied),
        unmounted=names_of(unmounted),
        needed_bytes=sum(needed),
    )
    return replace(find_needed(store, plan), planned=planned)


def _check_room(store: Store, needed: Sequence[int], steps: Sequence[Step]) -> None:
    old = {x.old.content.hex(): x.old.size for x in steps if x.old and x.old.kind is Kind.FILE}
    sizes = [*needed, *(size for x, size in old.items() if not store.has(Shelf.CONTENT, x))]
    total, free = sum(sizes) + _BLOCK_BYTES * len(sizes), max(store.free_bytes(), 0)
    if total > free:
        raise refusal(
            "file-not-written",
            f"the new files and a backup of the old ones need {total / 1e6:,.1f} MB in "
            f"{store.folder}, which can take {free / 1e6:,.1f} MB; make room there, or exclude "
            "large files",
        )


def _keep(store: Store, plan: Plan) -> str:
    plan_id = hashlib.sha256(pack(plan)).hexdigest()
    store.cache(f"{PLANS}/{plan_id}", plan)
    return plan_id


def plan_without(store: Store, plan: Plan, missing: Collection[str]) -> FilesHandled:
    """Skip the files that have these contents. If some cannot be skipped, name only those."""
    steps = (x for x in plan.merge.steps if x.new and x.new.content.hex() in missing)
    paths = [each.path for each in steps]
    if plan.retries < RETRIES_MAX:  # Only one file was asked for each content.
        paths = [each.path for each in _lacking(store, plan) if each.digest in missing] or paths
    if essential := [each for each in paths if not plan.can_skip(each)]:
        return FilesHandled(planned=Planned(changing=names_of(essential)))
    plan = replace(plan.skipping(paths), retries=plan.retries + 1)
    return replace(find_needed(store, plan), planned=Planned(id=_keep(store, plan)))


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
