"""`paceline lab postgresql`: faults under a replicated database, while a client writes."""

import argparse
import os
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from random import SystemRandom

from paceline.lab import disk_image
from paceline.lab.lab import Lab, LabError
from paceline.lab.postgresql.chores import Scene
from paceline.lab.postgresql.database import DISK_MIB, SERVICE, TOKEN_MS, Database, wait_for
from paceline.lab.postgresql.faults import (
    NEED_WITNESS,
    TASKS,
    Fault,
    Task,
    draw_steps,
    inject,
    standbys_of,
)
from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT

SEED_MAX = 1_000_000
_EVIDENCE = (
    f"paceline overview; pcs status --full; paceline service show {SERVICE}; paceline history;"
    f" paceline agent-log; tail -n 300 /var/lib/p*sql/*/{SERVICE}/log/*"
)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the command's options."""
    parser.add_argument(
        "--steps", "--faults", type=int, default=45, metavar="N",
        help="how many faults and chores (default: %(default)s)",
    )  # fmt: skip
    parser.add_argument("--nodes", type=int, choices=(2, 3), help="default: 3; with a witness, 2")
    parser.add_argument(
        "--witness", action="store_true",
        help="fence by a witness and watchdogs; add pauses, and faults of witness and switch",
    )  # fmt: skip
    parser.add_argument(
        "--mode", choices=("synchronous", "adaptive", "asynchronous"), default="synchronous",
        help="the service's replication (default: %(default)s)",
    )  # fmt: skip
    parser.add_argument(
        "--bin-dir", metavar="FOLDER", help="PostgreSQL's programs (default: the distribution's)"
    )
    parser.add_argument(
        "--only", default="", metavar="TEXT", help="do only the chores whose names contain this"
    )
    parser.add_argument("--seed", type=int, default=0, metavar="S", help="random seed; 0 picks one")
    parser.add_argument(
        "--asynchronous", action="store_true",
        help="use asynchronous replication and allow no loss: the campaign must then fail",
    )  # fmt: skip
    parser.add_argument(
        "--output", type=Path, default=Path("build/campaigns"), metavar="FOLDER",
        help="directory for the nodes' logs (default: %(default)s)",
    )  # fmt: skip


def run(words: argparse.Namespace) -> int:
    """Run a campaign; return 0 only if there was no violation. Raises LabError."""
    if words.steps < 1:
        raise LabError("a campaign needs at least one step")
    nodes = words.nodes or (2 if words.witness else 3)
    if words.witness and nodes != 2:
        raise LabError("--witness is for two nodes: leave out --nodes")
    seed = words.seed or SystemRandom().randint(1, SEED_MAX)
    mode = "asynchronous" if words.asynchronous else words.mode
    options = (
        "--rejoin=auto",
        f"--mode={mode}",
        *[f"--bin-dir={words.bin_dir}"] * bool(words.bin_dir),
    )
    steps = _choose_steps(words, seed)
    lag_bytes_max = LAG_BYTES_DEFAULT if words.mode == "asynchronous" else 0
    folder = Path(words.output, f"postgresql-seed-{seed}")
    folder.mkdir(parents=True, exist_ok=True)
    machines = f"{nodes} nodes{' and a witness' * words.witness}"
    _say(f"seed {seed}: {machines}, {mode}, {len(steps)} steps, logs in {folder}")
    disks = _choose_disk_folder()
    with Lab(
        words.name or f"pg-{os.getpid()}",
        nodes=nodes + words.witness,
        token_ms=TOKEN_MS,
        disk_mib=DISK_MIB,
        disk_folder=disks,
        watchdogs=words.witness,
        stoppable_clocks=words.witness,
    ) as lab:
        database = Database(lab, has_witness=words.witness)
        try:
            database.set_up_cluster()
            database.add(*options)
            with database.clients():
                violations = play(database, steps, _say, lag_bytes_max)
        finally:
            for node in database.nodes:
                with suppress(LabError):
                    (folder / f"{node.name}.log").write_text(node.shell(_EVIDENCE).out)
                with suppress(LabError):
                    for path, log in lab.logs(node.name).items():
                        (folder / f"{node.name}-{path.replace('/', '-')}").write_text(log)
    for violation in violations:
        _say(f"VIOLATION: {violation}")
    return 1 if violations else 0


def _choose_steps(words: argparse.Namespace, seed: int) -> Sequence[Fault | Task]:
    if not words.only:
        return draw_steps(seed, words.steps, has_witness=words.witness)
    names = [each for each in TASKS if words.witness or each not in NEED_WITNESS]
    if steps := [Task(chore=name) for name in names if words.only in name]:
        return steps
    raise LabError(f"no chore has '{words.only}' in its name: {'; '.join(names)}")


def _choose_disk_folder() -> str:
    """Return the folder for the disk images, or "" if there can be none, and say which."""
    if reason := disk_image.why_unavailable():
        _say(
            "Warning: this run does not test durability. Its power cuts keep unflushed writes,"
            f" because {reason}."
        )
        return ""
    folder = tempfile.gettempdir()
    _say(f"Power cuts and fencing drop unflushed writes. The disk images use space in {folder}.")
    return folder


def play(
    database: Database,
    steps: Sequence[Fault | Task],
    say: Callable[[str], None],
    lag_bytes_max: int = 0,
) -> list[str]:
    """Take the steps under running clients; return the violations of the first bad round.

    Raises LabError if the nodes do not return to their roles by themselves.
    """
    primary = _wait_until_green(database)
    rejoins = _read_rejoins(database, primary)
    database.wait_for_commits()
    for number, step in enumerate(steps, 1):
        began_s, violations = time.monotonic(), []
        if isinstance(step, Fault):
            text = inject(database, step, primary)
        else:
            text, standby = step.chore, standbys_of(database, primary, step.standby)[0]
            violations = TASKS[text](Scene(database=database, primary=primary, standby=standby))
        if violations:  # The cluster may never recover from them.
            say(f"{number:>3}. {text}")
            return violations
        # Only commits from now on show that the cluster has recovered.
        database.wait_for_commits()
        writing_s = time.monotonic() - began_s
        primary = _wait_until_green(database)
        say(
            f"{number:>3}. {text}: writing after {writing_s:.0f} s; green with {primary} as the"
            f" primary after {time.monotonic() - began_s:.0f} s"
        )
        violations = database.judge_overview(primary) + database.judge(lag_bytes_max)
        if (latest := _read_rejoins(database, primary)) != rejoins:
            rejoins = latest
            violations += database.judge_isolated(primary)
            primary = _wait_until_green(database)
        if violations:
            return violations
    say(
        f"Of {len(database.acknowledged())} acknowledged commits, {database.lost_count} were lost."
        f" {len(database.terms())} primaries followed each other, never two at once."
        f" Power cuts {'dropped' if database.lab.spec.disk_folder else 'kept'} unflushed writes."
    )
    return []


def _read_rejoins(database: Database, node: str) -> list[str]:
    """Return when and how each node was last rebuilt."""
    shown = database.shell(node, f"paceline service show {SERVICE}")
    return [line for line in shown.splitlines() if line.startswith("Last rejoin")]


def _wait_until_green(database: Database) -> str:
    """Tidy up as an administrator would, and return the primary once the overview is green."""

    def look() -> str | None:
        primary = database.wait_until_whole()
        database.delete_old_data()
        if database.is_green(primary):
            return primary
        tidy = "pcs resource cleanup; pcs stonith history cleanup"
        database.lab.node(primary).shell(tidy)
        return None

    return wait_for("a green overview", look)


def _say(line: str) -> None:
    print(line, flush=True)
