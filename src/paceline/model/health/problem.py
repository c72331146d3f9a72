"""One thing that is wrong with a cluster: its impact, its cause and what cures it.

`paceline.problems` finds these; every front end only lays them out. Times are milliseconds since
1970, and 0 where unknown.
"""

from collections.abc import Iterable, Iterator
from enum import StrEnum

from msgspec import Struct


class Severity(StrEnum):
    """How bad a problem is, the worst first."""

    OUTAGE = "outage"
    """A service is down, or nobody knows whether it runs."""
    ERROR = "error"
    """Something is broken and needs an administrator, but no service is down because of it."""
    BUSY = "busy"
    """The cluster is changing something, and will finish by itself."""
    WARNING = "warning"
    """Redundancy is lost, or something was left behind: the next failure may not be survived."""

    @property
    def rank(self) -> int:
        """Its place in the order, 0 for the worst."""
        return tuple(Severity).index(self)


class Kind(StrEnum):
    """The kinds of thing that have a detail view. An episode is one line of `paceline history`."""

    CLUSTER = "cluster"
    NODE = "node"
    RESOURCE = "resource"
    EPISODE = "episode"


class Subject(Struct, frozen=True):
    """The cluster, a node, a resource or an episode."""

    kind: Kind
    name: str = ""


CLUSTER = Subject(Kind.CLUSTER)


def node(name: str) -> Subject:
    """Return a node as a subject."""
    return Subject(Kind.NODE, name)


def resource(name: str) -> Subject:
    """Return a resource as a subject."""
    return Subject(Kind.RESOURCE, name)


class ServiceState(StrEnum):
    """How a problem affects a service, the worst first."""

    DOWN = "down"
    UNKNOWN = "unknown"
    """It may be running on a node that this partition cannot see."""
    HELD = "held"
    """Its stateless address answers, from a node that this partition cannot see."""
    AT_RISK = "at-risk"
    """It is up, and may not survive the next failure."""


class Impact(Struct, frozen=True, kw_only=True):
    """One affected service: a top-level resource (group, clone, bundle or primitive).

    `name` is what people call it, if that is not its id.
    """

    service: str
    state: ServiceState = ServiceState.DOWN
    since_ms: int = 0
    name: str = ""

    @property
    def is_down(self) -> bool:
        """Whether clients get no service, as far as this partition can tell."""
        return self.state in (ServiceState.DOWN, ServiceState.UNKNOWN)


class Remedy(Struct, frozen=True, kw_only=True):
    """One step towards the cure: `text` says what to do, in the imperative and without a period.

    `command` is a shell line, or empty for a manual step. A remedy with a `warning` is dangerous:
    it is shown after that warning, and never as a button. It comes last, unless it `is_first`
    because it is the likely way to end an outage.
    """

    text: str
    command: str = ""
    warning: str = ""
    is_first: bool = False


class Acknowledgement(Struct, frozen=True, kw_only=True):
    """A user's statement that a problem is deliberate, valid until `until_ms`."""

    until_ms: int
    user: str = ""
    note: str = ""
    severity: Severity = Severity.ERROR
    """The worst that was accepted."""


class Problem(Struct, frozen=True, kw_only=True):
    """Something that is wrong.

    `code` names the kind (docs/reference/problems.md). `key` tells apart problems of one code and
    subject, such as two links. `title` is one short clause without a final period, that reads well
    after "shop is DOWN: ". `cause` is full sentences; `evidence` is quoted output, line by line.
    `remedies` are in the order in which to try them.

    `caused_by` lists the ids of the problems that would explain this one. The finder moves it into
    the `consequences` of the first of them that exists.
    """

    code: str
    severity: Severity
    subject: Subject = CLUSTER
    key: str = ""
    title: str
    cause: str = ""
    evidence: tuple[str, ...] = ()
    remedies: tuple[Remedy, ...] = ()
    affected: tuple[Impact, ...] = ()
    since_ms: int = 0
    caused_by: tuple[str, ...] = ()
    consequences: tuple["Problem", ...] = ()
    acknowledged: Acknowledgement | None = None

    @property
    def id(self) -> str:
        """A name that is the same on every node, and stays while the wording changes."""
        return problem_id(self.code, self.subject.name, self.key)


def problem_id(code: str, name: str = "", key: str = "") -> str:
    """Return the id of a problem, such as `no-quorum`, `node-lost:n1` or `link-down:n2:1`."""
    return ":".join(filter(None, (code, name, key)))


def flattened(problems: Iterable[Problem]) -> Iterator[Problem]:
    """Yield each problem, followed by its consequences."""
    for each in problems:
        yield each
        yield from flattened(each.consequences)
