"""Find the root cause of a resource that no node can run, from the scheduler's scores."""

from collections.abc import Iterable, Sequence
from shlex import join

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.edit.constraints import BY_HAND
from paceline.display.overview.situation import Part
from paceline.display.problems import names_text
from paceline.display.reasons.causes import cause_text, leaving_text
from paceline.display.reasons.scores import contribution_text
from paceline.display.status.view import find_resources, places, primitives
from paceline.model.configuration import ColocationConstraint, Constraint, LocationConstraint
from paceline.model.explanation import NodeVerdict, ScoreReason
from paceline.model.health.problem import Problem, Remedy, Severity, problem_id, resource
from paceline.model.identifiers import base_name
from paceline.model.state import ResourceState
from paceline.model.values.scores import MINUS_INFINITY
from paceline.problems.databases import find_causes_of_outage
from paceline.problems.known import Known
from paceline.problems.nodes import ids_of
from paceline.problems.rules import explain_rule

_FAILURES = ("failures", "hard-failure", "not-configured", "probe-failed", "stop-failed")
_LOCATIONS = ("location", "rule")
_NO_OBSTACLE = ("", "banned", "not-allowed", "outside")
"""The verdicts on a node that is itself able to run resources."""


class Blame(Struct, frozen=True, kw_only=True):
    """Why a resource does not serve. `caused_by` names other problems; `causes` are new ones."""

    title: str
    cause: str = ""
    remedies: tuple[Remedy, ...] = ()
    caused_by: tuple[str, ...] = ()
    causes: tuple[Problem, ...] = ()


def blame_for_no_node(known: Known, part: Part) -> Blame:
    """Return the most likely root cause: a dependency, a failure, a ban, a node, a constraint."""
    verdicts = part.reasons.verdicts
    bans = {each.node: _bans(each) for each in verdicts}
    every = [reason for reasons in bans.values() for reason in reasons]
    found = Blame(title=f"no node can run {part.name}", cause=_by_node(verdicts))
    if any(each.code in _FAILURES for each in every):
        cleanup = Remedy(text="Clean up", command=join(("pcs", part.area, "cleanup", part.name)))
        return replace(found, remedies=(cleanup,), caused_by=_failures(known, part.top, part.name))
    for reason in every:
        primary = reason.source.rpartition(" ")[2]
        if reason.code == "colocation" and reason.score < 0 and _is_unplaced(known, primary):
            return waits_for(known, part, primary)
    constraints = {each.id: each for each in known.snapshot.configuration.constraints}
    named = [constraints.get(each.source.partition(" ")[0]) for each in every]
    for one in named:
        if isinstance(one, LocationConstraint) and one.id.startswith(BY_HAND):
            ids = tuple(problem_id("leftover-constraint", each) for each in one.resources)
            return replace(found, caused_by=ids)
    unavailable = [
        each.node
        for each in verdicts
        if (each.refusal not in _NO_OBSTACLE or any(x.code == "health" for x in bans[each.node]))
        and not any(reason.code in _LOCATIONS for reason in bans[each.node])
    ]
    is_tied = any(isinstance(one, ColocationConstraint) and one.score > 0 for one in named)
    usable = [bans[each.node] for each in verdicts if each.refusal in _NO_OBSTACLE]
    if unavailable and not (is_tied and usable):
        return replace(found, caused_by=tuple(i for name in unavailable for i in ids_of(name)))
    if not every and any(each.refusal == "not-allowed" for each in verdicts):
        return _not_allowed(known, part, found)
    inherited = _failures(known, part.top, "") if part.top is not part.state else ()
    return replace(_conflict(known, part, usable, found), caused_by=inherited if not usable else ())


