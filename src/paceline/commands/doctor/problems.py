"""The doctor's section on the running cluster: the finder's problems and the design check. Pure."""

from collections.abc import Iterator, Sequence

from paceline.commands.doctor.checks import Check, State
from paceline.display.dates import iso_text
from paceline.display.problems import problem_line, remedy_text
from paceline.model.health.problem import Problem, Severity, flattened
from paceline.problems.known import Known


def cluster_checks(known: Known, problems: Sequence[Problem]) -> Iterator[Check]:
    """Yield a check for each root cause, and one that says what the design check covered."""
    for each in problems:
        line = f"{problem_line(each, known.now_ms)} [{each.id}]"
        if one := each.acknowledged:
            detail = f"{line}; by {one.user} until {iso_text(one.until_ms)}: {one.note}"
            yield Check(what="acknowledged", state=State.NOTE, detail=detail)
            continue
        remedies = next((one.remedies for one in flattened((each,)) if one.remedies), ())
        yield Check(
            what="problem",
            state=State.BROKEN if each.severity is Severity.OUTAGE else State.WARNING,
            detail=line,
            cause=tuple(filter(None, (each.cause, *each.evidence))),
            fix=tuple(map(remedy_text, remedies)),
        )
    if not problems:
        yield Check(what="problem", detail="none")
    design = known.design
    count = len(design.mistakes)
    found = f"{count} mistake(s), included above" if count else "no mistake"
    skipped = (f"Not checked: {'; '.join(design.unchecked)}.",) if design.unchecked else ()
    if design.checked:
        yield Check(
            what="design",
            state=State.NOTE if count else State.OK,
            detail=found,
            cause=(f"Checked: {'; '.join(design.checked)}.", *skipped),
        )
