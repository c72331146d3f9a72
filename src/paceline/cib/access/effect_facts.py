"""Extract the parts of a state that have an effect listed in `cib.access.effects`.

Each function yields facts: what changing the thing is called in a refusal, and a value to compare.
Rules are not evaluated but are part of the value, so a setting that applies only later counts now.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from msgspec.structs import replace

from paceline.cib.access.own_values import OwnValue, own_values
from paceline.cib.edit.remote_nodes import GUEST_ADDRESS, GUEST_NAME
from paceline.cib.features import adoption_freeze as hold
from paceline.cib.features.builtin_alerts import MAIL, WEBHOOK
from paceline.cib.fencing.devices import read_devices, usable_by
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.options.node_attributes import SHUTDOWN, TERMINATE, is_internal
from paceline.cib.parse.document import read_configuration
from paceline.cib.parse.option_names import new_name
from paceline.cib.tree import Element
from paceline.model.configuration import (
    AttributeSet,
    Bundle,
    Configuration,
    ConfiguredResource,
    Group,
    Primitive,
    TicketConstraint,
)
from paceline.model.failures import DECLARED_TASK
from paceline.model.identifiers import base_name
from paceline.model.status import ClusterStatus, NodeKind
from paceline.model.values.agent_name import is_chosen_by_path

Fact = tuple[str, object]
Sets = tuple[AttributeSet, ...]

_SWITCHES = ("target-role", "is-managed", "maintenance")
_GUEST_META = (GUEST_NAME, GUEST_ADDRESS, "remote-port", "container")
_FENCING_PROPERTIES = sorted({new_name(x.name) for x in CLUSTER_OPTIONS if x.decides_fencing})
_FENCING_WITHOUT_QUORUM = ("ignore", "suicide", "fence")


@dataclass(frozen=True, slots=True, kw_only=True)
class Placed:
    """A resource with the parameters and meta attributes that it inherits from its parents."""

    resource: ConfiguredResource
    parameters: Sets
    meta: Sets


@dataclass(frozen=True, kw_only=True)
class State:
    """A configuration and the status beside it."""

    root: Element
    status: ClusterStatus

    @cached_property
    def configuration(self) -> Configuration:
        """The configuration with templates, references and tags resolved."""
        return read_configuration(self.root)

    @cached_property
    def resources(self) -> tuple[Placed, ...]:
        """All resources, at every depth."""
        return tuple(_walk(self.configuration.resources, (), ()))

    @cached_property
    def own_values(self) -> list[OwnValue]:
        """What Paceline's own properties and attributes hold."""
        return own_values(self.configuration, self.status.nodes)

    @property
    def primitives(self) -> Iterator[tuple[Primitive, Placed]]:
        """The primitives among them."""
        return (
            (one.resource, one) for one in self.resources if isinstance(one.resource, Primitive)
        )


def _walk(
    resources: Iterable[ConfiguredResource], parameters: Sets, meta: Sets
) -> Iterator[Placed]:
    for each in resources:
        yield Placed(resource=each, parameters=parameters, meta=meta)
        if not isinstance(each, Primitive):
            children = each.members if isinstance(each, Group) else filter(None, [each.child])
            own = () if isinstance(each, Bundle) else each.parameters
            yield from _walk(children, (*own, *parameters), (*each.meta, *meta))


def _settings(sets: Sets, is_wanted: Callable[[str], bool]) -> list[tuple[str, str, object]]:
    """Return name, value and conditions of the wanted pairs, in order of precedence."""
    return [
        (name, value, (each.score, each.rule))
        for each in sets
        for name, value in each.pairs
        if is_wanted(name)
    ]


def _named(sets: Sets, *names: str) -> list[tuple[str, str, object]]:
    return _settings(sets, lambda name: name in names)


def _has_value(sets: Sets, name: str, *values: str) -> bool:
    return any(value.strip().lower() in values for _, value, _ in _named(sets, name))


def _content(element: Element, *, without: str = "") -> object:
    attributes = sorted(pair for pair in element.items() if pair[0] != "description")
    return element.tag, attributes, [_content(each) for each in element if each.tag != without]


def _alerts(state: State, *, are_ready: bool) -> Iterator[Fact]:
    for alert in state.root.iterfind("configuration/alerts/alert"):
        if (alert.get("path") in (MAIL, WEBHOOK)) == are_ready:
            name = f"alert '{alert.get('id')}'"
            yield f"configure the {name}", _content(alert, without="recipient")
            for each in alert.iterfind("recipient"):
                yield f"configure the recipient '{each.get('id')}' of the {name}", _content(each)


