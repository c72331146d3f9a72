"""The simulated hosts together: calls between their API services, and Corosync's node list."""

from collections.abc import Callable, Iterator, Sequence
from typing import NoReturn

from paceline.model.corosync.corosync_conf import parse_corosync_conf, read_nodes
from paceline.model.errors import InvalidRequestError, InvariantError, UnreachableError
from paceline.model.identifiers import NodeId, NodeName
from paceline.model.status import ClusterStatus
from paceline.ports.node_calls import DestroyCluster, KnownHost, NodeAnswer, NodeRequest
from paceline.ports.peers import (
    CALL_MS_MAX,
    CONNECT_MS_MAX,
    AnswerT,
    Greeting,
    PeerProblem,
    Place,
    Trouble,
)
from paceline.runtime.node_actions import perform
from paceline.sim.admins.host import COROSYNC_CONF, Host
from paceline.sim.admins.process import Process
from paceline.sim.engine import SimulatedEngine
from paceline.sim.machine import Machine


class Network:
    """All machines that administrators can log in to: members, spares and removed ones."""

    def __init__(
        self,
        members: list[Machine],
        spares: Sequence[Machine],
        engine: SimulatedEngine,
        load_nodes: Callable[[tuple[NodeId, ...]], None],
    ) -> None:
        """`members` is kept up to date; `load_nodes` gives them another node list."""
        self.members, self.engine = members, engine
        self.hosts = {str(each.name): Host(each, engine) for each in (*members, *spares)}
        self.unused = [str(spare.name) for spare in spares]
        """Spares that were never members."""
        self.on_destroyed: Callable[[NodeName], None] = lambda name: None
        self.quorum_report: Callable[[Machine], str] = lambda machine: ""
        """Returns the output of corosync-quorumtool, in runs that simulate it."""
        self.distort: Callable[[ClusterStatus], ClusterStatus] | None = None
        """Changes the status that commands read, to inject a bug."""
        self.calls: list[Process] = []
        """What the API services do for commands. It goes on if the command is killed."""
        self._load_nodes = load_nodes
        self._processes: list[Process] = []

    def spawn(self, machine: Machine, work: Callable[[Process], None]) -> Process:
        """Start a process on a machine."""
        self._processes.append(Process(machine, work, pid=len(self._processes) + 1))
        return self._processes[-1]

    def stamps_on(self, machine: Machine) -> Callable[[int], str]:
        """Return how a machine's daemon tells its running processes. No pid is used twice."""

        def stamp_of(pid: int) -> str:
            found = self._processes[pid - 1 : pid]
            return "".join(f"{pid:08x}" for x in found if x.machine is machine and x.is_alive)

        return stamp_of

    def close(self) -> None:
        """End all processes."""
        for process in self._processes:
            process.kill()

    def reload(self, conf: bytes) -> None:
        """Load a corosync.conf on all the nodes that it names, also on those that are away."""
        names = [node.name for node in read_nodes(parse_corosync_conf(conf.decode()))]
        for machine in self.members:
            if machine.name not in names:
                machine.tell("is removed from the node list")
                machine.is_gone = True
        self.members[:] = [self.hosts[name].machine for name in names]
        self.unused = [name for name in self.unused if name not in names]
        for name in names:
            self.hosts[name].content[COROSYNC_CONF] = conf
        self._load_nodes(tuple(machine.node_id for machine in self.members))


