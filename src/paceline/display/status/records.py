"""The status for programs. The names are a promise: fields are only ever added.

Times are milliseconds since 1970; what is not known, or not there, is null.
"""

from collections.abc import Iterable

from paceline.display.status.sections import is_shown_attribute
from paceline.display.status.view import StatusView, is_active, places, primitives
from paceline.model.state import FailedOperation, NodeState, ResourceState
from paceline.model.status import FencingRecord
from paceline.model.values.booleans import is_true
from paceline.model.values.json import Json, JsonRecord


def status_record(view: StatusView, *, has_inactive: bool = True) -> JsonRecord:
    """Return all that a status shows."""
    return {
        **cluster_record(view),
        "resources": resource_states(view.resources, has_inactive=has_inactive),
        "failures": [failure_record(each) for each in view.failures],
        "fail_counts": [
            {
                "resource": each.resource,
                "node": each.node,
                "count": each.count,
                "threshold": each.threshold or None,
                "last_failure_ms": each.last_failure_ms or None,
            }
            for each in view.fail_counts
        ],
        "fencing": [fencing_record(each) for each in view.fencing],
        "tickets": [
            {"name": each.ticket, "is_granted": each.is_granted, "is_standby": each.is_standby}
            for each in view.tickets
        ],
    }


def cluster_record(view: StatusView) -> JsonRecord:
    """Return the summary and the nodes."""
    change = view.last_change
    return {
        "cluster_name": view.cluster_name,
        "version": view.version,
        "time_ms": view.updated_ms,
        "coordinator": view.coordinator.name if view.coordinator else None,
        "is_quorate": view.is_quorate,
        "is_fencing_enabled": view.is_fencing_enabled,
        "is_in_maintenance": is_true(view.option("maintenance-mode")),
        "disarmed": view.disarmed,
        "last_change": {
            "time_ms": change.time_ms or None,
            "user": change.user,
            "client": change.client,
            "node": change.node,
        },
        "nodes": [node_record(each) for each in view.nodes],
    }


def node_record(node: NodeState) -> JsonRecord:
    """Return how a node is, and what runs there."""
    return {
        "name": node.name,
        "id": node.node_id,
        "kind": node.kind,
        "is_online": node.is_online,
        "is_unclean": node.is_unclean,
        "is_pending": node.is_pending,
        "is_standby": node.is_standby,
        "is_in_maintenance": node.in_maintenance,
        "is_shutting_down": node.is_shutting_down,
        "resources": node.running,
        "attributes": {name: value for name, value in node.attributes if is_shown_attribute(name)},
    }


def resource_states(resources: Iterable[ResourceState], *, has_inactive: bool = True) -> list[Json]:
    """Return how resources are, each with its members, instances or replicas."""
    return [
        {
            "id": each.id,
            "kind": each.kind,
            "agent": agent_text(each) if each.kind == "primitive" else None,
            "role": each.role if each.kind == "primitive" else None,
            "target_role": each.target_role or None,
            "pending": each.pending_task or None,
            "nodes": nodes_of(each),
            "is_failed": each.is_failed,
            "is_blocked": each.is_blocked,
            "is_disabled": each.is_disabled,
            "is_managed": each.is_managed,
            "is_in_maintenance": each.is_in_maintenance,
            "is_promotable": each.is_promotable,
            "is_removed": each.is_removed,
            "children": resource_states(each.children, has_inactive=has_inactive),
        }
        for each in resources
        if is_active(each) or (has_inactive and not each.is_removed)
    ]


def nodes_of(resource: ResourceState) -> list[str]:
    """Return where anything of it is active."""
    return sorted({on.node for each in primitives((resource,)) for on in places(each)})


def agent_text(resource: ResourceState) -> str:
    """Return a primitive's agent, as `ocf:heartbeat:IPaddr2`."""
    return ":".join(filter(None, (resource.agent_class, resource.provider, resource.agent_type)))


def failure_record(failure: FailedOperation) -> JsonRecord:
    """Return a failed operation; `exit_reason` has the agent's own words."""
    return {
        "resource": failure.resource,
        "node": failure.node,
        "task": failure.task,
        "interval_ms": failure.interval_ms,
        "outcome": failure.outcome or "done",
        "rc": failure.rc,
        "exit_reason": failure.exit_reason or None,
        "time_ms": failure.last_rc_change_ms or None,
        "duration_ms": failure.exec_ms,
        "is_ignored": failure.is_ignored,
    }


def fencing_record(record: FencingRecord) -> JsonRecord:
    """Return a fencing; its `state` is pending, done, failed or cancelled."""
    return {
        "target": record.target,
        "action": record.action,
        "state": record.state,
        "executor": record.executor or None,
        "device": record.device or None,
        "origin": record.origin,
        "client": record.client,
        "time_ms": record.completed_ms or None,
        "exit_reason": record.exit_reason or None,
    }
