"""The protocol of a recipe: its options as data, and a function that plans the service.

`service add` asks for the options, lets the recipe inspect the nodes and return a `Plan`, checks
the plan's ports, address and units on every node, and only then changes anything.
docs/guide/own-service-kinds.md shows how to write one; docs/reference/recipes.md has its public
fields.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import NamedTuple

from paceline.commands.peers.hosts import Hosts
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.steps import Steps
from paceline.commands.service.parts import Operation, Part, Resource, Words, resources_in, top_ids
from paceline.model.errors import InvalidRequestError
from paceline.model.host.packages import INSTALLERS, install_advice, package_name
from paceline.model.idle_monitors import IDLE_INTERVAL
from paceline.model.service.check_settings import PAGE_MISSING
from paceline.model.service.readiness import Setup
from paceline.model.service.services import Service, ban_id
from paceline.model.values.json import Json
from paceline.ports.file_calls import Examination
from paceline.ports.host_calls import (
    HostChange,
    HostChanged,
    HostInspected,
    InspectHost,
    RunProgram,
)
from paceline.services.own_answers import OwnAnswers

ADDRESS_AGENT = "ocf:heartbeat:IPaddr2"
ADDRESS_META = {IDLE_INTERVAL: "30min"}
"""A run of the agent takes about 0.1 s of a processor, and a service can have 300 addresses."""
HAND_BACK = "hand-back"
"""The option of `service remove` that undoes `--take-over`."""
UNIT_MONITOR = Operation(name="monitor", interval="10s", timeout="100s")


class OptionType(StrEnum):
    """How a value is checked, and which field a form shows for it."""

    TEXT = "text"
    FLAG = "flag"
    """Has no value on the command line; the answer is "yes" or ""."""
    SWITCH = "switch"
    """A flag that `--NAME=no` turns off again."""
    CHOICE = "choice"
    ADDRESS = "address"
    """An IP address with an optional prefix length."""
    ADDRESSES = "addresses"
    """Several of those, separated by commas."""
    NAMES = "names"
    """Names, separated by commas. The recipe checks them."""
    PATH = "path"
    PORT = "port"
    NODE = "node"
    DURATION = "duration"
    """The recipe checks it, together with its range."""
    COMMAND = "command"
    """A program with its arguments. The recipe checks it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Option:
    """An option of a recipe. A required one is asked for on a terminal."""

    name: str
    help: str
    type: OptionType = OptionType.TEXT
    is_required: bool = False
    default: str = ""
    choices: tuple[str, ...] = ()
    label: str = ""
    """What a form calls it; by default its name."""
    is_usual: bool = False
    """It is optional, but most services have it. So a form shows it with the required ones."""
    is_advanced: bool = False
    """Few people need it, so a form lists it last, apart from the other folded options."""
    is_saved: bool = True
    """It describes the service. Otherwise it only permits a step, as `--format` does."""
    proposed: str = ""
    """A dialogue and a form ask for it, and propose this value. A script gets `default`."""
    implied_by: tuple[str, ...] = ()
    """The options with which a dialogue does not ask."""
    can_be_none: bool = False
    """The value `none` removes it, as it empties a list."""
    normalize: Callable[[str], str] = str
    """Returns a given value in the form that is recorded."""


ADDRESS = Option(
    name="address",
    label="Virtual IP address",
    help="Virtual IP address, such as 192.168.222.30/24",
    type=OptionType.ADDRESS,
    is_required=True,
)
MORE_ADDRESSES = Option(
    name="more-addresses",
    label="Further addresses",
    is_advanced=True,
    help="Further virtual IP addresses, separated by commas",
    type=OptionType.ADDRESSES,
)


class OwnFile(NamedTuple):
    """A file that Paceline keeps on a node for a service. It is written again if it is missing."""

    node: str
    path: str
    text: str
    outdated: str = ""
    """What an earlier release wrote there. A repair replaces that too."""


