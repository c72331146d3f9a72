"""Run real commands on the nodes of a pair, and remember which changes were acknowledged."""

import shlex
from collections.abc import Callable
from itertools import count

from lxml import etree

from paceline.replica.requests import Outcome
from paceline.sim.admins.daemon_socket import DaemonSocket
from paceline.sim.admins.network import Network
from paceline.sim.admins.process import Process
from paceline.sim.admins.receipts import Receipts
from paceline.sim.admins.shell import Exit, Shell
from paceline.sim.cibs import markers
from paceline.sim.clients import Administrators, Change
from paceline.sim.daemon import Daemon
from paceline.sim.machine import Machine
from paceline.sim.pair.host import WebHost
from paceline.sim.pair.site import Site
from paceline.sim.pair.web import Web
from paceline.sim.trace import Trace

COMPUTING_MS = 20


class Console:
    """Root's shell on both nodes."""

    def __init__(self, site: Site, web: Web) -> None:
        """Call `close` in the end."""
        self._site, self._numbers = site, count(1)
        self._network = Network(site.machines, (), site.engine, lambda _: None)
        self._network.hosts = {each.name: WebHost(each, site, web) for each in site.machines}
        self._clients = Administrators(
            site.machines, site.clock, site.chances("commands"), Trace(site.clock), lambda *_: None
        )

    def load_cluster(self, machine: Machine, daemon: Daemon) -> Change:
        """Submit the configuration that `init` has made."""
        cib = etree.fromstring(daemon.replica.configuration)
        cib[:] = [etree.fromstring("".join(self._site.cluster.cib))]
        return self._clients.configure_first(machine, etree.tostring(cib), daemon.replica.version)

    def run(self, machine: Machine, line: str, then: Callable[[Exit], None]) -> Process:
        """Start a command. `then` is called unless it raises, or its machine loses power."""
        receipts = Receipts(self._clients, machine, next(self._numbers), line)

        def work(process: Process) -> None:
            stamps = self._network.stamps_on(machine)
            socket = DaemonSocket(process, receipts, lambda: COMPUTING_MS, stamps)
            try:
                end = Shell(self._network, process, socket).run(shlex.split(line))
            except Exception as error:  # Whatever a command raises is a finding.
                self._site.exceptions.append(f"{machine.name}: {line}: {error!r}")
                return
            receipts.saw_exit(end, self._site.clock.now_us)
            then(end)

        return self._network.spawn(machine, work)

    def acknowledged(self) -> frozenset[str]:
        """Return the markers of the changes that a command has reported as done."""
        done = (x for x in self._clients.changes if x.outcome is Outcome.ACKNOWLEDGED)
        return frozenset(each.marker for each in done if each.marker)

    def kept(self) -> frozenset[str]:
        """Return the markers that are in both nodes' cib.xml."""
        first, second = (markers(each.written_cibs[-1]) for each in self._site.machines)
        return frozenset(first).intersection(second)

    def close(self) -> None:
        """End the commands that still run."""
        self._network.close()
