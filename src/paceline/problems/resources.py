"""Services that are down, each traced to its cause; and other unusual states of resources."""

from collections.abc import Iterator, Mapping, Sequence
from shlex import join

from msgspec.structs import replace

from paceline.display.overview.situation import Part
from paceline.display.problems import names_text
from paceline.display.reasons.causes import cause_text
from paceline.display.reasons.services import BY_SCORES
from paceline.display.reasons.stateless import start_condition
from paceline.display.status.view import find_resources, places, primitives
from paceline.history.lookup import find_down_since_ms
from paceline.model.activation import ActiveRole
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import own_meta, with_inner
from paceline.model.serving import services_by
from paceline.model.state import ResourceState
from paceline.model.temporary_change import Purpose, temporary_changes
from paceline.problems.beginnings import down_since_ms, faults_behind
from paceline.problems.fencing import needs_confirmation
from paceline.problems.known import Known
from paceline.problems.nodes import ABSENT, ids_of
from paceline.problems.placement import Blame, blame_for_no_node, blame_for_no_promotion, waits_for
from paceline.problems.services import find_left_on, lacks_promoted, missing_parts, services
from paceline.problems.stateless import held_parts
from paceline.services.checks.configured import read_checks
from paceline.services.records import read_services

_BY_PROPERTY = {
    "no-quorum": "no-quorum",
    "no-fence-device": "no-fence-device",
    "maintenance-mode": "maintenance-mode",
    "on-fail-stop": "resource-failed:{}",
    "blocked": "resource-failed:{}",
    "blocked-several": "multiple-active:{}",
    "unmanaged": "unmanaged:{}",
    "maintenance": "unmanaged:{}",
}
"""The problem that stands for a cause of the scheduler."""


def service_problems(known: Known) -> Iterator[Problem]:
    """Yield a problem for each service that is down, and the causes that only it reveals.

    Callers that cannot afford the scheduler's reasons do not show these problems.
    """
    if known.view.settings.stop_all or (known.sees_configuration and not known.situation):
        return
    parts = {str(each.state.id): each for each in known.situation.parts} if known.situation else {}
    held = held_parts(known)
    for top in (each for each in services(known.view) if each.id not in held):
        missing = missing_parts(top)
        if (missing or lacks_promoted(top)) and (node := _find_unprobed(known, top, missing)):
            yield Problem(
                code="resource-changing",
                severity=Severity.BUSY,
                subject=resource(top.id),
                title=f"{top.id} is being probed on {node}",
                cause="It was last seen running there. A cleanup has this effect for a moment.",
            )
        elif missing:
            first = next((each for each in missing if each.is_failed), missing[0])
            yield from _down(known, top, first, parts)
        elif lacks_promoted(top):
            yield from _not_promoted(known, top, parts)


def _find_unprobed(known: Known, top: ResourceState, missing: Sequence[ResourceState]) -> str:
    """Return the node on which all that a service seems to lack only waits for its new probe."""
    parts = missing or [each for each in primitives((top,)) if each.is_promotable]
    names = {base_name(each.id) for each in parts}
    is_promotion = not missing
    if not (names and known.view.is_quorate) or any(each.is_failed for each in parts):
        return ""
    if find_down_since_ms(known.episodes, names, is_promotion=is_promotion):
        return ""
    for node in (x for x in known.snapshot.status.nodes if x.has_joined and not x.is_silent):
        forgotten = {
            base_name(each.resource)
            for each in node.activations
            if not each.interrupted and (each.role is ActiveRole.PROMOTED or not is_promotion)
            if services_by(row for row in node.history if row.resource == each.resource) is None
        }
        if names <= forgotten:
            return node.name
    return ""


def temporary_problems(known: Known) -> Iterator[Problem]:
    """Yield each resource that a running command stops or places."""
    for name, change in temporary_changes(known.snapshot.configuration):
        if change.purpose is Purpose.RESUME:  # See `maintenance`.
            continue
        cause = (
            "The cluster undoes this when the command ends or is killed, or when "
            f"{change.owner.node} is known to be down."
        )
        if not known.view.is_quorate and known.view.settings.no_quorum_policy != "ignore":
            cause = "The cluster cannot undo this until it has quorum."
        yield Problem(
            code="temporary-change",
            severity=Severity.BUSY,
            subject=resource(name),
            title=change.describe(),
            cause=cause,
        )


