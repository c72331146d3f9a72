"""Decide what a sync does with each file, from three versions of it.

A node's *base* is the version that a sync last put there, or found there. If the node still has its
base, nobody has changed the file there, and it may be replaced. Otherwise the node has a change of
its own, which only the user may discard. No clock is needed for that.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from enum import Enum, auto

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.service.file_tree import (
    Entries,
    Entry,
    Listing,
    Manifest,
    Scope,
    Step,
    differing,
    is_folder,
    is_same,
    is_within,
    parent_of,
    parents_of,
)
from paceline.services.files.certbot import archive_of, is_renewal_file, is_renewed_later
from paceline.services.files.protection import main_file_of, with_journals
from paceline.services.files.scope import Coverage, Regions

ANCESTORS_MAX = 1000
"""A node that has missed more generations is treated as one that has never been synced."""
_ID_LENGTH = 16

Held = dict[bytes, Entry | None]
"""A node's base, where that is not the version of its generation."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Base:
    """A node's generation, by its digest and manifest, and the exceptions from it."""

    digest: str = ""
    manifest: Manifest = field(default_factory=Manifest)
    held: Held = field(default_factory=dict)
    common: Entries = field(default_factory=Entries)
    """Without a generation: the versions that the source had too. They may be replaced, but are not
    deleted, because nobody is asked if the source of a first sync lacks files by mistake."""

    @property
    def entries(self) -> Entries:
        """The base of each path."""
        return self.manifest.entries.changed(self.held)


class Choice(Struct, frozen=True, kw_only=True):
    """What the user has asked for. A node that catches up by itself has the defaults."""

    only: tuple[bytes, ...] = ()
    overwrites: bool = False
    """The source wins all conflicts, and other nodes lose their own changes."""
    replaces_older: bool = False
    """Also a file without a base is replaced if it is older. The user will have to agree."""
    without: frozenset[bytes] = frozenset()
    """Files that are being written on the source. They stay as they are on all nodes."""

    def selects(self, path: bytes) -> bool:
        """Say whether the sync is about this path. A database's journals go with it."""
        if path in self.without:
            return False
        if not self.only or any(is_within(path, each) for each in self.only):
            return True
        return main_file_of(path) in self.only


class Verdict(Enum):
    """What happens to one path on one node."""

    SAME = auto()
    TAKE = auto()
    KEEP = auto()
    """It was changed only on this node."""
    CONFLICT = auto()


class Merge(Struct, kw_only=True):
    """How one node gets to a generation. All lists are sorted, so parents come first."""

    steps: list[Step] = []
    changed: list[Step] = []
    """From the node's base to the generation, whether or not the node has the new version."""
    kept: list[bytes] = []
    conflicts: list[bytes] = []
    unproven: list[bytes] = []
    """The steps that replace a file only because it is older."""
    unsynced: list[bytes] = []
    """The steps that replace or delete a version which no other node has got."""
    emptied: list[bytes] = []
    """The roots that lose all their files."""
    shared: list[bytes] = []
    """Changes that are not made, because they are in a folder that the nodes share."""
    held: Held = {}


def decide(base: Entry | None, wanted: Entry | None, found: Entry | None) -> Verdict:
    """Return what to do with a path of which a node has `found`."""
    if is_same(found, wanted):
        return Verdict.SAME
    if is_same(found, base):
        return Verdict.TAKE
    return Verdict.KEEP if is_same(base, wanted) else Verdict.CONFLICT


def find_unsynced(steps: Iterable[Step], base: Base) -> list[bytes]:
    """Return the paths of the steps that would take a version which only this node has.

    That is a change of its own, or a file that an earlier sync has deleted on all other nodes.
    """
    entries = base.entries
    return [
        x.path
        for x in steps
        if not is_same(x.old, entries.get(x.path))
        or (x.new is None and x.path not in base.manifest.entries)
    ]


def find_deviations(base: Base, listing: Listing) -> dict[bytes, Verdict]:
    """Return where a node differs from its generation. All but TAKE are changes of its own."""
    synced, covered = base.manifest.entries, Coverage(listing.scope)
    verdicts = {
        path: decide(base.held.get(path, synced.get(path)), synced.get(path), found)
        for path in sorted(differing(synced, listing.entries))
        if (found := listing.entries.get(path)) or path in covered
    }
    taken = {path for path, verdict in verdicts.items() if verdict is Verdict.TAKE}
    torn = _find_torn(taken, verdicts.keys() - taken, synced, listing.entries)
    return verdicts | dict.fromkeys(torn, Verdict.CONFLICT)


