"""The local data directory and server, and queries to the servers of all nodes.

The user `postgres` owns the data directory and could put links into it, so every file in it is
read and written with that user's rights.
"""

import contextlib
import math
import os
import re
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Iterable
from contextlib import AbstractContextManager
from pathlib import Path

from paceline.adapters.postgresql.settings import ERR_INSTALLED, AgentError, Settings
from paceline.adapters.process.as_user import ids_of, rights_of
from paceline.adapters.storage.durable_files import replace_file
from paceline.model.postgresql import (
    ELECTION_FILE,
    Election,
    Position,
    Server,
    Standby,
    find_last_election,
    parse_history,
    parse_lsn,
    standbys_per_commit,
)

ROLE = "paceline_replication"
SOCKETS = Path("/var/run/postgresql")
"""Where PAF looks for the server."""
QUERY_TIMEOUT_S = 20
_ADDRESS_WAITS_S = tuple(0.03 * 1.1**number for number in range(50))
"""For each try to reach the virtual IP, 35 s in all. TCP alone tries again only after a second."""
_RECONNECT_WAITS_S = (0.02, 0.05, 0.1, 0.2, 0.5, 1.0)
"""Before each check that a new WAL receiver runs. The old one may take a moment to exit."""
_DAY_S = "86400"
"""For waits that only the operation's timeout should end."""
_TCP = (
    "connect_timeout=5 keepalives_idle=5 keepalives_interval=2 keepalives_count=5"
    " tcp_user_timeout=15000"
)
"""A node that loses power closes no connection."""
_INCLUDE = "include 'paceline.conf'"
_HBA_MARK = "# Paceline"
_ROLE_SQL = """\
set synchronous_commit = local
set password_encryption = 'scram-sha-256'
set log_statement = none
set log_min_duration_statement = -1
set log_min_error_statement = panic
do $$ begin if to_regrole('{role}') is null then create role {role}; end if; end $$
alter role {role} login replication password '{password}'
grant pg_monitor to {role}
grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), \
pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to {role}
"""
_DEFAULTS = """\
# Paceline's defaults. A setting further down overrides them.
wal_keep_size = 1GB
wal_sender_timeout = 20s
wal_receiver_timeout = 20s
wal_receiver_status_interval = 2s
wal_retrieve_retry_interval = 2s
logging_collector = on
log_filename = 'postgresql-%a.log'
log_truncate_on_rotation = on
"""
# A standby has replayed all its WAL when the startup process waits for more. Bytes that it received
# and did not replay are usually half a record, but may be commits. They are half a record if a new
# WAL receiver is connecting, which is started only after pg_wal was read to its end, or if the
# startup process still waits for a retry after a whole retry interval.
# The position is read last, so that it is not older than that answer.
_STATE_SQL = r"""
select count(pg_sleep_for(current_setting('wal_retrieve_retry_interval')::interval)) > 0
  as has_waited from pg_stat_activity where wait_event = 'RecoveryRetrieveRetryInterval'
  and pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn() \gset
select exists (select from pg_stat_activity where backend_type = 'startup' and case wait_event
  when 'RecoveryRetrieveRetryInterval' then :'has_waited'::boolean
    or coalesce(pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn(), true)
  when 'RecoveryWalStream' then pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn()
    or exists (select from pg_stat_activity where backend_type = 'walreceiver'
      and lower(wait_event) = 'libpqwalreceiverconnect')
  end) as has_replayed_all \gset
select not pg_is_in_recovery(),
  case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end,
  :'has_replayed_all',
  exists (select from pg_stat_wal_receiver where status = 'streaming'),
  (select min(substr(name, 9)) from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'),
  pg_size_bytes(current_setting('wal_segment_size'));
IDENTIFY_SYSTEM \gset
\echo :systemid :timeline
select :timeline > 1 as has_history \gset
\if :has_history
TIMELINE_HISTORY :timeline;
\endif
"""
_STANDBYS_SQL = """
select application_name, state, greatest(pg_current_wal_flush_lsn() - replay_lsn, 0),
  greatest(round(extract(epoch from replay_lag) * 1000), 0) from pg_stat_replication order by 1
"""


