"""Faults of the witness and of the switch. No node may be reset for them."""

import re
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial

from paceline.lab.postgresql.chores import Chore, Scene
from paceline.lab.postgresql.database import wait_for
from paceline.lab.postgresql.power_cuts import OFF_S, cut_all

OUTAGE_S = 45
"""Longer than a node needs to notice the loss of quorum, and to be reset by its watchdog."""
SWITCH_RESTART_S = 15


@contextmanager
def without_resets(scene: Scene, found: list[str]) -> Iterator[None]:
    """Add to `found` each node that is reset before the database and the votes are whole again."""
    database, known = scene.database, scene.database.resets()
    yield
    for node in database.names:
        wait_for(f"three votes on {node}", partial(_has_all_votes, scene, node))
    database.wait_until_whole()
    found += [f"{node} was reset" for node in database.resets() - known]


def _has_all_votes(scene: Scene, node: str) -> bool:
    return bool(re.search(r"Total votes:\s+3\b", scene.run(node, "pcs quorum status")))


def _repair_witness(scene: Scene) -> None:
    database = scene.database
    database.lab.heal()
    database.boot(database.witness)


def _lose_witness(lose: Callable[[Scene], object]) -> Chore:
    """The nodes still have each other, so clients must notice nothing."""

    def chore(scene: Scene) -> list[str]:
        found: list[str] = []
        with without_resets(scene, found), scene.undisturbed(found):
            lose(scene)
            time.sleep(OUTAGE_S)
            scene.database.wait_for_commits()
            _repair_witness(scene)
        return found

    return chore


def _stop_switch(scene: Scene, *, outage_s: int) -> list[str]:
    lab, found = scene.database.lab, list[str]()
    with without_resets(scene, found):
        for node in scene.database.names:
            lab.cut(node)
        time.sleep(outage_s)
        lab.heal()
    return found


def _part_nodes(scene: Scene) -> list[str]:
    """Both still reach the witness, which has to choose one."""
    found: list[str] = []
    with without_resets(scene, found):
        scene.database.strike(lambda: scene.database.lab.cut(scene.primary, scene.standby))
    return found


def _cut_all_power(scene: Scene) -> list[str]:
    """The witness returns last."""
    database, found = scene.database, list[str]()
    with without_resets(scene, found):
        database.lab.freeze(database.witness)
        cut_all(database)
        database.lab.crash(database.witness)
        for node in database.names:
            database.boot(node)
        database.boot(database.witness, after_s=OFF_S)
    return found


def _lose_witness_and_node(scene: Scene, *, is_primary: bool) -> list[str]:
    """The survivor has one vote of three, and must not write.

    The witness's return is not enough: the other node might have gone on with its vote meanwhile.
    """
    database, found = scene.database, list[str]()
    victim = scene.primary if is_primary else scene.standby
    database.may_lose = True
    with without_resets(scene, found):
        database.lab.crash(database.witness)
        database.lab.crash(victim)
        time.sleep(OUTAGE_S)
        if database.acknowledges_commit():
            found.append("a commit was acknowledged without quorum")
        _repair_witness(scene)
        database.boot(victim)
    return found


WITNESS_FAULTS: Mapping[str, Chore] = {
    "the witness loses power": _lose_witness(lambda x: x.database.lab.crash(x.database.witness)),
    "the witness is cut off from the primary": _lose_witness(
        lambda x: x.database.lab.cut(x.primary, x.database.witness)
    ),
    "the witness and the primary lose power": partial(_lose_witness_and_node, is_primary=True),
    "the witness and the standby lose power": partial(_lose_witness_and_node, is_primary=False),
    "the witness and both nodes lose power": _cut_all_power,
    "the nodes lose each other, and not the witness": _part_nodes,
    "the switch restarts": partial(_stop_switch, outage_s=SWITCH_RESTART_S),
    "the switch is down for longer": partial(_stop_switch, outage_s=2 * OUTAGE_S),
}
