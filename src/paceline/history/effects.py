"""Follow the services that `service add` has made: where each one serves, and what troubled it.

A trouble is worded when it happens, because the results and decisions that explain it are soon
replaced. Causes that concern a whole node, and commands, are not repeated here: they are events.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from paceline.history.causes import problem_of
from paceline.history.databases import CommitWait
from paceline.history.intents.comparison import Configured, ConfiguredService, services_in
from paceline.model.history import STOPPED_OUTSIDE, Outage, ServiceEffect, StandbyChange
from paceline.model.identifiers import NodeName, base_name
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import COMMAND_CHECK, parse_target
from paceline.model.service.decision import TROUBLES, Condition, find_decision
from paceline.model.service.observation import Outcome
from paceline.model.service.services import part_noun
from paceline.model.serving import Service
from paceline.model.status import ClusterStatus, HistoryEntry
from paceline.model.values.booleans import is_true
from paceline.services.checks.results import verdict_of
from paceline.services.failover.marks import FAILED_MARKS, Mark, marks_of

TROUBLES_MAX, PLACES_MAX = 5, 20
"""A service that keeps failing is described by how that began, and by where it was last."""
_MONITORS = ("monitor", "asyncmon")
_NO_LINK = "lost its network on {} (the link is down)"
_CUT_OFF = "lost its network on {} (other hosts were unreachable from there)"
_COMMAND_FAILS = "failed its check command on {}"
_BY_MARK: dict[str, str] = {
    Mark.NO_CARRIER: _NO_LINK,
    Mark.CUT_OFF: _CUT_OFF,
    Mark.CHECK_FAILS: _COMMAND_FAILS,
}
_BY_CONDITION = {
    Condition.NO_CARRIER: _NO_LINK,
    Condition.CUT_OFF: _CUT_OFF,
    Condition.NO_ROUTE: "lost its network on {} (the default route is gone)",
    Condition.BLOCKED: "stopped answering on {} (connections did not reach the server)",
}
"""These say more than the failed check, which sees only that no answer comes."""
_BY_CONDITION_ALONE = {
    Condition.COMMAND_FAILS: _COMMAND_FAILS,
    Condition.REFUSING: "stopped answering on {} (connections were refused)",
    Condition.ERRORS: "answered with errors on {}",
    Condition.CRASHED: "crashed or hung on {}",
}


class _Parts(NamedTuple):
    """A configured service. It serves on a node that offers all of `needed`."""

    blank: ServiceEffect
    needed: tuple[Service, ...]
    is_in_maintenance: bool


def _parts_of(service: ConfiguredService) -> _Parts:
    timers, parts = service.timers, service.parts
    promoted = {
        member
        for facts in parts.values()
        if is_true(facts.get("meta promotable"))
        for member in facts.get("members", "").split()
    }
    names = tuple(name for name in parts if name not in timers)
    return _Parts(
        ServiceEffect(service=service.record.name, resources=names, timers=tuple(timers)),
        tuple(Service(name, name in promoted) for name in names if "type" in parts[name]),
        is_true(parts[service.main.name].get("meta maintenance")),
    )


class Effects:
    """Updates the effects of an episode, which its caller keeps by the service's name."""

    def __init__(self) -> None:
        """Know no service yet."""
        self._services: dict[str, _Parts] = {}
        self._owners: dict[str, str] = {}
        self._places: dict[str, str] = {}
        """Where each service served until this moment."""
        self._has_served: set[str] = set()
        self._apart_ms: dict[str, int] = {}
        """When services went down whose parts all kept running, but not on one node."""
        self._conditions: dict[str, tuple[str, Condition]] = {}
        """The node and the trouble of each service's last decision, if it had a trouble."""

    def configure(self, version: Configured) -> None:
        """Take in another configuration."""
        self._services = {name: _parts_of(each) for name, each in services_in(version).items()}
        self._owners = {x: name for name, e in self._services.items() for x in e.blank.resources}
        self._has_served &= self._services.keys()

    def note(
        self, effects: dict[str, ServiceEffect], resource: str, status: ClusterStatus
    ) -> ServiceEffect | None:
        """Something has happened to a resource. Return the effect on its service, if it has one."""
        name = self._owners.get(base_name(resource))
        if name is None or name in effects:
            return effects.get(name or "")
        effect = self._services[name].blank
        if node := self._places.get(name, ""):
            effect = replace(effect, was_up=True, is_up=True, places=(node,))
            if trouble := self._find_trouble(effect, node, status):
                effect = _with_trouble(effect, trouble)
        effects[name] = effect
        return effect

    def note_start(
        self, effects: dict[str, ServiceEffect], resource: str, status: ClusterStatus
    ) -> None:
        """A resource was started or promoted. On a standby, that does not affect its service."""
        if self._owners.get(base_name(resource)) not in self._places:
            self.note(effects, resource, status)

    def note_left_running(
        self, effects: dict[str, ServiceEffect], resource: str, node: str, status: ClusterStatus
    ) -> None:
        """A node has left a resource running. Probes will find the service's parts one by one."""
        if self._owners.get(base_name(resource)) not in self._places:
            return
        if effect := self.note(effects, resource, status):
            troubles = dict.fromkeys((*effect.troubles, f"was left running on {node}"))
            effects[effect.service] = replace(effect, troubles=tuple(troubles))
            self._has_served.discard(effect.service)

    def find_standby_change(self, resource: str, node: str, task: str) -> StandbyChange | None:
        """Return what an action that has succeeded means, if it concerns only a standby."""
        name = self._owners.get(base_name(resource), "")
        if task in ("start", "stop") and self._places.get(name, node) != node:
            is_started = task == "start"
            return StandbyChange(service=name, resource=resource, node=node, is_started=is_started)
        return None

    def note_result(
        self,
        effects: dict[str, ServiceEffect],
        node: str,
        row: HistoryEntry,
        status: ClusterStatus,
    ) -> None:
        """An operation has failed, or has found that somebody else had stopped its unit."""
        if (effect := self.note(effects, row.resource, status)) is None:
            return
        noun = part_noun(effect.service, row.resource) or row.resource
        part = f"{noun}: " * (row.resource != effect.service)
        detail = f"({part}{problem_of(row)})"
        if row.task in _MONITORS or STOPPED_OUTSIDE in row.exit_reason:
            # That explains the failed check, so it takes the check's place.
            effect = replace(effect, troubles=tuple(_not_on(node, effect.troubles)))
        if STOPPED_OUTSIDE in row.exit_reason:
            text = f"was interrupted on {node} ({row.exit_reason})"
        elif row.task not in _MONITORS:
            text = f"failed to {row.task} on {node} {detail}"
        elif self._places.get(effect.service, node) != node:
            text = f"failed on its standby {node} {detail}"
        else:
            text = f"failed on {node} {detail}"
        effects[effect.service] = _with_trouble(effect, text)

    def note_client_outage(
        self, effects: dict[str, ServiceEffect], failure: CheckResult, outages: Sequence[Outage]
    ) -> None:
        """A check passes again. Outages of the service's parts explain why it had failed."""
        name = self._owners.get(failure.resource)
        if name is None or (name in effects and any(map(effects[name].has, outages))):
            return
        parts, node = self._services[name], self._places.get(name, "")
        places = (node,) if node else ()
        effect = effects.get(name) or replace(parts.blank, was_up=True, is_up=True, places=places)
        if parts.is_in_maintenance:
            effect = replace(effect, troubles=("did not answer during its maintenance",))
        elif not effect.troubles:
            effect = _with_trouble(effect, _check_trouble(failure, node))
        effects[name] = effect

    def note_commit_wait(
        self, effects: dict[str, ServiceEffect], wait: CommitWait, status: ClusterStatus
    ) -> None:
        """A wait has begun, or ended. It is no fault by itself: a drained standby causes one."""
        effect = self.note(effects, wait.resource, status)
        if effect is not None and effect.was_up:
            lasting = wait._replace(ended_ms=0).trouble
            troubles = (*(each for each in effect.troubles if each != lasting), wait.trouble)
            effects[effect.service] = replace(effect, troubles=troubles[:TROUBLES_MAX])

    def follow(
        self,
        effects: dict[str, ServiceEffect],
        offers: Mapping[Service, set[NodeName]],
        status: ClusterStatus,
        now_ms: int,
    ) -> list[Outage]:
        """End a moment: note where each service serves now.

        Return the outages that have ended and that no resource had: the server beside the address
        was down, while that of a warm standby kept running.
        """
        places, apart_ms = {}, {}
        for name, parts in self._services.items():
            each_part = [offers.get(each, set()) for each in parts.needed]
            if each_part and (nodes := set.intersection(*each_part)):
                # While two nodes hold an address, the newcomer has taken it over.
                before = self._places.get(name)
                places[name] = str(min(nodes, key=lambda x: (x == before, x)))
                if before in nodes and name in effects and len(effects[name].places) > 1:
                    places[name] = before
            elif name in self._apart_ms or (name in self._has_served and all(each_part)):
                self.note(effects, parts.blank.resources[0], status)
                apart_ms[name] = self._apart_ms.get(name, now_ms)
        outages = [
            Outage(
                resource=self._services[name].blank.resources[0],
                began_ms=began_ms,
                ended_ms=now_ms,
                node=places.get(name, ""),
            )
            for name, began_ms in self._apart_ms.items()
            if name in places and began_ms < now_ms
        ]
        self._places, self._apart_ms = places, apart_ms
        self._has_served |= places.keys()
        self._conditions = {
            each.resource: (each.holder, each.condition)
            for each in status.decisions
            if each.condition in TROUBLES
        }
        for name, effect in effects.items():
            node = places.get(name, "")
            more = (node,) if node and effect.places[-1:] != (node,) else ()
            path = (*effect.places[: PLACES_MAX - len(more)], *more)
            effects[name] = replace(effect, is_up=bool(node), places=path)
        return outages

    def _find_trouble(self, effect: ServiceEffect, node: str, status: ClusterStatus) -> str:
        """Return what is wrong with a service on the node where it has served until now."""
        main = effect.resources[0]
        online = [each for each in status.nodes if each.name == node and each.is_online]
        if not online or self._services[effect.service].is_in_maintenance:
            return ""
        mark, condition = marks_of(online, main)[node], None
        decision = find_decision(status.decisions, main)
        if decision is not None and decision.holder == node and decision.condition in TROUBLES:
            condition = decision.condition
        elif mark and (last := self._conditions.get(main)) and last[0] == node:
            condition = last[1]
        verdict = verdict_of([each for each in status.checks if each.resource == main])
        if mark and condition in _BY_CONDITION:
            return _BY_CONDITION[condition].format(node)
        if mark in (Mark.NO_CARRIER, Mark.CUT_OFF):
            return _BY_MARK[mark].format(node)
        if verdict is not None and verdict.is_outage:
            return _check_trouble(verdict, node)
        if mark and condition in _BY_CONDITION_ALONE:
            return _BY_CONDITION_ALONE[condition].format(node)
        otherwise = "failed its check on {}" if mark in FAILED_MARKS else ""
        return _BY_MARK.get(mark, otherwise).format(node)


def _check_trouble(failure: CheckResult, node: str) -> str:
    where = f" on {node}" * bool(node)
    if failure.check == COMMAND_CHECK:
        return f"failed its check command{where} ({failure.problem})"
    detail = f"check '{failure.check}': {failure.problem}" if failure.check else failure.problem
    if failure.outcome is Outcome.REFUSED and not failure.check:  # The URL is the first check's.
        with suppress(ValueError):
            detail = f"port {parse_target(failure.url).port} closed"
    is_wrong = failure.outcome in (Outcome.ERROR, Outcome.MISSING)
    return f"{'answered with errors' if is_wrong else 'stopped answering'}{where} ({detail})"


def _not_on(node: str, troubles: tuple[str, ...]) -> list[str]:
    return [each for each in troubles if not each.startswith(f"stopped answering on {node} ")]


def _with_trouble(effect: ServiceEffect, trouble: str) -> ServiceEffect:
    troubles = tuple(dict.fromkeys((*effect.troubles, trouble)))[:TROUBLES_MAX]
    return replace(effect, troubles=troubles, is_fault=True)
