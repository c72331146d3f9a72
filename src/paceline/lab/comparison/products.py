"""The few actions that differ between Paceline and Pacemaker in a lab.

Neither starts at boot, so that a node returns only in the step that says so.
"""

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Protocol

from paceline.lab import cluster, pacemaker
from paceline.lab.lab import Lab, Member


class Product(Protocol):
    """A cluster manager. `manager` and `controller` are commands that print a process id."""

    name: str
    manager: str
    controller: str

    def set_up(self, lab: Lab) -> None:
        """Make and start a cluster of all nodes."""

    def start(self, node: Member) -> None:
        """Start the cluster on a node."""

    def stop(self, nodes: Sequence[Member]) -> None:
        """Stop the cluster cleanly on these nodes, which are one or all that run it."""


class Paceline:
    """Paceline. Its methods are those of `Product`."""

    name = "Paceline"
    manager = controller = "pgrep -o -f 'bin/paceline-daemo[n]'"

    def set_up(self, lab: Lab) -> None:
        """Make and start a cluster of all nodes."""
        cluster.set_up(lab, lambda line: None)
        lab.nodes[0].shell("pcs cluster disable --all").check()

    def start(self, node: Member) -> None:
        """Start Corosync and the daemon."""
        node.run(["systemctl", "start", "paceline-api", "corosync", "paceline"]).check()

    def stop(self, nodes: Sequence[Member]) -> None:
        """Stop them with `pcs cluster stop`."""
        nodes[0].shell(f"pcs cluster stop --force {'--all' if nodes[1:] else ''}").check()


class Pacemaker:
    """The distribution's Pacemaker and pcs, without pcsd. Its methods are those of `Product`."""

    name = "Pacemaker"
    manager = "pgrep -x pacemakerd"
    controller = "pgrep -f 'pacemaker/pacemaker-control[d]'"

    def set_up(self, lab: Lab) -> None:
        """Make and start a cluster of all nodes."""
        pacemaker.set_up(lab, token_ms=lab.spec.token_ms)
        pacemaker.start_all(lab)

    def start(self, node: Member) -> None:
        """Start Corosync and Pacemaker."""
        pacemaker.take_over(node)
        pacemaker.start(node)

    def stop(self, nodes: Sequence[Member]) -> None:
        """Stop Pacemaker on all of them and then Corosync, as pcs does."""
        for stop in (pacemaker.stop_pacemaker, pacemaker.stop):
            with ThreadPoolExecutor(len(nodes)) as at_once:
                list(at_once.map(stop, nodes))
