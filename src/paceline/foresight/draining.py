"""What speaks against moving all resources off a node, before and after it is done."""

from collections.abc import Collection, Iterator
from shlex import quote
from typing import NamedTuple

from paceline.display.services import serving_nodes
from paceline.display.status.view import StatusView, places, primitives, view_of
from paceline.foresight.databases import find_lagging
from paceline.foresight.dry_run import forecast
from paceline.model.plan import ActionKind
from paceline.model.serving import Service, serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.state import NodeState
from paceline.model.values.booleans import is_true
from paceline.scheduler import schedule
from paceline.services.readiness import find_obstacles
from paceline.services.records import read_services


class Objection(NamedTuple):
    """One thing that speaks against going on; the user may overrule one that `is_forceable`."""

    text: str
    is_forceable: bool = False


def objections_before(now: Snapshot, emptied: Snapshot, node: NodeState) -> Iterator[Objection]:
    """Yield all that is wrong already, or would be. `emptied` has the node on standby."""
    view = view_of(now, updated_ms=now.status.now_ms)
    yield from objections_now(view, node.name)
    if any(action.kind is not ActionKind.PSEUDO for action in schedule(now).actions):
        yield Objection("the cluster has actions in progress: wait for them with `pcs status wait`")
    expected = forecast(now, [lambda _: emptied])
    for outage in expected.outages if expected else ():
        if outage.why:
            yield Objection(f"without {node.name}, {outage.resource}'s {outage.why}", True)
        elif outage.away_ms is None:
            verb = "be promoted" if outage.is_promotion else "run"
            text = f"{outage.resource} cannot {verb} on any other node than {node.name}"
            yield Objection(text, is_forceable=True)
    yield from (Objection(text, is_forceable=True) for text in find_lagging(now, node.name))
    for service in read_services(now.configuration).values():
        examined = find_obstacles(now.status.readiness, service.resources[0])
        others = {name: [x for x in own if not x.is_shared] for name, own in examined.items()}
        others.pop(node.name, None)
        if (
            serving_nodes(view, service.resources) == (node.name,)
            and others
            and all(others.values())
        ):
            text = (
                f"no other node is ready for {service.name}: {next(iter(others.values()))[0].text}"
            )
            yield Objection(text, is_forceable=True)


def objections_when_empty(now: Snapshot, name: str, served: Collection[Service]) -> list[Objection]:
    """Return what speaks against going on; `served` is what was offered before."""
    view = view_of(now, updated_ms=now.status.now_ms)
    node = view.node(name)
    found = list(objections_now(view, name))
    if node is not None and node.running:
        found.append(Objection(f"{', '.join(node.running)} did not move off {name}"))
    serving = serving_in(now.status)
    missed = dict.fromkeys(each.resource for each in served if each not in serving)
    return found + [Objection(f"{each} did not start on another node", True) for each in missed]


def objections_now(view: StatusView, name: str) -> Iterator[Objection]:
    """Yield what is wrong with the cluster for work on one node."""
    if not view.is_quorate or view.is_engine_blocked:
        yield Objection(
            "the cluster has no quorum, or Corosync is not accepting messages: see `pcs status`"
        )
    if is_true(view.option("maintenance-mode")):
        yield Objection("the cluster is in maintenance mode")
    for node in view.nodes:
        is_other = node.name != name
        if node.is_unclean or node.is_shutting_down or node.is_pending:
            yield Objection(f"{node.name} is unclean, joining or shutting down")
        elif node.kind == "member" and not node.is_online:
            yield Objection(f"{node.name} is offline", is_forceable=is_other)
        elif node.in_maintenance:
            yield Objection(f"{node.name} is in maintenance mode", is_forceable=is_other)
        elif node.is_standby and is_other:
            yield Objection(f"{node.name} is in standby", is_forceable=True)
    for resource, where in dict.fromkeys((each.resource, each.node) for each in view.failures):
        text = f"{resource} has failed on {where}: see `pcs why {quote(resource)}`"
        yield Objection(text, is_forceable=True)
    for each in primitives(view.resources):
        if (each.is_blocked or not each.is_managed) and any(on.node == name for on in places(each)):
            yield Objection(f"{each.id} is unmanaged or blocked, so it would stay on {name}")
