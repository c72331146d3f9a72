"""Phase: the constraints, turned from words about names into wishes of resources.

Location constraints become scores at once (those for the promoted role are kept for the
promotion). Colocations are entered with both resources, sets taken apart. Orders become ties
between actions in `ordering`, when there are actions; here is only said what their words mean.
"""

from functools import cache

from paceline.cib.constraint_sets import colocation_links
from paceline.cib.parse.attributes import score_or
from paceline.cib.rule_evaluation import RuleContext, expand_submatches, is_rule_true, pick_values
from paceline.model.configuration import (
    ColocationConstraint,
    LocationConstraint,
    OrderConstraint,
    Rule,
)
from paceline.model.values.booleans import parse_flag
from paceline.model.values.node_name import find_name
from paceline.model.values.patterns import parse_pattern
from paceline.model.values.scores import MINUS_INFINITY, add_scores
from paceline.scheduler.state.location_scores import add_location_score
from paceline.scheduler.state.resources import add_colocation
from paceline.scheduler.state.stateless import find_staying_holder
from paceline.scheduler.work import (
    Colocation,
    Location,
    Node,
    Resource,
    Role,
    Work,
    role_of_word,
)


def start_scores(work: Work) -> None:
    """Give every resource its first scores: each node's own (0 unless the configuration says so).

    In an asymmetric cluster nothing has a score anywhere until a constraint names the node, but the
    connection to a guest node, which nobody names, goes with its container.
    """
    listed = {node.name for node in work.snapshot.configuration.nodes}
    nodes = [node for node in work.nodes if node.bundle is None and not node.is_removed]
    containers = [node for node in work.nodes if node.bundle is not None and node.name in listed]
    for rsc in work.walk():
        if is_inside_bundle(rsc):
            continue
        if not work.options.is_symmetric and not _is_guest_connection(rsc):
            continue
        for node in work.narrowed.get(rsc, nodes):
            if node.name not in rsc.scores:
                rsc.scores[node.name] = node.base_score
                if node.base_score:
                    work.explain_score(rsc, node.name, node.base_score, "node-score", node.name)
        for node in containers:
            if node.name not in rsc.scores and _was_read_before(rsc, node):
                rsc.scores[node.name] = MINUS_INFINITY
                work.explain_score(rsc, node.name, MINUS_INFINITY, "bundle-guest", node.name)


def _is_guest_connection(rsc: Resource) -> bool:
    return rsc.is_remote_connection and rsc.container is not None


def _was_read_before(rsc: Resource, node: Node) -> bool:
    """Say whether a resource comes before the connection that makes the node a bundle's own."""
    connection = node.remote_resource
    return connection is not None and rsc.sort_index < connection.sort_index


def is_inside_bundle(rsc: Resource) -> bool:
    """Say whether it runs inside a bundle's containers, and nowhere else."""
    return rsc.bundle is not None and rsc.clone is not None


def find_resource(work: Work, name: str) -> Resource | None:
    """Return what a constraint means by a name; an anonymous clone's child means the clone."""
    rsc = work.by_id.get(name)
    # The history may still have the name from before the resource was cloned.
    return work.anon_ids.get(name) if rsc is None or rsc.is_removed else rsc


def read_locations(work: Work) -> None:
    """Apply every location constraint."""
    for each in work.snapshot.configuration.constraints:
        if isinstance(each, LocationConstraint):
            _read_location(work, each)


def _read_location(work: Work, constraint: LocationConstraint) -> None:
    for name in constraint.resources:
        rsc = find_resource(work, name)
        if rsc is not None:
            _apply_location(work, constraint, rsc, constraint.role, constraint.score, ())
    for each in constraint.sets:
        for name in each.resources:
            rsc = find_resource(work, name)
            if rsc is not None:
                score = constraint.score if each.score is None else each.score
                _apply_location(work, constraint, rsc, each.role or constraint.role, score, ())
    if constraint.pattern:
        _read_pattern(work, constraint)


def _read_pattern(work: Work, constraint: LocationConstraint) -> None:
    text, is_inverted = constraint.pattern, False
    if text.startswith("!"):
        text, is_inverted = text[1:], True
    try:
        pattern = parse_pattern(text)
    except ValueError:
        work.note(
            "error", "bad-pattern", f"'{text}' in {constraint.id} is not a valid regular expression"
        )
        return
    for rsc in work.resources:
        found = pattern.search(rsc.id)
        if bool(found) == is_inverted:
            continue
        groups: tuple[str, ...] = ()
        if found:
            groups = (found[0], *(each or "" for each in found.groups()))
        _apply_location(work, constraint, rsc, constraint.role, constraint.score, groups)


def _apply_location(
    work: Work,
    constraint: LocationConstraint,
    rsc: Resource,
    role_word: str,
    score: int,
    submatches: tuple[str, ...],
) -> None:
    if not constraint.rules:
        name = find_name(constraint.node, work.node_by_name) if constraint.node else None
        if name is not None:
            _use_scores(work, constraint, constraint.id, rsc, role_word, {name: score})
        return
    for rule in constraint.rules:
        scores = _rule_scores(work, rule, rsc, submatches)
        _use_scores(work, constraint, rule.id, rsc, rule.role or role_word, scores)


def _rule_scores(
    work: Work, rule: Rule, rsc: Resource, submatches: tuple[str, ...]
) -> dict[str, int]:
    scores: dict[str, int] = {}
    for node in work.nodes:
        parameters: dict[str, str] = {}
        if rsc.parameter_sets:
            here = RuleContext(moment=work.moment, node=node.attributes.get, agent=rsc.agent)
            parameters = pick_values(rsc.parameter_sets, here)
        context = RuleContext(
            moment=work.moment,
            node=node.attributes.get,
            parameters=parameters,
            meta=rsc.meta,
            submatches=submatches,
        )
        if not is_rule_true(rule, context):
            continue
        if rule.score_attribute:
            name = expand_submatches(rule.score_attribute, submatches)
            value = node.attributes.get(name)
            if value is None:
                continue
            scores[node.name] = score_or(value, 0)
        else:
            scores[node.name] = rule.score or 0
    return scores


