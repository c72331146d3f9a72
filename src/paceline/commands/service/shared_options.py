"""Let several recipes share one command, although they declare an option of one name differently.

The command line is parsed before the recipe is known. So an option that is a flag for one and takes
a value for another is declared as `--NAME[=VALUE]`, and is read again for the chosen recipe.
"""

from collections.abc import Collection, Iterable
from dataclasses import replace

from paceline.commands.request.contract import Request, UsageError
from paceline.commands.request.options import Takes, option_name, options_by_name
from paceline.commands.service.answers import all_options, declaration
from paceline.commands.service.recipe import Recipe


def merge_declarations(declarations: Iterable[str]) -> tuple[str, ...]:
    """Return one declaration for each name."""
    merged: dict[str, str] = {}
    for declared in declarations:
        name = option_name(declared)
        if options_by_name((merged.setdefault(name, declared),)) != options_by_name((declared,)):
            merged[name] = f"{name}[=<value>]"
    return tuple(merged.values())


def read_for(recipe: Recipe, request: Request) -> Request:
    """Return the request as a command of this recipe alone would get it. Raises UsageError."""
    options, bare, values = dict(request.options), request.bare_options, set[int]()
    for name, takes in options_by_name(map(declaration, all_options(recipe))).items():
        if takes is Takes.NOTHING and request.value(name):
            raise UsageError(f"option --{name} must not have an argument", shows_usage=True)
        if takes is Takes.VALUE and name in bare:
            if (at := bare[name]) is None or -at > len(request.arguments):
                raise UsageError(f"option --{name} requires argument", shows_usage=True)
            options[name] = request.arguments[at]
            values.add(at)
    return replace(request, options=options, arguments=_without(request, values), bare_options={})


def possible_names(request: Request) -> tuple[str, ...]:
    """Return the arguments that no recipe can take for an option's value, or else all."""
    return _without(request, request.bare_options.values()) or request.arguments


def _without(request: Request, positions: Collection[int | None]) -> tuple[str, ...]:
    numbered = enumerate(request.arguments, start=-len(request.arguments))
    return tuple(word for at, word in numbered if at not in positions)


def has_options(recipe: Recipe, names: Iterable[str]) -> bool:
    """Say whether a recipe has all of these options."""
    return {each.name for each in all_options(recipe)}.issuperset(names)
