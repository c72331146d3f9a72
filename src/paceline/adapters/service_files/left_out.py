"""Choose the paths to sync, and find what the service uses beside them.

Half of a release is worse than none: with the link `current` and without the rest of its folder, a
standby fails. So nothing of such a path is synced, and the user is asked. Any other root is synced,
and the rest of an application around it is compared (`fingerprints`).
"""

import os
import re
import stat
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import chain, islice
from posixpath import join, normpath
from typing import NamedTuple

from msgspec.structs import replace

from paceline.adapters.service_files.earlier_syncs import EarlierSyncs
from paceline.adapters.service_files.scanner import resolve_roots
from paceline.adapters.service_files.tree import Tree, name_of, read_chunks
from paceline.model.service.file_paths import holds_own_files, is_of_the_node, why_forbidden
from paceline.model.service.file_state import LEFT_OUT_MAX, LeftOut
from paceline.model.service.file_tree import (
    Listing,
    Scope,
    is_within,
    parent_of,
    parents_of,
    path_text,
)
from paceline.ports.file_calls import GIT, Declared
from paceline.services.files.layouts import (
    PROGRAM_SUFFIXES,
    SCRATCH_FILES,
    SCRATCH_FOLDERS,
    may_be_application_of,
)
from paceline.services.files.scope import Coverage, excluder

TEXT_LENGTH_MAX = 300
"""The state must stay one small message."""
FOLLOWED_MAX = 1000
"""Of the links that lead out of the synced paths, at each scan."""
APPLICATION_LEVELS = 2
"""How far above a document root its application may begin, as for `app/dist/browser`."""
_APPLICATION_FILES = b"""
    composer.json vendor artisan wp-config.php package.json node_modules Gemfile config.ru manage.py
    pyproject.toml requirements.txt mix.exs go.mod Cargo.toml pom.xml .env .git
""".split()
_NO_RELEASES = (b"", b"/var")
"""A link in these folders, such as `/srv` or `/var/www`, leads to a disk and not to a release."""
_NEIGHBOUR = re.compile(rb"""(?:["']/?\.\./|dirname\(__DIR__\)\s*\.\s*["']/)(\w[\w.-]*)""")
"""How PHP names something beside the program's folder."""


class Roots(NamedTuple):
    """What a node makes of the declared paths. `notes` also name those that cannot be added."""

    scope: Scope
    notes: list[str]
    left_out: list[LeftOut]


class _Doubt(NamedTuple):
    links: list[bytes]
    real: bytes
    why: str
    whole: bytes
    """The path with all that seems to belong to it."""
    is_trusted: bool = True
    is_release: bool = False
    """A link that may lead to another folder after each deployment."""


def choose_roots(tree: Tree, declared: Declared, earlier: EarlierSyncs) -> Roots:
    """Return the real paths to sync. Raises OSError."""
    keeps_git = declared.may_keep_git and earlier.has_git()
    excludes = tuple(each for each in declared.excludes if not (keeps_git and each == GIT))
    found = {x: _find_doubt(tree, x.encode(), x in declared.guessed) for x in declared.paths}
    is_excluded = Coverage(Scope(excludes=excludes)).is_excluded
    excluded = {
        path
        for path, x in found.items()
        if x and any(map(is_excluded, (normpath(path.encode()), x.real)))
    }
    doubts = {
        path: x
        for path, x in found.items()
        if x and (path in excluded or not _is_synced(tree, path, x, earlier))
    }
    plain, notes = resolve_roots(tree, (path for path in declared.paths if path not in doubts))
    accepted = [x for x in declared.paths if is_excluded(x.encode()) or _is_settled(x, declared)]
    notes = [x for x in notes if not x.startswith(tuple(f"{path} is " for path in accepted))]
    covered = Coverage(Scope(roots=plain, excludes=excludes))
    roots, links, left_out = {*plain}, set[bytes](), list[LeftOut]()
    for path, doubt in doubts.items():
        target = _real_path(tree, doubt.links[-1]) if doubt.links else doubt.real
        if doubt.whole in covered or (doubt.is_trusted and target in covered):
            roots.update(x for x in resolve_roots(tree, (path,))[0] if x not in covered)
            continue
        links.update(doubt.links[-1:])
        if path not in excluded:
            left_out.append(_left_out(path.encode(), doubt.why, doubt.whole))
    for used in (x for x in map(str.encode, declared.used) if not _is_empty_folder(tree, x)):
        left_out += _undecided(tree, used, "the server's configuration refers to it", covered)
    for root in (each.encode() for each in declared.guessed if each not in doubts):
        left_out += _rest_of_application(tree, root, covered)
    notes += (f"{each.path} is left out: {each.why}" for each in _named(left_out))
    roots -= links
    roots.update(earlier.find_bind_mounts(tree, Scope(roots=tuple(roots), excludes=excludes)))
    withheld = tuple(
        x.encode() for x, y in doubts.items() if earlier.has_withheld(x.encode(), y.real)
    )
    scope = Scope(roots=tuple(sorted(roots)), excludes=excludes, withheld=withheld)
    return Roots(scope, notes, left_out)


