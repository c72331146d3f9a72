"""`constraint location`: which nodes a resource prefers, avoids, or takes by a rule."""

from collections.abc import Iterable, Sequence

from paceline.cib.edit.constraints import (
    LOCATION,
    add_constraint,
    check_given_id,
    find_constraint,
    get_resource_for_constraint,
    iterate_constraints,
)
from paceline.cib.edit.operations import modern_role
from paceline.cib.edit.option_messages import bad_score, bad_value, quoted_sorted
from paceline.cib.edit.remote_nodes import find_node
from paceline.cib.names import clean_id
from paceline.cib.tree import Element, IdPool, remove
from paceline.commands.constraint.listing import list_command, location_config
from paceline.commands.constraint.rule import DISCOVERY, PATTERN_PREFIX, add_with_rule
from paceline.commands.request.arguments import refuse_twice
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.notices import note_bare_score
from paceline.commands.request.steps import NODE_NOT_CHECKED
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.values.scores import parse_score

_ROLES = ("Started", "Promoted", "Unpromoted")


def location(request: Request, ports: Ports) -> Outcome:
    """Add preferences: `constraint location R prefers|avoids NODE[=SCORE]... | rule ...`."""
    match request.arguments:
        case (subject, "prefers" | "avoids" as verb, *words) if words:
            is_wanted = verb == "prefers"
            return _prefer(request, ports, subject, words, is_wanted=is_wanted)
        case (subject, "rule", *words) if words:
            return add_with_rule(request, ports, subject, words)
        case _:
            raise UsageError


def _subject_pair(root: Element, subject: str, *, is_forced: bool) -> tuple[str, str]:
    """Return the attribute that says what a constraint is about, checked."""
    if subject.startswith(PATTERN_PREFIX):
        return ("rsc-pattern", subject.removeprefix(PATTERN_PREFIX))
    _refuse_bad_subject(subject)
    _kind, percent, name = subject.partition("%")
    resource_id = name if percent else subject
    get_resource_for_constraint(root, resource_id, is_forced=is_forced)
    return ("rsc", resource_id)


def _refuse_bad_subject(subject: str) -> None:
    """Raise InvalidRequestError for a `KIND%NAME` of no known kind."""
    kind, percent, _name = subject.partition("%")
    if percent and kind not in ("", "regexp", "resource"):
        raise refusal(
            "value-invalid",
            f"'{kind}' is not an allowed type for '{subject}', use regexp, resource",
        )


def _check_node(request: Request, ports: Ports, root: Element, name: str) -> str:
    """Return the node's name as the cluster writes it, and say where it has no such node.

    On a file nothing is checked, as pcs has it.
    """
    found = find_node(root, name)
    if not ports.cib.is_live:
        request.findings.warn("node-not-checked", NODE_NOT_CHECKED)
    elif found is None:
        report = Report(
            code="node-unknown",
            message=f"Node '{name}' does not seem to be in the cluster",
            is_forceable=True,
        )
        if not request.is_forced:
            raise InvalidRequestError(report)
        request.findings.add(report)
    return found or name


def _check_score(value: str) -> None:
    """Raise InvalidRequestError if the score is none."""
    try:
        parse_score(value)
    except ValueError as error:
        raise InvalidRequestError(bad_score(value)) from error


def _negate(score: str) -> str:
    return score[1:] if score.startswith("-") else f"-{score}"


def _prefer(
    request: Request, ports: Ports, subject: str, words: Sequence[str], *, is_wanted: bool
) -> Outcome:
    _refuse_bad_subject(subject)

    def change(root: Element) -> str:
        wanted: list[tuple[str, str]] = []
        for word in words:
            node, equals, score = word.partition("=")
            score = score if equals else "INFINITY"
            if not node:
                raise UsageError
            if not wanted or ports.cib.is_live:
                node = _check_node(request, ports, root, node)
            _check_score(score)
            wanted.append((node, score if is_wanted else _negate(score)))
        pair = _subject_pair(root, subject, is_forced=request.is_forced)
        _replace_locations(root, pair, wanted)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _drop_preferences(
    root: Element, subject: tuple[str, str], nodes: Iterable[str], role: str = ""
) -> None:
    """Remove the preferences that new ones replace: with a role, only those for that role."""
    (attribute, value), names = subject, {each.lower() for each in nodes}
    for old in list(iterate_constraints(root, (LOCATION,))):
        is_same = old.get(attribute) == value and old.get("node", "").lower() in names
        if is_same and role in ("", modern_role(old.get("role", "Started"))):
            remove(old)


