"""The ground truth: which services really run on which node, and a record of every change.

A service is identified by its resource's name, its agent and its identifying parameters, as an
address identifies an IPaddr2. An operation with another agent or other values does not find it.
Where it has such parameters, the name does not matter: a resource that was created again under
another id finds it. Resources that are alike on purpose are services of their own (`is_shared`).
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import Agent, PlannedAction
from paceline.sim.clock import Clock

IDENTIFYING = frozenset({"key", "ip", "state", "device", "directory", "vgname"})
"""The parameters that identify a service. Changing any other one leaves it the same service."""
AGENT_LIED = "an agent said that it does not run"
DEVICE_LIED = "its node was reported to be off"


def identity_of(action: PlannedAction) -> str:
    """Return the agent and the identifying parameters with which an action looks for a service."""
    return name_service(action.agent, action.parameters)


def name_service(agent: Agent | None, parameters: Iterable[tuple[str, str]]) -> str:
    """Return an agent with those of its parameters that identify a service."""
    name = (agent.agent_class, agent.provider, agent.agent_type) if agent is not None else ()
    values = [f"{key}={value}" for key, value in sorted(parameters) if key in IDENTIFYING]
    return " ".join([":".join(filter(None, name)), *values])


@dataclass(frozen=True, slots=True)
class LoggedChange:
    """One change, as seen from outside the nodes. `life` is boot and incarnation."""

    at_us: int
    node: NodeName
    life: str
    what: str
    resource: str


@dataclass(slots=True, eq=False)
class Copy:
    """One running service. `resource` is `R`, or `R:1` for an instance of a unique clone."""

    resource: str
    node: NodeName
    identity: str
    life: str
    is_promoted: bool = False
    is_stopping: bool = False
    """A slow stop has begun: its monitor says "not running", although it is still active."""
    excuse: str = ""
    """Why no cluster manager can be expected to know that it runs; empty for most copies."""
    failed_tasks: set[str] = field(default_factory=set)
    """The operations that reported a failure while it ran."""
    is_probed: bool | None = None
    """Whether probes found it since it was last excused or failed; None if there were none."""

    @property
    def is_out_of_reach(self) -> bool:
        """Whether the cluster may have forgotten it, and now probes for something else."""
        return self.is_probed is False and bool(self.excuse or self.failed_tasks)


class Services:
    """All that runs in the world. Where `identity` is None, a method means every copy there."""

    def __init__(self, clock: Clock) -> None:
        """Begin with nothing running."""
        self._clock = clock
        self._running: dict[str, list[Copy]] = {}
        self.logged: list[LoggedChange] = []
        self.on_start: Callable[[Copy], None] = lambda copy: None
        self.on_promote: Callable[[Copy], None] = lambda copy: None
        self.on_end: Callable[[Copy, str], None] = lambda copy, what: None
        """Called when a copy without an excuse ends, with the reason."""
        self.on_change: Callable[[], None] = lambda: None
        """Called after every change to what runs."""
        self.on_agent_end: Callable[[PlannedAction, int | None], None] = lambda action, rc: None
        """Called with each agent's exit status; with None if nobody will ever learn it."""
        self.on_halt: Callable[[Copy, str], None] = lambda copy, what: None
        """Called when an agent ends a copy ("stop") or its promoted role ("demotion")."""
        self.on_death: Callable[[], None] = lambda: None
        """Called when a copy ends without an agent."""
        self.on_failure: Callable[[PlannedAction, NodeName], None] = lambda action, node: None
        """Called when an agent ends that was made to fail or lie, or was killed."""
        self.on_missing_application: Callable[[PlannedAction, NodeName, str], None] = (
            lambda action, node, home: None
        )
        """Called, with the real one, when an agent begins with a `home` that does not exist."""
        self.homes: dict[str, str] = {}
        """By primitive: where its application is since an upgrade removed the old version."""
        self.alike: set[str] = set()
        """The identities that two resources of one configuration had."""
        self.are_stops_slow = False
        self.working: dict[tuple[str, NodeName], str] = {}
        """By resource and node: the operation whose agent is running now."""
        self.watchers: dict[str, Callable[[str], None]] = {}
        """By resource: is told what became of a copy, as it is logged, or "lied about"."""

    def start(self, resource: str, node: NodeName, life: str, identity: str = "") -> None:
        """Start a service, unless the same one runs there already."""
        if not self.find(resource, node, identity):
            copy = Copy(resource, node, identity, life)
            self._running.setdefault(resource, []).append(copy)
            self._log(copy, "start")
            self.on_start(copy)
        for copy in self.find(resource, node, identity):
            copy.is_stopping = False

    def is_shared(self, resource: str, identity: str) -> bool:
        """Say whether a resource with another id, but this identity, means the same service."""
        return "=" in identity and ":" not in resource and identity not in self.alike

    def other_names_of(self, resource: str, identity: str) -> list[Copy]:
        """Return the copies of a resource's service that run under another id."""
        if not self.is_shared(resource, identity):
            return []
        return [
            copy
            for name, copies in self._running.items()
            if name != resource and ":" not in name
            for copy in copies
            if copy.identity == identity
        ]

    def claim(self, resource: str, node: NodeName, identity: str) -> None:
        """Give a copy the id of the resource whose agent finds it now."""
        for copy in self.other_names_of(resource, identity):
            if copy.node == node:
                self._running[copy.resource].remove(copy)
                copy.resource = resource
                self._running.setdefault(resource, []).append(copy)

    def stop(
        self, resource: str, node: NodeName, identity: str | None = None, *, what: str = "stop"
    ) -> None:
        """End a service; `what` is the reason that is logged."""
        for copy in self.find(resource, node, identity):
            self._running[resource].remove(copy)
            self._log(copy, what)
            if what == "stop":
                self.on_halt(copy, what)
            elif what == "died":
                self.on_death()
            if not copy.excuse:
                self.on_end(copy, what)

    def promote(self, resource: str, node: NodeName, identity: str | None = None) -> None:
        """Give a running service the promoted role."""
        for copy in self.find(resource, node, identity):
            if not copy.is_promoted:
                copy.is_promoted = True
                self._log(copy, "promote")
                self.on_promote(copy)

    def demote(self, resource: str, node: NodeName, identity: str | None = None) -> None:
        """Take the promoted role from a service."""
        for copy in self.find(resource, node, identity):
            if copy.is_promoted:
                copy.is_promoted = False
                self._log(copy, "demote")
                self.on_halt(copy, "demotion")

    def move(
        self, resource: str, source: NodeName, target: NodeName, life: str, identity: str
    ) -> None:
        """Move a service in one moment, as the last step of a live migration does."""
        if self.find(resource, source, identity):
            self.stop(resource, source, identity, what="moved away")
            self.start(resource, target, life, identity)

    def excuse(
        self, resource: str, node: NodeName, reason: str, identity: str | None = None
    ) -> None:
        """Note why the cluster cannot know that a copy runs. The judge no longer counts it."""
        for copy in self.find(resource, node, identity):
            copy.excuse, copy.is_probed = reason, None
            if resource in self.watchers:
                self.watchers[resource]("lied about")

    def note_failure(self, resource: str, node: NodeName, task: str) -> None:
        """Note that an operation on a resource reported a failure."""
        for copy in self.find(resource, node):
            copy.failed_tasks.add(task)
            copy.is_probed = None

    def note_probe(self, resource: str, node: NodeName, identity: str) -> None:
        """Note which copies of a primitive a probe found, and which it missed."""
        for copy in self.copies_of(base_name(resource)):
            if copy.node == node and not copy.is_probed:
                copy.is_probed = (copy.resource, copy.identity) == (resource, identity)

    def lie_about(self, node: NodeName) -> None:
        """Excuse everything on a node that was wrongly reported to be off."""
        for resource in self._running:
            self.excuse(resource, node, DEVICE_LIED)

    def lose_power(self, node: NodeName) -> None:
        """End everything on a node."""
        for resource in sorted(self._running):
            self.stop(resource, node, what="power lost")

    def find(self, resource: str, node: NodeName, identity: str | None = None) -> list[Copy]:
        """Return the resource's copies on a node."""
        return [
            copy
            for copy in self._running.get(resource, ())
            if copy.node == node and identity in (None, copy.identity)
        ]

    def copies_of(self, primitive: str) -> list[Copy]:
        """Return the copies of a configured primitive, with all instances of a unique clone."""
        return [
            copy
            for resource, copies in sorted(self._running.items())
            if base_name(resource) == primitive
            for copy in copies
        ]

    def nodes_of(self, resource: str) -> tuple[NodeName, ...]:
        """Return the node of each copy, sorted."""
        return tuple(sorted(copy.node for copy in self._running.get(resource, ())))

    def running(self) -> list[Copy]:
        """Return everything that runs, sorted by resource."""
        return [copy for _, copies in sorted(self._running.items()) for copy in copies]

    def _log(self, copy: Copy, what: str) -> None:
        now_us = self._clock.now_us
        self.logged.append(LoggedChange(now_us, copy.node, copy.life, what, copy.resource))
        self.on_change()
        if copy.resource in self.watchers:
            self.watchers[copy.resource](what)
