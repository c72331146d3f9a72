"""`service availability`: each service's uptime and outages, from the history of the nodes."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.history import (
    Source,
    missing_nodes,
    read_time_ms,
    sources,
    warn_of_gaps,
)
from paceline.commands.request.incidents import with_quorum
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import cluster_of, view_of_snapshot
from paceline.commands.service.lookup import unknown_service
from paceline.commands.service.show import Shown, read_shown, service_record
from paceline.display.dates import length_text
from paceline.display.history import time_text
from paceline.display.paragraphs import columns
from paceline.display.status.view import primitives, view_of
from paceline.history.availability import DOWN, Period, Recording, Sample, State
from paceline.history.service_availability import (
    Subject,
    availability_of,
    joined_ms,
    needs_of,
    percent_text,
    total_ms,
    uncovered,
)
from paceline.model.errors import InvalidRequestError
from paceline.model.history import Span
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.serving import find_left_running, serving_in
from paceline.model.values.json import Json
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.history import RECORDS_MAX
from paceline.problems.services import services
from paceline.services.checks.results import verdict_of

WINDOW_MS = 30 * 24 * 3600 * 1000
INCIDENT_MS_MAX = 3600 * 1000
"""An incident that is under way when the window begins is looked for from this much earlier."""
STATES = (State.UP, State.UNPLANNED, State.PLANNED, State.NO_DATA)
BASIS = (
    "Availability is the uptime as a share of uptime and unplanned downtime. A service is down "
    "while the cluster runs one of its resources nowhere, and while its end-to-end check fails. "
    "There is no data from before a service existed, or while the cluster was stopped or had no "
    "quorum."
)


def show_availability(request: Request, ports: Ports) -> Outcome:
    """Show all services, or one with its outages."""
    if len(request.arguments) > 1:
        raise UsageError()
    is_json, now_ms, since = wants_json(request), ports.now_ms(), request.value("since")
    since_ms = now_ms - WINDOW_MS if since is None else read_time_ms(since, now_ms)
    window = Span(began_ms=since_ms, ended_ms=now_ms)
    cluster = cluster_of(ports.cib.read(), now_ms)
    view = view_of(cluster, updated_ms=now_ms)
    shown = read_shown(cluster, view, [each.id for each in services(view) if not each.is_removed])
    for name in request.arguments:
        if name not in shown:
            raise unknown_service(request, name)
        shown = {name: shown[name]}
    subjects = {name: _subject(each) for name, each in shown.items()}
    found = availability_of(subjects, list(_recordings(request, ports, window)), window)
    missing = missing_nodes(request)
    if is_json:
        records: list[Json] = [_record(shown[name], found[name]) for name in shown]
        times = {"since_ms": since_ms, "until_ms": now_ms}
        return as_json({**times, "basis": BASIS, "missing_nodes": [*missing], "services": records})
    without = f", without the records of {', '.join(missing)}" * bool(missing)
    lines = [f"From {time_text(since_ms)} until now{without}:", *_table(shown, found)]
    for name in request.arguments:
        none = "No outages in the records that are available." if missing else "No outages."
        lines += ["", *(_outage_lines(found[name], now_ms) or [none])]
    return Outcome(text="\n".join(lines) if shown else "No services.")


def _subject(shown: Shown) -> Subject:
    verdict = verdict_of(shown.results)
    return Subject(
        needs=needs_of(shown.states),
        ids=frozenset(shown.service.resources),
        failing_since_ms=verdict.since_ms if verdict and verdict.is_outage else 0,
    )


def _recordings(request: Request, ports: Ports, window: Span) -> Iterator[Recording]:
    """Yield what this node recorded, then what others recorded while it did not."""
    covered: list[Span] = []
    asked: list[Source] = []
    for source, spans in sources(request, ports):
        asked.append(source)
        if not any(uncovered(each, covered) for each in spans):
            continue
        episodes = source.past.episodes(since_ms=max(0, window.began_ms - INCIDENT_MS_MAX))
        first_ms = episodes[0].began_ms if len(episodes) == RECORDS_MAX else 0
        for span in with_quorum(spans, episodes):
            began_ms = max(joined_ms(span, episodes), window.began_ms, first_ms)
            # What a wrong clock dated in the future would hide all that happened after it.
            ended_ms = min(span.ended_ms, window.ended_ms)
            for gap in uncovered(Span(began_ms=began_ms, ended_ms=ended_ms), covered):
                during = [
                    (source.name_of(each), each)
                    for each in episodes
                    if span.began_ms <= each.causes[0].time_ms <= span.ended_ms
                    and each.began_ms < gap.ended_ms
                    and gap.began_ms <= (each.ended_ms or gap.ended_ms)
                ]
                covered.append(gap)
                yield Recording(gap, during, partial(_find_sample, source))
        if not uncovered(window, covered):
            return
    warn_of_gaps(request, ports, asked, window, covered)


def _find_sample(source: Source, time_ms: int) -> Sample | None:
    try:
        moment = source.past.moment(time_ms)
    except InvalidRequestError:  # It is damaged, or the user may not read it.
        return None
    if moment is None or not moment.status.is_quorate:
        return None
    read = CibSnapshot(document=moment.configuration, version="", status=moment.status)
    found = [e for e in primitives(view_of_snapshot(read, time_ms).resources) if not e.is_removed]
    return Sample(
        serving=serving_in(moment.status),
        enabled={base_name(each.id) for each in found if not each.is_disabled},
        disabled={base_name(each.id) for each in found if each.is_disabled},
        left_running=find_left_running(moment.status),
    )


def _seen_by(shown: Shown) -> str:
    return "cluster and check" if shown.check and not shown.check.fault else "cluster"


def _record(shown: Shown, periods: Sequence[Period]) -> dict[str, Json]:
    return {
        **service_record(shown),
        "seen_by": _seen_by(shown),
        "availability": percent_text(periods) or None,
        "totals_ms": {state.value: total_ms(periods, (state,)) for state in STATES},
        "periods": [each._asdict() for each in periods],
    }


def _table(shown: Mapping[str, Shown], found: Mapping[str, Sequence[Period]]) -> list[str]:
    rows = [("NAME", "AVAILABILITY", "UP", "UNPLANNED", "PLANNED", "NO DATA", "SEEN BY")]
    for name, periods in found.items():
        up, unplanned, planned, no_data = (
            length_text(length_ms) if (length_ms := total_ms(periods, (state,))) else "-"
            for state in STATES
        )
        percent = percent_text(periods) or "-"
        rows.append((name, percent, up, unplanned, planned, no_data, _seen_by(shown[name])))
    return columns(rows)


def _outage_lines(periods: Sequence[Period], now_ms: int) -> list[str]:
    rows = [
        (
            time_text(each.began_ms),
            length_text(each.ended_ms - each.began_ms) + " so far" * (each.ended_ms == now_ms),
            each.state.value,
            each.incident or "-",
        )
        for each in periods
        if each.state in DOWN
    ]
    return columns([("DOWN SINCE", "FOR", "KIND", "INCIDENT"), *rows]) if rows else []


COMMANDS = (
    Command(
        words="service availability",
        handler=show_availability,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="[<name>]",
        options=("since=<time>", JSON),
        help="Show each service's uptime and downtime in the last 30 days, or one's outages.",
        details=f"{BASIS} Resources, groups and clones made by hand count as services too.",
    ),
)
