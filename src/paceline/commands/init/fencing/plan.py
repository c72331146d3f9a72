"""What a fencing method is given, what it returns, and how its result is configured."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from paceline.cib.fencing.devices import FenceDevice
from paceline.commands.init.access import Access
from paceline.commands.init.nodes import Machine
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.questions import ask_value, is_granted
from paceline.commands.request.steps import Steps
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.packages import install_advice
from paceline.model.secrecy.secret_names import MASK
from paceline.ports.node_calls import Done, File, FileName, PutFiles, RemoveFiles, secret_instance
from paceline.replica.member.fencing.delays import DEVICE_MS_MAX, LEAD_MS

Words = tuple[str, ...]
PASSWORD = "password"
DELAY_S, DELAY_S_MAX = LEAD_MS // 1000, 120
TWO_NODES = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Site:
    """The cluster as it is going to be. `targets` are the nodes that cannot be fenced yet."""

    request: Request
    ports: Ports
    steps: Steps
    access: Access
    machines: Mapping[str, Machine]
    targets: tuple[str, ...]
    has_quorum_device: bool
    is_adding: bool = False
    is_in_place: bool = True
    """The command runs in its user's own process, and so can run `foresee`."""
    devices: tuple[FenceDevice, ...] = ()
    used_ids: frozenset[str] = frozenset()
    watchdog_fencing_ms: int = 0
    watched: tuple[str, ...] = ()
    """The nodes whose watchdogs count as fencing."""
    power_bound: tuple[str, ...] = ()
    """The nodes whose fence devices need the node's own power, whether or not it has a watchdog."""
    has_services: bool = False
    """The cluster has resources other than fence devices, so `init` may not stop it."""

    @property
    def nodes(self) -> tuple[str, ...]:
        """The names of all nodes."""
        return tuple(self.machines)

    @property
    def has_fence_race(self) -> bool:
        """Say whether two nodes that lose contact would both have quorum, and fence each other."""
        return len(self.machines) == TWO_NODES and not self.has_quorum_device

    def device_id(self, name: str) -> str:
        """Return an unused id for the device of a node or a method."""
        base = "fence-" + "".join(c if c.isalnum() or c in "._" else "-" for c in name)
        numbered = (f"{base}-{number}" for number in range(2, len(self.used_ids) + 3))
        return next(each for each in (base, *numbered) if each not in self.used_ids)


@dataclass(frozen=True, slots=True, kw_only=True)
class FencingPlan:
    """The changes, in their order."""

    before_setup: Callable[[], None] = lambda: None
    quorum_host: str = ""
    """The host of a quorum device that the method needs."""
    before_start: Callable[[], None] | None = None
    """Changes that take effect when a node starts."""
    while_running: Callable[[], None] | None = None
    """The same changes in a cluster with services, if they can be made without stopping any."""
    after_start: Callable[[], None] = lambda: None
    passwords: Mapping[str, str] = field(default_factory=dict, repr=False)
    """By device. They go into `cibsecret` files."""
    commands: Sequence[Words] = ()
    """They change the CIB, all at once."""
    after_configure: Callable[[], None] = lambda: None
    unconfirmed: tuple[str, ...] = ()
    """The nodes whose plugs no UUID has confirmed."""


def check_installed(site: Site, packages: Mapping[str, str]) -> None:
    """Raise InvalidRequestError unless all nodes have these programs; the values are packages."""
    for name, machine in site.machines.items():
        if missing := [program for program in packages if program not in machine.has.programs]:
            install = install_advice(machine.facts, (packages[program] for program in missing))
            site.request.findings.error(
                "not-installed",
                f"{name}: not installed: {', '.join(missing)}",
                advice=f"  on {name}:  {install}",
            )
    site.request.findings.refuse_if_errors()


def race_delay(site: Site) -> Words:
    """Return the parameter that lets the first of two nodes win a fence race, or nothing."""
    request, first = site.request, site.nodes[0]
    if not site.has_fence_race or first not in site.targets:
        if request.has("fence-delay"):
            raise refusal(
                "invalid-answer", "--fence-delay is only for two new nodes without a quorum device"
            )
        return ()
    delay_s = find_asked_delay_s(request)
    if delay_s is not None and delay_s < DELAY_S and not is_granted(request, "test-fencing"):
        raise refusal(
            "invalid-answer",
            f"--fence-delay {delay_s} needs a measurement: with a device that takes up to "
            f"{DEVICE_MS_MAX // 1000} s, a delay under {DELAY_S} s lets both nodes be switched off",
            advice="  leave it out, or add --test-fencing, which measures the device",
        )
    delay_s = max(delay_s or 0, DELAY_S)
    request.progress(
        f"If the nodes lose contact, {first} wins: fencing it waits {delay_s} s (--fence-delay)."
    )
    return (f"pcmk_delay_base={first}:{delay_s}s",)


def find_asked_delay_s(request: Request) -> int | None:
    """Return the value of --fence-delay, if it is given. Raises InvalidRequestError."""

    def find_problem(answer: str) -> str:
        is_valid = answer.isascii() and answer.isdecimal() and len(answer) <= len(str(DELAY_S_MAX))
        return "" if is_valid and int(answer) <= DELAY_S_MAX else f"use 0 to {DELAY_S_MAX} seconds"

    if not request.has("fence-delay"):
        return None
    return int(ask_value(request, "fence-delay", "Delay", find_problem=find_problem))


def configure(site: Site, plan: FencingPlan, more: Sequence[Words]) -> None:
    """Store the passwords, and change the CIB in one step. A failure removes the passwords."""
    steps, commands = site.steps, (*plan.commands, *more)
    try:
        for device, password in plan.passwords.items():
            store = partial(_store_password, site, device, password)
            steps.do(f"cibsecret -C set {device} {PASSWORD} {MASK}", store)
        if steps.is_dry_run:  # There may be no cluster yet whose CIB they could be tried on.
            for words in commands:
                steps.run(*words)
        elif commands:
            steps.configure(commands)
    except InvalidRequestError:
        for device in plan.passwords:
            instance = secret_instance(device, PASSWORD)
            removal = RemoveFiles(names=(FileName.RESOURCE_SECRET,), instance=instance)
            site.access.ask_each(site.nodes, removal, Done)
        raise


def _store_password(site: Site, device: str, password: str) -> None:
    instance = secret_instance(device, PASSWORD)
    file = File(name=FileName.RESOURCE_SECRET, content=password.encode(), instance=instance)
    site.access.get_each(site.nodes, PutFiles(files=(file,)), Done)
