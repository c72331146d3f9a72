"""The files that the agent writes beside PostgreSQL's own, after a real power cut."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from tests.harness.disks import need_disk_images, power_cycle
from tests.ports.postgresql.real_nodes import SEGMENT_BYTES, RealNode, Site

from paceline.adapters.postgresql.archive import LocalArchive
from paceline.adapters.postgresql.copier import LocalCopier
from paceline.adapters.postgresql.files import DataDirectory
from paceline.adapters.postgresql.instance import LocalInstance
from paceline.adapters.postgresql.queries import Psql
from paceline.lab.disk_image import DiskImage, private_disks

pytestmark = [pytest.mark.lab, pytest.mark.large]
HISTORY = "00000002.history"


@pytest.fixture
def disk(site: Site) -> Iterator[DiskImage]:
    """Replace the suite's simulated disk."""
    need_disk_images()
    with private_disks(site.folder / "image") as [image]:
        yield image


@pytest.fixture
def node(site: Site, disk: DiskImage) -> RealNode:
    made = RealNode(site, "one", disk.root / "one")
    made.create_database(SEGMENT_BYTES)
    disk.flush()
    return made


@pytest.mark.safety("0.6.0")
def test_configuration_of_an_existing_database_survives(node: RealNode, disk: DiskImage) -> None:
    folder = node.path.with_name("etc")
    texts = {"pg_ident.conf": "admins root postgres\n", "conf.d/own.conf": "work_mem = 8MB\n"}
    for name, text in texts.items():
        node.files.write(folder / name, text)
    instance = LocalInstance(replace(node.settings, initial_config=str(folder)))
    DataDirectory(instance, Psql(instance, bool)).initialize()
    power_cycle(disk)
    assert {name: node.files.read(name) for name in texts} == texts


@pytest.mark.safety("0.6.0")
def test_interrupted_copy_does_not_pass_for_the_old_data(node: RealNode, disk: DiskImage) -> None:
    class CutAfterCopying(LocalInstance):
        def run(self, program: str, *words: str | Path, text: str = "") -> str:
            printed = super().run(program, *words, text=text)
            if program == "/bin/cp":
                node.files.write("other", "any flush commits the new names")
                power_cycle(disk)
                raise SystemExit
            return printed

    instance = CutAfterCopying(node.settings)
    with pytest.raises(SystemExit):
        LocalCopier(instance, Psql(instance, bool)).keep_copy()
    kept = Path(node.copier.keep_copy())
    power_cycle(disk)
    assert list(node.path.parent.glob("data.*")) == [kept]
    assert (kept / "PG_VERSION").read_text() == node.files.read("PG_VERSION")


def keep_for_archive(node: RealNode, command: str) -> LocalArchive:
    node.add_settings(f"archive_mode = on\narchive_command = '{command}'")
    node.files.write(f"pg_wal/{HISTORY}", "1\t0/100\treal\n")
    node.files.write(f"pg_wal/archive_status/{HISTORY}.ready", "")
    archive = LocalArchive(LocalInstance(node.settings))
    archive.keep_pending()
    return archive


def test_archived_file_is_not_offered_again(node: RealNode, disk: DiskImage) -> None:
    """A careful archive_command would refuse it, and so block all later files."""
    archive = keep_for_archive(node, "true")
    power_cycle(disk)
    assert archive.has_work()
    archive.push()
    power_cycle(disk)
    assert archive.find_fault(is_stopped=True) is None


def test_history_that_the_archive_refuses_is_kept(node: RealNode, disk: DiskImage) -> None:
    node.files.write("pg_wal/00000003.history", "1\t0/100\tleaves out 2\n")
    keep_for_archive(node, "false").push()
    power_cycle(disk)
    assert Path(f"{node.path}.{HISTORY}").read_text() == "1\t0/100\treal\n"
