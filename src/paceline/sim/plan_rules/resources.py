"""The configured resources, reduced to what the rules need: one `Resource` per primitive."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from paceline.cib.parse.attributes import number_or
from paceline.model.configuration import AttributeSet, Bundle, Clone, Group, Operation, Primitive
from paceline.model.identifiers import base_name
from paceline.model.snapshot import Snapshot
from paceline.model.values.agent_name import SERVICES
from paceline.model.values.booleans import parse_flag
from paceline.sim.plan_rules.settings import read_values


@dataclass(frozen=True, slots=True, kw_only=True)
class Cloning:
    """The options of a clone. `instances_max` is None where only the nodes limit it."""

    instances_max: int | None
    instances_min: int = 0
    is_unique: bool = False
    is_interleaved: bool = False
    promoted_max: int | None = None
    """None: the clone is not promotable."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Resource:
    """A primitive, with all its instances if it is cloned."""

    name: str
    cloning: Cloning | None = None
    bundle: str = ""
    """The bundle whose containers it runs in."""
    container: str = ""
    """The resource whose stop ends this one: that of a guest's connection, or of `container`."""
    requires_fencing: bool = True
    is_managed: bool = True
    is_service_address: bool = False
    """`service add` has made it. Set only in `Resources.groups`."""
    forgets_failures: bool = False
    """It has a `failure-timeout`."""
    ignores_failures_of: frozenset[str] = frozenset()
    """The one-time operations with `on-fail=ignore`."""
    ignores_stopped_monitors: bool = False
    """Its monitor for the role Stopped has `on-fail=ignore`."""


