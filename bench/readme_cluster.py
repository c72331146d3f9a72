"""The cluster that the README's commands make, and what its client sees."""

import random
import time
from collections.abc import Callable, Sequence

import stacks
from keepalived import Keepalived, page
from scenarios import PAGE, VIRTUAL_IP
from web_cluster import SILENCE_MS, STEADY_SECONDS, start_web_server

from paceline.lab import Lab, Member
from paceline.lab.cluster import PASSWORD, Shape, set_password
from paceline.lab.layout import CLIENT, PUBLIC, address, controller_of
from paceline.lab.machines import controller
from paceline.lab.members import Probe
from paceline.lab.postgresql.database import WAIT_S, wait_for

_INIT = "paceline init {nodes} --password-file /root/password --fencing {fencing}"
_IPMI = (
    "ipmi --fence-address {bmcs}"
    f" --fence-user {controller.USER} --fence-password-file /root/bmc --test-fencing"
)
_REJOIN = (
    "pcs cluster start --wait=60 && pcs stonith history cleanup && pcs status wait 60"
    " && paceline service verify"
)
GATEWAY = f"ip route replace default via {address(CLIENT, PUBLIC)}"


class Paceline:
    """The README's commands, with the methods of `Keepalived`."""

    def __init__(
        self, *options: str, is_bare_metal: bool = False, has_fencing: bool = True
    ) -> None:
        """Keep the options of `service add web`."""
        self._options, self._is_bare_metal = " ".join(options), is_bare_metal
        self.has_fencing = has_fencing
        self.is_stateless = "--stateless" in options

    def set_up(self, lab: Lab) -> None:
        """Make the cluster and the service."""
        first, names = lab.nodes[0], lab.spec.node_names
        set_password(lab)
        if self._is_bare_metal:
            begin_as_bare_metal(lab, names)
        first.write_text("/root/password", PASSWORD)
        first.write_text("/root/bmc", controller.PASSWORD)
        bmcs = ",".join(f"{name}={controller_of(name)}" for name in names)
        add = f"paceline service add web --address {VIRTUAL_IP}/24 {self._options}"
        fencing = _IPMI.format(bmcs=bmcs) if self.has_fencing else "none"
        first.shell(_INIT.format(nodes=" ".join(names), fencing=fencing), timeout_s=WAIT_S).check()
        lab.shell_everywhere(GATEWAY)  # After the fencing test, whose reboot would remove it.
        first.shell(add, timeout_s=WAIT_S).check()
        shown = "grep -E 'token:|consensus:' /etc/corosync/corosync.conf; pcs stonith config"
        print(first.shell(f"({shown}) | grep -E 'token|consensus|delay'").out, flush=True)

    def switch_over(self, active: Member, target: Member) -> None:
        """Move the service."""
        target.run(["paceline", "service", "move", "web", target.name]).check()

    def rejoin(self, node: Member) -> None:
        """Wait until a node is ready for the service."""
        wait_for(f"{node.name} to be ready", lambda: node.shell(f"{GATEWAY} && {_REJOIN}").is_ok)


Product = Keepalived | Paceline


def begin_as_bare_metal(lab: Lab, names: Sequence[str]) -> None:
    """Take the only step of `init` that depends on the platform. `init` goes on after it."""
    stacks.Paceline().set_up(lab, "default", Shape(names={name: name for name in names}))
    stray = "while pkill -o -f '[/]paceline-api$|^paceline-api'; do sleep 0.5; done"
    lab.shell_everywhere(f"{stray}; systemctl start paceline-api")


def init_without_fencing(lab: Lab) -> None:
    """Make a cluster for stateless services."""
    set_password(lab)
    lab.nodes[0].write_text("/root/password", PASSWORD)
    line = _INIT.format(nodes=" ".join(lab.spec.node_names), fencing="none")
    lab.nodes[0].shell(line, timeout_s=WAIT_S).check()


def watch(lab: Lab, event: Callable[[], object], successor: Member | None = None) -> Probe:
    """Return what a client sees from before an event until `successor` has served it a while."""
    with lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
        time.sleep(STEADY_SECONDS + random.random())  # Not in step with any timer.
        event()
        if successor is not None:
            wait_for(f"the page from {successor.name}", lambda: page(lab) == successor.name)
        time.sleep(3)  # Requests that get no answer have failed by then.
    return probe


def pull_plug(lab: Lab, name: str) -> None:
    if lab.spec.has_controllers:
        lab.crash(controller_of(name))
    lab.crash(name)


def bring_up(lab: Lab, product: Product) -> None:
    """Start a lab in which each node's page is its name, and set the product up."""
    lab.up()
    for node in lab.nodes:
        node.write_text("/var/www/html/index.html", node.name)
        if isinstance(product, Keepalived):
            start_web_server(node)
    product.set_up(lab)
