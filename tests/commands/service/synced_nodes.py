"""Nodes that are folders, with the real code of `service sync` between them.

A node can lose its power or fill its disk at any system call that writes. What it has written
stays; `tests/power_cuts` puts the nodes on disks that lose it.
"""

import errno
import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest

from paceline.adapters.service_files.recovery import roll_back
from paceline.adapters.service_files.requests import LocalServiceFiles
from paceline.commands.service.sync.site import FileNodes, Site
from paceline.commands.service.sync.syncing import Prepared, carry_out, catch_up, prepare
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_state import Generation
from paceline.ports.file_calls import Activation, Declared, FilesHandled, HandleFiles, Usage
from paceline.ports.host_calls import HostChanged, HostInspected, RunProgram
from paceline.ports.peers import PeerProblem, Trouble
from paceline.services.files.merge import Choice

WRITING = ("write", "fsync", "rename", "replace", "unlink", "rmdir", "mkdir", "symlink", "chmod")
ACTIVATION = Activation(
    test=RunProgram(argv=("test",)),
    reload=RunProgram(argv=("reload",)),
    content=("/srv/www",),
    sites=(("http://site/", "", True),),
)
WRITER = "nobody"
"""The user of the application."""


class PowerCut(BaseException):
    pass


def show_own_process(root: Path) -> None:
    """Make the test a process of a node, so that the files which it holds open count there."""
    (root / "proc/1").mkdir(parents=True)
    (root / "proc/1/fd").symlink_to("/proc/self/fd")


def is_refused(prepared: Prepared, is_forced: bool = False, has_consent: bool = False) -> bool:
    return any(
        x.conflicts.count or (x.unmounted.count and not is_forced) or (x.harm and not has_consent)
        for x in (each.planned for each in prepared.plans.values())
    )


class FolderNode:
    """Its server refuses a configuration with `BAD` or `NOT` and its name. `FATAL` makes a 500."""

    def __init__(self, folder: Path, log: list[str]) -> None:
        self.name, self.root, self.state = folder.name, folder / "root", folder / "state"
        self.log, self.is_up = log, True
        for each in ("etc/site", "srv/www"):
            (self.root / each).mkdir(parents=True)
        for each in (self.root, *self.root.rglob("*")):
            each.chmod(0o755)
        show_own_process(self.root)
        self.files = LocalServiceFiles(self.state, self, self.root)

    def write(self, path: str, text: str) -> Path:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def tree(self) -> dict[str, str]:
        """Return each file's text and each link's target. A folder is `/`."""
        found, folders = {}, [""]
        for folder in folders:
            for each in list(os.scandir(f"{self.root}/{folder}")):
                if each.is_symlink():
                    found[folder + each.name] = os.readlink(each)
                elif each.is_dir() and folder + each.name != "proc":
                    found[folder + each.name] = "/"
                    folders.append(f"{folder}{each.name}/")
                elif each.is_file():
                    with open(each, "rb", buffering=0) as file:
                        found[folder + each.name] = file.read().decode(errors="replace")
        return found

    def change(self, program: RunProgram) -> HostChanged:
        self.log.append(f"{self.name} {program.argv[0]}")

        words = ("BAD", f"NOT {self.name}")
        is_bad = any(
            x in text for path, text in self.tree().items() if "etc/" in path for x in words
        )
        return HostChanged(status=int(is_bad), err="syntax error" * is_bad)

    def inspect(self, _request: object) -> HostInspected:

        is_fatal = any("FATAL" in text for text in self.tree().values())
        return HostInspected(sites=("HTTP status 500" * is_fatal,))

    def boot(self) -> None:
        self.is_up = True
        roll_back(self.state, self.root, "web")


