"""In which order nodes are tried: by score, by what is there, by room."""

from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.work import Node, Resource, Work

TieKey = tuple[int, bool, str]


def node_key(work: Work, rsc: Resource, name: str) -> tuple[int, TieKey]:
    """Return the key by which a resource's nodes are sorted, best first."""
    node = work.node_by_name[name]
    score = rsc.scores[name] if node.can_run() else MINUS_INFINITY
    return -score, _tie_key(work, node, rsc.current_node)


def _tie_key(work: Work, node: Node, current: Node | None) -> TieKey:
    """Of nodes with equal scores prefer the least loaded, then the current one, then by name."""
    if work.options.placement == "minimal":
        return 0, False, node.name
    return node.assigned_count, node is not current, node.name


def sort_nodes(work: Work, rsc: Resource) -> list[Node]:
    """Return the nodes a resource knows, the best first."""
    if work.options.placement == "balanced":
        from functools import cmp_to_key

        def compare(a: str, b: str) -> int:
            left, right = node_key(work, rsc, a), node_key(work, rsc, b)
            if left[0] != right[0]:
                return left[0] - right[0]
            by_capacity = has_capacity_order(work.node_by_name[a], work.node_by_name[b])
            if by_capacity:
                return by_capacity
            return (left > right) - (left < right)

        names = sorted(rsc.scores, key=cmp_to_key(compare))
    else:
        names = sorted(rsc.scores, key=lambda name: node_key(work, rsc, name))
    return [work.node_by_name[name] for name in names]


def find_best_node(work: Work, rsc: Resource) -> Node | None:
    """Return the first of `sort_nodes`, if the resource may run there."""
    highest = 0
    best: list[Node] = []
    for name, score in rsc.scores.items():
        if score >= highest and (node := work.node_by_name[name]).can_run():
            if score > highest:
                highest, best = score, []
            best.append(node)
    if not best:
        return None
    if work.options.placement == "balanced":
        # Capacities of several kinds have no total order, so only the same sort finds the same.
        return sort_nodes(work, rsc)[0]
    current = rsc.current_node
    return min(best, key=lambda node: _tie_key(work, node, current))


def has_capacity_order(left: Node, right: Node) -> int:
    """Compare free capacities: negative if `left` has more of more kinds."""
    result = 0
    for name in sorted(set(left.free) | set(right.free)):
        a, b = left.free.get(name, 0), right.free.get(name, 0)
        result += (a < b) - (a > b)
    return result