class Check(NamedTuple):
    """The URL of an end-to-end check, with three settings of `ServiceCheck`."""

    url: str
    host: str = ""
    is_strict: bool = False
    timeout: str = ""

    def find_problem(self, job: "Job", node: str) -> str:
        """Ask once from a node. Return what is wrong, or ""."""
        sites = job.hosts.inspect((node,), InspectHost(sites=((self.url, self.host),)))[node].sites
        return next((each for each in sites if self.is_strict or each not in PAGE_MISSING), "")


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
    interfaces: Mapping[str, tuple[str, int]] = field(default_factory=dict)
    """For each new address, the interface and prefix length that all nodes have in common."""
    own_answers: OwnAnswers = field(default_factory=dict)
    """In a routine examination, what the nodes' watches have last got from their own servers."""
    all_nodes: tuple[str, ...] = ()
    """Set only if `nodes` leaves out nodes of the service that are down."""

    @property
    def members(self) -> tuple[str, ...]:
        """The nodes on which the service may run, including the absent ones."""
        return self.all_nodes or self.nodes

    @property
    def absent(self) -> tuple[str, ...]:
        """The members that are down, and are neither asked nor prepared."""
        return tuple(each for each in self.all_nodes if each not in self.nodes)

    def on(self, *nodes: str) -> "Job":
        """Return the same job for only these nodes."""
        return replace(self, nodes=nodes, all_nodes=())

    def inspect(self, wanted: InspectHost) -> dict[str, HostInspected]:
        """Look at all nodes of the service. Raises InvalidRequestError."""
        return self.hosts.inspect(self.nodes, wanted)

    def query(self, node: str, *argv: str) -> HostChanged:
        """Run a program that changes nothing on a node, as root. Raises InvalidRequestError."""
        return self.hosts.query(node, RunProgram(argv=argv))

    def error(self, code: str, message: str, advice: str = "") -> None:
        """Record a reason to refuse. All are shown together, before anything is changed."""
        self.request.findings.error(code, message, advice=f"  {advice}" if advice else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class MovePolicy:
    """What moves in a failover. By default, the main resource stops and starts elsewhere.

    It is stored with the service, so nodes follow it without loading the recipe.
    """

    is_warm: bool = False
    """The last top-level resource is a clone of the server. Only the addresses move."""
    database: str = ""
    """The resource inside the main one whose primary moves."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SyncedFiles:
    """The files that should be the same on all nodes, which `service sync` copies.

    After a change of `paths` a node runs `test`, and `reload` if the resource `server` runs there;
    by default that is the main one. A change of `content` needs neither. A failed test does not
    count on a standby if its error has one of the `excuses`.

    `is_running` succeeds if the server runs; it knows of a start or a failover sooner than the
    cluster. `workers` prints process ids, and a reload that adds none to them has failed.
    """

    paths: tuple[str, ...] = ()
    content: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    test: RunProgram | None = None
    excuses: tuple[str, ...] = ()
    reload: RunProgram | None = None
    server: str = ""
    is_running: RunProgram | None = None
    workers: RunProgram | None = None
    writers: tuple[str, ...] = ()
    """The users that the application runs as. Their new files on one node only are reported."""
    own_test: RunProgram | None = None
    """The administrator's test command, which runs before `test`."""
    check: RunProgram | None = None
    """The administrator's check command. If it passed before a change, it must pass after it."""
    examination: Examination | None = None
    guessed: tuple[str, ...] = ()
    used: tuple[str, ...] = ()
    """Both as in `ports.file_calls.Declared`."""
    certificates: tuple[str, ...] = ()
    """A sync of only these paths is a renewal, which its source uses whatever the others do."""
    is_off: bool = False
    """Another tool deploys the files, so they are neither compared nor synced."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Plan:
    """What a recipe needs and does, in the order in which `service add` goes through it.

    1. On every node, `ports` (TCP) must be free or held by one of `programs` (process names)
       while one of `units` runs. The answer `address` must be unused and in a node's network.
    2. `units` that are enabled or running are disabled and stopped, if the user agrees.
    3. `files` are written, `changes` are made, each on its node, and then `prepare` runs. The
       last two are repeated after an interruption, so they must skip what is done.
    4. `parts` are created in one change, with the record of the service and its check.
    5. Once all `resources` run, `finish` runs, and `find_check` may correct the check.

    For a configured service, `changes` are made again, for new nodes, and `finish` runs.
    `service update` applies the difference between two plans. If there is `adjust`, it may refuse
    that or return further commands, and `finish` runs afterwards. `service verify` plans for one
    node and calls `examine`; the errors of both say why that node is not ready.
    """

    parts: tuple[Part, ...]
    resources: tuple[str, ...] = ()
    """The top-level ids, main one first. They follow from `parts`."""
    check: Check | None = None
    """The end-to-end check: `http://192.168.222.30:80/`, `tcp://...` or `postgresql://...`."""
    move: MovePolicy = field(default_factory=MovePolicy)
    find_check: Callable[[str], Check | None] | None = None
    """Ask the server, on the node where it now runs, which check it answers."""
    detected: Mapping[str, str] = field(default_factory=dict)
    """Answers that the recipe found out by itself. They are recorded like given ones."""
    ports: tuple[int, ...] = ()
    more_ports: tuple[int, ...] = ()
    """Further ports that clients may use. A standby's firewall is examined for them too."""
    programs: tuple[str, ...] = ()
    units: tuple[str, ...] = ()
    users: tuple[str, ...] = ()
    """The accounts that write to its disk, beside a unit's own. All nodes need the same ids."""
    timers: tuple[str, ...] = ()
    """They are taken over like `units`. One that runs on a standby does not make it unready."""
    files: tuple[OwnFile, ...] = ()
    synced: SyncedFiles = field(default_factory=SyncedFiles)
    """By the configuration of the job's first node."""
    obsolete_files: tuple[str, ...] = ()
    """Paths that `service update` removes from all nodes, once it has changed the resources."""
    changes: tuple[tuple[str, HostChange], ...] = ()
    prepare: Callable[[], None] | None = None
    finish: Callable[[], None] | None = None
    adjust: Callable[[], Sequence[Words]] | None = None
    switch: Callable[[], Sequence[Words]] = tuple
    """Returns the commands that make a configured service warm or stateless, or end that."""
    cold_parts: tuple[Part, ...] = ()
    """If there is `switch`: the parts without what it changes."""
    check_result: Callable[[bytes], None] = lambda _document: None
    """May refuse the CIB that `add` or `update` is about to submit."""
    examine: Callable[[str], Setup | None] | None = None
    notes: tuple[str, ...] = ()
    """Lines for the end of the output: how to use the service."""

    def __post_init__(self) -> None:
        """Set `resources`. Raises TypeError or ValueError for a plan that cannot be carried out."""
        if not all(isinstance(each, Part) for each in self.parts):
            raise TypeError("the parts of a plan must be resources and constraints")
        if not isinstance(self.check, Check | None):
            raise TypeError("the check of a plan must be a Check")
        if not all(isinstance(each, int) for each in self.ports):
            raise TypeError("the ports of a plan must be numbers")
        if not (tops := top_ids(self.parts)):
            raise ValueError("a plan needs a resource")
        clones = {each.top_id for each in resources_in(self.parts).values() if each.clone}
        if self.move.is_warm and (len(tops) < 2 or tops[-1] not in clones):
            raise ValueError("a warm service needs its addresses first, and a clone last")
        object.__setattr__(self, "resources", self.resources or tops)

    @property
    def has_server(self) -> bool:
        """Whether the cluster runs more than addresses. If not, `ports` need not be free."""
        return any(each.agent != ADDRESS_AGENT for each in resources_in(self.parts).values())

    @property
    def has_disk(self) -> bool:
        """Whether the cluster mounts a file system for the service."""
        return any(each.agent.endswith(":Filesystem") for each in resources_in(self.parts).values())


@dataclass(frozen=True, slots=True, kw_only=True)
class Details:
    """What a recipe adds to `service show`, as text and as JSON."""

    lines: tuple[str, ...]
    json: Mapping[str, Json]


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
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
    changeable: tuple[str, ...] = ()
    """The options that `service update` can change."""
    fixed_options: Callable[[Mapping[str, str]], Sequence[str]] = lambda _answers: ()
    """Those of them that it cannot change for a service with these answers."""
    refusals_elsewhere: Mapping[Option, Callable[[str], InvalidRequestError]] = field(
        default_factory=dict
    )
    """Options that users may try on another kind, each with the error for that kind."""
    hint_codes: tuple[str, ...] = ()
    """Errors that are only guesses. An examination shows them as hints, and the node is ready."""
    advise_second: Callable[[Job, Service, str], str] = lambda _job, _service, _resource: ""
    """What to do instead of a new service that would run a resource of this one again."""
    default_name: Callable[[Mapping[str, str]], str] | None = None
    """The service's name from the answers; without it, the kind."""
    has_fixed_nodes: bool = False
    """The service stays on the nodes that it was made on, also if the cluster grows."""
    may_run_everywhere: bool = False
    """Unless it has a disk, its server can run on all nodes at once without harm."""
    restart: Callable[[Job], str] | None = None
    """Does `service restart` in its own way, and returns the text to print."""
    details: Callable[[Job, Service], Details] | None = None
    after_remove: Callable[[Job], Sequence[str]] | None = None
    is_of_plugin: bool = False
    """It comes from another package. Loading it sets this."""


def address_of(job: Job) -> str:
    """Return the virtual IP without its prefix length."""
    return job.answers["address"].partition("/")[0]


def endpoint(job: Job, scheme: str, port: int | str) -> str:
    """Return the URL of a port on the virtual IP."""
    address = address_of(job)
    return f"{scheme}://{f'[{address}]' if ':' in address else address}:{port}"


def addresses_in(answers: Mapping[str, str]) -> list[str]:
    """Return all virtual IPs, the main one first."""
    listed = (answers.get("address", ""), *answers.get("more-addresses", "").split(","))
    return [each for each in listed if each]


def address_resources(job: Job, *, group: str = "") -> tuple[Resource, ...]:
    """Return the virtual IPs: `NAME-ip`, and `NAME-ip-ADDRESS` for each further one."""
    found: list[Resource] = []
    for text in addresses_in(job.answers):
        address, _, prefix = text.partition("/")
        nic, length = job.interfaces.get(text, ("", 0))
        values = {"ip": address, "cidr_netmask": prefix or str(length or ""), "nic": nic}
        name = f"{job.name}-ip" + (f"-{address.replace(':', '-')}" if found else "")
        resource = Resource(id=name, agent=ADDRESS_AGENT, parameters=values, group=group)
        found.append(replace(resource, meta=ADDRESS_META))
    return tuple(found)


def ban(resource: str, node: str) -> Words:
    """Return the command that keeps a resource off a node, which need not have its software."""
    rule = ("score=-INFINITY", "resource-discovery=never")
    return ("constraint", "location", "add", ban_id(resource, node), resource, node, *rule)


def report_missing(
    job: Job, node: str, host: HostInspected, what: str, package: str = "", **packages: str
) -> None:
    """Record that software is missing on a node.

    Give `packages` by family (`debian="apache2"`), or one `package` by its name on Debian if
    `model.host.packages` knows its other names, or it has none.
    """
    if package:
        how = "Run on" if package_name(host, package) else "On"
        advice = f"{how} {node}: {install_advice(host, (package,))}"
    elif host.family in packages:
        advice = f"Run on {node}: {INSTALLERS[host.family]} {packages[host.family]}"
    else:
        advice = f"Install the package on {node}: {' or '.join(dict.fromkeys(packages.values()))}"
    job.error("not-installed", f"{what} is not installed on {node}", advice)
