"""The past as commands ask for it: times and episodes as people name them, and who has them.

A node keeps what it saw. For the times in which it was away, other members are asked.
"""

import re
from collections.abc import Iterator, Sequence
from datetime import datetime, time, timedelta
from typing import NamedTuple

from paceline.commands.request.contract import Ports, Request, UsageError
from paceline.display.history import ROUTINE_TASKS, time_text
from paceline.history.service_availability import uncovered
from paceline.model.corosync.corosync_conf import read_names
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.history import FENCE, SILENCE_MS_MAX, Episode, Moment, Span, Step
from paceline.model.identifiers import base_name
from paceline.model.reports import Report, Severity
from paceline.model.status import ClusterStatus, NodeKind
from paceline.model.values.durations import parse_duration_ms, without_fraction
from paceline.model.values.numbers import clamped_int
from paceline.ports.history import Episodes

AT = "at=<time>|<incident>"
"""The option of a command that can answer for the past."""
OTHERS_MAX = 3
"""Members that are asked, one after the other."""
_UNASKED = "history-unasked"
_NAME = re.compile(r"(?:(?P<node>[^/]+)/)?(?P<number>\d{1,15})(?:\.(?P<decision>\d{1,6}))?")
_TIME_OF_DAY = re.compile(r"(?P<yesterday>yesterday )?(?P<hour>\d\d?)(?P<rest>:\d\d.*)")


class Source(NamedTuple):
    """What a node keeps; `node` is empty for this one."""

    node: str
    past: Episodes

    def name_of(self, episode: Episode) -> str:
        """Return what people type for one of its episodes."""
        return f"{self.node}/{episode.number}" if self.node else str(episode.number)


def read_time_ms(text: str, now_ms: int) -> int:
    """Return a moment that is past; a time of day alone is the last such. Raises UsageError."""
    try:
        at_ms = _parse_time_ms(text.strip(), now_ms)
    except (ValueError, OverflowError) as problem:
        raise UsageError(
            f"'{text}' is not a valid time, use a value such as 03:12, 'yesterday 23:50:10', "
            "'2026-01-31 03:12:05.250', '10m ago' or @1769829125"
        ) from problem
    if at_ms > now_ms:
        raise UsageError(f"'{text}' is in the future: it is {time_text(now_ms)} now")
    return max(0, at_ms)


