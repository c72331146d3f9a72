"""Each word, option, tool, exit status, call and name that the old release took is taken."""

import json
import re
from collections import defaultdict
from pathlib import Path

import pytest
from old_release import TODAY, Release, old_release

from paceline.commands.dispatch.reading import own_options, read_words
from paceline.commands.dispatch.table import all_commands
from paceline.commands.request.contract import UsageError
from paceline.commands.request.options import parse_words
from paceline.lab.upgrade.history import RELEASES

SCRIPT = Path(__file__).with_name("declared.py")

GONE = {"crm_resource --element=VALUE": "it is a switch in Pacemaker; the value was ignored"}
"""What is not taken any more, each with the reason; the changelog lists them."""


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


def test_abbreviations_of_the_last_release_keep_their_meaning() -> None:
    """If this fails, add the new option to its command's `later_options`."""
    before = defaultdict(set)
    for line in json.loads(old_release(RELEASES[-1]).run(SCRIPT))["commands"]:
        if found := re.match(r"(.*) --([\w-]{2,})", line):
            before[found[1]].add(found[2])
    lost = []
    for command in all_commands():
        old, known = before[command.words], own_options(command)
        for name, short in ((x, x[:size]) for x in old for size in range(1, len(x))):
            if sum(each.startswith(short) for each in old) == 1:
                try:
                    parsed = parse_words([f"--{short}", "1"], known, later=command.later_options)
                    is_kept = name in (*parsed.options, *parsed.words)
                except UsageError:
                    is_kept = False
                lost += [] if is_kept else [f"{command.words} --{short}"]
    assert lost == []


@pytest.mark.parametrize(("short", "name"), [("u", "unit"), ("up", "update")])
def test_later_option_has_the_abbreviations_that_were_free(short: str, name: str) -> None:
    assert name in read_words(["service", "add", "unit", "db", f"--{short}", "x"])[0].options
