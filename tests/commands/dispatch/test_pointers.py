"""Terms that administrators try as commands lead to the real commands."""

import pytest
from tests.commands.command_line import CommandLine

from paceline.commands.dispatch.pointers import POINTERS
from paceline.commands.dispatch.reading import read_words
from paceline.commands.dispatch.table import PROGRAMS, SUMMARIES
from paceline.commands.dispatch.usage import FIRST_STEPS

TERMS = [term for terms in POINTERS for term in terms.split(", ")]


@pytest.mark.parametrize(
    ("typed", "command"),
    [
        ("failover", "resource move"),
        ("Failover web --force", "resource move"),
        ("fence node2", "stonith fence"),
        ("backup", "config backup"),
        ("restore", "config restore"),
        ("log", "history"),
        ("resource logs", "logs"),
        ("journal", "agent-log"),
        ("setup", "cluster setup"),
        ("bootstrap", "cluster setup"),
        ("maintenance", "node maintenance"),
        ("standby node1", "node standby"),
        ("vip", "resource create"),
        ("troubleshoot", "doctor"),
        ("resource start web", "resource enable"),
        ("node add node3", "cluster node add"),
    ],
)
def test_term_fails_and_names_the_command(typed: str, command: str) -> None:
    status, out, err = CommandLine()(typed)
    assert (status, out) == (1, "")
    assert f"\n  pcs {command} " in err
    assert "Did you mean" not in err


@pytest.mark.parametrize("typed", ["help failover", "failover --help"])
def test_help_for_a_term_names_the_command(typed: str) -> None:
    assert "pcs resource move" in CommandLine().ok(typed)


def test_every_term_is_reachable_and_listed_once() -> None:
    assert len(TERMS) == len(set(TERMS))
    assert not set(TERMS) & set(SUMMARIES)
    for term in TERMS:
        assert CommandLine()(term)[2].startswith(f"'{term}' is not a command. You may want"), term


def test_every_suggested_command_exists() -> None:
    suggested = {command for rows in (*POINTERS.values(), FIRST_STEPS) for command, _ in rows}
    for command in suggested - {"--version", "COMMAND --help", *PROGRAMS}:
        assert read_words(command.replace("[", "").replace("]", "").split())[1], command


def test_misspelled_program_gets_a_suggestion() -> None:
    assert "Did you mean 'simulate'" in CommandLine()("simulat")[2]


def test_program_after_an_option_is_not_called_unknown() -> None:
    assert "'top' must be the first argument" in CommandLine()("-f cib.xml top")[2]