def _replace_locations(
    root: Element, subject: tuple[str, str], scores: Sequence[tuple[str, str]]
) -> None:
    """Add a preference for each node; an earlier one of the same resource for that node goes."""
    attribute, value = subject
    last = {node.lower(): place for place, (node, _) in enumerate(scores)}
    _drop_preferences(root, subject, last)
    ids = IdPool(root)
    for node, score in (scores[place] for place in sorted(last.values())):
        wanted = ids.take(clean_id(f"location-{value}-{node}-{score.removeprefix('+')}"))
        pairs = (("id", wanted), (attribute, value), ("node", node), ("score", score))
        add_constraint(root, LOCATION, pairs)


def add(request: Request, ports: Ports) -> Outcome:
    """Add or replace one with a chosen id: `constraint location add ID R NODE SCORE [...]`."""
    if len(request.arguments) < 4:
        raise UsageError
    wanted_id, subject, node, score, *options = request.arguments
    if "=" not in score:
        note_bare_score(request)
    score = score.removeprefix("score=")
    extra: list[tuple[str, str]] = []
    role = ""
    for word in options:
        name, equals, value = word.partition("=")
        if not equals:
            raise UsageError(f"missing value of '{word}' option")
        if name == "score":
            score = value
        elif name == "resource-discovery":
            extra.append((name, value))
        elif name == "role":
            role = modern_role(value.capitalize())
            if role not in _ROLES:
                raise InvalidRequestError(bad_value(name, value, quoted_sorted(_ROLES)))
        else:
            message = f"bad option '{name}'"
            raise refusal("option-invalid", message, is_forceable=not request.is_forced)

    def change(root: Element) -> str:
        for name, value in extra:
            if name == "resource-discovery" and value not in DISCOVERY:
                allowed = ", ".join(f"'{one}'" for one in DISCOVERY)
                request.findings.error(
                    "value-invalid",
                    f"invalid {name} value '{value}', allowed values are: {allowed}",
                    is_forceable=True,
                )
                request.findings.refuse_if_errors()
        named = _check_node(request, ports, root, node)
        _check_score(score)
        attribute, value = _subject_pair(root, subject, is_forced=request.is_forced)
        old = find_constraint(root, wanted_id)
        if old is not None and old.tag == LOCATION:
            remove(old)
        else:
            check_given_id(root, wanted_id)
        _drop_preferences(root, (attribute, value), [named], role)
        pairs = (("id", wanted_id), (attribute, value), ("node", named), ("score", score), *extra)
        add_constraint(root, LOCATION, (*pairs, ("role", role)))
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def remove_location(request: Request, ports: Ports) -> Outcome:
    """Remove some: `constraint location remove ID...`. All of them, or none."""
    if not request.is_classic:
        request.findings.deprecate(
            "deprecated-command",
            "This command is deprecated and will be removed. Please use "
            f"'{request.program} constraint delete' or '{request.program} constraint remove' "
            "instead.",
        )
    if not request.arguments:
        raise UsageError
    refuse_twice(request.arguments)

    def change(root: Element) -> str:
        found = {one.get("id", ""): one for one in iterate_constraints(root, (LOCATION,))}
        missing = [wanted for wanted in request.arguments if wanted not in found]
        if missing:
            message = f"Unable to find location constraints: {quoted_sorted(missing)}"
            raise refusal("constraint-unknown", message)
        for wanted in dict.fromkeys(request.arguments):
            remove(found[wanted])
        return ""

    edit_cib(request, ports, change)
    return Outcome()


COMMANDS = (
    list_command(
        "constraint location",
        location_config,
        "List location constraints, by resource or by node.",
        arguments="[resources [<resource>...]] | [nodes [<node>...]]",
    ),
    Command(
        words="constraint location",
        handler=location,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<resource> prefers|avoids <node>[=<score>]... | <resource> rule "
        "[id=<rule id>] [constraint-id=<id>] [resource-discovery=<option>] "
        "[role=Promoted|Unpromoted] [score=<score>|score-attribute=<name>] <expression>",
        options=("force",),
        help="Make a resource prefer or avoid nodes, by name or by a rule. The default score is "
        "INFINITY.",
        details="Use regexp%<pattern> as the resource to match several resources by name.",
    ),
    Command(
        words="constraint location add",
        handler=add,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<id> <resource> <node> [score=]<score> [resource-discovery=<option>] "
        "[role=Started|Promoted|Unpromoted]",
        options=("force",),
        help="Add a location constraint with the given id, or replace the constraint that has "
        "this id.",
        details="It also replaces the resource's other constraints for that node; with a role, "
        "only those for the same role.",
    ),
    Command(
        words="constraint location remove",
        handler=remove_location,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<id>...",
        options=("force",),
        help="Remove location constraints.",
        aliases=(Alias(words="constraint location delete"),),
    ),
)
