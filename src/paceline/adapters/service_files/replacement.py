"""Change a service's files so that the change can always be taken back.

    back up the old versions -> write the journal -> write the new files under temporary names
    -> rename them -> (the caller tries them) -> remove the journal

Each stage is durable before the next begins. Whoever finds a journal goes back to the old files.
"""

import errno
import hashlib
import os
import stat
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from itertools import chain

from msgspec import Struct
from msgspec.structs import replace

from paceline.adapters.service_files.attributes import set_attributes
from paceline.adapters.service_files.mounts import find_mounts_written
from paceline.adapters.service_files.store import (
    FSYNCS_MAX,
    Backup,
    Flusher,
    State,
    Store,
    write_verified,
)
from paceline.adapters.service_files.tree import (
    FOLDER_FLAGS,
    GONE,
    Tree,
    UnsupportedFileError,
    name_of,
    opened,
    read_chunks,
)
from paceline.adapters.storage.durable_files import sync_folder
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.file_tree import (
    Entry,
    Kind,
    Step,
    is_folder,
    is_same,
    parent_of,
    path_text,
)
from paceline.ports.file_calls import Shelf
from paceline.services.files.scope import TEMPORARY_PREFIX

JOURNAL = "journal"
UNRELOADED = "unreloaded"
"""The journal's name after a rollback, while a server may still use the files that were undone."""
CHANGED_MEANWHILE = "changed-meanwhile"


class Journal(Struct, frozen=True, kw_only=True):
    """A change that has begun. `token` is part of its temporary names."""

    token: str
    steps: list[Step]
    state: State
    """The node's, before the change."""
    backup: int = 0
    mounts: tuple[bytes, ...] | None = None
    """The mount points in which the steps write. None from 0.5.0."""


