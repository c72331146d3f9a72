"""Have a release play histories, in processes of its own, and keep the results for the next run."""

import hashlib
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Self

import msgspec

from paceline.sim.pair.history import History
from paceline.sim.pair.judge import Harm

CHECKOUT = Path(__file__).resolve().parent.parent
PLAYER = CHECKOUT / "tools/regress_player.py"
WORLD = CHECKOUT / "src/paceline/sim"


class CannotRunError(Exception):
    """A release does not run in this checkout's world."""


class Played(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a history: its harms, or the traceback that ended it."""

    harms: dict[Harm, int] = {}
    timeline: str = ""
    error: str = ""


class Release:
    """A folder with Paceline's source. Several threads may use it at once."""

    def __init__(self, name: str, folder: Path, results: Path) -> None:
        """Read the results that `results` has for this very source and world."""
        self.name, self._folder = name, folder
        self._idle: SimpleQueue[subprocess.Popen[bytes]] = SimpleQueue()
        self._started: list[subprocess.Popen[bytes]] = []
        sources = (*_list_sources(folder / "src"), *_list_sources(WORLD), PLAYER)
        self._file = results / f"{_digest(sources)}.jsonl"
        self._known = dict(self._read_results())

    def __enter__(self) -> Self:
        """Start the first process. Raises CannotRunError."""
        self._idle.put(self._start())
        return self

    def __exit__(self, *_: object) -> None:
        """End the processes."""
        for process in self._started:
            process.kill()
            process.communicate()

    def harms_of(self, history: History) -> Played:
        """Return the result of a history without its timeline. Each is played only once."""
        if history not in self._known:
            played = self._known[history] = msgspec.structs.replace(self.play(history), timeline="")
            with self._file.open("ab") as file:
                file.write(b"\n" + msgspec.json.encode((history, played)))
        return self._known[history]

    def play(self, history: History) -> Played:
        """Play a history now. Raises CannotRunError if the process ends."""
        try:
            process = self._idle.get_nowait()
        except Empty:
            process = self._start()
        answer = _ask(process, msgspec.json.encode(history) + b"\n")
        if not answer:
            raise CannotRunError(f"the process of {self.name} has ended during:\n{history}")
        self._idle.put(process)
        return msgspec.json.decode(answer, type=Played)

    def _start(self) -> subprocess.Popen[bytes]:
        command = (sys.executable, PLAYER, self._folder)
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._started.append(process)
        if (lacks := _ask(process, b"")) != b"\n":
            process.communicate()
            reason = lacks.decode().strip() or "see above"
            raise CannotRunError(f"{self.name} lacks a part that today's world needs: {reason}")
        return process

    def _read_results(self) -> Iterable[tuple[History, Played]]:
        self._file.parent.mkdir(parents=True, exist_ok=True)
        for line in self._file.read_bytes().splitlines() if self._file.exists() else ():
            try:
                yield msgspec.json.decode(line, type=tuple[History, Played])
            except msgspec.DecodeError:  # An interruption has cut the line.
                continue


def _ask(process: subprocess.Popen[bytes], line: bytes) -> bytes:
    if process.stdin is None or process.stdout is None:
        return b""
    process.stdin.write(line)
    process.stdin.flush()
    return process.stdout.readline()


def _list_sources(folder: Path) -> list[Path]:
    return sorted(each for each in folder.rglob("*") if each.suffix in (".py", ".json"))


def _digest(files: Iterable[Path]) -> str:
    digest = hashlib.sha256()
    for file in files:
        digest.update(file.name.encode() + file.read_bytes())
    return digest.hexdigest()[:16]
