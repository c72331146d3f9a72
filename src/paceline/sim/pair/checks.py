"""Drive the real `services.watch` beside a simulated daemon, as `api.service_checks` does."""

from functools import partial
from itertools import count
from typing import assert_never

import msgspec

from paceline.model.health.node_report import REPORT_ATTRIBUTE, DeadInterface, NodeReport
from paceline.model.identifiers import NodeName, RequestId
from paceline.model.service.observation import Answer, Hearing, Outcome, Passes, Traffic
from paceline.model.snapshot import Snapshot
from paceline.replica.requests import SetAttributes
from paceline.services.observer import Interfaces
from paceline.services.questions import (
    AbortConnections,
    AskKernel,
    AskNetwork,
    AskServer,
    Effect,
    LateAnswer,
    Publish,
    Question,
    Reply,
    Resolve,
    SavePasses,
)
from paceline.services.watch import NodeWatch
from paceline.sim.client_network import GATEWAY, SILENCE_MS
from paceline.sim.pair.history import Kind
from paceline.sim.pair.host import INTERFACE
from paceline.sim.pair.life import Life
from paceline.sim.pair.web import ADDRESS, ANSWER_MS, NETWORK, OWN_IPS

CARRIER_MS, REPORT_MS, HEARD_MS = 125, 2_000, 100
"""On average, a change of the carrier takes so long to reach the watch and the daemon's report."""
_COMMAND_FAILED = Answer(outcome=Outcome.ERROR, text="exit status 1")


class Checks:
    """One watch. Like the real one, it ends with the daemon that it follows."""

    def __init__(self, life: Life, saved: list[Passes]) -> None:
        """`saved` is the node's file of passed checks, with the latest content last."""
        self._life, self._machine, self._saved = life, life.machine, saved
        self._watch, self._requests = NodeWatch(saved[-1]), count()
        self._interfaces = Interfaces()
        self._wakes_ms: set[int] = set()
        self._read_interfaces()

    def follow(self, snapshot: Snapshot) -> None:
        """Take a new state of the cluster."""
        self._watch.follow(snapshot, self._machine.boot_ms())
        self._step()

    def follow_site(self) -> None:
        """Notice soon if the carrier has changed."""
        self._life.after_ms(CARRIER_MS, self._read_interfaces)

    def _read_interfaces(self) -> None:
        node = self._machine.name
        is_dead = self._life.site.has(node, Kind.CABLE)
        dead = (DeadInterface(name=INTERFACE, networks=(NETWORK,)),) if is_dead else ()
        interfaces = Interfaces(dead=dead, addresses=(f"{OWN_IPS[node]}/24",))
        if interfaces != self._interfaces:
            self._interfaces = interfaces
            self._watch.follow_interfaces(interfaces, self._machine.boot_ms())
            self._life.after_ms(REPORT_MS, self._report)
            self._step()

    def _report(self) -> None:
        report = NodeReport(node=self._machine.name, dead_interfaces=self._interfaces.dead)
        values = ((REPORT_ATTRIBUTE, msgspec.json.encode(report).decode()),)
        self._publish(Publish(node=self._machine.name, values=values, is_private=True))

    def _step(self) -> None:
        now_ms = self._machine.boot_ms()
        for effect in self._watch.step(now_ms=now_ms, wall_ms=self._machine.wall_ms()):
            self._carry_out(effect)
        due_ms = self._watch.due_ms
        if due_ms is not None and all(due_ms < each for each in self._wakes_ms):
            self._wakes_ms.add(due_ms)
            self._life.after_ms(max(due_ms - now_ms, 1), partial(self._wake, due_ms))

    def _wake(self, due_ms: int) -> None:
        self._wakes_ms.remove(due_ms)
        self._step()

    def _carry_out(self, effect: Effect) -> None:
        match effect:
            case AskServer():
                self._ask_server(effect)
            case AskNetwork():
                hearing = self._hear()
                wait_ms = HEARD_MS if hearing.gateway else SILENCE_MS
                self._life.after_ms(wait_ms, partial(self._take, effect, hearing))
            case AskKernel():
                self._life.after_ms(ANSWER_MS, partial(self._take, effect, Traffic()))
            case Publish():
                self._publish(effect)
            case SavePasses():
                self._saved.append(effect.passes)
            case AbortConnections() | Resolve():
                pass  # No server here waits for dead clients, and only databases resolve names.
            case _:
                assert_never(effect)

    def _ask_server(self, question: AskServer) -> None:
        machine, target, asked_ms = self._machine, question.target, self._machine.boot_ms()
        address = OWN_IPS[machine.name] if target.command else target.via or target.host

        def end(answer: Answer) -> None:
            if target.command and not answer.outcome.passes:
                answer = _COMMAND_FAILED
            self._take(question, answer)
            if answer.outcome is Outcome.NO_ANSWER and question.overtime_ms:
                peer = OWN_IPS.get(self._life.web.find_owner(machine.name, address), address)
                self._life.web.request(machine, peer, question.overtime_ms, end_late)

        def end_late(answer: Answer) -> None:
            self._take(question, LateAnswer(answer=answer, took_ms=machine.boot_ms() - asked_ms))

        self._life.web.request(machine, address, question.timeout_ms, end)

    def _hear(self) -> Hearing:
        network, node = self._life.site.network, self._machine.name
        hosts = (GATEWAY, *network.hosts) if network.is_connected(node) else ()
        heard = {each for each in hosts if each != node and network.is_connected(each)}
        is_held = bool(heard & self._life.web.nodes_of(ADDRESS))
        return Hearing(gateway=GATEWAY in heard, others=bool(heard), address=is_held)

    def _take(self, question: Question, reply: Reply) -> None:
        if self._life.daemon.is_alive:
            now_ms, wall_ms = self._machine.boot_ms(), self._machine.wall_ms()
            self._watch.take(question, reply, now_ms=now_ms, wall_ms=wall_ms)
            self._step()

    def _publish(self, change: Publish) -> None:
        daemon = self._life.daemon
        for name, value in () if change.is_private else change.values:
            self._machine.tell(f"watch: {name} of {change.node} is {value or 'removed'}")
        request = SetAttributes(
            node=NodeName(change.node), values=change.values, is_private=change.is_private
        )
        daemon.submit(RequestId(f"{daemon.life}/{next(self._requests)}"), request, lambda _: None)
