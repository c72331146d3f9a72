"""A survey as a table: a row for each single failure, with its outcome for each service."""

from collections.abc import Iterator

from paceline.display.dates import length_text
from paceline.display.paragraphs import columns
from paceline.foresight.survey.faults import HIDDEN, FaultKind
from paceline.foresight.survey.survey import Case, Survey
from paceline.model.values.json import Json, JsonRecord


def table_record(survey: Survey) -> JsonRecord:
    """Return the services and the rows, worst first. A row names only the services it affects."""
    findings = {case.faults: each for each in survey.findings for case in _present(each.cases)}
    rows: list[Json] = []
    for case in _worst_first(survey):
        (fault,), finding = case.faults, findings.get(case.faults)
        rows.append(
            {
                "kind": fault.kind.value,
                "fault": fault.text,
                "why": _why(survey, case),
                "change": finding.reason.advice if finding else "",
                "cells": {
                    name: {"outcome": outcome, "text": text} for name, outcome, text in _cells(case)
                },
            }
        )
    return {"services": _services(survey), "rows": rows}


def _services(survey: Survey) -> list[str]:
    """Return first those that may not come back, then those with the longest downtime."""
    harm = dict.fromkeys(sorted(map(survey.steady.service_of, survey.steady.copies)), (False, 0))
    for case in survey.single_cases:
        for name, outcome, _ in _cells(case):
            found = (outcome != "down", case.effect.away_ms.get(name, 0))
            harm[name] = max(found, harm.get(name, found))
    return sorted(harm, key=harm.__getitem__, reverse=True)


def table_text(survey: Survey) -> str:
    """Return a line for each failure and each service that it affects."""
    rows = [("FAILURE", "SERVICE", "OUTCOME")]
    for case in _worst_first(survey):
        cells = [(name, text) for name, _, text in _cells(case)] or [("-", _harmless(case))]
        rows += [(case.faults[0].text * (at == 0), *cell) for at, cell in enumerate(cells)]
    return "\n".join(columns(rows))


def _why(survey: Survey, case: Case) -> str:
    """The survey gives no reason for an ordinary recovery."""
    if case.reason is None:
        return _harmless(case)
    fault, steady = case.faults[0], survey.steady
    if case.reason.why:
        return case.reason.why
    if fault.kind is FaultKind.SERVICE:
        return (
            "Its next monitor finds the failure. It does not start on that node again, so it moves"
            " together with the resources that depend on it."
        )
    taken = case.effect.taken_over
    first = f"A standby takes over {', '.join(taken)} without fencing." if taken else ""
    if taken and len(taken) == len(case.effect.away_ms):
        return first
    fencing = " Then the lost node is fenced." * steady.options.fencing_enabled
    return (
        f"The loss is detected after {length_text(steady.ring.notice_ms)}.{fencing} Then the"
        f" {'other ' * bool(taken)}services start on other nodes. {first}"
    ).rstrip()


def _harmless(case: Case) -> str:
    is_hidden = case.faults[0].kind in HIDDEN
    return "matters only together with another failure" if is_hidden else "no downtime"


def _present(cases: tuple[Case, ...]) -> Iterator[Case]:
    return (case for case in cases if not case.placement)


def _worst_first(survey: Survey) -> list[Case]:
    def harm(case: Case) -> tuple[int, ...]:
        effect = case.effect
        return len(effect.twice), len(effect.lost), len(case.at_risk), len(effect.away_ms)

    return sorted(survey.single_cases, key=harm, reverse=True)


def _cells(case: Case) -> list[tuple[str, str, str]]:
    """Return (service, outcome, text), with the worst outcome of each service."""
    effect = case.effect
    found = {name: ("down", f"down up to {length_text(ms)}") for name, ms in effect.away_ms.items()}
    found |= dict.fromkeys(case.at_risk, ("at-risk", "may stay down"))
    found |= dict.fromkeys(effect.lost, ("lost", "stays down"))
    found |= dict.fromkeys(effect.twice, ("twice", "may run twice"))
    return [(name, *cell) for name, cell in sorted(found.items())]
