"""A benchmark writes into a copy of the results, which replaces them only after it has succeeded.

So a benchmark that fails or is killed leaves bench/results as it was, and its figures in the draft.
"""

import os
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import IO

from origin import DRAFT_VARIABLE

CLEANUP_SECONDS = 120
Process = subprocess.Popen[bytes]


class Draft:
    """A folder with `results` and `RESULTS.md`, as in bench."""

    def __init__(self, folder: Path, kept: Path) -> None:
        """Replace `folder` with a copy of the results in `kept`."""
        self.folder, self.results, self._kept = folder, folder / "results", kept
        shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(kept, self.results)
        self._copied = {path.name: path.read_bytes() for path in self.results.iterdir()}

    @contextmanager
    def running(self, argv: Sequence[str], log: IO[bytes] | None = None) -> Iterator[Process]:
        """Start a benchmark that writes here. Leaving the `with` ends it."""
        # In its own session: after Ctrl-C, a second signal would abort its cleanup.
        process = subprocess.Popen(
            argv,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
            env={**os.environ, DRAFT_VARIABLE: str(self.folder)},
        )
        try:
            yield process
        finally:
            stop(process)

    def changed(self) -> list[Path]:
        """Return the files that the benchmark has written."""
        return [x for x in self.results.iterdir() if x.read_bytes() != self._copied.get(x.name)]

    def publish(self) -> None:
        """Replace the kept files that have changed here, and remove the draft.

        The others stay: another benchmark may have replaced them meanwhile.
        """
        for path in self.changed():
            aside = self._kept / f"{path.name}.new"
            shutil.copyfile(path, aside)
            aside.replace(self._kept / path.name)
        shutil.rmtree(self.folder)


def stop(process: Process) -> None:
    """End a benchmark, which takes its labs down first."""
    process.terminate()
    try:
        process.wait(CLEANUP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
        print("A benchmark had to be killed. Look for its labs with './dev lab list'.", flush=True)
