"""The local server: its programs, its processes and its control file."""

import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager
from pathlib import Path
from typing import IO

from paceline.adapters.postgresql import start_obstacles
from paceline.adapters.postgresql.jobs import KILL_WAIT_S, log
from paceline.adapters.process.user_ids import ids_of, rights_of
from paceline.model.postgresql.report import HANGS
from paceline.model.postgresql.wal import Position, parse_lsn
from paceline.ports.postgresql.server import Control, HangError
from paceline.ports.postgresql.settings import ERR_INSTALLED, AgentError, Settings

ROLE = "paceline_replication"
SOCKETS = Path("/var/run/postgresql")
"""Where the distributions' servers put their sockets."""
SIGNAL_WAIT_S = 5
"""A postmaster that takes longer to react to a signal hangs."""
SENDERS_WAIT_S = 60
"""How long the standbys get to receive the last WAL. Clients wait meanwhile."""
ARCHIVER_WAIT_S = 5
"""How long the archiver may go on after that. `archive` takes care of what it leaves."""
CUT_OFF_WAIT_S = 1
"""In place of those two, if all other nodes are lost. A stream that still works needs less."""
ANSWER_WAIT_S = 10
"""A server that leaves a new connection without any answer for so long hangs."""
_LOOK_S = 0.01
_CONTROL_WAIT_S = 0.2
"""Most shutdowns end sooner. Reading the control file takes a program, which would slow them."""
_LOG_BYTES = 16_384
_RECONNECT_WAITS_S = (0.02, 0.05, 0.1, 0.2, 0.5, 1.0)
"""Before each check that a new WAL receiver runs. The old one may take a moment to exit."""
_LOOPBACK = "127.0.0.1"
"""Not `localhost`: libpq's timeout applies to each address of a name."""
_CLIENT = r"(\[local\]|\(\d+\))"
"""In a process title: where a session comes from."""
_STARTUP = f"startup(?!.*{_CLIENT})"
"""The title of the startup process, and not of a session whose user has that name."""
_HARMLESS = rf"{_CLIENT} (idle|authentication|startup) *(\0|$)|: walsender (?!.* waiting(?! for))"
"""The titles of sessions that do not hold up replay. The agent's own are WAL senders."""
_NO_RESPONSE = 2
"""The exit status of `pg_isready`. A refused login is a response."""
_LIMITS = {
    "max_connections": "max_connections",
    "max_worker_processes": "max_worker_processes",
    "max_wal_senders": "max_wal_senders",
    "max_prepared_transactions": "max_prepared_xacts",
    "max_locks_per_transaction": "max_locks_per_xact",
}
"""A standby needs at least the primary's values ("Hot Standby" in the manual), by their names in
the configuration and in the control file."""
LIMITS = tuple(_LIMITS)


