"""A virtual IP under keepalived and under Paceline: a switchover, a power cut and a partition.

    ./dev bench keepalived [CONTENDER ...] [--pairs N] [--no-record]

Each run has a new lab of two nodes. A web server runs on both, outside the product's control.
"""

import json
import random
import sysconfig
import time
from collections.abc import Callable
from functools import partial
from itertools import pairwise

from alternatives import Comparison, Contender, isolate, lab_name, set_up_paceline
from origin import UNPACKED
from scenarios import PAGE, VIRTUAL_IP, Row
from stacks import SOURCE
from web_cluster import SILENCE_MS, STEADY_SECONDS, longest_outage, start_web_server

from paceline.lab import Lab, Member
from paceline.lab.layout import PUBLIC
from paceline.lab.members import member_python
from paceline.lab.postgresql.database import wait_for

PARTITION_SECONDS = 10
INTRODUCTION = f"""\
## A virtual IP, compared with keepalived

Downtime in seconds, as seen by a client that requests a web page every 10 ms: the **median** and
the range. There are two nodes, and the web server runs on both.

- keepalived's *tightest* interval is the shortest that VRRP version 3 allows. Its false alarms were
  not measured. Its switchover is a stop of keepalived on the active node.
- Paceline fences with `fence_ipmilan` before it moves the address, and one node has a fence delay.
  keepalived needs no fence device, and so cannot tell a dead node from a partition.
- *Partition*: for {PARTITION_SECONDS} s the nodes cannot reach each other, but the client reaches
  both. *Two holders* is how long both answered ARP requests for the address.
"""
_CONFIGURATION = """\
vrrp_instance bench {{
    interface {device}
    virtual_router_id 30
    {settings}
    virtual_ipaddress {{
        {address}/24
    }}
}}
"""


class Keepalived:
    """Both nodes have the default priority, so a node that returns does not take the address."""

    has_fencing = False

    def __init__(self, *settings: str, before: str = "") -> None:
        """Keep further lines for the VRRP instance, and the text that comes before it."""
        self._before = before
        self._settings = "\n    ".join(settings)

    def set_up(self, lab: Lab) -> None:
        """Configure and start it on all nodes."""
        text = self._before + _CONFIGURATION.format(
            device=PUBLIC.device, settings=self._settings, address=VIRTUAL_IP
        )
        for node in lab.nodes:
            node.write_text("/etc/keepalived/keepalived.conf", text)
            node.shell("systemctl disable --now paceline-api").check()
            self.rejoin(node)

    def switch_over(self, active: Member, target: Member) -> None:
        """Make the active node give up the address."""
        active.shell("kill $(cat /run/keepalived.pid)").check()

    def rejoin(self, node: Member) -> None:
        """Make a node ready to take the address, after a switchover or a boot."""
        triplet = sysconfig.get_config_var("MULTIARCH")
        node.shell(
            "while pgrep -x keepalived; do sleep 0.1; done\n"
            f"LD_LIBRARY_PATH={UNPACKED}/lib/{triplet}:{UNPACKED}/usr/lib/{triplet}"
            f" setsid -f {UNPACKED}/usr/sbin/keepalived --dont-fork --log-console"
            " </dev/null >/var/log/lab/keepalived.log 2>&1"
        ).check()
        is_ready = "grep -q 'Entering BACKUP STATE' /var/log/lab/keepalived.log"
        wait_for(f"keepalived on {node.name}", lambda: node.shell(is_ready).is_ok)


class Paceline:
    """An `IPaddr2` resource, with the same methods."""

    has_fencing = True

    def __init__(self, *, is_tuned: bool) -> None:
        """Change nothing yet."""
        self._is_tuned = is_tuned

    def set_up(self, lab: Lab) -> None:
        """Make the cluster and the resource."""
        set_up_paceline(lab, is_tuned=self._is_tuned)
        lab.nodes[0].shell(
            "pcs resource create VirtualIP ocf:heartbeat:IPaddr2"
            f" ip={VIRTUAL_IP} cidr_netmask=24 meta resource-stickiness=100 && pcs status wait 60"
        ).check()

    def switch_over(self, active: Member, target: Member) -> None:
        """Move the address."""
        target.run(["crm_resource", "--move", "-r", "VirtualIP", "--node", target.name]).check()

    def rejoin(self, node: Member) -> None:
        """Make a node ready to take the address, after a switchover or a boot."""
        line = "pcs cluster start --wait=60 && pcs resource clear VirtualIP && pcs status wait 60"
        wait_for(f"{node.name} to join", lambda: node.shell(line).is_ok)


