"""Phase: among many remote nodes, resources that few nodes can run get no score on the others.

A thousand connections would have a million scores that all say no. The places are the same; only
who asks for reasons gets every score.
"""

from paceline.model.configuration import ColocationConstraint, LocationConstraint
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.work import Kind, Node, Work

REMOTES_MIN = 33
"""Up to a ring's size all scores are cheap, and tables of them are read by people."""


def narrow(work: Work) -> None:
    """Note the nodes of connections, and of what has exclusive discovery on nodes named."""
    members = [node for node in work.nodes if not node.is_remote]
    if work.reasons is not None or len(work.nodes) - len(members) < REMOTES_MIN:
        return
    named, wide = _read_constraints(work)
    for rsc in work.resources:
        if rsc.kind is not Kind.PRIMITIVE or rsc.id in wide or rsc.container or rsc.fillers:
            continue
        if rsc.is_remote_connection:
            work.narrowed[rsc] = members
        elif rsc.id in named and not rsc.is_fence_device:
            work.narrowed[rsc] = named[rsc.id]


def _read_constraints(work: Work) -> tuple[dict[str, list[Node]], set[str]]:
    """Return each resource's exclusive nodes, and the resources of which more is said."""
    named: dict[str, list[Node]] = {}
    wide: set[str] = set()
    is_plain = True
    for each in work.snapshot.configuration.constraints:
        if isinstance(each, ColocationConstraint):
            wide.update((each.dependent, each.primary), *(one.resources for one in each.sets))
        elif isinstance(each, LocationConstraint) and each.discovery == "exclusive":
            node = work.node_by_name.get(each.node)
            is_plain &= not each.pattern
            wide.update(*(one.resources for one in each.sets))
            for name in each.resources:
                if node is None or node.bundle is not None or node.is_removed:
                    wide.add(name)
                elif node not in named.setdefault(name, []):
                    named[name].append(node)
    return named if is_plain else {}, wide


def keep_narrow(work: Work) -> None:
    """Ban what wishes have added beyond a resource's nodes."""
    for rsc, nodes in work.narrowed.items():
        names = {node.name for node in nodes}
        for name in rsc.scores:
            if name not in names:
                rsc.scores[name] = MINUS_INFINITY
