"""`paceline lab campaign`: random real commands and faults on a lab of its own, and a judge."""

import argparse
import math
import signal
from dataclasses import replace
from pathlib import Path
from random import SystemRandom

from paceline.lab.campaign import report
from paceline.lab.campaign.clients import Clients
from paceline.lab.campaign.evidence import Outcome
from paceline.lab.campaign.faults import KINDS, RESOURCES, draw_rounds, find_kinds
from paceline.lab.campaign.rounds import Campaign, RoundResult
from paceline.lab.comparison.main import Comparison
from paceline.lab.lab import Lab, LabError
from paceline.lab.troubles import rounds as troubles
from paceline.lab.troubles.catalog import SERVERS

STEPS_DEFAULT = 100
STEPS_PER_FAULT = 6
"""A fault and its recovery take as long as about ten commands."""
SEED_MAX = 1_000_000
WRITERS_MAX = 3
FOLDER_DEFAULT = Path("build/campaigns")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the command's options."""
    parser.add_argument(
        "--nodes", type=int, default=2, metavar="N", help="number of nodes, 2 to 16"
    )
    length = parser.add_mutually_exclusive_group()
    length.add_argument(
        "--steps", type=int, default=STEPS_DEFAULT, metavar="N",
        help="run a mix of at least N commands and faults (default: %(default)s)",
    )  # fmt: skip
    length.add_argument(
        "--faults", type=int, metavar="N", help="inject N faults and run no commands"
    )
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument(
        "--beside-pacemaker", action="store_true",
        help="instead, play the same steps on Pacemaker and on Paceline, and compare the harm",
    )  # fmt: skip
    mode.add_argument(
        "--troubles", choices=tuple(SERVERS), metavar="apache|nginx",
        help="instead, cause everyday troubles under this web server, and judge by a client",
    )  # fmt: skip
    parser.add_argument(
        "--warm", action="store_true", help="with --troubles: run the server on the standby too"
    )
    parser.add_argument("--seed", type=int, default=0, metavar="S", help="random seed; 0 picks one")
    parser.add_argument("--fencing", choices=("on", "off"), default="on")
    parser.add_argument(
        "--real-time", action="store_true",
        help="run Corosync and the daemon with real-time priority, as in production",
    )  # fmt: skip
    parser.add_argument(
        "--only", default="", metavar="KINDS",
        help="only these faults (comma-separated): " + ", ".join(kind.name for kind in KINDS),
    )  # fmt: skip
    parser.add_argument(
        "--output", type=Path, default=FOLDER_DEFAULT, metavar="FOLDER",
        help="directory for results and logs (default: %(default)s)",
    )  # fmt: skip


def run(words: argparse.Namespace) -> int:
    """Play a campaign; return 0 only if no promise was broken. Raises LabError."""
    seed = words.seed or SystemRandom().randint(1, SEED_MAX)
    names = [name for name in words.only.split(",") if name]
    is_fencing_on = words.fencing == "on"
    if words.troubles:
        has_others = words.faults is not None or words.real_time or words.output != FOLDER_DEFAULT
        if has_others or words.nodes != 2 or not is_fencing_on or words.steps < 1:
            raise LabError("--troubles takes only --steps (at least 1), --seed, --only and --warm")
        # These nodes would outlive the process, so `kill` must remove them as Ctrl-C does.
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        server = replace(SERVERS[words.troubles], is_warm=words.warm)
        return 0 if troubles.run(server, seed, words.steps, names, _say) else 1
    if words.warm:
        raise LabError("--warm needs --troubles")
    if words.beside_pacemaker:
        return _compare(words, seed)
    if words.faults is None:
        faults = math.ceil(words.steps / STEPS_PER_FAULT)
        commands = words.steps - faults
    else:
        faults, commands = words.faults, 0
    if words.nodes < 2 or faults < 1:
        raise LabError("a campaign needs at least two nodes and at least one step or fault")
    length = f"{faults} faults" + (f" and {commands} commands" if commands else "")
    print(f"seed {seed}: {words.nodes} nodes, {length}, fencing {words.fencing}", flush=True)
    lab = Lab(words.name, nodes=words.nodes)
    try:
        kinds = find_kinds(names)
        rounds = list(
            draw_rounds(seed, lab.spec.node_names, faults, kinds=kinds, is_fencing_on=is_fencing_on)
        )
    except ValueError as error:
        raise LabError(str(error)) from error
    folder = Path(words.output, f"{words.nodes}-nodes-fencing-{words.fencing}-seed-{seed}")
    folder.mkdir(parents=True, exist_ok=True)
    clients = Clients(
        lab,
        seed=seed,
        writers=min(words.nodes, WRITERS_MAX),
        resources=() if commands else RESOURCES,
        book=folder / "answers.jsonl",
    )
    with lab:
        campaign = Campaign(
            lab,
            seed=seed,
            is_fencing_on=is_fencing_on,
            is_real_time=words.real_time,
            commands=commands,
            folder=folder,
            say=_say,
        )
        campaign.prepare()
        results = campaign.run(rounds, clients)
    return _conclude(results, clients, campaign.broken_off)


def _compare(words: argparse.Namespace, seed: int) -> int:
    has_others = words.faults is not None or words.real_time or words.only or words.fencing != "on"
    if has_others or words.nodes < 2 or words.steps < 1:
        raise LabError(
            "--beside-pacemaker takes only --nodes (at least 2), --steps (at least 1), --seed and"
            " --output"
        )
    folder = Path(words.output, f"{words.nodes}-nodes-beside-pacemaker-seed-{seed}")
    _say(f"seed {seed}: {words.nodes} nodes, {words.steps} steps, records and logs in {folder}")
    comparison = Comparison(
        lab_name=words.name,
        nodes=words.nodes,
        seed=seed,
        steps=words.steps,
        folder=folder,
        say=_say,
    )
    return 0 if comparison.run() else 1


def _conclude(results: list[RoundResult], clients: Clients, broken_off: str) -> int:
    writes = clients.writes
    acknowledged = sum(write.outcome is Outcome.ACKNOWLEDGED for write in writes)
    print()
    print(report.table(results))
    print()
    if any(result.commands for result in results):
        print(report.command_table(results))
        print()
    print(
        report.summary(results, writes=len(writes), acknowledged=acknowledged, moves=clients.moves)
    )
    if broken_off:
        print(f"Aborted: {broken_off}")
    is_good = not broken_off and not any(result.violations for result in results)
    return 0 if is_good else 1


def _say(line: str) -> None:
    print(line, flush=True)
