"""Say for each service whether it would survive the loss of its node, and where it would go."""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from paceline.cib.fencing.ability import Obstacle, Unfenceable
from paceline.cib.fencing.paused_guests import find_exposure
from paceline.cib.fencing.shared_power import devices_lost_with
from paceline.display.overview.situation import judge_node
from paceline.display.services import serving_nodes
from paceline.display.status.view import StatusView, view_of
from paceline.foresight.course import Course
from paceline.foresight.events import Events, apply_events
from paceline.foresight.standbys import Standbys, failing_starts, find_standbys
from paceline.model.corosync.votes import Votes
from paceline.model.history import Timings
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.readiness import RISKS
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.replica.log.interlock import Limits
from paceline.services.databases import read_databases
from paceline.services.failover.marks import FAILED_MARKS, Mark, marks_of
from paceline.services.left_behind import left_behind_by, places_text
from paceline.services.readiness import find_file_caveat, find_file_lacks, find_result

YES, NO, UNKNOWN = "yes", "no", "unknown"
NO_OTHER_NODE = "no other node may run it"


class Failover(NamedTuple):
    """`state` is yes, no or unknown. `node` is where the service would go, if that is known.

    With `no`, it would run there, but without the data that `why` names.
    With `yes`, `why` says which files would not be the same there.

    `caveat` is a sentence about the one kind of loss that the service would not survive.
    """

    state: str
    node: str = ""
    why: str = ""
    caveat: str = ""

    @property
    def text(self) -> str:
        """The rest of a sentence that begins with the service's name."""
        if self.state == YES:
            return f"can fail over to {self.node}{self.why and ', but '}{self.why}"
        if self.state == NO and self.node:
            return f"would fail over to {self.node} without its data: {self.why}"
        return f"{'cannot' if self.state == NO else 'may be unable to'} fail over: {self.why}"

    @property
    def target(self) -> str:
        """The node that it can fail over to, "none" or "unknown"."""
        return {YES: self.node, NO: "none"}.get(self.state, UNKNOWN)

    def sentences(self, subject: str) -> str:
        """Return the outlook and its caveat, beginning with these words for the service."""
        return f"{subject} {self.text}. {self.caveat}".rstrip()


def foresee_failovers(
    now: Snapshot, view: StatusView, services: Sequence[Service], votes: Votes, limits: Limits
) -> dict[str, Failover]:
    """Return the outlook of each service that runs on exactly one node, by its name."""
    standbys = find_standbys(now, view, services)
    found = _foresee(now, view, standbys, votes, limits)
    # A node that only lacks files is the last resort, but the service does run there.
    lenient = [_without_lacking(now, x) for x in standbys]
    again = {
        x.service.name for x in lenient if x not in standbys and not found[x.service.name].node
    }
    outlooks = _foresee(now, view, lenient, votes, limits) if again else {}
    return found | {name: outlooks[name] for name in again}


def _without_lacking(now: Snapshot, standbys: Standbys) -> Standbys:
    main = standbys.service.resources[0]
    lacks, marks = find_file_lacks(now.status.readiness, main), marks_of(now.status.nodes, main)
    unfit = {
        node: why
        for node, why in standbys.unfit.items()
        if why != lacks.get(node) or marks.get(node) == Mark.CHECK_FAILS
    }
    return standbys._replace(unfit=unfit)


