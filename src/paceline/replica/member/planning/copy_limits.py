"""Read from the configuration the limits that the interlock enforces, and find the leftovers.

The interlock (`log.interlock`) refuses a start or promotion beyond the allowed number of copies.
The log does not read the configuration, so the coordinator computes the limits here, and sends them
with each plan. They include the leftovers: activation records whose resource was deleted, renamed
or redefined, or whose machine was replaced.

This reader shares no logic with the scheduler, so that a bug there cannot also disable the check.
It evaluates no rules. Where a value depends on one, it takes the most permissive value, because the
interlock must never block a correct plan.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from functools import cached_property

from msgspec.structs import replace

from paceline.cib.parse.attributes import number_or
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib
from paceline.model.activation import Activation
from paceline.model.configuration import (
    AttributeSet,
    Bundle,
    Clone,
    Configuration,
    Group,
    Primitive,
)
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import base_name
from paceline.model.plan import Agent
from paceline.model.service_identity import Service, fingerprint_of, is_redefined
from paceline.model.stateless import STATELESS, find_stateless, find_stateless_parts
from paceline.replica.log.interlock import Allowance, Limits
from paceline.replica.member.planning.side_by_side import find_new_neighbours

Layers = Sequence[tuple[AttributeSet, ...]]
"""Meta attributes in order of precedence: a resource's own, its parents', the defaults."""

_MARKS = (b"<clone", b"<master", b"<bundle", b"requires", STATELESS.encode())
"""A configuration that contains none of these allows one copy of everything, and is not parsed."""
_PLAIN_RESOURCES = (
    "configuration/resources/*[self::primitive or self::group]"
    "[not(descendant-or-self::*[@template or @requires or @name='requires'"
    f" or @name='{STATELESS}'])]"
)
"""Selects the resources that have the default limits. `read_limits` drops them before parsing."""
_WITHOUT_FENCING = ("quorum", "nothing")
"""The values of `requires` with which a resource is recovered without waiting for fencing."""
REMEMBERED_MAX = 4
"""How many versions of the configuration are kept for `side_by_side`. One is not enough: an edit
may come before any plan has seen two resources run together, or while a member runs an older
release."""


class LimitsReader:
    """Computes the limits for each plan, and parses each configuration at most once."""

    def __init__(self) -> None:
        """Begin without a configuration."""
        self._recent: deque[_Configuration] = deque(maxlen=REMEMBERED_MAX)
        """The last versions of the configuration, newest first. Added by `see`."""

    def see(self, document: bytes) -> None:
        """Remember the current configuration, without parsing it yet."""
        if not self._recent or document is not self._recent[0].document:
            self._recent.appendleft(_Configuration(document))

    def read(self, document: bytes, records: Iterable[Sequence[Activation]]) -> Limits:
        """Return the limits of a configuration, with the leftovers among these records.

        They also list the resources that are newly known to be active side by side.
        """
        self.see(document)
        known = self._recent[0].definitions
        active = [record for of_resource in records for record in of_resource]
        leftovers = tuple(
            replace(record, parameters=None)
            for record in active
            if record.is_stranded or (known is not None and not known.accounts_for(record))
        )
        news = find_new_neighbours(active, leftovers, self._are_configured)
        return replace(self._recent[0].limits, leftovers=leftovers, side_by_side=news)

    def _are_configured(self, one: Activation, other: Activation) -> bool:
        """Return whether one recent configuration has defined both copies as they are running."""
        return any(each.defines(one) and each.defines(other) for each in self._recent)


class _Configuration:
    """One version of the configuration, which is parsed when it is first needed."""

    def __init__(self, document: bytes) -> None:
        self.document = document

    @cached_property
    def limits(self) -> Limits:
        return read_limits(self.document)

    @cached_property
    def definitions(self) -> "_Definitions | None":
        return _read_definitions(self.document)

    def defines(self, record: Activation) -> bool:
        """Return whether this version defines the record's resource as it is running.

        If the definition depends on a template or a rule, it cannot be compared here. Then the
        scheduler's decision to start the resource is accepted as proof. That does not hold for a
        clone, which the scheduler may also start beside the copy that it replaces.
        """
        known = self.definitions
        if known is None or not known.accounts_for(record):
            return False
        return known.is_plain(record) or self.limits.allowance_of(record.resource).copies == 1


class _Definitions:
    """The primitives of a configuration, as far as they can be read without evaluating rules."""

    def __init__(self, root: Element) -> None:
        self._bundles = tuple(f"{each.get('id')}-" for each in root.iter("bundle"))
        self._primitives = {each.get("id"): _definition_of(each) for each in root.iter("primitive")}

    def is_plain(self, record: Activation) -> bool:
        """Return whether the record's resource has a definition that needs no evaluation."""
        return self._primitives.get(base_name(record.resource)) is not None

    def accounts_for(self, record: Activation) -> bool:
        """Return whether the record is no leftover: its resource exists and was not redefined.

        The implicit resources of a bundle count, and so does a definition that cannot be compared.
        """
        name = base_name(record.resource)
        if name not in self._primitives:
            return name.startswith(self._bundles)
        definition = self._primitives[name]
        if definition is None or definition == (record.agent, record.parameters):
            return True
        agent, parameters = definition
        return not is_redefined(record.service, Service(agent, fingerprint_of(parameters)))


