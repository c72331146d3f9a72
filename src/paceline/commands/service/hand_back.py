"""`service remove --hand-back`: let the software run without the cluster, where that is safe.

Without the cluster, nothing keeps a unit from running on two nodes. So a unit returns to all nodes
only if that is known to be harmless, and otherwise only to the node that ran it last. One that
needs a disk or a replica returns to none: it would start on the wrong data.
"""

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.answers import plan_recorded
from paceline.commands.service.earlier_units import Earlier, forget_earlier, read_earlier
from paceline.commands.service.examining import for_one_node
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, Plan, Recipe, addresses_in
from paceline.commands.service.take_over import in_use, put_back
from paceline.display.services import serving_nodes
from paceline.model.configuration import ColocationConstraint, Configuration, OrderConstraint
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.services import Service
from paceline.ports.host_calls import InspectHost, UnitState
from paceline.services.records import read_services

_WITHOUT_DATA = ("IPaddr2", "apache", "nginx")
"""The OCF agents that are known to provide no data."""
_TRIGGERS = (".socket", ".timer", ".path")
_AS_IN_THE_CLUSTER = UnitState(is_enabled=True, is_active=True)
"""For a unit without a record: releases before 0.7.0 kept none."""

Units = Mapping[str, UnitState]


@dataclass(frozen=True, slots=True, kw_only=True)
class HandBack:
    """The units to enable and start by node, and lines about what is left to the administrator."""

    units: Mapping[str, Units]
    notes: Sequence[str]


