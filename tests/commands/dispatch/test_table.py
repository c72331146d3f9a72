"""The table of commands agrees with what the commands say of themselves."""

import pkgutil
from importlib import import_module

import pytest

import paceline.commands
from paceline.cli.main import ENTRY_POINTS
from paceline.commands.dispatch.routing import find_route
from paceline.commands.dispatch.table import (
    AREAS,
    MODULES,
    PROGRAMS,
    ROW_WORDS_MAX,
    all_commands,
    commands_in,
    commands_of,
    find_module,
)
from paceline.commands.request.contract import Command
from paceline.model.rights import Right


def _spellings(command: Command) -> tuple[str, ...]:
    return (command.words, *(alias.words for alias in command.aliases))


@pytest.mark.parametrize("module", sorted(set(MODULES.values())))
def test_command_is_found_in_the_one_module_that_its_words_name(module: str) -> None:
    for command in commands_in(module):
        for spelling in _spellings(command):
            assert find_module(spelling.split()) == module, spelling


@pytest.mark.parametrize("words", sorted(MODULES))
def test_row_of_the_table_begins_a_command_of_its_module(words: str) -> None:
    known = [each for command in commands_in(MODULES[words]) for each in _spellings(command)]
    assert any(f"{each} ".startswith(f"{words} ") for each in known)
    assert len(words.split()) <= ROW_WORDS_MAX


@pytest.mark.parametrize("first_word", sorted(AREAS))
def test_words_mean_the_same_with_one_module_loaded_as_with_all(first_word: str) -> None:
    everything = commands_of(first_word)
    spelled = {each for command in everything for each in _spellings(command)} | set(MODULES)
    for spelling in sorted(each for each in spelled if each.split()[0] == first_word):
        for words in (spelling.split(), [*spelling.split(), "x"]):
            alone = find_route(words, commands_in(find_module(words) or ""))
            assert alone == find_route(words, everything), words


def test_no_module_with_commands_is_missing() -> None:
    folder = paceline.commands.__path__
    names = [found.name for found in pkgutil.walk_packages(folder, "paceline.commands.")]
    declaring = {
        name
        for name in names
        if any(isinstance(each, Command) for each in getattr(import_module(name), "COMMANDS", ()))
    }
    assert declaring == {f"paceline.commands.{module}" for module in MODULES.values()}


def test_help_names_every_first_word() -> None:
    assert set(AREAS) == {words.split()[0] for words in MODULES}
    assert set(PROGRAMS) == {*ENTRY_POINTS, "simulate"}


def test_every_command_says_what_right_it_needs() -> None:
    for command in all_commands():
        assert isinstance(command.right, Right), command.words
        assert command.right is not Right.MEMBER, f"{command.words}: people have no certificate"


GRAVE = (
    "stonith fence", "stonith confirm", "stonith history cleanup", "stonith sbd disable",
    "stonith sbd device setup", "stonith sbd watchdog test", "stonith update-scsi-devices",
    "quorum unblock", "quorum expected-votes", "quorum update", "quorum device delete",
    "cluster start", "cluster stop", "cluster kill", "cluster destroy", "cluster setup",
    "cluster node add", "cluster node remove", "cluster node clear", "cluster authkey corosync",
    "cluster authkey remote",
    "cluster uidgid add", "host auth", "host deauth", "pcsd deauth", "pcsd sync-certificates",
    "qdevice destroy", "booth ticket grant", "booth ticket revoke", "config restore",
)  # fmt: skip
"""They fence, take votes away, say that nothing runs on a node, or give and take keys."""


@pytest.mark.parametrize("words", GRAVE)
def test_grave_command_needs_the_right_to_everything(words: str) -> None:
    (command,) = (each for each in all_commands() if each.words == words)
    assert command.right is Right.EVERYTHING


def test_nothing_that_changes_the_configuration_is_for_readers() -> None:
    verbs = {
        "add", "assign", "clear", "create", "delete", "disable", "enable", "remove", "set",
        "standby", "unassign", "unset", "update",
    }  # fmt: skip
    for command in all_commands():
        does_nothing = command.words == "stonith history update"
        if verbs.intersection(command.words.split()) and not does_nothing:
            assert command.right in (Right.WRITE, Right.EVERYTHING), command.words
