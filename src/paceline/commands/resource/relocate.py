"""`resource relocate`: bring resources where they would be if they did not stick to their nodes."""

from collections.abc import Collection
from dataclasses import dataclass
from functools import partial

from paceline.cib.edit.constraints import LOCATION, iterate_constraints
from paceline.cib.edit.resources import RESOURCE_TAGS, find_resource, is_stonith, outer_clone
from paceline.cib.edit.temporary import add_location
from paceline.cib.nvsets import add_set
from paceline.cib.tree import Element, find_section, parse_cib, remove, unique_id
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import cluster_of, with_configuration
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.request.waiting import wait_for_change, wait_limit_ms
from paceline.foresight.events import Events
from paceline.foresight.records import action_records
from paceline.foresight.report import Asked, simulation_text
from paceline.foresight.simulation import Decision, simulate
from paceline.foresight.summary import Change
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.temporary_change import Purpose
from paceline.model.values.json import Json
from paceline.ports.cib_store import CibSnapshot
from paceline.scheduler.work import Role

MARK = "pcs-relocate-"
STICKINESS = "resource-stickiness"


@dataclass(frozen=True, slots=True, kw_only=True)
class Wish:
    """A place that a resource is to be brought to, and the mark that will bring it there."""

    mark: str
    resource: str
    node: str
    is_promoted: bool


def show(request: Request, ports: Ports) -> Outcome:
    """Show the resources, and where they would move if they did not stick."""
    if request.arguments:
        raise UsageError
    snapshot = ports.cib.read()
    now = cluster_of(snapshot, ports.now_ms())
    free = with_configuration(now, _free_root(snapshot, ()))
    if wants_json(request):
        return as_json({"actions": action_records(free)})
    current = simulate(now, Events(), is_decided=False, is_carried_out=False)
    decided = simulate(free, Events(), is_decided=True, is_carried_out=False)
    status, summary = (simulation_text(one, Asked()) for one in (current, decided))
    return Outcome(text=f"{status}\n\n{summary[summary.index('Transition Summary:') :]}")


def try_out(request: Request, ports: Ports) -> Outcome:
    """Show which marks `run` would set and take away."""
    wishes = _wishes(request, ports)
    if wants_json(request):
        moves: list[Json] = [
            {"resource": wish.resource, "node": wish.node, "is_promoted": wish.is_promoted}
            for wish in wishes
        ]
        return as_json({"moves": moves})
    lines = _announcements(wishes)
    lines += [f"Removing constraint {wish.mark}" for wish in wishes]
    return Outcome(text="\n".join(lines))


def run(request: Request, ports: Ports) -> Outcome:
    """Mark the preferred nodes, wait until the resources are there, take the marks away."""
    wishes = _wishes(request, ports)
    if not wishes:
        return Outcome()
    request.progress("\n".join(_announcements(wishes)).rstrip("\n"))
    moving = [wish.resource for wish in wishes]
    what = "the creation of the temporary location constraints"
    with temporarily(request, ports, Temporary(Purpose.MOVE, what, partial(_set_marks, wishes))):
        answer = wait_for_change(request, ports, wait_limit_ms(request), moving)
    request.progress("\n" + "\n".join(f"Removing constraint {wish.mark}" for wish in wishes))
    if not answer.is_ok:
        request.findings.error(
            "not-relocated", "The resources did not settle in time; the constraints were removed"
        )
    return Outcome()


def clear(request: Request, ports: Ports) -> Outcome:
    """Remove the constraints that a relocation by pcs or by an older release has left."""
    if request.arguments:
        raise UsageError
    edit_cib(request, ports, _remove_marks)
    return Outcome()


def _announcements(wishes: tuple[Wish, ...]) -> list[str]:
    if not wishes:
        return []
    lines = [
        f"Creating location constraint: {wish.resource} prefers {wish.node}=INFINITY"
        for wish in wishes
    ]
    return [*lines, "", "Waiting for resources to move...", ""]