def _parse_time_ms(text: str, now_ms: int) -> int:
    if text.startswith("@"):
        return round(float(text[1:]) * 1000)
    if text.endswith(" ago"):
        return now_ms - parse_duration_ms(without_fraction(text.removesuffix(" ago")))
    if found := _TIME_OF_DAY.fullmatch(text):
        of_day = time.fromisoformat(found["hour"].zfill(2) + found["rest"])
        moment = datetime.combine(datetime.fromtimestamp(now_ms // 1000, of_day.tzinfo), of_day)
        if found["yesterday"] or moment.timestamp() * 1000 > now_ms:
            moment -= timedelta(days=1)
    else:
        moment = datetime.fromisoformat(text)
    return round(moment.timestamp() * 1000)


def get_episode(ports: Ports, name: str) -> tuple[Source, Episode]:
    """Return the episode `12`, or `worker2/12`. Raises UsageError, InvalidRequestError."""
    found = _NAME.fullmatch(name)
    if found is None:
        raise UsageError(
            f"'{name}' is not a valid incident number, use a value such as 12 or node2/12"
        )
    node = found["node"] or ""
    source = Source(node, ports.open_past_of(node) if node else ports.open_history())
    episode = source.past.episode(clamped_int(found["number"]))
    if episode is None:
        message = f"incident {found['number']} is not in the history of {node or 'this node'}"
        raise refusal("no-such-episode", message, advice="  to list the incidents:  pcs history")
    return source, episode


def is_episode_name(text: str) -> bool:
    """Say whether a value of `--at` names an episode, and not a time."""
    return _NAME.fullmatch(text) is not None


def find_named_episode(ports: Ports, text: str) -> tuple[Source, Episode] | None:
    """Return the episode that a value of `--at` names; None if it is a time."""
    return get_episode(ports, text) if is_episode_name(text) else None


def get_moment(request: Request, ports: Ports, text: str, *, about: str = "") -> Moment:
    """Return a time's moment, or the input of a decision, and say whose it is.

    `12.2` is the second decision of episode 12, `12` its first one that did something; or, if
    `about` is a node or a resource, the first that fenced, started or stopped that.
    Raises UsageError, InvalidRequestError.
    """
    if not ports.cib.is_live:
        raise UsageError("Cannot use '-f' together with '--at': a file has no history")
    if found := _NAME.fullmatch(text):
        moment = _get_input(ports, text, found["decision"], about)
    else:
        moment = _get_moment_at(request, ports, read_time_ms(text, ports.now_ms()))
    when = time_text(moment.status.now_ms, has_ms=True)
    request.findings.inform("as-of", f"As seen by {moment.status.local_node} at {when}:")
    return moment


def _get_input(ports: Ports, name: str, place: str | None, about: str) -> Moment:
    source, episode = get_episode(ports, name)
    decisions = episode.decisions
    if place is None:
        chosen = [step for step in decisions if step.actions] or list(decisions)
        if first := next((each for each in episode.steps if _acts_on(each, about)), None):
            chosen = [step for step in chosen if step.number < first.number][-1:] or chosen
    else:
        chosen = [step for at, step in enumerate(decisions, start=1) if at == clamped_int(place)]
    moment = source.past.decided_on(chosen[0].moment) if chosen else None
    if moment is None:
        advice = f"  to list its decisions:  pcs history show {source.name_of(episode)} --full"
        raise refusal(
            "not-kept", f"the history has no scheduler input for decision {name}", advice=advice
        )
    return moment


def _acts_on(step: Step, name: str) -> bool:
    if step.task == FENCE:
        return step.node == name
    return bool(name) and base_name(step.resource) == name and step.task not in ROUTINE_TASKS


def _get_moment_at(request: Request, ports: Ports, at_ms: int) -> Moment:
    """Ask who was there, or else who was last known to be, shortly before."""
    nearest: list[tuple[int, Source]] = []
    for source, spans in sources(request, ports):
        ends = [span.ended_ms for span in spans if span.began_ms <= at_ms]
        nearest += [(max(0, at_ms - max(ends)), source)] if ends else []
        if is_within(at_ms, spans):
            break
    if nearest:
        unseen_ms, source = min(nearest, key=lambda each: each[0])
        moment = source.past.moment(at_ms) if unseen_ms <= SILENCE_MS_MAX else None
        if moment is not None and unseen_ms:
            last = time_text(at_ms - unseen_ms, has_ms=True)
            text = (
                f"{moment.status.local_node} may have been down by then: its last record is from "
                f"{last}"
            )
            request.findings.warn("maybe-down", text)
        if moment is not None:
            return moment
    kept = sorted(ports.open_history().spans(), key=lambda span: abs(span.began_ms - at_ms))[:1]
    advice = [
        (f"  the nearest recorded period is {time_text(one.began_ms)} to {time_text(one.ended_ms)}")
        for one in kept
    ]
    raise refusal(
        "not-kept", f"the history has no record of {time_text(at_ms)}", advice="".join(advice)
    )


def is_within(time_ms: int, spans: Sequence[Span]) -> bool:
    """Say whether a time is in one of the spans."""
    return any(span.began_ms <= time_ms <= span.ended_ms for span in spans)


def sources(request: Request, ports: Ports) -> Iterator[tuple[Source, tuple[Span, ...]]]:
    """Yield this node, then other members as they answer, each with the times that it has."""
    own = Source("", ports.open_history())
    try:
        status = ports.cib.read().status
    except UnreachableError:
        status = None
    yield own, _spans(own, status, ports.now_ms())
    if status is not None:
        members = [each for each in status.nodes if each.kind is NodeKind.MEMBER and each.is_online]
        members.sort(key=lambda each: each.online_since_ms)
        others = [str(each.name) for each in members if each.name != status.local_node]
    else:
        others = configured_others(ports)
    for node in others[:OTHERS_MAX]:
        source = Source(node, ports.open_past_of(node))
        try:
            spans = _spans(source, status, ports.now_ms())
        except InvalidRequestError as problem:
            text = f"events that only {node} recorded are missing: {problem.reports[0].message}"
            _warn(request, node, text)
        else:
            yield source, spans


def warn_of_gaps(
    request: Request, ports: Ports, asked: Sequence[Source], window: Span, seen: Sequence[Span]
) -> None:
    """Warn of each member that was not `asked`, if those have not `seen` all of the window."""
    gaps, others = uncovered(window, seen), configured_others(ports)
    if not gaps or len(asked) > len(others):
        return
    first = min(seen, key=lambda each: each.began_ms, default=None)
    if first and not any(_had_resources(x, first.began_ms) for x in asked):
        gaps = [each for each in gaps if each.began_ms >= first.began_ms]
    if not gaps:
        return
    last = gaps[-1]
    when = f"from {time_text(last.began_ms)} to {time_text(last.ended_ms)}"
    when = when if last.began_ms else f"before {time_text(last.ended_ms)}"
    when += ", and of earlier times" * bool(gaps[1:])
    for node in (x for x in others if all(x != each.node for each in asked)):
        text = f"the records of {node} are missing, so outages may be too: there is no other record"
        _warn(request, node, f"{text} of the time {when}")


def _had_resources(source: Source, at_ms: int) -> bool:
    """Before the first resource, there was nothing to record."""
    try:
        moment = source.past.moment(at_ms)
    except InvalidRequestError:
        return True
    return moment is not None and b"<primitive" in moment.configuration


def _warn(request: Request, node: str, text: str) -> None:
    if node not in missing_nodes(request):
        facts = (("node", node),)
        report = Report(code=_UNASKED, message=text, severity=Severity.WARNING, facts=facts)
        request.findings.keep(report)


def missing_nodes(request: Request) -> list[str]:
    """Return the members whose records the command has needed so far, and could not read."""
    return [dict(x.facts)["node"] for x in request.findings.reports if x.code == _UNASKED]


def _spans(source: Source, status: ClusterStatus | None, now_ms: int) -> tuple[Span, ...]:
    """A daemon writes when something changes: the span of one that runs reaches until now.

    One that has just begun has none yet.
    """
    spans = source.past.spans()
    if status is None or not spans:
        return spans
    name, last = source.node or status.local_node, spans[-1]
    begun_ms = [node.online_since_ms for node in status.nodes if node.name == name]
    if max([now_ms - SILENCE_MS_MAX, *begun_ms]) <= last.ended_ms < now_ms:
        return (*spans[:-1], Span(began_ms=last.began_ms, ended_ms=now_ms))
    return spans


def configured_others(ports: Ports) -> list[str]:
    """Return the other nodes in corosync.conf; none if that cannot be read."""
    try:
        _, names = read_names(ports.files.read(ports.corosync_conf_path))
    except (OSError, ValueError):
        return []
    peers = ports.open_peers()
    return [name for name in names if not peers.is_local(name)]
