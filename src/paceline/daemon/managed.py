"""Ask the scheduler's first phases whether a resource is managed here, and where it is barred.

Only the administrator's settings count: `is-managed`, and maintenance of the resource, the node or
the cluster. Later phases also mark a resource as unmanaged if it is blocked, as after a failed
stop. They are left out, because the agent of a running instance must then go on with its work.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from paceline.cib.parse.document import read_configuration
from paceline.model.identifiers import base_name
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.model.values.scores import MINUS_INFINITY

# The scheduler would load these when it needs them, which may be after a package upgrade.
from paceline.scheduler.state import bundle_shape, bundles, remote  # noqa: F401  # see above
from paceline.scheduler.state.constraints import read_locations
from paceline.scheduler.state.intentions import read_intentions
from paceline.scheduler.work import Resource, Role, Work

KEPT_MS_MAX = 60_000
"""A rule with a `date_spec` does not say when its result changes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Unmanaged:
    """The primitives that are unmanaged on this node, and what that result depends on."""

    resources: frozenset[str]
    barred: Mapping[str, tuple[str, ...]]
    """For each primitive of a clone, the nodes on which it would not be promoted."""
    version: str
    attributes: tuple[tuple[str, str], ...]
    valid_ms: range

    def is_current(self, version: str, status: ClusterStatus) -> bool:
        """Say whether `read_unmanaged` would find the same."""
        is_same = (self.version, self.attributes) == (version, _own_attributes(status))
        return is_same and status.now_ms in self.valid_ms


def read_unmanaged(document: bytes, version: str, status: ClusterStatus) -> Unmanaged:
    """Parse the configuration, so run this in a thread. `status` has no private attributes."""
    work = read_intentions(Snapshot(configuration=read_configuration(document), status=status))
    work.moment.note_change_at(status.now_ms + KEPT_MS_MAX)
    read_locations(work)
    node = work.node_by_name.get(status.local_node)
    in_maintenance = node is not None and node.in_maintenance
    return Unmanaged(
        resources=frozenset(
            base_name(each.id)
            for each in work.primitives()
            if in_maintenance or not each.is_managed
        ),
        barred={
            base_name(top.children[0].id): _find_barred(work, top)
            for top in work.resources
            if top.clone is not None and top.children
        },
        version=version,
        attributes=_own_attributes(status),
        valid_ms=range(status.now_ms, work.moment.recheck_ms),
    )


def _find_barred(work: Work, clone: Resource) -> tuple[str, ...]:
    locations = (each for rsc in clone.walk() for each in rsc.location_list)
    scores = (x for each in locations if each.role is Role.PROMOTED for x in each.scores.items())
    banned = {node for node, score in scores if score <= MINUS_INFINITY}
    return tuple(each.name for each in work.nodes if each.in_maintenance or each.name in banned)


def _own_attributes(status: ClusterStatus) -> tuple[tuple[str, str], ...]:
    return next((each.attributes for each in status.nodes if each.name == status.local_node), ())
