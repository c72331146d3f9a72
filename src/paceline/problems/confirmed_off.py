"""Nodes that an administrator has confirmed to be off, and the problems that go without saying."""

from collections.abc import Sequence

from paceline.display.status.confirmed_off import devices_only_for, find_confirmed_off
from paceline.model.health.problem import Problem, node, resource
from paceline.problems.known import Known

_OF_ITS_FENCING = ("unfenceable", "fence-device-unreachable", "fence-test-failed")


def is_confirmed_off(known: Known, name: str) -> bool:
    """Say whether a node has not been seen since it was confirmed to be off."""
    return name in find_confirmed_off(known.snapshot.status)


def was_confirmed_off(known: Known, name: str) -> bool:
    """Say the same by the history, which outlasts this node's reboot."""
    events = (event for each in known.episodes for event in each.causes if event.node == name)
    kinds = [each.kind for each in events if each.kind in ("node-confirmed", "node-joined")]
    return kinds[-1:] == ["node-confirmed"]


def without_confirmed_off(known: Known, problems: Sequence[Problem]) -> list[Problem]:
    """Drop what is wrong with the fencing of such nodes: a BMC is off together with its node.

    What is still wrong when the node has returned is reported then.
    """
    off = {x.name for x in known.view.nodes if not x.is_online and is_confirmed_off(known, x.name)}
    if not off:
        return list(problems)
    nodes = [node(each) for each in off]
    devices = [resource(each) for each in devices_only_for(known.snapshot.configuration, off)]
    return [
        each
        for each in problems
        if each.subject not in devices
        and not (each.code in _OF_ITS_FENCING and each.subject in nodes)
    ]
