"""Rules A1 to A4: the one exception for stateless addresses, and no wider one (ADR 26).

`copy_judge` leaves the starts that a probe has guarded to this judge.
"""

from collections.abc import Callable
from dataclasses import dataclass

from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.replica.effects import Effect, Execute, ProbeAddress, Reply
from paceline.replica.events import Event, Submitted
from paceline.replica.requests import Outcome, Shutdown
from paceline.sim.client_network import ClientNetwork, Host, address_of
from paceline.sim.clock import Clock
from paceline.sim.daemon import Daemon
from paceline.sim.machine import Machine
from paceline.sim.services import Copy
from paceline.sim.terms import TermsLedger


@dataclass(frozen=True, slots=True, kw_only=True)
class _Start:
    """A guarded start, with the moment when its probe began."""

    probed_us: int
    machine: Machine
    daemon: Daemon | None


class StatelessJudge:
    """Checks who holds each address, and where the clients look for it."""

    def __init__(
        self,
        clock: Clock,
        network: ClientNetwork,
        ledger: TermsLedger,
        accuse: Callable[[str, str, str], None],
    ) -> None:
        """Begin with no address started."""
        self._clock, self._network = clock, network
        self._ledger, self._accuse = ledger, accuse
        self._probed_us: dict[tuple[NodeName, str], int] = {}
        self._starts: dict[tuple[NodeName, str], _Start] = {}
        self._guarded: set[str] = set()
        """The addresses that had a guarded start. A fence device has a parameter `ip` too."""
        self._unclaimed_us: dict[str, int] = {}
        """When each address was last added by an agent that had outlived its daemon."""
        self._versions: dict[NodeName, tuple[str, int]] = {}
        """Each node's version of the configuration, and since when it has that."""
        self._had: set[tuple[NodeName, str]] = set()
        self._acknowledged: list[tuple[str, int]] = []
        """The version and the time of each acknowledgement."""
        self.takeovers = 0

    def saw_event(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        """Note probes and acknowledgements, and check each guarded start as it begins."""
        daemon, now_us = machine.daemon, self._clock.now_us
        if daemon is None:
            return
        version = daemon.replica.version
        if self._versions.get(machine.name, ("", 0))[0] != version:
            self._versions[machine.name] = version, now_us
            self._had.add((machine.name, version))
        # The answer to a shutdown names the node's version, but does not say that it is durable.
        is_shutdown = isinstance(event, Submitted) and isinstance(event.request, Shutdown)
        for effect in effects:
            if isinstance(effect, ProbeAddress):
                self._probed_us[machine.name, effect.probe.address] = now_us
            elif isinstance(effect, Reply) and effect.answer.outcome is Outcome.ACKNOWLEDGED:
                if not is_shutdown:
                    self._acknowledged.append((effect.answer.version, now_us))
            elif isinstance(effect, Execute) and effect.operation.action.probed_address:
                self._check_start(machine, effect.operation.action)

    def _check_start(self, machine: Machine, action: PlannedAction) -> None:
        place = machine.name, action.probed_address
        self._guarded.add(action.probed_address)
        probed_us = self._probed_us.pop(place, self._clock.now_us)
        self._starts[place] = _Start(probed_us=probed_us, machine=machine, daemon=machine.daemon)
        rulebooks = self._ledger.of_action(machine.name, action).rulebooks
        if not any(each.may_be_stateless(action.resource) for each in rulebooks):
            self._accuse("A2", machine.name, f"{action.resource} is treated as stateless")
        if action.id:
            return
        self.takeovers += 1
        since_us = self._versions[machine.name][1]
        for version, at_us in self._acknowledged:
            if version and at_us > since_us and (machine.name, version) not in self._had:
                what = f"takes {action.resource} over without the acknowledged change {version}"
                self._accuse("A3", machine.name, what)

    def saw_start(self, copy: Copy) -> None:
        """A1: a second holder appears only if a pause or a cable hid the two from each other."""
        if (address := address_of(copy)) not in self._guarded:
            return
        self._network.announce(copy.node, address)
        start = self._starts.pop((copy.node, address), None)
        if start is None:
            return
        if start.daemon is not start.machine.daemon:  # Nobody has claimed it meanwhile.
            self._unclaimed_us[address] = self._clock.now_us
        is_unclaimed = self._unclaimed_us.get(address, -1) >= start.probed_us
        if is_unclaimed or self._was_hidden(start.machine, start.probed_us):
            return
        for node in self._network.holders(address):
            if node != copy.node and not self._was_hidden(
                self._network.hosts[node], start.probed_us
            ):
                self._accuse("A1", copy.node, f"{address} is also on {node}, which answered")

    def _was_hidden(self, host: Host, since_us: int) -> bool:
        is_paused = host.is_frozen or host.thawed_us >= since_us
        return is_paused or self._network.was_disconnected(host.name, since_us)

    def check_clients(self) -> None:
        """A4 at the end: the clients have learned the node that holds each address."""
        for address, node in sorted(self._network.learned.items()):
            holders = self._network.holders(address)
            if len(holders) == 1 and holders != [node]:
                self._accuse("A4", holders[0], f"the clients look for {address} on {node}")
