"""Services in maintenance. That they do not serve is planned: it is shown, and raises no alarm.

A lost node, a failed operation and a resource that runs twice are still reported as always.
"""

from collections.abc import Iterator, Sequence, Set
from shlex import join

from msgspec.structs import replace

from paceline.display.services import is_worked_on
from paceline.display.status.view import find_resources, places, primitives
from paceline.model.health.problem import Kind, Problem, Remedy, Severity, problem_id, resource
from paceline.model.identifiers import base_name
from paceline.model.service.observation import Outcome
from paceline.model.service.readiness import SERVER_SILENT
from paceline.model.service.services import Service
from paceline.problems.known import Known
from paceline.problems.services import find_left_on, missing_parts
from paceline.services.checks.configured import read_checks
from paceline.services.checks.results import verdict_of
from paceline.services.maintenance import find_resuming, is_in_maintenance
from paceline.services.needs import all_needs
from paceline.services.readiness import find_obstacles
from paceline.services.records import read_services

CODE = "service-maintenance"
ECHO_MS = 15_000
"""The checks of two services may notice the same stop or start this far apart."""
_OUTAGES = ("service-down", "check-failed")
_OF_CHECKS = ("check-failed", "check-partly-failed", "service-overloaded", "check-never-passed")
_OF_DATABASES = ("commits-wait", "no-successor", "primary-cut-off")


def with_maintenance(known: Known, found: list[Problem]) -> list[Problem]:
    """Return the problems, with those that a maintenance explains as its mere consequences."""
    configuration = known.snapshot.configuration
    resuming = find_resuming(configuration)
    if not resuming and not any(x.is_in_maintenance for x in primitives(known.view.resources)):
        return found
    services = read_services(configuration)
    for name in sorted(
        read_checks(configuration).keys() - {x.resources[0] for x in services.values()}
    ):
        services.setdefault(name, Service(name=name, kind="", resources=(name,), answers={}))
    for name, service in services.items():
        needing = [
            each.resources[0] for x, each in services.items() if name in all_needs(services, x)
        ]
        work = _Maintenance(known, service, needing, is_ending=service.resources[0] in resuming)
        found = list(work.explain(found))
    return found


class _Maintenance:
    """Any maintenance that reaches one service: its own, a part's, a node's or the cluster's."""

    def __init__(
        self, known: Known, service: Service, needing: Sequence[str], *, is_ending: bool
    ) -> None:
        self._known, self._service, self._main = known, service, service.resources[0]
        self._needing, self._is_ending = needing, is_ending
        self._is_whole = is_in_maintenance(known.snapshot.configuration, service)
        self._tops = tuple(
            x for each in service.resources for x in find_resources(known.view.resources, each)
        )
        self._names = {*service.resources, *(base_name(x.id) for x in primitives(self._tops))}
        self._holders = {
            str(on.node)
            for each in primitives(self._tops[:1])
            for on in places(each)
            if not each.is_promotable or on.role == "Promoted"
        }

    def explain(self, found: Sequence[Problem]) -> Iterator[Problem]:
        explained = {
            x.id: x for x in found if x.subject.kind is Kind.RESOURCE and self._explains(x)
        }
        if explained or self._is_whole or self._is_ending:
            own = (each for each in explained.values() if each.subject.name in self._names)
            yield self._problem({each.code for each in own if each.code in _OUTAGES})
        cause = (problem_id(CODE, self._main),)
        for each in found:
            if each.id in explained:
                yield replace(
                    each, severity=Severity.WARNING, affected=(), remedies=(), caused_by=cause
                )
            else:
                yield each

    def _explains(self, problem: Problem) -> bool:
        code, name = problem.code, problem.subject.name
        if name in self._needing:
            return self._covers_holder() and self._is_echo(problem)
        if name not in self._names:
            return False
        if code == "service-down":
            return self._is_left_stopped(name)
        if code in ("unmanaged", "resource-stopped"):
            return self._is_whole
        if code in ("not-ready", "database-fault", "standby-not-streaming"):
            node, _, _fault = problem.key.partition(":")
            return self._covers(node)
        return code in (*_OF_CHECKS, *_OF_DATABASES) and self._covers_holder()

    def _covers(self, node: str) -> bool:
        is_own = self._is_whole or self._is_ending
        return is_own or is_worked_on(self._known.view, self._service.resources, node)

    def _covers_holder(self) -> bool:
        return any(map(self._covers, self._holders or ("",)))

    def _is_left_stopped(self, name: str) -> bool:
        view = self._known.view
        tops = tuple(find_resources(view.resources, name))
        parts = [x for top in tops for x in missing_parts(top)] or list(primitives(tops))
        is_sound = view.is_quorate and all(
            on.is_node_online or view.is_left_running(x, on.node) for x in parts for on in places(x)
        )
        is_untouched = all(x.is_in_maintenance and not x.is_failed for x in parts)
        return is_sound and is_untouched and self._covers_holder()

    def _is_echo(self, problem: Problem) -> bool:
        """Say whether the work on this service can explain a problem of one that needs it."""
        checks = self._known.snapshot.status.checks
        own, other = (
            verdict_of([each for each in checks if each.resource == name])
            for name in (self._main, problem.subject.name)
        )
        examined = find_obstacles(self._known.snapshot.status.readiness, problem.subject.name)
        is_silent = {each.code for each in examined.get(problem.key, ())} == {SERVER_SILENT}
        if problem.code == "not-ready" and is_silent:
            return True  # The next examination may be a minute away.
        if problem.code not in _OF_CHECKS or other is None or other.outcome is Outcome.UNREACHABLE:
            return False
        if own is None or own.problem:
            return True
        return self._known.now_ms - max(own.since_ms, other.since_ms) < ECHO_MS

    def _problem(self, outages: Set[str]) -> Problem:
        name, state = self._service.name, ", and does not serve clients" * bool(outages)
        left_on = find_left_on(self._known.view, self._tops[0]) if self._tops else ""
        if left_on and "check-failed" not in outages:
            state = f", and it is unknown whether it still runs on {left_on}"
        found = Problem(
            code="service-maintenance",
            severity=Severity.WARNING,
            subject=resource(self._main),
            title=f"{name} is in maintenance{state}",
            cause="The cluster does not start, stop, move or recover it, and its checks "
            "send no alerts.",
        )
        if self._is_whole:
            command = join(("paceline", "service", "unmaintenance", name))
            return replace(
                found, remedies=(Remedy(text="When the work is done, end it", command=command),)
            )
        if self._is_ending:
            title, cause = f"the maintenance of {name} is ending", "The cluster manages it again."
            return replace(found, severity=Severity.BUSY, title=title, cause=cause)
        nodes = sorted(
            (x.name for x in self._known.view.nodes), key=lambda x: x not in self._holders
        )
        return replace(
            found,
            title=found.title
            if self._covers_holder()
            else f"a standby of {name} is in maintenance",
            cause="The cluster does not start or recover the parts that are in maintenance.",
            caused_by=(
                "maintenance-mode",
                *(problem_id("unmanaged", each) for each in sorted(self._names)),
                *(problem_id("node-maintenance", each) for each in nodes),
            ),
        )
