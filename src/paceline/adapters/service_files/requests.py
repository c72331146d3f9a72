"""Answer the requests of `ports.file_calls` on this node."""

import hashlib
import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import assert_never

from msgspec.structs import replace

from paceline.adapters.service_files import planning, sharing
from paceline.adapters.service_files.application import find_changed
from paceline.adapters.service_files.assessment import (
    assess_difference,
    check_unshared,
    find_harm_now,
    find_packages,
    refuse_harm,
)
from paceline.adapters.service_files.common_files import forget_common, note_common
from paceline.adapters.service_files.earlier_syncs import EarlierSyncs
from paceline.adapters.service_files.fingerprints import find_fingerprints
from paceline.adapters.service_files.left_out import choose_roots, find_left_out
from paceline.adapters.service_files.mounts import read_mount_table
from paceline.adapters.service_files.replacement import (
    CHANGED_MEANWHILE,
    JOURNAL,
    UNRELOADED,
    Replacement,
)
from paceline.adapters.service_files.scanner import resolve_roots
from paceline.adapters.service_files.store import (
    BUSY,
    KEPT_BYTES_MAX,
    Applied,
    State,
    Store,
)
from paceline.adapters.service_files.summary import (
    UNFLUSHED,
    describe_skipped,
    forget_summary,
    summarize,
    update_listing,
)
from paceline.adapters.service_files.tree import Tree, opened
from paceline.adapters.service_files.trial import Trial
from paceline.adapters.storage.durable_files import sync_folder
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.file_paths import holds_own_files
from paceline.model.service.file_state import FileState
from paceline.model.service.file_tree import Step, is_same, is_within, parents_of, path_text
from paceline.ports import file_calls as calls
from paceline.ports.file_calls import Activation, FilesHandled, Piece, Shelf
from paceline.ports.host_calls import HostSystem
from paceline.services.files.merge import Choice, Merge, find_unsynced
from paceline.services.files.scope import Regions

LOCK_S_MAX = 30.0
"""Longer than an examination holds the lock."""
NOTE_LOCK_S_MAX = 2.0
"""An examination must not wait for a sync. The next one repeats its note."""
KEPT_FILES_MAX = 10_000
"""Of one generation, for nodes that are away. Copying more would slow down a first sync."""
KEPT_FILES_FEW = 100
"""The same, while no node is away."""
ATTEMPTS_MAX = 4
"""Of applying a plan. Each skips the content that has changed under the one before."""
_WITHOUT_LOCK = (calls.Read, calls.Preview, calls.ListMounts, calls.Assess, calls.Fingerprint)
_Observation = (
    calls.ListMounts | calls.PlaceMarkers | calls.RemoveMarkers | calls.Assess | calls.Fingerprint
)


class LocalServiceFiles:
    """The `ServiceFiles` of this node."""

    def __init__(self, state: Path, system: HostSystem, root: Path = Path("/")) -> None:
        """Keep records below `state`, and find the services' files below `root`."""
        self._state, self._system, self._root = state, system, root

    def handle(self, call: calls.HandleFiles) -> FilesHandled:
        """Do what is asked. Raises InvalidRequestError."""
        store, request = Store(self._state, call.service), call.request
        service = _Service(Tree(self._root), store, self._system)
        is_periodic = isinstance(request, calls.Examine) and request.is_periodic
        try:
            if isinstance(request, _WITHOUT_LOCK):
                return service.handle(request)
            if isinstance(request, calls.Examine) and store.is_recovering():
                return FilesHandled(state=FileState(), is_interrupted=True)
            wait_s = NOTE_LOCK_S_MAX if isinstance(request, calls.NoteCommon) else LOCK_S_MAX
            with store.locked(0 if is_periodic else wait_s):
                return service.handle(request)
        except InvalidRequestError as error:
            if is_periodic and error.reports[0].code == BUSY:
                return FilesHandled()
            raise
        except OSError as error:
            where = f"{path_text(os.fsencode(error.filename))}: " if error.filename else ""
            raise refusal("file-not-written", f"{where}{error.strerror}") from error