def alert_programs(state: State) -> Iterator[Fact]:
    """Yield the alerts that run a program, and their recipients."""
    return _alerts(state, are_ready=False)


def ready_alerts(state: State) -> Iterator[Fact]:
    """Yield the mail and webhook alerts, and their recipients."""
    return _alerts(state, are_ready=True)


def agents_by_path(state: State) -> Iterator[Fact]:
    """Yield the resources and templates whose agent is a path."""
    for each, placed in state.primitives:
        if is_chosen_by_path(each.agent.agent_class, each.agent.provider, each.agent.agent_type):
            meta = _settings(each.meta, lambda name: name not in _SWITCHES)
            yield (
                f"configure the resource '{each.id}'",
                (replace(each, meta=()), meta, placed.parameters),
            )
    for one in state.root.iterfind("configuration/resources/template"):
        if is_chosen_by_path(one.get("class", ""), one.get("provider", ""), one.get("type", "")):
            yield f"configure the template '{one.get('id')}'", _content(one)


def agents(state: State) -> Iterator[Fact]:
    """Yield the agent of each resource."""
    return ((f"change the agent of '{each.id}'", each.agent) for each, _ in state.primitives)


def containers(state: State) -> Iterator[Fact]:
    """Yield the container of each bundle, without the number of replicas and what runs inside."""
    for each in state.configuration.resources:
        if isinstance(each, Bundle):
            container = replace(
                each, replicas=0, replicas_per_host=0, promoted_max=0, child=None, meta=()
            )
            yield f"configure the container of the bundle '{each.id}'", container


def trace_files(state: State) -> Iterator[Fact]:
    """Yield the parameters that tell an agent where to write its trace."""
    for each, placed in state.primitives:
        of_operations = (one for operation in each.operations for one in operation.parameters)
        sets = (*of_operations, *each.parameters, *placed.parameters)
        for name in ("trace_file", "trace_dir"):
            if found := _named(sets, name):
                yield f"set {name} of '{each.id}'", found


def _node_attributes(state: State, is_wanted: Callable[[str], bool]) -> Iterator[Fact]:
    for node in state.configuration.nodes:
        for name, *rest in _settings(node.attributes, is_wanted):
            yield f"change the attribute '{name}' of {node.name}", rest
    for known in state.status.nodes:
        for name, value in known.attributes:
            if is_wanted(name):
                yield f"change the attribute '{name}' of {known.name}", value


def power_attributes(state: State) -> Iterator[Fact]:
    """Yield the permanent and transient attributes that fence or stop a node."""
    return _node_attributes(state, lambda name: name in (TERMINATE, SHUTDOWN))


def internal_attributes(state: State) -> Iterator[Fact]:
    """Yield the attributes that only the cluster sets."""
    return _node_attributes(state, is_internal)


def _meta_attributes(state: State, *names: str) -> Iterator[Fact]:
    owners = [(f"'{each.resource.id}'", each.resource.meta) for each in state.resources]
    for owner, sets in (*owners, ("the resource defaults", state.configuration.resource_defaults)):
        for name, *rest in _named(sets, *names):
            yield f"change {name} of {owner}", rest


def fencing_setup(state: State) -> Iterator[Fact]:
    """Yield fence devices and levels, and what selects among them."""
    for each, placed in state.primitives:
        if each.agent.agent_class.lower() == "stonith":
            inherited = placed.parameters, _named(placed.meta, "target-role", "provides")
            yield f"configure the fence device '{each.id}'", (each, inherited)
    levels = state.configuration.fencing_levels
    yield from ((f"configure the fencing level '{each.id}'", each) for each in levels)
    selecting = {each.target_attribute for each in levels if each.target_attribute}
    yield from _node_attributes(state, selecting.__contains__)
    yield from _meta_attributes(state, "provides")


def barred_fence_devices(state: State) -> Iterator[Fact]:
    """Yield the fence devices that constraints, or an opt-in cluster, keep a node from using."""
    devices = read_devices(state.configuration)
    for node in state.configuration.nodes if devices else ():
        usable = usable_by(state.configuration, devices, node.name)
        for each in devices if node.kind != "remote" else ():
            if each not in usable:
                yield f"keep {node.name} from using the fence device '{each.id}'", True


def _properties(state: State, *names: str) -> Iterator[Fact]:
    for name, *rest in _settings(state.configuration.options, lambda one: new_name(one) in names):
        yield f"change the property '{name}'", rest


