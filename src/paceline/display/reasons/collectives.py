"""`why` of a group or a clone: what its parts have in common is said once."""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.display.problems import names_text
from paceline.display.reasons.explanation import GROUP_TIE, answer_text, detail_lines, verdict_lines
from paceline.model.explanation import Explanation
from paceline.model.identifiers import base_name

_IN_GROUP = ("follows", "cannot-after", "cannot-with")


def group_text(group: str, members: Sequence[Explanation], node: str | None) -> list[str]:
    """Return where a group's members are and why; the first member decides on the node."""
    lines = _answers(group, members)
    told: dict[str, list[str]] = {}
    for each in members:
        for line in detail_lines(_without_group_order(each, members), each.resource):
            told.setdefault(line, []).append(each.resource)
    for line, names in told.items():
        lines.append(line if len(names) == len(members) else f"{names_text(names)}: {line}")
    first = members[0]
    lines += verdict_lines(first, node)
    left_out = next((each for each in members if not each.node_next), first)
    is_open = left_out is not first and [each.code for each in left_out.causes] == ["no-node"]
    if first.node_next and is_open and node in (None, first.node_next):
        head, *rest = verdict_lines(left_out, first.node_next) or [""]
        lines += (f"{left_out.resource}: {head}", *rest) if head else ()
    return lines


def _answers(group: str, members: Sequence[Explanation]) -> list[str]:
    alike: dict[str, list[str]] = {}
    for each in members:
        alike.setdefault(answer_text(each, ""), []).append(each.resource)
    if len(alike) == 1:
        ((answer, names),) = alike.items()
        return [f"Group {group} ({names_text(names)}){answer}"]
    return [
        f"{first}{answer}" + f" The same goes for {names_text(rest)}." * bool(rest)
        for answer, (first, *rest) in alike.items()
    ]


def _without_group_order(member: Explanation, members: Sequence[Explanation]) -> Explanation:
    """That members follow one another is what a group is for, so it is not repeated for each."""
    names = {each.resource for each in members}
    causes = tuple(
        each
        for each in member.causes
        if not (each.code in _IN_GROUP and dict(each.facts).get("other") in names)
        and not (
            member is not members[0] and dict(each.facts).get("source", "").startswith(GROUP_TIE)
        )
    )
    return replace(member, causes=causes)


def without_siblings_nodes(instance: Explanation, every: Sequence[Explanation]) -> Explanation:
    """Leave out the nodes that other instances of the clone have taken."""
    name = base_name(instance.resource)
    taken = {each.node_next for each in every if base_name(each.resource) == name}
    taken -= {instance.node_next, *instance.nodes_now}
    return replace(instance, verdicts=tuple(v for v in instance.verdicts if v.node not in taken))
