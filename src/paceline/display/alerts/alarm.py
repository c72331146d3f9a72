"""When a receiver is told about outages and errors. All that overlap in time are one incident.

    well --critical problem, or a mishap--> troubled --for `quiet_ms`--> told (PROBLEM)
    told --something worse--> told (PROBLEM, at once)
    told --other news--> told (PROBLEM, at most once in AGAIN_MS)
    told --all services up for CALM_MS, an error remains--> told (UPDATE)
    troubled, told --nothing critical or under way for CALM_MS--> well (RESOLVED)

Every node follows this and one sends, so the next sender knows what is still to be resolved. The
node that has sent an alarm sends its end in any case.
"""

from collections.abc import Iterable, Iterator, Sequence

from paceline.display.alerts.troubles import (
    SETTLE_MS,
    Troubles,
    by_service_names,
    critical_of,
    warnings_of,
)
from paceline.display.alerts.wording import (
    LINES_MAX,
    downtime_text,
    link_to,
    message_of,
    problem_lines,
    seconds_text,
    some,
)
from paceline.display.problems import down_since_ms, problem_line
from paceline.model.health.alert_message import AlertMessage
from paceline.model.health.problem import Impact, Kind, Problem, Severity, flattened
from paceline.model.history import joined_spans

CALM_MS = 5_000
"""What fails again within this time belongs to the same incident."""
AGAIN_MS = 60_000
"""The least time between two alarms of one incident, unless it gets worse."""
JOINING_MS = 120_000
"""A node that starts may be without quorum for this long."""
LOOK_MS = 2_000
"""An event is seen by a look at most this much later."""
_GONE = ("node-lost", "node-unclean", "node-fenced", "node-assumed-down")

Span = tuple[int, int]


class _Incident:
    """What has happened since the cluster was last well.

    `began_ms`, `troubled_ms` and `told_ms` are monotonic; dates are by the looks' clock.
    """

    def __init__(self, now_ms: int, date_ms: int, fault_date_ms: int) -> None:
        self._fault_date_ms = fault_date_ms or date_ms
        self.began_ms = self.troubled_ms = self.down_ms = now_ms
        self.seen_date_ms = self.first_date_ms = self.last_date_ms = date_ms
        self.told_ms: int | None = None
        self.told: set[str] = set()
        self.owes_update = False
        self.news: dict[str, int] = {}
        self.story: dict[str, str] = {}
        self.problems: dict[str, Problem] = {}
        self._outages: dict[str, Problem] = {}
        self._spans: dict[str, set[Span]] = {}
        self._open: dict[str, Span] = {}
        self._seen_down: set[str] = set()
        self._is_upper_bound = False

    def measure(self, look: Troubles, critical: Sequence[Problem], now_ms: int) -> None:
        """Note which services are down, and the outages that the history has measured."""
        down = {each.service: each for each in _down(critical)}
        self._seen_down.update(down)
        for name in self._open.keys() - down.keys():
            self._spans.setdefault(name, set()).add(self._open.pop(name))
        for name, impact in down.items():
            began_ms = self._open.get(name, (look.time_ms,))[0]
            self._open[name] = (min(began_ms, impact.since_ms or began_ms), look.time_ms)
            self.down_ms = now_ms
        for each in look.downtimes:
            if each.ended_ms >= self.seen_date_ms - LOOK_MS:
                self._spans.setdefault(each.service, set()).add((each.began_ms, each.ended_ms))
                self._is_upper_bound |= each.is_upper_bound
        if critical:
            self.last_date_ms = look.time_ms
        if not self.problems:
            since = (each.since_ms for each in critical if not each.affected)
            self.first_date_ms = min((self.first_date_ms, *filter(None, since)))
        self.problems |= {each.id: each for each in critical}
        self._outages |= {each.id: each for each in critical if any(_down((each,)))}

    def downtimes_ms(self) -> dict[str, int]:
        """Return for how long each service that is up again was down.

        The history also measures planned stops. Unless something failed, only the services that a
        problem took down belong to the incident.
        """
        return {
            name: sum(ended_ms - began_ms for began_ms, ended_ms in joined_spans(spans))
            for name, spans in self._spans.items()
            if self.story or name in self._seen_down
        }

    def downtime_text(self, service: str = "") -> str:
        """Return the downtime of one of those services, or of all, as a clause."""
        down_ms = {name: ms for name, ms in self.downtimes_ms().items() if service in ("", name)}
        return downtime_text(down_ms, is_upper_bound=self._is_upper_bound)

    def cause_lines(self, look: Troubles) -> list[str]:
        """Return what the history says about the services, or else the first problem."""
        since_ms = self.seen_date_ms - LOOK_MS
        if told := some(each.text for each in look.stories if each.ended_ms >= since_ms):
            return told
        cause = self.find_cause() if self.downtimes_ms() else None
        return [f"Cause: {cause.title}."] if cause else []

    def find_cause(self) -> Problem | None:
        """Return the problem that began the downtime. Later ones describe the recovery."""
        failed = {key.split()[1] for key in self.story}
        suspects = [
            *self._outages.values(),
            *(each for each in self.problems.values() if each.subject.name in failed),
        ]
        return min(suspects, key=lambda each: each.code == "service-down", default=None)

    def link(self, problems: Iterable[Problem]) -> str:
        """Return the page of the first of these problems, and of this incident."""
        return link_to(next((each.id for each in problems), ""), self._fault_date_ms)

    def length_ms(self) -> int:
        """Return the time from the first fault to the end of the last problem or outage."""
        dates = [date_ms for spans in self._spans.values() for span in spans for date_ms in span]
        return max((self.last_date_ms, *dates)) - min((self.first_date_ms, *dates))


