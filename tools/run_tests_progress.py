"""Remember which tests or steps passed on this source, so that an interrupted run can continue."""

import hashlib
import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from run_tests_plan import Case


def source_digest(*pathspecs: str) -> str:
    """Return a digest of the matching files that git tracks or would add.

    Raises CalledProcessError outside a git checkout.
    """
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", *pathspecs]
    names = subprocess.run(command, capture_output=True, check=True).stdout.split(b"\0")
    digest = hashlib.sha256()
    for name in sorted(set(names)):
        path = Path(os.fsdecode(name))
        if path.is_file():
            digest.update(b"%s\0%o\0" % (name, path.stat().st_mode))
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Progress:
    """The outcomes on one source: a file that grows by a line for each test that ends.

    A line has the outcome, the name and, for a command of a release, its duration in seconds.
    """

    def __init__(self, file: Path) -> None:
        self._file = file
        text = file.read_text() if file.exists() else ""
        # A run that was killed can leave half a line, which names no test or the wrong one.
        rows = [line.split("\t") for line in text.split("\n")[:-1]]
        if not text.endswith("\n"):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text[: text.rfind("\n") + 1])
        self._latest = {test: outcome for outcome, test, *_ in rows}
        self._failed = {test for outcome, test, *_ in rows if outcome == "failed"}
        self._seconds = {test: int(more[0]) for _, test, *more in rows if more}

    def add(self, outcomes: Mapping[str, str], seconds: int = 0) -> None:
        """Store the outcomes of a job, by test."""
        end = f"\t{seconds}\n" if seconds else "\n"
        with self._file.open("a") as file:
            file.writelines(f"{outcome}\t{test}{end}" for test, outcome in outcomes.items())
        self._latest.update(outcomes)
        self._seconds.update(dict.fromkeys(outcomes if seconds else (), seconds))

    def outcome(self, name: str) -> str:
        """Return the latest outcome, or "" if there is none."""
        return self._latest.get(name, "")

    def seconds(self, name: str) -> int:
        """Return the latest duration, or 0 if there is none."""
        return self._seconds.get(name, 0)

    def remaining(self, cases: Sequence[Case]) -> list[Case]:
        """Return the tests that have not passed, with all that share a fixture with them."""
        units = {case.unit for case in cases if self._latest.get(case.id) != "passed"}
        return [case for case in cases if case.unit in units]

    def flaky(self) -> list[str]:
        """Return the tests that failed on this source and passed later."""
        return sorted(test for test in self._failed if self._latest[test] == "passed")