def _not_allowed(known: Known, part: Part, found: Blame) -> Blame:
    """In an opt-in cluster a resource needs a constraint. If none has one, blame the property."""
    constraints = known.snapshot.configuration.constraints
    everywhere = Remedy(
        text="Let resources run on any node", command="pcs property set symmetric-cluster=true"
    )
    locations = [each for each in constraints if isinstance(each, LocationConstraint)]
    if not any(each.node and each.score >= 0 for each in locations):
        opt_in = Problem(
            code="opt-in-cluster",
            severity=Severity.WARNING,
            title="symmetric-cluster is false, and no location constraint allows a node",
            remedies=(everywhere,),
        )
        return replace(found, causes=(opt_in,))
    nodes = (f"{each.node}=0" for each in part.reasons.verdicts if each.refusal == "not-allowed")
    allow = join(("pcs", "constraint", "location", part.top.id, "prefers", *nodes))
    title = f"symmetric-cluster is false, and no location constraint allows {part.top.id} anywhere"
    return Blame(title=title, remedies=(Remedy(text="Allow it", command=allow), everywhere))


def _bans(verdict: NodeVerdict) -> list[ScoreReason]:
    """Return what makes the score negative, apart from the state of the node."""
    own = [each for each in verdict.reasons if each.code != "node-unusable"]
    hard = [each for each in own if each.score <= MINUS_INFINITY]
    return hard or [each for each in own if each.score < 0 and verdict.score < 0]


def _by_node(verdicts: Iterable[NodeVerdict]) -> str:
    """Return a sentence for each reason, with the nodes to which it applies."""
    nodes: dict[str, list[str]] = {}
    for each in verdicts:
        if each.refusal in ("", "banned") and (bans := _bans(each)):
            texts = (_ban_text(reason) for reason in bans)
            why = " and ".join(dict.fromkeys(texts))
        else:
            why = f"the node {leaving_text(each.refusal or 'banned')}"
        nodes.setdefault(why, []).append(each.node)
    return " ".join(f"Not on {names_text(names)}: {why}." for why, names in nodes.items())


def _ban_text(reason: ScoreReason) -> str:
    return "it failed there" if reason.code in _FAILURES else contribution_text(reason)


def _failures(known: Known, top: ResourceState, first: str) -> tuple[str, ...]:
    names = (first, *(base_name(each.id) for each in primitives((top,))))
    failed = (name for name in names if name in known.view.failures_by_name)
    return tuple(problem_id("resource-failed", name) for name in dict.fromkeys(failed))


def _parts_of(known: Known, name: str) -> list[Part]:
    ids = {each.id for each in primitives(find_resources(known.view.resources, name))}
    parts = known.situation.parts if known.situation else ()
    return [each for each in parts if each.state.id in ids]


def _is_unplaced(known: Known, name: str) -> bool:
    """Say whether a resource, a member of it, or its promoted role will run nowhere."""
    parts = _parts_of(known, name)
    if not parts or not parts[0].top.is_promotable:
        placed = {each.name for each in parts if each.reasons.node_next}
        return any(each.name not in placed for each in parts)
    return not any(each.reasons.role_next == "Promoted" for each in parts)


def waits_for(known: Known, part: Part, other: str) -> Blame:
    """Return the blame for a resource that depends on one that does not run."""
    parts = _parts_of(known, other)
    found = Blame(title=f"{part.name} needs {base_name(other)}, which is not running")
    for each in parts:
        for cause in each.reasons.causes:
            if cause.code == "target-role":
                return replace(found, causes=(_disabled(each, dict(cause.facts).get("by", "")),))
            if cause.code == "demotion-interrupted":
                where = dict(cause.facts)["node"]
                return Blame(
                    title=f"{part.name} needs {each.name}, whose demotion on {where} was"
                    " interrupted and cannot be finished while it is unmanaged",
                    caused_by=(
                        problem_id("unmanaged", each.name),
                        "maintenance-mode",
                        *ids_of(where),
                    ),
                )
    ids = (
        problem_id(code, name)
        for each in parts[:1]
        for code, name in (
            ("resource-stopped", each.name),
            ("service-down", each.top.id),
            ("no-ticket", each.top.id),
            ("resource-failed", each.name),
        )
        if not (code == "service-down" and each.top is part.top)
    )
    return replace(found, caused_by=tuple(ids))