def _find_torn(taken: Collection[bytes], own: Collection[bytes], *sides: Entries) -> set[bytes]:
    """Return the files of databases that would get some parts from another node, and keep some."""

    def files(paths: Iterable[bytes]) -> set[bytes]:
        return {x for x in paths if not any(is_folder(side.get(x)) for side in sides)}

    mixed = files(with_journals(files(own), taken)) if taken else ()
    return files(with_journals(mixed, (*mixed, *own)))


def propose(base: Base, listing: Listing, choice: Choice, shared: Regions) -> Manifest:
    """Return the next generation: the source's own, with the changes that were made there."""
    old, scope = base.manifest, _next_scope(base.manifest.scope, listing.scope, choice)
    covered = Coverage(scope)
    changes = {
        path: listing.entries.get(path)
        for path, verdict in find_deviations(base, listing).items()
        if choice.selects(path) and path in covered
        if verdict is Verdict.KEEP
        or choice.overwrites
        or (verdict is Verdict.CONFLICT and (path in shared or is_renewal_file(path)))
        or (verdict is Verdict.CONFLICT and is_renewed_later(path, listing.entries, old.entries))
    }
    dropped = differing(old.entries, listing.entries) if scope != old.scope else ()
    entries = old.entries.changed({x: None for x in dropped if x not in covered})
    _keep_a_tree(changes, entries, listing, choice)
    folders = sorted({folder for each in scope.roots for folder in parents_of(each)})
    known = (
        listing.entries.get(x) or listing.parents.get(x) or old.parents.get(x) for x in folders
    )
    return Manifest(
        scope=scope,
        entries=entries.changed(changes),
        parents={path: x for path, x in zip(folders, known, strict=True) if x and is_folder(x)},
        ancestors=(*old.ancestors, base.digest[:_ID_LENGTH])[-ANCESTORS_MAX:],
    )


def _keep_a_tree(changes: Held, old: Entries, listing: Listing, choice: Choice) -> None:
    """Complete or drop changes, so that each path of the next generation is in a folder.

    A dropped change meets one that the source has not got, and its own merge calls that a conflict.
    """
    for path in [path for path, entry in changes.items() if entry]:
        folders = [x for x in parents_of(path) if x in listing.entries]
        lacking = [x for x in folders if not is_folder(changes.get(x, old.get(x)))]
        is_taken = any(x in old and x not in changes for x in lacking)
        if is_taken and not choice.overwrites:
            del changes[path]
        else:
            changes |= {x: listing.entries.get(x) for x in lacking}
    gone = {x for x, entry in changes.items() if is_folder(old.get(x)) and not is_folder(entry)}
    tops = (folder for folder in gone if parent_of(folder) not in gone)
    for path in sorted({x for top in tops for x, _ in old.below(top) if x not in changes}):
        for folder in gone.intersection(parents_of(path)):
            if choice.overwrites:
                changes[path] = None
            else:
                changes.pop(folder, None)


def _next_scope(old: Scope, now: Scope, choice: Choice) -> Scope:
    """A sync of some paths must not cover others: their absence would mean a deletion."""
    if not choice.only:
        return now
    covered, known = Coverage(now), Coverage(old)
    roots = [each for each in now.roots if choice.selects(each) or each in known]
    roots += (each for each in choice.only if each in covered)
    return replace(
        now,
        roots=tuple(sorted({*old.roots, *roots})),
        excludes=tuple(sorted({*old.excludes, *now.excludes})),
        skipped=tuple(sorted({*old.skipped, *now.skipped})),
    )


