"""`paceline lab ...`: run a cluster of real nodes on this machine and inject faults."""

import argparse
import json
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path

from paceline.lab import cluster, terminal
from paceline.lab.campaign import main as campaign
from paceline.lab.demo import on_machines, scene
from paceline.lab.importing import breaking
from paceline.lab.importing import words as importing
from paceline.lab.lab import Lab, LabError, LabState, Member, all_labs
from paceline.lab.layout import LAB_NAME_DEFAULT, NETWORKS, BmcSpec, why_silent
from paceline.lab.members import member_python
from paceline.lab.page import PageDoors
from paceline.lab.parser import WordsParser
from paceline.lab.postgresql import main as postgresql
from paceline.lab.upgrade import main as upgrade

Words = argparse.Namespace
CAMPAIGN_NAME = "campaign"
REHEARSAL_NAME = "rehearsal"
UPGRADE_NAME = "upgrade"


def main(words: Sequence[str]) -> int:
    """Carry out `paceline lab WORDS`; return the exit status."""
    given, command = list(words), []
    if "--" in given:
        at = given.index("--")
        given, command = given[:at], given[at + 1 :]
    parsed = _parser().parse_args(given)
    parsed.command = command or getattr(parsed, "command", [])
    action: Callable[[Words], int] = parsed.action
    for word in ("node", "other"):
        if name := getattr(parsed, word, ""):
            setattr(parsed, word, breaking.member_called(_lab(parsed), name))
    try:
        return action(parsed)
    except LabError as error:
        print(f"Error: {error}", file=sys.stderr)
        return 1


def _parser() -> argparse.ArgumentParser:
    parser = WordsParser(prog="paceline lab", description=__doc__)
    verbs = parser.add_subparsers(required=True, metavar="VERB")
    for verb, (action, text) in _VERBS.items():
        one = verbs.add_parser(verb, help=text, description=text)
        one.set_defaults(action=action)
        default = "" if verb == "list" else LAB_NAME_DEFAULT
        one.add_argument("--name", default=default, metavar="LAB", help="name of the lab")
        _add_arguments(verb, one)
    return parser


def _add_arguments(verb: str, one: argparse.ArgumentParser) -> None:
    devices = [network.device for network in NETWORKS]
    match verb:
        case "up":
            one.add_argument(
                "--nodes", type=int, default=2, metavar="N", help="number of nodes, 1 to 32"
            )
            one.add_argument(
                "--bare", action="store_true", help="create only the nodes, without a cluster"
            )
            one.add_argument(
                "--machines", action="store_true",
                help="give each node its own kernel, systemd and BMC (1 to 4 nodes)",
            )  # fmt: skip
            _add_bmc_arguments(one)
            one.add_argument(
                "--watchdogs", action="store_true",
                help="give each plain node a /dev/watchdog, which resets it when it is not fed",
            )  # fmt: skip
            one.add_argument(
                "--stoppable-clocks", action="store_true",
                help="allow 'pause --stop-clock' (plain nodes require libfaketime)",
            )  # fmt: skip
            one.add_argument(
                "--token",
                type=int,
                metavar="MS",
                help="Corosync token timeout (default: 1000, or 3000 with --machines)",
            )
            one.add_argument(
                "--disks", default="", metavar="FOLDER",
                help="store the nodes' disks as image files in FOLDER instead of in memory, so that"
                " a crash or fencing drops unflushed writes (requires root)",
            )  # fmt: skip
        case "exec":
            one.add_argument("node")
            one.add_argument("command", nargs="*", help="the command to run, after --")
        case "pause":
            one.add_argument("node")
            one.add_argument(
                "--stop-clock", action="store_true",
                help="let the node's clock go on where it stopped; by default it jumps at thaw",
            )  # fmt: skip
        case "cut":
            one.add_argument("node")
            one.add_argument(
                "other",
                nargs="?",
                default="",
                help="drop only the traffic between NODE and this node",
            )
            one.add_argument(
                "--link", choices=devices, default="", help="affect only this network interface"
            )
            one.add_argument(
                "--one-way", action="store_true", help="drop only the packets that NODE sends"
            )
        case "campaign":
            campaign.add_arguments(one)
            one.set_defaults(name=CAMPAIGN_NAME)
        case "postgresql":
            postgresql.add_arguments(one)
            one.set_defaults(name="")  # A new one for each run, so that several can run at once.
        case "upgrade":
            upgrade.add_arguments(one)
            one.set_defaults(name=UPGRADE_NAME)
        case "rehearse":
            on_machines.add_arguments(one)
            one.set_defaults(name=REHEARSAL_NAME)
        case "import":
            importing.add_import_arguments(one)
        case "break":
            importing.add_break_arguments(one)
        case "heal":
            one.add_argument("node", nargs="?", default="")
        case "spoil":
            one.add_argument("node")
            one.add_argument("--loss", type=float, default=0.0, metavar="PERCENT")
            one.add_argument(
                "--delay", type=int, default=0, metavar="MS", help="delay in each direction"
            )
            one.add_argument(
                "--jitter",
                type=int,
                default=0,
                metavar="MS",
                help="maximum additional random delay",
            )
            one.add_argument(
                "--one-way",
                action="store_true",
                help="affect only outgoing packets (--machines only)",
            )
        case "probe":
            one.add_argument("target", help="http://HOST/PATH, HOST:PORT or HOST")
            one.add_argument("--interval", type=int, default=10, metavar="MS")
            one.add_argument(
                "--seconds", type=float, default=0.0, help="stop after this many seconds"
            )
            one.add_argument("--json", action="store_true")
        case "list" | "ledger":
            one.add_argument("--output-format", choices=("text", "json"))
            one.add_argument("--json", action="store_const", const="json", dest="output_format")
        case "down" | "page":
            pass
        case _:
            one.add_argument("node")


