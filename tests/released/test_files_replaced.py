"""A daemon that keeps running while an upgrade replaces its files still gets plans."""

import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest
from old_release import EMPTY, TODAY, old_release

from paceline.adapters.scheduler.outdated import end_outdated_workers
from paceline.lab.upgrade.history import RELEASES

HERE = Path(__file__).parent
WITH_CLONE = HERE.parent / "scheduler" / "cases" / "clone-interleave" / "cib.xml"


@contextmanager
def running_planner(release, folder):
    """Run a copy of a release, by a Python path of its own; yield a function that plans a file."""
    shutil.copytree(release.source, folder / "src")
    (folder / "venv").symlink_to(sys.prefix)
    (folder / "empty.xml").write_text(EMPTY)
    with subprocess.Popen(
        [folder / "venv" / "bin" / Path(sys.executable).name, HERE / "upgraded_planner.py"],
        env=release.environment() | {"PYTHONPATH": str(folder / "src")},
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
    ) as process:  # fmt: skip

        def plan(path):
            print(path, file=process.stdin, flush=True)
            return process.stdout.readline().strip()

        assert plan(folder / "empty.xml") == "planned"
        shutil.rmtree(folder / "src")
        yield plan


@pytest.mark.parametrize("commit", RELEASES[:2])  # Later releases plan without their files.
def test_older_daemon_plans_with_the_new_files_after_the_installation(commit, tmp_path):
    with running_planner(old_release(commit), tmp_path) as plan:
        shutil.copytree(TODAY.source, tmp_path / "src")
        assert plan(WITH_CLONE).startswith(("ModuleNotFoundError", "ImportError"))
        end_outdated_workers(tmp_path / "venv" / "bin")
        # The first request may still go to the process that is ending.
        assert "planned" in (plan(WITH_CLONE), plan(WITH_CLONE))


def test_this_release_plans_without_its_files(tmp_path):
    with running_planner(TODAY, tmp_path) as plan:
        assert plan(WITH_CLONE) == "planned"
