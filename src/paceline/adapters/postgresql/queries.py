"""SQL to the local server and to those of the other nodes.

The agent uses replication connections, which work when clients have used up `max_connections`.
Locally it logs in as `postgres`, and if the user's rules do not allow that, as the standbys do.
"""

import contextlib
import json
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from paceline.adapters.postgresql import start_obstacles
from paceline.adapters.postgresql.instance import LIMITS, Instance
from paceline.adapters.postgresql.settings import AgentError
from paceline.model.postgresql.report import Slot, Standby
from paceline.model.postgresql.slots import SlotChanges
from paceline.model.postgresql.wal import Position, Server, lsn_text, parse_history, parse_lsn

ROLE = "paceline_replication"
QUERY_TIMEOUT_S = 20
SLOW_S = 0.5
"""If an observation takes longer, the test for a hang begins beside it."""
SWITCH_WAL_SQL = "SELECT pg_create_restore_point('paceline'), pg_switch_wal()"
"""PostgreSQL does not leave an empty segment, so this writes a harmless record first."""
_ADDRESS_WAITS_S = tuple(0.03 * 1.1**number for number in range(50))
"""For each try to reach the virtual IP, 35 s in all. TCP alone tries again only after a second."""
_TCP = (
    "connect_timeout=5 keepalives_idle=5 keepalives_interval=2 keepalives_count=5"
    " tcp_user_timeout=15000"
)
"""A node that loses power closes no connection."""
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
_DETAILS_SQL = f"""
with own as (select coalesce(case when pg_is_in_recovery() then pg_last_wal_receive_lsn()
  else pg_current_wal_flush_lsn() end, '0/0') as lsn)
select jsonb_build_object(
  'lsn', lsn - '0/0',
  'settings', (select jsonb_object_agg(name, setting) from pg_settings
    where name = any ('{{{",".join(_OBSERVED)}}}')),
  'pending', array(select name from pg_settings where pending_restart
    or source = 'command line' and name = any ('{{{",".join(LIMITS)}}}') order by 1),
  'is_paused', case when pg_is_in_recovery() then pg_is_wal_replay_paused() else false end,
  'is_checkpointer_idle', exists (select from pg_stat_activity where backend_type = 'checkpointer'
    and wait_event in ('CheckpointerMain', 'CheckpointWriteDelay')),
  'senders', array(select jsonb_build_array(application_name, usename, state,
    coalesce(flush_lsn - '0/0', 0), greatest(lsn - replay_lsn, 0),
    greatest(round(extract(epoch from replay_lag) * 1000), 0)) from pg_stat_replication),
  'slots', array(select to_jsonb(s) from pg_replication_slots s where not temporary
    order by slot_name),
  'overrides', array(select concat('ROLE ', coalesce(quote_ident(rolname), 'ALL'),
      ' IN DATABASE ' || quote_ident(datname))
    from pg_db_role_setting left join pg_roles on pg_roles.oid = setrole
      left join pg_database on pg_database.oid = setdatabase, unnest(setconfig) as line
    where line ~* '^synchronous_commit=(?!(on|true|yes|1|remote_apply)$)' order by 1),
  'unarchived', (select last_failed_wal from pg_stat_archiver
    where current_setting('archive_mode') <> 'off'
    and last_failed_time > coalesce(last_archived_time, '-infinity'))
) from own;
"""


