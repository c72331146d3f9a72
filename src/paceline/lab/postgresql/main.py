"""`paceline lab postgresql`: faults under a replicated database, while a client writes."""

import argparse
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from random import SystemRandom

from paceline.lab.lab import Lab, LabError
from paceline.lab.postgresql.database import DISK_MIB, SERVICE, TOKEN_MS, Database
from paceline.lab.postgresql.faults import Fault, draw_faults, inject

SEED_MAX = 1_000_000
_EVIDENCE = (
    f"pcs status --full; paceline service show {SERVICE}; paceline history; paceline agent-log;"
    f" tail -n 300 /var/lib/p*sql/*/{SERVICE}/log/*"
)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the command's options."""
    parser.add_argument(
        "--faults", type=int, default=30, metavar="N", help="how many (default: %(default)s)"
    )
    parser.add_argument("--seed", type=int, default=0, metavar="S", help="random seed; 0 picks one")
    parser.add_argument(
        "--asynchronous", action="store_true",
        help="use asynchronous replication, which loses commits: the campaign must then fail",
    )  # fmt: skip
    parser.add_argument(
        "--output", type=Path, default=Path("build/campaigns"), metavar="FOLDER",
        help="directory for the nodes' logs (default: %(default)s)",
    )  # fmt: skip


def run(words: argparse.Namespace) -> int:
    """Run a campaign; return 0 only if there was no violation. Raises LabError."""
    if words.faults < 1:
        raise LabError("a campaign needs at least one fault")
    seed = words.seed or SystemRandom().randint(1, SEED_MAX)
    mode = () if words.asynchronous else ("--synchronous",)
    folder = Path(words.output, f"postgresql-seed-{seed}")
    folder.mkdir(parents=True, exist_ok=True)
    _say(f"seed {seed}: 3 nodes, {words.faults} faults, logs in {folder}")
    with Lab(words.name, nodes=3, token_ms=TOKEN_MS, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        try:
            database.set_up_cluster()
            database.add("--rejoin=auto", *mode)
            with database.clients():
                violations = play(database, draw_faults(seed, words.faults), _say)
        finally:
            for node in lab.nodes:
                with suppress(LabError):
                    (folder / f"{node.name}.log").write_text(node.shell(_EVIDENCE).out)
    for violation in violations:
        _say(f"VIOLATION: {violation}")
    return 1 if violations else 0


def play(database: Database, faults: Sequence[Fault], say: Callable[[str], None]) -> list[str]:
    """Inject the faults under running clients; return the violations of the first bad round.

    Raises LabError if the nodes do not return to their roles by themselves.
    """
    primary = database.wait_until_whole()
    database.wait_for_commits()
    for number, fault in enumerate(faults, 1):
        began_s = time.monotonic()
        text = inject(database, fault, primary)
        # Only commits from now on show that the cluster has recovered.
        database.wait_for_commits()
        writing_s = time.monotonic() - began_s
        primary = database.wait_until_whole()
        say(
            f"{number:>3}. {text}: writing after {writing_s:.0f} s; {primary} has two standbys"
            f" after {time.monotonic() - began_s:.0f} s"
        )
        if violations := database.judge():
            return violations
    say(
        f"All {len(database.acknowledged())} acknowledged commits are on every node."
        f" {len(database.terms())} primaries followed each other, never two at once."
    )
    return []


def _say(line: str) -> None:
    print(line, flush=True)
