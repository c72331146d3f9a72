"""Labs whose power cuts drop unflushed writes, and that they notice a removed fsync."""

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import paf_guide
import pytest
from real_things import need_programs, run
from tests.harness.disks import count_loop_devices, need_disk_images
from tests.harness.labs import CheckedLab, need_lab
from tests.harness.waiting import wait_until

from paceline.adapters.storage import journal
from paceline.lab import places
from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab
from paceline.lab.postgresql.database import DISK_MIB, Database
from paceline.lab.postgresql.faults import Task
from paceline.lab.postgresql.main import play
from paceline.lab.postgresql.power_cuts import POWER_CUTS, cut_all

pytestmark = pytest.mark.lab


@pytest.fixture(autouse=True)
def _images() -> None:
    need_lab()
    need_disk_images()


def test_crash_and_fencing_drop_unflushed_writes_and_a_shutdown_keeps_them(tmp_path: Path) -> None:
    with Lab(f"cut-{os.getpid()}", nodes=2, disk_folder=str(tmp_path)) as lab:
        one, two = lab.nodes
        for name, switch_off, expected in (
            ("crash", lambda: lab.crash(one.name), ""),
            ("fence", lambda: two.run(["fence_lab"], text="action=off\nplug=worker1\n"), ""),
            ("shutdown", lambda: one.shell("setsid -f sh -c 'sleep 1; poweroff'"), "x\n" * 3),
        ):
            unflushed, kept = f"/{{etc,var/lib,srv}}/{name}", f"/{{root,var/log}}/{name}"
            run(one, f"echo x | tee {unflushed} {kept} && sync /root/{name}")
            switch_off()
            wait_until(lambda: lab.state.power(one.name) == "off", f"the {name}")
            lab.boot(one.name)
            assert one.shell(f"cat {unflushed}").out == expected
            assert one.shell(f"cat {kept}").out == "x\n" * 2


def test_killed_lab_leaves_no_device_mount_or_image(tmp_path: Path) -> None:
    with Lab(f"cut-{os.getpid()}", nodes=2, disk_folder=str(tmp_path)) as lab:
        lab.crash("worker1")
        assert count_loop_devices(tmp_path) == 2
        os.kill(places.read_record(lab.paths).pid, signal.SIGKILL)
        wait_until(lambda: not count_loop_devices(tmp_path), "the loop devices to detach")
        assert str(lab.paths.root) not in Path("/proc/self/mountinfo").read_text()
        assert list(tmp_path.iterdir()) == []


def test_acknowledged_change_is_lost_only_without_the_journals_flush(tmp_path: Path) -> None:
    with CheckedLab("cut", nodes=1, disk_folder=str(tmp_path)) as lab:
        set_up(lab, print)
        node = lab.nodes[0]

        def survives(name: str) -> bool:
            run(node, f"pcs node attribute worker1 {name}=yes")
            lab.crash(node.name)
            lab.boot(node.name)
            wait_until(lambda: node.shell("pcs status wait 20").is_ok, "the cluster")
            return name in run(node, "pcs node attribute")

        assert survives("flushed")
        source = Path(journal.__file__).read_text()
        node.write_text("/run/journal.py", source.replace("os.fdatasync(self._file)", "pass"))
        run(node, f"mount --bind /run/journal.py {journal.__file__}")
        run(node, "pcs cluster stop --all && pcs cluster start --wait=120")
        assert not survives("cached")


@contextmanager
def two_servers(folder: Path, mode: str) -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS)
    lab = CheckedLab("cut", nodes=2, disk_mib=DISK_MIB, disk_folder=str(folder))
    with lab, lab.booting_at_once():
        database = Database(lab)
        database.set_up_cluster()
        database.add(f"--mode={mode}", "--rejoin=auto")
        yield database


@pytest.mark.large
@pytest.mark.long
def test_campaign_finds_lost_commits_only_with_fsync_off(tmp_path: Path) -> None:
    def judge_power_cut() -> list[str]:
        # The kernel now has no reason to write anything back for 30 s.
        database.lab.shell_everywhere("sync --file-system /var")
        with database.clients():
            database.wait_for_commits()
        sql = "select count(*) from commits"
        nodes = database.lab.nodes
        wait_until(lambda: len({database.ask(sql, x.address) for x in nodes}) == 1, "no lag")
        cut_all(database)
        for node in nodes:
            database.lab.boot(node.name)
        database.wait_until_whole()
        with database.clients():
            return database.judge()

    # The other modes turn fsync on again.
    with two_servers(tmp_path, "asynchronous") as database:
        assert judge_power_cut() == []
        database.shell("worker1", "paceline service set db fsync=off")
        assert {database.ask("show fsync", x.address) for x in database.lab.nodes} == {"off"}
        assert "acknowledged commits" in "".join(judge_power_cut())


@pytest.mark.large
@pytest.mark.long
@pytest.mark.timeout(2400)
def test_adaptive_pair_loses_no_commit_in_any_kind_of_power_cut(tmp_path: Path) -> None:
    with two_servers(tmp_path, "adaptive") as database, database.clients():
        assert play(database, [Task(chore=name) for name in POWER_CUTS], print) == []