def measure(product: Keepalived | Paceline, number: int) -> Row:
    """Make a cluster, and measure each event once."""
    with Lab(lab_name(), nodes=2, controllers=product.has_fencing) as lab:
        for node in lab.nodes:
            start_web_server(node)
        product.set_up(lab)
        row = {}
        # Every other round switches back, so that the faults hit the other node.
        for _ in range(1 + number % 2):
            active, other = active_and_other(lab)
            row["switchover"] = _downtime(lab, partial(product.switch_over, active, other), other)
            product.rejoin(active)
        active, other = active_and_other(lab)
        row["power_cut"] = _downtime(lab, partial(lab.crash, active.name), other)
        if not product.has_fencing:
            lab.boot(active.name)
        wait_for(f"{active.name} to boot", lambda: active.run(["true"]).is_ok)
        start_web_server(active)
        product.rejoin(active)
        return row | _partition(lab)


def page(lab: Lab) -> str:
    """Return the name of the node that answers the client, or ""."""
    return lab.client.run(["curl", "-s", "-m", "1", PAGE]).out


def active_and_other(lab: Lab) -> tuple[Member, Member]:
    """Return the node that has the address, and the other one."""
    first, second = lab.nodes
    is_first = wait_for("the page", lambda: page(lab)) == first.name
    return (first, second) if is_first else (second, first)


def _downtime(lab: Lab, event: Callable[[], object], successor: Member) -> float:
    with lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
        # Not in step with the advertisements, which come every second by default.
        time.sleep(STEADY_SECONDS + random.random())
        began = time.time()
        event()
        wait_for(f"the page from {successor.name}", lambda: page(lab) == successor.name)
        time.sleep(STEADY_SECONDS)
    return longest_outage(probe, began)


def _partition(lab: Lab) -> Row:
    active, _ = active_and_other(lab)
    log = "/root/arp.log"
    watch = [*member_python(), "-m", "paceline.lab.campaign.arp", VIRTUAL_IP, PUBLIC.device, log]
    with (
        lab.client.start(watch, environment={"PYTHONPATH": str(SOURCE)}),
        lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe,
    ):
        wait_for("an ARP reply", lambda: "owners" in lab.client.read_text(log))
        began = time.time()
        isolate(lab, active.name)
        time.sleep(PARTITION_SECONDS)
    events = [json.loads(line) for line in lab.client.read_text(log).splitlines()]
    changes = [(each["at_ms"] / 1000, len(each["owners"])) for each in events if "owners" in each]
    spans = pairwise([*changes, (time.time(), 0)])
    return {
        "partition": longest_outage(probe, began),
        "two_holders": sum(end - start for (start, holders), (end, _) in spans if holders > 1),
    }


COMPARISON = Comparison(
    name="keepalived",
    introduction=INTRODUCTION,
    contenders=tuple(
        Contender(name=name, title=title, measure=partial(measure, product))
        for name, title, product in (
            ("paceline", "Paceline, defaults", Paceline(is_tuned=False)),
            ("keepalived", "keepalived, defaults (advertisements every second)", Keepalived()),
            ("paceline-tuned", "Paceline, after `tune`", Paceline(is_tuned=True)),
            (
                "keepalived-tuned",
                "keepalived, tightest (every 10 ms)",
                Keepalived("version 3", "advert_int 0.01"),
            ),
        )
    ),
    columns=(
        ("switchover", "switchover", 2),
        ("power_cut", "power cut", 2),
        ("partition", "partition", 2),
        ("two_holders", "partition: two holders", 1),
    ),
)
main = COMPARISON.main
section = COMPARISON.section
