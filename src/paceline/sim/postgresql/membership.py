"""The cluster's partitions, quorum, fencing and configuration, after design.md and ADR 10.

Two nodes have quorum on both sides of a split, and race to fence each other. After a boot, one of
two waits for the other, unless an administrator confirms that it is off.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial

from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import Report
from paceline.replica.log.durability import ERA
from paceline.sim.postgresql.network import Network, reaches
from paceline.sim.postgresql.processes import Process

RESOURCE = "db"
SCORE = f"master-{RESOURCE}"
TOKEN_S = 3
"""How long a change of the membership takes. No message is delivered meanwhile."""
DEADTIME_S = 20
"""How long a cold start waits before it fences a node that it has not seen."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Configuration:
    """One version of the configuration. The highest (epoch, number) wins when partitions merge."""

    epoch: int = 0
    number: int = 0
    mode: Mode
    attributes: Mapping[tuple[str, str], str] = field(default_factory=dict)


@dataclass(slots=True, kw_only=True, eq=False)
class Partition:
    """The nodes of one membership, and their transient state."""

    nodes: tuple[str, ...]
    configuration: Configuration
    is_quorate: bool
    unclean: set[str]
    reports: dict[str, Report]
    posted: dict[tuple[str, str], str]
    is_confirmed_alone: bool = False
    is_broken: bool = False
    """A member has lost power, and the others have not noticed yet."""


class Membership:
    """All partitions. Call `notice` after a change of power or network."""

    def __init__(self, network: Network, mode: Mode, fence_s: Callable[[], float]) -> None:
        """Begin without any partition. `fence_s` says how long each fencing takes."""
        self._hosts, self._kernel, self.fence_s = network.hosts, network.kernel, fence_s
        self._disks = dict.fromkeys(network.hosts, Configuration(mode=mode))
        self._fencings: dict[tuple[str, str], Process] = {}
        self.partitions: dict[str, Partition] = {}
        self.on_formed: list[Callable[[Partition], None]] = []
        self.on_power_off: list[Callable[[str], None]] = []

    def has_majority(self, partition: Partition) -> bool:
        """Say whether more than half of all nodes are members."""
        return 2 * len(partition.nodes) > len(self._hosts)

    def needs_every_vote(self, partition: Partition) -> bool:
        """Say whether the loss of one member would end quorum."""
        left = len(partition.nodes) - 1
        return not left if len(self._hosts) == 2 else 2 * left <= len(self._hosts)

    def is_durable(self, partition: Partition) -> bool:
        """Say whether no other partition can overrule this one's configuration."""
        return partition.is_quorate and (self.has_majority(partition) or not partition.unclean)

    def delivers(self, partition: Partition) -> bool:
        """Say whether messages reach all members."""
        first = self._hosts[partition.nodes[0]]
        is_current = self.partitions.get(first.name) is partition and not partition.is_broken
        return is_current and all(reaches(first, self._hosts[x]) for x in partition.nodes)

    def find_working(self) -> Partition | None:
        """Return the partition that has quorum and nobody left to fence."""
        quorate = (x for x in self.partitions.values() if x.is_quorate and not x.unclean)
        return next(filter(self.delivers, quorate), None)

    def configure(self, partition: Partition, wanted: Configuration) -> None:
        """Make a new version of the configuration."""
        old = partition.configuration
        epoch = old.epoch + (ERA if partition.is_confirmed_alone else 0)
        partition.is_confirmed_alone = False
        self._write(partition, replace(wanted, epoch=epoch, number=old.number + 1))

    def store(self, partition: Partition, node: str, values: Mapping[str, str | None]) -> None:
        """Change a node's permanent attributes."""
        merged = {**partition.configuration.attributes, **{(node, x): values[x] for x in values}}
        attributes = {key: value for key, value in merged.items() if value is not None}
        self.configure(partition, replace(partition.configuration, attributes=attributes))

    def _write(self, partition: Partition, configuration: Configuration) -> None:
        partition.configuration = configuration
        self._disks.update(dict.fromkeys(partition.nodes, configuration))

    def _open(self, partition: Partition) -> None:
        old = partition.configuration
        self._write(
            partition, replace(old, epoch=old.epoch + 1) if self.is_durable(partition) else old
        )

    # ---- membership ----

    def power_off(self, node: str) -> None:
        """Cut a node's power."""
        for observer in self.on_power_off:
            observer(node)
        self._hosts[node].power_off()
        if partition := self.partitions.pop(node, None):
            partition.is_broken = True
        self.notice()

    def notice(self) -> None:
        """Form new memberships after the token timeout."""
        self._kernel.after(TOKEN_S, self._regroup)

    def _regroup(self) -> None:
        for name, host in self._hosts.items():
            nodes = tuple(x for x, other in self._hosts.items() if reaches(host, other))
            old = self.partitions.get(name)
            if nodes and (old is None or old.nodes != nodes or old.is_broken):
                self._form(nodes)

    def _form(self, nodes: tuple[str, ...]) -> None:
        before = {x: self.partitions[x] for x in nodes if x in self.partitions}
        quorate = [each for each in before.values() if each.is_quorate]
        absent = self._hosts.keys() - nodes
        known_off = {x for x in absent for old in quorate if x not in (*old.nodes, *old.unclean)}
        partition = Partition(
            nodes=nodes,
            configuration=max((self._disks[x] for x in nodes), key=lambda x: (x.epoch, x.number)),
            is_quorate=len(nodes) > len(absent) or (len(self._hosts) == 2 and bool(quorate)),
            unclean=absent - known_off,
            reports={x: old.reports[x] for x, old in before.items() if x in old.reports},
            posted={
                key: value
                for node, old in before.items()
                for key, value in old.posted.items()
                if key[0] == node
            },
        )
        self.partitions.update(dict.fromkeys(nodes, partition))
        self._open(partition)
        state = "with" if partition.is_quorate else "without"
        self._kernel.log("cluster", f"members {' '.join(nodes)}, {state} quorum")
        self._kernel.after(0 if quorate else DEADTIME_S, partial(self._fence_unclean, partition))
        for observer in self.on_formed:
            observer(partition)

    def confirm_alone(self, node: str) -> None:
        """Let one of two nodes go on without the other, as `pcs quorum unblock` does."""
        partition = self.partitions[node]
        partition.is_quorate = partition.is_confirmed_alone = True
        partition.unclean.clear()
        self._open(partition)

    # ---- fencing ----

    def _fence_unclean(self, partition: Partition) -> None:
        if partition.is_quorate and self.partitions.get(partition.nodes[0]) is partition:
            for target in sorted(partition.unclean):
                self.fence(partition, target)

    def fence(self, partition: Partition, target: str) -> None:
        """Have another member, if there is one, turn a node off. That is never withdrawn."""
        executor = next((each for each in partition.nodes if each != target), target)
        running = self._fencings.get((executor, target))
        if running is None or not running.is_alive:
            work = partial(self._run_fencing, executor, target)
            self._fencings[executor, target] = self._kernel.spawn(executor, work)

    def is_fencing(self, partition: Partition) -> bool:
        """Say whether a member is fencing some node."""
        return any(x.is_alive and x.node in partition.nodes for x in self._fencings.values())

    def _run_fencing(self, executor: str, target: str) -> None:
        self._kernel.sleep(self.fence_s())
        self._kernel.log("cluster", f"{executor} has fenced {target}")
        self.power_off(target)
        # A target that was still a member is fenced again when it has left.
        partition = self.partitions.get(executor)
        if partition is not None and target in partition.unclean:
            partition.unclean.remove(target)
            self._open(partition)
