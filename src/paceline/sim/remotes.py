"""Remote nodes: machines with the product's outpost, and the lines that members have to them.

A line keeps its order. One that has lost a message carries nothing more, and nobody is told. Cuts
between members do not touch lines: both halves of a cluster reach the same remote nodes.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from paceline.model.identifiers import NodeName
from paceline.replica.effects import Dial, HangUp, Say
from paceline.replica.events import Event, LineClosed, LineHeard
from paceline.replica.remote.messages import Cancel, Deed, Hold, Run, Taken, ToMember, ToNode
from paceline.replica.remote.outpost import Outpost
from paceline.sim.agents import AgentHost, Trouble
from paceline.sim.chance import Chance
from paceline.sim.cibs import machine_of
from paceline.sim.clock import MS, Act, Clock
from paceline.sim.disk import After
from paceline.sim.faults import Fault
from paceline.sim.services import Services
from paceline.sim.trace import Trace

LEAVING_LOOK_US = 100 * MS
SUCCESSOR = "-new"


def successor_of(node: str) -> NodeName:
    """Return the name, and the address, of the machine that can replace a remote node's."""
    return NodeName(f"{node}{SUCCESSOR}")


def node_of(machine: NodeName) -> NodeName:
    """Return the node that a machine is, or may become."""
    return NodeName(machine.removesuffix(SUCCESSOR))


@dataclass(frozen=True, slots=True, kw_only=True)
class Line:
    """One line: `post` brings an event to its member after a delay, who knows it by `number`."""

    member: NodeName
    number: int
    delay_us: int
    post: Callable[[int, Event], None]