class Instance:
    """PostgreSQL on this node."""

    def __init__(self, settings: Settings) -> None:
        """Raises AgentError if PostgreSQL was never installed."""
        ids = ids_of("postgres")
        if ids is None:
            raise AgentError(
                "PostgreSQL is not installed: there is no user postgres", ERR_INSTALLED
            )
        self._settings, self._ids = settings, ids
        self.path = settings.pgdata
        self._passfile = SOCKETS / f".paceline-{settings.resource}.pgpass"

    def check_installed(self) -> None:
        """Raise AgentError unless the programs are there. A server can outlive them."""
        bindir = self._settings.bindir
        if not (bindir / "pg_ctl").exists():
            raise AgentError(f"PostgreSQL is not installed in {bindir}", ERR_INSTALLED)

    def as_owner(self) -> AbstractContextManager[None]:
        """Act with the rights of the user `postgres`."""
        return rights_of(self._ids)

    # ---- programs ----

    def run(self, program: str, *words: str | Path, text: str = "") -> str:
        """Run a program of PostgreSQL, or one with a full path, as its user. Raises AgentError."""
        process = self._spawn(program, *words)
        out, err = process.communicate(text)
        if process.returncode:
            said = err.strip().splitlines()
            # The server logs its shutdown after the reason for it.
            lines = " ".join(([line for line in said if "FATAL:" in line] or said)[-3:])
            raise AgentError(f"{program} failed: {lines.replace(self._settings.password, '***')}")
        return out

    def _spawn(self, program: str, *words: str | Path) -> "subprocess.Popen[str]":
        return subprocess.Popen(
            [self._settings.bindir / program, *words],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
            cwd="/",
            env={
                # The server needs it for commands such as `archive_command`.
                "PATH": os.environ.get("PATH", os.defpath),
                "LANG": "C.UTF-8",
                "PGPASSFILE": str(self._passfile),
            },
            user=self._ids.uid,
            group=self._ids.gid,
            extra_groups=self._ids.groups,
        )

    def control(self, action: str, *words: str | Path) -> None:
        """Run `pg_ctl` and wait for the result. Raises AgentError."""
        self.run("pg_ctl", action, "--pgdata", self.path, "--wait", "--timeout", _DAY_S, *words)

    def start_standby(self, *, stall_s: float = math.inf) -> None:
        """Start the server as a standby, and wait until its data is consistent.

        Raises AgentError if it exits, or needs one WAL segment for longer than `stall_s`.
        """
        log = self.path / "startup.log"
        words = ("start", "--pgdata", self.path, "--log", log, "--wait", "--timeout", _DAY_S)
        process, segment, since = self._spawn("pg_ctl", *words), "", time.monotonic()
        while True:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.communicate(timeout=1)
                break
            if (now := self._find_replayed_segment()) > segment:
                segment, since = now, time.monotonic()
            if segment and time.monotonic() - since > stall_s:
                self.control("stop", "--mode=immediate")
                process.communicate()
                raise AgentError(f"PostgreSQL has waited {stall_s} s for WAL")
        if process.returncode:
            raise AgentError(f"PostgreSQL did not start: see {log} and {self.path / 'log'}")

    def _find_replayed_segment(self) -> str:
        """Return the segment in the startup process's title: no query is possible yet."""
        for title in self._titles("startup").values():
            if found := re.search(r" [0-9A-F]{8}([0-9A-F]{16})", title):
                return found[1]
        return ""

    def _titles(self, kind: str) -> dict[int, str]:
        """Return the titles of the server's processes of one kind, by pid."""
        titles = {}
        for pid in self.processes():
            with contextlib.suppress(OSError):
                titles[pid] = Path(f"/proc/{pid}/cmdline").read_text(errors="replace")
        return {pid: title for pid, title in titles.items() if re.search(rf": {kind}\b", title)}

    def control_data(self) -> dict[str, str]:
        """Return what `pg_controldata` prints."""
        rows = (line.partition(":") for line in self.run("pg_controldata", self.path).splitlines())
        return {name: value.strip() for name, _, value in rows}

    # ---- the server ----

    @property
    def exists(self) -> bool:
        """Whether the data directory holds a database."""
        return (self.path / "PG_VERSION").exists()

    def processes(self) -> set[int]:
        """Return the server's processes, which all work in the data directory."""
        found, folder = set(), os.path.realpath(self.path)
        for name in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                program = os.path.basename(os.readlink(f"/proc/{name}/exe"))
                if program.startswith("postgres") and os.readlink(f"/proc/{name}/cwd") == folder:
                    found.add(int(name))
        return found

    def is_running(self) -> bool:
        """Say whether the postmaster runs. After a reboot its pid may be another program's."""
        try:
            with self.as_owner():
                pid = (self.path / "postmaster.pid").read_text().partition("\n")[0]
        except FileNotFoundError:
            return False
        return pid.isdigit() and int(pid) in self.processes()

    def kill(self) -> None:
        """Kill what is left of the server, and wait until it is gone."""
        while pids := self.processes():
            _send(signal.SIGKILL, pids)
            time.sleep(0.2)

    def wait_for_address(self) -> bool:
        """Wait until a server listens at the virtual IP; say whether one did in time."""
        server = (self._settings.address, int(self._settings.port))
        for wait_s in _ADDRESS_WAITS_S:
            next_try = time.monotonic() + wait_s
            with contextlib.suppress(OSError), socket.create_connection(server, wait_s):
                return True
            time.sleep(max(0, next_try - time.monotonic()))
        return False

    def reconnect(self) -> None:
        """Make a standby drop its connection to the primary, and open a new one at once."""
        _send(signal.SIGTERM, self._titles("walreceiver"))
        for wait_s in _RECONNECT_WAITS_S:
            time.sleep(wait_s)
            if not self._titles("walreceiver"):
                # This ends the startup process's wait for `wal_retrieve_retry_interval`.
                _send(signal.SIGHUP, self._titles("startup"))

    def begin_checkpoint(self) -> None:
        """Ask the local server for a checkpoint, and do not wait for it."""
        self._spawn("psql", "--command=checkpoint", *self._psql_words(self._settings.node))

    def conninfo(self, host: str) -> str:
        """Return how to connect to the server at an address."""
        return f"host={host} port={self._settings.port} user={ROLE} {_TCP}"

    def query(self, sql: str, node: str = "") -> str:
        """Run SQL on a node's server, by default the local one. Raises AgentError."""
        return self.run("psql", *self._psql_words(node or self._settings.node), text=sql)

    def _psql_words(self, node: str, more: str = "") -> tuple[str, ...]:
        settings = self._settings
        local = f"host={SOCKETS} port={settings.port}"
        server = local if node == settings.node else self.conninfo(settings.nodes[node])
        return ("-qAtX", "-v", "ON_ERROR_STOP=1", f"{server} dbname=postgres {more}")

    def ask(self, nodes: Iterable[str]) -> tuple[list[Server], dict[str, str]]:
        """Return the state of the servers that answer, and the error of each other one."""
        started = {
            node: self._spawn("psql", *self._psql_words(node, "replication=database"))
            for node in nodes
        }
        servers, errors = [], {}
        for node, process in started.items():
            try:
                out, err = process.communicate(_STATE_SQL, timeout=QUERY_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                process.kill()
                out, err = process.communicate()[0], "timeout"
            if process.returncode:
                errors[node] = " ".join(err.split())
            else:
                servers.append(_parse_server(node, out))
        return servers, errors

    def find_own_state(self) -> Server | None:
        """Return the state of the local server, if it answers."""
        return next(iter(self.ask([self._settings.node])[0]), None)

    def standbys(self) -> list[Standby]:
        """Return the nodes that replicate from the local server."""
        rows = (line.split("|") for line in self.query(_STANDBYS_SQL).splitlines())
        return [
            Standby(node=row[0], state=row[1], lag_bytes=int(row[2]), lag_ms=int(row[3]))
            for row in rows
            if row[0] in self._settings.nodes
        ]

    # ---- files ----

    def prepare_node(self) -> None:
        """Make the folders that the server needs, and the password file, which no backup holds."""
        for folder in (SOCKETS, self.path.parent):
            if not folder.exists():
                folder.mkdir(parents=True)
                os.chown(folder, self._ids.uid, self._ids.gid)
        self._write(self._passfile, f"*:*:*:{ROLE}:{self._settings.password}\n")

    def initialize(self) -> None:
        """Prepare the first primary: a new database, or the existing one. It can be repeated."""
        settings = self._settings
        if not self.exists:
            self.run(
                "initdb", "--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256",
                "--pgdata", self.path,
            )  # fmt: skip
        main, hba = self.path / "postgresql.conf", self.path / "pg_hba.conf"
        with self.as_owner():
            if settings.initial_config:
                # In the data directory, the configuration reaches the standbys with the data.
                shutil.copytree(settings.initial_config, self.path, dirs_exist_ok=True)
                self.path.chmod(0o700)
            (self.path / "standby.signal").unlink(missing_ok=True)
            text = main.read_text()
            rules = hba.read_text(errors="surrogateescape") if hba.exists() else ""
        if not settings.clients:
            # The rule for an earlier service's clients is now one of the database's own.
            self._write(hba, re.sub(rf"(?m)^(host all all .*) {_HBA_MARK}$", r"\1", rules))
        if not text.startswith(_DEFAULTS):
            self._write(main, f"{_DEFAULTS}\n{text}")
        self.configure()
        sql = _ROLE_SQL.format(role=ROLE, password=settings.password)
        words = ("--single", "-D", self.path, "-c", "exit_on_error=on", "postgres")
        self.run("postgres", *words, text=sql)

    def configure(self, source: str = "") -> None:
        """Write the settings that the cluster relies on. Replicate from `source`, or the VIP."""
        settings = self._settings
        upstream = self.conninfo(source or settings.address)
        if not source:
            upstream += " target_session_attrs=primary"
        upstream += f" passfile={self._passfile} application_name={settings.node}"
        own = {
            "data_directory": self.path,
            "hba_file": self.path / "pg_hba.conf",
            "ident_file": self.path / "pg_ident.conf",
            "external_pid_file": SOCKETS / f"paceline-{settings.resource}.pid",
            "listen_addresses": "*",
            "port": settings.port,
            "hot_standby": "on",
            "wal_log_hints": "on",
            "recovery_target_timeline": "latest",
            "primary_conninfo": upstream,
            "synchronous_standby_names": "",
        }
        if settings.is_synchronous:
            names = ", ".join(f'"{node}"' for node in settings.nodes)
            count = standbys_per_commit(len(settings.nodes))
            own["synchronous_standby_names"] = f"ANY {count} ({names})"
            own |= {"synchronous_commit": "on", "fsync": "on"}
        lines = "".join(f"{name} = '{value}'\n" for name, value in own.items())
        self._write(self.path / "paceline.conf", f"# Rewritten by Paceline at each start.\n{lines}")
        # What comes last wins, and ALTER SYSTEM wins over all files.
        self._edit("postgresql.conf", re.escape(_INCLUDE), last=[_INCLUDE])
        self._edit("postgresql.auto.conf", rf"\s*({'|'.join(own)})\s*=.*")
        sources = ["samenet", *map(_hba_address, settings.nodes.values())]
        access = f"host replication,postgres {ROLE} {{}} scram-sha-256 {_HBA_MARK}"
        clients = f"host all all {settings.clients} scram-sha-256 {_HBA_MARK}"
        self._edit(
            "pg_hba.conf",
            f".* {_HBA_MARK}",
            first=[access.format(source) for source in sources],
            last=[clients] if settings.clients else [],
        )

    def become_standby(self) -> None:
        """Make sure that the stopped server starts, and as a standby.

        The history of a timeline that this node never reached is removed. If the node has diverged
        from it, PostgreSQL would refuse to start; otherwise it fetches the file again.
        """
        self._write(self.path / "standby.signal", "")
        control = self.control_data()
        with self.as_owner():
            (self.path / "postmaster.pid").unlink(missing_ok=True)
            if (self.path / "backup_label").exists():
                return
            wal = self.path / "pg_wal"
            reached = max(
                int(control["Latest checkpoint's TimeLineID"]),
                int(control["Min recovery ending loc's timeline"]),
                *(int(path.name[:8], 16) for path in wal.glob("[0-9A-F]" * 24)),
            )
            for timeline in self._known_timelines():
                if timeline > reached:
                    (wal / f"{timeline:08X}.history").unlink()

    def find_election(self) -> Election | None:
        """Return the election in the data directory, as if this node had won it."""
        with self.as_owner(), contextlib.suppress(FileNotFoundError):
            text = (self.path / ELECTION_FILE).read_text(errors="replace")
            return find_last_election({self._settings.node: text.strip()})
        return None

    def store_election(self, election: Election) -> None:
        """Write an election into the data directory."""
        self._write(self.path / ELECTION_FILE, f"{election}\n")

    def newest_timeline(self) -> int:
        """Return the highest timeline that has a history file here."""
        with self.as_owner():
            return max(self._known_timelines(), default=1)

    def skip_timelines(self, timelines: Iterable[int]) -> None:
        """Keep a promotion from using these numbers: it takes the first without a history file."""
        for timeline in timelines:
            path = self.path / "pg_wal" / f"{timeline:08X}.history"
            if not path.exists():
                self._write(path, "# Reserved by a promotion that this node did not follow.\n")

    def _known_timelines(self) -> list[int]:
        paths = (self.path / "pg_wal").glob("[0-9A-F]" * 8 + ".history")
        return [int(path.stem, 16) for path in paths]

    def _edit(
        self, name: str, dropped: str, *, first: Iterable[str] = (), last: Iterable[str] = ()
    ) -> None:
        path = self.path / name
        with self.as_owner():
            old = path.read_text(errors="surrogateescape").splitlines() if path.exists() else []
        new = [*first, *(line for line in old if not re.fullmatch(dropped, line)), *last]
        if new != old:
            self._write(path, "".join(f"{line}\n" for line in new))

    def _write(self, path: Path, text: str) -> None:
        with self.as_owner():
            replace_file(path, text.encode(errors="surrogateescape"), mode=0o600)


def _send(number: signal.Signals, pids: Iterable[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def _hba_address(host: str) -> str:
    if ":" in host:
        return f"{host}/128"
    return f"{host}/32" if re.fullmatch(r"[\d.]+", host) else host


def _parse_server(node: str, text: str) -> Server:
    state, identity, *history = text.split("\n", 2)
    is_primary, lsn, has_replayed_all, is_streaming, oldest, segment_bytes = state.split("|")
    system, timeline = identity.split()
    ancestors = parse_history("".join(history).partition("|")[2])
    return Server(
        node=node,
        system=system,
        position=Position(timeline=int(timeline), lsn=parse_lsn(lsn), ancestors=ancestors),
        is_primary=is_primary == "t",
        has_replayed_all=has_replayed_all == "t",
        is_streaming=is_streaming == "t",
        oldest_lsn=(int(oldest[:8], 16) << 32) + int(oldest[8:], 16) * int(segment_bytes),
    )