def disabled_parts(known: Known) -> Iterator[Problem]:
    """Yield each service that is disabled only in part: it looks alive, and may serve nobody."""
    configuration = known.snapshot.configuration
    if not any(each.is_disabled for each in primitives(known.view.resources)):
        return
    found = {name: (name, [name]) for name in read_checks(configuration)}
    for service in read_services(configuration).values():
        found[service.resources[0]] = service.name, list(service.resources)
    stopped = {
        str(each.id)
        for each in with_inner(configuration.resources)
        if own_meta(each).get("target-role", "").lower() == "stopped"
    }
    for main, (name, ids) in found.items():
        tops = (each for each in with_inner(configuration.resources) if each.id in ids)
        disabled = [str(each.id) for each in with_inner(tuple(tops)) if each.id in stopped]
        parts = (x for top in ids for x in primitives(find_resources(known.view.resources, top)))
        if disabled and main not in stopped and not all(each.is_disabled for each in parts):
            yield Problem(
                code="part-disabled",
                severity=Severity.WARNING,
                subject=resource(main),
                title=f"a part of {name} is disabled: {names_text(disabled)}",
                cause="Clients that need this part are not served.",
                remedies=(
                    Remedy(
                        text="Enable it", command=join(("pcs", "resource", "enable", *disabled))
                    ),
                    Remedy(text=f"If all of {name} is to be stopped, use 'paceline service stop'"),
                ),
                caused_by=tuple(
                    problem_id(code, each)
                    for code in ("temporary-change", "dependency-disabled")
                    for each in disabled
                ),
            )


def _down(
    known: Known, top: ResourceState, state: ResourceState, parts: Mapping[str, Part]
) -> Iterator[Problem]:
    name, part = base_name(state.id), parts.get(state.id)
    blame = _lost(state, part) or _failed(state)
    if blame is None and part is not None:
        if part.has_cause("ticket"):
            yield _without_ticket(top, part)
            return
        if part.next_tasks or state.pending_task not in ("", "Monitoring"):
            yield _changing(known, top, part, is_down=True)
            return
        blame = _stopped(known, part)
    yield from _outage(known, top, name, blame or Blame(title=f"{name} is not running"))


def _outage(known: Known, top: ResourceState, name: str, blame: Blame) -> Iterator[Problem]:
    """The service may be running in another partition, or on a node that has left it running."""
    view = known.view
    is_unknown = not view.is_quorate and any(each.is_unclean for each in view.nodes)
    is_unknown = is_unknown or bool(find_left_on(view, top))
    since_ms = down_since_ms(known, top)
    state = ServiceState.UNKNOWN if is_unknown else ServiceState.DOWN
    why = Remedy(text="See all the reasons", command=join(("paceline", "why", name)))
    yield from blame.causes
    yield Problem(
        code="service-down",
        severity=Severity.OUTAGE,
        subject=resource(top.id),
        title=blame.title,
        cause=blame.cause,
        remedies=blame.remedies or (why,),
        affected=(Impact(service=top.id, state=state, since_ms=since_ms),),
        since_ms=since_ms,
        caused_by=(
            *_awaited(known, top),
            problem_id("interlock-refused", name),
            problem_id("no-progress", name),
            *(each.id for each in blame.causes),
            *blame.caused_by,
            "no-quorum",
            "waiting-for-node",
        ),
    )


def _awaited(known: Known, top: ResourceState) -> tuple[str, ...]:
    return (problem_id("address-awaited", top.id),) if top.id in known.view.address_waits else ()


def _lost(state: ResourceState, part: Part | None) -> Blame | None:
    lost = [on.node for on in places(state) if not on.is_node_online]
    if not lost:
        return None
    target = part.reasons.node_next if part else ""
    then = f"It will start on {target} once {lost[0]} is fenced." if target else ""
    if target and state.is_stateless:
        then = f"It will start on {target} as soon as {start_condition(target)}."
    if part is not None and part.has_cause("left-running"):
        then = _reasons(part)
    return Blame(
        title=f"{base_name(state.id)} was running on {lost[0]}",
        cause=then if target not in lost or (part and part.has_cause("left-running")) else "",
        caused_by=ids_of(lost[0], ABSENT),
    )


def _failed(state: ResourceState) -> Blame | None:
    if not state.is_failed:
        return None
    name = base_name(state.id)
    unclean = (id_ for on in places(state) for id_ in ids_of(on.node, ("node-unclean",)))
    return Blame(
        title=f"{name} has failed", caused_by=(*unclean, problem_id("resource-failed", name))
    )


