"""Problems of single nodes: lost, fenced, stopped, in standby or in maintenance."""

from collections.abc import Iterator
from shlex import join

from msgspec.structs import replace

from paceline.cib.features.fence_tests import is_fencing_a_test
from paceline.cib.fencing.paused_guests import find_exposure
from paceline.cib.options.node_attributes import PATCH_PROGRESS
from paceline.cib.parse.option_names import HOLD
from paceline.display.diagnosis.fencing import confirm_remedy, diagnose_fencing
from paceline.display.problems import names_text
from paceline.display.reasons.causes import cause_text
from paceline.foresight.failover import NO_OTHER_NODE
from paceline.history.changes import find_change_of_device
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    node,
    problem_id,
)
from paceline.model.identifiers import base_name
from paceline.model.state import NodeState
from paceline.model.stateless import is_all_stateless
from paceline.model.status import FencingRecord
from paceline.model.values.scores import MINUS_INFINITY
from paceline.problems.confirmed_off import is_confirmed_off
from paceline.problems.fencing import cannot_be_fenced, needs_confirmation
from paceline.problems.known import Known
from paceline.problems.stateless import exception_text
from paceline.services.records import read_services

ABSENT = ("node-lost", "node-unclean", "node-assumed-down", "node-fenced", "node-offline")
UNAVAILABLE = (
    *ABSENT,
    "node-silent",
    "node-restarting",
    "node-standby",
    "node-maintenance",
    "node-leaving",
    "node-unhealthy",
)
"""The codes that explain why a node cannot take resources."""


def ids_of(name: str, codes: tuple[str, ...] = UNAVAILABLE) -> tuple[str, ...]:
    """Return the ids that such problems of a node would have."""
    return tuple(problem_id(code, name) for code in codes)


def node_problems(known: Known) -> Iterator[Problem]:
    """Yield a problem for each unusual state of each node."""
    nodes = [each for each in known.view.nodes if each.name not in known.view.replicas]
    online = [each for each in nodes if each.is_online and each.name not in known.view.silent]
    if len(online) > 1 and all(each.in_maintenance for each in online):
        yield Problem(
            code="all-in-maintenance",
            severity=Severity.WARNING,
            title="all nodes are in maintenance",
            cause="No resource is monitored or recovered.",
            remedies=(_pcs("End the maintenance", "node", "unmaintenance", "--all"),),
            caused_by=("maintenance-mode",),
        )
    if len(online) > 1 and all(x.is_standby and not x.is_standby_by_failure for x in online):
        yield Problem(
            code="all-in-standby",
            severity=Severity.WARNING,
            title="all nodes are in standby",
            cause="No resource can run.",
            remedies=(_pcs("End the standby", "node", "unstandby", "--all"),),
        )
    for each in nodes:
        if each.name in known.view.restarting:
            cause = (
                f"The daemon on {each.name} restarts for an upgrade. Its resources keep running."
            )
            yield _about(each, "node-restarting", "is being upgraded", Severity.BUSY, cause)
        elif each.name in known.view.silent and not known.view.option(HOLD):  # Else Pacemaker runs.
            yield _silent(each)
        if each.is_unclean:
            yield _unclean(known, each)
        elif each.is_pending:
            yield _about(each, "node-joining", "is joining the cluster", Severity.BUSY)
        elif not each.is_online:
            yield _absent(known, each)
        else:
            yield from _restricted(known, each)


def _pcs(text: str, *words: str) -> Remedy:
    return Remedy(text=text, command=join(("pcs", *words)))


def _without_standby(known: Known) -> tuple[Impact, ...]:
    """Return the services that no other node may take over."""
    alone = [name for name, each in known.failovers.items() if each.why == NO_OTHER_NODE]
    services = read_services(known.snapshot.configuration) if alone else {}
    mains = (services[name].resources[0] for name in alone if name in services)
    return tuple(Impact(service=each, state=ServiceState.AT_RISK) for each in mains)


def _about(
    state: NodeState,
    code: str,
    what: str,
    severity: Severity = Severity.WARNING,
    cause: str = "",
    *remedies: Remedy,
) -> Problem:
    return Problem(
        code=code,
        severity=severity,
        subject=node(state.name),
        title=f"{state.name} {what}",
        cause=cause,
        remedies=remedies,
    )


def _silent(state: NodeState) -> Problem:
    cause = (
        f"The Paceline daemon on {state.name} is not responding: the resources there are"
        " unmanaged, and no new resource starts until it has been probed there."
    )
    log = Remedy(text=f"See why, on {state.name}", command="journalctl -u paceline -n 50")
    text = f"If this persists, run on {state.name}"
    restart = Remedy(text=text, command="systemctl restart paceline")
    what = "has a Paceline daemon that is not responding"
    found = _about(state, "node-silent", what, Severity.ERROR, cause, log, restart)
    return replace(found, caused_by=ids_of(state.name, ("node-lost", "node-unclean")))