class RemoteMachine:
    """A remote node's machine, and the hands of its outpost."""

    def __init__(
        self, name: NodeName, clock: Clock, chance: Chance, services: Services, trace: Trace
    ) -> None:
        """Stand there without power."""
        self.name = name
        self.resource: str = name
        """What says where it is held."""
        self.is_on = False
        self.boots = 0
        self.hold: Hold | None = None
        self.successor: RemoteMachine | None = None
        """Another machine with the same key, which `server=` can name."""
        self.in_use = self
        """This machine or its successor: the one that was dialled last."""
        self.agents = AgentHost(name, services, chance)
        self.agents.after = self._after
        self.agents.now_us = lambda: clock.now_us
        self.on_taken: Act = lambda: None
        self._clock = clock
        self._chance = chance
        self._services = services
        self._tell = partial(trace.tell, name)
        self._outpost: Outpost | None = None
        self._deeds: dict[str, Deed] = {}
        self._lines: dict[int, Line] = {}
        self._numbers = 0
        self._cut_from: set[NodeName] = set()

    @property
    def is_serving(self) -> bool:
        """Whether the node's machine is up, and its service runs."""
        return self.in_use._outpost is not None

    @property
    def is_connected(self) -> bool:
        """Whether any member has a line to the node's machine that is not known to be broken."""
        return bool(self.in_use._lines)

    def dial(self, address: str) -> "RemoteMachine":
        """Return the machine that has an address of this node."""
        successor = self.successor
        self.in_use = successor if successor is not None and address == successor.name else self
        return self.in_use

    @property
    def former(self) -> "RemoteMachine | None":
        """The node's other machine, which is not in use."""
        return self.successor if self.in_use is self else self

    # Power and faults.

    def power_on(self) -> None:
        """Boot; then the service starts."""
        if not self.is_on:
            self.is_on = True
            self.boots += 1
            self._tell(f"power on (boot {self.boots})")
            self._after(self._chance.between(400, 15_000) * MS, self._start_service)

    def power_off(self, why: str) -> None:
        """Lose power, and all that was kept."""
        if self.is_on:
            self._tell(f"POWER OFF: {why}")
            self.is_on, self._outpost, self.hold = False, None, None
            self._deeds.clear()
            self._lines.clear()
            self._services.lose_power(self.name)
            self.agents.lose_power()

    def suffer(self, fault: Fault, members: Sequence[NodeName]) -> None:
        """Carry out a fault, and end it after its time."""
        match fault.kind:
            case "remote-crash":
                self.power_off("crash")
                self._clock.after_ms(fault.lasts_ms, self.power_on)
            case "remote-cut" | "remote-deaf":
                holder = [self.hold.member] if self.hold is not None else []
                self._cut_from.update(members if fault.kind == "remote-cut" else holder)
                self._clock.after_ms(fault.lasts_ms, self._cut_from.clear)
            case "remote-reset":
                self._close_lines()
            case "remote-kill":
                self._end_service(self._chance.between(100, 3_000))
            case "remote-leave":
                self._leave(self._outpost, fault.lasts_ms)
            case _:
                kind, resource, task, runs = fault.detail.split()
                self.agents.troubles[(resource, task)] = Trouble(kind, int(runs))

    def mend(self) -> None:
        """The faults are over."""
        self.agents.troubles.clear()
        self.power_on()

    def _leave(self, outpost: Outpost | None, down_ms: int) -> None:
        if outpost is None or outpost is not self._outpost:
            return
        outpost.is_leaving = True
        if self._has_left(outpost):
            self._end_service(down_ms)
        else:
            self._after(LEAVING_LOOK_US, partial(self._leave, outpost, down_ms))

    def _has_left(self, outpost: Outpost) -> bool:
        """Like the real service, it serves no new connection from then until it exits."""
        return outpost.is_leaving and not outpost.is_held(self._clock.now_ms)

    @property
    def _boot_id(self) -> str:
        return f"boot-{self.boots}{self.name.removeprefix(node_of(self.name))}"

    def _start_service(self) -> None:
        if self._outpost is None:
            self.agents.kill_orphans()
            self._outpost = Outpost(
                self, self._boot_id, self.hold, self._deeds.values(), machine_id=self.name
            )

    def _end_service(self, down_ms: int) -> None:
        self._tell("service ends")
        self._outpost = None
        self.agents.drop_daemon()
        self._close_lines()
        self._after(down_ms * MS, self._start_service)

    def _after(self, delay_us: int, act: Act) -> None:
        boot = self.boots
        self._clock.after_us(delay_us, lambda: act() if self.is_on and self.boots == boot else None)

    # Lines.

    def accept(self, member: NodeName, number: int, post: Callable[[int, Event], None]) -> int:
        """A member dials; return what the line is called here."""
        self._numbers += 1
        delay_us = self._chance.weighted([(300, 70), (20 * MS, 25), (400 * MS, 5)])
        if self._outpost is not None and not self._has_left(self._outpost):
            line = Line(member=member, number=number, delay_us=delay_us, post=post)
            self._lines[self._numbers] = line
        elif self.is_on:
            post(delay_us, LineClosed(line=number, why="connection refused"))
        return self._numbers

    def receive(self, line: int, message: ToNode) -> None:
        """A member sends; it may arrive after that member's end."""

        def arrive() -> None:
            if self._outpost is not None and self._find_whole(line) is not None:
                now_ms, wall_ms = self._clock.now_ms, self.agents.wall_ms()
                self._outpost.heard(line, message, now_ms=now_ms, wall_ms=wall_ms)

        if line in self._lines:
            self._after(self._lines[line].delay_us, arrive)

    def _find_whole(self, line: int) -> Line | None:
        if line in self._lines and self._lines[line].member in self._cut_from:
            del self._lines[line]
        return self._lines.get(line)

    def _close_lines(self) -> None:
        for line in self._lines.values():
            line.post(line.delay_us, LineClosed(line=line.number, why="connection reset"))
        self._lines.clear()

    # The outpost's hands.

    def say(self, line: int, message: ToMember) -> None:
        """Send to a member."""
        found = self._find_whole(line)
        if found is None:
            return
        if isinstance(message, Taken):
            self.on_taken()
            if not self.agents.wiring.keeps_remote_deeds:
                stops = tuple(map(_as_stop, message.deeds))
                message = replace(message, boot_id=f"{message.boot_id}-{line}", deeds=stops)
        heard = LineHeard(line=found.number, node=node_of(self.name), message=message)
        found.post(found.delay_us, heard)

    def execute(self, run: Run) -> None:
        """Begin an operation."""
        if self._outpost is not None:
            self.agents.execute(run.operation, f"{self._boot_id}/1", self._outpost.finished)

    def cancel(self, cancel: Cancel) -> None:
        """End a recurring operation."""
        self.agents.cancel(cancel.resource, cancel.task, cancel.interval_ms)

    def cancel_all(self) -> None:
        """End every recurring operation."""
        self.agents.cancel_all()

    def keep(self, kept: Hold | Deed) -> None:
        """Keep something until the power goes."""
        if isinstance(kept, Hold):
            self.hold = kept
            self._tell(f"held by {kept.member}")
        else:
            self._deeds[kept.action.resource] = kept


