"""The cluster's partitions, quorum, fencing and configuration, after design.md and ADR 10.

Two nodes have quorum on both sides of a split, and race to fence each other. After a boot, one of
two waits for the other, unless an administrator confirms that it is off.

A paused machine is fenced as by its watchdog: the others wait, and then count it as off, although
it will run on. When it does, it has no quorum alone, because its witness has dropped it.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial

from paceline.model import elections
from paceline.model.postgresql.attributes import MAY_BEGIN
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
    confirmations: frozenset[float] = frozenset()
    """When an administrator has let a node go on alone, in the history of this version."""

    def with_attributes(self, values: Mapping[elections.Place, str | None]) -> "Configuration":
        """Return it with these attributes. None removes one."""
        merged = {**self.attributes, **values}
        return replace(self, attributes={x: y for x, y in merged.items() if y is not None})

    def read_elections(self) -> tuple[elections.Elected, ...]:
        """Return each node's last election."""
        name = f"{RESOURCE}-{elections.ELECTION}"
        values = {node: value for (node, key), value in self.attributes.items() if key == name}
        return elections.parse_elections(values)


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
    is_outlived: bool = False
    """The others have gone on without a paused member, which still has this state."""


class Membership:
    """All partitions. Call `notice` after a change of power or network."""

    def __init__(self, network: Network, mode: Mode, fence_s: Callable[[], float]) -> None:
        """Begin without any partition. `fence_s` says how long each fencing takes."""
        self._hosts, self._kernel, self.fence_s = network.hosts, network.kernel, fence_s
        permission = {(next(iter(network.hosts)), f"{RESOURCE}-{MAY_BEGIN}"): "yes"}
        self._disks = dict.fromkeys(network.hosts, Configuration(mode=mode, attributes=permission))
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
        wanted = replace(wanted, confirmations=old.confirmations)
        self._write(partition, replace(wanted, epoch=epoch, number=old.number + 1))

    def store(self, partition: Partition, node: str, values: Mapping[str, str | None]) -> None:
        """Change a node's permanent attributes."""
        placed = {(node, name): value for name, value in values.items()}
        self.configure(partition, partition.configuration.with_attributes(placed))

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

    def pause(self, node: str) -> None:
        """Pause a machine together with its watchdog."""
        self._hosts[node].is_suspended = True
        self._kernel.pause_all(node)
        self.notice()

    def resume(self, node: str, *, missed_s: float) -> None:
        """Let it run on. Its clock has missed so much of the pause, and jumps over the rest."""
        self._hosts[node].is_suspended = False
        self._kernel.resume_all(node, missed_s=missed_s)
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
        quorate = [each for each in before.values() if each.is_quorate and not each.is_outlived]
        for old in before.values():
            if any(self._hosts[x].is_suspended for x in old.nodes):
                old.is_broken = old.is_outlived = True
        absent = self._hosts.keys() - nodes
        known_off = {x for x in absent for old in quorate if x not in (*old.nodes, *old.unclean)}
        partition = Partition(
            nodes=nodes,
            configuration=self._merge([self._disks[x] for x in nodes]),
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

    def _merge(self, copies: list[Configuration]) -> Configuration:
        """Return the winner, with the elections of those that a confirmation has overruled."""
        merged = base = max(copies, key=lambda x: (x.epoch, x.number))
        for other in (x for x in copies if base.confirmations - x.confirmations):
            later = elections.find_later_records(merged.attributes, other.attributes)
            merged = merged.with_attributes(later)
        return base if merged == base else replace(merged, number=base.number + 1)

    def confirm_alone(self, node: str) -> None:
        """Let one of two nodes go on without the other, as `pcs quorum unblock` does."""
        partition = self.partitions[node]
        partition.is_quorate = partition.is_confirmed_alone = True
        partition.unclean.clear()
        confirmations = partition.configuration.confirmations | {self._kernel.now_s}
        partition.configuration = replace(partition.configuration, confirmations=confirmations)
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
        if not self._hosts[target].is_suspended:
            self.power_off(target)
        # A target that was still a member is fenced again when it has left.
        partition = self.partitions.get(executor)
        if partition is not None and target in partition.unclean:
            partition.unclean.remove(target)
            self._open(partition)
