"""A survey as text, as JSON and as a page; all three say the same."""

from collections.abc import Iterator, Sequence
from html import escape

from paceline.display.dates import length_text
from paceline.display.paragraphs import COMMAND, paragraph
from paceline.foresight.design.mistake import Mistake
from paceline.foresight.standbys import failing_starts
from paceline.foresight.survey.fencing import NO_ANSWER_MS
from paceline.foresight.survey.partition import UNMEASURED_MS
from paceline.foresight.survey.steady import Steady
from paceline.foresight.survey.survey import Case, Finding, Level, Survey
from paceline.foresight.takeover import foresee_takeovers
from paceline.model.values.json import JsonRecord

FORMAT = 1
WIDTH = 100
NAMES_MAX = 5
OTHERS_MAX = 3
"""So many services, and further cases, are named unless all are asked for."""
DESIGN_HEADING = "Design mistakes"
HEADINGS = {
    Level.MISTAKE: "Configuration mistakes",
    Level.LIMIT: "Failures that this cluster is not designed to survive",
    Level.RECOVERED: "Failures that the cluster recovers from automatically",
}
_STYLE = """
:root { color-scheme: light dark }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 56rem; margin: 2rem auto; padding: 0 1rem }
article { border-left: .3rem solid; padding: .1rem 1rem; margin: 1rem 0; background: #8881 }
.mistake { border-color: #d33 } .limit { border-color: #d90 } .recovered { border-color: #393 }
h3 { font-size: 1rem } code { background: #8883; padding: 0 .2em } details { margin-bottom: 1rem }
"""


def survey_text(survey: Survey, *, is_full: bool) -> str:
    """Return the findings under their headings; `is_full`: with every case and every name."""
    lines = [_verdict(survey)]
    if survey.design.mistakes:
        lines += ["", f"{DESIGN_HEADING}:"]
    for mistake in survey.design.mistakes:
        lines.append(_wrap("  * ", f"{mistake.title}."))
        lines += [_wrap(f"    {label:<8}", text) for label, text in _design_reasons(mistake)]
    for level, found in _by_level(survey):
        lines += ["", f"{HEADINGS[level]}:"]
        for each in found:
            lines += _finding_lines(survey, each, is_full=is_full)
    if checked := _checked(survey):
        lines += ["", *(_wrap("", each) for each in checked)]
    lines += ["", "Assumptions:", *(_wrap("  * ", each) for each in _assumptions(survey))]
    return "\n".join(lines)


def survey_record(survey: Survey) -> JsonRecord:
    """Return all of it, for programs."""
    return {
        "format": FORMAT,
        "single_faults": survey.singles,
        "double_faults": survey.doubles,
        "placements": len(survey.placements.found),
        "mistakes": survey.mistakes,
        "assumptions": list(_assumptions(survey)),
        "design": {
            "mistakes": [_mistake_record(each) for each in survey.design.mistakes],
            "checked": list(survey.design.checked),
            "unchecked": list(survey.design.unchecked),
        },
        "findings": [
            {
                "level": each.level.value,
                "title": _case_text(survey, each.cases[0], each.typical_ms),
                "code": str(each.reason.code),
                "why": each.reason.why,
                "change": each.reason.advice,
                "typical_ms": each.typical_ms,
                "cases": [_case_record(survey, case) for case in each.cases],
            }
            for each in survey.findings
        ],
    }


def survey_page(survey: Survey) -> str:
    """Return a page that needs no other file."""
    lines = [
        '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width, initial-scale=1">',
        f"<title>Failure analysis</title>\n<style>{_STYLE}</style>\n</head>\n<body>",
        f"<h1>Failure analysis</h1>\n<p>{_verdict(survey)}</p>",
    ]
    if survey.design.mistakes:
        lines.append(f"<h2>{DESIGN_HEADING}</h2>")
    for mistake in survey.design.mistakes:
        lines += [
            f'<article class="mistake">\n<h3>{escape(mistake.title)}.</h3>',
            *(f"<p><b>{label}</b> {_marked(text)}</p>" for label, text in _design_reasons(mistake)),
            "</article>",
        ]
    for level, found in _by_level(survey):
        lines.append(f"<h2>{HEADINGS[level]}</h2>")
        for each in found:
            cases = _list([_case_text(survey, case, is_full=True) for case in each.cases])
            title = _case_text(survey, each.cases[0], each.typical_ms)
            lines += [
                f'<article class="{level}">\n<h3>{escape(title)}</h3>',
                *(f"<p><b>{label}</b> {_marked(text)}</p>" for label, text in _reasons(each)),
                f"<details><summary>All cases ({len(each.cases)})</summary>{cases}</details>",
                "</article>",
            ]
    lines += [f"<p>{escape(each)}</p>" for each in _checked(survey)]
    lines += ["<h2>Assumptions</h2>", _list(list(_assumptions(survey))), "</body>\n</html>"]
    return "\n".join(lines)


