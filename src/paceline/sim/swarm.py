"""Swarm testing: each run draws its own cluster, and a few kinds of faults and commands.

With everything in every run, most faults hide each other: a lost node explains any stop, and a
reboot ends any copy that was forgotten. With few kinds, rare combinations of those become frequent.
A run may have nothing but daemon kills and clean stops, and then nearly nothing is excused.

Source: Groce and others, "Swarm Testing", ISSTA 2012.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import TypeVar

from paceline.sim.admins.procedures import HANDS_OFF, PROCEDURES, REPLACE_REMOTE
from paceline.sim.admins.repertoire import REPERTOIRE, Entry
from paceline.sim.chance import Chance
from paceline.sim.cibs import STATELESS
from paceline.sim.faults import (
    COMMAND_KINDS,
    KINDS,
    NETWORK_KINDS,
    QDEVICE_KINDS,
    REMOTE_KINDS,
    SWARM_KINDS,
)
from paceline.sim.options import RunOptions

T = TypeVar("T")

EVERYTHING_PERCENT = 8
"""So many runs have all kinds of faults and commands, for bugs that need many at once."""
GENERATED_PERCENT = 30
REMOTE_PERCENT = 15
NODES = [(2, 38), (3, 54), (4, 4), (5, 4)]
FENCING = [("plain", 28), ("bmc", 16), ("ipmi", 4), ("pair", 4), ("sbd", 24), ("watchdogs", 24)]
FAVOURED = {"kill-daemon": 40, "kill-daemons": 12, "shutdown": 55, "cut": 35}
"""Everyday events, with weights that put one of them into most runs."""
DISARMING = ("cold-start", "cut-and-stop")
"""Clean stops that others do not see. They matter most where a node has to fence itself."""
AGAINST_ADDRESSES = NETWORK_KINDS | {
    "freeze": 30,
    "cut": 25,
    "unplug": 15,
    "crash": 10,
    "switch": 8,
}
"""A run with stateless addresses has some of these besides."""
FAULTS, SEQUENCES = 10, 4


def draw_swarm(seed: int, given: RunOptions) -> RunOptions:
    """Return the options of one run. The seed decides whatever `given` leaves open."""
    chance = Chance(seed, "swarm")
    options = _draw_cluster(chance, given)
    known = KINDS | SWARM_KINDS | COMMAND_KINDS
    if options.admins != "commands":
        known = KINDS | SWARM_KINDS
    has_remotes = bool(options.remotes + options.guests)
    if chance.percent(EVERYTHING_PERCENT):
        kinds, entries = [*known, *REMOTE_KINDS, *QDEVICE_KINDS], [*REPERTOIRE, *PROCEDURES]
        return replace(options, kinds=tuple(kinds), entries=tuple(entries))
    kinds = _some(chance, list((known | FAVOURED).items()), chance.between(2, 4))
    if STATELESS in (options.shapes or ()):
        kinds += _some(chance, list(AGAINST_ADDRESSES.items()), chance.between(2, 3))
    if _fences_itself(options) and chance.percent(50):
        kinds.append(chance.pick(list(DISARMING)))
    if has_remotes:
        kinds += _some(chance, list(REMOTE_KINDS.items()), chance.between(0, 2))
    if chance.percent(30):
        kinds += _some(chance, list(QDEVICE_KINDS.items()), 1)
    return replace(
        options,
        kinds=tuple(kinds),
        entries=_draw_entries(chance, options, kinds),
        count=FAULTS if given.count is None else given.count,
        sequences=SEQUENCES,
    )


def _draw_cluster(chance: Chance, given: RunOptions) -> RunOptions:
    nodes, fencing = chance.weighted(NODES), chance.weighted(FENCING)
    is_generated, has_remote = chance.percent(GENERATED_PERCENT), chance.percent(REMOTE_PERCENT)
    options = replace(given, nodes=given.nodes or nodes, has_keys=chance.percent(75))
    if given.config == "any":
        options = replace(options, config="generated" if is_generated else "builtin")
    if options.config == "builtin":
        options = replace(options, probes_set_scores=chance.percent(50))
    if given.has_watchdogs or given.devices is not None or given.remotes or given.guests:
        return options
    if has_remote:
        # Without fencing, two partitions could give the node two machines at once.
        return replace(options, remotes=1, fencing=given.fencing is not False)
    if fencing != "watchdogs":
        return replace(options, devices=fencing)
    return replace(options, has_watchdogs=given.fencing is not False and given.nodes != 2)


def _draw_entries(chance: Chance, options: RunOptions, kinds: list[str]) -> tuple[Entry, ...]:
    entries = _some(chance, [(each, each.weight) for each in REPERTOIRE], chance.between(0, 3))
    if chance.percent(70 if _fences_itself(options) else 25):
        entries.append(chance.weighted([(each, each.weight) for each in HANDS_OFF]))
    if chance.percent(35):
        entries.append(chance.weighted([(each, each.weight) for each in PROCEDURES]))
    # A cluster that is rebuilt from blank disks cannot know of a remote node's other machine.
    if options.remotes and options.fencing and "rebuild" not in kinds and chance.percent(50):
        entries.append(REPLACE_REMOTE)
    return tuple(entries)


def _fences_itself(options: RunOptions) -> bool:
    return options.has_watchdogs or options.devices == "sbd"


def _some(chance: Chance, choices: Sequence[tuple[T, int]], count: int) -> list[T]:
    """Return so many different choices, each as likely as its weight says."""
    chosen: list[T] = []
    for _ in range(count):
        chosen.append(chance.weighted([each for each in choices if each[0] not in chosen]))
    return chosen
