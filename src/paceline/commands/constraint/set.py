"""`constraint order|colocation|ticket set`: constraints of sets of resources."""

from collections.abc import Sequence
from dataclasses import dataclass

from paceline.cib.edit.constraints import (
    COLOCATION,
    ORDER,
    TICKET,
    add_constraint,
    add_sets,
    has_sets,
    iterate_constraints,
    set_constraint_id,
    sets_of,
)
from paceline.cib.edit.operations import MODERN_ROLES, check_role
from paceline.cib.edit.option_messages import (
    bad_score,
    bad_value,
    check_choice,
    check_option_names,
)
from paceline.cib.names import check_new_id
from paceline.cib.tree import Element
from paceline.commands.constraint.order import ACTIONS, KINDS, refuse_same_group
from paceline.commands.constraint.ticket import (
    LOSS_POLICIES,
    check_member,
    check_ticket_name,
    find_member,
    report_inside,
)
from paceline.commands.request.arguments import parse_pairs, split_repeated
from paceline.commands.request.contract import (
    Command,
    Handler,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.display.configuration.constraints import tell_duplicates
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.values.booleans import SCHEMA_BOOLEANS
from paceline.model.values.scores import parse_score

SET_OPTIONS = ("action", "require-all", "role", "sequential")

Members = tuple[list[str], dict[str, str]]


@dataclass(frozen=True, slots=True)
class _Kind:
    """One kind of constraint of sets."""

    tag: str
    word: str
    options: tuple[str, ...]


_KINDS = (
    _Kind(COLOCATION, "colocation", ("id", "influence", "score")),
    _Kind(ORDER, "order", ("id", "kind", "symmetrical")),
    _Kind(TICKET, "ticket", ("id", "loss-policy", "ticket")),
)


def _handler(kind: _Kind) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        sets, options = _read(request.arguments)

        def change(root: Element) -> str:
            if kind.tag == TICKET:
                _check_ticket(request, root, sets, options)
            else:
                _check_id(root, options)
                _check_options(kind, options)
                _check_sets(request, root, kind, sets)
            request.findings.stop_if_errors()
            _add(request, root, kind, sets, options)
            return ""

        edit_cib(request, ports, change)
        return Outcome()

    return handler


def _read(words: Sequence[str]) -> tuple[list[Members], dict[str, str]]:
    """Return the sets and the options of the constraint. Raises UsageError."""
    before, groups = split_repeated(words, "setoptions")
    if len(groups) > 1:
        raise UsageError
    first, others = split_repeated(before, "set")
    sets = []
    for group in (first, *others):
        members = [word for word in group if "=" not in word]
        if not members:
            raise UsageError
        sets.append((members, parse_pairs([word for word in group if "=" in word])))
    return sets, parse_pairs(groups[0]) if groups else {}


def _check_ticket(
    request: Request, root: Element, sets: Sequence[Members], options: dict[str, str]
) -> None:
    """Report all that is wrong with a ticket constraint, once all its resources are there."""
    findings = request.findings
    found = [find_member(request, root, one) for members, _options in sets for one in members]
    findings.stop_if_errors()
    for resource in found:
        if resource is not None:
            report_inside(request, resource)
    for _members, own in sets:
        _check_set_options(request, own)
    findings.extend(check_ticket_name(options.get("ticket", "")))
    findings.extend(check_option_names(options, ("id", "loss-policy", "ticket")))
    if "id" in options:
        findings.extend(check_new_id(root, options["id"], "constraint id"))
    if "loss-policy" in options:
        findings.extend(check_choice("loss-policy", options["loss-policy"], LOSS_POLICIES))


def _check_id(root: Element, options: dict[str, str]) -> None:
    """Raise InvalidRequestError if the constraint cannot have the id that was given."""
    reports = check_new_id(root, options["id"], "constraint id") if "id" in options else ()
    if reports:
        raise InvalidRequestError(*reports)


def _check_options(kind: _Kind, options: dict[str, str]) -> None:
    """Raise InvalidRequestError for what is wrong with the constraint's options."""
    reports = [*check_option_names(options, kind.options)]
    if reports:
        raise InvalidRequestError(*reports)
    if "symmetrical" in options:
        reports += check_flag("symmetrical", options["symmetrical"])
    if "kind" in options:
        if options["kind"].capitalize() in KINDS:
            options["kind"] = options["kind"].capitalize()
        reports += check_choice("kind", options["kind"], KINDS)
    if "score" in options and kind.tag == COLOCATION:
        try:
            parse_score(options["score"])
        except ValueError:
            reports.append(bad_score(options["score"]))
    if reports:
        raise InvalidRequestError(*reports)


def check_flag(name: str, value: str) -> tuple[Report, ...]:
    """Return a report if the value is neither yes nor no, as the schema spells them."""
    if value in SCHEMA_BOOLEANS:
        return ()
    return (bad_value(name, value, "a boolean value: '0', '1', 'false', 'true'"),)


def _check_sets(request: Request, root: Element, kind: _Kind, sets: Sequence[Members]) -> None:
    for _members, options in sets:
        _check_set_options(request, options)
        request.findings.stop_if_errors()
    for members, _options in sets:
        for member in members:
            check_member(request, root, member)
            request.findings.stop_if_errors()
    if kind.tag == ORDER:
        refuse_same_group(root, [member for members, _options in sets for member in members])


def _check_set_options(request: Request, options: dict[str, str]) -> None:
    """Report what is wrong with the options of one set."""
    request.findings.extend(check_option_names(options, SET_OPTIONS, what="set"))
    if "action" in options:
        request.findings.extend(check_choice("action", options["action"], ACTIONS))
    if "role" in options:
        _check_role(request, options)
    for name in ("require-all", "sequential"):
        if name in options:
            request.findings.extend(check_flag(name, options[name]))


def _check_role(request: Request, options: dict[str, str]) -> None:
    """Check a set's role; an old name becomes today's."""
    role = options["role"]
    request.findings.extend(check_role(role))
    modern = MODERN_ROLES.get(role, role)
    if modern != role and not request.is_classic:
        request.findings.deprecate(
            "role-deprecated",
            f"Value '{role}' of option role is deprecated and should not be used, use '{modern}' "
            "value instead",
        )
    options["role"] = modern


def _add(
    request: Request,
    root: Element,
    kind: _Kind,
    sets: Sequence[Members],
    options: dict[str, str],
) -> None:
    same = [
        one
        for one in iterate_constraints(root, (kind.tag,))
        if has_sets(one)
        and [members for members, _own in sets_of(one)] == [list(members) for members, _own in sets]
        and (kind.tag != TICKET or one.get("ticket") == options.get("ticket"))
    ]
    if same:
        tell_duplicates(request.findings, same)
        request.findings.stop_if_errors()
    wanted = options.get("id") or set_constraint_id(
        root, kind.word, [members for members, _options in sets]
    )
    pairs = dict(options)
    if kind.tag == COLOCATION:
        pairs.setdefault("score", "INFINITY")
    pairs.pop("id", None)
    constraint = add_constraint(root, kind.tag, [*sorted(pairs.items()), ("id", wanted)])
    add_sets(root, constraint, sets)


COMMANDS = tuple(
    Command(
        words=f"constraint {kind.word} set",
        handler=_handler(kind),
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<resource>... [<name>=<value>]... [set <resource>... [<name>=<value>]...]... "
        "[setoptions <name>=<value>...]",
        options=("force",),
        help=f"Add one {kind.word} constraint for sets of resources.",
        details=f"The options of a set are {', '.join(SET_OPTIONS)}. The options of the "
        f"constraint (setoptions) are {', '.join(kind.options)}.",
    )
    for kind in _KINDS
)