class FolderCluster:
    """The last node is the active one. It stands for `Peers`, and sends every call as JSON."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch, names: str = "abc") -> None:
        self.log: list[str] = []
        self.nodes = {name: FolderNode(folder / name, self.log) for name in names}
        self.active, self.warnings = names[-1], list[str]()
        self.current: Generation | None = None
        self.declared = Declared(paths=("/etc/site", "/srv/www"))
        self.writes_left, self.fault = -1, "power"
        """After so many writes, the node that is at work has that fault."""
        self.full: set[str] = set()
        self.before_call: Callable[[str, object], None] = lambda _node, _request: None
        self._at_work: FolderNode | None = None
        for name in WRITING:
            patch.setattr(os, name, self._with_faults(name, getattr(os, name)))
        patch.setattr("paceline.adapters.service_files.trial.SETTLE_S", 0)
        patch.setattr("paceline.adapters.service_files.planning.WATCH_S", 0)

    def _with_faults(self, name: str, real: Callable[..., object]) -> Callable[..., object]:
        def call(*arguments: object, **options: object) -> object:
            if node := self._at_work:
                self.writes_left -= 1
                if self.writes_left == -1 and self.fault == "power":
                    node.is_up = False
                elif self.writes_left == -1:
                    self.full.add(node.name)
                if not node.is_up:
                    raise PowerCut()
                if node.name in self.full and name in ("write", "fsync", "mkdir", "symlink"):
                    raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            return real(*arguments, **options)

        return call

    def ask(
        self, calls: Sequence[tuple[str, HandleFiles]], _answer: type, **_options: object
    ) -> Iterator[tuple[str, FilesHandled | PeerProblem]]:
        return iter([(name, self._answer(self.nodes[name], call)) for name, call in calls])

    def _answer(self, node: FolderNode, call: HandleFiles) -> FilesHandled | PeerProblem:
        self.before_call(node.name, call.request)
        if not node.is_up:
            return PeerProblem(trouble=Trouble.SILENT)
        self._at_work = node
        try:
            answer = node.files.handle(
                msgspec.json.decode(msgspec.json.encode(call), type=HandleFiles)
            )
            return msgspec.json.decode(msgspec.json.encode(answer), type=FilesHandled)
        except InvalidRequestError as error:
            first = error.reports[0]
            return PeerProblem(trouble=Trouble.REFUSED_CALL, code=first.code, detail=first.message)
        except PowerCut:
            return PeerProblem(trouble=Trouble.BROKEN)
        finally:
            self._at_work = None

    def site(self) -> Site:
        expected = self.current

        def record(new: Generation) -> bool:
            if is_first := self.current == expected:
                self.current = new
            return is_first

        return Site(
            nodes=FileNodes(self, "web"),
            declared=self.declared,
            online={name: ACTIVATION for name, each in self.nodes.items() if each.is_up},
            away=tuple(name for name, each in self.nodes.items() if not each.is_up),
            usage=Usage(writers=(WRITER,)),
            active=(self.active,),
            find_active=lambda: (self.active,),
            warn=lambda _code, message: self.warnings.append(message),
            omit=lambda _code, message: self.warnings.append(message),
            current=expected,
            record=record,
            progress=lambda _line: None,
            monotonic_ms=lambda: 0,
        )

    def prepare(
        self, source: str, *only: str, overwrites: bool = False, is_forced: bool = False
    ) -> Prepared:
        choice = Choice(only=tuple(each.encode() for each in only), overwrites=overwrites)
        return prepare(self.site(), source, choice, is_dry_run=False, is_forced=is_forced)

    def sync(
        self,
        source: str,
        *only: str,
        overwrites: bool = False,
        is_forced: bool = False,
        has_consent: bool = False,
    ) -> Prepared:
        """Sync unless the command would refuse with --yes."""
        site = self.site()
        prepared = self.prepare(source, *only, overwrites=overwrites, is_forced=is_forced)
        if prepared.has_work and not is_refused(prepared, is_forced, has_consent):
            prepared.failures.update(carry_out(site, replace(prepared, has_consent=has_consent)))
        return prepared

    def catch_up(self, node: str) -> None:
        catch_up(self.site(), node)
