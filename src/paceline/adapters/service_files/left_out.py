"""Choose the paths to sync, and find what the service uses beside them.

Half of an application is worse than none: with the link `current` and without the rest of its
release, a standby fails. So in doubt nothing of a path is synced, and the user is asked.
"""

import os
import stat
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain, islice
from posixpath import join, normpath
from typing import NamedTuple

from paceline.adapters.service_files.scanner import resolve_roots
from paceline.adapters.service_files.tree import Tree, name_of
from paceline.model.service.file_paths import why_forbidden
from paceline.model.service.file_state import LeftOut
from paceline.model.service.file_tree import (
    Listing,
    Scope,
    is_within,
    parent_of,
    parents_of,
    path_text,
)
from paceline.ports.file_calls import Declared
from paceline.services.files.scope import Coverage

LEFT_OUT_MAX, TEXT_LENGTH_MAX = 10, 300
"""The state must stay one small message."""
FOLLOWED_MAX = 1000
"""Of the links that lead out of the synced paths, at each scan."""
APPLICATION_LEVELS = 2
"""How far above a document root its application may begin, as for `app/dist/browser`."""
_APPLICATION_FILES = b"""
    composer.json vendor artisan wp-config.php package.json node_modules Gemfile config.ru manage.py
    pyproject.toml requirements.txt mix.exs go.mod Cargo.toml pom.xml .env .git
""".split()


class Roots(NamedTuple):
    """What a node makes of the declared paths. `notes` also name those that cannot be added."""

    roots: tuple[bytes, ...]
    notes: list[str]
    left_out: list[LeftOut]


class _Doubt(NamedTuple):
    links: list[bytes]
    real: bytes
    why: str
    whole: bytes
    """The path with all that seems to belong to it."""
    is_trusted: bool


def choose_roots(tree: Tree, declared: Declared) -> Roots:
    """Return the real paths to sync. Raises OSError."""
    doubts = {x: _find_doubt(tree, x.encode(), x in declared.guessed) for x in declared.paths}
    plain, notes = resolve_roots(tree, (path for path, doubt in doubts.items() if not doubt))
    covered = Coverage(Scope(roots=plain, excludes=declared.excludes))
    roots, withheld, left_out = {*plain}, set[bytes](), list[LeftOut]()
    for path, doubt in ((path, doubt) for path, doubt in doubts.items() if doubt):
        target = _real_path(tree, doubt.links[-1]) if doubt.links else doubt.real
        if doubt.whole in covered or (doubt.is_trusted and target in covered):
            roots.update(x for x in resolve_roots(tree, (path,))[0] if x not in covered)
            continue
        withheld.update(doubt.links[-1:])
        if not any(map(covered.is_excluded, (normpath(path.encode()), doubt.real))):
            left_out.append(_left_out(path.encode(), doubt.why, doubt.whole))
    for used in (x for x in map(str.encode, declared.used) if not _is_empty_folder(tree, x)):
        left_out += _undecided(tree, used, "the server's configuration refers to it", covered)
    notes += (f"{each.path} is left out: {each.why}" for each in left_out[:LEFT_OUT_MAX])
    return Roots(tuple(sorted(roots - withheld)), notes, left_out)


def find_left_out(tree: Tree, chosen: Roots, listing: Listing) -> tuple[LeftOut, ...]:
    """Return the first of all that is left out, with what the scan has found."""
    found = chain(chosen.left_out, _skipped(tree, listing), _link_targets(tree, listing))
    return tuple({each.path: each for each in found}.values())[:LEFT_OUT_MAX]


def _find_doubt(tree: Tree, path: bytes, is_guessed: bool) -> _Doubt | None:
    found, untrusted = tree.resolve(path)
    *links, real = found or tree.resolve(path, follows_all=True)[0] or [b"/"]
    if why_forbidden(real) or not (untrusted or is_guessed):
        return None
    evidence = b"" if stat.S_ISREG(_mode(tree, real)) else _find_application_file(tree, real)
    if not links:
        why = f"it seems to be part of an application, because there is {path_text(evidence)}"
        return _Doubt(links, real, why, parent_of(evidence), True) if evidence else None
    # A link to something beside it, as from `current` to `releases/2`, changes with each release.
    beside = (parent_of(x) for x in reversed(links) if is_within(real, parent_of(x)))
    wholes = (*beside, parent_of(evidence), _real_path(tree, links[-1]), real)
    why = f"it is reached through the link {path_text(untrusted or links[-1])}"
    why += ", which others than root can change" if untrusted else ""
    return _Doubt(links, real, why, next(x for x in wholes if not why_forbidden(x)), not untrusted)


def _find_application_file(tree: Tree, root: bytes) -> bytes:
    folders = (x for x in islice(parents_of(root), APPLICATION_LEVELS) if not why_forbidden(x))
    paths = (folder + b"/" + name for folder in folders for name in _APPLICATION_FILES)
    return next((x for x in paths if not is_within(root, x) and _mode(tree, x)), b"")


def _skipped(tree: Tree, listing: Listing) -> Iterator[LeftOut]:
    """A socket or a device is nothing that another node could lack."""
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
        yield _left_out(path, why, larger.whole if larger else real)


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