def _by_level(survey: Survey) -> Iterator[tuple[Level, list[Finding]]]:
    for level in Level:
        if found := [each for each in survey.findings if each.level is level]:
            yield level, found


def _verdict(survey: Survey) -> str:
    mistakes = {0: "no configuration mistakes", 1: "1 configuration mistake"}.get(
        survey.mistakes, f"{survey.mistakes} configuration mistakes"
    )
    idle = "" if survey.steady.copies else " No service is running, so none can be lost."
    return (
        f"Simulated {survey.singles} single and {survey.doubles} double failures: {mistakes}.{idle}"
    )


def _finding_lines(survey: Survey, finding: Finding, *, is_full: bool) -> Iterator[str]:
    first, *others = finding.cases
    yield _wrap("  * ", _case_text(survey, first, finding.typical_ms, is_full=is_full))
    for label, text in _reasons(finding):
        yield _wrap(f"    {label:<8}", text)
    if is_full:
        yield from (
            _wrap("    Also:   ", _case_text(survey, each, is_full=True)) for each in others
        )
    elif others:
        told = [_faults_text(each) if each.faults else each.effect.lost[0] for each in others]
        more = f"; {len(told) - OTHERS_MAX} more (--full)" if len(told) > OTHERS_MAX else ""
        yield _wrap("    Also:   ", f"{'; '.join(told[:OTHERS_MAX])}{more}.")


def _reasons(finding: Finding) -> list[tuple[str, str]]:
    both = (("Why:", finding.reason.why), ("Fix:", finding.reason.advice))
    return [(label, text) for label, text in both if text]


def _design_reasons(mistake: Mistake) -> list[tuple[str, str]]:
    commands = ", then ".join(f"`{each}`" for each in mistake.commands)
    fix = f"{mistake.remedy}: {commands}" if commands else f"{mistake.remedy}."
    return [("Why:", mistake.consequence), ("Fix:", fix)]


def _checked(survey: Survey) -> list[str]:
    """Return what the design check has covered, without which "no mistakes" would say too much."""
    both = (("Also checked", survey.design.checked), ("Not checked", survey.design.unchecked))
    return [f"{label}: {'; '.join(parts)}." for label, parts in both if parts]


def _mistake_record(mistake: Mistake) -> JsonRecord:
    return {
        "code": mistake.code,
        "resources": list(mistake.resources),
        "nodes": list(mistake.nodes),
        "title": mistake.title,
        "why": mistake.consequence,
        "change": mistake.remedy,
        "commands": list(mistake.commands),
    }


def _faults_text(case: Case) -> str:
    return " and ".join(fault.text for fault in case.faults)


def _case_text(survey: Survey, case: Case, typical_ms: int = 0, *, is_full: bool = False) -> str:
    def say(names: Sequence[str], one: str, many: str) -> str:
        shown = names if is_full else names[:NAMES_MAX]
        more = f" and {len(names) - len(shown)} more" if len(shown) < len(names) else ""
        return f"{', '.join(shown)}{more} {one if len(names) == 1 else many}"

    effect, parts = case.effect, []
    if not case.faults:
        return f"Even without a failure, {say(effect.lost, 'is', 'are')} down."
    if effect.twice:
        parts.append(f"{say(effect.twice, 'may', 'may')} run on two nodes at once")
    if effect.lost:
        parts.append(f"{say(effect.lost, 'stays', 'stay')} down until an administrator intervenes")
    if case.at_risk:
        parts.append(f"{say(case.at_risk, 'may', 'may')} stay down")
    waiting = [name for name in effect.away_ms if name not in effect.taken_over]
    if waiting and (is_full or not parts):
        names = sorted(waiting, key=lambda name: -effect.away_ms[name])
        usual, worst = length_text(typical_ms), length_text(effect.longest_ms)
        typically = f", typically {usual}" if typical_ms and usual != worst else ""
        parts.append(f"{say(names, 'is', 'are')} down for up to {worst}{typically}")
    if effect.taken_over:
        took = length_text(max(effect.away_ms[name] for name in effect.taken_over))
        parts.append(f"{say(effect.taken_over, 'moves', 'move')} in about {took}, without fencing")
    if case.unfenced and not effect.lost:
        parts.append(f"{', '.join(case.unfenced)} cannot be fenced")
    moves = survey.placements.found[case.placement].moves
    after = f" after {', then '.join(moves)}" if moves else ""
    return f"If {_faults_text(case)}{after}: {'; '.join(parts)}."


