"""Compare what the resources need with what each node has installed and enabled at boot."""

from collections.abc import Iterator, Mapping, Sequence

from msgspec import Struct

from paceline.cib.parse.options import own_value
from paceline.cib.rule_evaluation import Moment, RuleContext, is_rule_true
from paceline.foresight.design.agents import unit_of
from paceline.foresight.design.members import Member, fixed_values, members_of
from paceline.foresight.design.mistake import Mistake
from paceline.foresight.design.relations import Relations
from paceline.model.configuration import Configuration, LocationConstraint, NodeExpression, Rule
from paceline.model.values.booleans import is_false
from paceline.model.values.scores import MINUS_INFINITY


class Needs(Struct, frozen=True, kw_only=True):
    """What to look for on each node.

    A program is an absolute path, a name on the PATH or an agent (`ocf:heartbeat:apache`), or
    several of these separated by `|`, of which one must exist. `units` must not start at boot.
    """

    programs: tuple[str, ...] = ()
    units: tuple[str, ...] = ()


class NodeSoftware(Struct, frozen=True, kw_only=True):
    """A node's answer to `Needs`: the programs that it lacks, and the units that are enabled."""

    missing: frozenset[str] = frozenset()
    enabled: frozenset[str] = frozenset()


def needs_of(configuration: Configuration) -> Needs:
    """Return what the resources of a configuration need, sorted."""
    members = members_of(configuration)
    mounts = _mounts(members)
    return Needs(
        programs=tuple(sorted({name for each in members for name in _programs(each, mounts)})),
        units=tuple(sorted({unit for each in members for unit in _units(each)})),
    )


def _mounts(members: Sequence[Member]) -> tuple[str, ...]:
    """Return the directories that the cluster mounts: what is in them comes and goes."""
    found = (e.parameters.get("directory", "") for e in members if e.ocf_type == "Filesystem")
    return tuple(f"{each.rstrip('/')}/" for each in found if each)


def _programs(member: Member, mounts: tuple[str, ...]) -> Iterator[str]:
    agent = member.primitive.agent
    yield ":".join(filter(None, (agent.agent_class, agent.provider, agent.agent_type)))
    program = member.parameters.get(member.known.program_parameter) or member.known.program
    if member.ocf_type == "pgsqlms" and "bindir" in member.parameters:
        program = f"{member.parameters['bindir']}/pg_ctl"
    if program and not program.startswith(mounts):
        yield program


def _units(member: Member) -> tuple[str, ...]:
    if unit := unit_of(member.primitive.agent):
        return (unit,)
    # Debian's postgresql.service starts only the instances whose start.conf says "auto".
    if any(each.startswith("/usr/lib/postgresql/") for each in member.parameters.values()):
        return ()
    return member.known.units


def find_software_mistakes(
    configuration: Configuration,
    members: Sequence[Member],
    relations: Relations,
    nodes: Mapping[str, NodeSoftware],
) -> Iterator[Mistake]:
    """Yield missing programs and enabled units, on the nodes where their resource may run."""
    if not any(each.missing or each.enabled for each in nodes.values()):
        return
    mounts = _mounts(members)
    for member in members:
        for program in _programs(member, mounts):
            lacking = [name for name in sorted(nodes) if program in nodes[name].missing]
            if lacking := _allowed(lacking, member, configuration, relations):
                yield _program_missing(member, program, lacking)
                break
        for unit in _units(member):
            enabled = [name for name in sorted(nodes) if unit in nodes[name].enabled]
            if enabled := _allowed(enabled, member, configuration, relations):
                yield _unit_enabled(member, unit, enabled)
                break


def _program_missing(member: Member, program: str, nodes: Sequence[str]) -> Mistake:
    name, where = " or ".join(program.split("|")[:2]), ", ".join(nodes)
    return Mistake(
        code="program-missing",
        resources=(member.id,),
        nodes=tuple(nodes),
        title=f"{member.id} needs {name}, which is not installed on {where}",
        consequence=f"{member.id} cannot start there, and so cannot fail over to there.",
        remedy=f"Install {name} on {where}",
    )


def _unit_enabled(member: Member, unit: str, nodes: Sequence[str]) -> Mistake:
    where = ", ".join(nodes)
    return Mistake(
        code="unit-enabled",
        resources=(member.id,),
        nodes=tuple(nodes),
        title=f"{member.id} is also enabled in systemd on {where}, as {unit}",
        consequence="After a reboot, systemd starts it outside the cluster's control, even while "
        "it runs on another node.",
        remedy=f"Disable the unit on {where}",
        commands=(f"systemctl disable {unit}",),
    )


def _allowed(
    nodes: Sequence[str], member: Member, configuration: Configuration, relations: Relations
) -> list[str]:
    """Return those of the nodes from which no location keeps the resource or its company."""
    if not nodes:
        return []
    company = (each for each in relations.company(member) if not each.has_copies)
    names = {name for each in (member, *company) for name in (each.id, each.group, each.top)}
    locations = [
        each
        for each in configuration.constraints
        if isinstance(each, LocationConstraint)
        and not each.role
        and names.intersection(each.resources + tuple(r for s in each.sets for r in s.resources))
    ]
    is_opt_in = is_false(own_value(configuration.options, "symmetric-cluster"))
    attributes = {
        str(each.name): {"#uname": each.name, "#kind": "cluster", **fixed_values(each.attributes)}
        for each in configuration.nodes
    }
    scores = {node: list(_scores(locations, node, attributes)) for node in nodes}
    return [
        node
        for node in nodes
        if MINUS_INFINITY not in scores[node] and (scores[node] or not is_opt_in)
    ]


def _scores(
    locations: Sequence[LocationConstraint], node: str, attributes: Mapping[str, Mapping[str, str]]
) -> Iterator[int]:
    """Yield the lasting scores of a node: rules on time or on transient attributes change."""
    permanent = {name for values in attributes.values() for name in values}
    context = RuleContext(moment=Moment(0), node=attributes.get(node, {}).get)
    for location in locations:
        if location.node == node:
            yield location.score
        for rule in location.rules:
            if _is_lasting(rule, permanent) and is_rule_true(rule, context):
                yield rule.score or 0


def _is_lasting(rule: Rule, permanent: set[str]) -> bool:
    return all(
        _is_lasting(each, permanent)
        if isinstance(each, Rule)
        else isinstance(each, NodeExpression) and each.attribute in permanent
        for each in rule.expressions
    )
