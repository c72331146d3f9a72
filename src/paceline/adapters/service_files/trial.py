"""Try a service's new files: test the configuration, reload the server, and ask the site."""

import shlex
import time
from collections.abc import Sequence

from paceline.model.secrecy.masking import masked_output
from paceline.model.service.check_settings import PAGE_MISSING
from paceline.ports.file_calls import Activation
from paceline.ports.host_calls import HostSystem, InspectHost, RunProgram

SETTLE_S = 0.5
"""A reload returns before the old workers have stopped answering."""
ATTEMPTS = 3
"""Few: on the active node, clients get the same failures meanwhile."""
LINES_MAX, LINE_LENGTH_MAX = 5, 300

Site = tuple[str, str, bool]


class Trial:
    """One change on this node. Each method returns what has failed, or ""."""

    def __init__(self, system: HostSystem, activation: Activation, *, is_content: bool) -> None:
        """A change that `is_content` needs neither a test nor a reload."""
        self._system, self._activation, self._is_content = system, activation, is_content
        self._sites: Sequence[Site] = ()
        self.is_reloaded = False

    def ask_before(self) -> None:
        """Note which sites answer. One that is down already says nothing about the new files."""
        self._sites = [each for each in self._activation.sites if not self._ask(each)]

    def test(self) -> str:
        """Test the configuration."""
        return self._run(self._activation.test, self._activation.excuses)

    def reload(self) -> str:
        """Have a running server read its configuration."""
        self.is_reloaded = self._activation.reload is not None and not self._is_content
        return self._run(self._activation.reload, ())

    def run(self) -> str:
        """Test, reload and ask."""
        if failure := self.test() or self.reload():
            return failure
        for attempt in range(ATTEMPTS if self._sites else 0):
            if attempt or self.is_reloaded:
                time.sleep(SETTLE_S)
            if not (failure := next(filter(None, map(self._ask, self._sites)), "")):
                break
        return failure

    def _ask(self, site: Site) -> str:
        url, host, is_strict = site
        problem = "".join(self._system.inspect(InspectHost(sites=((url, host),))).sites)
        is_bad = problem and (is_strict or problem not in PAGE_MISSING)
        return masked_output(f"the check of {url} failed: {problem}") if is_bad else ""

    def _run(self, program: RunProgram | None, excuses: Sequence[str]) -> str:
        if program is None or self._is_content:
            return ""
        done = self._system.change(program)
        if not (done.status or done.has_timed_out) or any(each in done.err for each in excuses):
            return ""
        lines = masked_output(done.err or done.out).splitlines()[-LINES_MAX:]
        said = "".join(f"\n  {line.strip()[:LINE_LENGTH_MAX]}" for line in lines)
        return (
            f"'{shlex.join(program.argv)}' {'timed out' if done.has_timed_out else 'failed'}{said}"
        )