def merge(
    base: Base,
    digest: str,
    wanted: Manifest,
    listing: Listing,
    choice: Choice,
    shared: Regions,
) -> Merge:
    """Return how a node with this base and these files gets to a generation."""
    if base.digest != digest and base.digest[:_ID_LENGTH] not in wanted.ancestors:
        base = Base()  # The generation does not know this node's files, which may be newer.
    old, found, result = base.entries, listing.entries, Merge()
    covered, seen, based = (Coverage(x.scope) for x in (wanted, listing, base.manifest))
    changed = differing(old, wanted.entries)
    steps: dict[bytes, Step] = {}
    for path in sorted(x for x in changed | differing(found, wanted.entries) if x in covered):
        step = Step(path, found.get(path), wanted.entries.get(path))
        if path not in seen:
            if path in changed:
                result.held[path] = old.get(path)
                result.kept += () if seen.is_excluded(path) or is_folder(step.new) else (path,)
            continue
        verdict = _decide_step(step, old, wanted.entries, found, choice)
        if verdict is not Verdict.SAME and path in shared:
            if path in changed:
                result.held[path] = old.get(path)
                result.shared += [path] * (not is_same(base.manifest.entries.get(path), step.new))
            continue
        if verdict in (Verdict.KEEP, Verdict.CONFLICT) and choice.selects(path):
            is_common = step.old and step.new and is_same(step.old, base.common.get(path))
            if choice.overwrites or is_common:
                verdict = Verdict.TAKE
            elif choice.replaces_older and path not in based and _is_older(step):
                verdict = Verdict.TAKE
                result.unproven.append(path)
        if verdict is Verdict.TAKE and not _make_room(step, steps, wanted, listing):
            verdict = Verdict.CONFLICT
        if verdict is Verdict.TAKE:
            steps[path] = step
        elif verdict is not Verdict.SAME:
            (result.kept if verdict is Verdict.KEEP else result.conflicts).append(path)
    if torn := _find_torn(steps, (*result.kept, *result.conflicts), found, wanted.entries):
        steps = {path: step for path, step in steps.items() if path not in torn}
        result.kept, result.conflicts = [*{*result.kept} - torn], [*{*result.conflicts} | torn]
    _spare_folders(steps, result)
    result.held |= {path: old.get(path) for path in result.conflicts}
    result.steps = [steps[path] for path in sorted(steps)]
    result.unsynced = find_unsynced(result.steps, base)
    # Somebody else writes a shared folder, and the server here must be reloaded all the same.
    unchanged = result.held.keys() - result.shared
    result.changed = [
        Step(path, old.get(path), wanted.entries.get(path))
        for path in sorted(changed)
        if path in covered and path not in unchanged
    ]
    result.emptied = _find_emptied(wanted, (*result.steps, *result.changed))
    return result


def postpone(merged: Merge, paths: Collection[bytes]) -> Merge:
    """Drop the steps of some paths, and those that depend on them. The next sync has them again."""
    if not (left := with_journals(paths, (each.path for each in merged.steps))):
        return merged
    above = {folder for path in left for folder in parents_of(path)}
    held = {
        each.path: each.old
        for each in merged.steps
        if not left.isdisjoint((each.path, *parents_of(each.path)))
        or (each.path in above and not is_folder(each.new))
    }
    return replace(
        merged,
        steps=[each for each in merged.steps if each.path not in held],
        changed=[each for each in merged.changed if each.path not in held],
        unproven=[each for each in merged.unproven if each not in held],
        emptied=[x for x in merged.emptied if not any(is_within(path, x) for path in held)],
        held=merged.held | held,
    )


def _decide_step(
    step: Step, base: Entries, wanted: Entries, found: Entries, choice: Choice
) -> Verdict:
    verdict = decide(base.get(step.path), step.new, step.old)
    if verdict is Verdict.CONFLICT and (
        is_renewal_file(step.path)
        or (archive_of(step.path) in base and is_renewed_later(step.path, wanted, found))
    ):
        return Verdict.TAKE
    is_rewritten = is_renewal_file(step.path) and verdict is Verdict.KEEP and step.old and step.new
    return Verdict.SAME if is_rewritten and not choice.overwrites else verdict


def _is_older(step: Step) -> bool:
    return step.old is not None and step.new is not None and step.old.mtime_ns <= step.new.mtime_ns


def _make_room(step: Step, steps: dict[bytes, Step], wanted: Manifest, listing: Listing) -> bool:
    """Say whether the path's folder will exist. Add steps for missing folders above the roots."""
    folder = parent_of(step.path)
    if step.new is None or not folder:
        return True
    if folder in steps:
        return is_folder(steps[folder].new)
    if found := listing.entries.get(folder) or listing.parents.get(folder):
        return is_folder(found)
    creation = Step(folder, None, wanted.parents.get(folder))
    if creation.new is None or not _make_room(creation, steps, wanted, listing):
        return False
    steps[folder] = creation
    return True


def _spare_folders(steps: dict[bytes, Step], result: Merge) -> None:
    """Drop the steps that would remove a folder in which the node keeps something."""
    staying = (*result.kept, *result.conflicts, *(x.path for x in steps.values() if x.new))
    for folder in {folder for path in staying for folder in parents_of(path)}:
        if (step := steps.get(folder)) and is_folder(step.old) and not is_folder(step.new):
            del steps[folder]
            (result.conflicts if step.new else result.kept).append(folder)
    result.kept.sort()
    result.conflicts.sort()


def _find_emptied(wanted: Manifest, steps: Iterable[Step]) -> list[bytes]:
    gone = [x.path for x in steps if x.new is None and not is_folder(x.old)]
    return [
        root
        for root in wanted.scope.roots
        if any(is_within(path, root) for path in gone)
        and (root not in wanted.entries or is_folder(wanted.entries.get(root)))
        and all(is_folder(each) for _, each in wanted.entries.below(root))
    ]