def _add_bmc_arguments(up: argparse.ArgumentParser) -> None:
    up.add_argument(
        "--bmcs", action="store_true",
        help="give each plain node a BMC for fence_ipmilan, in place of fence_lab",
    )  # fmt: skip
    up.add_argument(
        "--bmc-delay", type=int, default=0, metavar="MS",
        help="time between a power command to a BMC and its effect (default: 0)",
    )  # fmt: skip
    up.add_argument(
        "--bmc-shares-network", action="store_true",
        help="cutting a node off also cuts off its BMC",
    )  # fmt: skip
    up.add_argument(
        "--bmc-shares-power", action="store_true",
        help="crashing a node also takes the power from its BMC, until the node is booted",
    )  # fmt: skip


def _lab(words: Words) -> Lab:
    return Lab(words.name)


def _member(words: Words) -> Member:
    """Return the node that can be spoken to, so that nobody waits for one that is frozen."""
    lab = _lab(words)
    member = lab.node(words.node)
    if reason := why_silent(member.name, lab.state.power(member.name)):
        raise LabError(reason)
    return member


def _up(words: Words) -> int:
    lab = Lab(
        words.name,
        nodes=words.nodes,
        token_ms=words.token,
        disk_folder=words.disks,
        machines=words.machines,
        controllers=words.bmcs,
        watchdogs=words.watchdogs,
        stoppable_clocks=words.stoppable_clocks,
        bmcs=BmcSpec(
            delay_ms=words.bmc_delay,
            shares_network=words.bmc_shares_network,
            shares_power=words.bmc_shares_power,
        ),
    )
    if words.machines:
        print("Booting the machines and installing Paceline on them ...", flush=True)
    lab.up()
    names = ", ".join(lab.spec.node_names)
    print(f"Lab '{words.name}' is up: {names} and client.")
    if not lab.state.shared_disk:
        print("The shared disk /dev/vdb is not available: a loop device requires root.")
    option = "" if words.name == LAB_NAME_DEFAULT else f" --name {words.name}"
    try:
        if not words.bare:
            cluster.set_up(lab, print)
    except LabError:
        print(
            "The nodes are up, but the cluster is not. To remove them, run: paceline lab"
            f" down{option}"
        )
        raise
    if lab.spec.controller_names:
        print("To use their BMCs as fence devices, run:")
        for name in lab.spec.node_names:
            print(f"  {cluster.fence_device_command(name)}")
    print(f"Next: paceline lab shell{option} {lab.spec.node_names[0]}")
    return 0


def _down(words: Words) -> int:
    _lab(words).down()
    return 0


def _lab_states(name: str) -> Iterator[tuple[Lab, LabState]]:
    """Yield the labs of this name, or all. One that is just starting or ending is left out."""
    for lab in all_labs():
        if name in ("", lab.spec.name):
            try:
                yield lab, lab.state
            except LabError as error:
                if name:
                    raise
                print(f"Warning: {error}", file=sys.stderr)


def _list(words: Words) -> int:
    labs = list(_lab_states(words.name))
    if words.name and not labs:
        raise LabError(f"there is no lab '{words.name}'; 'paceline lab list' shows all labs")
    if words.output_format == "json":
        print(
            json.dumps({"labs": [{"name": lab.spec.name, **asdict(state)} for lab, state in labs]})
        )
        return 0
    if not labs:
        print("No labs.")
    for lab, state in labs:
        kind = "machines" if lab.spec.has_machines else "nodes"
        print(f"{lab.spec.name}: {lab.spec.nodes} {kind}, token {lab.spec.token_ms} ms")
        for name, power in state.members:
            member = lab.node(name)
            full = ", disk full" if name in state.full else ""
            print(f"  {name:<10} {power:<8} {' '.join(member.addresses)}{full}")
        for first, second, *devices in state.cuts:
            print(f"  cut: {first} and {second or 'all others'} on {', '.join(devices)}")
        for name, loss_permille, delay_ms in state.spoils:
            print(f"  degraded: {name}, loss {loss_permille / 10:g} %, delay {delay_ms} ms")
    return 0


def _shell(words: Words) -> int:
    member = _member(words)
    run = terminal.run_on_terminal if terminal.is_terminal() else terminal.run_plain
    return run(member, ["bash", "--login"], {})


