"""What a simulation is made from: a file's CIB, refused in words where it is not valid."""

from msgspec.structs import replace

from paceline.cib.parse.document import snapshot_of_root
from paceline.cib.parse.status import Histories
from paceline.cib.tree import Element, parse_cib
from paceline.cib.validate import validate
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report, Severity
from paceline.model.snapshot import Snapshot

READ_AS_DEFAULT = ("bad-duration",)
"""What would be refused if somebody wrote it today, and has a meaning where it stands in a file."""


def snapshot_of_input(document: bytes, now_ms: int, *, is_now_given: bool = False) -> Snapshot:
    """Return the snapshot of a CIB, with its status.

    An `execution-date` of the CIB comes before `now_ms`, unless somebody asked for that moment.
    Raises InvalidRequestError with all that is wrong: what is not valid has no decision.
    """
    histories = Histories()
    root = parse_cib(document, take_history=histories.take)
    errors = _errors(root)
    if errors:
        raise InvalidRequestError(*(_with_place(each) for each in errors))
    snapshot = snapshot_of_root(root, now_ms, histories)
    if is_now_given:
        return replace(snapshot, status=replace(snapshot.status, now_ms=now_ms))
    return snapshot


def _errors(root: Element) -> list[Report]:
    """Return what leaves no decision. The kinds of orders are for the scheduler to judge."""
    orders = root.findall("configuration/constraints/rsc_order[@kind]")
    kinds = [each.attrib.pop("kind", "") for each in orders]
    reports = validate(root)
    for order, kind in zip(orders, kinds, strict=True):
        order.set("kind", kind)
    return [
        each
        for each in reports
        if each.severity is Severity.ERROR and each.code not in READ_AS_DEFAULT
    ]


def problems_text(problem: InvalidRequestError) -> str:
    """Return all that is wrong with a configuration, one problem a line."""
    return "\n".join(
        ["the configuration is not valid:", *(f"  {r.message}" for r in problem.reports)]
    )


def _with_place(report: Report) -> Report:
    line = dict(report.facts).get("line")
    place = f" (line {line})" if line else ""
    advice = f"; {report.advice}" if report.advice else ""
    return Report(code=report.code, message=f"{report.message}{place}{advice}")
