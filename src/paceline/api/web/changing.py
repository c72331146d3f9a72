"""The requests by which the web UI changes the cluster. Each runs a command in the user's name.

    pending                               -> {edits, applied, is_applying, running}
    stage    {title, commands, epoch}     -> Told with the record of `config batch`
    unstage  {ids}; keep {ids, epoch}     -> as pending; `keep` accepts what others did until then
    review                                -> {ids, told, code}, with the record of `config batch`
    apply    {ids, code}                  -> Told with the record of `config batch`
    preview  {words, answers}             -> {line, told, code}; nothing is told without a preview
    start    {title, words, answers, code} -> {id}
    follow   {id, count}                  -> {lines, waiting, is_ok}: the output after `count` lines

`epoch` is that of the configuration which the user saw, and `code` that of the preview: the command
is refused if it would now do something else. A `pcs` line as `command` can stand for `words`.
"""

import asyncio
import logging
import shlex
from collections.abc import Callable, Sequence
from dataclasses import replace
from http import HTTPStatus
from typing import Protocol, TypeVar

import msgspec
from msgspec import Struct

from paceline.api.web.answers import NOT_LISTED, RefusedError, Told, as_lines, as_record
from paceline.api.web.commands import find_action, find_unlisted, may_stage, shows_configuration
from paceline.api.web.draft import Applied, Edit, based_on, batch_words, has_room
from paceline.api.web.reads import is_read, wants_json
from paceline.api.web.runs import Run
from paceline.api.web.sessions import Session
from paceline.commands.config.proposal import Result
from paceline.commands.dispatch.reading import own_options, read_words
from paceline.commands.request.contract import Command
from paceline.commands.request.options import find_unprintable
from paceline.model.secrecy.masked_command import masked_command
from paceline.model.text.command_line import split_command
from paceline.runtime.overview_client import Onlooker, Said, as_previewed, code_of

LOG = logging.getLogger("paceline.api")

REQUESTS = frozenset({
    "pending", "stage", "unstage", "keep", "review", "apply", "preview", "start", "follow",
    "foresee", "act",
})  # fmt: skip
RUNS_KEPT_MAX = 8
FOLLOW_LOOKS_MAX, FOLLOW_PAUSE_S = 20, 0.1

ResultT = TypeVar("ResultT")


class Asked(Struct, frozen=True, kw_only=True):
    """The fields of these requests."""

    title: str = ""
    command: str = ""
    words: tuple[str, ...] = ()
    commands: tuple[tuple[str, ...], ...] = ()
    answers: tuple[str, ...] = ()
    epoch: int | None = None
    code: str = ""
    ids: tuple[int, ...] = ()
    id: int = 0
    count: int = 0

    def __repr__(self) -> str:
        """Leave out the arguments and answers, which may be passwords."""
        return f"request {self.title!r}"


class Begin(Protocol):
    """Starts blocking work in a thread, within the user's limits. Raises RefusedError."""

    def __call__(self, kind: str, work: Callable[[], ResultT], /) -> "asyncio.Future[ResultT]":
        """Return the result to come. The work ends even if nobody waits for it."""
        ...


class _Shown(Struct, frozen=True):
    """The JSON output of `config batch --show`."""

    epoch: int
    output: str


