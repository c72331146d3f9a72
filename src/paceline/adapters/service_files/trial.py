"""Try a service's new files: test the configuration, reload the server, and ask the site."""

import shlex
import time
from collections.abc import Sequence
from glob import escape

from paceline.model.secrecy.masking import masked_output
from paceline.model.service.check_settings import HTTP_STATUS, PAGE_MISSING
from paceline.model.service.file_tree import Step
from paceline.model.service.user_commands import failure_text
from paceline.ports.file_calls import Activation
from paceline.ports.host_calls import ITEMS_MAX, HostSystem, InspectHost, RunProgram
from paceline.services.files.excuses import is_excused
from paceline.services.server_faults import find_server_faults
from paceline.services.server_text import read_included, without_comments

SETTLE_S = 0.5
"""A reload returns before the old workers have stopped answering."""
PHP_CACHE_S = 3.0
"""PHP's OPcache runs the old version of a file this long (`opcache.revalidate_freq`, plus 1 s)."""
ATTEMPTS = 3
"""Few: on the active node, clients get the same failures meanwhile."""
WORKERS_S_MAX, WORKERS_LOOK_S = 20.0, 0.2
"""For new workers to appear. A server with thousands of sites takes seconds to read them."""
LINES_MAX, LINE_LENGTH_MAX = 5, 300
_SERVER_ERROR = f"{HTTP_STATUS} 5"
"""Other failures may only mean that a standby does not serve the site at its own address."""

Site = tuple[str, str, bool] | RunProgram
"""What is asked: a URL as in `Activation.sites`, or the check command."""


class Trial:
    """One change on this node. Each method returns what has failed, or ""."""

    def __init__(self, system: HostSystem, activation: Activation, *, is_content: bool) -> None:
        """A change that `is_content` needs neither a test nor a reload."""
        self._system, self._activation, self._is_content = system, activation, is_content
        self._sites: Sequence[Site] = ()
        self._broken: Sequence[Site] = ()
        self.is_reloaded = self.has_failed_test = False

    def ask_before(self) -> None:
        """Note which sites answer. One that is down already says nothing about the new files."""
        sites: list[Site | None] = [*self._activation.sites, self._activation.check]
        failures = [(each, self._ask(each)) for each in sites if each]
        self._sites = [each for each, failure in failures if not failure]
        self._broken = [each for each, failure in failures if _SERVER_ERROR in failure]

    def ask_broken(self) -> str:
        """Ask the sites again that had a server error before the change."""
        return next(filter(None, map(self._ask, self._broken)), "")

    def test(self) -> str:
        """Test the configuration."""
        if failure := self._run(self._activation.own_test, self._activation.excuses):
            return failure
        return self._run(self._activation.test, self._activation.excuses) or self._examine()

    def _examine(self) -> str:
        """Read this node's own configuration: excluded files make it differ from the source's."""
        if (wanted := self._activation.examination) is None or self._is_content:
            return ""
        named = read_included(self._system.change(wanted.list_files).out)
        patterns, texts = tuple(map(escape, named)) or wanted.files, list[str]()
        for start in range(0, len(patterns), ITEMS_MAX):
            found = self._system.inspect(InspectHost(files=patterns[start : start + ITEMS_MAX]))
            texts += (each.text for each in found.paths.values())
        faults = find_server_faults(
            without_comments("\n".join(texts)),
            wanted.node,
            lambda argv: self._system.change(RunProgram(argv=argv)).out,
            virtual_ips=wanted.virtual_ips,
        )
        return next((f"{each.text}\n  {each.advice}." for each in faults), "")

    def reload(self) -> str:
        """Have a running server read its configuration."""
        reload, probe = self._activation.reload, self._activation.is_running
        # A server that starts after this question reads the new files anyway.
        if reload is None or self._is_content or (probe and self._system.change(probe).status):
            return ""
        self.is_reloaded, old = True, self._find_workers()
        if (failure := self._run(reload, ())) or not old:
            return failure
        until_s = time.monotonic() + WORKERS_S_MAX
        while self._find_workers() <= old:
            if time.monotonic() >= until_s:
                return (
                    f"the server has kept its old configuration after '{shlex.join(reload.argv)}'; "
                    "its error log says why, such as a port that is in use"
                )
            time.sleep(WORKERS_LOOK_S)
        return ""

    def _find_workers(self) -> set[str]:
        program = self._activation.workers
        return set(self._system.change(program).out.split()) if program else set()

    def run(self, steps: Sequence[Step] = ()) -> str:
        """Test, reload and ask."""
        failure = self.test()
        self.has_failed_test = bool(failure)
        if failure := failure or self.reload():
            return failure
        if failure := self._ask_sites():
            return failure
        if self._sites and any(each.old and each.path.endswith(b".php") for each in steps):
            time.sleep(PHP_CACHE_S)
            return self._ask_sites()
        return ""

    def _ask_sites(self) -> str:
        failure = ""
        for attempt in range(ATTEMPTS if self._sites else 0):
            if attempt or self.is_reloaded:
                time.sleep(SETTLE_S)
            # A reload empties caches, such as PHP's, so the first answer can take much longer.
            answers = (self._ask(each, waits_long=not attempt) for each in self._sites)
            if not (failure := next(filter(None, answers), "")):
                break
        return failure

    def _ask(self, site: Site, *, waits_long: bool = False) -> str:
        if isinstance(site, RunProgram):
            done = self._system.change(site)
            failure = failure_text(done.status, done.err, has_timed_out=done.has_timed_out)
            return failure and f"the check command failed ({failure})"
        url, host, is_strict = site
        wanted = InspectHost(sites=((url, host),), waits_long=waits_long)
        problem = "".join(self._system.inspect(wanted).sites)
        is_bad = problem and (is_strict or problem not in PAGE_MISSING)
        return masked_output(f"the check of {url} failed: {problem}") if is_bad else ""

    def _run(self, program: RunProgram | None, excuses: Sequence[str]) -> str:
        if program is None or self._is_content:
            return ""
        done = self._system.change(program)
        if not done.has_timed_out and (not done.status or is_excused(done.err, excuses)):
            return ""
        lines = masked_output(done.err or done.out).splitlines()[-LINES_MAX:]
        said = "".join(f"\n  {line.strip()[:LINE_LENGTH_MAX]}" for line in lines)
        return (
            f"'{shlex.join(program.argv)}' {'timed out' if done.has_timed_out else 'failed'}{said}"
        )
