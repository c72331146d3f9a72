"""Rules for the whole suite: timeouts, no skips in CI, and reports for tools/run_tests.py."""

import gc
import json
import os
from collections.abc import Generator
from pathlib import Path

import pytest

TIMEOUTS_S = {"machines": 1800, "lab": 1200, "large": 1200, "long": 1200, "seeds": 1200}
"""By marker, the first that a test has; `timeout` in pyproject.toml is for the others.

They include the fixtures, and only end a test that hangs: it is no failure to be slow.
"""
REASON_CHARACTERS_MAX = 200
GARBAGE_THRESHOLD = 50_000
"""With Python's default of 700, the garbage collector takes a twentieth of the tests' time."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--cases-to", type=Path, help="write the collected tests as JSON lines")
    parser.addoption("--reports-to", type=Path, help="append each test's phases as JSON lines")


def pytest_configure() -> None:
    gc.set_threshold(GARBAGE_THRESHOLD)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        timeouts = [s for marker, s in TIMEOUTS_S.items() if item.get_closest_marker(marker)]
        if timeouts and not item.get_closest_marker("timeout"):
            item.add_marker(pytest.mark.timeout(timeouts[0]))


def pytest_collection_finish(session: pytest.Session) -> None:
    if path := session.config.getoption("--cases-to"):
        path.write_text("".join(json.dumps(_case(item)) + "\n" for item in session.items))


def _case(item: pytest.Function) -> dict[str, object]:
    fixtures = item._fixtureinfo.name2fixturedefs.values()
    return {
        "id": item.nodeid,
        "markers": sorted({marker.name for marker in item.iter_markers()}),
        "shares_fixture": any(each[-1].scope in ("module", "class") for each in fixtures),
    }


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    _fail_skip_in_ci(report)
    if path := item.config.getoption("--reports-to"):
        row = {
            "test": report.nodeid, "phase": report.when, "outcome": report.outcome,
            "start": report.start, "stop": report.stop, "reason": _reason(report),
        }  # fmt: skip
        with path.open("a") as file:
            file.write(json.dumps(row) + "\n")
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    _fail_skip_in_ci(report)
    return report


def _fail_skip_in_ci(report: pytest.TestReport | pytest.CollectReport) -> None:
    """CI installs all that the tests need, so a skip there is a check that was silently lost."""
    is_ci = os.environ.get("CI", "").lower() not in ("", "0", "false")
    if is_ci and report.skipped and not hasattr(report, "wasxfail"):
        report.longrepr = f"unexpected skip in CI: {_reason(report)}"
        report.outcome = "failed"


def _reason(report: pytest.TestReport | pytest.CollectReport) -> str:
    if isinstance(report.longrepr, tuple):
        text = report.longrepr[2].removeprefix("Skipped: ")
    elif crash := getattr(report.longrepr, "reprcrash", None):
        text = crash.message
    else:
        text = str(report.longrepr or "")
    return text.partition("\n")[0][:REASON_CHARACTERS_MAX]
