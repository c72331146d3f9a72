"""Which devices can fence each node, whether they work, and when that was last proven."""

from collections.abc import Iterator, Mapping

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.features.fence_tests import PROBLEM_ATTRIBUTE
from paceline.cib.fencing.ability import device_faults
from paceline.cib.fencing.devices import HostCheck, levels_for, read_devices
from paceline.cib.fencing.paused_guests import find_exposure
from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.display.dates import length_text
from paceline.display.paragraphs import columns
from paceline.display.status.last_fenced import last_fenced_of
from paceline.display.status.view import StatusView, places, primitives
from paceline.model.configuration import Configuration
from paceline.model.identifiers import base_name
from paceline.model.state import NodeState, ResourceState
from paceline.model.stateless import find_needing_fencing
from paceline.model.status import ClusterStatus, FencingRecord


class Device(Struct, frozen=True, kw_only=True):
    """A fence device. `state` is working, failed, stopped or disabled, by its start and monitor.

    `targets` are the nodes that it is used for. With `is_asked`, the configuration does not list
    them: the device itself says at the time of fencing whether it knows the node.
    """

    id: str
    agent: str
    state: str
    monitored_on: tuple[str, ...]
    targets: tuple[str, ...]
    is_asked: bool


class Target(Struct, frozen=True, kw_only=True):
    """A node, and the devices for it: levels are tried in order, and each needs all its devices.

    `problem` says why it cannot be fenced, `test_problem` why its last test did not pass.
    """

    name: str
    is_member: bool
    levels: tuple[tuple[str, ...], ...]
    problem: str
    last_fenced_ms: int | None
    is_overdue: bool
    test_problem: str


class Coverage(Struct, frozen=True, kw_only=True):
    """The cluster's fencing, as the node `local_node` sees it."""

    local_node: str
    is_enabled: bool
    has_watchdogs: bool
    schedule: str
    devices: tuple[Device, ...]
    nodes: tuple[Target, ...]
    history: tuple[FencingRecord, ...]
    needed_for: tuple[str, ...]
    """The top-level resources that are not stateless."""
    is_needless: bool
    """Fencing is disabled, and nothing in the whole configuration needs it."""


def coverage_of(
    configuration: Configuration,
    view: StatusView,
    kept: Mapping[str, int],
    status: ClusterStatus,
    *,
    is_partial: bool = False,
) -> Coverage:
    """Return the coverage. `kept` has the times of fencings that only the history remembers."""
    nodes = tuple(_targets(configuration, view, kept, status))
    faulty = {x.device for each in nodes for _, x in device_faults(status, each.name)}
    devices = _devices(configuration, view, nodes)
    needing = find_needing_fencing(configuration)
    return Coverage(
        local_node=status.local_node,
        is_enabled=view.is_fencing_enabled,
        has_watchdogs=view.has_watchdogs,
        schedule=view.option(FENCE_TESTS),
        devices=tuple(replace(x, state="failed") if x.id in faulty else x for x in devices),
        nodes=nodes,
        history=view.fencing,
        needed_for=needing,
        is_needless=not (view.is_fencing_enabled or needing or is_partial),
    )


def _targets(
    configuration: Configuration, view: StatusView, kept: Mapping[str, int], status: ClusterStatus
) -> Iterator[Target]:
    last = {each.node: each for each in last_fenced_of(view, kept)}
    for node in view.nodes:
        if node.kind in ("member", "remote") and not node.container:
            levels = levels_for(configuration, node.name, node.attributes)
            fenced = last.get(node.name)
            yield Target(
                name=node.name,
                is_member=node.kind == "member",
                levels=tuple(tuple(device.id for device in level) for level in levels),
                problem=_problem(configuration, view, node, status),
                last_fenced_ms=fenced.time_ms if fenced else kept.get(node.name),
                is_overdue=fenced is not None and fenced.is_overdue,
                test_problem=dict(node.attributes).get(PROBLEM_ATTRIBUTE, ""),
            )


def _problem(
    configuration: Configuration, view: StatusView, node: NodeState, status: ClusterStatus
) -> str:
    if not view.is_fencing_enabled:
        return "fencing is disabled"
    others = (each.name for each in view.nodes if each.kind == "member" and each is not node)
    ways = [levels_for(configuration, node.name, node.attributes, executor=each) for each in others]
    exposure = find_exposure(configuration, status, node.name)
    if exposure.disks and ways and not any(map(exposure.reaching_levels, ways)):
        return "no device keeps it off the shared disk after a pause"
    return "" if view.has_watchdogs or any(ways) else "no other node has a device for it"


def _devices(
    configuration: Configuration, view: StatusView, nodes: tuple[Target, ...]
) -> Iterator[Device]:
    copies: dict[str, list[ResourceState]] = {}
    for each in primitives(view.resources):
        if each.agent_class == "stonith" and not each.is_removed:
            copies.setdefault(base_name(each.id), []).append(each)
    asked = {d.id for d in read_devices(configuration) if d.host_check is not HostCheck.STATIC}
    for name, states in copies.items():
        where = tuple(on.node for each in states for on in places(each) if not each.is_failed)
        state = "failed" if view.failures_by_name.get(name) else "stopped"
        yield Device(
            id=name,
            agent=states[0].agent_type,
            state="disabled" if states[0].is_disabled else "working" if where else state,
            monitored_on=where,
            targets=tuple(n.name for n in nodes if any(name in level for level in n.levels)),
            is_asked=name in asked,
        )


def coverage_lines(coverage: Coverage, now_ms: int) -> list[str]:
    """Return a table of the nodes, and one of the devices."""
    nodes = [("NODE", "FENCED BY", "LAST FENCED", "PROBLEM")]
    for node in coverage.nodes:
        ways = [*map(" and ".join, node.levels), *["its watchdog"] * coverage.has_watchdogs]
        last = node.last_fenced_ms
        when = f"{length_text(now_ms - last)} ago" if last else "never"
        problem = node.problem or (node.test_problem and f"last test: {node.test_problem}")
        nodes.append(
            (node.name, ", then ".join(ways) or "-", when, "" if coverage.is_needless else problem)
        )
    devices = [
        (each.id, each.agent, each.state, ", ".join(each.targets) or "-")
        for each in coverage.devices
    ]
    listed = columns([("DEVICE", "AGENT", "STATE", "FENCES"), *devices])
    return [*columns(nodes), "", *(listed if devices else ["No fence devices."])]
