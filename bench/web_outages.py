"""A stateless pair beside keepalived: a pulled cable, a dead port, a lone boot and a pulled plug.

    ./dev bench web_service outages [CONTENDER ...] [--pairs N] [--no-record]

The chosen contenders run at the same time, each in its own lab. They take turns at booting.
"""

import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial

from alternatives import Comparison, Contender
from keepalived import Keepalived, active_and_other
from readme_cluster import GATEWAY, Paceline, Product, bring_up, pull_plug, watch
from scenarios import PAGE, VIRTUAL_IP, Row
from web_cluster import SILENCE_MS, longest_outage, start_web_server

from paceline.lab import Lab, Member
from paceline.lab.layout import PUBLIC, controller_of
from paceline.lab.postgresql.database import WAIT_S, wait_for

INTRODUCTION = """\
### Cables, switch ports and boots

The same cluster with `--stateless` and a gateway, with IPMI or with `--fencing none`. Corosync's
first link is on the clients' network. The labs run side by side. Downtime in seconds:

- A *pulled cable* takes the carrier from the active node. A *dead port* keeps it, and forwards
  nothing.
- In a *lone boot*, both nodes lose power and one returns. The time begins when it has power again.
  A lab's node has no firmware or kernel to load.
- The *pulled plug* comes as soon as the standby has booted and is ready.
"""
_BOOTING = threading.Lock()
"""A boot needs a whole processor, and so would slow down one that is timed."""


class Site:
    """One contender's lab, which it keeps for all its runs."""

    def __init__(self, name: str, product: Product, *, has_one_link: bool = False) -> None:
        """Begin without a lab."""
        self.name, self._product, self._has_one_link = name, product, has_one_link
        self._lab: Lab | None = None

    def measure(self, _number: int) -> Row:
        """Measure each event once. Raises LabError."""
        lab = self._lab or self._make_lab()
        row = {
            "cable": self._disconnect(lab, partial(lab.set_cable, is_plugged=False)),
            "port": self._disconnect(lab, partial(lab.cut, device=PUBLIC.device)),
        }
        last, first = active_and_other(lab)
        pull_plug(lab, last.name)
        lab.crash(first.name)
        with _BOOTING, lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
            began = time.time()
            self._boot(lab, first)
            active_and_other(lab)
            time.sleep(0.5)
        row["lone_boot"] = probe.outages[-1].ended_ms / 1000 - began
        self._bring_back(lab, last)
        active, other = active_and_other(lab)
        row["plug"] = longest_outage(watch(lab, partial(pull_plug, lab, active.name), other), 0)
        self._bring_back(lab, active)
        return row

    def close(self) -> None:
        """Take the lab down, if there is one."""
        if self._lab is not None:
            self._lab.down()

    def _make_lab(self) -> Lab:
        name = f"outages-{threading.get_native_id()}"
        lab = self._lab = Lab(name, nodes=2, controllers=self._product.has_fencing)
        bring_up(lab, self._product)
        if self._has_one_link:
            lab.nodes[0].shell("pcs cluster link delete 1", timeout_s=WAIT_S).check()
        self._settle(lab)
        return lab

    def _disconnect(self, lab: Lab, fault: Callable[[str], None]) -> float:
        active, other = active_and_other(lab)
        fencings = _count_fencings(lab)
        downtime = longest_outage(watch(lab, partial(fault, active.name), other), 0)
        if self._has_one_link and self._product.has_fencing:
            wait_for(f"{active.name} to be fenced", lambda: _count_fencings(lab) > fencings)
            wait_for(f"{active.name} to boot", lambda: active.run(["true"]).is_ok)
        lab.heal()
        lab.set_cable(active.name, is_plugged=True)
        self._settle(lab)
        return downtime

    def _boot(self, lab: Lab, node: Member) -> None:
        lab.boot(node.name)
        node.shell(GATEWAY).check()
        if isinstance(self._product, Keepalived):
            start_web_server(node)
            self._product.rejoin(node)

    def _bring_back(self, lab: Lab, node: Member) -> None:
        with _BOOTING:
            self._boot(lab, node)
            if isinstance(self._product, Paceline):
                wait_for(f"{node.name} to join", lambda: _is_whole(node))
        if self._product.has_fencing:  # Only now, or a fencing that is still due would hit it.
            lab.boot(controller_of(node.name))
        self._settle(lab)

    def _settle(self, lab: Lab) -> None:
        """Wait until one node has the address, and the other would take it."""
        shown = f"ip -o address show to {VIRTUAL_IP}"
        wait_for("one holder", lambda: sum(bool(x.shell(shown).out) for x in lab.nodes) == 1)
        if isinstance(self._product, Keepalived):
            time.sleep(2)  # It notices a carrier after up to a second.
            return
        _, other = active_and_other(lab)
        ready = (
            f"{GATEWAY} && ! corosync-cfgtool -s | grep disconnected && pcs status wait 60"
            " && paceline service list | grep 'can take it over at once' || ! sleep 1"
        )
        wait_for("a successor", lambda: other.shell(ready).is_ok)


def _is_whole(node: Member) -> bool:
    return "Online: [ worker1 worker2 ]" in node.shell("crm_mon -1").out


def _count_fencings(lab: Lab) -> int:
    return sum(each.verb in ("off", "reboot") for each in lab.ledger())


_FENCED, _UNFENCED = Paceline("--stateless"), Paceline("--stateless", has_fencing=False)
SITES = {
    "IPMI, two links": Site("fenced", _FENCED),
    "IPMI, one link": Site("fenced-one-link", _FENCED, has_one_link=True),
    "no fence device, two links": Site("unfenced", _UNFENCED),
    "no fence device, one link": Site("unfenced-one-link", _UNFENCED, has_one_link=True),
    "keepalived": Site("keepalived", Keepalived()),
}
COMPARISON = Comparison(
    name="web_outages",
    command="web_service outages",
    introduction=INTRODUCTION,
    contenders=tuple(
        Contender(name=site.name, title=title, measure=site.measure)
        for title, site in SITES.items()
    ),
    is_parallel=True,
    columns=(
        ("cable", "pulled cable", 1),
        ("port", "dead port", 1),
        ("lone_boot", "lone boot", 1),
        ("plug", "pulled plug after a boot", 1),
    ),
)


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    with ExitStack() as stack:
        for site in SITES.values():
            stack.callback(site.close)
        return COMPARISON.main(words)
