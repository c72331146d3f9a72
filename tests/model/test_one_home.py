"""Small ideas that used to be copied all over the source have one home. Use it."""

import re
from pathlib import Path

import pytest

import paceline

SOURCE = Path(paceline.__file__).parent
HOMES = {
    "adapters/clients/command_socket.py": r'/api\.sock"',
    "model/values/booleans.py": r'"(yes|no)",\s+("\w+",\s+)*"o(n|ff)"',
    "model/identifiers.py": r"""\.partition\(["']:["']\)\[0\]""",
    "ports/daemon.py": r'(?<!    )\{"do":|\{\n +"do":',
}


@pytest.mark.parametrize(("home", "pattern"), HOMES.items(), ids=list(HOMES))
def test_idea_is_written_only_in_its_home(home: str, pattern: str) -> None:
    found = [path for path in SOURCE.rglob("*.py") if re.search(pattern, path.read_text("utf-8"))]
    assert [str(path.relative_to(SOURCE)) for path in found] == [home]
