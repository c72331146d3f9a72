"""How long `paceline foresee` takes for 5 nodes and 50 resources.

    ./dev bench foresee [--no-record]

A whole process on a file, on at most two processors. Results go to bench/results/foresee.json and
into their own section of bench/RESULTS.md.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import msgspec
from origin import RESULTS, Origin, origin_now

KEPT = RESULTS / "foresee.json"
RACKS = "aabbc"
GROUPS, MEMBERS = 12, 4
PROCESSORS = 2


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """The faults, and the seconds by the clock and of all processes."""

    singles: int
    doubles: int
    clock_s: float
    processor_s: float
    origin: Origin


def main(words: list[str]) -> int:
    """Obey the command line."""
    parser = argparse.ArgumentParser(prog="./dev bench foresee", description=__doc__)
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:PROCESSORS])
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "cib").write_text(cib())
        Path(folder, "conf").write_text(corosync_conf())
        paceline = str(Path(sys.executable).with_name("paceline"))
        command = [paceline, "foresee", "-f", "cib", "--corosync_conf", "conf", "--json"]
        before = os.times()
        done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, check=True)
        _, _, user_s, system_s, clock_s = (b - a for a, b in zip(before, os.times(), strict=True))
    told = json.loads(done.stdout)
    measured = Measured(
        singles=told["single_faults"],
        doubles=told["double_faults"],
        clock_s=round(clock_s, 1),
        processor_s=round(user_s + system_s, 1),
        origin=origin_now("bench", "foresee", *words),
    )
    print(_sentence(measured))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(measured), indent=1) + b"\n")
    return 0


def cib() -> str:
    """Return groups that need a clone, a promotable clone, and a fence device for each node."""
    nodes = resources = constraints = ""
    for n, rack in enumerate(RACKS, start=1):
        nodes += f'<node id="{n}" uname="n{n}">{_pair("instance", f"n{n}", "rack", rack)}</node>'
        hosts = _pair("instance", f"pdu{n}", "pcmk_host_list", f"n{n}")
        resources += f'<primitive id="pdu{n}" class="stonith" type="fence_apc">{hosts}</primitive>'
    for n in range(GROUPS):
        members = "".join(_service(f"service{n}-{member}") for member in range(MEMBERS))
        resources += f'<group id="group{n}">{members}</group>'
        constraints += (
            f'<rsc_order id="after{n}" first="files-clone" then="group{n}"/>'
            f'<rsc_colocation id="with{n}" rsc="group{n}" with-rsc="files-clone" score="INFINITY"/>'
        )
    promoted = '<op id="promoted" name="monitor" interval="9s" role="Promoted"/>'
    resources += (
        f'<clone id="files-clone">{_service("files")}</clone><clone id="db-clone">'
        f"{_pair('meta', 'db', 'promotable', 'true')}{_service('db', promoted)}</clone>"
    )
    return (
        f"<cib><configuration><crm_config/><nodes>{nodes}</nodes><resources>{resources}</resources>"
        f"<constraints>{constraints}</constraints><rsc_defaults>"
        f"{_pair('meta', 'all', 'resource-stickiness', '100')}</rsc_defaults></configuration></cib>"
    )


def corosync_conf() -> str:
    """Return the nodes, with two links."""
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: a{n}\nring1_addr: b{n}\n}}\n"
        for n in range(1, len(RACKS) + 1)
    )
    return f"nodelist {{\n{nodes}}}\n"


def _pair(kind: str, owner: str, name: str, value: str) -> str:
    pair = f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>'
    return f'<{kind}_attributes id="{owner}-{kind}">{pair}</{kind}_attributes>'


def _service(name: str, more: str = "") -> str:
    return (
        f'<primitive id="{name}" class="ocf" provider="heartbeat" type="Stateful"><operations>'
        f'<op id="{name}-monitor" name="monitor" interval="10s"/>{more}</operations></primitive>'
    )


def _sentence(measured: Measured) -> str:
    return (
        f"{measured.singles} single and {measured.doubles} double faults take {measured.clock_s} s"
        f" of elapsed time and {measured.processor_s} CPU seconds."
    )


def section() -> str:
    """Return the section of RESULTS.md, of what was measured last; empty where nothing was."""
    if not KEPT.exists():
        return ""
    measured = msgspec.json.decode(KEPT.read_bytes(), type=Measured)
    return (
        "## Foreseeing every double fault\n\n"
        f"`paceline foresee` for {len(RACKS)} nodes in three racks, two links, a fence device per"
        f" node, and 50 resources:\n{GROUPS} groups of {MEMBERS} that need a clone, and a"
        f" promotable clone.\n{_sentence(measured)}\n\nMeasured with {measured.origin.sentence}.\n"
    )
