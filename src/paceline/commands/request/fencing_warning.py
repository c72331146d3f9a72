"""Warn when a configuration change takes fencing away, or needs a fencing that cannot work."""

from paceline.cib.fencing.ability import Obstacle, Unfenceable, find_unfenceable
from paceline.cib.parse.document import read_configuration
from paceline.cib.parse.options import find_value, values_in_force
from paceline.cib.rule_evaluation import Moment
from paceline.commands.request.unfenced import unfenced_warnings
from paceline.foresight.design.members import fixed_values
from paceline.model.configuration import Configuration
from paceline.model.errors import InvalidRequestError
from paceline.model.stateless import STATELESS, find_needing_fencing, is_all_stateless
from paceline.model.status import ClusterStatus, NodeKind
from paceline.model.values.booleans import is_false
from paceline.ports.cib_store import CibSnapshot


def fencing_warnings(before: CibSnapshot, after: bytes) -> list[str]:
    """Return all warnings about fencing for the change from `before` to `after`."""
    kinds = (_of_devices, _of_new_need, unfenced_warnings)
    return [text for find in kinds for text in find(before, after)]


def _of_new_need(before: CibSnapshot, after: bytes) -> list[str]:
    """Return a warning if a stateless cluster without fencing gets something that needs it."""
    if before.status is None or before.is_partial or STATELESS.encode() not in before.document:
        return []
    try:
        old, new = read_configuration(before.document), read_configuration(after)
    except InvalidRequestError:  # A damaged configuration may be replaced.
        return []
    needing = find_needing_fencing(new)
    if not needing or not is_all_stateless(old) or _is_enabled(new, before.status):
        return []
    return [
        f"Fencing is disabled, but is now needed for {', '.join(needing)}: what is not stateless "
        "can run on two nodes at once after a network failure. To set fencing up, run:  "
        f"paceline init {' '.join(each.name for each in new.nodes if each.kind == 'member')}"
    ]


def _is_enabled(configuration: Configuration, status: ClusterStatus) -> bool:
    options = values_in_force(configuration.options, Moment(status.now_ms))
    return not is_false(find_value(options, "fencing-enabled"))


def _of_devices(before: CibSnapshot, after: bytes) -> list[str]:
    """Return a warning for each reason why `after` cannot fence nodes that `before` could."""
    if before.status is None or before.is_partial:
        return []
    try:
        new = _unfenceable(read_configuration(after), before.status)
        old = _unfenceable(read_configuration(before.document), before.status) if new else {}
    except InvalidRequestError:  # A damaged configuration may be replaced.
        return []
    nodes: dict[Unfenceable, list[str]] = {}
    for name, obstacle in new.items():
        if name not in old:
            nodes.setdefault(obstacle, []).append(name)
    return [
        f"After this change, {', '.join(names)} cannot be fenced: {_reason(obstacle)}. If such a "
        "node fails, its resources stay down. To see the devices, run:  pcs stonith config"
        for obstacle, names in nodes.items()
    ]


def _unfenceable(configuration: Configuration, status: ClusterStatus) -> dict[str, Unfenceable]:
    """Judge by the configuration alone: a change may well repair a device that has failed."""
    if not _is_enabled(configuration, status):
        return {}
    members = {each.name: each for each in status.nodes if each.kind is NodeKind.MEMBER}
    found: dict[str, Unfenceable] = {}
    for node in (each for each in configuration.nodes if each.name in members):
        attributes = fixed_values(node.attributes) | dict(members[node.name].attributes)
        obstacle = find_unfenceable(
            configuration,
            status,
            node.name,
            tuple(attributes.items()),
            fencers=[name for name in members if name != node.name],
            failures=frozenset(),
        )
        if obstacle is not None:
            found[node.name] = obstacle
    return found


def _reason(found: Unfenceable) -> str:
    if found.obstacle is Obstacle.BANNED:
        return f"no other node is allowed to use {', '.join(found.devices)}"
    if found.obstacle is Obstacle.PAUSABLE:
        return (
            f"a paused virtual machine can write to {found.exposure.text} when it resumes, and "
            "only the hypervisor's fence device or reservations on that disk prevent that"
        )
    return "no enabled fence device can do it"
