"""One simulated cluster with its database, and what an administrator can do to it."""

from collections.abc import Mapping
from dataclasses import replace
from random import Random

from lxml import etree

from paceline.cib.edit import live_records
from paceline.cib.tree import Element
from paceline.model.elections import find_rivals
from paceline.model.postgresql.attributes import AGENT, MAY_LOSE, MAY_REJOIN, REPLACE_DATA
from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT, MODE_VALUES, Mode
from paceline.model.postgresql.standby import FORCED_SCORE
from paceline.ports.postgresql.settings import read_settings
from paceline.sim.postgresql.controller import Controller, Placement
from paceline.sim.postgresql.executor import Executor, Recovery, Status
from paceline.sim.postgresql.judge import Judge
from paceline.sim.postgresql.membership import RESOURCE, SCORE, Configuration, Membership, Partition
from paceline.sim.postgresql.network import Network
from paceline.sim.postgresql.server import Host, Postmaster, Role

FENCE_S = (1, 2, 3, 5, 30)
"""A fencing takes between half of one of these and all of it."""
SKEW_S_MAX = 100


class World:
    """Machines, cluster and client. The first node becomes the first primary."""

    def __init__(self, chance: Random, nodes: int, mode: Mode) -> None:
        """Turn the machines on."""
        names = [f"n{number}" for number in range(1, nodes + 1)]
        self.chance, self.network = chance, Network(names)
        self.kernel, self.hosts = self.network.kernel, self.network.hosts
        self.fence_choices_s: tuple[float, ...] = FENCE_S
        self.membership = Membership(
            self.network, mode, lambda: chance.choice(self.fence_choices_s) * chance.uniform(0.5, 1)
        )
        self.judge = Judge(self.network, self.membership, mode)
        self.placement = Placement(banned=set(names[1:]))
        self.instances: dict[str, Executor] = {}
        self.backups: list[Configuration] = []
        self._lost: dict[str, Status] = {}
        self._drop_rate = chance.choice((0, 0, 0.3, 1))
        self._parameters = {
            "bindir": "/bin",
            "pgdata": "/data",
            "address": "virtual-ip",
            "nodes": " ".join(f"{name}={name}" for name in names),
            "initial_primary": names[0],
            "synchronous": MODE_VALUES[mode],
            "max_lag": str(LAG_BYTES_DEFAULT),
            "rejoin": chance.choice(("auto", "manual")),
            "replication_password": "unused",
        }
        self.log(
            f"rejoin is {self._parameters['rejoin']}; {self._drop_rate:.0%} of notifications fail"
        )
        self.membership.on_formed.append(self._control)
        self.membership.on_power_off.append(self._forget)
        for name in names:
            self.boot(name)

    def log(self, text: str) -> None:
        """Add a fault or an administrator's step to the story."""
        self.kernel.log("***", text)

    def _control(self, partition: Partition) -> None:
        if self.membership.has_majority(partition):
            # A change of the mode is set aside if the node that missed it was unblocked (ADR 10).
            self.judge.change_mode(partition.configuration.mode)
        controller = Controller(
            kernel=self.kernel, membership=self.membership, partition=partition,
            instances=[self.instances[node] for node in partition.nodes], placement=self.placement,
            lost=self._lost, chance=self.chance, drop_rate=self._drop_rate,
        )  # fmt: skip
        self.kernel.spawn(partition.nodes[0], controller.run)

    def _forget(self, node: str) -> None:
        if (instance := self.instances.pop(node, None)) is not None and instance.is_active:
            self._lost[node] = instance.status

    # ---- what can be seen from outside ----

    def find_primary(self) -> Postmaster | None:
        """Return the server that is writable at the virtual IP."""
        return next((x for x in self.network.servers() if x.can_write and x.host.has_address), None)

    @property
    def last_primary(self) -> Host:
        """The machine whose server last became writable."""
        return self.judge.primary.host if self.judge.primary else next(iter(self.hosts.values()))

    @property
    def standbys(self) -> list[Host]:
        """The other machines."""
        return [each for each in self.hosts.values() if each is not self.last_primary]

    def find_rivals(self) -> list[str]:
        """Return the nodes among which the overview asks the administrator to choose."""
        partition = self.membership.find_working()
        elections = partition.configuration.read_elections() if partition else ()
        return [each.node for each in find_rivals(elections)]

    def is_healthy(self) -> bool:
        """Say whether commits complete, every standby streams, and the cluster has no work."""
        primary, partition = self.find_primary(), self.membership.find_working()
        if primary is None or partition is None or self.membership.is_fencing(partition):
            return False
        return (
            self.judge.has_served_since(self.kernel.now_s - 1)
            and all(_follows(each.server, primary) for each in self.standbys)
            and all(x.recovery is Recovery.NONE and not x.pending for x in self.instances.values())
        )

    # ---- the administrator ----

    def boot(self, node: str) -> None:
        """Turn a machine on, unless it runs."""
        if node in self.instances:
            return
        self.log(f"{node} boots")
        environment = {f"OCF_RESKEY_{name}": value for name, value in self._parameters.items()}
        settings = read_settings(environment | {"OCF_RESOURCE_INSTANCE": RESOURCE}, node)
        skew_s = self.chance.randrange(SKEW_S_MAX)
        self.hosts[node].is_on = True
        self.instances[node] = Executor(self.network, self.membership, self.judge, settings, skew_s)
        self.membership.notice()

    def _store(self, node: str, values: Mapping[str, str | None]) -> None:
        if partition := self.membership.find_working():
            self.membership.store(partition, node, values)

    def change_mode(self, mode: Mode) -> None:
        """Run `service update --mode`."""
        if partition := self.membership.find_working():
            self.log(f"the mode is now {mode}")
            self.membership.configure(partition, replace(partition.configuration, mode=mode))
            self.judge.change_mode(mode)

    def allow_rejoin(self, *, is_allowed: bool) -> None:
        """Give or withdraw the permission of `service rejoin` for all standbys."""
        if self._parameters["rejoin"] == "manual":
            for node in self.hosts:
                is_given = is_allowed and node != self.last_primary.name
                self._store(node, {f"{RESOURCE}-{MAY_REJOIN}": "yes" if is_given else None})

    def accept_data_loss(self, node: str, limit_s: float) -> bool:
        """Run `service switchover --accept-data-loss`, and say whether a primary appears."""
        self.log(f"data loss is accepted on {node}")
        self.judge.may_lose.add(node)
        self.judge.change_mode(self.membership.partitions[node].configuration.mode)
        for each in self.hosts if self.find_rivals() else ():
            self._store(each, {f"{RESOURCE}-{REPLACE_DATA}": None if each == node else "yes"})
        self._store(node, {f"{RESOURCE}-{MAY_LOSE}": "yes"})
        self.kernel.sleep(0.2)
        self.instances[node].clear_failures()
        self._store(node, {SCORE: str(FORCED_SCORE)})
        has_primary = self.kernel.wait_for(
            lambda: self.find_primary() and not self.find_rivals(), limit_s
        )
        self._store(node, {f"{RESOURCE}-{MAY_LOSE}": None})
        self.judge.may_lose.remove(node)
        return has_primary

    def back_up(self) -> None:
        """Keep the present configuration with all attributes, as a checkpoint does."""
        if partition := self.membership.find_working():
            self.backups.append(partition.configuration)

    def restore(self, backup: Configuration) -> None:
        """Put an earlier configuration back, through the code that the commands use."""
        if partition := self.membership.find_working():
            root = self._as_xml(backup)
            live_records.keep_live_records(root, self._as_xml(partition.configuration))
            attributes = {
                (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
                for node in root.iter("node")
                for pair in node.iter("nvpair")
            }
            self.membership.configure(partition, replace(backup, attributes=attributes))
            self.judge.change_mode(backup.mode)
            self.log(f"version {backup.number} of the configuration is back, in {backup.mode} mode")

    def _as_xml(self, configuration: Configuration) -> Element:
        root, add = etree.Element("cib"), etree.SubElement
        section = add(root, "configuration")
        nodes = add(section, "nodes")
        for node in self.hosts:
            pairs = add(
                add(nodes, "node", id=node, uname=node), "instance_attributes", id=f"of-{node}"
            )
            for (owner, name), value in configuration.attributes.items():
                if owner == node:
                    add(pairs, "nvpair", id=f"{node}-{name}", name=name, value=value)
        agent = dict(zip(("class", "provider", "type"), AGENT.split(":"), strict=True))
        add(add(add(section, "resources"), "clone", id="clone"), "primitive", agent, id=RESOURCE)
        return root


def _follows(server: Postmaster | None, primary: Postmaster) -> bool:
    return (
        server is not None
        and server.role is Role.STANDBY
        and server.is_open
        and server.receiver in primary.senders
        and server.replayed is primary.replayed
    )
