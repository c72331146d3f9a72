"""The repertoire against the real tables of commands and tools."""

import shlex

import pytest

from paceline.commands.dispatch.reading import read_words
from paceline.commands.dispatch.table import all_commands
from paceline.commands.tools.table import TOOLS
from paceline.model.rights import Right
from paceline.sim.admins.drawing import forms_of
from paceline.sim.admins.procedures import (
    HANDS_OFF,
    PROCEDURES,
    REPLACE_REMOTE,
    UPGRADE_APPLICATION,
)
from paceline.sim.admins.repertoire import EXCEPTIONS, REPERTOIRE

EXCEPTED = [words for commands in EXCEPTIONS.values() for words in commands]


def changing_commands() -> set[str]:
    rights = {command.words: command.right for command in all_commands()}
    rights |= {name: row.right for name, row in TOOLS.items()}
    return {words for words, right in rights.items() if right not in (Right.NOTHING, Right.READ)}


def command_of(form: str) -> str:
    program, *words = shlex.split(form)
    if program != "pcs":
        assert program in TOOLS, form
        return program
    _, route = read_words(words)
    assert route is not None, form
    return route.command.words


@pytest.fixture(scope="module")
def played() -> set[str]:
    entries = (*REPERTOIRE, *PROCEDURES, *HANDS_OFF, REPLACE_REMOTE)
    lines = [line for entry in entries for line in (entry.line, *entry.then, *entry.undo)]
    typed = [line for line in lines if not line.startswith(UPGRADE_APPLICATION)]
    return {command_of(form) for line in typed for form in forms_of(line)}


def covers(exception: str, command: str) -> bool:
    return f"{command} ".startswith(f"{exception} ")


def test_every_command_that_changes_a_cluster_is_played_or_excepted(played: set[str]) -> None:
    left = changing_commands() - played
    missing = {words for words in left if not any(covers(each, words) for each in EXCEPTED)}
    assert not missing, "add these to REPERTOIRE or EXCEPTIONS in sim/admins/repertoire.py"


def test_every_exception_names_a_command_that_is_not_played(played: set[str]) -> None:
    commands = changing_commands()
    for exception in EXCEPTED:
        covered = {words for words in commands if covers(exception, words)}
        assert covered, f"no command begins with '{exception}'"
        assert not covered & played, f"'{exception}' is in the repertoire"