class Replacement:
    """Changes one service's files. The store must be locked. Raises as `Store` does."""

    def __init__(self, tree: Tree, store: Store) -> None:
        """Work on `tree`, with the contents of `store`."""
        self._tree, self._store = tree, store

    def begin(self, steps: list[Step], state: State) -> None:
        """Make the steps. Afterwards, also after an error, call `commit` or `roll_back`."""
        for entry in (each.new for each in steps if each.new):
            self._tree.accounts.check_known(entry)
        journal = self.write_journal(steps, state, self._back_up(steps))
        self._carry_out(steps, journal.token)

    def write_journal(self, steps: list[Step], state: State, backup: int = 0) -> Journal:
        """Note that these steps may have been made."""
        journal = Journal(
            token=os.urandom(8).hex(),
            steps=steps,
            state=state,
            backup=backup,
            mounts=find_mounts_written(self._tree, steps),
        )
        self._store.save(JOURNAL, journal)
        return journal

    def check_mounts(self, steps: Sequence[Step], mounts: Sequence[bytes], advice: str) -> None:
        """Raise InvalidRequestError if the steps would now write to other file systems."""
        for path in sorted({*mounts} ^ {*find_mounts_written(self._tree, steps)}):
            what = "unmounted" if path in mounts else "mounted"
            message = f"{path_text(path)} was {what} after the sync began; {advice}"
            raise refusal("not-mounted", message)

    def find_outdated(self, steps: Sequence[Step]) -> Iterator[bytes]:
        """Yield the paths that no longer have the old version of their step, or no folder."""
        folders = {b"", *(each.path for each in steps if is_folder(each.new))}
        for step in steps:
            folder = parent_of(step.path)
            has_folder = folder in folders or is_folder(self._tree.find(folder))
            if not (has_folder and self._has_old_version(step)):
                yield step.path

    def commit(self) -> None:
        """Keep the new files."""
        (self._store.folder / JOURNAL).unlink()
        sync_folder(self._store.folder)

    def roll_back(self, *, owes_reload: bool = False) -> bool:
        """Go back to the old files, if there is a journal; say whether there was one.

        A file that somebody has changed since stays. This can be interrupted and repeated.
        With `owes_reload`, it leaves `UNRELOADED` for whoever reloads the server.
        """
        if not (self._store.folder / JOURNAL).exists():
            return False
        if journal := self._store.load(JOURNAL, Journal):
            if journal.mounts is not None:
                advice = f"undo that, or keep the files as they are: rm {self._store.folder}/"
                self.check_mounts(journal.steps, journal.mounts, advice + JOURNAL)
            for step in journal.steps:
                with _unless_gone(), self._tree.folder(parent_of(step.path)) as folder:
                    os.unlink(_temporary_name(step.path, journal.token), dir_fd=folder)
            self._carry_out(list(self._reversed(journal.steps)), journal.token)
            if self._store.state() != journal.state:  # The disk may be full.
                self._store.save("state", journal.state)
        if owes_reload:  # Renaming needs no room on the disk.
            (self._store.folder / JOURNAL).replace(self._store.folder / UNRELOADED)
            sync_folder(self._store.folder)
        else:
            self.commit()
        if journal and journal.backup and all(map(self._has_old_version, journal.steps)):
            (self._store.folder / f"backup/{journal.backup}").unlink(missing_ok=True)
        return True

    def keep_contents(self, files: Iterable[tuple[bytes, Entry]]) -> list[bytes]:
        """Copy these versions to the store, durably. Return the paths that no longer have them."""
        lacking = []
        with Flusher() as flusher:
            for path, entry in files:
                if entry.kind is Kind.FILE and not self._keep(path, entry, flusher):
                    lacking.append(path)
        sync_folder(self._store.folder / Shelf.CONTENT)
        return lacking

    def _keep(self, path: bytes, entry: Entry, flusher: Flusher) -> bool:
        if self._store.secure(entry, flusher):
            return True
        with _unless_gone(), self._tree.file(path) as file:
            return self._store.copy_in(entry, file, flusher)
        return False

    def _back_up(self, steps: Sequence[Step]) -> int:
        entries = {each.path: each.old for each in steps if each.old}
        if not entries:
            return 0
        for path in self.keep_contents(entries.items()):
            raise _changed_meanwhile(path)
        number = max(self._store.backup_numbers(), default=0) + 1
        backup = Backup(time_ms=time.time_ns() // 1_000_000, entries=entries)
        self._store.save(f"backup/{number}", backup)
        return number

    def _has_old_version(self, step: Step) -> bool:
        with _unless_gone():
            return is_same(self._tree.find(step.path), step.old)
        return False

    def _reversed(self, steps: Sequence[Step]) -> Iterator[Step]:
        """Yield the steps from what is there now to the old versions."""
        folders, ours = {b""}, {each.path: each.new for each in steps}
        for step in steps:
            with _unless_gone():
                found, folder = self._tree.find(step.path), parent_of(step.path)
                if is_same(found, step.old) or not _is_result(found, step):
                    continue
                needs_room = step.old and is_folder(found) and not is_folder(step.old)
                if needs_room and self._has_other_files(step.path, ours):
                    continue
                if folder in folders or is_folder(self._tree.find(folder)):
                    folders.update([step.path] * is_folder(step.old))
                    yield Step(step.path, found, step.old)

    def _has_other_files(self, path: bytes, ours: Mapping[bytes, Entry | None]) -> bool:
        with self._tree.folder(path) as folder:
            inner = [path + b"/" + os.fsencode(name) for name in os.listdir(folder)]
        return any(
            not is_same(self._tree.find(each), ours.get(each))
            or (is_folder(ours.get(each)) and self._has_other_files(each, ours))
            for each in inner
        )

    def _carry_out(self, steps: Sequence[Step], token: str) -> None:
        stamps: dict[bytes, tuple[int, int] | None] = {}
        with Flusher() as flusher:
            for step in steps:
                with self._in_folder_of(step.path) as folder:
                    stamps[step.path] = self._check_unchanged(folder, step)
                    self._stage(folder, step, token, flusher)
        # Only names change from here on, so that old and new files are mixed only briefly.
        for step in reversed(steps):
            if not is_folder(step.new):
                with self._in_folder_of(step.path) as folder:
                    _switch(folder, step, token, stamps[step.path])
        self._flush(folders={parent_of(each.path) for each in steps})

    def flush_found(self, paths: Sequence[bytes], roots: Sequence[bytes] = ()) -> None:
        """Make changes durable that somebody else has made. Their loss would look like an edit.

        For many paths, their whole file systems are flushed, and those of `roots`.
        """
        if len(paths) > FSYNCS_MAX:
            self._flush(folders={*roots, *map(parent_of, (*paths, *roots))}, fsyncs_max=0)
        else:
            self._flush(files=paths, folders={*paths, *map(parent_of, paths)})

    def _flush(
        self, *, folders: Iterable[bytes], files: Iterable[bytes] = (), fsyncs_max: int = FSYNCS_MAX
    ) -> None:
        places = chain(map(self._tree.file, files), map(self._tree.folder, sorted(folders)))
        with Flusher(fsyncs_max) as flusher:
            for place in places:
                with _unless_gone(), place as descriptor:
                    # Some read-only file systems have no fsync.
                    if not os.fstatvfs(descriptor).f_flag & os.ST_RDONLY:
                        flusher.add(descriptor)

    @contextmanager
    def _in_folder_of(self, path: bytes) -> Iterator[int]:
        try:
            with self._tree.folder(parent_of(path)) as folder:
                yield folder
        except OSError as error:
            if error.errno in GONE:
                raise _changed_meanwhile(path) from error
            message = f"cannot write {path_text(path)}: {error.strerror}"
            raise refusal("file-not-written", message) from error

    def _check_unchanged(self, folder: int, step: Step) -> tuple[int, int] | None:
        name = name_of(step.path)
        stamp = _stamp_of(folder, name)
        if not is_same(stamp and self._tree.read_entry(folder, name), step.old):
            raise _changed_meanwhile(step.path)
        return stamp

    def _stage(self, folder: int, step: Step, token: str, flusher: Flusher) -> None:
        if (new := step.new) is None:
            return
        name, flags = _temporary_name(step.path, token), os.O_WRONLY | os.O_CREAT | os.O_EXCL
        if new.kind is Kind.FOLDER:
            name, flags = name_of(step.path), FOLDER_FLAGS
            if not is_folder(step.old):
                if step.old:
                    os.unlink(name, dir_fd=folder)
                os.mkdir(name, 0o700, dir_fd=folder)
        elif new.kind is Kind.LINK:
            flags = os.O_PATH | os.O_NOFOLLOW
            os.symlink(new.content, name, dir_fd=folder)
        with opened(name, flags, folder) as file:
            if new.kind is Kind.FILE:
                self._fill(file, step.path, new)
            elif new.kind is Kind.LINK and not stat.S_ISLNK(os.fstat(file).st_mode):
                raise _changed_meanwhile(step.path)
            set_attributes(file, new, self._tree.accounts)
            flusher.add(folder if new.kind is Kind.LINK else file)

    def _fill(self, file: int, path: bytes, entry: Entry) -> None:
        kept = self._store.path_of(Shelf.CONTENT, entry.content.hex())
        with suppress(FileNotFoundError), opened(kept, os.O_RDONLY) as source:
            if write_verified(file, read_chunks(source), entry.content):
                return
            kept.unlink()
        message = f"the copy of {path_text(path)} in {self._store.folder} is missing or damaged"
        raise refusal("content-missing", message)


def _switch(folder: int, step: Step, token: str, stamp: tuple[int, int] | None) -> None:
    name, temporary = name_of(step.path), _temporary_name(step.path, token)
    if is_folder(step.old):
        try:
            os.rmdir(name, dir_fd=folder)
        except OSError as error:
            # A folder stays if it has files that are excluded, or that somebody has just added.
            if error.errno != errno.ENOTEMPTY or step.new:
                raise
    elif _stamp_of(folder, name) != stamp:
        raise _changed_meanwhile(step.path)
    elif step.new is None:
        os.unlink(name, dir_fd=folder)
    if step.new:
        os.rename(temporary, name, src_dir_fd=folder, dst_dir_fd=folder)


def _stamp_of(folder: int, name: bytes) -> tuple[int, int] | None:
    """Not the ctime: replacing one name of a file with hard links changes that of the others."""
    with suppress(FileNotFoundError):
        status = os.lstat(name, dir_fd=folder)
        return status.st_ino, status.st_mtime_ns
    return None


def _is_result(found: Entry | None, step: Step) -> bool:
    """Say whether a step can have left this, also if it was interrupted."""
    if found is None:
        return step.new is None or is_folder(step.old) != is_folder(step.new)
    if found.kind is Kind.FOLDER:  # It may have only some of its attributes.
        return is_folder(step.new) or is_folder(step.old)
    # SELinux gives a label to a file that came without one.
    return step.new is not None and is_same(replace(found, label=step.new.label), step.new)


def _temporary_name(path: bytes, token: str) -> bytes:
    """Nobody can guess it, so a web server does not hand it out as a file of an unknown type."""
    return (TEMPORARY_PREFIX + hashlib.sha256(token.encode() + path).hexdigest()[:32]).encode()


def _changed_meanwhile(path: bytes) -> InvalidRequestError:
    return refusal(CHANGED_MEANWHILE, f"{path_text(path)} was changed during the sync")


@contextmanager
def _unless_gone() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        if error.errno not in GONE and not isinstance(error, UnsupportedFileError):
            raise
