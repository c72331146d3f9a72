"""The command line beside the real pcs and Pacemaker's tools: how long a call takes.

    ./dev bench cli [--runs N] [--without-live] [--without-files] [--no-record]

On files: `pcs -f` and each low-level tool, ours and the installed one in turn, in one run. Live: a
node with Paceline and one with Pacemaker, each with a real systemd, in turn. Each cell is the
shortest of N runs, in milliseconds: CPU (user and system) and wall; what else runs on the machine
can only add to it. The servers' CPU is what all services of the node used per call. The rows go to
bench/results/cli.json and into their own section of bench/RESULTS.md.
"""

import argparse
import json
import os
import shlex
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NamedTuple

import best_of
import msgspec
from best_of import Cell, least, once
from numbers_given import positive
from origin import RESULTS, Origin, made_by, origin_now

from paceline.api.quick_workers import LAST_IDLE_S_MAX
from paceline.lab.systemd_node import SystemdNode, why_not

OURS = Path(sys.executable).parent
THEIRS = Path("/usr/sbin")
HEADING = "## The command line"
RESOURCES = 200
LIVE_RESOURCES = (10, RESOURCES)
RUNS_DEFAULT = 7
ROUNDS = 2
"""How often the sides of a live call take turns: machines are slow for seconds at a time."""
COROSYNC_CONF = """totem {
    version: 2
    cluster_name: bench
    transport: knet
}
nodelist {
    node {
        ring0_addr: n1
        name: n1
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
}
"""
FILE_CALLS = (
    "pcs -f {cib} --corosync_conf {conf} status",
    "pcs -f {cib} resource create new ocf:heartbeat:Dummy",
    "crm_mon -1",
    "crm_mon -1 --output-as=xml",
    "crm_resource -W -r r7",
    "crm_resource -l",
    "cibadmin -Q",
    "cibadmin -Q -A //primitive[@id='r7']",
    "crm_attribute -n stonith-enabled -G",
    "crm_attribute -l reboot -N n1 -n pingd -G",
    "crm_failcount -G -r r7 -N n1",
    "crm_standby -G -N n1",
    "crm_verify -x {cib}",
    "crm_diff -o {cib} -n {other}",
    "crm_ticket -l",
    "crm_rule -c -r rule",
    "crm_shadow -w",
    "crm_error -X 105",
    "iso8601 -d 2020-01-01",
    "crm_simulate -x {cib} -S",
)
LIVE_CALLS = (
    "pcs status",
    "pcs status <tty",
    "pcs resource status",
    "crm_mon -1",
    "crm_mon -1 --output-as=xml",
    "crm_resource -W -r r7",
    "crm_resource -r r7 --meta -g migration-threshold",
    "cibadmin -Q",
    "cibadmin -Q --xpath //node_state[@crmd='online'] --no-children",
    "crm_attribute -l reboot -n x -G -d 1",
    "crm_attribute -n stonith-enabled -G",
    "crm_master -l reboot -r r7 -v 5",
    "crm_master -l forever -r r7 -v NEW",
    "crm_master -l forever -r r7 -G",
    "attrd_updater -n x -U 4",
    "attrd_updater -n x -U NEW",
    "attrd_updater -n x -Q",
    "crm_node -n",
    "crm_node -p",
    "pacemakerd -$",
    "crm_failcount -G -r r7",
    "crm_standby -G",
    "crm_verify -L",
    "stonith_admin -L",
    "crmadmin -D",
    "crm_ticket -l",
)
REST_S = 10
"""The shortest usual monitor interval."""
FIRST_CALLS = (
    ("after a rest", "crm_node -n"),
    ("after a rest", "crm_attribute -n stonith-enabled -G"),
    ("new worker", "crm_node -n"),
    ("new worker", "crm_mon -1 --output-as=xml"),
    ("new worker", "pcs status <tty"),
)
SHOWN = {
    "file": ("pcs -f FILE resource create new ocf:heartbeat:Dummy", "crm_mon -1", "cibadmin -Q"),
    "live, 10": ("pcs status", "crm_mon -1", "crm_master -l forever -r r7 -v NEW", "crm_node -n"),
    "live, 10, after a rest": ("crm_node -n",),
    "live, 10, new worker": ("crm_node -n",),
    "live, 200": ("pcs status", "stonith_admin -L"),
}
"""The rows of the page, with the worst live one. bench/results/cli.json has all."""


class Call(msgspec.Struct, frozen=True):
    """One call measured; times in milliseconds, the peer's 0 where it was not run."""

    words: str
    where: str
    cpu_ms: float
    wall_ms: float
    peer_cpu_ms: float = 0.0
    peer_wall_ms: float = 0.0
    python_ms: float = 0.0
    """What an empty Python takes in the same place (wall)."""
    server_ms: float = 0.0
    peer_server_ms: float = 0.0


