"""A survey as a table: a row for each single failure, with its outcome for each service."""

from collections.abc import Iterator
from functools import partial

from paceline.display.dates import length_text
from paceline.display.paragraphs import columns
from paceline.foresight.survey.faults import HIDDEN, FaultKind
from paceline.foresight.survey.survey import Case, Survey
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.values.json import Json, JsonRecord
from paceline.services.records import read_services


def table_record(survey: Survey) -> JsonRecord:
    """Return the services and the rows, worst first. A row names only the services it affects."""
    findings = {case.faults: each for each in survey.findings for case in _present(each.cases)}
    rows: list[Json] = []
    columns_of = _columns(survey)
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
                "columns": {
                    columns_of[name]: {"outcome": outcome, "text": text}
                    for name, outcome, text in sorted(_cells(case), key=partial(_harm, case))
                },
            }
        )
    parts: dict[str, list[Json]] = {}
    for name, column in columns_of.items():
        parts.setdefault(column, []).append(name)
    shown: list[Json] = [{"name": name, "parts": own} for name, own in parts.items()]
    return {"services": [*columns_of], "columns": shown, "rows": rows}


def _columns(survey: Survey) -> dict[str, str]:
    """Return each part's column: that of its service from `service add`, or one of its own."""
    configuration = survey.steady.snapshot.configuration
    resources = {str(each.id): each for each in with_inner(configuration.resources)}
    owners: dict[str, str] = {
        part.id: service.name
        for service in read_services(configuration).values()
        for part in primitives_in(resources[x] for x in service.resources if x in resources)
    }
    return {x: owners.get(base_name(x.partition(" ")[0]), x) for x in _services(survey)}


def _harm(case: Case, cell: tuple[str, str, str]) -> tuple[int, int]:
    """A column shows the worst of its parts."""
    name, outcome, _ = cell
    return ("down", "at-risk", "lost", "twice").index(outcome), case.effect.away_ms.get(name, 0)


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
