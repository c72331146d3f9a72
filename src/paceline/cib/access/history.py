"""Access control for old versions of the configuration and the status.

A user sees of an old version only what both their roles of today and their roles of that time
allow. A denial that they had at any time since counts too: deleting a resource removes its denial,
and must not reveal the versions from before the denial was made.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from paceline.cib.access.acl import Access, Permission, View, has_all, readable_copy
from paceline.cib.access.acl_paths import depends_on_state, literals_of
from paceline.cib.access.acl_status import (
    StatusView,
    may_in_status,
    readable_status,
    with_attributes,
    with_results,
    with_ticket,
)
from paceline.cib.access.authorize import (
    NOTHING_CONFIGURED,
    UNRESTRICTED,
    Caller,
    parse_if_restricted,
    permissions_for,
)
from paceline.cib.edit.remote_nodes import node_names
from paceline.cib.options.node_attributes import RESOURCE_PREFIXES
from paceline.cib.tree import Element, iterate_ids, parse_cib, serialize
from paceline.model.history import Episode, HistoryEvent, Moment, Step, Timings, Version
from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, TicketStatus

HIDDEN = "hidden"
"""The kind of an event, and the name in a step, that the user may not read."""
AROUND_MS = 1000
"""An event this soon after a change may be about what the change removed."""
_READ_ALL = Permission(access=Access.READ, path="/cib")
_ACLS = re.compile(rb"<acls[\s>].*</acls>", re.DOTALL)
_OPTIONS = re.compile(rb"<crm_config[\s>].*?</crm_config>", re.DOTALL)
_WORD = re.compile(r"[\w.-]+")

Permissions = tuple[Permission, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Hidden:
    """What a user may not learn from the records of one time. It goes by name: they are text."""

    names: frozenset[str] = frozenset()
    is_all: bool = False
    has_changes: bool = False
    """What was changed in the configuration is hidden."""

    def is_in(self, *texts: str) -> bool:
        """Say whether one of the texts mentions something hidden."""
        if self.is_all or not self.names:
            return self.is_all
        text = " ".join(texts)
        words = {word.rstrip(".") for word in _WORD.findall(text)}
        words |= {word.removeprefix(prefix) for word in words for prefix in RESOURCE_PREFIXES}
        return any(
            name in words or (name in text and not _WORD.fullmatch(name)) for name in self.names
        )

    def event(self, event: HistoryEvent) -> HistoryEvent:
        """Return an event as it is shown. A hidden one keeps its number: readers count them."""
        if self.is_in(event.text, event.node, event.resource):
            return HistoryEvent(
                number=event.number,
                time_ms=event.time_ms,
                kind=HIDDEN,
                text="an event that you do not have permission to read",
                episode=event.episode,
            )
        cause = "" if self.is_in(event.cause) else event.cause
        if self.has_changes:
            event = replace(event, changes=(), intents=(), other_changes=())
        return replace(event, cause=cause)

    def episode(self, episode: Episode) -> Episode:
        """Return an episode as it is shown. Hidden steps stay, as others refer to them."""
        causes = tuple(map(self.event, episode.causes))
        return replace(
            episode,
            kind=causes[0].kind if causes and causes[0].kind == HIDDEN else episode.kind,
            causes=causes,
            deeds=tuple(each for each in episode.deeds if not self.is_in(each)),
            outages=tuple(one for one in episode.outages if not self.is_in(one.resource, one.node)),
            client_outages=tuple(
                one for one in episode.client_outages if not self.is_in(one.resource, one.node)
            ),
            steps=tuple(map(self._step, episode.steps)),
            effects=tuple(
                one
                for one in episode.effects
                if not self.is_in(*one.resources, *one.timers, *one.places, *one.troubles)
            ),
            standbys=tuple(
                one
                for one in episode.standbys
                if not self.is_in(one.service, one.resource, one.node)
            ),
            left_running=tuple(each for each in episode.left_running if not self.is_in(each)),
        )

    def _step(self, step: Step) -> Step:
        if self.is_in(step.resource, step.node):
            resource, node = step.resource and HIDDEN, step.node and HIDDEN
            return replace(step, resource=resource, node=node, why="", problem="")
        why = "" if self.is_in(step.why) else step.why
        problem = HIDDEN if step.problem and self.is_in(step.problem) else step.problem
        return replace(step, why=why, problem=problem)


class HistoryRights:
    """One user's rights to the past."""

    def __init__(self, caller: Caller, running: bytes) -> None:
        """Take the roles of today from the running configuration."""
        self._caller, self._running = caller, running
        self._is_exempt = caller.user in UNRESTRICTED
        root = None if self._is_exempt else parse_if_restricted(running)
        self._today = [] if root is None else [permissions_for(root, caller)]
        self._denying: dict[bytes, list[Permissions]] = {}

    def configuration(self, document: bytes, later: Iterable[bytes]) -> bytes | None:
        """Return what is readable of a version, None if nothing; `later` are those since.

        It is the very same text if nothing is left out.
        """
        sets = self._sets(document, later)
        root = parse_cib(document) if sets else None
        views = [] if root is None else [View(root, each) for each in sets]
        if root is None or all(view.may_everywhere(Access.READ) for view in views):
            return document
        shown = readable_copy(root, views)
        return None if shown is None else serialize(shown)

    def moment(self, moment: Moment, later: Iterable[bytes]) -> Moment | None:
        """Return what is readable of a moment, None if nothing of its status is."""
        sets = self._sets(moment.configuration, later)
        if not sets:
            return moment
        root = parse_cib(moment.configuration)
        status = readable_status(root, moment.status, *sets)
        if status is None:
            return None
        shown = readable_copy(root, [View(root, each) for each in sets])
        document = NOTHING_CONFIGURED if shown is None else serialize(shown)
        return Moment(configuration=document, status=status)

    def hidden_at(
        self, times_ms: Collection[int], events: Sequence[HistoryEvent], versions: Iterable[Version]
    ) -> dict[int, Hidden]:
        """Return what is hidden in the records of each of these times.

        `versions` come newest first, and are read only as far as needed. While ACLs are off,
        every member of haclient is an administrator, and nothing is hidden.
        """
        if not self._today or not times_ms:
            return dict.fromkeys(times_ms, Hidden())
        steps = self._going_back(versions, events)
        began_ms, hidden = next(steps)
        older = next(steps, None)
        found: dict[int, Hidden] = {}
        for time_ms in sorted(times_ms, reverse=True):
            while began_ms > time_ms and older is not None:
                (began_ms, hidden), older = older, next(steps, None)
            found[time_ms] = hidden
            if older is not None and time_ms - began_ms < AROUND_MS:
                has_changes = hidden.has_changes or older[1].has_changes
                found[time_ms] = Hidden(
                    names=older[1].names, is_all=hidden.is_all, has_changes=has_changes
                )
        return found

    def hidden_today(self) -> Hidden:
        """Return the names that are denied now: for summaries, which belong to no one time."""
        if not any(map(_has_denial, self._today)):
            return Hidden()
        return Hidden(names=_hidden_by(parse_cib(self._running), self._today, ()).names)

    def timings(self, timings: Timings) -> Timings:
        """Return the measured times of what is configured and readable today."""
        if not self._today or not timings.of_resources:
            return timings
        root, hidden = parse_cib(self._running), self.hidden_today()
        known = {*node_names(root), *(name for name, _ in iterate_ids(root))} - hidden.names
        return Timings(
            of_resources={name: of for name, of in timings.of_resources.items() if name in known},
            # The times of an agent include those of its hidden resources.
            of_agents={} if hidden.names else timings.of_agents,
        )

    def _going_back(
        self, versions: Iterable[Version], events: Sequence[HistoryEvent]
    ) -> Iterator[tuple[int, Hidden]]:
        """Yield when each version began and what is hidden in its time; names only accumulate."""
        since: dict[Permissions, None] = {}
        names: frozenset[str] = frozenset()
        plain: dict[tuple[bytes, bytes], Hidden] = {}
        for version in _or_else(versions, Version(time_ms=0, document=self._running)):
            document = version.document
            since.update(dict.fromkeys(self._denials_in(document)))
            key = _section(_ACLS, document), _section(_OPTIONS, document)
            if since or _has_denial(self._today[0]) or key not in plain:
                sets = [*self._today, *self._then(document), *since]
                plain[key] = _hidden_by(parse_cib(document), sets, events)
            hidden = plain[key]
            names |= hidden.names
            yield (
                version.time_ms,
                Hidden(names=names, is_all=hidden.is_all, has_changes=hidden.has_changes),
            )

    def _then(self, document: bytes) -> list[Permissions]:
        root = None if self._is_exempt else parse_if_restricted(document)
        return [] if root is None else [permissions_for(root, self._caller)]

    def _sets(self, document: bytes, later: Iterable[bytes]) -> list[Permissions]:
        """Return the sets of permissions that all must allow what is shown of a version."""
        sets = [*self._today, *self._then(document)]
        if sets:
            sets += [one for each in later for one in self._denials_in(each)]
            sets += self._denials_in(document)
        return list(dict.fromkeys(sets))

    def _denials_in(self, document: bytes) -> list[Permissions]:
        """Return permissions that allow all but what a version denies the user, if it does."""
        section = _section(_ACLS, document)
        if section not in self._denying:
            own = permissions_for(parse_cib(document), self._caller) if b"deny" in section else ()
            valid = tuple(each for each in own if not each.problem)
            self._denying[section] = [(_READ_ALL, *valid)] if _has_denial(valid) else []
        return self._denying[section]


