"""The names and labels of ha_cluster_exporter, so that boards and rules for it work unchanged.

Source: its "Metrics specification", and what its release 1.3.1 answers. Members of cloned groups
and of bundles, which that leaves out, are here too, as is the maintenance mode of its release 1.4.
"""

import math
from collections.abc import Iterator, Mapping

from paceline.display.metrics.families import Family, Labels, counter, gauge
from paceline.display.status.entries import PENDING_ROLES
from paceline.display.status.history import node_histories
from paceline.display.status.records import agent_text
from paceline.display.status.sections import is_shown_attribute
from paceline.display.status.view import StatusView, is_active
from paceline.model.configuration import Configuration, LocationConstraint
from paceline.model.identifiers import base_name
from paceline.model.secrecy.masking import Secrets
from paceline.model.state import ResourceState
from paceline.model.text.tool_output import quorum_record, read_fields, read_links, read_members
from paceline.model.values.booleans import is_true
from paceline.model.values.scores import INFINITY

Series = Iterator[tuple[Labels, float]]
VOTES = ("expected_votes", "highest_expected", "total_votes", "quorum")


def pacemaker_families(view: StatusView, configuration: Configuration) -> Iterator[Family]:
    """Yield what is known of nodes, resources and constraints."""
    name = "ha_cluster_pacemaker"
    changed_s = view.last_change.time_ms // 1000
    yield counter(f"{name}_config_last_change", "Time of the last configuration change.", changed_s)
    yield gauge(
        f"{name}_stonith_enabled", "1 if fencing is enabled, otherwise 0.", view.is_fencing_enabled
    )
    is_held = is_true(view.option("maintenance-mode"))
    yield gauge(
        f"{name}_maintenance_mode_enabled",
        "1 if the cluster is in maintenance mode, otherwise 0.",
        is_held,
    )
    yield gauge(f"{name}_nodes", "Node status: 1 for each status that applies.", _nodes(view))
    yield gauge(f"{name}_node_attributes", "Node attributes.", _attributes(view))
    resources = _resources(view.resources, {"clone": "", "group": ""})
    yield gauge(f"{name}_resources", "Resource status: 1 for each status that applies.", resources)
    yield gauge(
        f"{name}_location_constraints",
        "Score of each location constraint.",
        _locations(configuration),
    )
    known = [
        ({"node": node, "resource": each.resource}, each)
        for node, histories in node_histories(view)
        for each in histories
    ]
    counts = ((labels, _score(each.count.count) if each.count else 0) for labels, each in known)
    yield gauge(f"{name}_fail_count", "Fail count of each resource on each node.", counts)
    limits = ((labels, each.threshold) for labels, each in known)
    yield gauge(
        f"{name}_migration_threshold",
        "Number of failures after which a resource moves off the node.",
        limits,
    )


def _nodes(view: StatusView) -> Series:
    for node in view.nodes:
        states = {
            "online": node.is_online,
            "standby": node.is_standby or node.is_pending,
            "standby_onfail": node.is_standby_by_failure,
            "maintenance": node.in_maintenance,
            "pending": node.is_pending,
            "unclean": node.is_unclean,
            "shutdown": node.is_shutting_down,
            "expected_up": node.is_expected,
            "dc": node.is_coordinator,
        }
        kind = "member" if node.kind == "member" else "remote"
        for status, is_so in states.items():
            yield {"node": node.name, "type": kind, "status": status}, is_so


def _attributes(view: StatusView) -> Series:
    for node in view.nodes:
        for name, value in node.attributes:
            if node.is_online and is_shown_attribute(name):
                shown = Secrets().mask_value(name, value)
                yield {"node": node.name, "name": name, "value": shown}, 1


def _resources(resources: tuple[ResourceState, ...], around: Labels) -> Series:
    for each in resources:
        name = each.id if each.is_unique else base_name(each.id)
        if each.kind != "primitive":
            inside = {**around, each.kind: name} if each.kind in around else around
            yield from _resources(each.children, inside)
            continue
        role = each.pending_task if each.pending_task in PENDING_ROLES else each.role
        own = {"resource": name, "agent": agent_text(each), "role": role.lower()}
        labels = {**around, **own, "managed": _flag(each.is_managed)}
        states = {
            "active": is_active(each),
            "orphaned": each.is_removed,
            "blocked": each.is_blocked,
            "failed": each.is_failed,
            "failure_ignored": each.is_failure_ignored,
        }
        for node in [str(on.node) for on in each.active] or [""]:
            for status, is_so in states.items():
                yield {**labels, "node": node, "status": status}, is_so


def _locations(configuration: Configuration) -> Series:
    for each in configuration.constraints:
        if isinstance(each, LocationConstraint):
            resource = "" if each.sets else "".join(each.resources)
            labels = {"constraint": each.id, "node": each.node, "resource": resource}
            yield {**labels, "role": each.role.lower()}, _score(each.score)


def _score(score: int) -> float:
    return math.copysign(math.inf, score) if abs(score) >= INFINITY else score


def _flag(is_so: bool) -> str:
    return "true" if is_so else "false"


def corosync_families(quorum_text: str, links_text: str) -> Iterator[Family]:
    """Yield votes and links, of what Corosync's tools print. Raises ValueError."""
    name = "ha_cluster_corosync"
    quorum, links = quorum_record(quorum_text), read_links(links_text)
    yield gauge(
        f"{name}_quorate",
        "1 if the cluster has quorum, otherwise 0.",
        quorum.get("quorate") is True,
    )
    votes = (({"type": each}, int(str(quorum.get(each)))) for each in VOTES)
    yield gauge(f"{name}_quorum_votes", "Quorum votes, by type.", votes)
    members = (
        ({"node": one.name, "node_id": str(one.node_id), "local": _flag(one.is_local)}, one.votes)
        for one in read_members(quorum_text)
    )
    yield gauge(f"{name}_member_votes", "Number of votes of each member.", members)
    ring = {key: str(quorum.get(key)) for key in ("ring_id", "node_id")}
    rings = (
        ({**ring, "number": str(one.number), "address": one.address}, not one.is_faulty)
        for one in links
    )
    yield gauge(f"{name}_rings", "0 if Corosync reports the link as faulty, otherwise 1.", rings)
    yield gauge(
        f"{name}_ring_errors", "Number of faulty links.", sum(one.is_faulty for one in links)
    )
    # With knet no link is ever called faulty.
    cut = (({"number": str(one.number)}, one.disconnected) for one in links)
    yield gauge(
        "paceline_link_unreached_nodes", "Number of nodes that are unreachable over each link.", cut
    )


def sbd_families(headers: Mapping[str, str]) -> Iterator[Family]:
    """Yield sbd's devices, of what `sbd dump` prints for each; "" where that failed."""
    devices = (
        ({"device": device, "status": "healthy" if text else "unhealthy"}, 1)
        for device, text in headers.items()
    )
    yield gauge(
        "ha_cluster_sbd_devices", "Status of each SBD device: healthy if it can be read.", devices
    )
    timeouts = (
        ({"device": device, "type": kind}, seconds)
        for device, text in headers.items()
        for kind in ("watchdog", "msgwait")
        if isinstance(seconds := read_fields(text).get(f"timeout_{kind}"), int)
    )
    yield gauge("ha_cluster_sbd_timeouts", "Timeouts of each SBD device, in seconds.", timeouts)