def _restricted(known: Known, state: NodeState) -> Iterator[Problem]:
    """Yield what keeps an online node from running resources as usual."""
    name, warning = state.name, Severity.WARNING
    # A remote node counts as in maintenance while its holder's daemon restarts.
    may_be_waiting = state.kind != "member" and bool(known.view.restarting)
    if state.in_maintenance and name not in known.view.silent and not may_be_waiting:
        cause = "Resources on this node are not monitored or recovered."
        end = _pcs("End the maintenance", "node", "unmaintenance", name)
        found = _about(state, "node-maintenance", "is in maintenance", warning, cause, end)
        yield replace(found, caused_by=("all-in-maintenance", "maintenance-mode"))
    if state.is_shutting_down:
        yield _about(state, "node-leaving", "is shutting down", Severity.BUSY)
    if state.is_standby_by_failure:
        cause = "An operation failed there (on-fail=standby)."
        clean = _pcs("Fix the cause, then clean up", "resource", "cleanup", f"node={name}")
        found = _about(state, "node-standby", "is in standby", warning, cause, clean)
        yield replace(found, caused_by=_failures_on(known, name))
    elif state.is_standby:
        end = _pcs("End the standby", "node", "unstandby", name)
        cause = "No resources can run on this node."
        if _is_being_patched(known, name):
            cause = "A patch run has drained it and is not finished, so it may be half patched."
            end = Remedy(text="See how far the run is", command="paceline cluster patch")
        found = _about(state, "node-standby", "is in standby", warning, cause, end)
        causes = ("all-in-standby", problem_id("patch-stopped", name))
        yield replace(found, affected=_without_standby(known), caused_by=causes)
    if _is_unhealthy(known, state):
        yield _unhealthy(state)


def _patch_progress(known: Known) -> Iterator[tuple[str, list[str]]]:
    """Yield each node of a patch run with its phase, followed by why that has failed."""
    for each in known.snapshot.configuration.nodes:
        values = (v for one in each.attributes for key, v in one.pairs if key == PATCH_PROGRESS)
        yield from ((each.name, value.split(" ", 2)[1:]) for value in values)


def _is_being_patched(known: Known, name: str) -> bool:
    phases = (words[:1] for each, words in _patch_progress(known) if each == name)
    return any(each not in (["waiting"], ["done"]) for each in phases)


def patch_problems(known: Known) -> Iterator[Problem]:
    """Yield a patch run that has stopped at a failure."""
    for name, words in _patch_progress(known):
        if len(words) > 1:
            risk = "" if words[0] == "waiting" else f" {name} may be half patched."
            yield Problem(
                code="patch-stopped",
                severity=Severity.WARNING,
                subject=node(name),
                title=f"a patch run has stopped at {name}",
                cause=f"It is not finished: {words[1]}.{risk}",
                remedies=(
                    Remedy(text="See how far the run is", command="paceline cluster patch"),
                    Remedy(
                        text="Fix that and repeat its command, or give it up",
                        command="paceline cluster patch --cancel",
                    ),
                ),
            )


def _is_unhealthy(known: Known, state: NodeState) -> bool:
    if not any(name.startswith("#health") for name, _ in state.attributes):
        return False
    parts = known.situation.parts if known.situation else ()
    own = (each for part in parts for each in part.reasons.verdicts if each.node == state.name)
    return any(x.code == "health" and x.score <= MINUS_INFINITY for y in own for x in y.reasons)


def _unhealthy(state: NodeState) -> Problem:
    health = [each for each in state.attributes if each[0].startswith("#health")]
    bad = [each for each in health if each[1] == "red"] or [x for x in health if x[1] != "green"]
    what = f"is unhealthy ({', '.join(map('='.join, bad))})"
    cause = "Because of node-health-strategy, no resources can run on this node."
    clear = (
        join(("attrd_updater", "--node", state.name, "--name", name, "--update", "green"))
        for name, _ in bad
    )
    text = "Fix what the attribute reports. If no health agent updates it, then reset it"
    reset = Remedy(text=text, command=" && ".join(clear))
    return _about(state, "node-unhealthy", what, Severity.WARNING, cause, reset)


def _failures_on(known: Known, name: str) -> tuple[str, ...]:
    own = (each for each in known.view.failures if each.node == name)
    newest = sorted(own, key=lambda each: -each.last_rc_change_ms)
    return tuple(problem_id("resource-failed", base_name(each.resource)) for each in newest)


