"""The cluster that the README's commands make, beside keepalived: a move, hangs and a patch run.

    ./dev bench web_service [CONTENDER ...] [--pairs N] [--no-record]

Each contender has one lab of two nodes for all its runs, and only one lab is up at a time.
"""

import random
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial

import stacks
from alternatives import Comparison, Contender, lab_name
from keepalived import Keepalived, active_and_other, page
from scenarios import PAGE, VIRTUAL_IP, Row
from web_cluster import SILENCE_MS, STEADY_SECONDS, longest_outage, start_web_server

from paceline.lab import Lab, Member
from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.lab import LabError
from paceline.lab.layout import CLIENT, PUBLIC, address, controller_of
from paceline.lab.machines import controller
from paceline.lab.members import Probe
from paceline.lab.postgresql.database import WAIT_S, wait_for

INTRODUCTION = """\
## The README's cluster

Two nodes after `paceline init --fencing ipmi --test-fencing` and `paceline service add web`, with
Apache. Downtime in seconds for a client that begins a request every 10 ms: the **median** and the
range. A request has *failed* after an error, or after 2 s without an answer.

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
_INIT = (
    "paceline init {nodes} --password-file /root/password --fencing ipmi --fence-address {bmcs}"
    f" --fence-user {controller.USER} --fence-password-file /root/bmc --test-fencing"
)
_REJOIN = (
    "pcs cluster start --wait=60 && pcs stonith history cleanup && pcs status wait 60"
    " && paceline service verify"
)
_GATEWAY = f"ip route replace default via {address(CLIENT, PUBLIC)}"
PAUSE_SECONDS = 2


class Paceline:
    """The README's commands, with the methods of `Keepalived`."""

    has_fencing = True

    def __init__(self, *options: str, is_bare_metal: bool = False) -> None:
        """Keep the options of `service add web`."""
        self._options, self._is_bare_metal = " ".join(options), is_bare_metal
        self.is_stateless = "--stateless" in options

    def set_up(self, lab: Lab) -> None:
        """Make the cluster and the service."""
        first, names = lab.nodes[0], lab.spec.node_names
        set_password(lab)
        if self._is_bare_metal:
            # Only this step of `init` depends on the platform, and `init` goes on after it.
            stacks.Paceline().set_up(lab, "default")
            stray = "while pkill -o -f '[/]paceline-api$|^paceline-api'; do sleep 0.5; done"
            lab.shell_everywhere(f"{stray}; systemctl start paceline-api")
        first.write_text("/root/password", PASSWORD)
        first.write_text("/root/bmc", controller.PASSWORD)
        bmcs = ",".join(f"{name}={controller_of(name)}" for name in names)
        add = f"paceline service add web --address {VIRTUAL_IP}/24 {self._options}"
        first.shell(_INIT.format(nodes=" ".join(names), bmcs=bmcs), timeout_s=WAIT_S).check()
        lab.shell_everywhere(_GATEWAY)  # After the fencing test, whose reboot would remove it.
        first.shell(add, timeout_s=WAIT_S).check()
        shown = "grep -E 'token:|consensus:' /etc/corosync/corosync.conf; pcs stonith config"
        print(first.shell(f"({shown}) | grep -E 'token|consensus|delay'").out, flush=True)

    def switch_over(self, active: Member, target: Member) -> None:
        """Move the service."""
        target.run(["paceline", "service", "move", "web", target.name]).check()

    def rejoin(self, node: Member) -> None:
        """Wait until a node is ready for the service."""
        wait_for(f"{node.name} to be ready", lambda: node.shell(f"{_GATEWAY} && {_REJOIN}").is_ok)


Product = Keepalived | Paceline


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
            ("power_cut", lab.crash, first, second),
            *([("plug", partial(_pull_plug, lab), second, first)] if needs_no_device else []),
        ):
            if active_and_other(lab)[0].name != victim.name:
                probe = _watch(lab, partial(product.switch_over, survivor, victim), victim)
                row |= {"move": longest_outage(probe, 0), "move_failed": probe.failed_count}
                product.rejoin(survivor)
            row[name] = longest_outage(_watch(lab, partial(fault, victim.name), survivor), 0)
            _bring_back(lab, product, victim)
        if needs_no_device:
            row["pause"] = _pause(lab)
        if isinstance(product, Paceline):
            line = "paceline cluster patch --yes -- true"
            probe = _watch(lab, lambda: first.shell(line, timeout_s=WAIT_S).check())
            row |= {"patch": longest_outage(probe, 0), "patch_failed": probe.failed_count}
        return row

    def _provide_lab(self, product: Product) -> Lab:
        if self._lab is not None and self._product is product:
            return self._lab
        self.close()
        lab = Lab(lab_name(), nodes=2, controllers=product.has_fencing)
        self._lab, self._product = lab, product
        lab.up()
        for node in lab.nodes:
            node.write_text("/var/www/html/index.html", node.name)
            if not product.has_fencing:
                start_web_server(node)
        product.set_up(lab)
        return lab

    def close(self) -> None:
        """Take the lab down, if there is one."""
        if self._lab is not None:
            self._lab.down()
        self._lab = None


def _watch(lab: Lab, event: Callable[[], object], successor: Member | None = None) -> Probe:
    """Return what a client sees from before an event until `successor` has served it a while."""
    with lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
        time.sleep(STEADY_SECONDS + random.random())  # Not in step with any timer.
        event()
        if successor is not None:
            wait_for(f"the page from {successor.name}", lambda: page(lab) == successor.name)
        time.sleep(3)  # Requests that get no answer have failed by then.
    return probe


def _pull_plug(lab: Lab, name: str) -> None:
    if lab.spec.has_controllers:
        lab.crash(controller_of(name))
    lab.crash(name)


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
        ("power_cut", "power cut", 1),
        ("plug", "pulled plug", 1),
        ("pause", "pause", 1),
        ("patch", "patch run", 2),
        ("patch_failed", "failed", 0),
    ),
)
section = COMPARISON.section


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    with closing(RUNS):
        return COMPARISON.main(words)
