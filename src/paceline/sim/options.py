"""The options of one run."""

import argparse
from dataclasses import dataclass

from paceline.sim.admins.repertoire import REPERTOIRE, Entry
from paceline.sim.wiring import KEEPS_ALL, Wiring

FAULTS = 20


@dataclass(frozen=True, slots=True, kw_only=True)
class RunOptions:
    """What a run is, apart from its seed."""

    nodes: int = 0
    """How many nodes; 0 lets the seed decide (2 to 5)."""
    remotes: int = 0
    """How many remote nodes there are besides."""
    guests: int = 0
    """How many guest nodes; every second one migrates alive."""
    count: int | None = None
    """How many faults; None is `FAULTS`, or what a swarm run draws."""
    shapes: tuple[str, ...] | None = None
    """What the configuration has beside primitives and a group; None lets the seed decide."""
    config: str = "builtin"
    """One of `cibs.CONFIGS`; "any" lets the seed decide."""
    kinds: tuple[str, ...] = ()
    """Which kinds of faults; none means all."""
    wiring: Wiring = KEEPS_ALL
    fencing: bool | None = None
    """Fencing on or off; None lets the seed decide."""
    has_watchdogs: bool = False
    """The nodes are fenced by their watchdogs; there is no fence device."""
    devices: str | None = None
    """Which of `cibs.DEVICES` fence; None is "plain", or what a swarm run draws."""
    quorum_device: str = "none"
    """One of `quorum_device.CHOICES`; "any" lets the seed decide."""
    has_clients: bool = True
    """Administrators change things meanwhile."""
    admins: str = "edits"
    """How they do it: with six kinds of `edits`, or with the real `commands`."""
    has_forecasts: bool = False
    """Commands and faults come one at a time, and are compared with their forecasts."""
    is_pair: bool = False
    """Two nodes with a stateless service, and long periods with only one of them."""
    is_swarm: bool = False
    """The seed decides what is left open here, and draws a few kinds of faults and commands."""
    entries: tuple[Entry, ...] = REPERTOIRE
    """The commands that administrators know."""
    sequences: int = 12
    """How many sequences of commands they type."""
    has_keys: bool = False
    """Every resource has a parameter that identifies its service."""
    probes_set_scores: bool = True
    """An agent sets its promotion score in a probe too, not only in starts and monitors."""


def seed_range(text: str) -> range:
    """Read the value of `--seeds` for argparse."""
    try:
        first, last = read_seeds(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error
    return range(first, last + 1)


def read_seeds(text: str) -> tuple[int, int]:
    """Return the first and the last seed. Raises ValueError where the text is no range."""
    first, dots, last = text.partition("..")
    if not first.isdecimal() or (dots and not last.isdecimal()):
        raise ValueError(f"'{text}' is not a range of seeds such as 1..200")
    return int(first), int(last) if dots else int(first)
