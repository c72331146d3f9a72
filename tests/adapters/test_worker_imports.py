"""The daemon's workers stay in memory on every node, so they load only what they use."""

import subprocess
import sys

import pytest


@pytest.mark.parametrize("worker", ["scheduler", "history"])
def test_a_worker_does_not_load_the_state_machine(worker: str) -> None:
    code = f"import sys, paceline.adapters.{worker}.worker; print(*sys.modules)"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    loaded = done.stdout.split()
    assert "paceline.replica" in loaded
    assert "paceline.replica.replica" not in loaded
