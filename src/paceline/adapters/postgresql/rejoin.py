"""Rebuild a standby from the primary, by pg_rewind or a base backup. No old data is deleted."""

import os
import shutil
import time
from pathlib import Path

from paceline.adapters.postgresql.cluster import Cluster, log
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.settings import AgentError, Settings
from paceline.adapters.storage.durable_files import replace_file, sync_folder
from paceline.model.postgresql import MAY_REJOIN, REJOINED, REPLACE_DATA, Obstacle, Server

CHECKPOINT_WAIT_S = 600
STALL_S = 45
"""How long a rewound server may wait for WAL. While its start lasts, nobody can be promoted."""


class Rejoin:
    """The ways in which the stopped local server becomes a copy of the primary."""

    def __init__(self, settings: Settings, instance: Instance, cluster: Cluster) -> None:
        """Change nothing yet."""
        self._settings, self._instance, self._cluster = settings, instance, cluster
        self._rewinding = self._beside("rewinding")

    @property
    def was_interrupted(self) -> bool:
        """Whether a rewind began and did not reach a consistent state. The data is unusable."""
        return self._rewinding.exists()

    @property
    def is_allowed(self) -> bool:
        """Whether the user has agreed that this node is rebuilt."""
        return self._settings.rejoins_automatically or self._cluster.has(MAY_REJOIN)

    def find_primary(self) -> Server | None:
        """Return the winner of the last election, if it runs as the primary on another node."""
        last = self._cluster.last_election()
        if last is None or last.node in {self._settings.node, *self._cluster.offline_nodes()}:
            return None
        servers, errors = self._instance.ask({last.node} & set(self._settings.nodes))
        for node, error in errors.items():
            log(f"{node}: {error}")
        wanted = (True, last.system, last.timeline)
        return next(
            (s for s in servers if (s.is_primary, s.system, s.position.timeline) == wanted), None
        )

    def repair(self, primary: Server, obstacle: Obstacle) -> None:
        """Rewind if that is possible, and take a base backup otherwise. Raises AgentError."""
        log(f"Rejoining, because {obstacle.text}")
        kept = []
        if obstacle.can_rewind:
            kept.append(self._keep_copy())
            try:
                self._rewind(primary)
            except AgentError as error:
                log(f"{error}; taking a base backup instead")
                self._instance.kill()
            else:
                self._record("pg_rewind", primary, kept)
                return
        self.clone(primary, kept)

    def clone(self, primary: Server, kept: list[Path] | None = None) -> None:
        """Take a base backup. The old directory is moved aside only once that is complete."""
        instance, new, kept = self._instance, self._beside("incoming"), kept or []
        if os.path.ismount(instance.path) or instance.path.is_symlink():
            raise AgentError(f"{instance.path} is a mount point or a link: use a directory in it")
        with instance.as_owner():
            shutil.rmtree(new, ignore_errors=True)
        instance.run(
            "pg_basebackup", "--dbname", self._source(primary), "--pgdata", new, "--no-password",
            "--wal-method=stream", "--checkpoint=fast",
        )  # fmt: skip
        with instance.as_owner():
            if instance.path.exists() and any(instance.path.iterdir()):
                kept.append(instance.path.rename(self._aside("replaced")))
            new.rename(instance.path)
            self._rewinding.unlink(missing_ok=True)
            sync_folder(instance.path.parent)
        self._record("base backup", primary, kept)

    def _rewind(self, primary: Server) -> None:
        instance = self._instance
        self._wait_for_checkpoint(primary)
        with instance.as_owner():
            replace_file(self._rewinding, b"", mode=0o600)
        source = f"{self._source(primary)} dbname=postgres"
        instance.run("pg_rewind", "--target-pgdata", instance.path, "--source-server", source)
        is_rewound = (instance.path / "backup_label").exists()
        if is_rewound:
            # The data is consistent only after more WAL from the primary, which may never come.
            instance.configure()
            instance.become_standby()
            instance.start_standby(stall_s=STALL_S)
        with instance.as_owner():
            self._rewinding.unlink()
            sync_folder(instance.path.parent)
        if not is_rewound:
            raise AgentError("pg_rewind found nothing to rewind")

    def _wait_for_checkpoint(self, primary: Server) -> None:
        """Wait for the primary's first checkpoint: only then does pg_rewind see its timeline."""
        sql = "select timeline_id from pg_control_checkpoint()"
        for _ in range(CHECKPOINT_WAIT_S):
            if int(self._instance.query(sql, primary.node)) >= primary.position.timeline:
                return
            time.sleep(1)

    def _keep_copy(self) -> Path:
        """Copy the whole directory if half of the disk stays free, and otherwise only its WAL."""
        instance, copy = self._instance, self._aside("diverged")
        size = int(instance.run("/usr/bin/du", "-sLB1", instance.path).split()[0])
        disk = shutil.disk_usage(instance.path)
        source = instance.path
        if disk.free - size < disk.total // 2:
            source, copy = instance.path / "pg_wal", self._aside("diverged-wal")
        try:
            # Follow links, or the copy would share pg_wal and the tablespaces with the server.
            instance.run("/bin/cp", "-aL", "--reflink=auto", "--sparse=always", f"{source}/.", copy)
            instance.run("/bin/sync", "--file-system", copy)
        except AgentError:
            with instance.as_owner():
                shutil.rmtree(copy, ignore_errors=True)
            raise
        return copy

    def _record(self, method: str, primary: Server, kept: list[Path]) -> None:
        text = f"{method} from {primary.node} at {time.strftime('%Y-%m-%d %H:%M:%S')}"
        if kept:
            text += f"; the old data is in {' and '.join(map(str, kept))}"
        log(f"Rejoined by {text}")
        self._cluster.store(REJOINED, text)
        self._cluster.use_up(MAY_REJOIN)
        self._cluster.use_up(REPLACE_DATA)

    def _source(self, primary: Server) -> str:
        return self._instance.conninfo(self._settings.nodes[primary.node])

    def _beside(self, suffix: str) -> Path:
        return Path(f"{self._instance.path}.{suffix}")

    def _aside(self, kind: str) -> Path:
        return self._beside(f"{kind}-{time.strftime('%Y%m%dT%H%M%S')}")
