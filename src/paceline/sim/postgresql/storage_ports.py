"""The ports of `ports.postgresql.storage`, on the model server."""

from collections.abc import Callable, Iterable, Mapping

from paceline.model.postgresql.report import Fault
from paceline.model.postgresql.wal import Server
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import (
    BACKUP_LABEL,
    CONTROL_FILE,
    STANDBY_SIGNAL,
    DiskTrouble,
    Wiring,
    WriteFailure,
)
from paceline.sim.postgresql.directory import Kind, common_count, new_directory
from paceline.sim.postgresql.network import reaches
from paceline.sim.postgresql.server import Full, Postmaster
from paceline.sim.postgresql.server_ports import PROGRAM_S, HostPort, settings_of

COPY_S = 2
"""How long `initdb`, `pg_rewind` and a base backup take."""


class ModelFiles(HostPort):
    """The local data directory. Reading works on a frozen disk, as after `fsfreeze`."""

    def has(self, name: str) -> bool:
        directory = self._host.directory
        return directory is not None and (name == CONTROL_FILE or name in directory.files)

    def read(self, name: str) -> str:
        return self._host.directory.files.get(name, "") if self._host.directory else ""

    def write(self, name: str, text: str) -> None:
        if self._host.get_directory().files.get(name) != text:
            self._host.write_file()
            self._host.get_directory().files[name] = text

    def remove(self, name: str) -> None:
        if self.has(name):
            self._host.flush()
            self._host.get_directory().files.pop(name, None)

    def is_empty(self) -> bool:
        return self._host.directory is None

    def wal_folder(self) -> str:
        return ""

    def try_write(self, *, may_recycle: bool) -> WriteFailure | None:
        self._host.flush()
        if (full := self._host.full) is None:
            return None
        folder = f"/{full.name.lower()}"
        return WriteFailure(folder, folder, DiskTrouble.FULL, is_tablespace=full is Full.TABLESPACE)

    def prepare_node(self) -> None:
        self._kernel.sleep(PROGRAM_S)

    def initialize(self) -> None:
        self._kernel.sleep(COPY_S)
        if self._host.directory is None:
            self._host.directory = new_directory(str(int(self._kernel.now_s * 1e6)))
        self.remove(STANDBY_SIGNAL)
        self.configure(Wiring(standby_names=""))

    def configure(self, wiring: Wiring) -> None:
        if self._host.get_directory().wiring != wiring:
            self._host.write_file()
            self._host.get_directory().wiring = wiring

    def prepare_start(self, wiring: Wiring) -> None:
        self.configure(wiring)

    def enforce(self, wiring: Wiring, running: Mapping[str, str]) -> bool:
        is_applied = all(running.get(x, value) == value for x, value in settings_of(wiring).items())
        if is_applied and self._host.get_directory().wiring == wiring:
            return False
        self.configure(wiring)
        self._kernel.sleep(PROGRAM_S)
        if self._host.server is not None:
            self._host.server.reload()
        return True

    def requires_tls(self) -> bool:
        return True

    def check_parameters(self) -> None:
        self._log_in()

    def become_standby(self) -> None:
        self.write(STANDBY_SIGNAL, "")
        self._kernel.sleep(PROGRAM_S)
        if not self.has(BACKUP_LABEL):
            directory = self._host.get_directory()
            for timeline in [x for x in directory.histories if x > directory.wal[-1].timeline]:
                del directory.histories[timeline]

    def ancestors(self, timeline: int) -> tuple[tuple[int, int], ...]:
        return self._host.get_directory().histories.get(timeline, ())

    def newest_timeline(self) -> int:
        return max(self._host.get_directory().histories, default=1)

    def skip_timelines(self, timelines: Iterable[int]) -> None:
        for timeline in timelines:
            self._host.flush()
            self._host.get_directory().histories.setdefault(timeline, ())


class ModelCopier(HostPort):
    """`pg_rewind` and `pg_basebackup`."""

    def is_unfinished(self) -> bool:
        return self._host.is_copy_unfinished

    def keep_copy(self) -> str:
        self._host.write_file()
        return "/data.diverged"

    def rewind(self, primary: Server, say: Callable[[str], None]) -> None:
        host = self._host
        while True:
            source = self._log_in(primary.node)
            theirs = source.directory
            if theirs.wal[theirs.checkpoint].timeline >= primary.position.timeline:
                break
            self._kernel.sleep(1)
        host.flush()
        host.is_copy_unfinished, own = True, host.get_directory()
        if host.server is not None or own.system != theirs.system:
            raise AgentError("pg_rewind failed: the target runs, or is from a different system")
        count = common_count(own.wal, theirs.wal)
        if count == len(own.wal) or own.wal[-1].timeline == source.timeline:
            return
        copy = theirs.backup(own.last_checkpoint(count))
        self._copy_from(source, "pg_rewind", say)
        # It needs the WAL that was written while the files were copied, and does not have it yet.
        copy.consistent_count, host.directory = len(theirs.wal), copy

    def finish_rewind(self) -> None:
        self._host.flush()
        self._host.is_copy_unfinished = False

    def check_room(self, primary: Server, *, is_discarding: bool) -> None:
        self._kernel.sleep(PROGRAM_S)
        if self._host.full is Full.DATA:
            raise AgentError("the disk has no room for a base backup")

    def discard(self) -> None:
        self._host.flush()
        self._host.directory, self._host.is_copy_unfinished = None, True

    def clone(self, primary: Server, wal_folder: str, say: Callable[[str], None]) -> str:
        host = self._host
        host.flush()
        source = self._network.hosts[primary.node].server
        if source is None or not source.can_write or not reaches(host, source.host):
            raise AgentError("pg_basebackup failed: could not connect to the server")
        source.checkpoint()
        checkpoint = source.directory.checkpoint
        self._copy_from(source, "pg_basebackup", say)
        source.write(Kind.CHANGE)
        old, host.directory = host.directory, source.directory.backup(checkpoint)
        host.is_copy_unfinished = False
        return "/data.replaced" if old else ""

    def record_loss(self, kept: str, text: str) -> None:
        self._host.flush()
        self._host.losses[kept] = text

    def read_losses(self) -> dict[str, str]:
        return dict(self._host.losses)

    def _copy_from(self, source: Postmaster, program: str, say: Callable[[str], None]) -> None:
        say("0% of 30 MB")
        self._kernel.sleep(COPY_S)
        self._host.flush()
        if not (source.can_write and reaches(self._host, source.host)):
            raise AgentError(f"{program} failed: server closed the connection unexpectedly")


class NoArchive:
    """The archive of a database with `archive_mode = off`."""

    def keep_pending(self) -> None:
        """No file waits."""

    def has_work(self) -> bool:
        return False

    def push(self) -> None:
        """No file waits."""

    def find_fault(self, *, is_stopped: bool) -> Fault | None:
        return None