class Changing:
    """Serves one request of a session."""

    def __init__(self, session: Session, onlooker: Onlooker, begin: Begin, address: str) -> None:
        """`address` is the browser's, for the log."""
        self._session, self._draft, self._address = session, session.draft, address
        self._onlooker, self._begin = onlooker, begin

    async def serve(self, name: str, asked: Asked) -> object:
        """Answer one of the `REQUESTS`. Raises RefusedError."""
        if not self._session.may_act:
            message = "This session is read-only. Sign in again to make changes."
            raise RefusedError(HTTPStatus.FORBIDDEN, message)
        if name in ("stage", "unstage", "keep", "apply") and self._draft.is_applying:
            raise RefusedError(HTTPStatus.CONFLICT, "The pending edits are being applied.")
        if asked.command:
            asked = msgspec.structs.replace(asked, words=_words_of(asked.command))
        match name:
            case "stage":
                return await self._stage(asked)
            case "unstage":
                self._drop(asked.ids)
            case "keep":
                self._draft.edits = tuple(
                    replace(each, based_on=_epoch(asked)) if each.id in asked.ids else each
                    for each in self._draft.edits
                )
            case "review":
                edits = self._draft.edits
                said = await self._run("read", batch_words(edits, "--dry-run", based_on(edits)))
                ids = [each.id for each in edits]
                return {"ids": ids, "told": as_record(said), "code": code_of(said)}
            case "apply":
                return await self._apply(asked)
            case "preview":
                return await self._preview(asked)
            case "start":
                return {"id": self._start(asked)}
            case "follow":
                return await self._follow(asked)
            case "foresee" | "act":
                return await self._run_line(asked.words, is_preview=name == "foresee")
        return self._pending()

    async def read_draft(self, words: Sequence[str]) -> object:
        """Run a command on a masked copy of the configuration that has the pending edits."""
        if not is_read(words) and not shows_configuration(words):
            raise RefusedError(HTTPStatus.FORBIDDEN, NOT_LISTED)
        edits = () if self._draft.is_applying else self._draft.edits
        said = await self._run(
            "read", batch_words(edits, "--dry-run", f"--show={shlex.join(words)}")
        )
        if not said.out:
            return {"epoch": None, "told": as_lines(said)}
        shown = msgspec.json.decode("".join(said.out), type=_Shown)
        said = Said(is_ok=said.is_ok, out=(f"{shown.output}\n",) * bool(shown.output), err=said.err)
        return {"epoch": shown.epoch, "told": (as_record if wants_json(words) else as_lines)(said)}

    def _run(self, kind: str, words: Sequence[str]) -> "asyncio.Future[Said]":
        return self._begin(kind, lambda: self._onlooker.run(words))

    def _log(self, words: Sequence[str]) -> None:
        LOG.info("%s: web UI: %r runs %r", self._address, self._session.user, masked_command(words))

    def _pending(self) -> object:
        runs = self._session.runs.items()
        return {
            "edits": [each.shown() for each in self._draft.edits],
            "applied": self._draft.applied,
            "is_applying": self._draft.is_applying,
            "running": [
                {"id": number, "title": run.title, "line": run.line}
                for number, run in runs
                if run.is_ok is None
            ],
        }

    def _drop(self, ids: Sequence[int]) -> None:
        self._draft.edits = tuple(each for each in self._draft.edits if each.id not in ids)

    async def _stage(self, asked: Asked) -> Told:
        if any(map(find_unprintable, asked.commands)):
            raise RefusedError(HTTPStatus.BAD_REQUEST, "A value has a control character.")
        if not asked.commands or not all(map(may_stage, asked.commands)):
            raise RefusedError(HTTPStatus.FORBIDDEN, NOT_LISTED)
        draft = self._draft
        draft.last_id += 1
        edit = Edit(id=draft.last_id, title=asked.title, commands=asked.commands, based_on=0)
        edits = (*draft.edits, edit)
        if not has_room(edits):
            message = "There are too many pending edits. Apply or remove some of them first."
            raise RefusedError(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, message)
        said = await self._run("read", batch_words(edits, "--dry-run", "--no-forecast"))
        if said.is_ok:
            epoch = _result(said).epoch if asked.epoch is None else asked.epoch
            draft.edits += (replace(edit, based_on=epoch),)
        return as_record(said)

    async def _apply(self, asked: Asked) -> Told:
        draft, edits = self._draft, self._draft.edits
        if not edits or asked.ids != tuple(each.id for each in edits):
            message = "The pending edits were changed in another window. Review them again."
            raise RefusedError(HTTPStatus.CONFLICT, message)

        def end(done: "asyncio.Future[Said]") -> None:
            draft.is_applying = False
            if (said := done.result()).is_ok:
                self._drop(asked.ids)
                titles, epochs = tuple(each.title for each in edits), _result(said).epochs
                draft.applied = Applied(titles=titles, epochs=epochs) if epochs else draft.applied

        running = self._run("act", as_previewed(asked.code, batch_words(edits, based_on(edits))))
        draft.is_applying = True
        running.add_done_callback(end)
        for edit in edits:
            for words in edit.commands:
                self._log(words)
        return as_record(await asyncio.shield(running))

    async def _preview(self, asked: Asked) -> object:
        command = _action(asked.words)
        run, told, code = Run(asked.title, asked.words, asked.answers), None, ""
        if whole := _as_one_change(command, asked.words):
            said = await self._run("read", ("--dry-run", "--json", *whole))
            told, code = as_record(said), code_of(said)
        elif _has_preview(command, asked.words):
            said = await self._begin(
                "afar", lambda: self._onlooker.foresee(asked.words, asked.answers)
            )
            lines = run.masked_lines(said)
            if not said.is_ok and (unlisted := find_unlisted(asked.words, "\n".join(lines))):
                lines.append(f"To add {' or '.join(unlisted)}, run the command in a terminal.")
            told, code = Told(is_ok=said.is_ok, lines=lines), said.code
        return {"line": run.line, "told": told, "code": code}

    def _start(self, asked: Asked) -> int:
        whole = _as_one_change(_action(asked.words), asked.words)
        words = as_previewed(asked.code, whole or asked.words)
        run, runs = Run(asked.title, asked.words, asked.answers), self._session.runs

        applied = self._draft.applied

        def work() -> None:
            is_ok = False
            try:
                is_ok = self._onlooker.run_masked(words, asked.answers, run.add).is_ok
                if is_ok and applied and asked.words == applied.undo_words():
                    self._draft.applied = None
            finally:
                run.end(is_ok=is_ok)

        self._begin("act", work)
        self._log(asked.words)
        number = max(runs, default=0) + 1
        for old in [key for key, each in runs.items() if each.is_ok is not None][:-RUNS_KEPT_MAX]:
            del runs[old]
        runs[number] = run
        return number

    async def _follow(self, asked: Asked) -> object:
        run = self._session.runs.get(asked.id)
        if run is None:
            raise RefusedError(HTTPStatus.NOT_FOUND, "The output of this command is not kept.")
        for _ in range(FOLLOW_LOOKS_MAX):
            if run.is_ok is not None or len(run.lines) > asked.count:
                break
            await asyncio.sleep(FOLLOW_PAUSE_S)
        is_ok = run.is_ok  # Read first: once it is set, no line is added.
        return {"lines": run.lines[asked.count :], "waiting": run.waiting, "is_ok": is_ok}

    async def _run_line(self, words: Sequence[str], *, is_preview: bool) -> Told:
        """Serve `foresee` and `act`, which take a `pcs` line and answer when it has ended."""
        command = _action(words)
        if _as_one_change(command, words) or not _has_preview(command, words):
            raise RefusedError(HTTPStatus.FORBIDDEN, NOT_LISTED)
        if is_preview:
            said = await self._begin("read", lambda: self._onlooker.foresee(words))
        else:
            self._log(words)
            said = await self._begin("act", lambda: self._onlooker.run_masked(words))
        return Told(is_ok=said.is_ok, lines=Run("", words, ()).masked_lines(said))


def _words_of(line: str) -> tuple[str, ...]:
    """Return the arguments of a `pcs` or `paceline` line; none for anything else."""
    try:
        program, *words = split_command(line)
    except ValueError:
        return ()
    return tuple(words) if program in ("pcs", "paceline") else ()


def _action(words: Sequence[str]) -> Command:
    command = find_action(words)
    if command is None:
        raise RefusedError(HTTPStatus.FORBIDDEN, NOT_LISTED)
    return command


def _has_preview(command: Command, words: Sequence[str]) -> bool:
    """A cancelled fencing test has nothing to foresee."""
    return "dry-run" in own_options(command) and "cancel" not in read_words(words)[0].options


def _as_one_change(command: Command, words: Sequence[str]) -> Sequence[str]:
    """Return an undo or a restore as a command whose preview is JSON; nothing for others."""
    if command.words == "config checkpoint restore":
        return ("config", "batch", "--", shlex.join(words))
    return words if command.words == "config undo" else ()


def _epoch(asked: Asked) -> int:
    if asked.epoch is None:
        raise RefusedError(HTTPStatus.BAD_REQUEST, "The request names no epoch.")
    return asked.epoch


def _result(said: Said) -> Result:
    return msgspec.json.decode("".join(said.out), type=Result)