class _Service:
    """One request about one service."""

    def __init__(self, tree: Tree, store: Store, system: HostSystem) -> None:
        self._tree, self._store, self._system = tree, store, system
        self._replacement = Replacement(tree, store)
        self._state = store.state

    def handle(self, request: calls.FileRequest) -> FilesHandled:
        match request:
            case calls.Examine():
                summary = summarize(self._tree, self._store, self._state(), request)
                return replace(self._standing(), state=summary.state)
            case calls.Scan():
                return self._scan(request.declared)
            case calls.Preview():
                scope, _, left_out = choose_roots(self._tree, request.declared, EarlierSyncs())
                roots = tuple(map(path_text, scope.roots))
                return FilesHandled(state=FileState(roots=roots, left_out=tuple(left_out)))
            case calls.Recover():
                self._roll_back(Trial(self._system, request.activation, is_content=False))
                return self._standing()
            case calls.Read():
                if sum(each.length for each in request.pieces) > calls.BATCH_BYTES_MAX:
                    raise refusal("too-large", "too many bytes were asked for at once")
                return FilesHandled(
                    contents=tuple(self._read(request.shelf, x) for x in request.pieces)
                )
            case calls.Write():
                return self._write(request)
            case calls.FindPackages():
                return find_packages(self._tree, self._store, self._system, request)
            case calls.FindNeeded():
                plan = planning.get_plan(self._store, request.plan)
                if request.missing:
                    return planning.plan_without(self._store, plan, {*request.missing})
                return planning.find_needed(self._store, plan)
            case _ if isinstance(request, _Observation):
                return self._observe(request)
            case calls.NoteCommon():
                note_common(self._store, request)
                return FilesHandled()
            case calls.ListBackups():
                return self._list_backups()
            case _:
                if self._standing().is_interrupted:
                    raise refusal(BUSY, "an interrupted sync has not been rolled back there yet")
                return self._change(request)

    def _observe(self, request: _Observation) -> FilesHandled:
        tree, store = self._tree, self._store
        match request:
            case calls.ListMounts():
                mounts = read_mount_table(tree).values()
                return FilesHandled(mounts=tuple(x for x in mounts if not holds_own_files(x)))
            case calls.PlaceMarkers():
                return FilesHandled(markers=tuple(sharing.place_markers(tree, store, request)))
            case calls.RemoveMarkers():
                if is_new := sharing.remove_markers(tree, store, request):
                    forget_summary(store)
                return FilesHandled(has_learned=is_new)
            case calls.Assess():
                return assess_difference(tree, store, self._system, request)
            case calls.Fingerprint():
                return FilesHandled(fingerprints=find_fingerprints(tree, store, request))
            case _:
                assert_never(request)

    def _change(
        self,
        request: calls.Propose
        | calls.Prepare
        | calls.Apply
        | calls.Undo
        | calls.Adopt
        | calls.Reload
        | calls.Restore,
    ) -> FilesHandled:
        match request:
            case calls.Propose():
                if failure := Trial(self._system, request.activation, is_content=False).test():
                    return FilesHandled(failure=failure)
                return planning.plan_as_source(self._tree, self._store, self._state(), request)
            case calls.Prepare():
                return planning.plan_as_target(self._tree, self._store, self._state(), request)
            case calls.Apply():
                return self._apply(request)
            case calls.Undo():
                return self._undo(request)
            case calls.Adopt():
                return self._adopt(request)
            case calls.Reload():
                trial = Trial(self._system, request.activation, is_content=False)
                return FilesHandled(failure=trial.run(), is_reloaded=trial.is_reloaded)
            case calls.Restore():
                return self._restore(request)
            case _:
                assert_never(request)

    def _standing(self) -> FilesHandled:
        state = self._state()
        return FilesHandled(
            generation=state.generation,
            rejected=state.rejected,
            is_interrupted=any((self._store.folder / x).exists() for x in (JOURNAL, UNRELOADED)),
            has_protection=True,
        )

    def _scan(self, declared: calls.Declared) -> FilesHandled:
        if (standing := self._standing()).is_interrupted:  # Recovery must not need a free disk.
            return replace(standing, is_complete=True)
        scope, notes, _ = chosen = choose_roots(self._tree, declared, EarlierSyncs(self._store))
        found, _ = update_listing(self._tree, self._store, scope)
        if found.is_complete and (unflushed := self._store.load(UNFLUSHED, list[bytes])):
            self._replacement.flush_found(unflushed, scope.roots)
            (self._store.folder / UNFLUSHED).unlink()
        mounts, shared = found.listing.mounts, sharing.find_shared(self._tree, self._store)
        return replace(
            standing,
            mounts=(*(x for x in mounts if not holds_own_files(x)), *shared.meeting(scope)),
            missing_mounts=tuple(x for x in self._state().mounts if x not in mounts),
            state=FileState(
                count=found.listing.entries.count,
                notes=(*notes, *describe_skipped(found.listing)),
                left_out=find_left_out(self._tree, chosen, found.listing),
            ),
            is_complete=found.is_complete,
        )

    def _write(self, request: calls.Write) -> FilesHandled:
        write = self._store.write_piece
        try:
            wrong = tuple(x for x, got in request.pieces if not write(request.shelf, x, got))
        except OSError:
            self._prune_after_failure()  # A part of the files would only keep the disk full.
            raise
        return FilesHandled(needed=wrong)

    def _read(self, shelf: Shelf, piece: Piece) -> bytes | None:
        """The receiver verifies what it gets, so the service's own file serves while unchanged."""
        places = [opened(self._store.path_of(shelf, piece.digest), os.O_RDONLY)]
        if piece.path.startswith(b"/") and b"\0" not in piece.path:
            places.append(self._tree.file(piece.path))
        for place in places:
            with suppress(OSError), place as file:
                if shelf is Shelf.LISTING:
                    return os.pread(file, piece.length, piece.offset)
                if os.fstat(file).st_size == piece.size:
                    content = os.pread(file, piece.length, piece.offset)
                    is_part = piece.length < piece.size
                    if is_part or hashlib.sha256(content).hexdigest() == piece.digest:
                        return content
        return None

    def _trial(self, activation: Activation, steps: Sequence[Step]) -> Trial:
        roots, _ = resolve_roots(self._tree, activation.content)
        is_content = all(any(is_within(each.path, root) for root in roots) for each in steps)
        return Trial(self._system, activation, is_content=is_content)

    def _apply(self, request: calls.Apply) -> FilesHandled:
        plan = planning.get_plan(self._store, request.plan)
        if self._state() != plan.state:
            raise refusal(calls.OVERTAKEN, "another sync has changed its files meanwhile")
        try:
            # A transfer or a question can take long, and the service may have moved here meanwhile.
            steps, usage = plan.merge.steps, plan.usage or calls.Usage()
            self._replacement.check_mounts(steps, plan.mounts_written, "repeat it")
            check_unshared(self._tree, self._store, steps)
            harm = find_harm_now(self._tree, self._store, usage, plan.merge, request)
            refuse_harm(harm.keys() - (plan.harm if request.has_consent else ()))
            return self._apply_skipping(plan, request)
        except (OSError, InvalidRequestError):
            self._prune_after_failure()
            raise

    def _apply_skipping(self, plan: planning.Plan, request: calls.Apply) -> FilesHandled:
        for _ in range(ATTEMPTS_MAX - 1):
            try:
                return self._apply_once(plan, request)
            except InvalidRequestError as error:
                if error.reports[0].code != CHANGED_MEANWHILE or self._standing().is_interrupted:
                    raise
                steps = plan.merge.steps
                written = find_changed(self._tree, ((x.path, x.old) for x in steps))
                found = {*written, *self._replacement.find_outdated(steps)}
                plan = plan.skipping(found)
                if not (found and all(map(plan.can_skip, plan.changing))):
                    raise
        return self._apply_once(plan, request)

    def _apply_once(self, plan: planning.Plan, request: calls.Apply) -> FilesHandled:
        state, merged, activation = plan.state, plan.merge, request.activation
        # Until the generation is current, only what was written here becomes the node's base.
        # The source's own changes stay changes, so that a failed sync cannot lose them.
        after = replace(
            state,
            serial=state.serial + 1,
            held=state.held | {each.path: each.new for each in merged.steps},
            applied=Applied(
                plan=request.plan, digest=plan.digest, held=merged.held, mounts=plan.mounts
            ),
            rejected="",
            configuration=plan.configuration,
        )
        trial = self._trial(activation, (*merged.steps, *merged.changed))
        configuration = Regions(plan.configuration)
        keeps = self._find_configuration_to_keep(plan)[:KEPT_FILES_MAX]
        content = [each for each in merged.changed if each.path not in configuration]
        keeps += content[: KEPT_FILES_FEW if request.is_for_all else KEPT_FILES_MAX]
        written = {each.path for each in merged.steps}
        self._replacement.flush_found([x.path for x in merged.changed if x.path not in written])
        failure = self._replace(merged.steps, trial, after, keeps=keeps)
        if failure:
            self._store.save("state", replace(state, serial=state.serial + 1, rejected=plan.digest))
            self._prune_after_failure()
        if trial.has_failed_test and merged.steps and (earlier := trial.test()):
            # That says nothing about the new files, and must not keep them from the other nodes.
            raise refusal(calls.BROKEN_BEFORE, f"also with its old files, {earlier}")
        done = planning.describe_steps(merged.steps, {})
        done = replace(done, id=request.plan, changing=planning.names_of(plan.changing))
        return FilesHandled(
            planned=done,
            failure=failure,
            old_failure="" if failure else trial.ask_broken(),
            is_reloaded=trial.is_reloaded,
        )

    def _find_configuration_to_keep(self, plan: planning.Plan) -> list[Step]:
        """The store has what is unchanged, unless that was content, or was synced by 0.5.0."""
        configuration = Regions(plan.configuration)
        is_new = plan.configuration != plan.state.configuration
        if is_new and (manifest := self._store.find_manifest(plan.digest)):
            return [Step(path, None, x) for path, x in configuration.files_of(manifest.entries)]
        return [each for each in plan.merge.changed if each.path in configuration]

    def _replace(
        self, steps: list[Step], trial: Trial, after: State, keeps: Sequence[Step] = ()
    ) -> str:
        """Make steps, and try the result. Return what has failed; the old files are then back."""
        forget_summary(self._store)
        trial.ask_before()
        try:
            self._replacement.begin(steps, self._state())
            if not (failure := trial.run(steps)):
                self._keep_for_others(keeps)
                self._store.save("state", after)
                self._replacement.commit()
        finally:
            if self._replacement.roll_back() and trial.is_reloaded and steps:
                trial.reload()
        return failure

    def _keep_for_others(self, changed: Sequence[Step]) -> None:
        """The service's own files may be edited again before a node that is away returns."""
        files, total, total_max = [], 0, min(KEPT_BYTES_MAX, self._store.free_bytes() // 2)
        for step in changed:
            if step.new and total + step.new.size <= total_max:
                total += step.new.size
                files.append((step.path, step.new))
        with suppress(OSError):  # A full disk must not keep the other nodes from getting the files.
            self._replacement.keep_contents(files)
        sync_folder(self._store.folder / Shelf.MANIFEST)

    def _roll_back(self, trial: Trial) -> None:
        if self._standing().is_interrupted:
            forget_summary(self._store)
            self._replacement.roll_back(owes_reload=True)
            trial.reload()
            (self._store.folder / UNRELOADED).unlink()

    def _undo(self, request: calls.Undo) -> FilesHandled:
        plan, activation = planning.get_plan(self._store, request.plan), request.activation
        state = self._state()
        if state.applied is None or state.applied.plan != request.plan:
            raise refusal(calls.OVERTAKEN, "another sync has changed its files meanwhile")
        self._replacement.check_mounts(plan.merge.steps, plan.mounts_written, "its new files stay")
        before = replace(plan.state, serial=state.serial + 1)
        self._replacement.write_journal(plan.merge.steps, before)
        self._roll_back(self._trial(activation, plan.merge.steps))
        return FilesHandled()

    def _adopt(self, request: calls.Adopt) -> FilesHandled:
        state, generation = self._state(), request.generation
        is_older = state.generation is not None and state.generation.number > generation.number
        if (applied := state.applied) and applied.digest == generation.digest and not is_older:
            after = State(
                serial=state.serial + 1,
                generation=generation,
                held=applied.held,
                mounts=applied.mounts,
                configuration=state.configuration,
            )
            self._store.save("state", after)
            forget_common(self._store)
            self._prune(is_everywhere=request.is_everywhere)
        elif request.is_everywhere and state.generation == generation and not applied:
            self._prune(is_everywhere=True)
        return self._standing()

    def _prune_after_failure(self) -> None:
        with suppress(OSError):
            if not self._standing().is_interrupted:
                self._prune(is_everywhere=False)

    def _prune(self, *, is_everywhere: bool) -> None:
        state = self._state()
        entries, configuration = self._store.base(state).manifest.entries, state.configuration
        kept = Regions(configuration).files_of(entries) if is_everywhere else entries.below(b"")
        self._store.prune({each.content.hex() for _, each in kept})

    def _list_backups(self) -> FilesHandled:
        found = ((x, self._store.find_backup(x)) for x in self._store.backup_numbers())
        listed = (
            calls.BackupListed(
                number=number, time_ms=x.time_ms, files=planning.names_of([*x.entries])
            )
            for number, x in found
            if x
        )
        return FilesHandled(backups=tuple(listed))

    def _restore(self, request: calls.Restore) -> FilesHandled:
        if (backup := self._store.find_backup(request.number)) is None:
            raise refusal("no-backup", f"it has no backup {request.number}")
        for path in request.only:
            if not any(is_within(each, path) for each in backup.entries):
                raise refusal("no-backup", f"backup {request.number} has no {path_text(path)}")
        above = {folder for each in request.only for folder in parents_of(each)}
        found = ((path, self._tree.find(path), x) for path, x in sorted(backup.entries.items()))
        steps = [
            Step(path, now, entry)
            for path, now, entry in found
            if Choice(only=request.only).selects(path) or (path in above and now is None)
            if not is_same(now, entry)
        ]
        trial, failure = self._trial(request.activation, steps), ""
        check_unshared(self._tree, self._store, steps)
        base = self._store.base(self._state())
        merged = Merge(steps=steps, unsynced=find_unsynced(steps, base))
        harm = find_harm_now(self._tree, self._store, request.usage, merged, request)
        planned = planning.describe_steps(steps, harm)
        if steps and not request.is_dry_run:
            refuse_harm(() if request.consent == planned.harm_code else harm)
            state = self._state()
            failure = self._replace(steps, trial, replace(state, serial=state.serial + 1))
            self._prune(is_everywhere=False)
        return FilesHandled(
            planned=planned, failure=failure, is_reloaded=trial.is_reloaded, has_protection=True
        )
