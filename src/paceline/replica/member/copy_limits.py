"""Read from a configuration what the interlock allows, and which records are leftovers.

This reader is independent of the scheduler's and evaluates no rules. Where a value depends on a
rule it takes the most permissive one, because the interlock must never block a correct plan.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from paceline.cib.parse.attributes import number_or
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib
from paceline.model.activation import Activation
from paceline.model.configuration import AttributeSet, Bundle, Clone, Group, Primitive
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import base_name
from paceline.model.plan import Agent
from paceline.model.service_identity import Service, fingerprint_of, is_redefined
from paceline.replica.log.interlock import Allowance, Limits

Layers = Sequence[tuple[AttributeSet, ...]]
"""Meta attributes in order of precedence: a resource's own, its parents', the defaults."""

_MARKS = (b"<clone", b"<master", b"<bundle", b"requires")
"""A configuration without any of these allows one copy of everything."""
_PLAIN_RESOURCES = (
    "configuration/resources/*[self::primitive or self::group]"
    "[not(descendant-or-self::*[@template or @requires or @name='requires'])]"
)
_WITHOUT_FENCING = ("quorum", "nothing")


class LimitsReader:
    """Gives each plan its limits, and reads each configuration only once."""

    def __init__(self) -> None:
        """Begin without a configuration."""
        self._document = b""
        self._limits = Limits()
        self._definitions: _Definitions | None = None

    def read(self, document: bytes, records: Iterable[Sequence[Activation]]) -> Limits:
        """Return the limits of a configuration, with its leftovers among the records."""
        if document is not self._document:
            self._document, self._limits = document, read_limits(document)
            self._definitions = _read_definitions(document)
        known = self._definitions
        leftovers = tuple(
            replace(record, parameters=None)
            for of_resource in records
            for record in of_resource
            if record.is_stranded or (known is not None and not known.accounts_for(record))
        )
        return replace(self._limits, leftovers=leftovers)


class _Definitions:
    """The primitives of a configuration, as far as they can be read without evaluating it."""

    def __init__(self, root: Element) -> None:
        self._bundles = tuple(f"{each.get('id')}-" for each in root.iter("bundle"))
        self._primitives = {each.get("id"): _definition_of(each) for each in root.iter("primitive")}

    def accounts_for(self, record: Activation) -> bool:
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
    """Return the limits of a configuration; one copy of everything if it is not a CIB."""
    if not any(mark in document for mark in _MARKS):
        return Limits()
    try:
        root = parse_cib(document)
    except InvalidRequestError:
        return Limits()
    if b"id-ref" not in document:
        # This runs in the daemon's loop, and reading a thousand plain resources takes 50 ms.
        for plain in root.xpath(f"{_PLAIN_RESOURCES} | configuration/constraints"):  # type: ignore[union-attr]  # this XPath selects elements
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
    return Limits(
        default=default,
        by_name={name: each for name, each in by_name.items() if each != default},
        by_prefix={prefix: each for prefix, each in by_prefix.items() if each != default},
    )


def _allowances(
    resource: Primitive | Group, outer: Layers, copies: int | None, promoted: int
) -> Iterable[tuple[str, Allowance]]:
    layers = [resource.meta, *outer]
    if isinstance(resource, Group):
        for member in resource.members:
            yield from _allowances(member, layers, copies, promoted)
    else:
        needs_fencing = _needs_fencing(layers)
        yield resource.id, Allowance(copies=copies, promoted=promoted, needs_fencing=needs_fencing)


def _needs_fencing(layers: Layers) -> bool:
    values = _possible_values(layers, ["requires"])
    return not any(value.lower() in _WITHOUT_FENCING for value in values)


def _highest(layers: Layers, names: list[str], default: int | None) -> int | None:
    """Return the highest count that the option can have. A default of None means no limit."""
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
