"""Small mistakes: where they are made, which tests they are shown to, and who notices them."""

import shutil
from collections.abc import Sequence
from pathlib import Path

import pytest
from mutate import IMPORT, Enclosure, Recorded, choose_tests
from mutate_places import Mistake, find_mistakes

CHECKOUT = Path(__file__).resolve().parents[2]
MODULE = "src/paceline/daemon/notify.py"


def changes(source: str) -> set[str]:
    """Return what stands in the place of what, in a function around the source."""
    text = "def f():\n    " + source.replace("\n", "\n    ")
    return {f"{one.old} -> {one.new}" for one in find_mistakes("m.py", text.encode())}


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("file.flush()", {"file.flush() -> pass"}),
        ("self.known = x", {"self.known = x -> pass"}),
        ("known = x", set()),
        ("return x, not y", {"not y -> (y)"}),
        ("if x:\n    y = 1", {"x -> True", "x -> False"}),
        ("return a < b", {"a < b -> (a <= b)"}),
        ("return a and b", {"a and b -> (b)", "a and b -> (a)"}),
        ("return a in ('x', 'y')", {
            "a in ('x', 'y') -> (a not in ('x', 'y'))", "('x', 'y') -> (('y',))",
            "('x', 'y') -> (('x',))",
        }),
        ("x = g(one, off=two)", {"two -> one"}),
        ("x = g(True)", {"True -> False"}),
        ("x = A | B", {"A | B -> (A)", "A | B -> (B)"}),
        ("raise ValueError(f'{x + 1}')", {"raise ValueError(f'{x + 1}') -> pass"}),
        ("x: A | B = 1", set()),
        ("class A(Struct, frozen=True): ...", set()),
        ("LOG.info('a', not x)", set()),
        ("check(x > 1, 'why')", set()),
    ],
)  # fmt: skip
def test_mistakes_are_those_that_people_make(source: str, expected: set[str]) -> None:
    assert changes(source) == expected


@pytest.mark.long
def test_every_mistake_leaves_a_module_that_can_be_read() -> None:
    for path in sorted((CHECKOUT / "src/paceline/daemon").glob("*.py")):
        source = path.read_bytes()
        for mistake in find_mistakes(path.name, source):
            compile(mistake.made_in(source), path.name, "exec")


def mistake(function: str, new: str = "pass") -> Mistake:
    """Return a mistake in the module, in this function."""
    found = find_mistakes(MODULE, (CHECKOUT / MODULE).read_bytes())
    return next(one for one in found if one.function == function and one.new == new)


def recorded(seconds: float, *lines: int) -> Recorded:
    return Recorded(seconds=seconds, lines={MODULE: frozenset(lines)} if lines else {})


def test_tests_of_the_changed_line_are_run_cheapest_first_within_a_budget() -> None:
    inside = mistake("ServiceNotifier.tell", "True")
    tests = {
        "dear": recorded(2, inside.line),
        "cheap": recorded(1, inside.line),
        "too dear": recorded(1000, inside.line),
        "other line": recorded(0, 10_000),
        "other module": recorded(0),
    }
    assert choose_tests(inside, tests) == ["cheap", "dear"]
    assert choose_tests(at_the_top(""), tests) == ["other line", "cheap", "dear"]
    importing = {"tests/daemon/test_notify.py::reads_only_a_constant": recorded(0)}
    assert choose_tests(at_the_top(""), importing) == list(importing)


def at_the_top(text: str) -> Mistake:
    return Mistake(path=MODULE, line=1, start=0, end=0, old="", new=text, function="")


@pytest.mark.parametrize(
    ("test", "failures", "is_noticed"),
    [
        ("tests/replica/a", [True], True),
        ("tests/daemon/a", [True, False, True], True),
        ("tests/daemon/a", [True, True], False),
        ("tests/daemon/a", [True, False, False], False),
    ],
    ids=["without-a-clock", "confirmed", "fails-without-it", "failed-by-load"],
)
def test_failure_of_a_test_that_reads_a_clock_has_to_be_confirmed(
    test: str, failures: list[bool], is_noticed: bool
) -> None:
    class Scripted(Enclosure):
        def __init__(self) -> None:
            pass

        def _first_failure(self, tests: Sequence[str], mistake: Mistake | None) -> str:
            return tests[0] if failures.pop(0) else ""

    assert Scripted().show(at_the_top(""), [test]) == test * is_noticed
    assert not failures


@pytest.mark.skipif(
    not shutil.which("bwrap") or not (CHECKOUT / ".venv/bin/python").exists(),
    reason="needs bubblewrap and .venv",
)
@pytest.mark.long
def test_mistake_is_noticed_in_the_copy_and_nothing_else_is_changed(tmp_path: Path) -> None:
    before = (CHECKOUT / MODULE).read_bytes()
    enclosure = Enclosure(tmp_path)
    known = enclosure.record(["tests/daemon/test_notify.py"], [MODULE])
    harmful = mistake("ServiceNotifier.tell", "True")
    tests = choose_tests(harmful, known)
    assert enclosure.show(harmful, tests) in tests
    assert enclosure.show(at_the_top(""), tests) == ""
    assert enclosure.show(at_the_top("raise ValueError\n"), tests) == IMPORT
    with pytest.raises(SystemExit, match="cannot collect"):
        enclosure.show(at_the_top(""), ["tests/daemon/test_notify.py::test_that_is_gone"])
    assert (CHECKOUT / MODULE).read_bytes() == before
    assert (tmp_path / MODULE).read_bytes() == before
