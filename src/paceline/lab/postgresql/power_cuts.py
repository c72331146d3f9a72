"""Power cuts at the worst moments: of all nodes, and while a server changes its role or data.

A cut within the work leaves it half done. A cut just after it shows whether the result was flushed.
"""

import os
import select
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

from paceline.lab.lab import LabError, Running
from paceline.lab.members import member_python
from paceline.lab.postgresql import tripwire
from paceline.lab.postgresql.chores import Chore, Scene
from paceline.lab.postgresql.database import DATA, SERVICE, WAIT_S, Database, wait_for
from paceline.lab.postgresql.tripwire import Moment

TRIES = 4
"""A tripwire can be too late, and a primary that had to commit alone is not replaced."""
CATCH_WAIT_S = 120
OFF_S = 20
"""How long a node stays off if no fence device switches it on, as when the quorum is lost."""


def cut_all(database: Database) -> None:
    """Cut the power of all nodes. All stand still first, so that none reacts to another's loss."""
    lab, database.may_lose = database.lab, True
    for act in (lab.freeze, lab.crash):
        for node in database.names:
            act(node)


def _cut_all_and_boot(scene: Scene, *, is_primary_late: bool) -> list[str]:
    cut_all(scene.database)
    for node in _standbys(scene):
        scene.database.boot(node)
    scene.database.boot(scene.primary, after_s=2 * OFF_S if is_primary_late else 0)
    return []


def _standbys(scene: Scene) -> list[str]:
    return [node for node in scene.database.names if node != scene.primary]


def _cut(reach: Callable[[Scene], str | None]) -> Chore:
    """`reach` brings a node to the wanted moment and returns it, or None if it has missed that."""

    def chore(scene: Scene) -> list[str]:
        database = scene.database
        for _ in range(TRIES):
            if victim := reach(scene):
                database.lab.crash(victim)
                database.boot(victim, after_s=OFF_S)
                return []
            scene = replace(scene, primary=database.wait_until_whole())
            scene = replace(scene, standby=_standbys(scene)[0])
        raise LabError(f"the moment for the power cut was missed {TRIES} times; is the host busy?")

    return chore


# ---- the moments ----


def _in_promotion(moment: Moment, scene: Scene) -> str | None:
    with _tripwires(scene, _standbys(scene), moment) as wires:
        scene.database.strike(lambda: scene.database.lab.crash(scene.primary))
        return _find_caught(wires)


def _in_rewind(scene: Scene) -> str | None:
    _make_primary_diverge(scene)
    with _tripwires(scene, [scene.primary], Moment.REWIND) as wires:
        return _find_caught(wires)


def _after_rewind(scene: Scene) -> str | None:
    database = scene.database
    database.delete_old_data()
    _make_primary_diverge(scene)

    def has_kept(kind: str) -> bool:
        return f".{kind}-" in scene.run(scene.primary, f"ls -d {DATA}*")

    # A diverged standby can count as streaming for a moment, before its rewind begins.
    find_primary = partial(database.find_primary, len(_standbys(scene)))
    wait_for("a rewind", lambda: has_kept("diverged") or find_primary() == scene.primary)
    is_standby = wait_for("all standbys", find_primary) != scene.primary
    return scene.primary if is_standby and not has_kept("replaced") else None


def _make_primary_diverge(scene: Scene) -> None:
    database = scene.database
    database.cut_replication(scene.primary)
    database.administer(
        scene.primary, "set synchronous_commit = local; insert into commits default values"
    )
    database.strike(lambda: database.lab.crash(scene.primary))
    database.boot(scene.primary, after_s=OFF_S)


def _in_base_backup(scene: Scene) -> str | None:
    with (
        _tripwires(scene, [scene.standby], Moment.BASE_BACKUP) as wires,
        scene.database.lab.node(scene.primary).start(_rejoin_command(scene).split()),
    ):
        return _find_caught(wires)


def _after_base_backup(scene: Scene) -> str:
    scene.run(scene.primary, _rejoin_command(scene))
    return scene.standby


def _rejoin_command(scene: Scene) -> str:
    return f"paceline service rejoin {SERVICE} {scene.standby} --base-backup"


@contextmanager
def _tripwires(scene: Scene, nodes: Iterable[str], moment: Moment) -> Iterator[dict[str, Running]]:
    environment, wires = {"PYTHONPATH": str(Path(__file__).resolve().parents[3])}, {}
    with ExitStack() as stack:
        for node in nodes:
            pgdata = scene.run(node, f"echo {DATA}").strip()
            words = [*member_python(), "-m", tripwire.__name__, moment, pgdata]
            started = scene.database.lab.node(node).start(words, environment=environment)
            wires[node] = stack.enter_context(started)
            if not os.read(started.stdout, 4096):
                started.communicate("", timeout_s=WAIT_S).check()
        yield wires


def _find_caught(wires: Mapping[str, Running]) -> str | None:
    """Wait for the first tripwire to end, and return its node if it has stopped its process."""
    ended = select.select([wire.stdout for wire in wires.values()], [], [], CATCH_WAIT_S)[0]
    caught = (node for node, wire in wires.items() if wire.stdout in ended and not wire.wait().code)
    return next(caught, None)


POWER_CUTS: Mapping[str, Chore] = {
    "power cut of all nodes": partial(_cut_all_and_boot, is_primary_late=False),
    "power cut of all nodes, and the standbys return first": partial(
        _cut_all_and_boot, is_primary_late=True
    ),
    "power cut early in a promotion": _cut(partial(_in_promotion, Moment.ELECTED)),
    "power cut late in a promotion": _cut(partial(_in_promotion, Moment.NEW_TIMELINE)),
    "power cut in a rewind": _cut(_in_rewind),
    "power cut just after a rewind": _cut(_after_rewind),
    "power cut in a base backup": _cut(_in_base_backup),
    "power cut just after a base backup": _cut(_after_base_backup),
}
