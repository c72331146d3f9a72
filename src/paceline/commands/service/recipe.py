"""The protocol of a recipe: its options as data, and a function that plans the service.

`service add` asks for the options, lets the recipe inspect the nodes and return a `Plan`, checks
the plan's ports, address and units on every node, and only then changes anything.
docs/internals/recipes.md shows how to add one.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from paceline.commands.peers.hosts import Hosts
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.steps import Steps
from paceline.model.json import Json
from paceline.model.services import Service
from paceline.ports.host_calls import HostChange, HostInspected, InspectHost

Words = tuple[str, ...]
"""A pcs command without `pcs`."""


class OptionType(StrEnum):
    """How a value is checked, and which field a form shows for it."""

    TEXT = "text"
    FLAG = "flag"
    """Has no value on the command line; the answer is "yes" or ""."""
    CHOICE = "choice"
    ADDRESS = "address"
    """An IP address with an optional prefix length."""
    PATH = "path"
    PORT = "port"
    NODE = "node"


@dataclass(frozen=True, slots=True, kw_only=True)
class Option:
    """An option of a recipe. A required one is asked for on a terminal."""

    name: str
    help: str
    type: OptionType = OptionType.TEXT
    is_required: bool = False
    default: str = ""
    choices: tuple[str, ...] = ()
    is_saved: bool = True
    """It describes the service. Otherwise it only permits a step, as `--format` does."""


ADDRESS = Option(
    name="address",
    help="Virtual IP address, such as 192.168.222.30/24",
    type=OptionType.ADDRESS,
    is_required=True,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Job:
    """One service that is being added, shown or removed.

    `answers` has every option of the recipe, "" if it is not set. `is_configured` means that the
    service's resources exist: this is a repeated `add`, a `show` or a `remove`.
    """

    name: str
    answers: Mapping[str, str]
    nodes: tuple[str, ...]
    is_configured: bool
    request: Request
    ports: Ports
    steps: Steps
    hosts: Hosts

    def inspect(self, wanted: InspectHost) -> dict[str, HostInspected]:
        """Look at all nodes of the service. Raises InvalidRequestError."""
        return self.hosts.inspect(self.nodes, wanted)

    def error(self, code: str, message: str, advice: str = "") -> None:
        """Record a reason to refuse. All are shown together, before anything is changed."""
        self.request.findings.error(code, message, advice=f"  {advice}" if advice else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class Plan:
    """What a recipe needs and does, in the order in which `service add` goes through it.

    1. On every node, `ports` (TCP) must be free or held by one of `programs` (process names)
       while one of `units` runs. The answer `address` must be unused and in a node's network.
    2. `units` that are enabled or running are disabled and stopped, if the user agrees.
    3. `changes` are made, each on its node, and then `prepare` runs. Both are repeated after an
       interruption, so they must skip what is done.
    4. `commands` are applied as one change, with the record of the service and its check.
    5. Once all `resources` run, `finish` runs.

    For a configured service, `changes` are made again, for new nodes, and `finish` runs.

    `resources` are the top-level ids that `commands` create, main one first. `check` is the
    end-to-end check, such as `http://192.168.222.30:80/`, `tcp://...` or `postgresql://...`.
    """

    resources: tuple[str, ...]
    commands: tuple[Words, ...]
    check: str = ""
    detected: Mapping[str, str] = field(default_factory=dict)
    """Answers that the recipe found out by itself. They are recorded like given ones."""
    ports: tuple[int, ...] = ()
    programs: tuple[str, ...] = ()
    units: tuple[str, ...] = ()
    changes: tuple[tuple[str, HostChange], ...] = ()
    prepare: Callable[[], None] | None = None
    finish: Callable[[], None] | None = None
    notes: tuple[str, ...] = ()
    """Lines for the end of the output: how to use the service."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Details:
    """What a recipe adds to `service show`, as text and as JSON."""

    lines: tuple[str, ...]
    json: Mapping[str, Json]


@dataclass(frozen=True, slots=True, kw_only=True)
class Recipe:
    """A kind of service.

    `plan` changes nothing; it reports what is missing with `job.error`. `details` runs with the
    right to read. `after_remove` runs once the resources are gone, never deletes data, and returns
    lines that say what was kept.
    """

    kind: str
    help: str
    options: tuple[Option, ...]
    plan: Callable[[Job], Plan]
    default_name: Callable[[Mapping[str, str]], str] | None = None
    """The service's name from the answers; without it, the kind."""
    has_fixed_nodes: bool = False
    """The service stays on the nodes that it was made on, also if the cluster grows."""
    details: Callable[[Job, Service], Details] | None = None
    after_remove: Callable[[Job], Sequence[str]] | None = None


def address_of(job: Job) -> str:
    """Return the virtual IP without its prefix length."""
    return job.answers["address"].partition("/")[0]


def endpoint(job: Job, scheme: str, port: int | str) -> str:
    """Return the URL of a port on the virtual IP."""
    address = address_of(job)
    return f"{scheme}://{f'[{address}]' if ':' in address else address}:{port}"


def create_address(job: Job, *more: str) -> Words:
    """Return the command that creates the virtual IP as `NAME-ip`."""
    address, _, prefix = job.answers["address"].partition("/")
    netmask = (f"cidr_netmask={prefix}",) if prefix else ()
    agent = "ocf:heartbeat:IPaddr2"
    return ("resource", "create", f"{job.name}-ip", agent, f"ip={address}", *netmask, *more)


def ban(resource: str, node: str) -> Words:
    """Return the command that keeps a resource off a node, which need not have its software."""
    rule = ("score=-INFINITY", "resource-discovery=never")
    return ("constraint", "location", "add", ban_id(resource, node), resource, node, *rule)


def ban_id(resource: str, node: str) -> str:
    """Return the id of the constraint that `ban` creates."""
    return f"location-{resource}-{node}"


def report_missing(job: Job, node: str, host: HostInspected, what: str, **packages: str) -> None:
    """Record that software is missing on a node; `packages` are by family: `debian="apache2"`."""
    installers = {"debian": "apt install", "redhat": "dnf install", "suse": "zypper install"}
    if host.family in packages:
        advice = f"Run on {node}: {installers[host.family]} {packages[host.family]}"
    else:
        advice = f"Install the package on {node}: {' or '.join(dict.fromkeys(packages.values()))}"
    job.error("not-installed", f"{what} is not installed on {node}", advice)