def _down(problems: Sequence[Problem]) -> Iterator[Impact]:
    impacts = (impact for each in problems for impact in each.affected)
    return (each for each in impacts if each.is_down)


def _grave_facts(critical: Sequence[Problem], mishaps: Iterable[str]) -> Iterator[str]:
    """Yield what makes an incident worse when it is new."""
    yield from (f"down {each.service}" for each in _down(critical))
    for each in flattened(critical):
        if each.code in _GONE and each.subject.kind is Kind.NODE:
            yield f"gone {each.subject.name}"
        if each.code == "no-quorum":
            yield each.code
        # A dangerous remedy is offered only when the cluster cannot recover by itself.
        if each.severity is not Severity.WARNING and any(one.warning for one in each.remedies):
            yield f"stuck {each.subject.name}"
    for what, name, *_ in map(str.split, mishaps):
        if what != "failed":
            yield f"gone {name}"


class Alarm:
    """What one receiver knows. `now_ms` is by any clock that never goes back."""

    def __init__(self, now_ms: int) -> None:
        """Begin before the first look: mishaps that are on record then are old."""
        self._joining_until_ms = now_ms + JOINING_MS
        self._on_record: frozenset[str] | None = None
        self._incident: _Incident | None = None
        self._owes_end = False
        self._settling_ms: dict[str, int] = {}
        """When each problem was first seen that planned work may explain."""

    @property
    def is_waiting(self) -> bool:
        """Say whether time alone can lead to a message."""
        return self._incident is not None or bool(self._settling_ms)

    def pause(self, now_ms: int) -> None:
        """Note that no daemon answers here: the other nodes report what happens meanwhile."""
        self._joining_until_ms, self._on_record = now_ms + JOINING_MS, None

    def handle(self, look: Troubles, *, quiet_ms: int, now_ms: int) -> AlertMessage | None:
        """Return what this node is to send after this look, if anything."""
        message = self._follow(by_service_names(look), quiet_ms, now_ms)
        if message is None or not (look.is_sender or (message.is_over and self._owes_end)):
            return None
        self._owes_end = not message.is_over
        return message

    def _follow(self, look: Troubles, quiet_ms: int, now_ms: int) -> AlertMessage | None:
        if look.is_quorate:
            self._joining_until_ms = now_ms
        elif look.is_leaving or now_ms < self._joining_until_ms:
            return None
        known, self._on_record = self._on_record, frozenset(look.mishaps)
        new = {k: text for k, text in look.mishaps.items() if known is not None and k not in known}
        self._settling_ms = {x: self._settling_ms.get(x, now_ms) for x in look.settling}
        critical = [
            each
            for each in critical_of(look.problems)
            if self._incident is not None
            or each.id not in self._settling_ms
            or now_ms - self._settling_ms[each.id] >= SETTLE_MS
        ]
        if self._incident is None:
            if not (new or critical):
                return None
            # Without a new mishap, the problem may be much older than this look.
            since_ms = 0 if new else down_since_ms(critical[0]) or critical[0].since_ms
            self._incident = _Incident(now_ms, look.time_ms, since_ms)
        incident = self._incident
        incident.story = dict([*(incident.story | new).items()][-LINES_MAX:])
        incident.measure(look, critical, now_ms)
        if new or critical or look.is_busy:
            incident.troubled_ms = now_ms
            return _raise(incident, look, critical, quiet_ms)
        if now_ms - incident.troubled_ms < CALM_MS:
            return None
        self._incident = None
        return _resolve(incident, look)