def _stopped(known: Known, part: Part) -> Blame:
    """Return why a resource is stopped and is not about to start."""
    title, ids = f"{part.name} is stopped", []
    for cause in part.reasons.causes:
        facts = dict(cause.facts)
        other = facts.get("other") or facts.get("others", "").partition(",")[0]
        if cause.code in _BY_PROPERTY:
            ids.append(_BY_PROPERTY[cause.code].format(part.name))
        elif cause.code in ("shutdown-lock", "waits-for-fencing", "maintenance-node"):
            ids += ids_of(facts["node"])
        elif cause.code == "no-node" and not ids:
            return blame_for_no_node(known, part)
        elif other and cause.code.startswith("cannot") and not ids:
            return replace(waits_for(known, part, other), cause=_reasons(part))
        elif cause.code.startswith("cannot"):
            blocking = (
                "node-lost",
                "node-unclean",
                "node-silent",
                "node-restarting",
                "node-joining",
                "recorded-active",
            )
            ids += (one for each in known.view.nodes for one in ids_of(each.name, blocking))
    return Blame(title=title, cause=_reasons(part), caused_by=tuple(ids))


def _reasons(part: Part, without: Sequence[str] = ()) -> str:
    """Return the scheduler's reasons, without those that it repeats for every node."""
    left_out = ("fail-count", "no-node", *without)
    causes = (each for each in part.reasons.causes if each.code not in left_out)
    return " ".join(dict.fromkeys(cause_text(each, part.name) for each in causes))


def _without_ticket(top: ResourceState, part: Part) -> Problem:
    """At the second site of two it is usual to have no ticket."""
    return Problem(
        code="no-ticket",
        severity=Severity.WARNING,
        subject=resource(top.id),
        title=f"{top.id} does not run at this site, which lacks its ticket",
        cause=_reasons(part),
        remedies=(Remedy(text="See which site holds it", command="pcs booth status"),),
    )


def _changing(known: Known, top: ResourceState, part: Part, *, is_down: bool = False) -> Problem:
    """Return a start, stop or move. It is an outage if a fault made it necessary."""
    faults = (*_awaited(known, top), *faults_behind(known, top)) if is_down else ()
    since_ms = down_since_ms(known, top) if is_down else 0
    # A node that has booted alone cannot know whether its partner serves.
    state = ServiceState.UNKNOWN if top.id in known.view.without_quorum else ServiceState.DOWN
    unfenced = [x.name for x in known.view.nodes if faults and needs_confirmation(known, x.name)]
    return Problem(
        code="service-down" if faults else "resource-changing",
        severity=Severity.OUTAGE if faults else Severity.BUSY,
        subject=resource(top.id),
        title=f"{part.name} is {f'waiting for {unfenced[0]}' if unfenced else _doing(part)}",
        cause=_reasons(part, without=BY_SCORES if faults else ()),
        affected=(Impact(service=top.id, state=state, since_ms=since_ms),) if is_down else (),
        since_ms=since_ms,
        caused_by=("corosync-down", *faults),
    )


def _doing(part: Part) -> str:
    tasks, target, sources = part.next_tasks, part.reasons.node_next, part.reasons.nodes_now
    if (stateless := part.reasons.stateless) and stateless.waits_on:
        return f"waiting until {start_condition(stateless.waits_on)}"
    if "migrate_to" in tasks or {"stop", "start"} <= tasks:
        return f"restarting on {target}" if target in sources else f"moving to {target}"
    for task, doing in (("stop", "stopping"), ("demote", "being demoted")):
        if task in tasks:
            leaving = (x for x in sources if not (part.state.is_stateless and x == target))
            return f"{doing} on {', '.join(leaving)}"
    doing = "being promoted" if tasks == {"promote"} else "starting"
    doing = "waiting to start" if part.awaited_node else doing
    doing = doing if tasks else part.state.pending_task.lower()
    return f"{doing} on {target or ', '.join(sources)}"


def _not_promoted(known: Known, top: ResourceState, parts: Mapping[str, Part]) -> Iterator[Problem]:
    own = [parts[each.id] for each in primitives((top,)) if each.id in parts]
    if any(each.has_cause("none-promoted") for each in own):
        return
    for state in primitives((top,)):
        was_promoted = any(on.role == "Promoted" for on in places(state))
        if was_promoted and state.pending_task == "Demoting" and state.id in parts:
            node = places(state)[0].node
            yield replace(
                _changing(known, top, parts[state.id], is_down=True),
                title=f"{base_name(state.id)} is being demoted on {node}",
                caused_by=(),
            )
            return
        if was_promoted and (blame := _lost(state, None) or _failed(state)):
            title = f"the promoted instance of {blame.title}"
            yield from _outage(known, top, top.id, replace(blame, title=title))
            return
    if ticketless := next((each for each in own if each.has_cause("ticket")), None):
        yield replace(
            _without_ticket(top, ticketless),
            title=f"{top.id} is not promoted at this site, which lacks its ticket",
        )
    elif chosen := next((p for p in own if p.next_tasks & {"promote", "demote"}), None):
        yield _changing(known, top, chosen, is_down=True)
    else:
        yield from _outage(known, top, top.id, blame_for_no_promotion(known, top, own))


