"""Each problem whose first step is a command has a test that follows it."""

import ast
from collections.abc import Iterator
from pathlib import Path

import paceline.foresight.design
import paceline.problems
from paceline.model.health.problem_kinds import PROBLEM_KINDS

TESTS = Path(__file__).parents[2]
TABLES = {
    "problems/advice/test_advice_in_cluster.py": "CASES",
    "problems/advice/test_advice_in_pair.py": "CASES",
    "problems/advice/test_advice_on_hosts.py": "CASES",
    "problems/advice/test_advice_in_migration.py": "CASES",
    "sim/admins/test_problems.py": "TROUBLES",
    "commands/test_design_check.py": "MISTAKES",
    "lab/test_advice_live.py": "CASES",
    "lab/test_advice_under_systemd.py": "CASES",
    "lab/test_lost_redundancy.py": "cured_on",
    "lab/test_watchdog_resets.py": "cured_on",
}
"""Dictionaries of cases. A case begins with its code, or is listed under the problem's id."""


def followed_codes() -> Iterator[str]:
    for path, name in TABLES.items():
        (table,) = (
            each.value
            for each in ast.walk(ast.parse((TESTS / path).read_text()))
            if isinstance(each, ast.Assign | ast.AnnAssign)
            if ast.unparse(each.target if isinstance(each, ast.AnnAssign) else each.targets[0])
            == name
        )
        for key, case in zip(table.keys, table.values, strict=True):
            first = (getattr(case, "args", None) or getattr(case, "elts", None) or [key])[0]
            yield first.value.partition(":")[0]


def begins_without_command(call: ast.Call) -> bool:
    """Say whether a call that makes a problem shows that its first step has no command."""
    named = {each.arg: each.value for each in call.keywords}
    maker = ast.unparse(call.func)
    if maker == "Mistake":
        return "commands" not in named
    if maker == "_about":
        remedies = call.args[5:]
    elif maker in ("Problem", "warning"):
        given = named.get("remedies", ast.Tuple(elts=[]))
        remedies = given.elts if isinstance(given, ast.Tuple) else [given]
    else:
        return False
    first = [ast.unparse(each) for each in remedies[:1]]
    return all(each.startswith("Remedy(") and "command=" not in each for each in first)


def makers_in(function: ast.FunctionDef) -> Iterator[tuple[str, bool]]:
    """Yield the code of each problem that a function makes, and whether it may have a command."""
    calls = [each for each in ast.walk(function) if isinstance(each, ast.Call)]
    replaced = {y.arg for x in calls if ast.unparse(x.func) == "replace" for y in x.keywords}
    for call in calls:
        named = [each.value for each in call.keywords if each.arg == "code"]
        if ast.unparse(call.func) == "_about":
            named = call.args[1:2]
        for code in (x for each in named for x in ast.walk(each) if isinstance(x, ast.Constant)):
            yield code.value, "remedies" in replaced or not begins_without_command(call)


def codes_without_command() -> set[str]:
    folders = (*paceline.problems.__path__, *paceline.foresight.design.__path__)
    modules = (ast.parse(x.read_text()) for each in folders for x in Path(each).glob("*.py"))
    functions = (x for each in modules for x in ast.walk(each) if isinstance(x, ast.FunctionDef))
    made = [x for each in functions for x in makers_in(each)]
    return {code for code, _ in made} - {code for code, may_have in made if may_have}


def test_every_first_command_is_followed_by_a_test() -> None:
    followed = set(followed_codes())
    assert followed <= PROBLEM_KINDS.keys()
    assert PROBLEM_KINDS.keys() - followed - codes_without_command() == set()