class Resources:
    """All resources of a configuration, and what the names in constraints stand for."""

    def __init__(self, snapshot: Snapshot) -> None:
        """Read the configuration as it is at the snapshot's time."""
        self._configuration = snapshot.configuration
        self._now_ms = snapshot.status.now_ms
        self._by_name: dict[str, Resource] = {}
        self.parts: dict[str, tuple[Resource, ...]] = {}
        """By each name that a constraint may use: the primitives that it stands for."""
        self.groups: list[tuple[Resource, ...]] = []
        """The members of each ordered group."""
        self.containers: dict[str, str] = {}
        """By guest node: the resource that it runs in."""
        self.bundle_containers: dict[str, list[Resource]] = {}
        """By bundle: the container of each replica."""
        self._stateless_servers = self._read_stateless_servers()
        for each in snapshot.configuration.resources:
            if isinstance(each, Bundle):
                self.parts[each.id] = tuple(self._add_bundle(each))
            elif isinstance(each, Clone):
                self.parts[each.id] = self._add(each.child, each.meta, self._cloning(each))
            else:
                self._add(each, (), None)

    def _read_stateless_servers(self) -> set[str]:
        """Return the cloned primitives that belong to the service of a stateless address."""
        tops = self._configuration.resources
        named = {
            name
            for meta in (read_values(each.meta, self._now_ms) for each in tops)
            if parse_flag(meta.get("paceline-stateless"), False)
            for name in meta.get("paceline-service-resources", "").split(",")
        }
        return {each.child.id for each in tops if isinstance(each, Clone) and each.id in named}

    def get(self, name: str) -> Resource:
        """Return the resource of a name in a plan or history, which may have an instance number.

        A name that is not configured is a resource of its own, with the defaults.
        """
        base = base_name(name)
        return self._by_name.get(base) or Resource(name=base)

    def is_configured(self, name: str) -> bool:
        """Say whether a name in a plan or history is that of a present resource or instance."""
        cloning, number = self.get(name).cloning, name.partition(":")[2]
        if cloning is None:
            return not number
        if not cloning.is_unique:
            return True
        limit = cloning.instances_max
        return number.isdecimal() and (limit is None or int(number) < limit)

    def _add(
        self, part: Primitive | Group, inherited: tuple[AttributeSet, ...], cloning: Cloning | None
    ) -> tuple[Resource, ...]:
        found: tuple[Resource, ...]
        if isinstance(part, Primitive):
            found = (self._add_primitive(part, inherited, cloning),)
        else:
            sets = (*part.meta, *inherited)
            found = tuple(self._add(each, sets, cloning)[0] for each in part.members)
            meta = read_values(sets, self._now_ms)
            are_addresses = all(each.agent.agent_type == "IPaddr2" for each in part.members)
            is_stateless = are_addresses and parse_flag(meta.get("paceline-stateless"), False)
            if parse_flag(meta.get("ordered"), True) and not is_stateless:
                own = {
                    each.id
                    for each in part.members
                    if "paceline-service" in meta and each.agent.agent_type == "IPaddr2"
                    if each.id == f"{part.id}-ip" or each.id.startswith(f"{part.id}-ip-")
                }
                self.groups.append(
                    tuple(replace(x, is_service_address=x.name in own) for x in found)
                )
        self.parts[part.id] = found
        return found

    def _add_primitive(
        self, primitive: Primitive, inherited: tuple[AttributeSet, ...], cloning: Cloning | None
    ) -> Resource:
        agent = primitive.agent
        sets = (*primitive.meta, *inherited, *self._configuration.resource_defaults)
        meta = read_values(sets, self._now_ms, agent)
        # Fence devices and connections to remote nodes are needed in order to fence.
        is_infrastructure = agent.agent_class == "stonith" or agent.agent_type == "remote"
        is_stateless = agent.agent_type == "IPaddr2" and parse_flag(
            meta.get("paceline-stateless"), False
        )
        is_stateless |= primitive.id in self._stateless_servers
        found = self._by_name[primitive.id] = Resource(
            name=primitive.id,
            cloning=cloning,
            container=meta.get("container", "") if meta.get("container") != primitive.id else "",
            requires_fencing=not (is_infrastructure or is_stateless)
            and meta.get("requires", "").lower() not in ("nothing", "quorum"),
            is_managed=parse_flag(meta.get("is-managed"), True)
            and not parse_flag(meta.get("maintenance"), False),
            forgets_failures=meta.get("failure-timeout", "0") not in ("0", "0s"),
            ignores_failures_of=frozenset(self._ignored_operations(primitive)),
            ignores_stopped_monitors=any(
                values.get("role", "").lower() == "stopped" and values.get("on-fail") == "ignore"
                for values in map(self._values_of, primitive.operations)
            ),
        )
        if guest := read_values(primitive.meta, self._now_ms).get("remote-node"):
            self._add_guest(guest, primitive.id)
        return found

    def _ignored_operations(self, primitive: Primitive) -> Iterator[str]:
        defaults = read_values(self._configuration.operation_defaults, self._now_ms)
        on_fail = dict.fromkeys(("start", "stop", "demote", "monitor"), defaults.get("on-fail", ""))
        for each in (each for each in primitive.operations if not each.interval_ms):
            on_fail[each.name] = self._values_of(each).get("on-fail", "")
        return (task for task, value in on_fail.items() if value == "ignore")

    def _values_of(self, operation: Operation) -> dict[str, str]:
        defaults = read_values(self._configuration.operation_defaults, self._now_ms)
        return defaults | dict(operation.attributes) | read_values(operation.meta, self._now_ms)

    def _add_guest(self, node: str, container: str) -> None:
        self.containers[node] = container
        self._by_name[node] = Resource(name=node, container=container, requires_fencing=False)

    def _cloning(self, clone: Clone) -> Cloning:
        sets = (*clone.meta, *clone.child.meta, *self._configuration.resource_defaults)
        meta = read_values(sets, self._now_ms)
        members = clone.child.members if isinstance(clone.child, Group) else (clone.child,)
        is_promotable = clone.is_master_element or parse_flag(meta.get("promotable"), False)
        promoted_max = number_or(meta.get("promoted-max", meta.get("master-max")), 1)
        shares_nodes = number_or(meta.get("clone-node-max"), 1) > 1
        instances_max = number_or(meta.get("clone-max"), -1)
        return Cloning(
            instances_max=instances_max if instances_max >= 0 else None,
            instances_min=number_or(meta.get("clone-min"), 0),
            is_unique=parse_flag(meta.get("globally-unique"), shares_nodes)
            and all(each.agent.agent_class not in SERVICES for each in members),
            is_interleaved=parse_flag(meta.get("interleave"), False),
            promoted_max=promoted_max if is_promotable else None,
        )

    def _add_bundle(self, bundle: Bundle) -> Iterator[Resource]:
        """Add the containers of a bundle and the resource inside; yield the latter."""
        count = bundle.replicas or bundle.promoted_max or 1
        meta = read_values((*bundle.meta, *self._configuration.resource_defaults), self._now_ms)
        requires_fencing = meta.get("requires", "").lower() not in ("nothing", "quorum")
        for number in range(count):
            container = f"{bundle.id}-{bundle.engine}-{number}"
            self._by_name[container] = Resource(name=container, requires_fencing=requires_fencing)
            self.bundle_containers.setdefault(bundle.id, []).append(self._by_name[container])
            self._add_guest(f"{bundle.id}-{number}", container)
        if bundle.child is not None:
            inner = self._cloning(Clone(id=bundle.id, child=bundle.child, meta=bundle.meta))
            cloning = Cloning(
                instances_max=None,
                is_interleaved=parse_flag(meta.get("interleave"), False),
                promoted_max=bundle.promoted_max or inner.promoted_max,
            )
            inside = self._add_primitive(bundle.child, bundle.meta, cloning)
            self._by_name[inside.name] = replace(inside, bundle=bundle.id)
            yield self._by_name[inside.name]