def resource_problems(known: Known) -> Iterator[Problem]:
    """Yield what is unusual about resources, apart from failures and outages."""
    for name in known.view.moved:
        yield Problem(
            code="leftover-constraint",
            severity=Severity.WARNING,
            subject=resource(name),
            title=f"{name} still has a constraint from a ban or a move",
            cause=f"A ban or move constraint still applies to '{name}'.",
            remedies=(Remedy(text="Remove it", command=join(("pcs", "resource", "clear", name))),),
        )
    if known.situation is None:
        return
    by_top: dict[str, list[Part]] = {}
    for part in known.situation.parts:
        by_top.setdefault(part.top.id, []).append(part)
        yield from _of_part(known, part)
    down = {top.id for top in services(known.view) if missing_parts(top) or lacks_promoted(top)}
    for top_id, parts in by_top.items():
        if top_id not in down:
            yield from _of_serving(known, parts)


def _of_part(known: Known, part: Part) -> Iterator[Problem]:
    name, active = part.name, places(part.state)
    if part.has_cause("several", "blocked-several") and all(on.is_node_online for on in active):
        refresh = Remedy(
            text="Stop it by hand where it should not run, then run",
            command=join(("pcs", "resource", "refresh", name)),
        )
        yield Problem(
            code="multiple-active",
            severity=Severity.ERROR,
            subject=resource(name),
            title=f"{name} is active on several nodes ({names_text(on.node for on in active)})",
            cause=_reasons(part),
            remedies=(refresh,) if part.state.is_blocked or not part.state.is_managed else (),
        )
    for cause in part.reasons.causes:
        if cause.code in ("unmanaged", "maintenance") and (active or not part.state.is_disabled):
            holder = dict(cause.facts).get("by", name)
            has_died = name in known.view.failures_by_name and (part.state.is_failed or not active)
            yield Problem(
                code="unmanaged",
                severity=Severity.WARNING,
                subject=resource(name),
                title=f"{name} {'has failed, and ' * has_died}is unmanaged",
                cause=cause_text(cause, name),
                remedies=(_manage(cause.code, holder),),
                caused_by=("maintenance-mode",),
            )


def _manage(code: str, holder: str) -> Remedy:
    setting = "maintenance=" if code == "maintenance" else "is-managed="
    words = ["meta", holder, setting] if code == "maintenance" else ["manage", holder]
    if holder == "rsc_defaults":
        words = ["defaults", "update", setting]
    return Remedy(text="Let the cluster manage it again", command=join(("pcs", "resource", *words)))


def _is_device_without_node(known: Known, part: Part, blame: Blame) -> bool:
    """A fence device that avoids its target stops with the other node, and still fences."""
    of_nodes = {each for node in known.view.nodes for each in ids_of(node.name)}
    is_device = part.state.agent_class == "stonith"
    return is_device and bool(blame.caused_by) and of_nodes.issuperset(blame.caused_by)


def _of_serving(known: Known, parts: Sequence[Part]) -> Iterator[Problem]:
    """Yield what happens to a fence device, or to a service that is up or disabled."""
    for part in parts:
        state, active = part.state, places(part.state)
        if not all(on.is_node_online for on in active):
            continue  # Nobody depends on this instance: the lost node is the problem.
        if part.next_tasks:
            leaving = tuple(problem_id("node-leaving", on.node) for on in active)
            yield replace(_changing(known, part.top, part), caused_by=leaving)
        elif not active and not state.is_disabled and not known.view.settings.stop_all:
            blame = _stopped(known, part)
            yield from blame.causes
            is_harmless = part.has_cause("ticket") or _is_device_without_node(known, part, blame)
            yield Problem(
                code="resource-stopped",
                severity=Severity.WARNING if is_harmless else Severity.ERROR,
                subject=resource(part.name),
                title=blame.title,
                cause=blame.cause,
                remedies=blame.remedies
                or (Remedy(text="See why", command=join(("paceline", "why", part.name))),),
                caused_by=(*(each.id for each in blame.causes), *blame.caused_by, "no-quorum"),
            )