def _use_scores(
    work: Work,
    constraint: LocationConstraint,
    id: str,
    rsc: Resource,
    role_word: str,
    scores: dict[str, int],
) -> None:
    """Keep what a constraint says of a resource; `id` is the constraint's, or its rule's."""
    role = role_of_word(role_word)
    if role is not Role.PROMOTED:
        # An instance must be started before it can be promoted: these hold for every role.
        role = Role.UNKNOWN
    rsc.location_list.append(Location(id, scores, role, constraint.discovery))
    if constraint.discovery in ("never", "exclusive"):
        for each in rsc.walk():
            if is_inside_bundle(each) or (each.bundle is not None and each.is_remote_connection):
                # The connection to a container may run on any node, wherever the container is.
                continue
            for name in scores:
                each.discovery[name] = constraint.discovery
            if constraint.discovery == "exclusive":
                each.exclusive_discovery = True
    if role is Role.UNKNOWN:
        for name, score in scores.items():
            code = "rule" if constraint.rules else "location"
            add_location_score(work, rsc, name, score, code, constraint.id)


# Colocation


def read_colocations(work: Work) -> None:
    """Enter every colocation constraint, sets taken apart, with the resources it names."""
    templates = work.snapshot.configuration.templates
    for each in work.snapshot.configuration.constraints:
        if not isinstance(each, ColocationConstraint):
            continue
        if len(each.sets) == 2 and all(side.id in templates for side in each.sets):
            work.note(
                "error",
                "colocation-of-templates",
                f"Colocation {each.id} is ignored: only one of rsc and with-rsc may be a template",
            )
        elif each.sets:
            _colocation_sets(work, each)
        else:
            _colocate(
                work,
                each,
                each.id,
                each.score,
                each.dependent,
                each.primary,
                each.dependent_role,
                each.primary_role,
            )


def _colocate(
    work: Work,
    constraint: ColocationConstraint,
    id: str,
    score: int,
    dependent_name: str,
    primary_name: str,
    dependent_role: str,
    primary_role: str,
) -> None:
    dependent, primary = find_resource(work, dependent_name), find_resource(work, primary_name)
    if dependent is None or primary is None or dependent is primary or score == 0:
        return
    add_colocation(
        work,
        Colocation(
            id,
            score,
            dependent,
            primary,
            dependent_role=_coloc_role(dependent_role),
            primary_role=_coloc_role(primary_role),
            node_attribute=constraint.node_attribute,
            influence=parse_flag(constraint.influence, True) if constraint.influence else None,
        ),
    )


def _coloc_role(word: str) -> Role:
    """Return the role that limits a colocation."""
    role = role_of_word(word)
    return Role.UNKNOWN if role is Role.STARTED else role


def _colocation_sets(work: Work, constraint: ColocationConstraint) -> None:
    for link in colocation_links(constraint, constraint.sets):
        roles = link.dependent_role, link.primary_role
        for dependent, primary in link.pairs():
            _colocate(work, constraint, link.id, link.score, dependent, primary, *roles)


# Orders


def order_kind(work: Work, constraint: OrderConstraint) -> str:
    """Return mandatory, optional or serialize; without a kind a score of 0 means optional.

    A kind that means nothing is reported, and taken for the default.
    """
    word = constraint.kind.lower()
    if word in ("mandatory", "optional", "serialize"):
        return word
    if word:
        work.note(
            "error",
            "unknown-order-kind",
            f"Order {constraint.id} is treated as Mandatory: kind='{constraint.kind}' is not"
            " valid; use Optional, Mandatory or Serialize",
        )
        return "mandatory"
    if constraint.score:
        return "optional" if score_or(constraint.score, 0) == 0 else "mandatory"
    return "mandatory"


def is_symmetrical(constraint: OrderConstraint, kind: str) -> bool:
    """Say whether the reverse actions are ordered the other way round."""
    return parse_flag(constraint.symmetrical, kind != "serialize") and kind != "serialize"


def apply_exclusive_discovery(work: Work) -> None:
    """Keep resources with exclusive discovery off all nodes that no such constraint names."""
    for rsc in work.walk():
        if not rsc.exclusive_discovery:
            continue
        for name in list(rsc.scores):
            if rsc.discovery.get(name) != "exclusive":
                work.score(rsc, name, MINUS_INFINITY, "exclusive-discovery", rsc.id)


def apply_stickiness(work: Work) -> None:
    """Add stickiness where a managed resource is active on exactly one node.

    Of two holders of a stateless address, the one that has the clients gets it, and at least 1.
    """
    find_holder = cache(find_staying_holder)
    for rsc in work.primitives():
        if not rsc.is_managed:
            continue
        staying = find_holder(rsc.top) if rsc.stateless_address else None
        if staying is not None and staying.name in rsc.scores:
            score = max(1, rsc.stickiness)
            work.score(rsc, staying.name, score, "stickiness", "resource-stickiness")
            continue
        if len(rsc.running_on) != 1 or rsc.stickiness == 0:
            continue
        node = rsc.running_on[0]
        if node.name in rsc.scores or work.options.is_symmetric:
            work.score(rsc, node.name, rsc.stickiness, "stickiness", "resource-stickiness")


__all__ = [
    "add_scores",
    "find_resource",
    "read_colocations",
    "read_locations",
]
