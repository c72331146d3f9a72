"""Decide from the machines' own state how far an earlier run got, or refuse them. Pure."""

from collections.abc import Sequence
from enum import Enum

from paceline.commands.init.nodes import Machine
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import Service


class Stage(Enum):
    """How far the machines are."""

    EMPTY = "empty"
    INTERRUPTED = "interrupted"
    """Setup has left keys or files on some of them, and no cluster has ever run there."""
    MEMBER = "member"


def stage_of_new(machines: Sequence[Machine], cluster_name: str | None) -> Stage:
    """Return the stage of a new cluster's machines. Raises InvalidRequestError."""
    names = [machine.name for machine in machines]
    used = [machine for machine in machines if _is_used(machine)]
    if not used:
        return Stage.EMPTY
    authority = used[0].has.authority
    if all(_is_member(machine, names, authority) for machine in machines):
        if cluster_name in (None, used[0].facts.cluster_name):
            return Stage.MEMBER
    elif all(_is_leftover(machine, names) for machine in used):
        return Stage.INTERRUPTED
    raise InvalidRequestError(*(_foreign(machine, names) for machine in used))


def stage_of_added(machine: Machine, member: Machine) -> Stage:
    """Return the stage of a machine that joins `member`'s cluster. Raises InvalidRequestError."""
    name, members = machine.name, member.facts.cluster_nodes
    if not find_name(name, members):
        if not _is_used(machine):
            return Stage.EMPTY
        if _is_leftover(machine, (*members, name)):
            return Stage.INTERRUPTED
    elif _is_member(machine, members, member.has.authority):
        return Stage.MEMBER
    elif not machine.facts.cluster_nodes:
        message = f"{name} is already a node of this cluster, but has lost its configuration"
        advice = f"  to bring it back:  pcs cluster node replace {name}"
        raise InvalidRequestError(Report(code="node-exists", message=message, advice=advice))
    raise InvalidRequestError(_foreign(machine, ()))


def _is_used(machine: Machine) -> bool:
    return machine.facts.is_in_cluster or machine.facts.is_active(Service.PACELINE)


def _is_member(machine: Machine, names: Sequence[str], authority: str) -> bool:
    """A cluster that Pacemaker runs may have the same nodes, but has no CA of ours."""
    is_ours = bool(authority) and machine.has.authority == authority
    return is_ours and _has_nodes(machine, names)


def _is_leftover(machine: Machine, names: Sequence[str]) -> bool:
    """Setup writes the CA before corosync.conf, and starts nothing."""
    facts = machine.facts
    if machine.has.was_in_use or facts.is_active(Service.PACELINE):
        return False
    if not facts.cluster_nodes:
        return not facts.is_active(Service.COROSYNC)
    is_ours = _is_member(machine, names, machine.has.authority)
    return is_ours and not facts.is_active(Service.COROSYNC)


def _has_nodes(machine: Machine, names: Sequence[str]) -> bool:
    listed = machine.facts.cluster_nodes
    return len(listed) == len(names) and all(find_name(name, listed) for name in names)


def _foreign(machine: Machine, names: Sequence[str]) -> Report:
    name, facts = machine.name, machine.facts
    cluster = f"the cluster '{facts.cluster_name}'" if facts.cluster_name else "a cluster"
    nodes = f" ({', '.join(facts.cluster_nodes)})" if facts.cluster_nodes else ""
    advice = [f"  to take it out of that cluster, run on {name}:  pcs cluster destroy"]
    if facts.cluster_nodes and not machine.has.authority:
        advice.insert(0, f"  to migrate a Pacemaker cluster, run on {name}:  paceline adopt check")
    elif new := [each for each in names if not find_name(each, facts.cluster_nodes or names)]:
        advice.insert(0, f"  to add a node to it, run on {name}:  paceline init --add {new[0]}")
    message = f"{name} already belongs to {cluster}{nodes}"
    return Report(code="in-cluster", message=message, advice="\n".join(advice))
