"""End-to-end checks: what they ask, which nodes run them, and what their results add up to.

One node that does not run the resource checks it. While anyone reports a failure, all such nodes
do, so that one node's broken network is not taken for an outage.
"""

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from paceline.model.health.node_report import CLOCK_APART_MS
from paceline.model.secrecy.secret_names import masked_url
from paceline.model.service.check_result import CheckResult
from paceline.model.status import ClusterStatus

DEFAULT_PORTS = {"http": 80, "https": 443, "postgresql": 5432, "tcp": None}
INTERVAL_MS, TIMEOUT_MS = 2_000, 5_000
RETRY_MS, RETRYING_MS_MAX = 250, 120_000
"""A failing service is asked more often, for as long as a slow failover takes."""
DURATION_MS_MIN, DURATION_MS_MAX = 100, 3_600_000
HTTP_STATUS = "HTTP status"
PAGE_MISSING = (f"{HTTP_STATUS} 403", f"{HTTP_STATUS} 404")
"""What missing or unreadable content causes. Some healthy sites answer so too, as an API does."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Target:
    """A parsed URL. `path` includes the query. `name` is the site that is asked for there."""

    scheme: str
    host: str
    port: int
    path: str = "/"
    name: str = ""


def parse_host_name(name: str) -> str:
    """Return the name of a web site. Raises ValueError."""
    if not re.fullmatch(r"[\w-]{1,63}(\.[\w-]{1,63}){0,126}", name, re.ASCII):
        raise ValueError(f"'{name}' is not a host name such as www.example.com")
    return name


def parse_target(url: str, name: str = "") -> Target:
    """Read the URL of a check, and the name of its site. Raises ValueError with the reason."""
    if not url.isascii() or not url.isprintable() or " " in url:
        raise ValueError("the URL must be printable ASCII without spaces")
    parts = urlsplit(url)
    if parts.scheme not in DEFAULT_PORTS or not parts.hostname:
        raise ValueError(
            "use http://ADDRESS[:PORT][/PATH], https://..., tcp://ADDRESS:PORT or postgresql://ADDRESS[:PORT]"
        )
    if not re.fullmatch(r"[\w.:-]+", parts.hostname):
        raise ValueError("the URL has no valid address or host name")
    if "@" in parts.netloc:
        raise ValueError("a check does not log in: remove the user and password from the URL")
    port = DEFAULT_PORTS[parts.scheme] if parts.port is None else parts.port
    if not port:
        raise ValueError(f"a port from 1 to 65535 is required: {parts.scheme}://ADDRESS:PORT")
    path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    if path != "/" and not parts.scheme.startswith("http"):
        raise ValueError(f"a {parts.scheme} check has no path")
    if name and not parts.scheme.startswith("http"):
        raise ValueError(f"a {parts.scheme} check sends no host name")
    name = name and parse_host_name(name)
    return Target(scheme=parts.scheme, host=parts.hostname, port=port, path=path, name=name)


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceCheck:
    """The check of one resource. One with a `fault` in its settings is not run."""

    resource: str
    url: str
    host: str = ""
    """The site's name, for the Host header and TLS. By default it is the URL's address."""
    is_strict: bool = False
    """The page must exist: `PAGE_MISSING` is a failure."""
    interval_ms: int = INTERVAL_MS
    timeout_ms: int = TIMEOUT_MS
    fault: str = ""
    moves_service: bool = False
    """The service goes to another node if that can serve its clients (`service_failover`)."""

    @property
    def shown_url(self) -> str:
        """The URL without its secrets, for results and all output."""
        return masked_url(self.url)


def results_of(status: ClusterStatus, check: ServiceCheck) -> list[CheckResult]:
    """Return the nodes' results of a check. Those for an earlier URL do not count."""
    wanted = check.resource, check.shown_url
    return [each for each in status.checks if (each.resource, each.url) == wanted]


def verdict_of(results: Sequence[CheckResult]) -> CheckResult | None:
    """Return the result that counts: the service is up if it answers any other node.

    A node that is cut off knows nothing about the service.
    """
    connected = [each for each in results if not each.is_cut_off]
    counted = [each for each in connected if not each.is_local] or connected
    return min(counted, key=lambda each: (bool(each.problem), each.since_ms), default=None)


def choose_checkers(
    nodes: Sequence[str], holders: Collection[str], results: Sequence[CheckResult], *, is_up: bool
) -> set[str]:
    """Return the nodes that run a check now. `holders` run the resource, or part of it.

    A check begins once the resource `is_up`: the wait for its first start is no downtime. A node
    that reports a failure goes on until it sees the recovery, even if the resource moves there.
    """
    if not is_up and not results:
        return set()
    others = [node for node in nodes if node not in holders] or list(nodes)
    failing = {each.node for each in results if each.problem}
    if failing:
        # If the others are cut off, only the service's own node can say that it works.
        needs_holders = any(each.is_cut_off for each in results)
        return {*others, *failing, *(node for node in nodes if needs_holders)}
    # Whoever has a result stays until the first choice has one too, so that there is no gap.
    reporting = {each.node for each in results}
    return set(others[:1]) if reporting.issuperset(others[:1]) else {*others[:1], *reporting}


class Observer:
    """Turns one node's requests into its result. Only two failures in a row are a failure."""

    def __init__(
        self, *, node: str, check: ServiceCheck, before: CheckResult | None = None
    ) -> None:
        """`before` is what another node has seen so far: the same result keeps its time."""
        self._node, self._check, self._before = node, check, before
        self._result: CheckResult | None = None
        self._failing_since_ms = 0

    def see(
        self, problem: str, *, is_local: bool, began_ms: int, now_ms: int, is_cut_off: bool = False
    ) -> CheckResult | None:
        """Take the outcome of a request, and return the result so far."""
        is_first_failure = bool(problem) and not self._failing_since_ms
        self._failing_since_ms = (self._failing_since_ms or began_ms) if problem else 0
        if not is_first_failure:
            last = self._result or self._before
            since_ms = self._failing_since_ms or now_ms
            if last is not None and last.is_cut_off and problem and not is_cut_off:
                since_ms = began_ms  # Until now, this node knew nothing about the service.
            elif last is not None and bool(last.problem) == bool(problem):
                is_ahead = last.since_ms > now_ms + CLOCK_APART_MS  # The clock was corrected.
                since_ms = now_ms if is_ahead else last.since_ms
            self._result = CheckResult(
                node=self._node,
                resource=self._check.resource,
                url=self._check.shown_url,
                since_ms=since_ms,
                problem=problem,
                is_local=is_local,
                is_cut_off=is_cut_off,
            )
        return self._result

    def pause_ms(self, interval_ms: int, now_ms: int) -> int:
        """Return how long to wait: briefly in a new outage, so that its end is timed well."""
        is_new = self._failing_since_ms and abs(now_ms - self._failing_since_ms) < RETRYING_MS_MAX
        return min(interval_ms, RETRY_MS) if is_new else interval_ms