def _foresee(
    now: Snapshot, view: StatusView, standbys: Sequence[Standbys], votes: Votes, limits: Limits
) -> dict[str, Failover]:
    failing = failing_starts(standbys)
    cut_off = {x.top: x.takeover_warning for x in read_databases(now.configuration, now.status)}
    found = {}
    for holder in sorted({each.holder for each in standbys}):
        has_quorum = now.status.is_quorate and votes.keeps_quorum((holder,))
        lose = partial(_after, Events(nodes_failed=(holder,), quorum=has_quorum))
        course = Course(now, Timings(), votes, failing=failing).follow([lose])
        then = view_of(course.snapshot, updated_ms=now.status.now_ms)
        for service, unfit in ((x.service, x.unfit) for x in standbys if x.holder == holder):
            targets = [each for each in serving_nodes(then, service.resources) if each != holder]
            waiting = [x.why for x in course.outages() if x.why and x.resource == service.name]
            if warning := cut_off.get(service.resources[0]):
                found[service.name] = Failover(UNKNOWN, why=warning)
            elif targets and waiting:
                found[service.name] = Failover(NO, why=waiting[0])
            elif targets:
                is_fenced_first = _waits_for_fencing(now, service, limits)
                caveat = _power_caveat(now, view, holder) if is_fenced_first else ""
                found[service.name] = _arrival(now, service, holder, targets[0])._replace(
                    caveat=caveat
                )
            elif not any(each.is_online for each in view.nodes if each.name != holder):
                found[service.name] = Failover(NO, why="no other node is online")
            elif not has_quorum and (absent := _find_passing_absence(view, holder)):
                found[service.name] = Failover(NO, why=absent)
            elif unfenced := course.unfenced.get(holder):
                found[service.name] = Failover(NO, why=_why_unfenced(holder, unfenced))
            elif unfit:
                found[service.name] = Failover(NO, why=next(iter(unfit.values())))
            else:
                why = NO_OTHER_NODE if has_quorum else "quorum would be lost"
                found[service.name] = Failover(NO, why=why)
    return found


def _why_unfenced(holder: str, found: Unfenceable) -> str:
    while_paused = " while it is paused, which a shared disk needs"
    return f"{holder} cannot be fenced{while_paused * (found.obstacle is Obstacle.PAUSABLE)}"


def _find_passing_absence(view: StatusView, holder: str) -> str:
    """Return a clause about a node that counts as online, but whose daemon has no vote now."""
    others = (each for each in view.nodes if each.is_online and each.name != holder)
    absent = (each for each in others if each.is_pending or each.name in view.silent)
    return next((f"{each.name} is {judge_node(each, view)[0]}" for each in absent), "")


def _waits_for_fencing(now: Snapshot, service: Service, limits: Limits) -> bool:
    """Say whether the service starts elsewhere only once its lost node is fenced."""
    main = (x for x in with_inner(now.configuration.resources) if x.id == service.resources[0])
    return any(limits.allowance_of(each.id).needs_fencing for each in primitives_in(main))


def _power_caveat(now: Snapshot, view: StatusView, holder: str) -> str:
    """Return a sentence if a node cannot be fenced once it has lost power."""
    node = view.node(holder)
    if node is None or node.kind == "guest" or not view.is_fencing_enabled:
        return ""
    has_watchdog = now.status.has_watchdog_fencing and node.kind == "member"
    has_watchdog &= not find_exposure(now.configuration, now.status, node.name).disks
    lost = devices_lost_with(
        now.configuration, node.name, node.attributes, has_watchdog=has_watchdog
    )
    if not lost:
        return ""
    devices = "so does its fence device" if len(lost) == 1 else "so do its fence devices"
    return (
        f"If {holder} loses power, {devices} {', '.join(lost)}, and the failover waits until you"
        f" confirm that {holder} is off."
    )


def _after(events: Events, now: Snapshot) -> Snapshot:
    return apply_events(now, events)[0]


def _arrival(now: Snapshot, service: Service, holder: str, node: str) -> Failover:
    main = service.resources[0]
    result = find_result(now.status.readiness, main, node)
    if not service.kind:
        return Failover(UNKNOWN, node, f"{node} is examined only for services of 'service add'")
    if left := left_behind_by(service, now.status.readiness):
        return Failover(NO, node, places_text(left))
    if lack := find_file_lacks(now.status.readiness, main).get(node):
        return Failover(NO, node, lack)
    if result is None or result.unchecked:
        return Failover(UNKNOWN, node, f"{node} has not been examined")
    results = (each for each in now.status.readiness if each.resource == main)
    if risks := [x.text for each in results for x in each.obstacles if x.code in RISKS]:
        return Failover(UNKNOWN, node, risks[0])
    if marks_of(now.status.nodes, main).get(node) in FAILED_MARKS:
        return Failover(UNKNOWN, node, f"its check has recently failed on {node}")
    if result.failed:
        return Failover(UNKNOWN, node, f"it has not run on {node} since it failed there")
    active = find_result(now.status.readiness, main, holder)
    return Failover(YES, node, find_file_caveat(result, active or result))
