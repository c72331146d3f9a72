"""Each word, option, tool, exit status, call and name that the old release took is taken."""

import json
from pathlib import Path

import pytest
from old_release import TODAY, Release

SCRIPT = Path(__file__).with_name("declared.py")

GONE = dict.fromkeys(
    ("PACELINE_LAB_LAUNCHERS", "PACELINE_LAUNCHER_TRIED"), "internal to the compiled launcher"
)
"""What is not taken any more, each with the reason. The changelog lists what the manual had."""


@pytest.fixture(scope="module")
def today() -> dict[str, list[str]]:
    """Return what this release declares."""
    return dict(json.loads(TODAY.run(SCRIPT)))


def test_all_that_the_old_release_took_is_taken(old: Release, today: dict[str, list[str]]) -> None:
    before: dict[str, list[str]] = json.loads(old.run(SCRIPT))
    assert all(before.values())
    missing = {
        line: heading
        for heading, lines in before.items()
        for line in lines
        if line not in today[heading] and line not in GONE
    }
    assert missing == {}
