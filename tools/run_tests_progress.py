"""Remember which tests passed on this source, so that an interrupted run can be continued."""

import hashlib
import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from run_tests_plan import Case


def source_digest(*, without: Path) -> str:
    """Return a digest of all files that git tracks or would add; tests read the manual too.

    Raises CalledProcessError outside a git checkout.
    """
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(command, capture_output=True, check=True).stdout.split(b"\0")
    digest = hashlib.sha256()
    for name in sorted(set(names)):
        path = Path(os.fsdecode(name))
        if path.is_file() and path != without:
            digest.update(b"%s\0%o\0" % (name, path.stat().st_mode))
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Progress:
    """The outcomes on one source: a file that grows by a line for each test that ends."""

    def __init__(self, file: Path) -> None:
        self._file = file
        text = file.read_text() if file.exists() else ""
        # A run that was killed can leave half a line, which names no test or the wrong one.
        rows = [line.split("\t", 1) for line in text.split("\n")[:-1]]
        if not text.endswith("\n"):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text[: text.rfind("\n") + 1])
        self._latest = {test: outcome for outcome, test in rows}
        self._failed = {test for outcome, test in rows if outcome == "failed"}

    def add(self, outcomes: Mapping[str, str]) -> None:
        """Store the outcomes of a job, by test."""
        with self._file.open("a") as file:
            file.writelines(f"{outcome}\t{test}\n" for test, outcome in outcomes.items())
        self._latest.update(outcomes)

    def remaining(self, cases: Sequence[Case]) -> list[Case]:
        """Return the tests that have not passed, with all that share a fixture with them."""
        units = {case.unit for case in cases if self._latest.get(case.id) != "passed"}
        return [case for case in cases if case.unit in units]

    def flaky(self) -> list[str]:
        """Return the tests that failed on this source and passed later."""
        return sorted(test for test in self._failed if self._latest[test] == "passed")
