"""booth's tickets and peers, by running `booth`."""

import shutil
from collections.abc import Mapping
from pathlib import Path

from paceline.adapters.process.run_command import run_bounded
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.errors import UnreachableError
from paceline.ports.waits import SILENT, Waits

PROGRAM = "booth"
SEARCH_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
ASK_MS_MAX = 60_000
"""A grant waits for the other sites' answers, and asks again."""
LOOK_MS_MAX = 10_000


class BoothProgram:
    """Runs the program with the environment of the one who asks."""

    def __init__(self, environment: Mapping[str, str], waits: Waits = SILENT) -> None:
        """Look for the program in PATH, then where systems put it."""
        self._path = f"{environment.get('PATH', '')}:{SEARCH_PATH}"
        self._waits = waits

    def ask(self, command: str, name: str, *, ticket: str = "", site: str = "") -> str:
        """Run `booth COMMAND -c NAME [-s SITE] [TICKET]`."""
        found = shutil.which(PROGRAM, path=self._path)
        if found is None:
            raise UnreachableError(f"{PROGRAM} is not installed")
        at_site = ("-s", site) if site else ()
        words = (found, command, "-c", name, *at_site, *((ticket,) if ticket else ()))
        limit_ms = ASK_MS_MAX if ticket else LOOK_MS_MAX
        done = run_bounded(words, {"LC_ALL": "C", "PATH": self._path}, limit_ms, waits=self._waits)
        if done.has_timed_out:
            raise UnreachableError(f"`{PROGRAM} {command}` timed out after {limit_ms // 1000} s")
        # So `booth status` ends on a node of a site other than the one that runs boothd.
        if done.rc != 0 and (command, done.rc) != ("status", NOT_RUNNING):
            said = "\n".join((done.err or done.out).decode(errors="replace").splitlines())
            raise UnreachableError(said or f"{PROGRAM} failed with exit status {done.rc}")
        return done.out.decode(errors="replace")

    def knows(self, option: str) -> bool:
        """Look for the word in the program: distributions patch it in, so no version tells."""
        found = shutil.which(PROGRAM, path=self._path)
        try:
            return found is not None and f"{option}\0".encode() in Path(found).read_bytes()
        except OSError:
            return False