def _wishes(request: Request, ports: Ports) -> tuple[Wish, ...]:
    """Return what is to be brought where. Raises InvalidRequestError for unknown resources."""
    snapshot = ports.cib.read()
    root = parse_cib(snapshot.document)
    wanted: set[str] = set()
    for name in dict.fromkeys(request.arguments):
        element = find_resource(root, name)
        if element is None or is_stonith(element):
            message = f"unable to find a resource/clone/group: {name}"
            request.findings.error("id-unknown", message)
        else:
            wanted.update(one.get("id", "") for one in element.iter(*RESOURCE_TAGS))
    request.findings.refuse_if_errors()
    free = with_configuration(cluster_of(snapshot, ports.now_ms()), _free_root(snapshot, wanted))
    decided = simulate(free, Events(), is_decided=True, is_carried_out=False).decision
    return () if decided is None else _wishes_of(root, decided, wanted)


def _wishes_of(root: Element, decision: Decision, wanted: Collection[str]) -> tuple[Wish, ...]:
    found: list[Wish] = []
    moving = {one.resource for one in decision.changes if _is_move(one)}
    for each in decision.work.primitives():
        primitive = base_name(each.id)
        element = find_resource(root, primitive)
        if element is None or each.id not in moving or (wanted and primitive not in wanted):
            continue
        if each.assigned is None or each.next_role <= Role.STOPPED:
            continue
        outer = outer_clone(element)
        named = element if outer is None else outer
        resource = named.get("id", "")
        wish = Wish(
            mark=unique_id(root, f"{MARK}{resource}", reserved=[one.mark for one in found]),
            resource=resource,
            node=each.assigned.name,
            is_promoted=each.next_role is Role.PROMOTED,
        )
        found.append(wish)
    return tuple(found)


def _is_move(change: Change) -> bool:
    """Say whether a change brings a resource to a node, or to another role there."""
    if not change.target or change.is_blocked:
        return False
    return change.source != change.target or change.role_now != change.role_next


def _set_marks(wishes: tuple[Wish, ...], root: Element, naming: Naming) -> None:
    for wish in wishes:
        role = "Promoted" if wish.is_promoted else ""
        change = naming(wish.mark.removeprefix(MARK))
        add_location(root, change, wish.resource, wish.node, "INFINITY", role)


def _remove_marks(root: Element) -> str:
    for one in list(iterate_constraints(root, (LOCATION,))):
        if one.get("id", "").startswith(MARK):
            remove(one)
    return ""


def _free_root(snapshot: CibSnapshot, wanted: Collection[str]) -> Element:
    """Return the CIB with nothing that holds these resources (none: all) where they are."""
    root = parse_cib(snapshot.document)
    resources = find_section(root, "resources")
    for element in () if resources is None else list(resources.iter(*RESOURCE_TAGS)):
        if not wanted or element.get("id") in wanted:
            # The set with the highest score counts, whatever else says something of it.
            free = add_set(root, element, "meta_attributes", [(STICKINESS, "0")], position=0)
            free.set("score", "INFINITY")
    return root


_RESOURCES = "[<resource id>]..."

COMMANDS = (
    Command(
        words="resource relocate show",
        handler=show,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        options=(JSON,),
        help="Show the resources, and where they would move without stickiness.",
    ),
    Command(
        words="resource relocate dry-run",
        handler=try_out,
        needs=Needs.CIB,
        right=Right.READ,
        arguments=_RESOURCES,
        options=(JSON,),
        help="Show what 'resource relocate run' would do.",
    ),
    Command(
        words="resource relocate run",
        handler=run,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments=_RESOURCES,
        options=("force",),
        help="Move resources to their preferred nodes, ignoring stickiness (failback).",
        details="The command creates temporary location constraints, and removes them when the "
        "resources have moved.",
    ),
    Command(
        words="resource relocate clear",
        handler=clear,
        needs=Needs.CIB,
        right=Right.WRITE,
        help="Remove the constraints that an interrupted 'resource relocate run' left behind.",
        details="Only pcs and releases before 0.5.0 leave any behind.",
    ),
)