def _is_settled(path: str, declared: Declared) -> bool:
    """Say whether a path that no sync may copy has nothing that another node could miss.

    In a folder as wide as `/opt`, the user says which parts the site needs.
    """
    if not why_forbidden(plain := normpath(path.encode())):
        return False
    top = plain.rstrip(b"/")
    added = (x for x in declared.paths if x not in declared.guessed and not x.startswith("/etc/"))
    is_wide = holds_own_files(top) and not is_of_the_node(top)
    return not is_wide or any(is_within(each.encode(), top) for each in added)


def _is_synced(tree: Tree, path: str, doubt: _Doubt, earlier: EarlierSyncs) -> bool:
    """A root that has been synced stays synced, until its link leads to a part of a new release."""
    if not doubt.is_trusted:
        return False
    if earlier.has_root(doubt.real):
        return True
    if not doubt.is_release:
        return not earlier.has_withheld(path.encode(), doubt.real)
    is_whole = all(_real_path(tree, each) == doubt.real for each in doubt.links[-1:])
    is_known = all(map(earlier.has_root, doubt.links))
    return is_known and is_whole and not _find_application_file(tree, doubt.real)


def _rest_of_application(tree: Tree, root: bytes, covered: Coverage) -> Iterator[LeftOut]:
    """Yield the application around a synced root, and what its `index.php` loads beside it."""
    real = _real_path(tree, root)
    if real not in covered or not stat.S_ISDIR(_mode(tree, real)):
        return
    synced = path_text(root)[:TEXT_LENGTH_MAX]
    if not (evidence := _find_application_file(tree, real)):
        if whole := _guess_application(tree, real, covered):
            guess = _left_out(whole, "a document root is in it", whole)
            yield replace(guess, synced=synced, is_guess=True)
        program = real + b"/index.php"
        for name in _find_neighbours(tree, program):
            why = f"{path_text(program)} refers to it"
            yield from _undecided(tree, parent_of(real) + b"/" + name, why, covered)
    elif (whole := parent_of(evidence)) not in covered:
        why = f"it has {path_text(name_of(evidence))}, and only {path_text(real)} is synced"
        yield replace(_left_out(whole, why, whole), synced=synced)


def _guess_application(tree: Tree, path: bytes, covered: Coverage) -> bytes:
    """Return the nearest folder around a path that has more than is synced, or nothing."""
    is_scratch = excluder((*SCRATCH_FILES, *map(os.fsdecode, SCRATCH_FOLDERS)))
    for _ in range(APPLICATION_LEVELS):
        if not may_be_application_of(path, is_folder=stat.S_ISDIR(_mode(tree, path))):
            break
        inner, path = path, parent_of(path)
        others = [x for x in _paths_in(tree, path) if x != inner and not is_scratch(x)]
        if others or path in covered:
            return b"" if all(x in covered or covered.is_excluded(x) for x in others) else path
    return b""


def _has_program(tree: Tree, path: bytes) -> bool:
    """Say whether a path is a program, or a folder with one."""
    return any(
        stat.S_ISREG(mode := _mode(tree, each))
        and (bool(mode & stat.S_IXUSR) or os.fsdecode(each).endswith(PROGRAM_SUFFIXES))
        for each in (path, *_paths_in(tree, path))
    )


def _paths_in(tree: Tree, path: bytes) -> list[bytes]:
    """Return the first paths in a folder."""
    with suppress(OSError), tree.folder(path) as folder, os.scandir(folder) as names:
        return [path + b"/" + os.fsencode(each.name) for each in islice(names, FOLLOWED_MAX)]
    return []


def _find_neighbours(tree: Tree, program: bytes) -> list[bytes]:
    with suppress(OSError), tree.file(program) as file:
        return sorted({*_NEIGHBOUR.findall(next(read_chunks(file), b""))})[:LEFT_OUT_MAX]
    return []


def find_left_out(tree: Tree, chosen: Roots, listing: Listing) -> tuple[LeftOut, ...]:
    """Return the first of all that is left out, with what the scan has found."""
    found = chain(chosen.left_out, _skipped(tree, listing), _link_targets(tree, listing))
    guesses = (each for each in chosen.left_out if each.is_guess)
    return tuple({each.path: each for each in (*guesses, *_named(found))}.values())


def _named(found: Iterable[LeftOut]) -> list[LeftOut]:
    return [*{each.path: each for each in found if not each.is_guess}.values()][:LEFT_OUT_MAX]


def find_extent(tree: Tree, left_out: LeftOut) -> bytes:
    """Return the real path of all that belongs to a part: its release, or its application."""
    links = tree.resolve(left_out.path.encode(), follows_all=True)[0][:-1]
    return _real_path(tree, links[-1] if links else (left_out.addition or left_out.path).encode())


