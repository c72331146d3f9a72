"""The problems that `why` shows for a resource or a node: those of the overview, in full."""

from collections.abc import Collection, Iterable, Iterator

from paceline.display.problems import problem_line, remedy_text
from paceline.model.health.problem import Kind, Problem, Severity, Subject, flattened

HEADING = "Problem: "


def problems_about(problems: Iterable[Problem], subjects: Collection[Subject]) -> list[Problem]:
    """Return the root causes that concern these things, or keep one of them down."""
    return [
        root
        for root in problems
        if root.severity is not Severity.BUSY
        and (
            any(each.subject in subjects for each in flattened((root,)))
            or any(
                Subject(Kind.RESOURCE, each.service) in subjects
                for each in root.affected
                if each.is_down
            )
        )
    ]


def problem_lines(root: Problem, subjects: Collection[Subject]) -> Iterator[str]:
    """Yield a root cause with its remedies, and then the failures of these things below it."""
    yield HEADING + problem_line(root)
    yield from _details(root)
    for each in flattened(root.consequences):
        if each.subject in subjects and each.evidence:
            yield f"Also: {each.title}"
            yield from _details(each)


def _details(problem: Problem) -> Iterator[str]:
    yield from (f"  {line}" for line in (problem.cause,) if line)
    yield from (f"  | {line}" for line in problem.evidence)
    # "Ask why" is no advice for someone who just did.
    remedies = (each for each in problem.remedies if each.command.split()[1:2] != ["why"])
    yield from (f"  {at}. {remedy_text(each)}" for at, each in enumerate(remedies, start=1))