def fencing_properties(state: State) -> Iterator[Fact]:
    """Yield the cluster properties that decide whether nodes are fenced."""
    yield from _properties(state, *_FENCING_PROPERTIES)
    # All values count if one of them fences: removing another may bring that one into force.
    policies = _settings(
        state.configuration.options, lambda one: new_name(one) == "no-quorum-policy"
    )
    if any(value.strip().lower() in _FENCING_WITHOUT_QUORUM for _, value, _ in policies):
        yield "change the property 'no-quorum-policy'", policies


def _fencing_operations(resource: Primitive) -> list[str]:
    return [
        each.name
        for each in resource.operations
        if dict(each.attributes).get("on-fail", "").strip().lower() == "fence"
        or _has_value((*each.meta, *each.parameters), "on-fail", "fence")
    ]


def _fencing_constraints(state: State) -> Iterator[TicketConstraint]:
    for each in state.configuration.constraints:
        if isinstance(each, TicketConstraint) and each.loss_policy.strip().lower() == "fence":
            yield each


def fencing_policies(state: State) -> Iterator[Fact]:
    """Yield the settings that ask for fencing as the answer to something else."""
    for each, _ in state.primitives:
        for name in dict.fromkeys(_fencing_operations(each)):
            yield f"set on-fail=fence for {name} of '{each.id}'", True
    defaults = state.configuration.operation_defaults
    if _has_value(defaults, "on-fail", "fence"):
        yield "set on-fail=fence in the operation defaults", _named(defaults, "on-fail")
    lifetimes = dict(state.configuration.lifetimes)
    for one in _fencing_constraints(state):
        yield f"configure the constraint '{one.id}'", (one, lifetimes.get(one.id))


def fencing_triggers(state: State) -> Iterator[Fact]:
    """Yield the parts of the status that such settings answer with fencing."""
    held = {each.ticket for each in state.status.tickets if each.is_granted and not each.is_standby}
    for name in sorted({each.ticket for each in _fencing_constraints(state)} - held):
        yield f"revoke the ticket '{name}'", True
    is_default = _has_value(state.configuration.operation_defaults, "on-fail", "fence")
    fencing = {
        each.id
        for each, _ in state.primitives
        if is_default or _fencing_operations(each) or _is_node(each)
    }
    known = {each.id for each, _ in state.primitives}
    bundles = tuple(each.id for each in state.configuration.resources if isinstance(each, Bundle))
    guests = {name for each, _ in state.primitives for _, name, _ in _named(each.meta, GUEST_NAME)}
    for node in state.status.nodes:
        for row in node.history:
            name = base_name(row.resource)
            is_generated_node = name in guests or (name not in known and name.startswith(bundles))
            if row.task == DECLARED_TASK and (name in fencing or is_generated_node):
                yield f"declare '{row.resource}' failed on {node.name}", True


def _is_connection(resource: Primitive) -> bool:
    return (resource.agent.provider, resource.agent.agent_type) == ("pacemaker", "remote")


def _is_node(resource: Primitive) -> bool:
    return _is_connection(resource) or bool(_named(resource.meta, GUEST_NAME))


def node_entries(state: State) -> Iterator[Fact]:
    """Yield the entries of `<nodes>`, except those that only hold a remote node's attributes."""
    remote = {
        *(each.id for each, _ in state.primitives if _is_connection(each)),
        *(name for each, _ in state.primitives for _, name, _ in _named(each.meta, GUEST_NAME)),
    }
    bundles = {each.id for each in state.configuration.resources if isinstance(each, Bundle)}
    members = {each.name for each in state.status.nodes if each.kind is NodeKind.MEMBER}
    for node in state.configuration.nodes:
        is_remote = node.name in remote or node.name.rpartition("-")[0] in bundles
        if node.kind != "remote" or not is_remote or node.name in members:
            yield f"add, rename or remove the node '{node.name}'", (node.id, node.kind)


def remote_connections(state: State) -> Iterator[Fact]:
    """Yield what makes a remote or guest node, and says where it is."""
    for each, placed in state.primitives:
        if _is_connection(each):
            of_operations = (one for operation in each.operations for one in operation.parameters)
            sets = (*of_operations, *each.parameters, *placed.parameters)
            yield f"configure the remote node '{each.id}'", _named(sets, "server", "addr", "port")
    yield from _meta_attributes(state, *_GUEST_META)


def adoption_hold(state: State) -> Iterator[Fact]:
    """Yield the hold of a move from or to Pacemaker."""
    if hold.is_intact(state.root):
        yield "change the hold of 'paceline adopt'", True
