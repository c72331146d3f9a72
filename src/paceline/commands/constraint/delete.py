"""`constraint delete`: constraints of any kind, by their ids."""

from paceline.cib.edit.constraints import (
    LOCATION,
    find_constraint,
)
from paceline.cib.edit.option_messages import quoted_sorted
from paceline.cib.tree import Element, find_by_id, remove
from paceline.commands.constraint.rule import take_out_rule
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
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.temporary_change import parse_temporary_id


def remove_constraints(request: Request, ports: Ports) -> Outcome:
    """Remove constraints, or rules of constraints, by id. All of them, or none."""
    if not request.arguments:
        raise UsageError
    refuse_twice(request.arguments)

    def change(root: Element) -> str:
        missing = [wanted for wanted in request.arguments if not _remove(request, root, wanted)]
        for temporary in filter(None, map(parse_temporary_id, missing)):
            message = f"cannot delete a temporary constraint: {temporary.describe()}"
            advice = "  It ends with that command. To end it now, interrupt or kill that process."
            raise refusal("constraint-temporary", message, advice=advice)
        if missing:
            message = f"Unable to find constraints or constraint rules: {quoted_sorted(missing)}"
            raise refusal("constraint-unknown", message)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _remove(request: Request, root: Element, wanted: str) -> bool:
    """Remove a constraint, or a rule with this id; say whether there was one."""
    constraint = find_constraint(root, wanted)
    if constraint is not None:
        remove(constraint)
        return True
    rule = find_by_id(root, wanted)
    owner_of_rule = None if rule is None else rule.getparent()
    if owner_of_rule is None or owner_of_rule.tag != LOCATION:
        return False
    removed = take_out_rule(root, wanted)
    kind, _colon, owner = removed.partition(": ")
    if kind == "Constraint":
        text = f"Removing dependant element:\n  Location constraint: '{owner}'"
        request.findings.inform("removing", text)
    return bool(removed)


COMMANDS = (
    Command(
        words="constraint delete",
        handler=remove_constraints,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<constraint id>...",
        options=("force",),
        help="Remove constraints, or rules of location constraints, by their ids.",
        aliases=(Alias(words="constraint remove"),),
    ),
)
