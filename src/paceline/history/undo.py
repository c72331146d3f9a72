"""Build the command that undoes a change of one configured thing, and leaves the rest alone."""

import shlex
from collections.abc import Sequence

from paceline.cib.diff.compare import Facts
from paceline.model.config_change import ChangedThing, ChangedValue
from paceline.model.secrecy.secret_names import MASK

_STRUCTURE = ("class", "provider", "type", "template", "members", "description")
"""Attributes of a resource's element, which `update` does not set as parameters."""


def undo_command(thing: ChangedThing, before: Facts, after: Facts) -> str:
    """Return the command, or "" if there is none, as when the old value is a secret."""
    arguments: Sequence[str] = ()
    if thing.change == "added" and thing.kind.endswith(" constraint"):
        arguments = ("constraint", "delete", thing.name)
    elif thing.kind == "operation defaults" and thing.change != "removed":
        if pairs := _pairs(thing.values):
            arguments = ("resource", "op", "defaults", "set", "update", thing.name, "meta", *pairs)
    elif thing.change == "changed" and not any(MASK in (one.before or "") for one in thing.values):
        is_meta = all(each.path.startswith("meta ") for each in thing.values)
        if thing.kind == "resource" and "members" in after and not is_meta:
            return _of_parent(thing)
        if thing.kind == "resource":
            arguments = _of_resource(thing, before, after)
        elif thing.kind == "properties" and (pairs := _pairs(thing.values)):
            arguments = ("property", "set", *pairs)
        elif thing.kind == "node" and (pairs := _pairs(thing.values)):
            arguments = ("node", "attribute", thing.name, *pairs)
    return shlex.join(("pcs", *arguments)) if arguments else ""


def _of_parent(thing: ChangedThing) -> str:
    """pcs has no command for the parameters of a group or a clone."""
    commands = (
        ("--set-parameter", each.path, "--parameter-value", each.before)
        if each.before
        else ("--delete-parameter", each.path)
        for each in (thing.values if _pairs(thing.values) else ())
    )
    return " && ".join(shlex.join(("crm_resource", "--resource", thing.name, *x)) for x in commands)


def _of_resource(thing: ChangedThing, before: Facts, after: Facts) -> Sequence[str]:
    noun = "stonith" if after.get("class") == "stonith" else "resource"
    meta = [each for each in thing.values if each.path.startswith("meta ")]
    operations = [each for each in thing.values if each.path.startswith("op ")]
    parameters = [each for each in thing.values if each not in (*meta, *operations)]
    if len(meta) == len(thing.values):
        pairs = _pairs(meta, "meta ")
        return (noun, "meta", thing.name, *pairs) if pairs else ()
    if len(thing.values) == 1 and operations and operations[0].before is None:
        _, task, interval = operations[0].path.split(" ", 2)
        return (noun, "op", "delete", thing.name, task, f"interval={interval}")
    parts = (
        (parameters, (), _pairs(parameters)),
        (operations, (), _operations(operations, before, after)),
        (meta, ("meta",), _pairs(meta, "meta ")),
    )
    arguments = [noun, "update", thing.name]
    for values, keyword, undone in parts:
        if values and not undone:
            return ()
        arguments += (*keyword, *undone) if values else ()
    return arguments


def _pairs(values: Sequence[ChangedValue], prefix: str = "") -> list[str]:
    """Return `name=old value` for each; nothing if one is not a plain setting."""
    names = [each.path.removeprefix(prefix) for each in values]
    if any(" " in name or name in _STRUCTURE for name in names):
        return []
    if any(each.before == "" or ", then " in (each.before or "") for each in values):
        return []  # An empty value would delete the setting; the other kind is set twice.
    return [f"{name}={each.before or ''}" for name, each in zip(names, values, strict=True)]


def _operations(values: Sequence[ChangedValue], before: Facts, after: Facts) -> list[str]:
    """`update` replaces an operation by name, so each must be the only one of its name."""
    arguments: list[str] = []
    for task in dict.fromkeys(each.path.split(" ")[1] for each in values):
        old, new = (
            [path for path in facts if path.startswith(f"op {task} ")] for facts in (before, after)
        )
        if len(old) != 1 or len(new) > 1:
            return []
        options = before[old[0]].split()
        if not all("=" in each for each in options):
            return []
        arguments += ("op", task, f"interval={old[0].split(' ', 2)[2]}", *options)
    return arguments