class LocalInstance:
    """PostgreSQL on this node: the port `Instance`, and what the other adapters need of it."""

    def __init__(self, settings: Settings) -> None:
        """Raises AgentError if PostgreSQL was never installed."""
        ids = ids_of("postgres")
        if ids is None:
            reason = "PostgreSQL is not installed: there is no user postgres"
            raise AgentError(reason, ERR_INSTALLED)
        self.settings, self.ids, self.path = settings, ids, settings.pgdata
        self.passfile = SOCKETS / f".paceline-{settings.resource}.pgpass"

    def check_installed(self) -> None:
        """Raise AgentError unless the programs are there. A server can outlive them."""
        bindir = self.settings.bindir
        if not (bindir / "postgres").exists():
            raise AgentError(f"PostgreSQL is not installed in {bindir}", ERR_INSTALLED)

    def as_owner(self) -> AbstractContextManager[None]:
        """Act with the rights of `postgres`, who could put links into the data directory."""
        return rights_of(self.ids)

    def beside(self, suffix: str) -> Path:
        """Return a path next to the data directory."""
        return Path(f"{self.path}.{suffix}")

    # ---- programs ----

    def run(self, program: str, *words: str | Path, text: str = "") -> str:
        """Run a program of PostgreSQL, or one with a full path, as its user. Raises AgentError."""
        process = self.spawn(program, *words)
        out, err = process.communicate(text)
        self._check(process, program, err.splitlines())
        return out

    def follow(self, say: Callable[[str], None], program: str, *words: str | Path) -> None:
        """Run a program, and pass on each line of its messages. Raises AgentError."""
        process, lines = self.spawn(program, *words), list[str]()
        for line in process.stderr or ():
            lines = [*lines[-9:], line.strip()]
            say(lines[-1])
        process.communicate()
        self._check(process, program, lines)

    def _check(self, process: "subprocess.Popen[str]", program: str, said: list[str]) -> None:
        if process.returncode:
            # The server logs its shutdown after the reason for it.
            lines = " ".join(([line for line in said if "FATAL:" in line] or said)[-3:])
            raise AgentError(f"{program} failed: {lines.replace(self.settings.password, '***')}")

    def spawn(
        self,
        program: str,
        *words: str | Path,
        output: IO[bytes] | None = None,
        folder: Path | None = None,
    ) -> "subprocess.Popen[str]":
        """Start a program as the user `postgres`. With `output` it outlives this process."""
        return subprocess.Popen(
            [self.settings.bindir / program, *words],
            stdin=subprocess.DEVNULL if output else subprocess.PIPE,
            stdout=output or subprocess.PIPE,
            stderr=output or subprocess.PIPE,
            start_new_session=output is not None,
            encoding="utf-8",
            errors="replace",
            cwd=folder or "/",
            env={
                # The server needs it for commands such as `archive_command`.
                "PATH": os.environ.get("PATH", os.defpath),
                "LANG": "C.UTF-8",
                "PGPASSFILE": str(self.passfile),
            },
            user=self.ids.uid,
            group=self.ids.gid,
            extra_groups=self.ids.groups,
        )

    def read_setting(self, name: str, *options: str) -> str:
        """Return a setting as the files have it. Raises AgentError if they contain an error."""
        process = self.spawn("postgres", "-C", name, f"-D{self.path}", *options)
        out, err = process.communicate()
        if process.returncode:
            lines = re.findall(r"(?:LOG|FATAL|HINT|DETAIL): +(.*)", err) or err.splitlines()
            raise AgentError("; ".join(line.rstrip(".") for line in lines[:3]))
        return out.removesuffix("\n")

    def check_start(self, known: Mapping[str, str], slots: int, *options: str) -> None:
        """Raise AgentError unless the server could start with its files and these options."""
        self.read_setting("port", *options)
        values = {
            name: known[name] if name in known else self.read_setting(name, *options)
            for name in start_obstacles.NAMES
        }
        with self.as_owner():
            obstacle = next(start_obstacles.find_start_obstacles(values, self.path, slots), "")
        if obstacle:
            raise AgentError(obstacle)

    def control(self) -> Control:
        """Return what `pg_controldata` prints. Raises AgentError."""
        rows = (line.partition(":") for line in self.run("pg_controldata", self.path).splitlines())
        found = {name: value.strip() for name, _, value in rows}
        checkpoint = Position(
            timeline=int(found["Latest checkpoint's TimeLineID"]),
            lsn=parse_lsn(found["Latest checkpoint location"]) + 1,
        )
        replayed = Position(
            timeline=int(found["Min recovery ending loc's timeline"]),
            lsn=parse_lsn(found["Minimum recovery ending location"]),
        )
        return Control(
            system=found["Database system identifier"],
            is_shut_down=found["Database cluster state"].startswith("shut down"),
            is_clean=found["Database cluster state"] == "shut down",
            is_in_backup=parse_lsn(found["Backup start location"]) > 0,
            reached=max(checkpoint, replayed),
            limits={name: int(found[f"{label} setting"]) for name, label in _LIMITS.items()},
        )

    # ---- processes ----

    def processes(self) -> set[int]:
        """Return the server's processes, also if its directory was renamed or deleted."""
        folder, arguments = os.path.realpath(self.path), f"\0-D\0{self.path}\0".encode()
        folders, own, postmasters = {}, {folder, f"{folder} (deleted)"}, set()
        for name in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if os.path.basename(os.readlink(f"/proc/{name}/exe")).startswith("postgres"):
                    command = Path(f"/proc/{name}/cmdline").read_bytes()
                    if b"\0-C\0" not in command:  # That only reads a setting.
                        folders[int(name)] = os.readlink(f"/proc/{name}/cwd")
                    if arguments in command:
                        postmasters.add(int(name))
        own |= {folders.get(pid, "/") for pid in postmasters} - {"/"}
        return postmasters | {pid for pid, each in folders.items() if each in own}

    def has_processes(self) -> bool:
        """Say whether any process of the server is left."""
        return bool(self.processes())

    def _lock_file(self) -> list[str]:
        """Return the eight lines of `postmaster.pid`."""
        with self.as_owner(), contextlib.suppress(FileNotFoundError):
            return [*(self.path / "postmaster.pid").read_text().splitlines(), *[""] * 8]
        return [""] * 8

    def _postmaster(self) -> set[int]:
        """After a reboot, the pid in the file may be another program's."""
        pid = self._lock_file()[0]
        return {int(pid)} & self.processes() if pid.isdigit() else set()

    def is_running(self) -> bool:
        """Say whether the postmaster runs."""
        return bool(self._postmaster())

    def is_stopping(self) -> bool:
        """Say whether the postmaster has begun to shut down."""
        return self._lock_file()[7].strip() == "stopping"

    def is_in_recovery(self) -> bool:
        """Say whether the startup process runs."""
        return bool(self.titles(_STARTUP))

    def replayed_file(self) -> str:
        """Return the WAL file in the startup process's title, or ""."""
        found = re.search(r" ([0-9A-F]{24})", "".join(self.titles(_STARTUP).values()))
        return found[1] if found else ""

    def is_streaming(self) -> bool:
        """Say whether the WAL receiver is connected.

        Its title says so only after new WAL. Before that, it fetches the present segment again.
        """
        return any(
            re.search("walreceiver (streaming|restarting)", title) or _has_segment_open(pid)
            for pid, title in self.titles("walreceiver").items()
        )

    def local_host(self) -> str:
        """Return the directory of the running server's socket, or else a local address."""
        return self._lock_file()[4] or _LOOPBACK

    def responds(self) -> bool:
        """Say whether a new connection gets any answer, at the socket or over TCP.

        One that waits for a lock counts as answered. Raises HangError if there is not even a
        refusal.
        """
        words = ("--port", self.settings.port, f"--timeout={ANSWER_WAIT_S}", "--host")
        # Before version 17, libpq counts whole seconds, and may give up almost one early.
        timed_out_s = time.monotonic() + ANSWER_WAIT_S - 1
        earlier = self._blocked_sessions()
        asking = [self.spawn("pg_isready", *words, x) for x in (self.local_host(), _LOOPBACK)]
        try:
            while (statuses := {each.poll() for each in asking}) != {_NO_RESPONSE}:
                if statuses - {None, _NO_RESPONSE} or self._blocked_sessions() - earlier:
                    return True
                time.sleep(10 * _LOOK_S)
        finally:
            for each in asking:
                each.kill()
        if time.monotonic() > timed_out_s:
            raise HangError(HANGS)
        return False

    def has_blocked_sessions(self) -> bool:
        """Say whether sessions wait for a lock."""
        return bool(self._blocked_sessions())

    def _blocked_sessions(self) -> set[int]:
        return set(self.titles(rf".*{_CLIENT} [\w ]+ waiting(?! for)"))

    def waiting_commits(self) -> frozenset[int]:
        """Return the LSNs of the commits that wait for standbys."""
        titles = "\n".join(self.titles(".* waiting for").values())
        return frozenset(map(parse_lsn, re.findall(r" waiting for ([0-9A-F]+/[0-9A-F]+)", titles)))

    def is_replay_blocked(self) -> bool:
        """Say whether the startup process waits for a session, and not "for" a WAL file."""
        return bool(self.titles(f"{_STARTUP}.* waiting(?! for)"))

    def end_standby_transactions(self) -> None:
        """End the sessions of a standby that are in a transaction. Do nothing on a primary.

        Cancelling would not end a transaction that is idle, or has a savepoint.
        """
        sessions = self.titles(rf".*{_CLIENT} \w+")
        busy = [pid for pid, title in sessions.items() if not re.search(_HARMLESS, title)]
        if busy and self.is_in_recovery():
            self.end(busy)

    def titles(self, kind: str) -> dict[int, str]:
        """Return the titles of the server's processes of one kind, by pid."""
        titles = {}
        for pid in self.processes():
            with contextlib.suppress(OSError):
                titles[pid] = Path(f"/proc/{pid}/cmdline").read_text(errors="replace")
        return {pid: title for pid, title in titles.items() if re.search(rf": {kind}\b", title)}

    def start(
        self, options: Iterable[str] = (), is_enough: Callable[[], bool] | None = None
    ) -> None:
        """Start the server, and wait until it accepts connections or `is_enough`."""
        with self.as_owner():
            (self.path / "postmaster.pid").unlink(missing_ok=True)
            output = (self.path / "startup.log").open("wb")
        with output:
            process = self.spawn("postgres", "-D", self.path, *options, output=output)
        next_s = time.monotonic() + 1
        while self._lock_file()[7].strip() != "ready":
            if process.poll() is not None:
                self.kill()
                raise AgentError(f"PostgreSQL did not start: {self._find_fatal()}")
            if is_enough is not None and time.monotonic() > next_s:
                if is_enough():
                    return
                next_s = time.monotonic() + 1
            time.sleep(_LOOK_S)

    def _find_fatal(self) -> str:
        """Return the last fatal error in the server's log, with the line before or after it."""
        text = ""
        with self.as_owner(), contextlib.suppress(OSError):
            text = (self.path / "startup.log").read_text(errors="replace")
            if "redirecting log output" in text:
                logs = (each for each in (self.path / "log").iterdir() if each.suffix == ".log")
                with max(logs, key=lambda each: each.stat().st_mtime).open("rb") as file:
                    file.seek(max(0, file.seek(0, os.SEEK_END) - _LOG_BYTES))
                    text = file.read().decode(errors="replace")
        pattern = r"(?:LOG: +(.*(?:invalid|error|unrecognized|could not bind).*)\n(?:.*HINT.*\n)?)?"
        pattern += r".*?(?:FATAL|PANIC): +(?!the database system is)(.*)(?:\n.*DETAIL: +(.*))?"
        found = re.findall(pattern, text)
        return "; ".join(filter(None, found[-1])) if found else f"see its log in {self.path}"

    def promote(self) -> None:
        """Ask the standby to become a primary."""
        self.run("pg_ctl", "promote", "--no-wait", "--pgdata", self.path)
        # The promotion waits for the WAL receiver to exit.
        _send(signal.SIGCONT, self.titles("walreceiver"))

    def shut_down(
        self, limit_s: float, *, is_returning: bool = False, is_cut_off: bool = False
    ) -> None:
        """Stop the server, and kill it if it hangs or takes longer than `limit_s`."""
        began_s, written_s, sent_s = time.monotonic(), 0.0, 0.0
        consumer_s = self.settings.timeouts.consumer_s
        standbys_s = consumer_s if is_returning else max(consumer_s, SENDERS_WAIT_S)
        standbys_s = CUT_OFF_WAIT_S if is_cut_off else standbys_s
        archiver_s = CUT_OFF_WAIT_S if is_cut_off else ARCHIVER_WAIT_S
        _send(signal.SIGINT, self._postmaster())
        while self.is_running():
            now_s = time.monotonic()
            if now_s - began_s > (limit_s if self.is_stopping() else SIGNAL_WAIT_S):
                log("PostgreSQL does not shut down, and is killed.")
                break
            if now_s - began_s > consumer_s:
                # The last checkpoint waits for logical senders, and for any that is stopped.
                self.end(self.titles(f"walsender(?! {ROLE} )"))
                _send(signal.SIGCONT, self.processes())
            is_due = now_s - began_s > _CONTROL_WAIT_S or (is_returning and self._has_sent_all())
            if not written_s and is_due and self.control().is_shut_down:
                written_s = now_s
            if written_s and not sent_s:
                senders = self.titles("walsender")
                if not senders:
                    sent_s = now_s
                elif now_s - written_s > standbys_s:
                    # One that cannot write ignores SIGTERM. The data is shut down cleanly by now.
                    _send(signal.SIGQUIT, self._postmaster())
                    _send(signal.SIGKILL, senders)
            if sent_s and is_returning:
                return
            if sent_s and now_s - sent_s > archiver_s:
                _send(signal.SIGQUIT, self._postmaster())  # That also ends `archive_command`.
            time.sleep(_LOOK_S if now_s - began_s < 1 else 5 * _LOOK_S)
        self.kill()

    def _has_sent_all(self) -> bool:
        return self.is_stopping() and not self.titles("walsender")

    def end(self, pids: Iterable[int]) -> None:
        """Ask some of the server's processes to exit, also if a signal has stopped them."""
        own = self.processes().intersection(pids)
        _send(signal.SIGTERM, own)
        _send(signal.SIGCONT, own)

    def kill(self) -> None:
        """Kill what is left of the server, and wait until it is gone. Raises AgentError."""
        deadline = time.monotonic() + KILL_WAIT_S
        while pids := self.processes():
            if time.monotonic() > deadline:
                raise AgentError("PostgreSQL cannot be killed; it probably waits for its disk")
            _send(signal.SIGKILL, pids)
            time.sleep(_LOOK_S)

    def reload(self) -> None:
        """Have the server read its files again."""
        _send(signal.SIGHUP, self._postmaster())

    def reconnect(self) -> None:
        """Make a standby drop its connection to the primary, and open a new one at once."""
        self.end(self.titles("walreceiver"))
        for wait_s in _RECONNECT_WAITS_S:
            time.sleep(wait_s)
            if not self.titles("walreceiver"):
                # This ends the startup process's wait for `wal_retrieve_retry_interval`.
                _send(signal.SIGHUP, self.titles(_STARTUP))


def _has_segment_open(pid: int) -> bool:
    with contextlib.suppress(OSError):
        files = Path(f"/proc/{pid}/fd").iterdir()
        return any(re.fullmatch("[0-9A-F]{24}", each.readlink().name) for each in files)
    return False


def is_stopped(pid: int) -> bool:
    """Say whether a signal has stopped a process."""
    with contextlib.suppress(OSError):
        return b"\nState:\tT" in Path(f"/proc/{pid}/status").read_bytes()
    return False


def _send(number: signal.Signals, pids: Iterable[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
