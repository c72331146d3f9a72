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
from paceline.lab.layout import controller_of
from paceline.lab.machines import controller
from paceline.lab.members import Probe
from paceline.lab.postgresql.database import WAIT_S, wait_for

INTRODUCTION = """\
## The README's cluster

Two nodes after `paceline init --fencing ipmi --test-fencing` and `paceline service add web`, with
Apache. Downtime in seconds for a client that begins a request every 10 ms: the **median** and the
range. A request has *failed* after an error, or after 2 s without an answer.

- `init` keeps Corosync's timers on virtual machines (3.6 s plus up to 3 s to detect a loss), and
  measures shorter ones on bare metal. The lab tells it which of the two to assume.
- A node that *hangs* keeps its power. Fencing the first node waits for the delay that `init`
  derives. After a *power cut* of that node, the answer of its BMC ends the delay.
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


class Paceline:
    """The README's commands, with the methods of `Keepalived`."""

    has_fencing = True

    def __init__(self, *options: str, is_bare_metal: bool = False) -> None:
        """Keep the options of `service add web`."""
        self._options, self._is_bare_metal = " ".join(options), is_bare_metal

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
        for line in (_INIT.format(nodes=" ".join(names), bmcs=bmcs), add):
            first.shell(line, timeout_s=WAIT_S).check()
        shown = "grep -E 'token:|consensus:' /etc/corosync/corosync.conf; pcs stonith config"
        print(first.shell(f"({shown}) | grep -E 'token|consensus|delay'").out, flush=True)

    def switch_over(self, active: Member, target: Member) -> None:
        """Move the service."""
        target.run(["paceline", "service", "move", "web", target.name]).check()

    def rejoin(self, node: Member) -> None:
        """Wait until a node is ready for the service."""
        wait_for(f"{node.name} to be ready", lambda: node.shell(_REJOIN).is_ok)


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
        for name, fault, victim, survivor in (
            ("hang_second", lab.freeze, second, first),
            ("hang_first", lab.freeze, first, second),
            ("power_cut", lab.crash, first, second),
        ):
            if active_and_other(lab)[0].name != victim.name:
                probe = _watch(lab, partial(product.switch_over, survivor, victim), victim)
                row |= {"move": longest_outage(probe, 0), "move_failed": probe.failed_count}
                product.rejoin(survivor)
            row[name] = longest_outage(_watch(lab, partial(fault, victim.name), survivor), 0)
            _bring_back(lab, product, victim)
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


def _bring_back(lab: Lab, product: Product, node: Member) -> None:
    if not product.has_fencing:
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
        ("patch", "patch run", 2),
        ("patch_failed", "failed", 0),
    ),
)
section = COMPARISON.section


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    with closing(RUNS):
        return COMPARISON.main(words)