class Times(NamedTuple):
    """One side of a live call, in milliseconds."""

    cpu: float
    wall: float
    python: float
    server: float


NOT_RUN = Times(0.0, 0.0, 0.0, 0.0)


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    parser = argparse.ArgumentParser(prog="./dev bench cli", description=__doc__.split("\n")[0])
    parser.add_argument("--runs", type=positive, default=RUNS_DEFAULT)
    parser.add_argument("--without-live", action="store_true")
    parser.add_argument("--without-files", action="store_true")
    parser.add_argument("--no-record", action="store_true")
    given = parser.parse_args(words)
    calls = [] if given.without_files else measure_files(given.runs)
    if not given.without_live:
        calls += measure_live(given.runs)
    if not given.no_record:
        record(calls, origin_now("bench", "cli", *words))
    return 0


def measure_files(runs: int) -> list[Call]:
    """Measure what works on files, both sides in turn."""
    found = []
    with tempfile.TemporaryDirectory(prefix="bench-cli-") as folder:
        cib, other, conf = (
            Path(folder, name) for name in ("cib.xml", "other.xml", "corosync.conf")
        )
        cib.write_text(document(), encoding="utf-8")
        other.write_text(document().replace('value="3"', 'value="4"'), encoding="utf-8")
        conf.write_text(COROSYNC_CONF, encoding="utf-8")
        environment = {
            **os.environ, "CIB_file": str(cib), "HOME": folder,
            "PACELINE_RUNTIME_DIR": folder, "PACELINE_CACHE_DIR": folder,
        }  # fmt: skip
        # As installed: compiled once. The first of several runs does that.
        environment.pop("PYTHONDONTWRITEBYTECODE", None)
        python = best([[sys.executable, "-c", "pass"]], runs, environment)[0][1]
        for text in FILE_CALLS:
            name, *rest = text.format(cib=cib, other=other, conf=conf).split()
            sides = [[str(folder / name), *rest] for folder in (OURS, THEIRS)]
            before = cib.read_bytes()
            (ours, theirs) = best(sides, runs, environment, partial(cib.write_bytes, before))
            found.append(
                Call(
                    words=text.format(cib="FILE", other="FILE", conf="FILE"),
                    where="file",
                    cpu_ms=ours[0],
                    wall_ms=ours[1],
                    peer_cpu_ms=theirs[0],
                    peer_wall_ms=theirs[1],
                    python_ms=python,
                )
            )
            print(row(found[-1]), flush=True)
    return found


def measure_live(runs: int) -> list[Call]:
    """Measure both products against a running cluster of one node, from within that node.

    The nodes have a real systemd: `pcs status` asks it for the services, and a lab's own stand-in
    takes five times as long to answer.
    """
    if reason := why_not():
        print(f"Nothing live is measured: {reason}.")
        return []
    with ExitStack() as stack:
        ours = stack.enter_context(new_node("sdnode"))
        begin_cluster(ours)
        sides = [(ours, OURS)]
        if (THEIRS / "pacemakerd").exists() and (THEIRS / "pcs").exists():
            sides.append((stack.enter_context(new_node("worker1")), THEIRS))
            begin_pacemaker(sides[-1][0])
        found = []
        for count in LIVE_RESOURCES:
            for node, programs in sides:
                configure(node, programs, count)
            for words in LIVE_CALLS:
                found.append(measure_call(sides, words, runs, where=f"live, {count}"))
                print(row(found[-1]), flush=True)
            for case, words in FIRST_CALLS:
                rounds = [first_times(sides, words, case) for _ in range(min(runs, ROUNDS))]
                found.append(best_call(words, rounds, where=f"live, {count}, {case}"))
                print(row(found[-1]), flush=True)
    return found


def first_times(sides: Sequence[tuple[SystemdNode, Path]], words: str, case: str) -> list[Times]:
    """Measure a single call after a rest."""
    run_checked(sides[0][0], "systemctl restart paceline-api" if case == "new worker" else words)
    time.sleep(REST_S)
    return [live_times(*side, words, 1) for side in sides]


def measure_call(
    sides: Sequence[tuple[SystemdNode, Path]], words: str, runs: int, *, where: str
) -> Call:
    """Measure one call on each side."""
    for node, programs in sides:  # It must work, and its first run may start a worker.
        plain = [word for word in call_of(programs, words) if word != best_of.ON_TERMINAL]
        run_checked(node, shlex.join(best_of.with_new_value(plain)), programs)
    rounds = [[live_times(*side, words, runs) for side in sides] for _ in range(ROUNDS)]
    return best_call(words, rounds, where=where)


