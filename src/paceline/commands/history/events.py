"""`events`: all that happened, numbered and in order, for programs and for who watches."""

import json
import time

from msgspec import to_builtins

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.history import event_line, events_record
from paceline.model.errors import refusal
from paceline.model.history import HistoryEvent
from paceline.model.rights import Right
from paceline.model.values.numbers import clamped_int
from paceline.ports.history import RECORDS_MAX, HistoryStore

NEWEST = 50
"""Events that are shown where no number is named."""
LOOK_SECONDS = 0.25


def show_events(request: Request, ports: Ports) -> Outcome:
    """Show the events after a number, or the newest; with `--follow` then each that comes."""
    if request.arguments:
        raise UsageError()
    is_json, past = wants_json(request), ports.open_history()
    after = _get_after(request, past)
    if is_json and not request.has("follow"):
        return as_json(events_record(_next_events(request, past, after), after, RECORDS_MAX))
    while True:
        if past.events(after=after, limit=RECORDS_MAX):
            past = ports.open_history()  # Who follows for days has the rights of each day.
            for event in _next_events(request, past, after):
                request.progress(json.dumps(to_builtins(event)) if is_json else event_line(event))
                after = event.number
        elif request.has("follow"):
            time.sleep(LOOK_SECONDS)
        else:
            return Outcome()


def _get_after(request: Request, past: HistoryStore) -> int:
    text, newest = request.value("after"), past.newest_event()
    if text is None:
        first = past.events(after=newest - NEWEST)[:1]
        return first[0].number - 1 if first else newest
    if not (text.isascii() and text.isdecimal()) or len(text) > 18:
        raise UsageError(f"'{text}' is not a valid event number")
    if clamped_int(text) > newest:
        raise refusal(
            "no-such-event",
            f"the latest event on this node is {newest}: number {text} comes from another node, or "
            "from a history that was deleted",
            advice="  to read all events stored on this node:  pcs events --after 0",
        )
    return clamped_int(text)


def _next_events(request: Request, past: HistoryStore, after: int) -> tuple[HistoryEvent, ...]:
    events = past.events(after=after)
    if events and (lost := events[-1].number - after - len(events)):
        request.findings.warn(
            "events-lost", f"{lost} of the events after {after} are no longer stored"
        )
    return events


COMMANDS = (
    Command(
        words="events",
        handler=show_events,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=("after=<number>", "follow", JSON),
        help="Show events in order, each with its number, time, cause and incident.",
        details=f"Shows the last {NEWEST} events, or with --after all events since the one that "
        "you read last. Event numbers are local to this node. JSON output is one object with up "
        f"to {RECORDS_MAX} events or, with --follow, one line for each event.",
    ),
)
