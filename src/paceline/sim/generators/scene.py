"""A small cluster in the making, for the named situations."""

import copy
import random
from collections.abc import Mapping, Sequence

from lxml import etree

from paceline.cib.parse.document import snapshot_of_file
from paceline.foresight.world import carry_out
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import base_name
from paceline.model.plan import PlannedAction
from paceline.scheduler import schedule
from paceline.scheduler.state.digests import digest_of, only
from paceline.sim.generators.builder import Builder
from paceline.sim.generators.mixed import FEATURE_SET, NOW_S, UUID

Element = etree._Element
Words = Mapping[str, str]
DUMMY = ("ocf", "heartbeat", "Dummy")
STATEFUL = ("ocf", "pacemaker", "Stateful")
REMOTE = ("ocf", "pacemaker", "remote")
FENCE = ("stonith", "", "fence_ipmilan")
OK, ERROR, NOT_INSTALLED, PROMOTED = 0, 1, 5, 8
PLANS_MAX = 2
"""After so many plans a new cluster is at rest: guests are probed only once they run."""
TIMEOUT = {"CRM_meta_timeout": "20000"}
"""What a recurring operation's digest covers besides the parameters."""
ON_PURPOSE = " may differ: docs/internals/adr/0012, "
"""How the comment begins that `Scene.touches` leaves in a CIB."""