def best_call(words: str, rounds: Sequence[Sequence[Times]], *, where: str) -> Call:
    """Return the least times of each side."""
    ours, *others = (
        Times(*map(min, zip(*times, strict=True))) for times in zip(*rounds, strict=True)
    )
    peer = others[0] if others else NOT_RUN
    return Call(
        words=words, where=where, cpu_ms=ours.cpu, wall_ms=ours.wall, server_ms=ours.server,
        peer_cpu_ms=peer.cpu, peer_wall_ms=peer.wall, peer_server_ms=peer.server,
        python_ms=ours.python,
    )  # fmt: skip


def call_of(programs: Path, words: str) -> list[str]:
    """Return the arguments of a call, with the program of one side."""
    name, *rest = words.split()
    return [str((programs if (programs / name).exists() else OURS) / name), *rest]


def live_times(node: SystemdNode, programs: Path, words: str, runs: int) -> Times:
    """Run a call `runs` times.

    What `node.run` starts is outside the node's cgroup, so that counts the servers alone.
    """
    used = "sed -n 's/^usage_usec //p' /sys/fs/cgroup/cpu.stat"
    timed = f"{sys.executable} /root/best_of.py {runs} {shlex.join(call_of(programs, words))}"
    said = run_checked(node, f"{used} && {timed} && {used}", programs)
    before_us, cpu, wall, python, after_us = map(float, said.split())
    return Times(cpu, wall, python, server=(after_us - before_us) / 1000 / runs)


def new_node(name: str) -> SystemdNode:
    """Return a node that is not booted yet."""
    return SystemdNode(Path(tempfile.mkdtemp(prefix="bench-cli-")), name)


def begin_cluster(node: SystemdNode) -> None:
    """Install Paceline, and make a cluster of this one node."""
    run_checked(node, f"{OURS}/paceline install")
    run_checked(node, "systemctl enable --now paceline-api.service")
    run_checked(node, "echo hacluster:secret | chpasswd")
    run_checked(node, f"{OURS}/pcs host auth {node.name} -u hacluster -p secret")
    run_checked(node, f"{OURS}/pcs cluster setup bench {node.name} --start --wait")


def begin_pacemaker(node: SystemdNode) -> None:
    """Start the installed Pacemaker as a cluster of this one node."""
    write_file(node, "/etc/corosync/corosync.conf", COROSYNC_CONF.replace("n1", node.name))
    run_checked(node, "rm -f /var/lib/pacemaker/cib/*; systemctl start corosync pacemaker", THEIRS)
    run_checked(node, f"until crmadmin -D -t 1s | grep -q {node.name}; do sleep 1; done", THEIRS)


def configure(node: SystemdNode, programs: Path, count: int) -> None:
    """Give the node's cluster `count` resources, and let them start."""
    write_file(node, "/root/resources.xml", document(live_node=node.name, count=count))
    write_file(node, "/root/best_of.py", Path(best_of.__file__).read_text(encoding="utf-8"))
    run_checked(node, "cibadmin -R -o configuration -x /root/resources.xml", programs)
    run_checked(node, "crm_resource --wait --timeout 100s", programs)


def write_file(node: SystemdNode, path: str, text: str) -> None:
    """Write a file in the node."""
    run_checked(node, f"cat > {path} <<'END'\n{text}\nEND")


def run_checked(node: SystemdNode, line: str, programs: Path = OURS) -> str:
    """Run a line in the node, with `programs` first in PATH; return what it prints."""
    done = node.run(f"PATH={programs}:$PATH; {line}")
    if done.returncode != 0:
        raise SystemExit(f"{line.partition(chr(10))[0]}: {done.stdout}{done.stderr}")
    return done.stdout


def document(live_node: str = "", count: int = RESOURCES) -> str:
    """Return a configuration with many resources, with their status unless it is for a node."""
    primitives, reported = [], []
    for number in range(count):
        primitives.append(
            f'<primitive id="r{number}" class="ocf" provider="pacemaker" type="Dummy">'
            f'<meta_attributes id="r{number}-m"><nvpair id="r{number}-m-t" '
            f'name="migration-threshold" value="3"/></meta_attributes></primitive>'
        )
        reported.append(
            f'<lrm_resource id="r{number}" class="ocf" provider="pacemaker" type="Dummy">'
            f'<lrm_rsc_op id="r{number}_last_0" operation_key="r{number}_start_0" '
            f'operation="start" call-id="{number + 1}" rc-code="0" op-status="0" interval="0" '
            f'transition-key="{number}:1:0:k" transition-magic="0:0;{number}:1:0:k" '
            'op-digest="0" last-rc-change="1700000000" exec-time="10"/></lrm_resource>'
        )
    options = '<nvpair id="o1" name="stonith-enabled" value="false"/>'
    options += '<nvpair id="o2" name="no-quorum-policy" value="ignore"/>'
    rule = (
        '<rsc_location id="l" rsc="r0"><rule id="rule" score="1">'
        '<date_expression id="d" operation="gt" start="2020-01-01"/></rule></rsc_location>'
    )
    configuration = (
        f'<configuration><crm_config><cluster_property_set id="o">{options}'
        '</cluster_property_set></crm_config><nodes><node id="1" uname="'
        f'{live_node or "n1"}"/></nodes><resources>{"".join(primitives)}</resources>'
        f"<constraints>{rule}</constraints></configuration>"
    )
    if live_node:
        return configuration
    state = (
        '<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" '
        f'expected="member"><lrm id="1"><lrm_resources>{"".join(reported)}</lrm_resources></lrm>'
        "</node_state>"
    )
    return (
        '<cib validate-with="pacemaker-3.9" epoch="3" num_updates="0" admin_epoch="0" '
        f'crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">{configuration}'
        f"<status>{state}</status></cib>"
    )