def plan_hand_back(recipe: Recipe, job: Job, service: Service) -> HandBack:
    """Decide while the service is still configured. Raises InvalidRequestError."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    last = next(iter(serving_nodes(view, service.resources)), "")
    notes = [f"No node has the address {x} any more." for x in addresses_in(job.answers)]
    plan, earlier = _read_nodes(recipe, job, notes)
    used = {node: in_use(units) for node, units in earlier.items()}
    anywhere = {name: unit for units in used.values() for name, unit in units.items()}
    if holder := _find_data_holder(read_configured(job), service):
        _check_not_elsewhere(job, service, earlier, last)
        advice = _advise_on_data(job, plan, holder, last) if plan else ()
        return HandBack(units={}, notes=(*advice, *notes))
    may_repeat = recipe.may_run_everywhere or service.is_warm
    single = {n: x for n, x in anywhere.items() if not may_repeat or n.endswith(".timer")}
    _check_not_elsewhere(job, service, dict.fromkeys(earlier, single), last)
    units = {
        node: {name: x for name, x in own.items() if name not in single}
        | (single if node == last else {})
        for node, own in used.items()
    }
    if single and last in units:
        notes.append(
            f"Only {last}, which ran it last, gets {', '.join(single)} back. If it may run on "
            f"several nodes at once, run on the others: {_enabling(single)}"
        )
    elif single:
        notes.append(
            f"No node that answers was running {', '.join(single)}, so it stays stopped. Run on "
            f"the node that has its latest data: {_enabling(single)}"
        )
    if plan is not None and (off := [x for x in (*plan.units, *plan.timers) if x not in anywhere]):
        notes.append(f"{', '.join(off)} stays stopped, as it was before the service was added.")
    return HandBack(units=units, notes=notes)


def hand_back(job: Job, planned: HandBack) -> list[str]:
    """Enable and start the units of a service that is gone. Return a line for each node."""
    lines = []
    for node, units in planned.units.items():
        try:
            put_back(job, {node: units})
            forget_earlier(job, node)
        except InvalidRequestError as error:
            advice = f"If it listens on the virtual IP, change that. Then run: {_enabling(units)}"
            job.error("not-handed-back", f"the service was removed, but {error}", advice)
            continue
        if units:
            lines.append(f"{node} has {', '.join(units)} back, outside the cluster.")
    return lines


def _read_nodes(
    recipe: Recipe, job: Job, notes: list[str]
) -> tuple[Plan | None, dict[str, dict[str, UnitState]]]:
    """Return a plan, and the units as they were on each node that can say. Note the others."""
    plan, found = None, {}
    for node in job.nodes:
        one = for_one_node(job, node)
        try:
            record, plan = read_earlier(job, node), plan_recorded(recipe, one)
        except InvalidRequestError as error:
            why = "; ".join(x.message for x in (*one.request.findings.reports, *error.reports))
            notes.append(f"The units on {node} stay disabled: {why}")
            continue
        found[node] = {
            name: UnitState(is_enabled=record[name].was_enabled, is_active=record[name].was_running)
            if name in record
            else _AS_IN_THE_CLUSTER
            for name in (*_recorded_units(job, plan, record), *plan.units, *plan.timers)
        }
    return plan, found


def _recorded_units(job: Job, plan: Plan, record: Mapping[str, Earlier]) -> list[str]:
    """Return the service's units in a record, with sockets and timers that systemd no longer names.

    If the record has another server, it is also from an earlier service of the same name.
    """
    own = [name for name, each in record.items() if each.service == job.name]
    return own if all(each in plan.units or each.endswith(_TRIGGERS) for each in own) else []


def _check_not_elsewhere(job: Job, service: Service, units: Mapping[str, Units], last: str) -> None:
    """Raise InvalidRequestError if units that may not run twice would be in use on two nodes.

    Someone may have enabled one since the take-over, or its node was down then.
    """
    found = {}
    for node in (each for each in units if each != last and units[each]):
        now = job.on(node).inspect(InspectHost(units=tuple(units[node])))[node].units
        # The cluster itself runs a warm server on every node.
        if on := [
            n for n, x in now.items() if x.is_enabled or (x.is_active and not service.is_warm)
        ]:
            found[node] = on
    if len(found) + bool(last) > 1:
        node, names = next(iter(found.items()))
        raise refusal(
            "unit-enabled",
            f"{', '.join(names)} is running or enabled outside the cluster on {node}, so it could "
            "end up on two nodes; nothing was changed",
            advice=f"  Run on {node}: {shlex.join(('systemctl', 'disable', '--now', *names))}",
        )


def _enabling(units: Iterable[str]) -> str:
    return shlex.join(("systemctl", "enable", "--now", *units))


def _find_data_holder(configuration: Configuration, service: Service) -> str:
    """Return a resource that may provide the service's data, also one added with `pcs`, or ""."""
    by_id = {str(each.id): each for each in with_inner(configuration.resources)}

    def inside(services: Sequence[Service]) -> set[str]:
        tops = (by_id[name] for each in services for name in each.resources)
        return {str(each.id) for each in with_inner(tops)}

    services = read_services(configuration)
    own, needed = inside([service]), inside([services[x] for x in service.needs if x in services])
    tied = {*own}
    for each in configuration.constraints:
        if isinstance(each, ColocationConstraint):
            names = {each.dependent, each.primary, *(x for s in each.sets for x in s.resources)}
            tied |= names if names & own else set()
        elif isinstance(each, OrderConstraint):
            in_sets = {x for s in each.sets for x in s.resources}
            tied |= {each.first, *in_sets} - needed if {each.then, *in_sets} & own else set()
    for primitive in primitives_in(each for name, each in by_id.items() if name in tied):
        agent = primitive.agent
        is_unit = agent.agent_class == "systemd" and not agent.agent_type.endswith("mount")
        if agent.agent_type not in _WITHOUT_DATA and not (is_unit and primitive.id in own):
            return primitive.id
    return ""


def _advise_on_data(job: Job, plan: Plan, holder: str, last: str) -> Iterator[str]:
    if not plan.has_server:
        return
    yield (
        f"Nothing was started, because its data may depend on the resource {holder}. Without the "
        "cluster, the software could start on two nodes, or on old data. Run it on one node only"
        + (f"; {last} ran it last." if last else ".")
    )
    if plan.move.database or not plan.units:  # Then the recipe says how.
        return
    drbd, folder = job.answers["drbd"], job.answers["directory"]
    if drbd:
        yield f"There, run: drbdadm up {drbd}; drbdadm primary {drbd}"
    if disk := job.answers["device"] or (drbd and "the DRBD device"):
        yield f"There, mount {disk} at {folder}, and add that to /etc/fstab."
    yield f"Once the latest data is in place, run there: {_enabling((*plan.units, *plan.timers))}"