def _absent(known: Known, state: NodeState) -> Problem:
    """Return the problem of a node that is offline and need not be fenced."""
    name, view, warning = state.name, known.view, Severity.WARNING
    is_member = state.kind == "member"
    if is_member:
        start = _pcs(f"When {name} is up, start the cluster there", "cluster", "start", name)
    else:
        start = _pcs(
            f"When {name} is up, reconnect", "resource", "cleanup", state.container or name
        )
    # A running cluster also marks a remote node as fenced whose connection was closed in order.
    was_closed = state.kind == "remote" and known.is_live and _last_fencing(known, name) is None
    nodes = known.snapshot.status.nodes
    if is_member and is_confirmed_off(known, name):
        found = _confirmed_off(known, state)
    elif not was_closed and any(each.name == name and each.is_fenced for each in nodes):
        found = _fenced(known, state, start)
    elif name in view.lost and not view.is_fencing_enabled and not _is_stateless(known):
        cause = (
            f"Not responding, and assumed to be down because fencing is disabled: {name}. If such a"
            " node is still running, its resources may run on two nodes at once (split brain)."
        )
        check = Remedy(text=f"Check at once whether {name} is still running")
        what = "stopped responding, and fencing is disabled"
        found = _about(state, "node-assumed-down", what, warning, cause, check, start)
    elif not is_member:
        cause = "The cluster has no connection to it."
        why = Remedy(text="See why", command=join(("paceline", "why", state.container or name)))
        found = _about(state, "node-offline", "is offline", warning, cause, why)
    else:
        cause = "It is rebooting or shut down, or the cluster is not started there."
        if name in view.lost:
            cause = "It left the cluster without a clean shutdown."
        start = replace(start, text="If it is up and does not rejoin by itself, start it")
        found = _about(state, "node-offline", "is offline", warning, cause, start)
    connection = () if is_member else (problem_id("resource-failed", state.container or name),)
    waits = (top for top, wait in view.address_waits.items() if name in wait.holders)
    held = (problem_id("address-held", top) for top in waits)
    return replace(found, caused_by=("no-quorum", *connection, *held))


def _is_stateless(known: Known) -> bool:
    return known.sees_configuration and is_all_stateless(known.snapshot.configuration)


def _confirmed_off(known: Known, state: NodeState) -> Problem:
    name, last = state.name, _last_fencing(known, state.name)
    others = [each.name for each in known.view.nodes if each.is_online and each.kind == "member"]
    cause = f"The cluster goes on with {names_text(others)}."
    if len(others) == 1:
        cause = (
            f"Everything runs on {others[0]}, without a standby. If {others[0]} restarts before"
            f" {name} is back, you may have to confirm again."
        )
    back = Remedy(
        text=f"When {name} is repaired and connected to the other nodes, power it on, and start"
        " the cluster there if needed"
    )
    found = _about(state, "node-fenced", "is off, as you confirmed", Severity.WARNING, cause, back)
    return replace(found, since_ms=last.completed_ms if last else 0)


def _fenced(known: Known, state: NodeState, start: Remedy) -> Problem:
    name = state.name
    last = _last_fencing(known, name)
    is_off = last is not None and last.action == "off" and bool(last.device)
    is_on = last is not None and last.action == "on" and last.state == "done"
    # The same command gives a node that was fenced from its disks access again.
    has_switch = known.view.has_devices and state.kind != "guest"
    power_on = Remedy(
        text=f"Power {name} on" if is_off else f"If {name} is powered off, power it on",
        command=join(("pcs", "stonith", "unfence", name)) if has_switch else "",
    )
    fenced_ms = last.completed_ms if last else 0
    causes = []
    if why := known.find_fencing(name, fenced_ms):
        causes.append(f"It was fenced because {why.reason}.")
    if not is_off:
        causes.append("It may still be booting, be powered off, or not start the cluster at boot.")
    what = "was fenced and is powered off" if is_off else "was fenced and has not rejoined"
    remedies = (start,) if is_on else (power_on, start)
    found = _about(state, "node-fenced", what, Severity.WARNING, " ".join(causes), *remedies)
    return replace(found, since_ms=fenced_ms)


def _last_fencing(known: Known, name: str) -> FencingRecord | None:
    ended = (one for one in reversed(known.view.fencing) if one.state != "pending")
    return next((one for one in ended if one.target == name), None)


def _has_joined_since(known: Known, fencing: FencingRecord) -> bool:
    """Say whether a fencing belongs to an earlier incident: its target was back afterwards."""
    return any(
        (cause.kind, cause.node) == ("node-joined", fencing.target)
        and cause.time_ms > fencing.completed_ms
        for episode in known.episodes
        for cause in episode.causes
    )


