"""SQL to the local server and to those of the other nodes.

The agent uses replication connections, which work when clients have used up `max_connections`. If
they have used up `max_wal_senders`, it uses ordinary ones.
Locally it logs in as `postgres`, and if the user's rules do not allow that, as the standbys do.
"""

import contextlib
import json
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from threading import Thread

from paceline.adapters.postgresql import encryption, start_obstacles
from paceline.adapters.postgresql.instance import LIMITS, ROLE, LocalInstance, is_stopped
from paceline.model.postgresql.own_settings import WAITING_LEVELS
from paceline.model.postgresql.report import Slot, Standby
from paceline.model.postgresql.sessions import Activity, Override, Session
from paceline.model.postgresql.slots import SlotChanges
from paceline.model.postgresql.wal import Position, Server, lsn_text, parse_history, parse_lsn
from paceline.ports.postgresql.server import SWITCH_WAL_SQL, Observation, UnansweredError
from paceline.ports.postgresql.settings import AgentError

QUERY_TIMEOUT_S = 20
ASK_TIMEOUT_S = 6
"""For the servers' states. A node that needs longer votes through the cluster."""
SLOW_S = 0.5
"""If an observation takes longer, the test for a hang begins beside it."""
_TCP = (
    "connect_timeout=5 keepalives_idle=5 keepalives_interval=2 keepalives_count=5"
    " tcp_user_timeout=15000"
)
"""A node that loses power closes no connection."""
SESSION_OPTIONS = (
    r"options='-cdefault_transaction_isolation=read\\ committed -crole=none"
    " -cstatement_timeout=0 -clock_timeout=0 -cidle_session_timeout=0"
    " -cidle_in_transaction_session_timeout=0 -csearch_path=pg_catalog"
    " -cclient_encoding=SQL_ASCII"  # No conversion, which could fail.
    " -cclient_min_messages=error -cjit=off -cmax_parallel_workers_per_gather=0'"
)
"""They override the user's defaults for the server, a role or a database. None may be `_OBSERVED`,
and every supported version must know them."""
_LOGIN_FAILED = 2
"""The exit status of `psql`."""
_OBSERVED = (
    "synchronous_standby_names", "synchronous_commit", "fsync", "primary_conninfo",
    "primary_slot_name", "recovery_min_apply_delay", "recovery_target_timeline", "restore_command",
    "max_slot_wal_keep_size", "default_transaction_read_only", "wal_segment_size", *LIMITS,
    *start_obstacles.NAMES,
)  # fmt: skip
# A standby has replayed all its WAL when the startup process waits for more. Bytes that it received
# and did not replay are usually half a record, but may be commits. They are half a record if a new
# WAL receiver is connecting, which is started only after pg_wal was read to its end, or if the
# startup process still waits for a retry after a whole retry interval.
# The position is read last, so that it is not older than that answer.
# On an ordinary connection only a primary knows its timeline.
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
\if :is_replication
IDENTIFY_SYSTEM \gset
\else
select system_identifier as systemid,
  ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int as timeline
  from pg_control_system() \gset
\endif
\echo :systemid :timeline
select :timeline = 1 as is_first \gset
\if :is_first
\elif :is_replication
TIMELINE_HISTORY :timeline;
\else
select name, encode(pg_read_binary_file('pg_wal/' || name), 'escape')
  from concat(lpad(upper(to_hex(:timeline)), 8, '0'), '.history') as name;
\endif
"""
# This is a statement of its own, so that the catalog and the positions are read after it.
_SESSIONS_SQL = """
select to_jsonb(array(select jsonb_build_array(pid, (extract(epoch from backend_start) * 1e6)::int8,
    usesysid::int8, datid::int8, coalesce(usename, 'a dropped role'),
    case when state = 'active' and backend_type = 'client backend'
      then (extract(epoch from query_start) * 1e6)::int8 else 0 end)
  from pg_stat_activity where usesysid is not null and datid is not null
    and backend_type <> 'parallel worker' and application_name <> 'paceline'));
