"""After each phase of a test, check its real nodes. After a failure, save their logs and end them.

The next test that needs a shared lab then gets a new one from its fixture.
"""

import re
import shutil
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import pytest
from tests.harness.incidents import KINDS
from tests.harness.labs import Checked

LOGS = "build/tests/labs"
NAME_CHARACTERS_MAX = 200
HOST_LOAD = ("/proc/loadavg", "/proc/pressure/cpu", "/proc/pressure/io", "/proc/pressure/memory")
_FAILED = pytest.StashKey[str]()
"""On a module: its test that failed last."""
_IS_SPOILED = pytest.StashKey[bool]()
"""On a module: a test has failed on the nodes that its fixtures hold now."""


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    if unknown := _expected(item) - KINDS:
        pytest.fail(f"cannot expect {sorted(unknown)}; choose from {sorted(KINDS)}", pytrace=False)
    stash = item.getparent(pytest.File).stash
    if stash.get(_IS_SPOILED, False):
        stash[_IS_SPOILED] = False
        item.session._setupstate.teardown_exact(None)  # pytest has no public way to do this.
        Checked.in_use.clear()
    if _FAILED in stash and item.get_closest_marker("in_order"):
        pytest.fail(f"not run: it builds on {stash[_FAILED]}, which failed", pytrace=False)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if not Checked.in_use:
        return report
    found = [each for nodes in Checked.in_use for each in nodes.take_incidents()]
    if texts := dict.fromkeys(each.text for each in found if each.kind not in _expected(item)):
        problem = f"The test did not ask for this: {'; '.join(texts)}"
        report.longrepr = f"{problem}\n\n{report.longreprtext}" if report.failed else problem
        report.outcome = "failed"
    if report.failed:
        report.sections.append(("The logs of the nodes", str(_save_logs(item))))
        stash = item.getparent(pytest.File).stash
        stash[_FAILED], stash[_IS_SPOILED] = item.name, True
    if report.when == "teardown":
        for nodes in list(Checked.in_use):
            nodes.end_test()
    return report


def _expected(item: pytest.Item) -> set[str]:
    return {kind for marker in item.iter_markers("expects") for kind in marker.args}


def _save_logs(item: pytest.Item) -> Path:
    name = re.sub(r"\W+", "-", f"{item.path.stem}-{item.name}")[:NAME_CHARACTERS_MAX]
    folder = item.config.rootpath / LOGS / name
    shutil.rmtree(folder, ignore_errors=True)
    files = {}
    for number, nodes in enumerate(Checked.in_use, start=1):
        files |= {f"{number}-{node}/{name}": log for (node, name), log in nodes.copied.items()}
    for path in HOST_LOAD:
        with suppress(OSError):  # Not every kernel measures pressure.
            files[f"host{path}"] = Path(path).read_text()
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    return folder
