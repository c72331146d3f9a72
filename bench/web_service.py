"""The cluster that the README's commands make, beside keepalived: a move, hangs and a patch run.

    ./dev bench web_service [CONTENDER ...] [--pairs N] [--no-record]
    ./dev bench web_service outages ...        see web_outages.py

Each contender has one lab of two nodes for all its runs, and only one lab is up at a time.
"""

import time
from contextlib import closing
from functools import partial

import web_outages
from alternatives import Comparison, Contender, lab_name
from keepalived import Keepalived, active_and_other
from readme_cluster import Paceline, Product, bring_up, pull_plug, watch
from scenarios import VIRTUAL_IP, Row
from web_cluster import longest_outage, start_web_server

from paceline.lab import Lab, Member
from paceline.lab.lab import LabError
from paceline.lab.layout import controller_of
from paceline.lab.postgresql.database import WAIT_S, wait_for

INTRODUCTION = """\
## The README's cluster

Two nodes after `paceline init --fencing ipmi --test-fencing` and `paceline service add web`, with
Apache. Downtime in seconds for a client that begins a request every 10 ms: the **median** and the
range. A request has *failed* after an error, or after 2 s without an answer.

- A move breaks the connections that are open on the old node when its address is removed. This
  client has one open in some moves, and more often on a busy machine.
- On virtual machines `init` chooses timers that detect a loss in 2.2 s plus up to 3 s, and on bare
  metal it measures shorter ones. The lab tells it which of the two to assume.
- A node that *hangs* keeps its power, and answers no packet. Fencing the first node waits for the
  delay that `init` derives. After a *power cut* of that node, the answer of its BMC ends the delay.
- A *pulled plug* takes the BMC too. Without `--stateless`, the service then stays down.
- A *pause* is a hang of 2 s. Its figure is the time from the node's return until only one node has
  the address. The run fails if a node is fenced.
- The *patch run* is `cluster patch` on both nodes, with a command that changes nothing. Its
  downtime is the longest one, and the failed requests are those of the whole run.
- keepalived has its defaults and no fencing. Its server runs on both nodes, and its move is a stop
  of keepalived on the active node.
"""
PAUSE_SECONDS = 2


class Runs:
    """Makes the runs, and keeps a product's lab from one run to the next."""

    def __init__(self) -> None:
        """Begin without a lab."""
        self._lab: Lab | None = None
        self._product: Product | None = None

    def measure(self, product: Product, _number: int) -> Row:
        """Measure each event once. Raises LabError."""
        lab, row = self._provide_lab(product), {}
        first, second = lab.nodes
        needs_no_device = not isinstance(product, Paceline) or product.is_stateless
        for name, fault, victim, survivor in (
            ("hang_second", lab.hang, second, first),
            ("hang_first", lab.hang, first, second),
            ("freeze", lab.freeze, first, second),
            ("power_cut", lab.crash, first, second),
            *([("plug", partial(pull_plug, lab), second, first)] if needs_no_device else []),
        ):
            if active_and_other(lab)[0].name != victim.name:
                probe = watch(lab, partial(product.switch_over, survivor, victim), victim)
                row |= {"move": longest_outage(probe, 0), "move_failed": probe.failed_count}
                product.rejoin(survivor)
            row[name] = longest_outage(watch(lab, partial(fault, victim.name), survivor), 0)
            _bring_back(lab, product, victim)
        if needs_no_device:
            row["pause"] = _pause(lab)
        if isinstance(product, Paceline):
            line = "paceline cluster patch --yes -- true"
            probe = watch(lab, lambda: first.shell(line, timeout_s=WAIT_S).check())
            row |= {"patch": longest_outage(probe, 0), "patch_failed": probe.failed_count}
        return row

    def _provide_lab(self, product: Product) -> Lab:
        if self._lab is not None and self._product is product:
            return self._lab
        self.close()
        lab = Lab(lab_name(), nodes=2, controllers=product.has_fencing)
        self._lab, self._product = lab, product
        bring_up(lab, product)
        return lab

    def close(self) -> None:
        """Take the lab down, if there is one."""
        if self._lab is not None:
            self._lab.down()
        self._lab = None


def _pause(lab: Lab) -> float:
    """Return the seconds from a paused node's return until one node has the address."""
    (active, _), fencings = active_and_other(lab), len(lab.ledger())
    lab.hang(active.name)
    time.sleep(PAUSE_SECONDS)
    lab.thaw(active.name)
    returned = time.monotonic()
    while all(f" {VIRTUAL_IP}/" in node.run(["ip", "-o", "address"]).out for node in lab.nodes):
        if time.monotonic() - returned > WAIT_S:
            raise LabError("both nodes still have the address after a pause")
    took_s = time.monotonic() - returned
    time.sleep(10)
    if len(lab.ledger()) > fencings:
        raise LabError("a node was fenced after a pause")
    return took_s


def _bring_back(lab: Lab, product: Product, node: Member) -> None:
    if product.has_fencing and lab.state.power(controller_of(node.name)) == "off":
        lab.boot(controller_of(node.name))
    if product.has_fencing:  # A stateless address has moved before its node is fenced.
        wait_for(f"{node.name} to be fenced", lambda: lab.state.power(node.name) == "on")
    else:
        if lab.state.power(node.name) != "off":
            lab.crash(node.name)
        lab.boot(node.name)
        start_web_server(node)
    product.rejoin(node)


RUNS = Runs()
COMPARISON = Comparison(
    name="web_service",
    introduction=INTRODUCTION,
    contenders=tuple(
        Contender(name=name, title=title, measure=partial(RUNS.measure, product))
        for name, title, product in (
            ("stateless", "`--stateless`, virtual machines", Paceline("--stateless")),
            ("virtual", "`--warm`, virtual machines", Paceline("--warm")),
            ("bare-metal", "`--warm`, bare metal", Paceline("--warm", is_bare_metal=True)),
            ("cold", "without `--warm`, virtual machines", Paceline()),
            ("keepalived", "keepalived", Keepalived()),
        )
    ),
    is_alternating=False,
    columns=(
        ("move", "move", 2),
        ("move_failed", "failed", 0),
        ("hang_second", "second node hangs", 1),
        ("hang_first", "first node hangs", 1),
        ("freeze", "its programs hang, and its kernel answers", 1),
        ("power_cut", "power cut", 1),
        ("plug", "pulled plug", 1),
        ("pause", "pause", 1),
        ("patch", "patch run", 2),
        ("patch_failed", "failed", 0),
    ),
)


def section() -> str:
    """Return the section of RESULTS.md."""
    return "\n".join(filter(None, (COMPARISON.section(), web_outages.COMPARISON.section())))


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    if words[:1] == ["outages"]:
        return web_outages.main(words[1:])
    with closing(RUNS):
        return COMPARISON.main(words)