def _case_record(survey: Survey, case: Case) -> JsonRecord:
    return {
        "faults": [
            {"kind": f.kind.value, "subject": f.subject, "nodes": list(f.nodes), "text": f.text}
            for f in case.faults
        ],
        "lost": list(case.effect.lost),
        "twice": list(case.effect.twice),
        "away_ms": dict(case.effect.away_ms),
        "taken_over": list(case.effect.taken_over),
        "at_risk": list(case.at_risk),
        "unfenced": list(case.unfenced),
        "after": list(survey.placements.found[case.placement].moves),
    }


def _assumptions(survey: Survey) -> Iterator[str]:
    steady = survey.steady
    if survey.design.mistakes:
        yield "A resource that is started counts as working, despite the design mistakes above."
    if steady.is_assumed:
        yield (
            "The input has no status, so all nodes are assumed to be online and all tickets"
            " granted."
        )
    if not steady.ring.links:
        yield (
            "Corosync has the quorum settings and timers that `cluster setup` chooses for bare"
            " metal, and link failures are not simulated (to change that, use --corosync_conf"
            " FILE)."
        )
    count = len(survey.placements.found)
    if not survey.placements.is_complete and count == 1:
        yield "Failures were simulated only from the present placement of the resources."
    elif not survey.placements.is_complete:
        yield (
            f"Single failures were simulated from {count} placements of the resources. The cluster"
            " can reach more, which were not tried."
        )
    elif count > 1:
        yield (
            f"Single failures were simulated from all {count} placements that the resources reach"
            " through reboots, standby and failovers."
        )
    has_failed = len(steady.failing) > len(failing_starts(steady.standbys))
    if has_failed or any(steady.device_failures.values()):
        yield "Operations and fence devices that have failed, and not worked since, fail again."
    if steady.standbys:
        yield "A service does not start on a node that is not ready for it."
    if not survey.racks:
        yield "No nodes share a rack (`pcs node attribute NODE rack=NAME`, or --racks ATTRIBUTE)."
    if any(copy.is_promoted for copy in steady.copies):
        yield (
            "The promotion scores of PostgreSQL, DRBD and Stateful follow the role. Others do not"
            " change, and an instance without a score can be promoted."
        )
    if steady.options.fencing_enabled:
        yield (
            "Fence devices control the correct machine, and a node that loses the cluster network"
            " can still reach them."
        )
    yield from _of_stateless(steady)
    yield (
        f"A node failure is detected after {length_text(steady.ring.notice_ms)}. Operations take as"
        f" long as they did before on this cluster, or {UNMEASURED_MS // 1000} s if they were never"
        " measured."
    )
    yield (
        '"Up to" counts a whole monitor interval, and the whole timeout of a stop or fence device'
        ' that fails. "Typically" counts half the interval, a quick failure, and'
        f" {NO_ANSWER_MS // 1000} s for a fence device that has lost power."
    )


def _of_stateless(steady: Steady) -> Iterator[str]:
    if steady.stateless:
        yield (
            "The standby for a stateless address reaches the gateway. Two nodes can hold such an"
            " address after a pause or while the clients' network is split, which is not reported."
        )
    for name, outlook in foresee_takeovers(steady.snapshot, steady.ring).items():
        if not outlook.successor:
            yield f"{name} is stateless, but {outlook.text}."


def _wrap(lead: str, text: str) -> str:
    return paragraph(lead, text, WIDTH)


def _marked(text: str) -> str:
    return COMMAND.sub(r"<code>\1</code>", escape(text))


def _list(items: Sequence[str]) -> str:
    return "\n".join(("<ul>", *(f"<li>{_marked(each)}</li>" for each in items), "</ul>"))
