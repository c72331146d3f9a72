"""Pauses of a node with its watchdog, as a hypervisor makes them. They may cost no commit."""

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial

from paceline.lab.postgresql.chores import Chore, Scene
from paceline.lab.postgresql.database import wait_for
from paceline.lab.postgresql.judge import STALE_S_MAX, Resumption
from paceline.lab.postgresql.witness_faults import OUTAGE_S, without_resets
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_timers import read_timers

TOLERATED_SHARE = 0.6
"""A short pause is this part of what `init` says that a node may stall. A busy host adds to it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pause:
    """The node that is paused, the other one, and whether its clock stands still too."""

    scene: Scene
    node: str
    partner: str
    stops_clock: bool


def pause_briefly(pause: Pause) -> list[str]:
    """Nobody may be reset or restarted."""
    database, found = pause.scene.database, list[str]()
    conf = parse_corosync_conf(database.shell(pause.node, "cat /etc/corosync/corosync.conf"))
    with without_resets(pause.scene, found), pause.scene.undisturbed(found):
        database.lab.pause(pause.node, stops_clock=pause.stops_clock)
        time.sleep(TOLERATED_SHARE * read_timers(conf).borne_ms / 1000)
        database.lab.thaw(pause.node)
        found += pause.scene.look()
    return found


def pause_until_fenced(pause: Pause) -> list[str]:
    """The partner takes over, and must be left alone. The paused node must reset itself."""
    database, found = pause.scene.database, list[str]()
    resets = database.resets()
    with _replaced(pause, found):
        server = database.postmaster(pause.partner)
        with _resumed(pause):
            deadline_s = time.monotonic() + STALE_S_MAX
            while database.resets() == resets and time.monotonic() < deadline_s:
                time.sleep(0.2)
        if (reset := list(database.resets() - resets)) != [pause.node]:
            found.append(f"{pause.node} had to reset itself; reset were: {reset or 'none'}")
        else:
            database.boot(pause.node)
            database.wait_until_whole()
        if database.postmaster(pause.partner) != server:
            found.append(f"PostgreSQL on {pause.partner}, the healthy node, was stopped")
    return found


def pause_and_lose_partner(pause: Pause) -> list[str]:
    """The partner takes over and dies. The paused node cannot know what it lacks, and must wait."""
    database, found = pause.scene.database, list[str]()
    with _replaced(pause, found):
        database.lab.crash(pause.partner)
        with _resumed(pause):
            time.sleep(OUTAGE_S)
        if database.is_primary(pause.node):
            found.append(f"{pause.node} is a primary, although its partner had gone on without it")
        for node in database.names:
            database.boot(node)
        if not found:
            database.wait_until_whole()
    return found


@contextmanager
def _resumed(pause: Pause) -> Iterator[None]:
    """Resume the node, with a second client that writes to it, as one without an ARP entry may."""
    database = pause.scene.database
    database.resumptions.append(Resumption(node=pause.node, at_s=time.time()))
    database.lab.thaw(pause.node)
    with database.writer(database.lab.node(pause.node).address):
        yield


@contextmanager
def _replaced(pause: Pause, found: list[str]) -> Iterator[None]:
    """Pause the node until its partner has gone on alone. Afterwards add lost commits to `found`.

    An asynchronous primary may lose what it had not sent when it was paused. No mode may lose a
    commit that was acknowledged later.
    """
    database = pause.scene.database
    database.may_lose = pause.node == pause.scene.primary
    database.lab.pause(pause.node, stops_clock=pause.stops_clock)
    wait_for("a fencing", partial(database.is_left_alone, pause.partner))
    earlier = set(database.acknowledged()) if database.may_lose else set()
    wait_for("a primary", partial(database.is_primary, pause.partner))
    if database.mode == "synchronous":  # Its commits wait for the paused node.
        database.shell(pause.partner, "pcs status wait 60")
    else:
        database.wait_for_commits()
    yield
    found += database.judge_primary(set(database.acknowledged()) - earlier)


def _chore(play: Callable[[Pause], list[str]], *, is_primary: bool, stops_clock: bool) -> Chore:
    def chore(scene: Scene) -> list[str]:
        node, partner = (scene.primary, scene.standby)[:: 1 if is_primary else -1]
        return play(Pause(scene=scene, node=node, partner=partner, stops_clock=stops_clock))

    return chore


PAUSES: Mapping[str, Chore] = {
    f"pause of the {role}, {length}, with a clock that {clock}": _chore(
        play, is_primary=role == "primary", stops_clock=clock == "stops"
    )
    for role in ("primary", "standby")
    for length, play in (
        ("short", pause_briefly),
        ("long", pause_until_fenced),
        ("while its partner dies", pause_and_lose_partner),
    )
    for clock in ("jumps", "stops")
}