"""
_DETAILS_SQL = f"""
with own as (select coalesce(case when pg_is_in_recovery() then pg_last_wal_receive_lsn()
  else pg_current_wal_flush_lsn() end, '0/0') as lsn)
select jsonb_build_object(
  'lsn', lsn - '0/0',
  'inserted', case when pg_is_in_recovery() then 0 else pg_current_wal_insert_lsn() - '0/0' end,
  'now', (extract(epoch from clock_timestamp()) * 1e6)::int8,
  'settings', (select jsonb_object_agg(name, setting) from pg_settings
    where name = any ('{{{",".join(_OBSERVED)}}}')),
  'pending', array(select name from pg_settings where pending_restart
    or source = 'command line' and name = any ('{{{",".join(LIMITS)}}}') order by 1),
  'is_paused', case when pg_is_in_recovery() then pg_is_wal_replay_paused() else false end,
  'is_checkpointer_idle', exists (select from pg_stat_activity where backend_type = 'checkpointer'
    and wait_event in ('CheckpointerMain', 'CheckpointWriteDelay')),
  'is_writing_wal', exists (select from pg_stat_activity
    where wait_event ~* '^wal(init)?(write|sync|insert)$'),
  'has_free_sender', (select count(*) from pg_stat_replication where application_name <> 'paceline')
    < current_setting('max_wal_senders')::int,
  'senders', array(select jsonb_build_array(application_name, usename, state,
    coalesce(flush_lsn - '0/0', 0), greatest(lsn - replay_lsn, 0),
    greatest(round(extract(epoch from replay_lag) * 1000), 0)) from pg_stat_replication),
  'slots', array(select to_jsonb(s) from pg_replication_slots s where not temporary
    order by slot_name),
  'is_level_overridden', exists (select from pg_settings where name = 'synchronous_commit'
    and source in ('global', 'database', 'user', 'database user')),
  'overrides', array(select jsonb_build_array(setrole::int8, setdatabase::int8,
      concat('ROLE ', coalesce(quote_ident(rolname), 'ALL'),
        ' IN DATABASE ' || quote_ident(datname)))
    from pg_db_role_setting left join pg_roles on pg_roles.oid = setrole
      left join pg_database on pg_database.oid = setdatabase, unnest(setconfig) as line
    where line ~* '^synchronous_commit=(?!(on|true|yes|1|remote_apply)$)' order by 1),
  'has_remote_apply', exists (select from pg_db_role_setting, unnest(setconfig) as line
    where lower(line) = 'synchronous_commit=remote_apply'),
  'unarchived', (select last_failed_wal from pg_stat_archiver
    where current_setting('archive_mode') <> 'off'
    and last_failed_time > coalesce(last_archived_time, '-infinity'))
) from own;
"""


class Psql:
    """The servers of all nodes, as this node reaches them: the port `Queries`."""

    def __init__(self, instance: LocalInstance, has_plain_server: Callable[[], bool]) -> None:
        """Connect to nothing yet. TLS is required unless some node `has_plain_server`."""
        self._instance, self._settings = instance, instance.settings
        self._has_plain_server = has_plain_server

    def conninfo(self, host: str) -> str:
        """Return how a standby connects to the server at an address."""
        login = self._login(host)
        return login if self._has_plain_server() else f"{login} {encryption.REQUIRED}"

    def _login(self, host: str) -> str:
        return f"host={host} port={self._settings.port} user={ROLE} {_TCP}"

    def _psql(self, server: str, *, is_replication: bool) -> "subprocess.Popen[str]":
        kind = "database" if is_replication else "false"
        target = f"{server} dbname=postgres replication={kind} application_name=paceline"
        variables = ("-v", "ON_ERROR_STOP=1", "-v", f"is_replication={is_replication}")
        return self._instance.spawn("psql", "-qAtXw", *variables, f"{target} {SESSION_OPTIONS}")

    def _as_postgres(self) -> str:
        return f"host={self._instance.local_host()} port={self._settings.port} connect_timeout=5"

    def _as_standby(self, node: str) -> str:
        """The local server may not have TLS yet, and its connections do not leave the node."""
        host = self._settings.nodes.get(node, "localhost")
        return self._login(host) if node == self._settings.node else self.conninfo(host)

    def _finish(
        self,
        process: "subprocess.Popen[str]",
        sql: str,
        timeout_s: float,
        if_slow: Callable[[], object] | None = None,
    ) -> str:
        try:
            try:
                out, err = process.communicate(sql, timeout=SLOW_S if if_slow else timeout_s)
            except subprocess.TimeoutExpired:
                if if_slow is None:
                    raise
                if_slow()
                out, err = process.communicate(timeout=timeout_s)
        except subprocess.TimeoutExpired:
            raise UnansweredError(f"no answer within {timeout_s:g} s") from None
        finally:
            process.kill()
        if process.returncode:
            raise UnansweredError(" ".join(err.split()).removeprefix("psql: error: "))
        return out

    def run(
        self,
        sql: str,
        node: str = "",
        timeout_s: float = QUERY_TIMEOUT_S,
        if_slow: Callable[[], object] | None = None,
    ) -> str:
        """Run SQL on a node's server, by default the local one. Raises UnansweredError."""
        return self._run_at(self._logins(node or self._settings.node), sql, timeout_s, if_slow)

    def _logins(self, node: str) -> list[str]:
        local = [self._as_postgres()] if node == self._settings.node else []
        return [*local, self._as_standby(node)]

    def _run_at(
        self,
        logins: Sequence[str],
        sql: str,
        timeout_s: float,
        if_slow: Callable[[], object] | None = None,
    ) -> str:
        """Run SQL with the first of these logins that the server accepts."""
        process = self._psql(logins[0], is_replication=True)
        try:
            return self._finish(process, sql, timeout_s, if_slow)
        except UnansweredError as error:
            if process.returncode != _LOGIN_FAILED or "timeout expired" in str(error):
                raise
            if "max_wal_senders" in str(error):
                with contextlib.suppress(UnansweredError):
                    ordinary = self._psql(logins[0], is_replication=False)
                    return self._finish(ordinary, sql, timeout_s, if_slow)
            if len(logins) == 1:
                raise
        return self._run_at(logins[1:], sql, timeout_s, if_slow)

    def ask(self, nodes: Iterable[str]) -> tuple[list[Server], dict[str, str]]:
        """Ask the servers at the same time. Return their states, and the errors of the others."""
        texts, errors = dict[str, str](), dict[str, str]()

        def ask_one(node: str, logins: Sequence[str]) -> None:
            try:
                texts[node] = self._run_at(logins, _STATE_SQL, ASK_TIMEOUT_S)
            except (UnansweredError, OSError) as error:
                errors[node] = str(error)

        # `_logins` changes the whole process's user for a moment, so no thread may run yet.
        threads = [Thread(target=ask_one, args=(x, self._logins(x)), daemon=True) for x in nodes]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return [_parse_server(node, texts[node]) for node in sorted(texts)], errors

    def observe(self) -> Observation:
        """Return all that a check needs of the local server. Raises UnansweredError, HangError."""
        text = self.run(_SESSIONS_SQL + _DETAILS_SQL + _STATE_SQL, if_slow=self._instance.responds)
        sessions, details, state = text.split("\n", 2)
        found, nodes = json.loads(details), {name.lower(): name for name in self._settings.nodes}
        rows = [row for row in found["senders"] if row[0].lower() in nodes]
        settings = found["settings"]
        if found["is_level_overridden"]:  # Our own role or database hides the server's value.
            with contextlib.suppress(AgentError, OSError):
                settings["synchronous_commit"] = self._instance.read_setting("synchronous_commit")
        return Observation(
            server=_parse_server(self._settings.node, state),
            lsn=found["lsn"],
            inserted_lsn=found["inserted"],
            settings=settings,
            pending_restart=tuple(found["pending"]),
            is_paused=found["is_paused"],
            is_checkpointer_idle=found["is_checkpointer_idle"],
            is_writing_wal=found["is_writing_wal"],
            has_free_sender=found["has_free_sender"],
            senders=tuple(
                Standby(
                    node=nodes[name.lower()], state=state, flushed_lsn=lsn, lag_bytes=lag, lag_ms=ms
                )
                for name, user, state, lsn, lag, ms in rows
                if user == ROLE
            ),
            impostors=tuple(sorted({row[1] for row in rows} - {ROLE})),
            slots=tuple(map(_parse_slot, found["slots"])),
            activity=Activity(
                is_server_lowered=settings["synchronous_commit"] not in WAITING_LEVELS,
                sessions=tuple(Session(*row) for row in json.loads(sessions)),
                overrides=tuple(Override(*row) for row in found["overrides"]),
                now_us=found["now"],
            ),
            unarchived=found["unarchived"] or "",
            needs_apply=found["has_remote_apply"]
            or settings["synchronous_commit"] == "remote_apply",
        )

    def standby_names(self) -> str:
        """Return the value of `synchronous_standby_names`."""
        text = self.run("show synchronous_standby_names", timeout_s=ASK_TIMEOUT_S)
        return text.removesuffix("\n")

    def checkpoint(self, timeout_s: float) -> None:
        """Write a checkpoint."""
        self.run("checkpoint", timeout_s=timeout_s)

    def switch_wal(self) -> None:
        """Begin a new WAL segment."""
        self.run(SWITCH_WAL_SQL)

    def resume_replay(self) -> None:
        """End a pause of replay."""
        self.run("select pg_wal_replay_resume()")

    def end_stopped_sender(self, node: str) -> bool:
        """End the stopped WAL senders of a standby, whose name needs no quoting."""
        condition = f"usename = '{ROLE}' and application_name = '{node}'"
        pids = self.run(f"select pid from pg_stat_replication where {condition}")
        stopped = [int(pid) for pid in pids.split() if is_stopped(int(pid))]
        self._instance.end(stopped)
        return bool(stopped)

    def change_slots(self, changes: SlotChanges) -> None:
        """Change the local server's slots, whose names need no quoting. Raises UnansweredError."""
        calls = (
            *(f"pg_drop_replication_slot('{name}')" for name in changes.drop),
            *(f"pg_create_physical_replication_slot('{name}', true)" for name in changes.create),
            *(f"pg_replication_slot_advance('{x}', '{lsn_text(to)}')" for x, to in changes.advance),
        )
        if calls:
            self.run("".join(f"select {call};\n" for call in calls))

    def is_address_served(self, wait_s: float) -> bool:
        """Say whether a server accepts a TCP connection at the virtual IP."""
        server = (self._settings.address, int(self._settings.port))
        deadline = time.monotonic() + wait_s
        with contextlib.suppress(OSError), socket.create_connection(server, wait_s):
            return True
        time.sleep(max(0, deadline - time.monotonic()))
        return False


def _parse_slot(row: Mapping[str, object]) -> Slot:
    return Slot(
        name=str(row["slot_name"]),
        restart_lsn=0
        if row["wal_status"] == "lost"
        else parse_lsn(str(row["restart_lsn"] or "0/0")),
        is_logical=row["slot_type"] == "logical",
        is_active=bool(row["active"]),
        is_lost=row["wal_status"] == "lost",
        holds_rows=bool(row["xmin"] or row["catalog_xmin"]),
        fails_over=bool(row.get("failover")),
        is_synced=bool(row.get("synced")),
    )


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