def _read_definitions(document: bytes) -> _Definitions | None:
    try:
        return _Definitions(parse_cib(document))
    except InvalidRequestError:
        return None


def _definition_of(primitive: Element) -> tuple[Agent, tuple[tuple[str, str], ...]] | None:
    """Return the agent and parameters; None with templates, references, rules or several sets."""
    sets = list(primitive.iterchildren("instance_attributes"))
    if primitive.get("template") or len(sets) > 1 or any(each.get("id-ref") for each in sets):
        return None
    pairs = [(pair.get("name", ""), pair.get("value", "")) for each in sets for pair in each]
    values = dict(pairs)
    if "" in values or "#default" in values.values() or len(values) != len(pairs):
        return None
    agent = Agent(
        agent_class=primitive.get("class", ""),
        provider=primitive.get("provider", ""),
        agent_type=primitive.get("type", ""),
    )
    return agent, tuple(sorted(pairs))


def read_limits(document: bytes) -> Limits:
    """Return how many copies of each resource may be active and promoted, without leftovers.

    The limits also say which resources need no fencing, and which are stateless. A document that is
    not a CIB allows one copy of everything.
    """
    if not any(mark in document for mark in _MARKS):
        return Limits()
    try:
        root = parse_cib(document)
    except InvalidRequestError:
        return Limits()
    if b"id-ref" not in document:
        # This runs in the daemon's loop, and reading a thousand plain resources takes 50 ms.
        unread = "" if STATELESS.encode() in document else " | configuration/constraints"
        for plain in root.xpath(_PLAIN_RESOURCES + unread):  # type: ignore[union-attr]  # this XPath selects elements
            plain.getparent().remove(plain)  # type: ignore[union-attr,arg-type]  # as above
    configuration = read_configuration(root)
    defaults = configuration.resource_defaults
    default = Allowance(needs_fencing=_needs_fencing([defaults]))
    by_name: dict[str, Allowance] = {}
    by_prefix: dict[str, Allowance] = {}
    for resource in configuration.resources:
        match resource:
            case Primitive() | Group():
                by_name.update(_allowances(resource, [defaults], 1, 1))
            case Clone():
                layers = [resource.meta, resource.child.meta, defaults]
                copies = _highest(layers, ["clone-max"], None)
                promoted = _highest(layers, ["promoted-max", "master-max"], 1) or 0
                outer = [resource.meta, defaults]
                by_name.update(_allowances(resource.child, outer, copies, promoted))
            case Bundle():
                outer = [resource.meta, defaults]
                part = Allowance(needs_fencing=_needs_fencing(outer))
                by_prefix[f"{resource.id}-{resource.engine}-"] = part
                by_prefix[f"{resource.id}-ip-"] = part
                if resource.child is not None:
                    replicas = resource.replicas or resource.promoted_max or 1
                    promoted = max(1, resource.promoted_max)
                    by_name.update(_allowances(resource.child, outer, replicas, promoted))
    lasting = without_lifetimes(configuration)
    for name in find_stateless_parts(lasting).intersection(by_name):
        by_name[name] = replace(by_name[name], needs_fencing=False)
    return Limits(
        stateless=tuple(name for each in find_stateless(lasting).values() for name in each),
        default=default,
        by_name={name: each for name, each in by_name.items() if each != default},
        by_prefix={prefix: each for prefix, each in by_prefix.items() if each != default},
    )


def without_lifetimes(configuration: Configuration) -> Configuration:
    """Return the configuration without constraints that have a lifetime and may not apply."""
    lifetimes = dict(configuration.lifetimes)
    lasting = tuple(each for each in configuration.constraints if each.id not in lifetimes)
    return replace(configuration, constraints=lasting)


def _allowances(
    resource: Primitive | Group, outer: Layers, copies: int | None, promoted: int
) -> Iterable[tuple[str, Allowance]]:
    """Yield the allowance of a primitive, or of each member of a group."""
    layers = [resource.meta, *outer]
    if isinstance(resource, Group):
        for member in resource.members:
            yield from _allowances(member, layers, copies, promoted)
    else:
        needs_fencing = _needs_fencing(layers)
        yield resource.id, Allowance(copies=copies, promoted=promoted, needs_fencing=needs_fencing)


def _needs_fencing(layers: Layers) -> bool:
    """Return False if `requires` can have a value that does without fencing."""
    values = _possible_values(layers, ["requires"])
    return not any(value.lower() in _WITHOUT_FENCING for value in values)


def _highest(layers: Layers, names: list[str], default: int | None) -> int | None:
    """Return the highest count that an option can have. None, also as default, means no limit."""
    counts = [number_or(value, -1) for value in _possible_values(layers, names)]
    if min(counts) >= 0:
        return max(counts)
    return None if default is None else max(default, *counts)


def _possible_values(layers: Layers, names: list[str]) -> list[str]:
    """Return every value that an option can have, with an empty one if it can be unset."""
    values: list[str] = []
    for sets in layers:
        found = [(each, value) for each in sets for name, value in each.pairs if name in names]
        values += [value for _, value in found]
        if any(each.rule is None and value != "#default" for each, value in found):
            return values
    return [*values, ""]