def _or_else(versions: Iterable[Version], only: Version) -> Iterator[Version]:
    rest = iter(versions)
    yield next(rest, only)
    yield from rest


def _section(pattern: re.Pattern[bytes], document: bytes) -> bytes:
    """Return the text of a section: most versions have the same, and need not be parsed."""
    found = pattern.search(document)
    return b"" if found is None else found[0]


def _has_denial(permissions: Permissions) -> bool:
    return any(each.access is Access.DENY for each in permissions)


def _hidden_by(
    root: Element, sets: Sequence[Permissions], events: Sequence[HistoryEvent]
) -> Hidden:
    """Return what these sets of permissions hide of the records made under a configuration."""
    denials = [each for one in sets for each in one if each.access is Access.DENY]
    has_changes = not all(has_all(root, each, Access.READ) for each in sets)
    is_all = any(depends_on_state(each.path) for each in denials) or not all(
        may_in_status(root, each, Access.READ) for each in sets
    )
    names: set[str] = set()
    if denials:
        quoted = {name for each in denials for name in literals_of(each.path) if not each.reference}
        names = StatusView(root, _specimen(root, events, quoted), *sets).hidden_names()
    return Hidden(names=frozenset(names), is_all=is_all, has_changes=has_changes)


def _specimen(
    root: Element, events: Sequence[HistoryEvent], quoted: Collection[str]
) -> ClusterStatus:
    """Return a status that has every resource, attribute and ticket that a record may mention."""
    status = ClusterStatus(now_ms=0, is_quorate=True)
    resources = {each.get("id", "") for each in root.iterfind("configuration/resources//primitive")}
    resources.update(each.resource for each in events if each.resource)
    attributes = {each.text.partition(" of ")[0] for each in events if each.kind == "attribute"}
    nodes = {*node_names(root), *(each.node for each in events if each.node)}
    for node in map(NodeName, sorted(nodes)):
        status = with_results(status, node, sorted(resources), "monitor")
        status = with_attributes(status, node, dict.fromkeys((*attributes, *quoted), ""))
    tickets = {each.get("ticket", "") for each in root.iterfind("configuration/*/rsc_ticket")}
    for event in (each for each in events if each.kind.startswith("ticket-")):
        tickets.add(event.text.removeprefix("ticket ").rpartition(" was ")[0])
    for name in sorted(tickets):
        status = with_ticket(status, name, TicketStatus(ticket=name))
    return status
