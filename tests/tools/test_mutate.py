"""Small mistakes: where they are made, which tests they are shown to, and who notices them."""

import shutil
from pathlib import Path

import pytest
from mutate import Enclosure, choose_tests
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
        ("LOG.info('a', not x)", set()),
        ("check(x > 1, 'why')", set()),
    ],
)  # fmt: skip
def test_mistakes_are_those_that_people_make(source: str, expected: set[str]) -> None:
    assert changes(source) == expected


def test_every_mistake_leaves_a_module_that_can_be_read() -> None:
    for path in sorted((CHECKOUT / "src/paceline/daemon").glob("*.py")):
        source = path.read_bytes()
        for mistake in find_mistakes(path.name, source):
            compile(mistake.made_in(source), path.name, "exec")


def mistake(function: str, new: str = "pass") -> Mistake:
    """Return a mistake in the module, in this function."""
    found = find_mistakes(MODULE, (CHECKOUT / MODULE).read_bytes())
    return next(one for one in found if one.function == function and one.new == new)


def test_nearest_tests_are_asked_first() -> None:
    tell = f"{MODULE}:ServiceNotifier.tell"
    calls = {
        "tests/daemon/test_loop.py::much": ["a:x", "b:y", tell],
        "tests/daemon/test_loop.py::little": [tell],
        "tests/daemon/test_loop.py::other": ["a:x"],
        "tests/daemon/test_notify.py::good": [tell],
        "tests/daemon/test_notify.py::fails": [],
    }
    assert choose_tests(mistake("ServiceNotifier.tell", "True"), calls) == [
        "--deselect=tests/daemon/test_notify.py::fails",
        "tests/daemon/test_notify.py",
        "tests/daemon/test_loop.py::little",
        "tests/daemon/test_loop.py::much",
    ]


@pytest.mark.skipif(
    not shutil.which("bwrap") or not (CHECKOUT / ".venv/bin/python").exists(),
    reason="needs bubblewrap and .venv",
)
def test_mistake_is_noticed_in_the_copy_and_nothing_else_is_changed(tmp_path: Path) -> None:
    before = (CHECKOUT / MODULE).read_bytes()
    enclosure = Enclosure(tmp_path)
    tests = ["tests/daemon/test_notify.py"]
    found = enclosure.show(mistake("ServiceNotifier.tell", "True"), tests)
    assert found.startswith("tests/daemon/test_notify.py::")
    harmless = Mistake(path=MODULE, line=1, start=0, end=0, old="", new="", function="")
    assert enclosure.show(harmless, tests) == ""
    assert enclosure.show(harmless, [f"{tests[0]}::test_that_is_gone"]) == ""
    assert (CHECKOUT / MODULE).read_bytes() == before
    assert (tmp_path / MODULE).read_bytes() == before
