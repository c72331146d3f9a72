"""Play histories with one release's product in this checkout's simulated world.

`regress_releases.py` starts it with the release's folder. Its first line of output is empty, or
says which part the release lacks. It then answers each history on standard input with a line of
JSON: the harms and the timeline, or only a traceback.
"""

import sys
import traceback
from functools import cache
from importlib import import_module
from importlib.util import find_spec, module_from_spec, spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Self, cast

import msgspec

if TYPE_CHECKING:
    from paceline.model.status import ClusterStatus

CHECKOUT = Path(__file__).resolve().parent.parent


def _earlier_situation(status: "ClusterStatus") -> object:
    """Return the things whose change makes 0.6.0 examine a node."""
    serving = import_module("paceline.model.serving").serving_in(status)
    marked = [x.name for x in status.nodes if "check-fails" in dict(x.attributes).values()]
    failing = any(x.check == "--check-command" and x.problem for x in status.checks)
    return status.readiness, serving, marked, failing


STALE_MODULE = "paceline.replica.log.stale_nodes"
"""It came with 0.8.0."""
WORLD_PATHS = (
    "model/corosync/missing_vote",
    "model/host/watchdog_drivers",
    "model/host/watchdog_feeding",
)
"""The world's witness and watchdog use these modules of 0.8.0."""
ADDED_NAMES = (
    ("paceline.replica.effects", "ReadDeviceConnection"),
    ("paceline.replica.effects", "ReconnectQuorumDevice"),
    ("paceline.replica.events", "DeviceConnectionRead"),
)
"""Effects that an earlier release never has, and their answers."""
ADDED_CONSTANTS = (("paceline.model.agents.exit_status", "NOT_RUNNING", 7),)
ADDED_FIELDS = (
    ("paceline.replica.effects", "ProbeNetwork", "is_for_clients", True),
    ("paceline.replica.effects", "KeepStanding", "connection", ""),
    ("paceline.replica.effects", "Leave", "is_stale", False),
    ("paceline.api.readiness_watch", "ReadinessWatch", "situation_in", _earlier_situation),
    ("paceline.api.readiness_watch", "ReadinessWatch", "VERIFY", ("service", "verify", "--local")),
)
"""Fields that the world reads and an earlier release lacks, with a value that says what it did."""
ADDED_PARTS = (("paceline.replica.member.engine_crashes", "paceline.sim.pair.restarter"),)
"""Modules that 0.6.0 lacks, each with its driver in the world, which then does nothing."""
SPLIT_MODULES = (("paceline.model.address_lifetime", "paceline.model.address_probe"),)
"""Modules that 0.6.0 lacks, each with the one that had their names."""


class _Idle:
    """Takes the place of a module, its classes and their methods."""

    def __getattr__(self, _: str) -> Self:
        return self

    def __call__(self, *_: object) -> Self:
        return self


def main(release: Path) -> int:
    """Answer until standard input ends."""
    try:
        _import_with_todays_world(release)
        from paceline.sim.pair.history import NODES, History
        from paceline.sim.pair.world import play
        from paceline.sim.trace import format_story

        init = cache(import_module("record_clusters").run_init)
    except (ImportError, AttributeError) as error:
        print(str(error).partition(" (/")[0], flush=True)
        return 1
    print(flush=True)
    for line in sys.stdin:
        answer: dict[str, object]
        try:
            run = play(msgspec.json.decode(line, type=History), init)
            timeline = "\n".join((*run.record.exceptions, format_story(run.lines, NODES)))
            answer = {"harms": run.harms, "timeline": timeline}
        except Exception:  # Whatever a release raises is a finding.
            answer = {"error": traceback.format_exc()}
        print(msgspec.json.encode(answer).decode(), flush=True)
    return 0


def _import_with_todays_world(release: Path) -> None:
    """Take `paceline` and the tests' hosts from the release, but `paceline.sim` from here."""
    sys.path[:0] = map(str, (release / "src", release, CHECKOUT / "tests/sim/pair"))
    for module, name in ADDED_NAMES:
        vars(import_module(module)).setdefault(name, type(name, (), {}))
    for module, name, number in ADDED_CONSTANTS:
        vars(import_module(module)).setdefault(name, number)
    for module, name, field, value in ADDED_FIELDS:
        kind = getattr(import_module(module), name)
        if not hasattr(kind, field):
            setattr(kind, field, value)
    for module, driver in ADDED_PARTS:
        if find_spec(module) is None:
            sys.modules[driver] = cast(ModuleType, _Idle())
    for module, earlier in SPLIT_MODULES:
        if find_spec(module) is None:
            sys.modules[module] = import_module(earlier)
    is_before_0_8 = find_spec(STALE_MODULE) is None
    for path in WORLD_PATHS if is_before_0_8 else ():
        _add_module(f"paceline.{path.replace('/', '.')}", f"{path}.py")
    _add_module("paceline.sim", "sim/__init__.py")
    if is_before_0_8:
        _drop_argument("paceline.sim.disk", "Stored", "connection")


def _add_module(name: str, path: str) -> None:
    """Import one of this checkout's modules into the release."""
    spec = spec_from_file_location(name, CHECKOUT / "src/paceline" / path)
    if spec is None or spec.loader is None:
        raise ImportError(f"this checkout has no {name}")
    module = sys.modules[name] = module_from_spec(spec)
    spec.loader.exec_module(module)


def _drop_argument(module: str, name: str, field: str) -> None:
    """Make a module of the world build a class of the release without a field that it lacks."""
    names = vars(import_module(module))
    build = names[name]
    names[name] = lambda **given: build(**{k: v for k, v in given.items() if k != field})


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
