"""The faults of a campaign: drawn from the seed, and injected into the lab."""

import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import StrEnum
from random import Random

from paceline.lab.layout import PUBLIC
from paceline.lab.postgresql.chores import CHORES
from paceline.lab.postgresql.database import SERVICE, WAIT_S, Database
from paceline.lab.postgresql.full_disks import FULL_DISKS
from paceline.lab.postgresql.pauses import PAUSES
from paceline.lab.postgresql.power_cuts import POWER_CUTS
from paceline.lab.postgresql.witness_faults import WITNESS_FAULTS

TASKS = {**CHORES, **POWER_CUTS, **FULL_DISKS, **WITNESS_FAULTS, **PAUSES}
NEED_WITNESS = frozenset({*WITNESS_FAULTS, *PAUSES})
LAG_S = 2
"""How long the client writes while a standby receives nothing."""


class Kind(StrEnum):
    """What goes wrong."""

    POWER_CUT = "power cut"
    PARTITION = "partition"
    SWITCHOVER = "switchover"


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """One fault. Nodes are given by role, because the seed does not decide who is the primary.

    `standby` picks the target of a switchover, or the victim unless `hits_primary`. Before the
    primary loses power, replication to `lagging` standbys is cut, beginning with that one.
    """

    kind: Kind
    hits_primary: bool
    standby: int
    lagging: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Task:
    """One of the `TASKS`, and which standby it concerns."""

    chore: str
    standby: int = 0


def draw_faults(seed: int, count: int) -> list[Fault]:
    """Return the faults. Each three hold one of every kind, and the first three hit the primary."""
    random = Random(seed)
    kinds = [kind for _ in range(0, count, len(Kind)) for kind in random.sample(list(Kind), 3)]
    return [
        Fault(
            kind=kind,
            hits_primary=random.random() < 0.75 or number < len(Kind),
            standby=random.randrange(2),
            lagging=random.randrange(3),
        )
        for number, kind in enumerate(kinds[:count])
    ]


def draw_steps(seed: int, count: int, *, has_witness: bool = False) -> list[Fault | Task]:
    """Return in turn a fault, a chore, one of the `POWER_CUTS`, a chore and a full disk.

    With a witness, one of its faults takes the place of the second chore, and two of the `PAUSES`
    are added to each turn. So 40 steps have all of those.
    """
    random = Random(seed)
    chores, cuts = _draw_tasks(random, CHORES), _draw_tasks(random, POWER_CUTS)
    faults, disks = iter(draw_faults(seed, count)), _draw_tasks(random, FULL_DISKS)
    turns: list[Iterator[Fault | Task]] = [faults, chores, cuts, chores, disks]
    if has_witness:
        pauses, others = _draw_tasks(random, PAUSES), _draw_tasks(random, WITNESS_FAULTS)
        turns = [faults, pauses, chores, cuts, pauses, others, disks]
    return [next(turns[number % len(turns)]) for number in range(count)]


def _draw_tasks(random: Random, names: Iterable[str]) -> Iterator[Task]:
    """Yield all of them before any is repeated."""
    ordered = sorted(names)
    while True:
        for name in random.sample(ordered, len(ordered)):
            yield Task(chore=name, standby=random.randrange(2))


def standbys_of(database: Database, primary: str, first: int) -> list[str]:
    """Return the standbys, beginning with the one that the seed has picked."""
    names = [name for name in database.names if name != primary]
    return names[first:] + names[:first]


def inject(database: Database, fault: Fault, primary: str) -> str:
    """Inject a fault, wait until the victim is fenced, repair the network, and describe it all."""
    lab = database.lab
    standbys = standbys_of(database, primary, fault.standby)
    if fault.kind is Kind.SWITCHOVER:
        words = ["paceline", "service", "switchover", SERVICE, standbys[0]]
        lab.node(primary).run(words, timeout_s=WAIT_S).check()
        return f"switchover from {primary} to {standbys[0]}"
    victim = primary if fault.hits_primary else standbys[0]
    text = f"{fault.kind} of {'the primary' if fault.hits_primary else 'the standby'} {victim}"

    def isolate() -> None:
        # The client still reaches the victim, and would notice if it acknowledged a commit.
        for other in set(lab.spec.node_names) - {victim}:
            lab.cut(victim, other)

    if fault.kind is Kind.PARTITION:
        database.strike(isolate)
    else:
        if lagging := standbys[: fault.lagging if fault.hits_primary else 0]:
            for standby in lagging:
                lab.cut(primary, standby, device=PUBLIC.device)
            if database.mode != "asynchronous":  # There it would exceed the limit on lag.
                database.write_ahead(primary)
            time.sleep(LAG_S)
            text += f", with {' and '.join(lagging)} behind"
        database.strike(lambda: lab.crash(victim))
    return text
