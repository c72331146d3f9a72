"""The machines, networks and fence devices of a pair, and what each fault does to them."""

from collections.abc import Callable
from functools import partial

from msgspec.structs import replace

from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_timers import read_timers
from paceline.model.corosync.watchdog_times import configured_ring_ms
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.replica import Replica
from paceline.replica.events import NodesConfigured, WatchdogArmed
from paceline.replica.requests import Shutdown
from paceline.scheduler import schedule
from paceline.sim.chance import Chance
from paceline.sim.cibs import BMC_ACTS_MS
from paceline.sim.client_network import GATEWAY, ClientNetwork
from paceline.sim.clock import MS, Act, Clock
from paceline.sim.devices import FenceDevices
from paceline.sim.engine import SimulatedEngine
from paceline.sim.machine import Look, Machine
from paceline.sim.pair.clusters import Cluster
from paceline.sim.pair.history import NETWORK_FAULTS, NODES, POWER_FAULTS, Fault, History, Kind
from paceline.sim.planner import Planner
from paceline.sim.quorum_device import SYNC_TIMEOUT_MS, TIMEOUT_MS, make_device
from paceline.sim.services import Services
from paceline.sim.trace import Trace
from paceline.sim.wiring import KEEPS_ALL

MERGE_MS = 300
"""How long Corosync needs to form a ring once knet has a link again."""
SHUTDOWN_LOOK_MS = 500


