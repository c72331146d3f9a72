"""A node's operating system in memory, for the calls of `ports.host_calls`."""

from collections.abc import Callable
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path

from msgspec.structs import replace

from paceline.model.service.observation import Answer, Outcome
from paceline.ports.host_calls import (
    DiskState,
    Handshake,
    HostChange,
    HostChanged,
    HostInspected,
    InspectHost,
    Listener,
    MakeDirectory,
    PathKind,
    PathState,
    RemoveFile,
    RunProgram,
    UnitState,
    WriteFile,
)


def _typed(answer: str | Answer) -> Answer:
    """A test may give only the problem's text, and "" for a page."""
    if isinstance(answer, Answer):
        return answer
    missing = dict.fromkeys(("HTTP status 403", "HTTP status 404"), Outcome.MISSING)
    return Answer(outcome={"": Outcome.SERVED, **missing}.get(answer, Outcome.ERROR), text=answer)


@dataclass(slots=True, kw_only=True)
class MemorySystem:
    """`changes` records all changes; `run` answers for programs."""

    family: str = "debian"
    programs: set[str] = field(default_factory=set)
    units: dict[str, UnitState] = field(default_factory=dict)
    paths: dict[str, PathState] = field(default_factory=dict)
    disks: dict[str, DiskState] = field(default_factory=dict)
    addresses: tuple[str, ...] = ()
    listeners: tuple[Listener, ...] = ()
    neighbors: dict[str, str] = field(default_factory=dict)
    interfaces: dict[str, str] = field(default_factory=dict)
    certificates: dict[str, int] = field(default_factory=dict)
    folder: Path | None = None
    """With one, the files that `service sync` copies are real ones, in its folder `root`."""
    answer_site: Callable[[str, str], str | Answer] = lambda *_: Answer(outcome=Outcome.CHECKER)
    connect: Callable[[str, int], Handshake] = lambda _address, _port: Handshake.ACCEPTED
    changes: list[HostChange] = field(default_factory=list)
    run: Callable[[RunProgram], HostChanged] = lambda _program: HostChanged()

    def inspect(self, request: InspectHost) -> HostInspected:
        def matching(patterns: tuple[str, ...]) -> dict[str, PathState]:
            found = sorted(self.paths.items())
            return {
                path: state for each in patterns for path, state in found if fnmatchcase(path, each)
            }

        paths = {path: replace(state, text="") for path, state in matching(request.paths).items()}
        answers = tuple(_typed(self.answer_site(*each)) for each in request.sites)
        return HostInspected(
            family=self.family,
            programs={
                name: name if "/" in name else f"/usr/sbin/{name}"
                for name in request.programs
                if name in self.programs
            },
            units={name: self.units.get(name, UnitState()) for name in request.units},
            paths=paths | matching(request.files),
            disks={path: self.disks[path] for path in request.disks if path in self.disks},
            neighbors={key: mac for key, mac in self.neighbors.items() if key in request.neighbors},
            addresses=self.addresses if request.with_network else (),
            interfaces=self.interfaces if request.with_network else {},
            certificates={
                p: ms for p, ms in self.certificates.items() if p in request.certificates
            },
            sites=tuple("" if each.outcome.passes else each.text for each in answers),
            answers=answers,
            commands=tuple(
                "" if argv[0] in self.programs else "not installed" for _, argv in request.commands
            ),
            handshakes=tuple(self.connect(*each) for each in request.connections),
            listeners=self.listeners if request.with_network else (),
        )

    def change(self, change: HostChange) -> HostChanged:
        self.changes.append(change)
        match change:
            case WriteFile():
                self.write(change.path, change.text)
            case RemoveFile():
                self.paths.pop(change.path, None)
            case MakeDirectory():
                self.paths.setdefault(
                    change.path, PathState(kind=PathKind.DIRECTORY, is_empty=True)
                )
            case RunProgram():
                done = self.run(change)
                if change.argv[:2] == ("systemctl", "disable") and not done.status:
                    for name in self.units.keys() & change.argv:
                        runs = self.units[name].is_active and "--now" not in change.argv
                        self.units[name] = UnitState(is_installed=True, is_active=runs)
                        held = (each for each in self.listeners if runs or each.program != name)
                        self.listeners = tuple(held)
                return done
        return HostChanged()

    def write(self, path: str, text: str) -> None:
        self.paths[path] = PathState(kind=PathKind.FILE, text=text, is_empty=not text)
