"""`constraint colocation`: what runs where something else runs, or just not there."""

from collections.abc import Sequence
from itertools import takewhile

from paceline.cib.edit.constraints import (
    COLOCATION,
    add_constraint,
    check_given_id,
    get_resource_for_constraint,
    iterate_constraints,
)
from paceline.cib.edit.operations import CURRENT_ROLES, MODERN_ROLES, ROLES, modern_role
from paceline.cib.edit.option_messages import bad_score, quoted
from paceline.cib.names import clean_id
from paceline.cib.tree import Element, remove, unique_id
from paceline.commands.constraint.listing import list_command, section_of
from paceline.commands.request.arguments import parse_pairs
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
from paceline.commands.request.notices import deprecate, note_bare_score
from paceline.display.configuration.constraints_classic import colocation_text
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.values.scores import parse_score

OPTIONS = ("id", "influence", "node-attribute", "rsc-role", "score", "with-rsc-role")


def add(request: Request, ports: Ports) -> Outcome:
    """Add one: `constraint colocation add [ROLE] R with [ROLE] R [SCORE] [OPTION=VALUE]...`."""
    words = list(request.arguments)
    if "with" not in words[1:]:
        words = _with_keyword(request, words)
    middle = words.index("with", 1)
    left = words[:middle]
    if len(left) > 2:
        raise UsageError
    role, resource_id = ("", left[0]) if len(left) == 1 else (left[0], left[1])
    with_role, with_id, score, options = _read_right(request, words[middle + 1 :])
    role, with_role = _modern_role(request, role), _modern_role(request, with_role)
    if role or with_role:
        role, with_role = role or "Started", with_role or "Started"
    role = _checked_role(options.pop("rsc-role", "")) or role
    with_role = _checked_role(options.pop("with-rsc-role", "")) or with_role
    # As pcs names it: scripts remove constraints by id.
    name = clean_id(f"colocation-{resource_id}-{with_id}-{score}")
    score = options.pop("score", score)

    def change(root: Element) -> str:
        for one in (resource_id, with_id):
            get_resource_for_constraint(root, one, is_forced=request.is_forced)
        if "id" in options:
            check_given_id(root, options["id"])
        _refuse_duplicates(request, root, (resource_id, role), (with_id, with_role))
        _check(score, options)
        wanted = options.get("id") or unique_id(root, name)
        pairs = [("rsc", resource_id), ("with-rsc", with_id), ("score", score)]
        pairs += [("rsc-role", role), ("with-rsc-role", with_role)]
        pairs += [(name, value) for name, value in options.items() if name != "id"]
        add_constraint(root, COLOCATION, [*pairs, ("id", wanted)])
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _with_keyword(request: Request, words: Sequence[str]) -> list[str]:
    """Return pcs 0.9's `R R [SCORE] [OPTION=VALUE]...` in today's form. Raises UsageError."""
    plain = list(takewhile(lambda word: "=" not in word, words))
    if len(plain) != 2 and not (len(plain) == 3 and _is_score(plain[2])):
        raise UsageError
    if len(words) == 2 and not request.is_classic:
        raise UsageError  # As in pcs: two names alone may be a role and a resource.
    deprecate(
        request,
        "colocation-without-with",
        f"Leaving out 'with' is deprecated, use '{plain[0]} with {plain[1]}' instead",
    )
    return [words[0], "with", *words[1:]]


def _read_right(request: Request, words: Sequence[str]) -> tuple[str, str, str, dict[str, str]]:
    """Return role, resource, score and options after `with`. Raises UsageError."""
    plain: list[str] = []
    rest = list(words)
    while rest and "=" not in rest[0]:
        plain.append(rest.pop(0))
    options = parse_pairs(rest)
    match plain:
        case [resource_id]:
            return "", resource_id, "INFINITY", options
        case [first, second] if _is_score(second):
            note_bare_score(request)
            return "", first, second, options
        case [role, resource_id]:
            return role, resource_id, "INFINITY", options
        case [role, resource_id, score]:
            note_bare_score(request)
            return role, resource_id, score, options
        case _:
            raise UsageError


def _is_score(text: str) -> bool:
    try:
        parse_score(text)
    except ValueError:
        return False
    return True


def _checked_role(role: str) -> str:
    """Return today's name of the role. Raises InvalidRequestError."""
    if role and role.capitalize() not in ROLES:
        raise refusal(
            "role-invalid",
            f"invalid role value '{role}', allowed values are: {quoted(CURRENT_ROLES)}",
        )
    return modern_role(role.capitalize())


def _modern_role(request: Request, role: str) -> str:
    """Do the same, and say if the name is an old one."""
    name = role.capitalize()
    if name in MODERN_ROLES and not request.is_classic:
        request.findings.deprecate(
            "role-deprecated",
            f"Role value '{role}' is deprecated and should not be used, use "
            f"'{MODERN_ROLES[name]}' instead",
        )
    return _checked_role(role)


def _check(score: str, options: dict[str, str]) -> None:
    if not _is_score(score):
        raise InvalidRequestError(bad_score(score))
    for name in options:
        if name not in OPTIONS:
            raise refusal(
                "option-invalid",
                f"invalid option '{name}', allowed options are: {quoted(OPTIONS)}",
            )


def _refuse_duplicates(
    request: Request, root: Element, source: tuple[str, str], target: tuple[str, str]
) -> None:
    """Raise where the same roles of the same resources (id, role) are colocated already."""
    if request.is_forced:
        return
    same = [
        f"  {colocation_text(one, shows_ids=True)}"
        for one in iterate_constraints(root, (COLOCATION,))
        if (one.get("rsc"), _role_of(one, "rsc-role")) == (source[0], source[1] or "Started")
        and (one.get("with-rsc"), _role_of(one, "with-rsc-role"))
        == (target[0], target[1] or "Started")
    ]
    if same:
        message = "\n".join(("duplicate constraint already exists", *same))
        raise refusal("constraint-duplicate", message, is_forceable=True)


def _role_of(constraint: Element, name: str) -> str:
    return modern_role(constraint.get(name) or "Started")


def remove_colocation(request: Request, ports: Ports) -> Outcome:
    """Remove those between two resources: `constraint colocation remove R WITH`."""
    if len(request.arguments) < 2:
        raise UsageError
    source, target = request.arguments[:2]

    def change(root: Element) -> str:
        found = [
            (one, (one.get("rsc"), one.get("with-rsc")))
            for one in iterate_constraints(root, (COLOCATION,))
        ]
        same = [one for one, names in found if names == (source, target)]
        turned = [one for one, names in found if names == (target, source) and source != target]
        if turned and not request.is_classic:
            request.findings.deprecate(
                "colocation-turned",
                "Removing colocation constraint with interchanged source resource id and target "
                "resource id. This behavior is deprecated and will be removed.",
            )
        same += turned
        if not same:
            raise refusal(
                "constraint-unknown",
                f"Unable to find colocation constraint with source resource '{source}' and target "
                f"resource '{target}'",
            )
        for one in same:
            remove(one)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


COMMANDS = (
    list_command("constraint colocation", section_of(COLOCATION), "List colocation constraints."),
    Command(
        words="constraint colocation add",
        handler=add,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[<role>] <resource> with [<role>] <resource> [score=<score>] [id=<id>]",
        options=("force",),
        help="Run a resource on the same node as another resource. A negative score keeps them "
        "apart.",
    ),
    Command(
        words="constraint colocation delete",
        handler=remove_colocation,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<resource> <with resource>",
        help="Remove the colocation constraints between two resources.",
        aliases=(Alias(words="constraint colocation remove"),),
    ),
)