class Site:
    """Everything but the service. Overlapping faults add up."""

    def __init__(self, history: History, cluster: Cluster, look: Look) -> None:
        """Begin without power. `look` sees each event that a daemon has handled."""
        self.setup, self.cluster = history.setup, cluster
        self.chances: Callable[[str], Chance] = partial(Chance, history.timing)
        self.clock = Clock()
        self.trace, self.services = Trace(self.clock), Services(self.clock)
        self.network, self.planner = ClientNetwork(self.clock, self.services), Planner(schedule)
        self.faults: list[Fault] = []
        """Those in force."""
        self.followers: list[Act] = []
        """Called after each change of the faults, of power, or of what runs."""
        self.resets: list[tuple[int, str]] = []
        self.exceptions: list[str] = []
        self.conf = parse_corosync_conf("\n".join(self.cluster.corosync_conf))
        self._nodes = {NodeId(number): NodeName(name) for number, name in enumerate(NODES, 1)}
        self.engine = self._make_engine()
        self.machines = [self._make_machine(each, look) for each in self._nodes]
        self._devices = self._make_devices()
        self.services.on_change = self.network.on_learned = self.notify

    def _make_engine(self) -> SimulatedEngine:
        device = self.conf.whole("quorum").whole("device")
        algorithm = device.whole("net").find_option("algorithm")
        engine = SimulatedEngine(
            tuple(self._nodes),
            self.clock,
            self.chances("network"),
            device=make_device(algorithm or "none", len(NODES), self.clock, self.chances("votes")),
            tell=lambda _, text: self.trace.tell("", text),
        )
        if witness := engine.device:
            witness.timeout_ms = int(device.find_option("timeout") or TIMEOUT_MS)
            witness.sync_timeout_ms = int(device.find_option("sync_timeout") or SYNC_TIMEOUT_MS)
        timers = read_timers(self.conf)
        engine.loss_us = timers.noticed_ms * MS
        engine.join_us = (timers.ping_ms * timers.pong_count + MERGE_MS) * MS
        return engine

    def _make_machine(self, node_id: NodeId, look: Look) -> Machine:
        token_ms, nodes = read_timers(self.conf).token_ms, tuple(self._nodes.items())
        configured = NodesConfigured(cluster_name="pair", nodes=nodes, token_ms=token_ms)
        if self.engine.device and hasattr(configured, "device_timeout_ms"):  # Not in 0.6.0.
            configured = replace(configured, device_timeout_ms=self.engine.device.timeout_ms)
        machine = Machine(
            self._nodes[node_id],
            node_id,
            configured,
            clock=self.clock,
            chances=self.chances,
            engine=self.engine,
            services=self.services,
            network=self.network,
            planner=self.planner,
            make=Replica,
            trace=self.trace,
            look=look,
            on_bug=lambda _, node, why: self.exceptions.append(f"{node}: {why}"),
            wiring=KEEPS_ALL,
            has_watchdog=bool(self.cluster.watchdog_ms),
        )
        reset_ms, ring_ms = self.cluster.watchdog_ms, configured_ring_ms(self.conf)
        machine.set_watchdog(WatchdogArmed(reset_ms=reset_ms, token_ms=token_ms, ring_ms=ring_ms))
        machine.is_bare_metal = not self.setup.is_virtual
        machine.boot_us = self.setup.boot_ms * MS
        machine.on_power_loss = partial(self._note_power_loss, machine)
        return machine

    def _make_devices(self) -> FenceDevices:
        devices = FenceDevices(self.clock, self.chances("BMCs"), {x.name: x for x in self.machines})
        devices.switching_ms = (BMC_ACTS_MS, BMC_ACTS_MS)
        self.network.reaches_device_of = devices.is_connected
        for machine in self.machines:
            machine.devices = devices
        return devices

    def machine(self, node: str) -> Machine:
        """Return the machine of a node."""
        return self.machines[NODES.index(node)]

    def has(self, node: str, *kinds: Kind) -> bool:
        """Say whether such a fault is in force for a node."""
        return any(each.kind in kinds and each.concerns(node) for each in self.faults)

    def is_member(self, machine: Machine) -> bool:
        """Say whether Corosync and the daemon run on a machine."""
        return machine.daemon is not None and self.engine.is_up(machine.node_id)

    def notify(self) -> None:
        """Call the followers."""
        for follow in self.followers:
            follow()

    def begin(self, fault: Fault) -> None:
        """Put a fault in force, and repair it after its time."""
        self.trace.tell("", f"FAULT: {fault}")
        self.faults.append(fault)
        self._rewire()
        if fault.kind is Kind.GATEWAY:
            self.network.disconnect(GATEWAY, fault.lasts_ms)
        for machine in self.machines:
            if fault.concerns(machine.name):
                self._strike(fault, machine)
        self.clock.after_ms(fault.lasts_ms, partial(self._repair, fault))
        self.notify()

    def _strike(self, fault: Fault, machine: Machine) -> None:
        match fault.kind:
            case Kind.CRASH | Kind.UNPLUG:
                machine.power_off(fault.kind.name)
            case Kind.REBOOT:
                machine.after(0, partial(self._shut_down, machine))
            case Kind.PAUSE:
                machine.freeze()
            case Kind.COROSYNC if self.engine.is_up(machine.node_id):
                machine.kill_corosync(is_clean=False, down_us=fault.lasts_ms * MS)
            case Kind.DAEMON:
                machine.kill_daemon()
            case kind if kind in NETWORK_FAULTS:
                self.network.disconnect(machine.name, fault.lasts_ms)

    def _repair(self, fault: Fault) -> None:
        if fault.lasts_ms:
            self.trace.tell("", f"REPAIRED: {fault}")
        self.faults.remove(fault)
        self._rewire()
        if fault.kind in POWER_FAULTS:
            self.machine(fault.node).power_on()
        elif fault.kind is Kind.PAUSE and not self.has(fault.node, Kind.PAUSE):
            self.machine(fault.node).thaw()
        elif fault.kind is Kind.COROSYNC and self.machine(fault.node).leave is not None:
            self.machine(fault.node).start_stack()
        self.notify()

    def _rewire(self) -> None:
        """Derive from the faults in force who reaches whom, and who can have power."""

        def having(*kinds: Kind) -> list[Machine]:
            return [each for each in self.machines if self.has(each.name, *kinds)]

        offline = having(*NETWORK_FAULTS)
        is_split = having(Kind.HEARTBEAT) or (offline and not self.setup.has_direct_link)
        self.engine.cut([frozenset({each}) for each in self._nodes] if is_split else [])
        self._devices.cut_off = {each.name for each in offline}
        self._devices.unplugged = {each.name for each in having(Kind.UNPLUG, Kind.RACK, Kind.BMC)}
        if witness := self.engine.device:
            witness.silence(frozenset(x.node_id for x in offline + having(Kind.WITNESS)))
        for machine in self.machines:
            machine.unplugged = int(self.has(machine.name, *POWER_FAULTS))

    def _shut_down(self, machine: Machine) -> None:
        """Stop the cluster's programs as systemd does. Boot again when the fault is over."""

        def wait() -> None:
            if machine.daemon is not None:
                machine.after(SHUTDOWN_LOOK_MS * MS, wait)
                return
            self.engine.stop(machine.node_id)
            machine.power_off(Kind.REBOOT.name)
            machine.power_on()

        machine.is_stack_wanted = False
        if machine.daemon is not None:
            request_id = RequestId(f"shutdown-{self.clock.now_us}")
            machine.daemon.submit(request_id, Shutdown(), lambda _: None)
        wait()

    def _note_power_loss(self, machine: Machine, why: str) -> None:
        if all(why != each.name for each in POWER_FAULTS):
            self.resets.append((self.clock.now_ms, machine.name))
        self.notify()
