"""One service with 1, 30 and 300 addresses, under Paceline and under keepalived.

    ./dev bench addresses [CONTENDER ...] [--pairs N] [--no-record]

Each run has a new lab of two nodes.
"""

import os
import random
import time
from collections.abc import Callable
from functools import partial
from ipaddress import ip_network
from pathlib import Path

from alternatives import Comparison, Contender, lab_name
from keepalived import Keepalived
from readme_cluster import GATEWAY, init_without_fencing
from scenarios import VIRTUAL_IP, Row

from paceline.lab import Lab, Member
from paceline.lab.layout import PUBLIC
from paceline.lab.members import member_python
from paceline.lab.postgresql.database import WAIT_S, wait_for

COUNTS = (1, 30, 300)
NETWORK = ip_network("10.30.0.0/16")
"""For the further addresses, which do not all fit into the lab's own network."""
INTERVAL_S, SCRIPT = 2, "/etc/check-service"
SETTLING_S, IDLE_S = 15, 40
INTRODUCTION = f"""\
## Many addresses in one service, compared with keepalived

Two nodes without a fence device: the **median** and the range. Paceline has `service add address
--stateless --check-command`. Both products run the same empty check script every {INTERVAL_S} s,
and have their defaults otherwise. keepalived has one instance, and the further addresses are in
`virtual_ipaddress_excluded`.

- *Idle* is the percentage of one processor that the active node uses over {IDLE_S} s, with all its
  processes except Corosync. It begins {SETTLING_S} s after the move.
- *Pulled plug* is the time in seconds until the first address answers again, and until all do.
- `service add` and `service move` are the times of these commands, in seconds.
  Both nodes share the machine's processors, and the agent runs once for each start and stop.
"""
_VRRP_SCRIPT = f"vrrp_script own {{\n script {SCRIPT}\n interval {INTERVAL_S}\n user nobody\n}}\n"


def further_addresses(count: int) -> list[str]:
    """Return all but the first address, with their prefix lengths."""
    return [f"{NETWORK[256 + number]}/{NETWORK.prefixlen}" for number in range(1, count)]


def set_up_paceline(lab: Lab, count: int) -> Row:
    """Make the cluster and the service, and move that once. Return the commands' times."""
    init_without_fencing(lab)
    more = f" --more-addresses {','.join(further_addresses(count))}" if count > 1 else ""
    add = (
        f"paceline service add address vips --address {VIRTUAL_IP}/24{more} --stateless"
        f" --check-command {SCRIPT} --check-interval {INTERVAL_S}s"
    )
    row = {"add": _time_s(lab.nodes[0], add)}
    _wait_until_ready(lab.nodes[0])
    row["move"] = _time_s(lab.nodes[0], "paceline service move vips")
    _wait_until_ready(lab.nodes[0])
    return row


def set_up_keepalived(lab: Lab, count: int) -> Row:
    """Start it. An advertisement has room for only 255 addresses, so it names only the first."""
    more = ("virtual_ipaddress_excluded {", *further_addresses(count), "}") if count > 1 else ()
    Keepalived("track_script {", "own", "}", *more, before=_VRRP_SCRIPT).set_up(lab)
    return {}


def measure(set_up: Callable[[Lab, int], Row], count: int, _number: int) -> Row:
    """Make a cluster, and measure each figure once."""
    with Lab(lab_name(), nodes=2) as lab:
        for number, member in enumerate((lab.client, *lab.nodes), start=1):
            own = f"{NETWORK[number]}/{NETWORK.prefixlen}"
            member.shell(f"ip address add {own} dev {PUBLIC.device}").check()
        for node in lab.nodes:
            node.write_text(SCRIPT, "#!/bin/sh\n", mode="0755")
        lab.shell_everywhere(GATEWAY)
        row = set_up(lab, count)
        time.sleep(SETTLING_S)
        (active,) = (x for x in lab.nodes if f" {VIRTUAL_IP}/" in x.run(["ip", "address"]).out)
        before_s = _processor_s(active)
        time.sleep(IDLE_S)
        row["idle"] = 100 * (_processor_s(active) - before_s) / IDLE_S
        return row | _pull_plug(lab, active, count)


def _time_s(node: Member, line: str) -> float:
    began_s = time.monotonic()
    node.shell(line, timeout_s=10 * WAIT_S).check()
    return time.monotonic() - began_s


def _wait_until_ready(node: Member) -> None:
    line = "sleep 1; paceline service list"
    wait_for("a standby", lambda: "can fail over" in node.shell(line).out)


def _processor_s(node: Member) -> float:
    """Return the time of the node's processes and their ended children (proc_pid_stat(5))."""
    lines = node.shell("cat /proc/[0-9]*/stat").out.splitlines()
    rows = (line.rpartition(")")[2].split() for line in lines if " (corosync) " not in line)
    return sum(int(ticks) for row in rows for ticks in row[11:15]) / os.sysconf("SC_CLK_TCK")


def _pull_plug(lab: Lab, active: Member, count: int) -> Row:
    program, ready = "/root/address_client.py", "/root/ready"
    lab.client.write_text(program, Path(__file__).with_name("address_client.py").read_text())
    addresses = [VIRTUAL_IP, *(each.partition("/")[0] for each in further_addresses(count))]
    with lab.client.start([*member_python(), program, ready, *addresses]) as client:
        wait_for("all addresses", lambda: lab.client.run(["test", "-e", ready]).is_ok)
        time.sleep(1 + random.random())  # Not in step with the advertisements.
        lab.crash(active.name)
        first, last = client.communicate("", timeout_s=WAIT_S).check().out.split()
    return {"plug_first": float(first), "plug_last": float(last)}


COMPARISON = Comparison(
    name="addresses",
    introduction=INTRODUCTION,
    contenders=tuple(
        Contender(
            name=f"{product.lower()}-{count}",
            title=f"{product}, {count} address{'es' if count > 1 else ''}",
            measure=partial(measure, set_up, count),
        )
        for count in COUNTS
        for product, set_up in (("Paceline", set_up_paceline), ("keepalived", set_up_keepalived))
    ),
    columns=(
        ("idle", "idle", 1),
        ("plug_first", "pulled plug: first", 2),
        ("plug_last", "all", 2),
        ("move", "`service move`", 1),
        ("add", "`service add`", 1),
    ),
)
main = COMPARISON.main
section = COMPARISON.section
