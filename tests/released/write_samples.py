"""Write a sample of everything that a release sends or stores, in its own bytes.

It is run by that release's own code. Once, for `tests/released/COMMIT/samples.jsonl`:

    git archive COMMIT src | tar -x -C OLD
    PYTHONPATH=OLD/src .venv/bin/python tests/released/write_samples.py > samples.jsonl

Each class is filled by its types: no field keeps its default, so that each has to come back. A line
holds the kind of sample, the name of the class, the bytes (base64) and the content as plain JSON.
"""

import enum
import itertools
import json
import types
import typing
from base64 import b64encode
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import msgspec
from places import find

PackedPlan = find("paceline.replica", "PackedPlan")
pack_plan = find("paceline.replica", "pack_plan")
Plan = find("paceline.model", "Plan")
ASKED_ALONE = (
    "daemon settings", "web certificate", "paceline-watchdog", "restart-in-place", "set-up",
    "clients",
)  # fmt: skip
"""Newer files, services and steps. Each has a request of its own, which an old node may refuse."""


def sample(kind: Any, numbers: Iterator[int]) -> Any:
    """Return a value of a type, unlike its default; every number and text in it is another one."""
    origin = typing.get_origin(kind)
    arguments = typing.get_args(kind)
    if kind is PackedPlan:
        return pack_plan(sample(Plan, numbers))
    if hasattr(kind, "__supertype__"):
        return sample(kind.__supertype__, numbers)
    if origin is typing.Annotated:
        return sample(arguments[0], numbers)
    if origin in (typing.Union, types.UnionType):
        return sample(next(one for one in arguments if one is not type(None)), numbers)
    if origin is typing.Literal:
        return arguments[-1]
    if origin is tuple:
        rows = arguments[:1] if arguments[-1] is Ellipsis else arguments
        return tuple(sample(one, numbers) for one in rows)
    if origin is not None and issubclass(origin, Mapping):
        return {sample(arguments[0], numbers): sample(arguments[1], numbers)}
    if origin is not None:
        return origin([sample(arguments[0], numbers)])
    if issubclass(kind, enum.Enum):
        return [each for each in kind if each.value not in ASKED_ALONE][-1]
    if kind is bool:
        return True
    if issubclass(kind, (int, float, str)):
        number = next(numbers)
        return kind(f"text {number}" if issubclass(kind, str) else number)
    if issubclass(kind, bytes):
        return b"bytes %d" % next(numbers)
    hints = typing.get_type_hints(kind, include_extras=True)
    return kind(
        **{
            field.name: sample_field(field, hints[field.name], numbers)
            for field in msgspec.structs.fields(kind)
        }
    )


def sample_field(field: Any, kind: Any, numbers: Iterator[int]) -> Any:
    """Return a value for a field; where only some words are taken it is one of them."""
    if isinstance(field.default, bool):
        return not field.default
    return "off" if field.name == "task" else sample(kind, numbers)


def encode_actions(action: Any) -> bytes:
    """Return a plan's actions as they travel inside of a `PackedPlan`."""
    [piece] = pack_plan(Plan(actions=(action,))).pieces
    return piece


def members(package: str, union: str) -> tuple[Any, ...]:
    """Return the classes of a union."""
    return typing.get_args(find(package, union))


def main() -> None:
    """Print the samples, a line each."""
    encode_record = find("paceline.replica", "encode_record")
    encode_photograph = find("paceline.replica", "encode_photograph")
    kinds: tuple[tuple[str, tuple[Any, ...], Callable[[Any], bytes]], ...] = (
        ("entry", members("paceline.replica", "Entry"), find("paceline.replica", "encode_entry")),
        ("journal record", members("paceline.replica", "JournalRecord"), encode_record),
        ("state", (find("paceline.replica", "Photograph"),), encode_photograph),
        ("actions", (find("paceline.model", "PlannedAction"),), encode_actions),
        ("request", members("paceline.daemon", "Ask"), msgspec.json.encode),
        ("node request", members("paceline.ports", "NodeRequest"), msgspec.json.encode),
        ("node answer", members("paceline.ports", "NodeAnswer"), msgspec.json.encode),
    )
    for name, classes, encode in kinds:
        for kind in classes:
            value = sample(kind, itertools.count(2))
            packed = encode(value)
            line = {
                "kind": name,
                "class": kind.__name__,
                "bytes": b64encode(packed).decode(),
                "content": msgspec.to_builtins(value),
            }
            print(json.dumps(line))


if __name__ == "__main__":
    main()
