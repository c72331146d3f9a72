"""A primary that runs and completes no commit: a frozen disk, a long recovery, a stopped sender."""

import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import paf_guide
import pytest
from postgresql_labs import POSTMASTER, at_rest, overview, service, signal_child, timed
from real_things import need_programs
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import DATA, DISK_MIB, Database, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]


@pytest.fixture
def volume(tmp_path: Path) -> Iterator[Path]:
    """A file system that can be frozen, and thawed also when its node is gone."""
    need_programs("/usr/sbin/fsfreeze", "/usr/sbin/mkfs.ext4")
    if os.geteuid() or not Path("/dev/loop-control").exists():
        pytest.skip("needs root and loop devices")
    image, folder = tmp_path / "image", tmp_path / "volume"
    folder.mkdir()
    subprocess.run(["mkfs.ext4", "-q", image, "1G"], check=True)
    subprocess.run(["mount", "-o", "loop", image, folder], check=True)
    image.unlink()
    yield folder
    subprocess.run(["umount", folder], check=True)


@contextmanager
def frozen(folder: Path) -> Iterator[None]:
    subprocess.run(["fsfreeze", "--freeze", folder], check=True)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", folder], check=True)


@pytest.mark.expects("node loss")
def test_frozen_disk_gets_the_primary_fenced_unless_commits_need_its_node(volume: Path) -> None:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgh", nodes=2, disk_mib=DISK_MIB) as lab:
        database, device, home = Database(lab), volume.stat().st_dev, "/var/lib/postgresql"
        database.set_up_cluster()
        database.shell(
            "worker1",
            f"mknod /dev/volume b {os.major(device)} {os.minor(device)} && mkdir -p {home}"
            f" && mount /dev/volume {home} && chown postgres: {home}",
        )
        database.add("--mode=adaptive", "--rejoin=auto", "--disk-timeout=30s")
        with database.clients():
            at_rest(database)
            database.shell("worker2", "paceline service update db --mode synchronous")
            before = database.postmasters()
            with frozen(volume):
                time.sleep(8)
                assert "no write" not in overview(database, "worker2")
                reason = "a successor's commits would wait for this node"
                wait_for("the reason", lambda: reason in overview(database, "worker2"))
                time.sleep(45)
            database.wait_for_commits()
            assert database.postmasters() == before
            wait_for("its end", lambda: "is DOWN" not in overview(database, "worker2"))

            with frozen(volume), timed("from the freeze to the failed stop"):
                with timed("from the freeze to the report"):
                    wait_for("the outage", lambda: "is DOWN" in overview(database, "worker2"))
                # The history names the disk too, since the first freeze.
                assert "no write" in overview(database, "worker2").partition("Recent history")[0]
                database.shell("worker2", "paceline service update db --mode adaptive")
                # A lab's power switch cannot end the processes that wait for the disk.
                status = lab.node("worker2").shell
                wait_for("a failed stop", lambda: "UNCLEAN" in status("pcs status").out)
            wait_for("a new primary", lambda: database.find_primary(0) == "worker2")
            lab.boot_fenced("worker1")
            database.wait_until_whole()
            assert database.judge() == []


@pytest.mark.parametrize("mode", ["asynchronous", "synchronous"])
def test_crash_recovery_that_takes_too_long_fails_over(mode: str) -> None:
    with service(3, f"--mode={mode}", "--rejoin=auto", "--recovery-timeout=20s") as database:
        primary, _ = at_rest(database)
        row = database.ask("insert into commits default values returning id")
        # Recovery begins by flushing every file, which gives the time to stop it.
        database.shell(
            primary,
            f"cd {DATA}; mkdir many; seq -f many/%g 30000 | xargs touch; chown -R postgres many"
            f"; pkill -KILL -P {POSTMASTER} -f 'postgres: walwriter'"
            f"; until pkill -STOP -P {POSTMASTER} -f 'postgres: startup'; do :; done; rm -r many",
        )
        with timed(f"{mode}, from the crash to a commit"):
            wait_for("the outage", lambda: "recovers from a crash" in overview(database, primary))
            assert "firewall" not in overview(database, primary)
            assert "streaming; lag" not in database.shell(primary, "paceline service show db")
            wait_for("a commit", database.acknowledges_commit)
        assert database.wait_until_whole() != primary
        assert row in database.ask("select id from commits")


def test_stopped_wal_sender_is_replaced() -> None:
    with service(2, "--mode=synchronous") as database, database.clients():
        database.wait_for_commits()
        before = database.postmasters()
        signal_child(database, "worker1", "walsender.*(streaming|START_REPLICATION)", "STOP")
        with timed("from the stopped sender to a commit"):
            assert not database.acknowledges_commit()
            wait_for("a commit", database.acknowledges_commit)
        assert database.postmasters() == before
        assert database.judge() == []
