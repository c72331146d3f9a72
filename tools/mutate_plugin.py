"""The pytest plugin of `./dev mutate`: logs when each test begins, how it ends and what it costs.

The log is written line by line, so it also names a test that hangs or kills its process.
"""

import json
import os
import time
from collections.abc import Generator
from pathlib import Path

import pytest

LOG_VARIABLE = "PACELINE_MUTATE_LOG"
WITHOUT_CLOCK = tuple(
    f"tests/{name}/"
    for name in ("cib", "display", "foresight", "model", "replica", "scheduler", "services", "sim")
)
"""Tests whose result does not depend on the load of the machine. Only processor time ends them."""
HANG_SECONDS = 15
"""Any other test that takes longer is taken to hang."""
_FAILED = pytest.StashKey[bool]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the option for runs with a mistake."""
    parser.addoption("--end-hangs", action="store_true", help="end the run when a test hangs")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Replace the suite's long timeouts. A thread ends the process: cleaning up may hang too."""
    if config.getoption("--end-hangs"):
        for item in items:
            seconds = 0 if item.nodeid.startswith(WITHOUT_CLOCK) else HANG_SECONDS
            item.add_marker(pytest.mark.timeout(seconds, method="thread"), append=False)


def _log(**row: object) -> None:
    with Path(os.environ[LOG_VARIABLE]).open("a") as file:
        file.write(json.dumps(row) + "\n")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Log the beginning of a test, and its processor time if it passes."""
    _log(test=item.nodeid, seconds=None)
    began = time.process_time()
    result = yield
    if not item.stash.get(_FAILED, False):
        _log(test=item.nodeid, seconds=round(time.process_time() - began, 3))
    return result


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Remember a failure in any phase of the test."""
    report = yield
    if report.failed:
        item.stash[_FAILED] = True
    return report