def _disabled(part: Part, holder: str) -> Problem:
    name = holder if holder == part.top.id else part.name
    return Problem(
        code="dependency-disabled",
        severity=Severity.WARNING,
        subject=resource(name),
        title=f"{name} is disabled, and other resources need it",
        remedies=(Remedy(text="Enable it", command=join(("pcs", part.area, "enable", name))),),
        caused_by=(problem_id("temporary-change", name),),
    )


def _conflict(
    known: Known, part: Part, usable: Sequence[Sequence[ScoreReason]], found: Blame
) -> Blame:
    """Blame the newest constraint that alone keeps the resource off some node."""
    sole: set[str] = set()
    involved: set[str] = set()
    for bans in usable:
        ids = {each.source.partition(" ")[0] for each in bans}
        involved |= ids
        sole |= ids if len(ids) == 1 else set()
    newest_first = known.snapshot.configuration.constraints[::-1]
    culprits = [each for each in newest_first if each.id in (sole or involved)]
    if not culprits:
        room = [cause_text(each) for each in part.reasons.causes if each.code == "no-room"]
        if room:
            own = join(("pcs", "resource", "utilization", part.name))
            remedies = (
                Remedy(text=f"Correct what it needs: {own} NAME=VALUE"),
                Remedy(text="Or raise a capacity: pcs node utilization NODE NAME=VALUE"),
                Remedy(text="Or disable a less important resource"),
            )
            title = f"no node has enough capacity for {part.name}"
            return replace(found, title=title, cause=room[0], remedies=remedies)
        return found
    deletions = tuple(
        Remedy(
            text="Delete one of the constraints" if each is culprits[0] else "Or delete this one",
            command=join(("pcs", "constraint", "delete", each.id)),
        )
        for each in culprits[:3]
    )
    colocation = next((each for each in culprits if isinstance(each, ColocationConstraint)), None)
    if colocation is None and (by_rule := _banned_by_rule(known, part, culprits)):
        return by_rule
    if colocation is None:
        title = f"location constraints ban {part.name} from every available node"
    else:
        title = f"colocation {colocation.id} cannot hold, so no node can run {part.name}"
    return replace(found, title=title, remedies=deletions)


def _banned_by_rule(known: Known, part: Part, culprits: Sequence[Constraint]) -> Blame | None:
    """A rule usually does what it was made for: the cause is the attribute that it tests."""
    for each in culprits:
        if not isinstance(each, LocationConstraint):
            continue
        nodes = [
            verdict.node
            for verdict in part.reasons.verdicts
            if verdict.refusal in _NO_OBSTACLE
            and {reason.source.partition(" ")[0] for reason in _bans(verdict)} == {each.id}
        ]
        if (finding := explain_rule(known, part.name, each, nodes)) is None:
            continue
        if finding.needs and _is_unplaced(known, finding.needs):
            return waits_for(known, part, finding.needs)
        text = "Or delete the rule" if finding.remedies else "Delete the rule, and make it again"
        delete = Remedy(text=text, command=join(("pcs", "constraint", "delete", each.id)))
        return Blame(title=finding.title, remedies=(*finding.remedies, delete))
    return None


def blame_for_no_promotion(known: Known, top: ResourceState, parts: Sequence[Part]) -> Blame:
    """Return why a promotable clone runs, and has no promoted instance."""
    running = [each for each in parts if places(each.state)]
    causes = [cause for each in running for cause in each.reasons.causes]
    told = dict.fromkeys(cause_text(each) for each in causes if each.code != "fail-count")
    ids: list[str] = []
    for facts in (dict(each.facts) for each in causes):
        if facts.get("source", "").startswith(BY_HAND):
            ids.append(problem_id("leftover-constraint", top.id))
    ids += find_causes_of_outage(known, top.id)
    ids += _failures(known, top, "")
    ids += (problem_id("unmanaged", each.name) for each in running)
    if any(each.code.startswith("cannot") for each in causes):
        blocking = ("node-lost", "node-unclean", "recorded-active")
        ids += (one for each in known.view.nodes for one in ids_of(each.name, blocking))
    return Blame(
        title=f"{top.id} has no promoted instance",
        cause=" ".join(list(told)[:3]),
        caused_by=(*ids, "maintenance-mode"),
    )
