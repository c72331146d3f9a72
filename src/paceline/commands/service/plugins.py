"""Load the recipes of other packages through entry points. A faulty one costs only its own kind.

They are found on Python's path, and in `FOLDER`: the .deb and .rpm see no other packages, and their
own path changes with Python's version. Commands are declared before there are ports, so this module
looks at the files itself, as `import` does.
"""

import os
import re
import stat
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from functools import lru_cache
from importlib import invalidate_caches
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

from paceline.commands.request.options import EVERYWHERE
from paceline.commands.service.answers import NEEDS, NODES
from paceline.commands.service.recipe import Job, Option, OptionType, Plan, Recipe
from paceline.model.errors import InvalidRequestError, PacelineError, refusal
from paceline.model.service.services import FIRST_KINDS

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

GROUP = "paceline.recipes"
FOLDER = "/usr/local/lib/paceline/recipes"
_NAME = re.compile(r"[a-z][a-z0-9-]{1,31}")
_NAME_RULE = "2 to 32 lowercase letters, digits and dashes, beginning with a letter"
_RESERVED = EVERYWHERE | {
    NEEDS.name, NODES.name, "take-over", "open-ports", "wait", "dry-run", "check", "force", "json",
    "output-format", "request-timeout",
}  # fmt: skip
"""The options of `service add` and `update` themselves. A further one would disable recipes."""
_TYPES = {
    "address": OptionType.ADDRESS,
    "more-addresses": OptionType.ADDRESSES,
    "port": OptionType.PORT,
    "warm": OptionType.SWITCH,
}
"""Generic code reads these answers. Any other may have a meaning of the recipe's own."""
_Value = TypeVar("_Value", Recipe, Plan)


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Kinds:
    """Other packages' recipes that can be used, and why others cannot; both by kind."""

    recipes: Mapping[str, Recipe]
    problems: Mapping[str, str]


class _UnusableError(Exception):
    """A recipe breaks a rule of the interface."""


def load_plugins() -> Kinds:
    """Return the recipes of other packages.

    A process that runs for long notices a new package, because that changes its folder.
    """
    folders = (*(each for each in sys.path if each != FOLDER), FOLDER)
    return _load_all(tuple((each, _changed_ns(each)) for each in folders))


def _changed_ns(folder: str) -> int:
    try:
        return Path(folder).stat().st_ctime_ns
    except OSError:
        return 0


@lru_cache(maxsize=1)
def _load_all(_stamps: object) -> Kinds:
    if FOLDER in sys.path:
        sys.path.remove(FOLDER)
    invalidate_caches()
    absolute = [each for each in sys.path if each.startswith("/")]  # Never the user's own folder.
    trusted, added = _find_entry_points(absolute), _find_entry_points([FOLDER])
    exposure = _find_exposure(Path(FOLDER)) if added else ""
    if added and not exposure:
        sys.path.append(FOLDER)  # Last, so that it replaces none of Paceline's libraries.
        _forget_modules(FOLDER)
    recipes, problems, entries = {}, {}, [*trusted, *added]
    for entry in sorted(entries, key=lambda each: each.name):
        rivals = [_origin(each) for each in entries if each.name == entry.name]
        try:
            if entry.name in FIRST_KINDS:
                raise _UnusableError("Paceline has this kind itself, and uses its own recipe")
            if len(rivals) > 1:
                raise _UnusableError(f"it is declared by {' and '.join(rivals)}; remove one")
            if exposure and entry in added:
                raise _UnusableError(exposure)
            recipes[entry.name] = _load(entry)
        except _UnusableError as error:
            problems[entry.name] = f"{_origin(entry)}: {error}"
    return Kinds(recipes=recipes, problems=problems)


def _find_entry_points(folders: Sequence[str]) -> list["EntryPoint"]:
    from importlib.metadata import distributions  # slow to load

    found: dict[tuple[str, str], EntryPoint] = {}
    for package in distributions(path=list(folders)):
        try:
            for entry in package.entry_points.select(group=GROUP):
                # `pip install --target --upgrade` leaves the metadata of the old version behind.
                found.setdefault((entry.name, entry.value), entry)
        except (ValueError, TypeError, OSError):
            continue  # Damaged metadata names no kind that could be reported.
    return list(found.values())


def _origin(entry: "EntryPoint") -> str:
    return f"package {entry.dist.name} {entry.dist.version}" if entry.dist else entry.value


def _forget_modules(folder: str) -> None:
    """Let a package that was upgraded be imported again."""
    for name, module in list(sys.modules.items()):
        if str(getattr(module, "__dict__", {}).get("__file__")).startswith(f"{folder}/"):
            del sys.modules[name]


