"""The soak test's verdict finds a leak, and is not misled by warming up or by a single peak."""

import subprocess
import sys
from pathlib import Path

import pytest

BENCH = Path(__file__).resolve().parents[2] / "bench"
STEADY = [30.0] * 12


@pytest.mark.parametrize(
    ("bound", "values", "is_good"),
    [
        ("noise=1", [20, 24, 28, *STEADY[3:]], True),
        ("noise=1", [*STEADY[1:], 90], True),
        ("noise=1", [30 + at / 4 for at in range(12)], False),
        ("limit=50", list(range(39, 51)), True),
        ("limit=50", [*STEADY[1:], 51], False),
    ],
)
def test_the_worse_node_decides(bound: str, values: list[float], is_good: bool) -> None:
    # A process of its own: the benchmarks' modules have names that others have too.
    code = (
        f"import soak; nodes = [[{{'x': x}} for x in node] for node in {[STEADY, values]}];"
        f"print(soak.judge(soak.Measure('x', {bound}), nodes).is_good)"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=BENCH, capture_output=True, text=True, check=True
    )
    assert done.stdout == f"{is_good}\n"
