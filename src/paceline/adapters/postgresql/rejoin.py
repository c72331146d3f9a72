"""Rebuild a standby from the primary, by pg_rewind or a base backup. No old data is deleted."""

import contextlib
import os
import re
import shutil
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from paceline.adapters.postgresql.cluster import Cluster
from paceline.adapters.postgresql.files import Files
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.queries import Queries
from paceline.adapters.postgresql.settings import AgentError, log
from paceline.adapters.storage.durable_files import replace_file, sync_folder
from paceline.model.postgresql.attributes import MAY_REJOIN, REJOINED, REPLACE_DATA
from paceline.model.postgresql.report import Phase
from paceline.model.postgresql.standby import NO_SCORE
from paceline.model.postgresql.wal import Server

CHECKPOINT_WAIT_S = 600
_PROGRESS = re.compile(r"\d+/(\d+) kB \((\d+)%\)")


class Rejoin:
    """The ways in which the stopped local server becomes a copy of the primary."""

    def __init__(
        self, instance: Instance, files: Files, queries: Queries, cluster: Cluster
    ) -> None:
        """Change nothing yet."""
        self._instance, self._files, self._queries, self._cluster = (
            instance,
            files,
            queries,
            cluster,
        )
        self._rewinding = instance.beside("rewinding")
        self._kept: list[Path] = []

    @property
    def was_interrupted(self) -> bool:
        """Whether a rewind began and did not reach a consistent state. The data is unusable."""
        return self._rewinding.exists()

    def rewind(self, primary: Server, recover: Callable[[], None]) -> None:
        """Run pg_rewind, and then `recover`. Raises AgentError; then it needs a base backup."""
        instance = self._instance
        self._begin(Phase.REWINDING, "keeping a copy of the old data")
        self._kept.append(self._keep_copy())
        self._wait_for_checkpoint(primary)
        with instance.as_owner():
            replace_file(self._rewinding, b"", mode=0o600)
        instance.follow(
            self._progress(Phase.REWINDING, primary), "pg_rewind", "--progress", "--target-pgdata",
            instance.path, "--source-server", f"{self._source(primary)} dbname=postgres",
        )  # fmt: skip
        is_rewound = self._files.has("backup_label")
        if is_rewound:
            recover()  # The data is consistent only after more WAL from the primary.
        with instance.as_owner():
            self._rewinding.unlink()
            sync_folder(instance.path.parent)
        if not is_rewound:
            raise AgentError("pg_rewind found nothing to rewind")
        self._record("pg_rewind", primary)

    def clone(self, primary: Server) -> None:
        """Take a base backup. The old directory is moved aside only once that is complete."""
        instance, new = self._instance, self._instance.beside("incoming")
        if os.path.ismount(instance.path) or instance.path.is_symlink():
            raise AgentError(f"{instance.path} is a mount point or a link: use a directory in it")
        self._begin(Phase.COPYING, f"from {primary.node}")
        with instance.as_owner():
            if (new / "pg_wal").is_symlink():
                shutil.rmtree((new / "pg_wal").resolve(), ignore_errors=True)
            shutil.rmtree(new, ignore_errors=True)
        instance.follow(
            self._progress(Phase.COPYING, primary), "pg_basebackup", "--dbname",
            self._source(primary), "--pgdata", new, "--no-password", "--wal-method=stream",
            "--checkpoint=fast", "--progress", *self._wal_option(primary),
        )  # fmt: skip
        with instance.as_owner():
            if instance.path.exists() and any(instance.path.iterdir()):
                self._kept.append(instance.path.rename(self._aside("replaced")))
            new.rename(instance.path)
            self._rewinding.unlink(missing_ok=True)
            sync_folder(instance.path.parent)
        self._record("base backup", primary)
        # This lets the copy count. It may take no connection until a waiting commit has ended.
        self._cluster.publish(replace(self._cluster.own, timeline=primary.position.timeline))

    def _wal_option(self, primary: Server) -> tuple[str, ...]:
        """Keep the WAL on its own disk, if this node or the primary has `pg_wal` as a link."""
        instance, report = self._instance, self._cluster.view.reports.get(primary.node)
        link, wanted = instance.path / "pg_wal", report.wal_folder if report else ""
        with instance.as_owner():
            if link.exists():
                wanted = str(link.resolve()) if link.is_symlink() else ""
            if not wanted:
                return ()
            path, stamp = Path(wanted), time.strftime("%Y%m%dT%H%M%S")
            base = Path(re.sub(r"([./]wal-\d{8}T\d{6})$", "", wanted))
            places = (path, Path(f"{base}.wal-{stamp}"), base / f"wal-{stamp}")
            for place in places:
                is_on_disk = not path.exists() or _device(place) == _device(path)
                with contextlib.suppress(OSError):
                    if is_on_disk and not (place.exists() and any(place.iterdir())):
                        place.mkdir(mode=0o700, parents=True, exist_ok=True)
                        return ("--waldir", str(place))
        raise AgentError(f"pg_wal belongs in {wanted}, which the user postgres cannot create here")

    def _begin(self, phase: Phase, progress: str) -> None:
        cluster = self._cluster
        cluster.set_score(NO_SCORE)
        own = replace(cluster.own, timeline=0, lsn=0, is_final=False, pending_restart=(), slots=())
        cluster.publish(replace(own, phase=phase, progress=progress, faults=()))

    def _progress(self, phase: Phase, primary: Server) -> Callable[[str], None]:
        def say(line: str) -> None:
            if found := _PROGRESS.search(line):
                size = f"{found[2]}% of {int(found[1]) >> 10} MB"
                self._cluster.publish_phase(phase, f"from {primary.node}, {size}")

        return say

    def _wait_for_checkpoint(self, primary: Server) -> None:
        """Wait for the primary's first checkpoint: only then does pg_rewind see its timeline."""
        sql = "select timeline_id from pg_control_checkpoint()"
        for _ in range(CHECKPOINT_WAIT_S):
            if int(self._queries.run(sql, primary.node)) >= primary.position.timeline:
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

    def _record(self, method: str, primary: Server) -> None:
        text = f"{method} from {primary.node} at {time.strftime('%Y-%m-%d %H:%M:%S')}"
        if self._kept:
            text += f"; the old data is in {' and '.join(map(str, self._kept))}"
        log(f"Rejoined by {text}")
        self._cluster.refresh()
        self._cluster.store(REJOINED, text)
        self._cluster.use_up(MAY_REJOIN)
        self._cluster.use_up(REPLACE_DATA)

    def _source(self, primary: Server) -> str:
        return self._queries.conninfo(self._instance.settings.nodes[primary.node])

    def _aside(self, kind: str) -> Path:
        return self._instance.beside(f"{kind}-{time.strftime('%Y%m%dT%H%M%S')}")


def _device(path: Path) -> int:
    """Return the file system that a path is on, or would be made on."""
    return next(each for each in (path, *path.parents) if each.exists()).stat().st_dev
