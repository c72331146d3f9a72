"""Tell all that a release takes: words, options, tools, calls between nodes, settings, names.

It is run by that release's own code, and finds the declarations wherever they stand.
"""

import inspect
import json
import pkgutil
import re
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

from places import find

import paceline

SETTING = re.compile(r"PACELINE_[A-Z_]+[A-Z]|PCS_SUITE_[A-Z_]+[A-Z]|PCS\.SETTINGS\.\w+")


def main() -> None:
    """Print one JSON object: under each heading a list of lines."""
    told = {
        "commands": commands(),
        "tools": tools(),
        "exit statuses": exit_statuses(),
        "programs behind a first word": find("paceline.cli", "ENTRY_POINTS"),
        "calls between nodes": (call[0] for call in find("paceline.ports", "CALLS")),
        "settings": settings(),
        "exported names": exported_names(),
    }
    print(json.dumps({heading: sorted(set(lines)) for heading, lines in told.items()}))


def commands() -> Iterator[str]:
    """Yield each command's words, the other words for it, and the options of each."""
    options_of = find("paceline.commands", "own_options")
    for command in find("paceline.commands", "all_commands")():
        options = [
            f"--{name}{x}"
            for name, takes in options_of(command).items()
            for x in VALUES[takes.name]
        ]
        yield command.words
        yield from (f"{command.words} {option}" for option in options)
        for alias in command.aliases:
            yield alias.words
            if alias.takes_arguments:
                yield from (f"{alias.words} {option}" for option in options)


VALUES = {"NOTHING": [""], "PLACE": [""], "VALUE": [" VALUE"], "MAYBE": ["", "=VALUE"]}
"""What may follow an option, by how it is declared."""


def tools() -> Iterator[str]:
    """Yield each low-level tool's options and commands; an option with a value says so."""
    load_usage = find("paceline.commands", "load_usage")
    common = [each for each in find("paceline.commands", "COMMON") if each.name == "text-fancy"]
    for name in find("paceline.commands", "USAGES", "TOOLS"):
        usage = load_usage(name)
        yield name
        yield from (f"{name} {words}" for words, _ in usage.commands)
        for option in (*usage.all_options, *common):
            forms = {"": ("",), "[": ("", "=VALUE")}.get(option.value[:1], ("=VALUE",))
            for takes in forms:
                yield from (f"{name} --{long}{takes}" for long in (option.name, *option.others))
                yield from (f"{name} -{letter}{takes}" for letter in option.short)


def exit_statuses() -> Iterator[str]:
    """Yield the exit statuses of all tools with their names."""
    for number, (name, _) in find("paceline.commands", "EXITS").items():
        yield f"{number} {name}"


def settings() -> Iterator[str]:
    """Yield the names in the environment that the source knows."""
    for path in Path(paceline.__file__).parent.rglob("*.py"):
        yield from SETTING.findall(path.read_text(encoding="utf-8"))


def exported_names() -> Iterator[str]:
    """Yield what each package itself offers to those who import it."""
    for found in pkgutil.iter_modules(paceline.__path__, "paceline."):
        package = import_module(found.name)
        names = getattr(package, "__all__", None) or [
            name
            for name, value in vars(package).items()
            if not name.startswith("_") and not inspect.ismodule(value)
        ]
        yield from (f"{found.name}.{name}" for name in names if found.ispkg)


if __name__ == "__main__":
    main()