def _if_device_is_dead(name: str) -> Remedy:
    confirm = confirm_remedy(name)
    return replace(confirm, text=f"If its fence device has no power either: {confirm.text}")


def _unclean(known: Known, state: NodeState) -> Problem:
    """Return the problem of a node that must be fenced before its resources can be recovered."""
    name = state.name
    reasons = known.situation.node_reasons.get(name) if known.situation else None
    causes = reasons.causes if reasons else ()
    failed = next((dict(each.facts) for each in causes if each.code == "failure"), None)
    if state.is_online:
        code, what = "node-unclean", "must be fenced"
        if failed:
            what += f" after a failed {failed['task']} of {base_name(failed['resource'])}"
    elif name in known.view.lost or state.is_expected or state.kind != "member":
        code, what = "node-lost", "stopped responding"
    elif any(each.name == name and each.is_fenced for each in known.snapshot.status.nodes):
        cause = "Its resources are recovered when the fence agent has ended. Do not boot it before."
        what = "is confirmed off, but a command to fence it is still running"
        return _about(state, "node-lost", what, Severity.ERROR, cause)
    else:
        code, what = "node-lost", "has not been seen since the cluster started"
    if is_fencing_a_test(known.snapshot.status, name):
        return _about(state, code, "is being fenced for a test", Severity.BUSY)
    told = [cause_text(each) for each in causes if each.code not in ("unclean", "failure")]
    waiting = f"Services cannot start or move until {name} is fenced"
    cause = " ".join((f"{waiting}{exception_text(known)}.", *told))
    found = _about(state, code, what, Severity.ERROR, cause)
    if not known.view.is_quorate and not (reasons and reasons.task):
        return replace(found, caused_by=("no-quorum",))
    if needs_confirmation(known, name):
        wait = Remedy(text=f"Or power {name} on: the cluster goes on when it has joined")
        return replace(
            found,
            title=f"{found.title}, and cannot be fenced",
            remedies=(confirm_remedy(name, is_first=True), wait),
        )
    last, obstacle = _last_fencing(known, name), cannot_be_fenced(known, state)
    has_failed = last is not None and last.state == "failed" and not _has_joined_since(known, last)
    if (
        last is not None
        and has_failed
        and not (obstacle and (obstacle.explanation or obstacle.is_mistake))
    ):
        diagnosis = diagnose_fencing(
            last,
            known.snapshot.configuration,
            find_change=lambda device: find_change_of_device(
                known.changes, device, last.completed_ms, known.snapshot.configuration
            ),
        )
        return replace(
            found,
            title=f"{found.title}, and fencing it fails ({diagnosis.cause})",
            cause=f"{found.cause} The cluster keeps trying. {diagnosis.change}".strip(),
            evidence=diagnosis.evidence,
            # After a power cut no repair of the device helps, and the services are down meanwhile.
            remedies=(confirm_remedy(name, is_first=True), *diagnosis.remedies),
        )
    if obstacle is not None:
        remedies = (*obstacle.remedies, confirm_remedy(name))
        if obstacle.explanation:  # New fencing can be set up only when the node is back.
            reset = Remedy(text=f"Or reset {name}: the cluster goes on when it has joined again")
            remedies = (confirm_remedy(name, is_first=True), reset)
        elif not obstacle.is_mistake and not state.is_online:  # Its device may be dead with it.
            remedies = (confirm_remedy(name, is_first=True), *obstacle.remedies)
        return replace(
            found,
            title=f"{found.title}, and cannot be fenced ({obstacle.why})",
            cause=f"{found.cause} {obstacle.explanation or obstacle.change}".strip(),
            evidence=obstacle.evidence,
            remedies=remedies,
        )
    if reasons is not None and not reasons.task:
        return replace(
            found, title=f"{found.title}, and is not fenced", remedies=(confirm_remedy(name),)
        )
    wait = Remedy(text="Wait: the cluster recovers by itself once the fencing succeeds")
    # A device that has lost power with its node takes a minute to fail.
    exposure = find_exposure(known.snapshot.configuration, known.snapshot.status, name)
    has_watchdog = known.view.has_watchdogs and not exposure.disks
    may_hang = code == "node-lost" and state.kind == "member" and not has_watchdog
    return replace(
        found,
        title=found.title if state.is_online else f"{found.title}, and is being fenced",
        remedies=(wait, _if_device_is_dead(name)) if may_hang else (wait,),
        caused_by=(problem_id("resource-failed", base_name(failed["resource"])),) if failed else (),
    )
