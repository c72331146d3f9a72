"""A daemon that keeps running while an upgrade replaces its files still gets plans."""

import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from old_release import EMPTY, TODAY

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


def test_this_release_plans_without_its_files(tmp_path):
    with running_planner(TODAY, tmp_path) as plan:
        assert plan(WITH_CLONE) == "planned"