def _find_exposure(folder: Path) -> str:
    """Return how another user could put code into a folder, or ""."""
    try:
        for path, is_above in _paths_that_matter(folder):
            status = path.stat()
            # In a sticky folder, others cannot replace what they do not own.
            is_sticky = is_above and status.st_mode & stat.S_ISVTX
            is_writable = status.st_mode & (stat.S_IWGRP | stat.S_IWOTH) and not is_sticky
            if is_writable or status.st_uid not in (0, os.getuid()):
                return (
                    f"it was not loaded, because users other than root can write to {path}; check "
                    "the files, then make root their owner and only writer"
                )
    except OSError as error:
        return f"it was not loaded, because {error.filename} cannot be checked: {error.strerror}"
    return ""


def _paths_that_matter(folder: Path) -> Iterator[tuple[Path, bool]]:
    """Yield all that is in a folder, behind its links, and above those; the last with True."""
    waiting, seen = [folder], set[Path]()
    while waiting:
        path = waiting.pop()
        if path == folder or path.is_symlink():
            real = path.resolve() if path.exists() else path
            yield from ((each, True) for each in (*path.parents, *real.parents))
            path = real
        if path not in seen:
            seen.add(path)
            yield path, False
            waiting += path.iterdir() if path.is_dir() else ()


def _load(entry: "EntryPoint") -> Recipe:
    if not _NAME.fullmatch(entry.name):
        raise _UnusableError(f"the name of a kind must have {_NAME_RULE}")
    try:
        recipe = entry.load()
        if not isinstance(recipe, Recipe):
            raise _UnusableError(f"{entry.value} is not a Recipe")
        if recipe.kind != entry.name:
            raise _UnusableError(f"{entry.value} is a recipe for the kind '{recipe.kind}'")
        _check_declaration(recipe)
    except _UnusableError:
        raise
    except (Exception, SystemExit) as error:  # Importing runs any code.
        raise _UnusableError(f"loading {entry.value} failed: {_describe(error)}") from error
    return _guard(replace(recipe, plan=_checked(recipe.plan), is_of_plugin=True), recipe.kind)


def _check_declaration(recipe: Recipe) -> None:
    names = [each.name for each in recipe.options]
    for option in recipe.options:
        if problem := _find_option_problem(option, names):
            raise _UnusableError(f"its option --{option.name} {problem}")
    if not isinstance(recipe.help, str):
        raise _UnusableError("its help is not text")
    if unknown := sorted({*recipe.changeable} - {*names, NEEDS.name, NODES.name}):
        raise _UnusableError(f"'changeable' names --{unknown[0]}, which is not one of its options")


def _find_option_problem(option: Option, names: Sequence[str]) -> str:
    texts = (option.help, option.default, option.label, *option.choices)
    if not isinstance(option.type, OptionType) or not all(isinstance(x, str) for x in texts):
        return "must have an OptionType, and text as its help, label, default and choices"
    if not _NAME.fullmatch(option.name):
        return f"must have a name of {_NAME_RULE}"
    if option.name in _RESERVED:
        return "is one of Paceline's own"
    if option.type is not (wanted := _TYPES.get(option.name, option.type)):
        return f"must have the type {wanted.name}"
    return "is declared twice" if names.count(option.name) > 1 else ""


def _checked(plan: Callable[[Job], object]) -> Callable[[Job], Plan]:
    def checked(job: Job) -> Plan:
        if not isinstance(result := plan(job), Plan):
            raise TypeError(f"'plan' returned {type(result).__name__}, not a Plan")
        return result

    return checked


def _guard(value: _Value, kind: str) -> _Value:
    """Turn an exception in any of its functions into an error that names the kind."""

    def guarded(function: Callable[..., object]) -> Callable[..., object]:
        def call(*arguments: object) -> object:
            try:
                result = function(*arguments)
            except PacelineError:
                raise
            except (Exception, SystemExit) as error:
                raise recipe_failure(kind, error) from error
            return _guard(result, kind) if isinstance(result, Plan) else result

        return call

    members = {each.name: getattr(value, each.name) for each in fields(value)}
    return replace(value, **{name: guarded(x) if callable(x) else x for name, x in members.items()})  # type: ignore[arg-type]  # Each keeps its signature.


def recipe_failure(kind: str, error: BaseException) -> InvalidRequestError:
    """Return the error for a bug in a recipe of another package."""
    message = f"the recipe of the kind '{kind}' failed: {_describe(error)}"
    return refusal("recipe-failed", message, advice="  Report this to the author of its package.")


def _describe(error: BaseException) -> str:
    """Return the exception in one line, with the place that raised it."""
    from traceback import extract_tb  # only a failure needs it

    text = " ".join(f"{type(error).__name__}: {error}".split())
    own = (str(Path(__file__).parents[2]), "<", str(Path(os.__file__).parent / "importlib"))
    places = [x for x in extract_tb(error.__traceback__) if not x.filename.startswith(own)]
    return f"{text} ({places[-1].filename}, line {places[-1].lineno})" if places else text
