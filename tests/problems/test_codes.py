"""Every problem code in the finder is in the reference."""

import re
from pathlib import Path

import paceline.problems

REFERENCE = Path(__file__).parents[2] / "docs/reference/problems.md"


def test_every_code_is_documented() -> None:
    source = "".join(each.read_text() for each in Path(paceline.problems.__path__[0]).glob("*.py"))
    codes = set(re.findall(r'(?:\bcode=|_about\(\s*\w+,\s*)"([a-z-]+)"', source)) - {"endless"}
    assert len(codes) > 30
    assert codes - set(re.findall(r"`([a-z-]+)`", REFERENCE.read_text())) == set()
