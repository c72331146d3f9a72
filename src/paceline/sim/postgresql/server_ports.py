"""The ports of `ports.postgresql.server`, on the model server."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from paceline.model.postgresql.report import HANGS, STREAMING, Slot, Standby
from paceline.model.postgresql.sessions import ALL, Activity, Override
from paceline.model.postgresql.slots import SlotChanges
from paceline.model.postgresql.wal import Position, Server
from paceline.ports.postgresql.server import Control, HangError, Observation, UnansweredError
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import Wiring
from paceline.sim.postgresql.directory import SEGMENT_BYTES, Kind, State
from paceline.sim.postgresql.network import CONNECT_S, Network, reaches
from paceline.sim.postgresql.server import APP_ROLE, Postmaster, Role

PROGRAM_S, START_S = 0.02, 0.2
"""How long a program such as `psql` takes, and the start of a postmaster."""
SIGNAL_WAIT_S, KILL_WAIT_S, ANSWER_WAIT_S, QUERY_WAIT_S = 5, 10, 10, 20
SENDERS_WAIT_S, RETURNING_WAIT_S, CUT_OFF_WAIT_S = 60, 3, 1
"""The limits of the real adapters."""
_LIMITS = {"max_connections": 100, "max_wal_senders": 10}
_OVERRIDE = Override(APP_ROLE, ALL, "ROLE app")
_FIXED_SETTINGS = {
    "synchronous_commit": "on",
    "fsync": "on",
    "restore_command": "",
    "max_slot_wal_keep_size": "4096",
    "default_transaction_read_only": "off",
    "wal_segment_size": str(SEGMENT_BYTES),
    **{name: str(value) for name, value in _LIMITS.items()},
}


def settings_of(wiring: Wiring) -> dict[str, str]:
    """Return the settings that a wiring stands for."""
    return {
        "synchronous_standby_names": wiring.standby_names,
        "primary_slot_name": wiring.slot,
        "primary_conninfo": f"host={wiring.source}",
    }


class HostPort:
    """A port of one machine."""

    def __init__(self, network: Network, node: str) -> None:
        self._network, self._host, self._kernel = network, network.hosts[node], network.kernel

    def _log_in(self, node: str = "") -> Postmaster:
        """Return a server that takes SQL, by default the local one. Raises UnansweredError."""
        host = self._network.hosts[node or self._host.name]

        def is_answered() -> bool:
            is_silent = host.server is not None and (host.server.is_hung or host.server.is_locked)
            return reaches(self._host, host) and not is_silent

        self._kernel.sleep(PROGRAM_S)
        if not self._kernel.wait_for(is_answered, CONNECT_S):
            raise UnansweredError("timeout expired")
        if host.server is None:
            raise UnansweredError("Connection refused")
        if host.cannot_fork:
            raise UnansweredError("could not fork new process for connection")
        if not host.server.is_open:
            raise UnansweredError("FATAL: the database system is not accepting connections")
        if host.refuses_logins and host is not self._host:
            raise UnansweredError('FATAL: permission denied for database "postgres"')
        return host.server

    def _check_no_hang(self) -> None:
        host = self._host
        if not self._kernel.wait_for(
            lambda: host.server is None or not host.server.is_hung, ANSWER_WAIT_S
        ):
            raise HangError(HANGS)


class ModelInstance(HostPort):
    """The local server, without SQL."""

    def check_installed(self) -> None:
        """The programs are always there."""

    def check_start(self, known: Mapping[str, str], slots: int) -> None:
        self._kernel.sleep(PROGRAM_S)

    def read_setting(self, name: str) -> str:
        self._kernel.sleep(PROGRAM_S)
        wiring = self._host.get_directory().wiring
        return (_FIXED_SETTINGS | settings_of(wiring) | {"port": "5432"})[name]

    def control(self) -> Control:
        self._kernel.sleep(PROGRAM_S)
        directory = self._host.get_directory()
        checkpoint = directory.wal[directory.checkpoint]
        reached = Position(timeline=checkpoint.timeline, lsn=checkpoint.start + 1)
        is_crashed = directory.state is State.IN_PRODUCTION and not self._host.server
        if directory.consistent_count > directory.checkpoint + 1 and not is_crashed:
            needed = directory.wal[: directory.consistent_count][-1]
            reached = Position(timeline=needed.timeline, lsn=needed.end)
        return Control(
            system=directory.system,
            is_shut_down=directory.state in (State.SHUT_DOWN, State.SHUT_DOWN_IN_RECOVERY),
            is_clean=directory.state is State.SHUT_DOWN,
            is_in_backup=directory.is_in_backup,
            reached=reached,
            limits=_LIMITS,
        )

    def has_processes(self) -> bool:
        return self.is_running() or self._host.has_stuck_processes

    def is_running(self) -> bool:
        return self._host.server is not None

    def is_stopping(self) -> bool:
        return self._host.server is not None and self._host.server.is_stopping

    def is_in_recovery(self) -> bool:
        return self._host.server is not None and self._host.server.role is not Role.PRIMARY

    def replayed_file(self) -> str:
        server = self._host.server
        if server is None or server.role is Role.PRIMARY:
            return ""
        high, low = divmod(server.replayed.end, 1 << 32)
        return f"{server.replayed.timeline:08X}{high:08X}{low // SEGMENT_BYTES:08X}"

    def is_streaming(self) -> bool:
        return self._host.server is not None and self._host.server.receiver is not None

    def responds(self) -> bool:
        self._kernel.sleep(PROGRAM_S)
        self._check_no_hang()
        return self.is_running() and not self._host.cannot_fork

    def has_blocked_sessions(self) -> bool:
        return self._host.server is not None and self._host.server.is_locked

    def waiting_commits(self) -> frozenset[int]:
        return frozenset() if self._host.server is None else self._host.server.waiting_lsns

    def is_replay_blocked(self) -> bool:
        return self._host.server is not None and self._host.server.is_replay_blocked

    def end_standby_transactions(self) -> None:
        server = self._host.server
        if server is not None and server.role is Role.STANDBY and server.has_query:
            server.has_query = False
            self._host.ended_queries += 1

    def start(
        self, options: Iterable[str] = (), is_enough: Callable[[], bool] | None = None
    ) -> None:
        host = self._host
        self._kernel.sleep(START_S)
        host.write_file()
        if self.has_processes():
            self.kill()
            raise AgentError("PostgreSQL did not start: could not bind its port")
        is_pinned = "--recovery_target_timeline=current" in options
        server = host.server = Postmaster(host, is_pinned=is_pinned)
        while not self._kernel.wait_for(lambda: host.server is not server or server.is_open, 1):
            if is_enough is not None and is_enough():
                return
        if host.server is not server:
            raise AgentError("PostgreSQL did not start: it has exited")

    def promote(self) -> None:
        self._host.write_file()
        server = self._host.server
        if server is None or server.role is not Role.STANDBY:
            raise AgentError("pg_ctl failed: cannot promote server; server is not in standby mode")
        server.is_promoting = True

    def shut_down(
        self, limit_s: float, *, is_returning: bool = False, is_cut_off: bool = False
    ) -> None:
        host, kernel = self._host, self._kernel
        kernel.sleep(PROGRAM_S)
        server, deadline_s = host.server, kernel.now_s + limit_s
        if server is not None and kernel.wait_for(lambda: not server.is_hung, SIGNAL_WAIT_S):
            server.begin_shutdown()
            kernel.sleep(START_S + host.flush_s)
            is_free = kernel.wait_for(
                lambda: host.server is not server or not _blocks_shutdown(server), limit_s
            )
            if is_free and host.server is server:
                server.write_shutdown_checkpoint()
                wait_s = RETURNING_WAIT_S if is_returning else SENDERS_WAIT_S
                wait_s = CUT_OFF_WAIT_S if is_cut_off else wait_s
                kernel.wait_for(
                    lambda: all(x.flushed_lsn >= server.replayed.end for x in server.senders),
                    min(wait_s, deadline_s - kernel.now_s),
                )
        self.kill()

    def kill(self) -> None:
        self._kernel.sleep(PROGRAM_S)
        if self._host.server is not None:
            self._host.server.was_stopped_by_agent = True
        self._host.kill_server()
        if not self._kernel.wait_for(lambda: not self._host.has_stuck_processes, KILL_WAIT_S):
            raise AgentError("a process of PostgreSQL cannot be killed")

    def reload(self) -> None:
        self._kernel.sleep(PROGRAM_S)
        if self._host.server is not None:
            self._host.server.reload()

    def reconnect(self) -> None:
        self._kernel.sleep(PROGRAM_S)
        if (server := self._host.server) is not None and not server.is_hung:
            server.receiver, server.retry_s = None, 0.0
        self._kernel.sleep(START_S)


def _blocks_shutdown(server: Postmaster) -> bool:
    return server.is_hung or server.host.is_frozen


class ModelWalReader(HostPort):
    """The local WAL files."""

    def check_installed(self) -> None:
        """The programs are always there."""

    def find_state(self) -> Server | None:
        self._kernel.sleep(PROGRAM_S)
        directory, server = self._host.directory, self._host.server
        if directory is None or directory.is_in_backup:
            return None
        state = Server(
            node=self._host.name,
            system=directory.system,
            position=directory.position(len(directory.wal)),
            is_primary=server is not None and server.role is not Role.STANDBY,
            has_replayed_all=server is not None and _seems_to_wait(server),
            is_streaming=server is not None and server.receiver is not None,
            is_open=False,
            oldest_lsn=SEGMENT_BYTES,
        )
        self._kernel.sleep(PROGRAM_S)
        return state


class ModelQueries(HostPort):
    """SQL. An answer is already a little old when it arrives."""

    def ask(self, nodes: Iterable[str]) -> tuple[list[Server], dict[str, str]]:
        servers, errors = [], {}

        def ask_one(node: str) -> None:
            try:
                servers.append(_state_of(self._log_in(node)))
            except UnansweredError as error:
                errors[node] = str(error)

        asking = [self._kernel.spawn(self._host.name, partial(ask_one, x)) for x in sorted(nodes)]
        self._kernel.sleep(2 * PROGRAM_S)
        self._kernel.wait_for(lambda: not any(each.is_alive for each in asking))
        return sorted(servers, key=lambda each: each.node), errors

    def observe(self) -> Observation:
        self._check_no_hang()
        server = self._log_in()
        server.observed_s, is_primary = self._kernel.now_s, server.role is Role.PRIMARY
        lsn = server.replayed.end if is_primary else server.received_lsn
        target = {"recovery_target_timeline": "current" if server.is_pinned else "latest"}
        active = {each.slot for each in server.senders}
        seen = Observation(
            server=_state_of(server),
            lsn=lsn,
            inserted_lsn=lsn if is_primary else 0,
            settings=_FIXED_SETTINGS | settings_of(server.wiring) | target,
            pending_restart=(),
            is_paused=server.is_paused,
            is_checkpointer_idle=True,
            is_writing_wal=self._host.is_frozen,
            has_free_sender=True,
            senders=tuple(
                Standby(
                    node=each.standby.host.name,
                    state=STREAMING if each.has_caught_up else "catchup",
                    flushed_lsn=each.flushed_lsn,
                    lag_bytes=max(0, lsn - each.replayed_lsn),
                )
                for each in server.senders
            ),
            impostors=(),
            slots=tuple(
                Slot(name=name, restart_lsn=restart_lsn, is_active=name in active)
                for name, restart_lsn in sorted(server.directory.slots.items())
            ),
            activity=Activity(
                sessions=tuple(server.sessions),
                overrides=(_OVERRIDE,) if server.replayed.is_lowered else (),
                now_us=int(self._kernel.now_s * 1e6),
            ),
            unarchived="",
        )
        self._kernel.sleep(PROGRAM_S)
        return seen

    def standby_names(self) -> str:
        return self._log_in().wiring.standby_names

    def _log_in_to_write(self, timeout_s: float = QUERY_WAIT_S) -> Postmaster:
        server = self._log_in()
        if not self._kernel.wait_for(lambda: not self._host.is_frozen, timeout_s):
            raise UnansweredError(f"no answer within {timeout_s:g} s")
        if self._host.server is not server or not server.is_open:
            raise UnansweredError("server closed the connection unexpectedly")
        return server

    def checkpoint(self, timeout_s: float) -> None:
        self._log_in_to_write(timeout_s).checkpoint()

    def switch_wal(self) -> None:
        server = self._log_in_to_write()
        if server.role is not Role.PRIMARY:
            raise UnansweredError("ERROR: recovery is in progress")
        server.write(Kind.CHANGE, SEGMENT_BYTES - server.replayed.end % SEGMENT_BYTES)

    def resume_replay(self) -> None:
        self._log_in().is_paused = False

    def change_slots(self, changes: SlotChanges) -> None:
        if changes == SlotChanges():
            return
        server = self._log_in_to_write() if changes.drop or changes.create else self._log_in()
        slots, active = server.directory.slots, {each.slot for each in server.senders}

        def check_idle(name: str) -> None:
            if name in active or name not in slots:
                raise UnansweredError(f'ERROR: replication slot "{name}" is active or missing')

        for name in changes.drop:
            check_idle(name)
            del slots[name]
        for name in changes.create:
            if name in slots:
                raise UnansweredError(f'ERROR: replication slot "{name}" already exists')
            slots[name] = server.directory.wal[server.directory.checkpoint].start
        for name, lsn in changes.advance:
            check_idle(name)
            slots[name] = min(lsn, server.replayed.end)

    def end_stopped_sender(self, node: str) -> bool:
        server = self._log_in()
        before = server.senders
        server.senders = [x for x in before if not (x.is_stopped and x.standby.host.name == node)]
        return len(server.senders) < len(before)

    def is_address_served(self, wait_s: float) -> bool:
        host = self._network.find_host(self._host, "")
        is_served = host is not None and host.server is not None
        self._kernel.sleep(0 if is_served else wait_s)
        return is_served


def _waits_for_wal(server: Postmaster) -> bool:
    return server.role is Role.STANDBY and server.has_replayed_all and not server.is_paused


def _seems_to_wait(server: Postmaster) -> bool:
    """Without SQL, a startup process that sleeps in the last segment looks as if it had ended."""
    last_segment = server.directory.wal[-1].end // SEGMENT_BYTES
    may_sleep = server.is_paused or server.is_replay_blocked or server.receiver is not None
    return _waits_for_wal(server) or (
        may_sleep and server.replayed.end // SEGMENT_BYTES == last_segment
    )


def _state_of(server: Postmaster) -> Server:
    return Server(
        node=server.host.name,
        system=server.directory.system,
        position=server.directory.position(server.replayed_count),
        is_primary=server.role is Role.PRIMARY,
        has_replayed_all=_waits_for_wal(server),
        is_streaming=server.receiver is not None,
        oldest_lsn=SEGMENT_BYTES,
    )