class UnansweredError(AgentError):
    """The local server could not be asked."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """The local server at one moment.

    `lsn` is what a primary has flushed, or a standby has received. `impostors` are other users that
    replicate under a node's name. `overrides` are the roles and databases with a lower
    `synchronous_commit`, in the words of `ALTER`. Archiving fails at the file `unarchived`.
    """

    server: Server
    lsn: int
    settings: Mapping[str, str]
    pending_restart: tuple[str, ...]
    is_paused: bool
    is_checkpointer_idle: bool
    senders: tuple[Standby, ...]
    impostors: tuple[str, ...]
    slots: tuple[Slot, ...]
    overrides: tuple[str, ...]
    unarchived: str


class Queries:
    """The servers of all nodes, as this node reaches them."""

    def __init__(self, instance: Instance) -> None:
        """Connect to nothing yet."""
        self._instance, self._settings = instance, instance.settings

    def conninfo(self, host: str) -> str:
        """Return how a standby connects to the server at an address."""
        return f"host={host} port={self._settings.port} user={ROLE} {_TCP}"

    def _psql(self, server: str, *words: str) -> "subprocess.Popen[str]":
        target = f"{server} dbname=postgres replication=database application_name=paceline"
        return self._instance.spawn("psql", "-qAtXw", "-v", "ON_ERROR_STOP=1", *words, target)

    def _as_postgres(self) -> str:
        return f"host={self._instance.local_host()} port={self._settings.port} connect_timeout=5"

    def _as_standby(self, node: str) -> str:
        return self.conninfo(self._settings.nodes.get(node, "localhost"))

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
        if node in ("", self._settings.node):
            process = self._psql(self._as_postgres())
            try:
                return self._finish(process, sql, timeout_s, if_slow)
            except UnansweredError as error:
                if process.returncode != _LOGIN_FAILED or "timeout expired" in str(error):
                    raise
        return self._finish(
            self._psql(self._as_standby(node or self._settings.node)), sql, timeout_s, if_slow
        )

    def begin_checkpoint(self) -> None:
        """Ask the local server for a checkpoint, and do not wait for it."""
        self._psql(self._as_postgres(), "--command=checkpoint")

    def ask(self, nodes: Iterable[str]) -> tuple[list[Server], dict[str, str]]:
        """Return the state of the servers that answer, and the error of each other one."""
        own, servers, errors = self._settings.node, [], {}
        started = {x: None if x == own else self._psql(self._as_standby(x)) for x in sorted(nodes)}
        for node, process in started.items():
            try:
                if process is None:
                    text = self.run(_STATE_SQL)
                else:
                    text = self._finish(process, _STATE_SQL, QUERY_TIMEOUT_S)
                servers.append(_parse_server(node, text))
            except UnansweredError as error:
                errors[node] = str(error)
        return servers, errors

    def find_own_state(self) -> Server | None:
        """Return the state of the local server, if it answers."""
        return next(iter(self.ask([self._settings.node])[0]), None)

    def observe(self) -> Observation:
        """Return all that a check needs of the local server. Raises UnansweredError, HangError."""
        text = self.run(_DETAILS_SQL + _STATE_SQL, if_slow=self._instance.responds)
        details, _, state = text.partition("\n")
        found, nodes = json.loads(details), {name.lower(): name for name in self._settings.nodes}
        rows = [row for row in found["senders"] if row[0].lower() in nodes]
        return Observation(
            server=_parse_server(self._settings.node, state),
            lsn=found["lsn"],
            settings=found["settings"],
            pending_restart=tuple(found["pending"]),
            is_paused=found["is_paused"],
            is_checkpointer_idle=found["is_checkpointer_idle"],
            senders=tuple(
                Standby(
                    node=nodes[name.lower()], state=state, flushed_lsn=lsn, lag_bytes=lag, lag_ms=ms
                )
                for name, user, state, lsn, lag, ms in rows
                if user == ROLE
            ),
            impostors=tuple(sorted({row[1] for row in rows} - {ROLE})),
            slots=tuple(map(_parse_slot, found["slots"])),
            overrides=tuple(found["overrides"]),
            unarchived=found["unarchived"] or "",
        )

    def change_slots(self, changes: SlotChanges) -> None:
        """Change the local server's slots, whose names need no quoting. Raises UnansweredError."""
        calls = (
            *(f"pg_drop_replication_slot('{name}')" for name in changes.drop),
            *(f"pg_create_physical_replication_slot('{name}', true)" for name in changes.create),
            *(f"pg_replication_slot_advance('{x}', '{lsn_text(to)}')" for x, to in changes.advance),
        )
        if calls:
            self.run("".join(f"select {call};\n" for call in calls))

    def wait_for_address(self) -> bool:
        """Wait until a server listens at the virtual IP; say whether one did in time."""
        server = (self._settings.address, int(self._settings.port))
        for wait_s in _ADDRESS_WAITS_S:
            next_try = time.monotonic() + wait_s
            with contextlib.suppress(OSError), socket.create_connection(server, wait_s):
                return True
            time.sleep(max(0, next_try - time.monotonic()))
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