def _raise(
    incident: _Incident, look: Troubles, critical: Sequence[Problem], quiet_ms: int
) -> AlertMessage | None:
    """Return an alarm or an update, if one is due."""
    now_ms, is_down = incident.troubled_ms, any(_down(critical))
    grave = set(_grave_facts(critical, incident.story))
    facts = grave | {problem_line(each) for each in critical}
    if is_down and not incident.owes_update:
        facts.add("down again")
    incident.news = {key: incident.news.get(key, now_ms) for key in facts - incident.told}
    lasting = {key for key, since_ms in incident.news.items() if now_ms - since_ms >= quiet_ms}
    if incident.told_ms is None:
        is_due = now_ms - incident.began_ms >= quiet_ms
    else:
        is_due = bool(lasting & grave or (lasting and now_ms - incident.told_ms >= AGAIN_MS))
    is_up_again = incident.owes_update and critical and now_ms - incident.down_ms >= CALM_MS
    if not (is_due or is_up_again):
        return None
    # What healed between two looks has left a warning with its cause.
    names = {key.split()[1] for key in incident.story}
    shown = critical or [x for x in warnings_of(look.problems) if x.subject.name in names]
    lines = [*problem_lines(shown, look.time_ms), *dict.fromkeys(incident.story.values())]
    first = (lines or ["Recovery is still in progress"])[0].removesuffix(".")
    title = f"PROBLEM: {first}"
    if incident.owes_update and not is_down and critical:
        title = f"UPDATE: up again: {incident.downtime_text()}. Not resolved: {first}"
    incident.told_ms, incident.owes_update = now_ms, is_down
    incident.told |= facts - {"down again"}
    return message_of(look, title, lines, link=incident.link(shown), is_over=False)


def _resolve(incident: _Incident, look: Troubles) -> AlertMessage:
    down_ms, remaining = incident.downtimes_ms(), warnings_of(look.problems)
    accepted = [x for x in look.problems if x.acknowledged and x.id in incident.problems]
    told = [each.title for each in incident.problems.values()]
    story = [*dict.fromkeys(incident.story.values())]
    if accepted:
        title = f"ACKNOWLEDGED: {accepted[0].title}"
    elif down_ms:
        title = f"RESOLVED: {incident.downtime_text()}"
    elif told:
        title = f"RESOLVED after {seconds_text(incident.length_ms())}: {told[-1]}"
    else:
        title = f"RESOLVED: {story[0].removesuffix('.')}"
    if remaining:
        count = f"{len(remaining)} warnings remain" if remaining[1:] else "1 warning remains"
        title += f"; {count}"
    lines = [
        *some(f"{incident.downtime_text(name)}." for name in down_ms if len(down_ms) > 1),
        *incident.cause_lines(look),
        *story,
        *(("Not resolved:", *problem_lines(remaining, look.time_ms)) if remaining else ()),
        "For the timeline, run: paceline history",
    ]
    link = incident.link(incident.problems.values())
    return message_of(look, title, lines, link=link, is_over=True)
