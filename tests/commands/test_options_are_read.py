"""Each option of a pcs command is read by that command's code, or the inventory says why not.

This finds an option that was declared and then forgotten. The commands' own tests show the effects.
"""

import dataclasses
import functools
import importlib
from types import CodeType, FunctionType, ModuleType

from paceline.cli.inventory import inventory
from paceline.commands.dispatch.reading import implied_options
from paceline.commands.dispatch.table import all_commands
from paceline.commands.request.contract import Command, Needs, Outcome, Request
from paceline.commands.request.options import option_name
from paceline.commands.service.kinds import built_in_recipes
from paceline.model.rights import Right

PACKAGE = "paceline.commands"


def names_in(function):
    """Return the constants and names of a function, and the objects that the names stand for."""
    found, names, codes = [], set(), [function.__code__]
    for code in codes:
        names.update(code.co_names)
        codes += [each for each in code.co_consts if isinstance(each, CodeType)]
        found += code.co_consts
    scopes = [function.__globals__]
    scopes += [vars(importlib.import_module(name)) for name in names if name.startswith(PACKAGE)]
    scopes += [vars(each) for n in names if isinstance(each := scopes[0].get(n), ModuleType)]
    found += [scope.get(name) for scope in scopes for name in names - {"COMMANDS"}]
    return [*found, *names & {"open_peers"}]


def parts_of(value):
    if isinstance(value, tuple | list | set | frozenset):
        return value
    if isinstance(value, dict):
        return [*value, *value.values()]
    if isinstance(value, functools.partial):
        return [value.func, value.args, value.keywords]
    if value is Request or not str(getattr(value, "__module__", "")).startswith(PACKAGE):
        return ()
    if isinstance(value, FunctionType):
        cells = [cell.cell_contents for cell in value.__closure__ or ()]
        return [*cells, value.__defaults__, value.__kwdefaults__, *names_in(value)]
    if isinstance(value, type):
        members = vars(value).values()
        return [getattr(each, "fget", getattr(each, "__func__", each)) for each in members]
    fields = getattr(type(value), "__annotations__", ())
    return [type(value), *(getattr(value, name, None) for name in fields)]


def unread_options(command):
    """Return the options whose names appear nowhere in the code that the handler can reach."""
    reached, seen = [command.handler], set()
    if command.words.startswith(("service add", "service update")):  # They load recipes by name.
        reached += built_in_recipes()
    for value in reached:
        if id(value) not in seen:
            seen.add(id(value))
            reached += parts_of(value)
    # The dispatcher reads these: --force turns errors into warnings, the timeout limits each call.
    read = {"force", *(each for each in reached if isinstance(each, str))}
    read |= {"request-timeout"} if "open_peers" in read else set()
    declared = set(map(option_name, command.options))
    if command.right is not Right.READ:
        declared |= implied_options(command.needs) & {"dry-run"}
    return declared - read


def test_options_that_no_code_reads_are_those_that_the_inventory_lists():
    unread = {
        (f"pcs {command.words}", f"-{name}" if len(name) == 1 else f"--{name}")
        for command in all_commands()
        for name in unread_options(command)
    }
    sections = [each for each in inventory() if each.kind.startswith("pcs ")]
    assert unread == {(each.kind, option.name) for each in sections for option in each.options}


def test_forgotten_option_is_found():
    [real] = [each for each in all_commands() if each.words == "resource cleanup"]
    assert unread_options(dataclasses.replace(real, options=("strict", "new=<x>"))) == {"new"}
    writer = Command(
        words="x", handler=lambda *_: Outcome(), help="", needs=Needs.CIB, right=Right.WRITE
    )
    assert unread_options(writer) == {"dry-run"}
