"""Fence devices, which cut power, and their own ledger of what they were asked and did.

A request once sent is carried out whatever becomes of him who asked. A trouble changes a device:

    fail       says that it failed, and did nothing
    dead       does not answer: the time limit ends it, and nothing was done
    slow       takes long
    late       acts at once, and answers long after its target is back
    half       acts, and says that it failed
    wrong      is wired to another machine: that one loses its power, and all is said to be well

A device cannot be reached while the network switch is down, nor for a machine that is unplugged.
The agent then tries again by itself, so its request may arrive long after it was started.
A device can also need time for each login, take one session at a time, or hang at some actions.

sbd is no power switch. It leaves a message on a shared disk and reports success, whether or not
the target's sbd still runs to read it. That is how it is meant to work, so it excuses nothing.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from paceline.model.identifiers import NodeName
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.sim.chance import Chance
from paceline.sim.clock import MS, Clock
from paceline.sim.faults import RETRY_GAPS_MS

SENT_US = 60_000
"""How long an agent needs until its request is with the device."""
QUESTIONS = ("status", "monitor", "list", "metadata")
ANSWERING_MS = (50, 300)
"""The shortest and the longest time that a healthy device needs to answer a question."""


class Power(Protocol):
    """The power switch of a machine."""

    @property
    def is_on(self) -> bool:
        """Say whether it has power."""
        ...

    def power_off(self, why: str) -> None:
        """Cut the power; harmless where it is off."""
        ...

    def power_on(self) -> None:
        """Give power: the machine boots."""
        ...


@dataclass(slots=True)
class LedgerEntry:
    """One request to a device: `acted_us` is when power was cut, `said` what it answered."""

    asked_us: int
    device: str
    executor: NodeName
    task: str
    target: NodeName
    acted_us: int = 0
    said_us: int = 0
    said: str = ""
    was_unreachable: bool = False
    was_troubled: bool = False

    @property
    def has_had_trouble(self) -> bool:
        """Whether the request has ended, and met a device that was not well."""
        return bool(self.said) and (self.was_unreachable or self.was_troubled)


class FenceDevices:
    """All devices; every one reaches every machine's power switch."""

    def __init__(self, clock: Clock, chance: Chance, machines: dict[NodeName, Power]) -> None:
        """Begin with all devices well."""
        self._clock = clock
        self._chance = chance
        self._machines = machines
        self.trouble = ""
        self.switching_ms = (200, 3_000)
        """The shortest and the longest time that a healthy device needs to act."""
        self.login_ms = (0, 0)
        """The shortest and the longest time that an agent needs before it can send its request."""
        self.late_ms: dict[NodeName, int] = {}
        """How much longer the agents of a node need to start."""
        self.has_one_session = False
        """While one agent is logged in, all others are refused."""
        self.hanging: tuple[str, ...] = ()
        """The actions that are never answered, and the devices that answer nothing."""
        self._is_in_session: Callable[[], bool] = lambda: False
        self.outage_ends_us = 0
        """Until then the network switch is down."""
        self.unplugged: set[NodeName] = set()
        """The machines whose BMCs have lost power with them."""
        self.cut_off: set[NodeName] = set()
        """The machines that reach no device, because their own cable is out."""
        self.unreachable: tuple[str, ...] = ()
        """The devices that no machine reaches."""
        self.retry_gaps_ms = RETRY_GAPS_MS["ipmitool"]
        self.ledger: list[LedgerEntry] = []
        self.lied_about: set[NodeName] = set()
        """Nodes that were said to be off, and were not; until they lose power, or are seen."""
        self.on_lie: Callable[[NodeName], None] = lambda node: None
        self.on_off: Callable[[LedgerEntry], None] = lambda command: None
        """Called when a command has cut the power of its target."""
        self.runs_sbd: Callable[[NodeName], bool] | None = None
        """Set where the device is sbd: whether a node would read a message."""
        self.reads_later: Callable[[LedgerEntry], bool] = lambda command: False
        """Where the device is sbd: leave the message for a paused node, and say that it is one."""

    def execute(
        self,
        operation: FenceOperation,
        executor: NodeName,
        is_alive: Callable[[], bool],
        report: Callable[[FenceResult], None],
    ) -> None:
        """Run a fence agent; `report` gets its answer, unless the one who asked is gone."""
        entry = LedgerEntry(
            self._clock.now_us, str(operation.device), executor, operation.task, operation.target
        )
        self.ledger.append(entry)

        def end(said: str) -> None:
            if not entry.said:
                entry.said_us, entry.said = self._clock.now_us, said
                report(self._result(operation, entry))

        def try_to_send(gaps_ms: tuple[int, ...]) -> None:
            if entry.said or not is_alive():
                return
            if self._is_reachable(entry):
                self._log_in(entry, is_alive, end)
                return
            entry.was_unreachable = True
            if len(gaps_ms) > 1:
                self._clock.after_ms(gaps_ms[0], lambda: try_to_send(gaps_ms[1:]))
            else:
                self._clock.after_ms(sum(gaps_ms), lambda: end("failed"))

        start_us = SENT_US + self.late_ms.get(executor, 0) * MS
        self._clock.after_us(start_us, lambda: try_to_send(self.retry_gaps_ms))
        self._clock.after_ms(operation.timeout_ms, lambda: end("timed out"))

    def _is_reachable(self, entry: LedgerEntry) -> bool:
        if entry.task == "metadata" or self.runs_sbd is not None:
            return True
        is_there = entry.device not in self.unreachable
        return is_there and self.is_connected(entry.executor, entry.target)

    def is_connected(self, executor: NodeName, target: NodeName) -> bool:
        """Say whether a node can reach the device of another."""
        is_cable_out = executor in self.cut_off or target in self.unplugged
        return self._clock.now_us >= self.outage_ends_us and not is_cable_out

    def _log_in(
        self, entry: LedgerEntry, is_alive: Callable[[], bool], end: Callable[[str], None]
    ) -> None:
        """An agent that ends during its login has sent no request, and frees its session."""

        def is_running() -> bool:
            return not entry.said and is_alive()

        def send() -> None:
            if is_running():
                self._receive(entry, end)

        if self.has_one_session and self._is_in_session():
            entry.was_troubled = True
            end("failed")
            return
        self._is_in_session = is_running
        if any(self.login_ms):
            self._clock.after_ms(self._chance.between(*self.login_ms), send)
        else:
            send()

    def _receive(self, entry: LedgerEntry, end: Callable[[str], None]) -> None:
        """The device has the request: it acts on it, whatever becomes of the agent."""
        is_hanging = entry.task in self.hanging or entry.device in self.hanging
        trouble = "dead" if is_hanging else self.trouble
        is_question = entry.task in QUESTIONS
        entry.was_troubled = bool(trouble)
        if trouble == "dead":
            return
        acts_ms = self._chance.between(*(ANSWERING_MS if is_question else self.switching_ms))
        if trouble == "slow":
            acts_ms += self._chance.between(5_000, 40_000)
        answers_ms = acts_ms + (0 if is_question else self._chance.between(20, 1_000))
        if trouble == "late":
            answers_ms += self._chance.between(15_000, 60_000)
        if trouble == "wrong" and entry.task in ("off", "reboot"):
            self._clock.after_ms(acts_ms, lambda: self._hit_another(entry))
        elif trouble != "fail" and not is_question:
            self._clock.after_ms(acts_ms, lambda: self._act(entry))

        def answer() -> None:
            is_done = is_question or (entry.acted_us > 0 and trouble != "half")
            end("ok" if is_done and trouble != "fail" else "failed")

        self._clock.after_ms(answers_ms, answer)

    def _result(self, operation: FenceOperation, entry: LedgerEntry) -> FenceResult:
        is_late = entry.said == "timed out"
        return FenceResult(
            operation_id=operation.operation_id,
            outcome=OperationOutcome.TIMED_OUT if is_late else OperationOutcome.DONE,
            rc=self._exit_status(entry) if entry.said == "ok" else 1,
            exit_reason="" if entry.said == "ok" else "the simulator's device failed",
            exec_ms=(entry.said_us - entry.asked_us) // MS,
        )

    def has_said_off(self, target: NodeName, since_us: int) -> bool:
        """Say whether a device said, at this moment or later, that it cut the power of a node."""
        return any(
            entry.target == target
            and entry.said == "ok"
            and entry.said_us >= since_us
            and entry.task in ("off", "reboot")
            for entry in reversed(self.ledger)
        )

    def note_reported_off(self, node: NodeName) -> None:
        """Note that a node was reported to be off, which is a lie if it has power."""
        machine = self._machines.get(node)
        if machine is not None and machine.is_on:
            self.lied_about.add(node)
            self.on_lie(node)

    def expose(self, node: NodeName) -> None:
        """A node is seen: if it was said to be off, only what runs by now went on unseen."""
        if node in self.lied_about:
            self.lied_about.discard(node)
            self.on_lie(node)

    def _act(self, entry: LedgerEntry) -> None:
        machine = self._machines.get(entry.target)
        if machine is None:
            return
        if self.runs_sbd is not None and (
            not self.runs_sbd(entry.target) or self.reads_later(entry)
        ):
            entry.acted_us = self._clock.now_us
            return
        if entry.task in ("off", "reboot"):
            entry.acted_us = self._clock.now_us
            machine.power_off(f"fenced by {entry.executor}")
            self.on_off(entry)
        if entry.task in ("on", "reboot"):
            entry.acted_us = self._clock.now_us
            machine.power_on()

    def _hit_another(self, entry: LedgerEntry) -> None:
        others = [name for name in sorted(self._machines) if name != entry.target]
        if not others:
            return
        entry.acted_us = self._clock.now_us
        self.note_reported_off(entry.target)
        self._machines[self._chance.pick(others)].power_off(f"hit instead of {entry.target}")

    def _exit_status(self, entry: LedgerEntry) -> int:
        """Return 0, or 2 where a status asks for a machine that is off."""
        machine = self._machines.get(entry.target)
        return 2 if entry.task == "status" and machine is not None and not machine.is_on else 0
