"""Full disks. A node has one disk, so Paceline's own state is on it too.

Each chore fills disks, and frees them again. The database must then be whole without a command.
"""

import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress

from paceline.lab.lab import LabError
from paceline.lab.postgresql.chores import NOTICE_S, Chore, Scene
from paceline.lab.postgresql.database import SERVICE, wait_for
from paceline.model.postgresql.timeouts import DEFAULTS_S

_WAL = """
set synchronous_commit = local;
select pg_logical_emit_message(true, 'campaign', repeat('x', 20000000));
"""
"""More than a WAL segment."""
SEGMENTS_MAX = 100
"""A server first uses up the segments that it has recycled."""


@contextmanager
def _filled(scene: Scene, *nodes: str) -> Iterator[None]:
    lab = scene.database.lab
    for node in nodes:
        lab.fill(node)
    try:
        yield
    finally:
        lab.heal()


def _wait_until_named(scene: Scene, node: str, *, asked: str) -> None:
    def is_named() -> bool:
        words = scene.database.lab.node(asked).shell("paceline overview").out.split()
        return f"of {node} is full, so PostgreSQL cannot write" in " ".join(words)

    wait_for(f"the overview to name the full disk of {node}", is_named)


def _wait_until_failing(scene: Scene) -> None:
    wait_for(
        "a failing check", lambda: " failing " in scene.run(scene.standby, "paceline service list")
    )


def _needs_every_node(scene: Scene) -> bool:
    return scene.database.mode == "synchronous" and len(scene.database.nodes) == 2


def _use_up_wal(scene: Scene) -> None:
    """Write WAL until the primary can make no further segment."""
    with suppress(LabError):
        for _ in range(SEGMENTS_MAX):
            scene.database.administer(scene.primary, _WAL)


def _wait_for_successor(scene: Scene) -> None:
    database = scene.database
    if _needs_every_node(scene):
        time.sleep(DEFAULTS_S["disk_timeout"] + NOTICE_S)
        return
    others = [each.address for each in database.nodes if each.name != scene.primary]
    question = "select pg_is_in_recovery()"
    wait_for("a new primary", lambda: any(database.ask(question, x) == "f" for x in others))
    database.wait_for_commits()


def _fill_primary(scene: Scene) -> list[str]:
    with _filled(scene, scene.primary):
        _wait_until_named(scene, scene.primary, asked=scene.standby)
        _wait_until_failing(scene)
        _wait_for_successor(scene)
    return []


def _fill_primary_with_wal(scene: Scene) -> list[str]:
    scene.database.may_lose = True
    with _filled(scene, scene.primary):
        _use_up_wal(scene)
        _wait_for_successor(scene)
        _wait_until_named(scene, scene.primary, asked=scene.standby)
    return []


def _fill_standby(scene: Scene) -> list[str]:
    database, before = scene.database, scene.database.postmasters()[scene.primary]
    with _filled(scene, scene.standby):
        _wait_until_named(scene, scene.standby, asked=scene.primary)
        for _ in range(10):
            database.administer(scene.primary, _WAL)
        time.sleep(NOTICE_S)
        if not _needs_every_node(scene):
            database.wait_for_commits()
    return ["the primary was restarted"] * (database.postmasters()[scene.primary] != before)


def _fill_all(scene: Scene) -> list[str]:
    with _filled(scene, *scene.database.names):
        _wait_until_failing(scene)
        before = _read_election(scene)
        time.sleep(DEFAULTS_S["disk_timeout"] + NOTICE_S)
        return ["a node with a full disk was promoted"] * (_read_election(scene) != before)


def _read_election(scene: Scene) -> list[str]:
    lines = scene.run(scene.standby, "pcs node attribute").splitlines()
    return [each for each in lines if f"{SERVICE}-election=" in each]


def _fill_briefly(scene: Scene) -> list[str]:
    with _filled(scene, scene.primary):
        time.sleep(NOTICE_S)
    time.sleep(DEFAULTS_S["disk_timeout"])
    return ["the primary has moved"] * (scene.database.wait_until_whole() != scene.primary)


FULL_DISKS: Mapping[str, Chore] = {
    "full disk on the primary": _fill_primary,
    "full disk on the primary, which runs out of WAL": _fill_primary_with_wal,
    "full disk on a standby": _fill_standby,
    "full disks on all nodes": _fill_all,
    "full disk on the primary for a moment": _fill_briefly,
}
