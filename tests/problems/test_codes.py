"""The finder, the table of problem kinds and the reference have the same codes."""

import re
from pathlib import Path

import paceline.foresight.design
import paceline.problems
from paceline.model.health.problem_kinds import PROBLEM_KINDS

REFERENCE = Path(__file__).parents[2] / "docs/reference/problems.md"


def test_every_code_is_declared() -> None:
    folders = (*paceline.problems.__path__, *paceline.foresight.design.__path__)
    source = "".join(each.read_text() for folder in folders for each in Path(folder).glob("*.py"))
    codes = set(re.findall(r'(?:\bcode=|_about\(\s*\w+,\s*)"([a-z-]+)"', source)) - {"endless"}
    assert len(codes) > 30
    assert codes - PROBLEM_KINDS.keys() == set()


def test_reference_describes_exactly_the_declared_codes() -> None:
    cells = re.findall(r"(?m)^\| (`[^|]+) \|", REFERENCE.read_text().partition("## JSON")[0])
    assert set(re.findall(r"`([a-z-]+)`", " ".join(cells))) == PROBLEM_KINDS.keys()