class GuestMachine(RemoteMachine):
    """A guest node's machine: it has power while its resource runs somewhere."""

    def __init__(
        self, name: NodeName, clock: Clock, chance: Chance, services: Services, trace: Trace
    ) -> None:
        """Stand there until its resource is started."""
        super().__init__(name, clock, chance, services, trace)
        self.resource = machine_of(name)
        services.watchers[self.resource] = self._follow

    def _follow(self, what: str) -> None:
        if what == "start":
            super().power_on()
        elif what == "lied about":
            self._services.lie_about(self.name)
        elif what != "moved away" and not self._services.nodes_of(self.resource):
            # Whoever stops or fences its host knows that it has ended: no device says so.
            for copy in self._services.running():
                self._services.stop(copy.resource, self.name, what="guest ended")
            super().power_off(f"{self.resource}: {what}")

    def power_on(self) -> None:
        """Do nothing: only its agent starts it."""

    def power_off(self, why: str) -> None:
        """End its resource."""
        for host in self._services.nodes_of(self.resource):
            self._services.stop(self.resource, host, what=why)


class RemotePower:
    """A remote node's plug at the fence device. Its successor hangs on the same one."""

    def __init__(self, remote: RemoteMachine) -> None:
        """Switch this node."""
        self._remote = remote
        self._machines = [each for each in (remote, remote.successor) if each is not None]

    @property
    def is_on(self) -> bool:
        """Say whether the machine in use has power."""
        return self._remote.in_use.is_on

    def power_off(self, why: str) -> None:
        """Cut the power."""
        for machine in self._machines:
            machine.power_off(why)

    def power_on(self) -> None:
        """Give power."""
        for machine in self._machines:
            machine.power_on()


def _as_stop(deed: Deed) -> Deed:
    """Return a stop that never was (a plant)."""
    entry = replace(deed.result.entry, call_id=deed.result.entry.call_id + 100, rc=0)
    action = replace(deed.action, task="stop", target_rc=0)
    return Deed(action=action, result=replace(deed.result, entry=entry))


class Lines:
    """The lines of one daemon."""

    def __init__(
        self,
        member: NodeName,
        remotes: Mapping[NodeName, RemoteMachine],
        after: After,
        post: Callable[[Event], None],
    ) -> None:
        """Begin without any; `after` acts while the daemon lives."""
        self._member = member
        self._remotes = remotes
        self._after = after
        self._post = post
        self._ends: dict[int, tuple[RemoteMachine, int]] = {}

    def carry_out(self, effect: Dial | Say | HangUp) -> None:
        """Do what the replica asks."""
        if isinstance(effect, Dial):
            remote = self._remotes[effect.node].dial(effect.address)
            self._ends[effect.line] = (
                remote,
                remote.accept(self._member, effect.line, self._bring),
            )
        elif isinstance(effect, Say):
            remote, line = self._ends[effect.line]
            remote.receive(line, effect.message)
        else:
            del self._ends[effect.line]

    def _bring(self, delay_us: int, event: Event) -> None:
        self._after(delay_us, partial(self._post, event))
