"""A DNS resolver with a check script, under Paceline and under keepalived: a hang, a pulled plug.

    ./dev bench resolver [CONTENDER ...] [--pairs N] [--no-record]

Each run has a new lab of two nodes. Unbound runs on both, outside the product's control.
"""

import random
import sysconfig
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from alternatives import Comparison, Contender, lab_name
from keepalived import Keepalived
from origin import UNPACKED
from readme_cluster import GATEWAY, init_without_fencing
from scenarios import VIRTUAL_IP, Row

from paceline.lab import Lab, Member
from paceline.lab.members import member_python
from paceline.lab.postgresql.database import WAIT_S, wait_for

INTERVAL_S, NAME, SCRIPT = 2, "example.test", "/etc/check-dns"
RECOVERY_S = 3 * INTERVAL_S
INTRODUCTION = f"""\
## A resolver with a check command, compared with keepalived

Downtime in seconds for a client that sends a DNS query every 10 ms: the **median** and the range.
Unbound runs on two nodes without a fence device. Both products run the same script every
{INTERVAL_S} s, with `dig +time=1 +tries=1`, and have their defaults otherwise. So keepalived acts
on the first failure, and Paceline on the second. Paceline has `service add address --stateless
--check-command`.

Unbound *hangs* by SIGSTOP, halfway between two checks, which gives the mean of all moments.
"""
_FOLDER, _TRIPLET = f"{UNPACKED}-dns", sysconfig.get_config_var("MULTIARCH")
_UNPACKED = (
    f"env PATH={_FOLDER}/usr/sbin:{_FOLDER}/usr/bin"
    f" LD_LIBRARY_PATH={_FOLDER}/lib/{_TRIPLET}:{_FOLDER}/usr/lib/{_TRIPLET}"
)
_CHECK = f"#!/bin/sh\n: >/tmp/checked\nexec {_UNPACKED} dig +time=1 +tries=1 @127.0.0.1 {NAME}\n"
_HANG = (
    "rm -f /tmp/checked; until [ -e /tmp/checked ]; do sleep 0.02; done;"
    f" sleep {INTERVAL_S / 2}; kill -STOP $(cat /run/unbound.pid)"
)
_UNBOUND = f"""\
server:
    interface-automatic: yes
    do-ip6: no
    username: ""
    directory: /
    pidfile: /run/unbound.pid
    access-control: 0.0.0.0/0 allow
    module-config: iterator
    local-zone: . refuse
    local-data: "{NAME}. TXT {{node}}"
    local-data: "{NAME}. A 192.0.2.1"
"""
_VRRP_SCRIPT = f"vrrp_script dns {{\n script {SCRIPT}\n interval {INTERVAL_S}\n user nobody\n}}\n"


def set_up_paceline(lab: Lab) -> None:
    """Make the cluster and the service."""
    init_without_fencing(lab)
    lab.nodes[0].shell(
        f"paceline service add address dns --address {VIRTUAL_IP}/24 --stateless"
        f" --check-command {SCRIPT} --check-interval {INTERVAL_S}s",
        timeout_s=WAIT_S,
    ).check()


def measure(set_up: Callable[[Lab], None], _number: int) -> Row:
    """Make a cluster, and measure each event once."""
    with Lab(lab_name(), nodes=2) as lab:
        client = Path(__file__).with_name("dns_client.py").read_text()
        lab.client.write_text("/root/dns_client.py", client)
        for node in lab.nodes:
            node.write_text("/etc/resolver.conf", _UNBOUND.format(node=node.name))
            node.write_text(SCRIPT, _CHECK, mode="0755")
            node.shell(f"{GATEWAY} && {_UNPACKED} unbound -c /etc/resolver.conf").check()
        set_up(lab)
        holder = wait_for("an answer", lambda: _answering(lab))
        active, other = sorted(lab.nodes, key=lambda node: node.name != holder)
        hang_s = _downtime(lab, lambda: active.shell(_HANG).check(), other)
        active.shell("kill -CONT $(cat /run/unbound.pid)").check()
        time.sleep(RECOVERY_S)
        return {"hang": hang_s, "plug": _downtime(lab, partial(lab.crash, other.name), active)}


def _answering(lab: Lab) -> str:
    done = lab.client.shell(f"{_UNPACKED} dig +short +time=1 +tries=1 @{VIRTUAL_IP} {NAME} TXT")
    return done.out.strip('"\n') if done.is_ok else ""


def _downtime(lab: Lab, event: Callable[[], object], successor: Member) -> float:
    with lab.client.start([*member_python(), "/root/dns_client.py", VIRTUAL_IP, NAME]) as client:
        time.sleep(2 + random.random())  # Not in step with the advertisements.
        event()
        wait_for(f"an answer from {successor.name}", lambda: _answering(lab) == successor.name)
        time.sleep(1)
        return float(client.communicate("", timeout_s=WAIT_S).check().out)


_KEEPALIVED = Keepalived("track_script {", "dns", "}", before=_VRRP_SCRIPT)
COMPARISON = Comparison(
    name="resolver",
    introduction=INTRODUCTION,
    contenders=(
        Contender(name="paceline", title="Paceline", measure=partial(measure, set_up_paceline)),
        Contender(
            name="keepalived", title="keepalived", measure=partial(measure, _KEEPALIVED.set_up)
        ),
    ),
    columns=(("hang", "resolver hangs", 2), ("plug", "pulled plug", 2)),
)
main = COMPARISON.main
section = COMPARISON.section