def _find_doubt(tree: Tree, path: bytes, is_guessed: bool) -> _Doubt | None:
    found, untrusted = tree.resolve(path)
    *links, real = found or tree.resolve(path, follows_all=True)[0] or [b"/"]
    if why_forbidden(real) or not (untrusted or is_guessed):
        return None
    evidence = b"" if stat.S_ISREG(_mode(tree, real)) else _find_application_file(tree, real)
    if not links:
        why = f"it seems to be part of an application, because there is {path_text(evidence)}"
        return _Doubt(links, real, why, parent_of(evidence)) if evidence else None
    # A link to something beside it, as from `current` to `releases/2`, changes with each release.
    beside = [parent_of(x) for x in reversed(links) if is_within(real, parent_of(x))]
    wholes = (*beside, parent_of(evidence), _real_path(tree, links[-1]), real)
    why = f"it is reached through the link {path_text(untrusted or links[-1])}"
    why += ", which others than root can change" if untrusted else ""
    whole = next(each for each in wholes if not why_forbidden(each))
    is_release = bool(evidence) or any(each not in _NO_RELEASES for each in beside)
    return _Doubt(links, real, why, whole, is_trusted=not untrusted, is_release=is_release)


def _find_application_file(tree: Tree, root: bytes) -> bytes:
    folders = (x for x in islice(parents_of(root), APPLICATION_LEVELS) if not why_forbidden(x))
    paths = (folder + b"/" + name for folder in folders for name in _APPLICATION_FILES)
    return next((x for x in paths if not is_within(root, x) and _mode(tree, x)), b"")


def _skipped(tree: Tree, listing: Listing) -> Iterator[LeftOut]:
    """A socket or a device cannot be compared, and has only a note."""
    for path in listing.scope.skipped[:FOLLOWED_MAX]:
        if stat.S_ISDIR(mode := _mode(tree, path)):
            yield _left_out(path, "it is a mount point", path)
        elif stat.S_ISREG(mode):
            yield _left_out(path, "it is mounted there, or a hard link to another user's file", b"")


def _link_targets(tree: Tree, listing: Listing) -> Iterator[LeftOut]:
    covered = Coverage(listing.scope)
    for link, target in islice(_leading_out(listing, covered), FOLLOWED_MAX):
        # Such as RHEL's /etc/httpd/state. The configuration names what it reads in a folder.
        is_layout = is_within(link, b"/etc") or link in listing.scope.roots
        if not (is_layout and stat.S_ISDIR(_mode(tree, _real_path(tree, target)))):
            yield from _undecided(tree, target, f"the link {path_text(link)} leads there", covered)


def _leading_out(listing: Listing, covered: Coverage) -> Iterator[tuple[bytes, bytes]]:
    for link, text in listing.entries.links():
        target = normpath(join(parent_of(link) or b"/", text))
        if not (_is_packaged(link) or target in covered):
            yield link, target


def _undecided(tree: Tree, path: bytes, why: str, covered: Coverage) -> Iterator[LeftOut]:
    """Yield a file or folder that the user could add, and has neither added nor excluded."""
    if covered.is_excluded(path):
        return
    real = _real_path(tree, path)
    if why_forbidden(real) or _is_packaged(real) or real in covered or covered.is_excluded(real):
        return
    if stat.S_IFMT(_mode(tree, real)) in (stat.S_IFREG, stat.S_IFDIR):
        larger = _find_doubt(tree, path, is_guessed=True)
        guess = _guess_application(tree, real, covered) if _has_program(tree, real) else b""
        yield _left_out(path, why, larger.whole if larger else guess or real)


def _is_empty_folder(tree: Tree, path: bytes) -> bool:
    """RHEL's default configuration names an empty /var/www/cgi-bin."""
    with suppress(OSError), tree.folder(path) as folder, os.scandir(folder) as names:
        return next(names, None) is None
    return False


def _is_packaged(path: bytes) -> bool:
    return is_within(path, b"/usr") and not is_within(path, b"/usr/local")


def _real_path(tree: Tree, path: bytes) -> bytes:
    """A link that leads nowhere gives `/`, which is never synced."""
    with suppress(OSError):
        if found := tree.resolve(path, follows_all=True)[0]:
            return found[-1]
    return b"/"


def _mode(tree: Tree, path: bytes) -> int:
    with suppress(OSError), tree.folder(parent_of(path)) as folder:
        return os.lstat(name_of(path), dir_fd=folder).st_mode
    return 0


def _left_out(path: bytes, why: str, addition: bytes) -> LeftOut:
    name, added = (path_text(each)[:TEXT_LENGTH_MAX] for each in (path, addition))
    return LeftOut(path=name, why=why[:TEXT_LENGTH_MAX], addition=added)
