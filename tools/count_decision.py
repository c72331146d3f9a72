"""Count the size of the decision that moves services: `python tools/count_decision.py [SRC]`.

Branches are ifs, loops, comprehensions and their filters, cases, and each `and` or `or`. Rules are
the results that a function can choose in the diagnosis, the prospects and the policies: each
mention of a condition, a prospect, a reason or a time constant, other than in a comparison.
"""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path

BRANCHES = (ast.If, ast.IfExp, ast.For, ast.While, ast.match_case)
RESULTS = ("Condition", "Prospect", "Reason")
PLACING = {
    "services": "failover/* observer service_watch watch survey inbox failback preference"
    " warm_server own_answers probe_obstacles readiness needs",
    "commands/service": "own_answers",
    "scheduler/state": "stateless warm_servers working_addresses",
    "scheduler/transition": "successors warm_moves",
    "replica/member": "stateless/* operations/announcer",
    "model": "stateless gateways",
    "adapters/host": "neighbors places known_hosts uplinks client_network address_probes replies"
    " connections segment",
    "daemon": "network_survey stateless",
}
"""By folder: all modules that have a say in which node gets an address."""


def count_branches(node: ast.AST) -> int:
    """Return the branches of one node, without those of its children."""
    if isinstance(node, ast.BoolOp):
        return len(node.values) - 1
    if isinstance(node, ast.comprehension):
        return 1 + len(node.ifs)
    return int(isinstance(node, BRANCHES))


def count_results(node: ast.AST) -> int:
    """Return how many results a piece of code names."""
    if isinstance(node, ast.Compare | ast.pattern):
        return 0
    if isinstance(node, ast.Attribute):
        return int(isinstance(node.value, ast.Name) and node.value.id in RESULTS)
    if isinstance(node, ast.Name):
        return int("_MS" in node.id)
    return sum(map(count_results, ast.iter_child_nodes(node)))


def nodes_of(*files: Path) -> Iterator[ast.AST]:
    """Yield all syntax nodes of these files."""
    for each in files:
        yield from ast.walk(ast.parse(each.read_text()))


def main(source: str = "src") -> None:
    """Print the counts for a source folder."""
    folder, host = (
        Path(source, "paceline/services/failover"),
        Path(source, "paceline/adapters/host"),
    )
    files = sorted(folder.glob("*.py"))
    meter = [each for each in (host / "replies.py", host / "connections.py") if each.exists()]
    judging = nodes_of(*(folder / f"{x}.py" for x in ("diagnosis", "prospects", "policies")))
    classes = (x for x in nodes_of(folder / "memory.py") if isinstance(x, ast.ClassDef))
    names = {each.id for each in nodes_of(*files) if isinstance(each, ast.Name)}
    placing = [
        file
        for parent, modules in PLACING.items()
        for module in modules.split()
        for file in Path(source, "paceline", parent).glob(f"{module}.py")
    ]
    counts = {
        "rules": sum(count_results(x) for x in judging if isinstance(x, ast.FunctionDef)),
        "branches": sum(map(count_branches, nodes_of(*files))),
        "branches that read the kernel's counters": sum(map(count_branches, nodes_of(*meter))),
        "time constants": sum("_MS" in each for each in names),
        "remembered fields": sum(isinstance(x, ast.AnnAssign) for one in classes for x in one.body),
        "lines": sum(len(each.read_text().splitlines()) for each in files),
        f"branches in all {len(placing)} files that place an address": sum(
            map(count_branches, nodes_of(*placing))
        ),
    }
    for name, count in counts.items():
        print(f"{count:5} {name}")


if __name__ == "__main__":
    main(*sys.argv[1:])