def best(
    sides: Sequence[Sequence[str]],
    runs: int,
    environment: Mapping[str, str],
    put_back: Callable[[], object] = lambda: None,
) -> list[Cell]:
    """Run the sides in turn, those that are installed; return the least of each."""
    cells: list[list[Cell]] = [[] for _ in sides]
    for _ in range(runs):
        for words, found in zip(sides, cells, strict=True):
            if Path(words[0]).exists():
                found.append(once(words, environment))
            put_back()
    return [least(found) for found in cells]


def row(call: Call) -> str:
    """Return a line of the table."""
    ours = (call.cpu_ms, call.server_ms, call.wall_ms)
    times = (*ours, call.peer_cpu_ms, call.peer_server_ms, call.peer_wall_ms)
    cells = [f"{ms:.{1 if ms < 10 else 0}f}" if ms else "-" for ms in times]
    cpu, peer_cpu = call.cpu_ms + call.server_ms, call.peer_cpu_ms + call.peer_server_ms
    for own, peer in ((cpu, peer_cpu), (call.wall_ms, call.peer_wall_ms)):
        cells.append(f"{own / peer:.2f}" if peer else "-")
    return f"| `{call.words}` | {call.where} | {' | '.join(cells)} |"


def record(calls: Sequence[Call], origin: Origin) -> None:
    """Keep the rows; what was not measured now stays."""
    path = RESULTS / "cli.json"
    measured = {each.where.partition(",")[0] for each in calls}
    known = json.loads(path.read_text(encoding="utf-8"))["calls"] if path.exists() else []
    rows = [{**msgspec.to_builtins(each), **msgspec.to_builtins(origin)} for each in calls]
    rows += [each for each in known if each["where"].partition(",")[0] not in measured]
    path.write_text(json.dumps({"calls": rows}, indent=1) + "\n", encoding="utf-8")


def _summary(calls: Sequence[Call], where: str) -> str:
    ratios = [x.wall_ms / x.peer_wall_ms for x in calls if x.peer_wall_ms and where in x.where]
    if not ratios:
        return f"No {where} call was compared."
    return (
        f"Over all {len(ratios)} {where} calls, the ratio of elapsed times is {min(ratios):.2f} to "
        f"{max(ratios):.2f}, with a median of {statistics.median(ratios):.2f}."
    )


def section() -> str:
    """Return the section of RESULTS.md, of what was measured last; empty where nothing was."""
    path = RESULTS / "cli.json"
    if not path.exists():
        return ""
    rows = json.loads(path.read_text(encoding="utf-8"))["calls"]
    calls = [msgspec.convert(each, Call) for each in rows]
    lines = [
        HEADING,
        "",
        f"Milliseconds, the best of several runs, on a CIB file with {RESOURCES} resources or on a",
        "live cluster with the given number. Live calls follow each other, so they find a worker",
        "running. No result is cached. `NEW` is a new value in each",
        f"call. *After a rest* is a single call after {REST_S} s, as an agent's monitor makes it.",
        f"*New worker* is the first call after {LAST_IDLE_S_MAX:g} s without any; it is measured",
        f"{REST_S} s after a restart of the API service. *Servers* is the CPU time of all the",
        "node's services per call. The ratios divide Paceline's time by that of pcs or Pacemaker's",
        "tool, so below 1 Paceline is faster.",
        "",
        "| command | on | client CPU | servers | elapsed "
        "| peer: client CPU | peer: servers | peer: elapsed | ratio, all CPU | ratio, elapsed |",
        "|" + " --- |" * 10,
        *(row(each) for each in calls if each.words in SHOWN.get(each.where, ())),
        "",
        *(_summary(calls, where) for where in ("file", "live")),
        "",
        *made_by((each["where"], msgspec.convert(each, Origin).sentence) for each in rows),
    ]
    return "\n".join(lines) + "\n"
