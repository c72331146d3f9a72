"""What is worth waking somebody for, in the sentences of the page and of `paceline why`."""

from collections.abc import Iterator, Sequence

from msgspec import Struct

from paceline.display.problems import advice_text, problem_line
from paceline.display.status.history import task_text
from paceline.display.status.view import StatusView
from paceline.model.identifiers import base_name
from paceline.model.problem import Problem, Severity, flattened
from paceline.model.status import ClusterStatus, NodeKind

_KEYS = {"interlock-refused": "interlock", "no-progress": "progress"}


class Troubles(Struct, frozen=True, kw_only=True):
    """One look at the cluster. A sentence has a key that stays while its wording changes.

    `broken` is so now. `mishaps` are on record: by them is seen what healed between two looks.
    `remarks` are not as they should be, and can wait for the morning.
    """

    cluster: str = ""
    node: str = ""
    time_ms: int = 0
    is_sender: bool = True
    is_quorate: bool = True
    is_leaving: bool = False
    is_busy: bool = False
    broken: dict[str, str] = {}
    mishaps: dict[str, str] = {}
    remarks: tuple[str, ...] = ()


def troubles_of(view: StatusView, status: ClusterStatus, problems: Sequence[Problem]) -> Troubles:
    """Return the look, with the problems that the finder found."""
    here = view.node(status.local_node)
    broken = {
        f"{_KEYS.get(each.code, each.subject.kind)} {each.subject.name}": _text(each)
        for each in problems
        if each.severity in (Severity.OUTAGE, Severity.ERROR)
    }
    return Troubles(
        cluster=view.cluster_name,
        node=status.local_node,
        time_ms=status.now_ms,
        is_sender=_eldest(status) == status.local_node,
        is_quorate=view.is_quorate,
        is_leaving=here is not None and here.is_shutting_down,
        is_busy=any(each.severity is Severity.BUSY for each in flattened(problems)),
        broken=broken,
        mishaps=dict(_mishaps(view)),
        remarks=tuple(_text(each) for each in problems if each.severity is Severity.WARNING),
    )


def _eldest(status: ClusterStatus) -> str:
    """Return who sends. Not the coordinator: that may be a node just back, which saw nothing."""
    members = (
        (node.online_since_ms, str(node.name))
        for node in status.nodes
        if node.kind is NodeKind.MEMBER and node.is_online and not node.is_silent
    )
    return min(members, default=(0, status.local_node))[1]


def _text(problem: Problem) -> str:
    return f"{problem_line(problem)}. {advice_text(problem)}".strip()


def _mishaps(view: StatusView) -> Iterator[tuple[str, str]]:
    for node in view.lost:
        yield f"lost {node}", f"{node} was lost."
    for one in view.fencing:
        if one.state == "done" and one.action != "on":
            yield f"fenced {one.target} {one.completed_ms}", f"{one.target} was fenced."
    for each in view.failures:
        if not each.is_ignored:
            name, said = base_name(each.resource), each.exit_reason.rstrip(".")
            text = f"The {task_text(each)} of {name} failed on {each.node}{said and ': '}{said}."
            yield f"failed {name} {each.node} {each.call_id} {each.last_rc_change_ms}", text