class Peers:
    """The port `Peers` for one process. Calls take the same network as Corosync."""

    def __init__(self, network: Network, process: Process) -> None:
        """Call from the machine of this process."""
        self._network, self._process = network, process

    def local_name(self) -> str:
        """Return this node's name."""
        return self._process.machine.name

    def is_local(self, name: str) -> bool:
        """Say whether this node is called so."""
        return name == self.local_name()

    def known_hosts(self) -> tuple[KnownHost, ...]:
        """Return nothing: simulated hosts need no tokens."""
        return ()

    def greet(self, places: Sequence[Place]) -> Iterator[tuple[Place, Greeting | PeerProblem]]:
        """Greet nobody: only known hosts are greeted."""
        return iter(())

    def forget_hosts(self, names: Sequence[str]) -> None:
        """Do nothing: no host is known."""

    def authenticate(
        self, greetings: Sequence[Greeting], *, user: str, password: str, holder: str
    ) -> NoReturn:
        """Raise InvariantError."""
        raise InvariantError("the simulator lacks authentication")

    def ask(
        self,
        requests: Sequence[tuple[str, NodeRequest]],
        answer: type[AnswerT],
        *,
        hosts: Sequence[KnownHost] = (),
        wait_ms_max: int = CALL_MS_MAX,
        meanwhile: Callable[[], None] | None = None,
    ) -> Iterator[tuple[str, AnswerT | PeerProblem]]:
        """Have each node's API service carry out its request, all at once."""
        self._process.check_alive()
        answers: dict[int, NodeAnswer | PeerProblem | Exception] = {}
        calls = [self._call(*request, answers, place) for place, request in enumerate(requests)]
        if None in calls:
            self._process.pause(CONNECT_MS_MAX)
        self._process.wait_until(lambda: not any(c and c.is_alive for c in calls), wait_ms_max)
        results: list[tuple[str, AnswerT | PeerProblem]] = []
        for place, (name, _) in enumerate(requests):
            trouble = Trouble.SILENT if calls[place] is None else Trouble.BROKEN
            came = answers.get(place)
            if isinstance(came, Exception):
                raise came
            if isinstance(came, (answer, PeerProblem)):
                results.append((name, came))
            else:
                results.append((name, PeerProblem(trouble=trouble)))
        return iter(results)

    def _call(
        self,
        name: str,
        request: NodeRequest,
        answers: dict[int, NodeAnswer | PeerProblem | Exception],
        place: int,
    ) -> Process | None:
        """Begin a call; return None if the node cannot be reached."""
        host, here = self._network.hosts.get(name), self._process.machine
        if host is None or not host.machine.is_on or host.machine.is_frozen:
            return None
        if not self._network.engine.are_linked(here.node_id, host.machine.node_id):
            return None

        def serve(process: Process) -> None:
            try:
                answers[place] = perform(request, host.node(process))
                if isinstance(request, DestroyCluster):
                    self._network.on_destroyed(host.machine.name)
            except InvalidRequestError as error:
                report = error.reports[0]
                answers[place] = PeerProblem(
                    trouble=Trouble.REFUSED_CALL, code=report.code, detail=report.message
                )
            except Exception as error:  # A bug: the command raises it, and the judge reports that.
                answers[place] = error

        self._network.calls.append(self._network.spawn(host.machine, serve))
        return self._network.calls[-1]


class EngineTools:
    """The port `EngineTools` for one host."""

    def __init__(self, network: Network, host: Host) -> None:
        """Work on this host's Corosync."""
        self._network, self._host = network, host

    def reload(self) -> None:
        """Load this host's corosync.conf. Raises UnreachableError if Corosync does not run here."""
        machine = self._host.machine
        if not self._network.engine.is_up(machine.node_id) or machine.is_gone:
            raise UnreachableError("Corosync does not run on this node")
        self._network.reload(self._host.read_bytes(COROSYNC_CONF))

    def find_conf_fault(self, text: str) -> str:
        """Find no fault."""
        return ""

    def quorum_text(self) -> str:
        """Return the report. Without one, commands count the votes by corosync.conf."""
        if report := self._network.quorum_report(self._host.machine):
            return report
        raise UnreachableError("corosync-quorumtool is not simulated")

    def is_waiting_for_all(self) -> bool:
        """Say whether this node must see all others before it has quorum."""
        return self._network.engine.nodes[self._host.machine.node_id].voter.must_wait

    def cancel_waiting_for_all(self) -> None:
        """End that wait."""
        self._network.engine.unblock(self._host.machine.node_id)

    def suspend_device_votes(self) -> None:
        """Let this node count no votes for the quorum device."""
        engine, node_id = self._network.engine, self._host.machine.node_id
        engine.nodes[node_id].voter.suspend_device()
        if engine.device is not None:
            engine.device.stop_client(node_id)

    def set_expected_votes(self, votes: int) -> None:
        """Change the expected votes of this node's partition."""
        self._network.engine.expect(self._host.machine.node_id, votes)