def _exec(words: Words) -> int:
    if not words.command:
        raise LabError("specify a command: paceline lab exec NODE -- COMMAND")
    member = _member(words)
    run = terminal.run_on_terminal if terminal.is_terminal() else terminal.run_plain
    return run(member, words.command, {})


def _pause(words: Words) -> int:
    _lab(words).pause(words.node, stops_clock=words.stop_clock)
    return 0


def _cut(words: Words) -> int:
    _lab(words).cut(words.node, words.other, device=words.link, is_one_way=words.one_way)
    return 0


def _heal(words: Words) -> int:
    _lab(words).heal(words.node)
    breaking.mend_resources(_lab(words), words.node)
    return 0


def _spoil(words: Words) -> int:
    _lab(words).spoil(
        words.node,
        loss_percent=words.loss,
        delay_ms=words.delay,
        jitter_ms=words.jitter,
        is_one_way=words.one_way,
    )
    return 0


def _probe(words: Words) -> int:
    options = ["--interval-ms", str(words.interval), "--seconds", str(words.seconds)]
    if words.json:
        options.append("--json")
    command = [*member_python(), "-m", "paceline.lab.probe", *options, words.target]
    environment: Mapping[str, str] = {"PYTHONPATH": str(Path(__file__).resolve().parents[2])}
    return terminal.run_plain(_lab(words).client, command, environment)


def _page(words: Words) -> int:
    lab = _lab(words)
    if not lab.is_up:
        raise LabError(f"lab '{words.name}' is not up")
    with PageDoors(lab) as doors:
        for node, url in doors.urls.items():
            print(f"{node}: {url}")
        print(f"User hacluster, password {cluster.PASSWORD} (in the demo: {scene.PASSWORD}).")
        print("The browser will show a warning because it does not trust the lab's certificates.")
        print("Press Ctrl-C to stop.", flush=True)
        while lab.is_up:
            time.sleep(1)
    return 0


def _ledger(words: Words) -> int:
    if words.output_format == "json":
        print(json.dumps({"ledger": [asdict(entry) for entry in _lab(words).ledger()]}))
        return 0
    for entry in _lab(words).ledger():
        took_s = (entry.ended_ms - entry.begun_ms) / 1000
        outcome = "done" if entry.is_done else f"failed: {entry.error}"
        print(f"{entry.begun_ms} {entry.asker} {entry.verb} {entry.plug} {took_s:.3f} s {outcome}")
    return 0


def _console(words: Words) -> int:
    print(_lab(words).console(words.node), end="")
    return 0


def _to_node(act: Callable[[Lab, str], object]) -> Callable[[Words], int]:
    """Return the action of a verb that takes a node and prints nothing."""

    def action(words: Words) -> int:
        act(_lab(words), words.node)
        return 0

    return action


_VERBS: Mapping[str, tuple[Callable[[Words], int], str]] = {
    "up": (_up, "create the nodes and, unless --bare is given, a cluster on them"),
    "import": (importing.run_import, "create a harmless copy of a real cluster, with mock agents"),
    "down": (_down, "remove a lab and all its data"),
    "list": (_list, "list all labs with their nodes and injected faults"),
    "shell": (_shell, "open a shell on a node (or on the client)"),
    "exec": (_exec, "run a command on a node: exec NODE -- COMMAND"),
    "page": (_page, "make the nodes' web UI reachable from a browser on this machine"),
    "crash": (_to_node(Lab.crash), "cut a node's power, which kills all its processes at once"),
    "boot": (_to_node(Lab.boot), "power a node on again"),
    "cut": (_cut, "drop a node's packets, or those between two nodes; the links stay up"),
    "heal": (_heal, "undo cut, spoil, fill and break, for one node or for all"),
    "freeze": (_to_node(Lab.freeze), "suspend all processes of a node; its links stay up"),
    "hang": (
        _to_node(Lab.hang),
        "hang a node: it answers no packet, and its watchdog keeps running",
    ),
    "pause": (_pause, "pause a node as a hypervisor does: its processes, packets and watchdog"),
    "thaw": (_to_node(Lab.thaw), "resume a frozen, hung or paused node"),
    "panic": (_to_node(Lab.panic), "cause a kernel panic on a machine; its power stays on"),
    "console": (_console, "show a machine's console output"),
    "spoil": (_spoil, "add packet loss and delay to a node's network"),
    "fill": (_to_node(Lab.fill), "fill a node's disk, until heal"),
    "break": (
        importing.run_break,
        "make a mock resource or a fence device of an imported lab fail, until heal",
    ),
    "probe": (_probe, "monitor a URL or an address from the client and print each outage"),
    "campaign": (campaign.run, "inject random faults into a separate lab and check the invariants"),
    "postgresql": (
        postgresql.run,
        "cut power and networks under a replicated PostgreSQL, and check that no commit is lost",
    ),
    "upgrade": (
        upgrade.run,
        "test an upgrade from an older release while a client measures downtime",
    ),
    "rehearse": (
        on_machines.run,
        "install a package on two machines, set up a cluster and inject six faults",
    ),
    "ledger": (_ledger, "show the log of the lab's power switch: each action and who requested it"),
}

if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
