"""`./dev release` continues where it was, and begins again when the product has changed."""

import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from release import make_steps
from tests.harness.waiting import wait_until

ROOT = Path(__file__).parents[2]
DEV = """#!/bin/sh
echo "$*" >>calls
while [ -e "hang-$1" ]; do sleep 0.05; done
[ ! -e "fail-$1" ]
"""
LINT, CONFORMANCE = "lint", "conformance --check --failures 0"


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / "src/paceline/sim").mkdir(parents=True)
    (tmp_path / "dev").write_text(DEV)
    (tmp_path / "dev").chmod(0o755)
    (tmp_path / "calls").touch()
    return tmp_path


def start(checkout: Path, *words: str) -> "subprocess.Popen[str]":
    command = [sys.executable, ROOT / "tools/release.py", *words]
    return subprocess.Popen(command, cwd=checkout, stdout=subprocess.PIPE, text=True)


def release(checkout: Path, *words: str) -> tuple[int, list[str]]:
    """Return the exit status, and what it has called."""
    (checkout / "calls").write_text("")
    with start(checkout, *words) as process:
        process.communicate()
    return process.returncode, (checkout / "calls").read_text().splitlines()


def states(checkout: Path) -> list[str]:
    return re.findall(r"(?m)^lint +(to do|\w+)", start(checkout, "--list").communicate()[0])


def test_only_what_has_failed_runs_again_until_it_is_accepted(checkout: Path) -> None:
    (checkout / "fail-lint").touch()
    assert release(checkout, "lint") == (1, [LINT, CONFORMANCE])
    assert release(checkout, "lint") == (1, [LINT])
    assert states(checkout) == ["failed", "passed"]
    assert release(checkout, "--accept", "lint") == release(checkout, "lint") == (0, [])
    assert states(checkout) == ["accepted", "passed"]


def test_only_a_change_of_the_product_makes_a_step_run_again(checkout: Path) -> None:
    assert release(checkout, "lint") == (0, [LINT, CONFORMANCE])
    for name in ("README.md", "src/paceline/sim/judge.py"):
        (checkout / name).touch()
    assert release(checkout, "lint") == (0, [])
    (checkout / "src/paceline/daemon.py").touch()
    assert release(checkout, "lint") == (0, [LINT, CONFORMANCE])


def test_interruption_ends_the_command_and_keeps_what_has_passed(checkout: Path) -> None:
    (checkout / "hang-conformance").touch()
    with start(checkout, "lint", "soak") as process:
        wait_until(lambda: CONFORMANCE in (checkout / "calls").read_text(), "the second command")
        process.send_signal(signal.SIGTERM)
        process.communicate()
    assert process.returncode == 1
    assert states(checkout) == ["passed", "to do"]


def test_checklist_has_every_step_and_the_steps_name_existing_tests() -> None:
    steps, page = make_steps("0"), (ROOT / "docs/internals/releasing.md").read_text()
    assert re.findall(r"(?m)^\| `(\w+)` \|", page) == list(steps)
    named = re.findall(r"tests/\S+", " ".join(x for each in steps.values() for x in each))
    assert named and all((ROOT / each).exists() for each in named)


def test_seeds_change_with_the_version_but_not_with_a_fix(checkout: Path) -> None:
    def seeds() -> list[str]:
        return re.findall(r"--seeds \S+", start(checkout, "--list").communicate()[0])

    before = seeds()
    (checkout / "src/paceline/daemon.py").touch()
    assert before and seeds() == before
    assert make_steps("0.7.0")["seeds"] != make_steps("0.7.1")["seeds"]