class Scene(Builder):
    """A cluster in the making: its configuration, and what its nodes remember."""

    def __init__(self, chance: random.Random, *, nodes: int, **options: str) -> None:
        super().__init__(chance)
        self.root = etree.Element(
            "cib", crm_feature_set=FEATURE_SET, admin_epoch="0", epoch="1", num_updates="0",
        )  # fmt: skip
        self.root.set("validate-with", "pacemaker-3.9")
        self.root.set("have-quorum", "1")
        self.root.set("dc-uuid", "1")
        configuration = etree.SubElement(self.root, "configuration")
        self._options = etree.SubElement(configuration, "crm_config")
        self.nodes = etree.SubElement(configuration, "nodes")
        self.resources = etree.SubElement(configuration, "resources")
        self._constraints = etree.SubElement(configuration, "constraints")
        self.status = etree.SubElement(self.root, "status")
        self.states: dict[str, Element] = {}
        self._agents: dict[str, tuple[str, str, str]] = {}
        self._count = 0
        self.keeps_all = False
        """Each kind of operation keeps a row of its own, as in old releases."""
        self.options(**{"stonith_enabled": "true", "concurrent_fencing": "true", **options})
        for number in range(1, nodes + 1):
            self._member(f"n{number}", str(number))
        self.primitive("Fence", FENCE)
        self.ran("Fence", "n1", "start")

    @property
    def names(self) -> list[str]:
        """The names of all members."""
        return [name for name, state in self.states.items() if not state.get("remote_node")]

    def others(self, known: set[str]) -> list[str]:
        """Return the names of all other members."""
        return [name for name in self.names if name not in known]

    def touches(self, number: int) -> None:
        """Note that the cluster holds what that entry of ADR 0012 decides otherwise."""
        self.status.append(etree.Comment(f"{ON_PURPOSE}{number} "))

    # Configuration

    def id(self) -> str:
        self._count += 1
        return f"i{self._count}"

    def new_id(self, stem: str) -> str:
        """Number all ids alike: the call ids of the history count on from them."""
        return self.id()

    def options(self, **values: str) -> None:
        named = {name.replace("_", "-"): value for name, value in values.items()}
        self.pairs(self._options, "cluster_property_set", named)

    def primitive(
        self, name: str, agent: tuple[str, str, str] = DUMMY, *, parent: Element | None = None,
        meta: Words | None = None, parameters: Words | None = None, monitors: Sequence[str] = (),
        operations: Sequence[Words] = (),
    ) -> Element:  # fmt: skip
        """Add a resource; `monitors` are intervals, `operations` attributes of others."""
        found = etree.SubElement(self.resources if parent is None else parent, "primitive", id=name)
        describe(found, agent)
        self._agents[name] = agent
        self.pairs(found, "meta_attributes", meta or {})
        self.pairs(found, "instance_attributes", parameters or {})
        all_operations = [{"name": "monitor", "interval": each} for each in monitors]
        if all_operations or operations:
            holder = etree.SubElement(found, "operations")
            for each in (*all_operations, *operations):
                etree.SubElement(holder, "op", {"interval": "0s", **each, "id": self.id()})
        return found

    def collective(self, tag: str, name: str, **meta: str) -> Element:
        """Add a clone or group, to be filled."""
        found = etree.SubElement(self.resources, tag, id=name)
        self.pairs(found, "meta_attributes", {
            key.replace("_", "-"): value for key, value in meta.items()
        })  # fmt: skip
        return found

    def bundle(self, name: str, **container: str) -> Element:
        """Add a bundle whose replicas have addresses, to be filled."""
        found = etree.SubElement(self.resources, "bundle", id=name)
        words = {key.replace("_", "-"): value for key, value in container.items()}
        etree.SubElement(found, "podman", words, image="image")
        etree.SubElement(found, "network", {"ip-range-start": "192.0.2.1"})
        return found

    def constraint(self, what: str, **words: str) -> Element:
        return etree.SubElement(self._constraints, f"rsc_{what}", {
            "id": self.id(), **{key.replace("_", "-"): value for key, value in words.items()},
        })  # fmt: skip

    # Status

    def _member(self, name: str, number: str) -> None:
        etree.SubElement(self.nodes, "node", id=number, uname=name)
        state = etree.SubElement(self.status, "node_state", id=number, uname=name)
        self.states[name] = state
        self.is_now(name, "online")
        lrm = etree.SubElement(state, "lrm", id=number)
        etree.SubElement(lrm, "lrm_resources")

    def seen(self, name: str) -> Element:
        """Give a remote or guest node a state."""
        state = etree.SubElement(self.status, "node_state", id=name, uname=name, remote_node="true")
        state.set("in_ccm", "true")
        etree.SubElement(etree.SubElement(state, "lrm", id=name), "lrm_resources")
        self.states[name] = state
        return state

    def settle(self) -> None:
        """Let the cluster, as it is configured so far, do all that it wants."""
        for _ in range(PLANS_MAX):
            snapshot = snapshot_of_file(etree.tostring(self.root), NOW_S * 1000)
            for step in carry_out(snapshot, schedule(snapshot)).steps:
                self._record(step.action)

    def _record(self, action: PlannedAction) -> None:
        agent, name, rc = action.agent, action.resource, action.target_rc
        if agent is None or action.task == "notify":
            return
        if action.node not in self.states:
            self.seen(action.node)
        self._agents[base_name(name)] = (agent.agent_class, agent.provider, agent.agent_type)
        task = action.cancels or action.task
        row = self.ran(name, action.node, task, interval_ms=action.interval_ms, rc=rc, wanted=rc)
        row.set("op-digest", action.digest)
        if action.cancels:
            next(row.iterancestors()).remove(row)

    def homes(self, name: str, task: str = "start") -> list[str]:
        """Return the nodes on which that is the last that the resource did."""
        path = f".//lrm_rsc_op[@id='{name}_last_0'][@operation='{task}']"
        return [node for node, state in self.states.items() if state.find(path) is not None]

    def monitor_fails(self, name: str, node: str, interval_ms: int, rc: int) -> None:
        """Let a monitor that is running fail, and count that."""
        old = self.states[node].find(f".//lrm_rsc_op[@id='{name}_monitor_{interval_ms}']")
        assert old is not None
        wanted = int(old.get("rc-code", ""))
        row = self.ran(
            name, node, "monitor", interval_ms=interval_ms, rc=rc, wanted=wanted, status=0
        )
        row.set("op-digest", old.get("op-digest", ""))
        self.failed(name, node, "monitor", "1", interval_ms)

    def is_now(self, node: str, kind: str) -> None:
        """Say how a node is: online, lost, down, joining or refused."""
        words = {
            "online": ("true", "online", "member", "member"),
            "lost": ("false", "offline", "down", "member"),
            "down": ("false", "offline", "down", "down"),
            "joining": ("true", "online", "down", "member"),
            "refused": ("true", "online", "banned", "member"),
            "silent": ("true", "offline", "down", "member"),
        }[kind]
        for key, value in zip(("in_ccm", "crmd", "join", "expected"), words, strict=True):
            self.states[node].set(key, value)

    def attribute(self, node: str, name: str, value: str) -> None:
        """Set a transient attribute."""
        state = self.states[node]
        found = state.find("transient_attributes/instance_attributes")
        if found is None:
            holder = etree.SubElement(state, "transient_attributes", id=str(state.get("id")))
            found = etree.SubElement(holder, "instance_attributes", id=self.id())
        etree.SubElement(found, "nvpair", id=self.id(), name=name, value=value)

    def ran(
        self, name: str, node: str, task: str, *, interval_ms: int = 0, rc: int = OK,
        wanted: int = OK, status: int | None = None, parameters: Words | None = None,
        reloadable: Sequence[str] = (), migration: tuple[str, str] | None = None,
    ) -> Element:  # fmt: skip
        """Add an operation to what a node remembers, later than all before it.

        `migration` is the source and the target of a migrate_to or migrate_from.
        """
        stem = base_name(name)
        resources = self.states[node].find("lrm/lrm_resources")
        assert resources is not None
        found = resources.find(f"lrm_resource[@id='{name}']")
        if found is None:
            found = etree.SubElement(resources, "lrm_resource", id=name)
            describe(found, self._agents.get(stem, DUMMY))
        self._count += 1
        is_failure = rc != wanted
        if status is None:
            # Old releases wrote "error" beside an unexpected exit status, newer ones "done".
            status = (
                4 if is_failure and rc not in (OK, NOT_RUNNING, PROMOTED) and self.often(30) else 0
            )
        label = f"{name}_monitor_{interval_ms}" if interval_ms else f"{name}_last_0"
        if is_failure and status >= 0:
            label = f"{name}_last_failure_0"
        if self.keeps_all:
            label = f"{name}_{task}_{interval_ms}"
        for old in found.findall(f"lrm_rsc_op[@id='{label}']"):
            found.remove(old)
        given = dict(parameters or {})
        key = f"9:1:{wanted}:{UUID}"
        row = etree.SubElement(found, "lrm_rsc_op", {
            "id": label, "operation": task, "operation_key": f"{name}_{task}_{interval_ms}",
            "interval": str(interval_ms), "call-id": str(self._count), "rc-code": str(rc),
            "op-status": str(status), "transition-key": key,
            "transition-magic": f"{status}:{rc};{key}", "exec-time": "10", "queue-time": "0",
            "last-rc-change": str(NOW_S - 5000 + self._count), "crm_feature_set": FEATURE_SET,
            "op-digest": digest_of({**given, **(TIMEOUT if interval_ms else {})}),
            "on_node": node,
        })  # fmt: skip
        if migration is not None:
            row.set("migrate_source", migration[0])
            row.set("migrate_target", migration[1])
        if reloadable and not interval_ms:
            fixed = sorted(set(given) - set(reloadable))
            row.set("op-force-restart", f" {' '.join(fixed)} ")
            row.set("op-restart-digest", digest_of(only(given, fixed)))
        return row

    def also_last(self, failure: Element) -> None:
        """Let an unexpected result stand as the last operation too, as a running Pacemaker does."""
        holder = next(failure.iterancestors())
        label = f"{holder.get('id')}_last_0"
        if failure.get("id") != label:
            for old in holder.findall(f"lrm_rsc_op[@id='{label}']"):
                holder.remove(old)
            twin = copy.copy(failure)
            twin.set("id", label)
            holder.append(twin)

    def absent(self, name: str, *nodes: str) -> None:
        """Let probes have found nothing there."""
        for node in nodes:
            self.ran(name, node, "monitor", rc=NOT_RUNNING, wanted=NOT_RUNNING)

    def failed(self, name: str, node: str, task: str, count: str, interval_ms: int = 0) -> None:
        """Note a fail count."""
        self.attribute(node, f"fail-count-{name}#{task}_{interval_ms}", count)
        self.attribute(node, f"last-failure-{name}#{task}_{interval_ms}", str(NOW_S - 60))


def describe(element: Element, agent: tuple[str, str, str]) -> None:
    """Say in an element which agent it is of."""
    for key, value in zip(("class", "provider", "type"), agent, strict=True):
        if value:
            element.set(key, value)
