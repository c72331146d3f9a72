"""The README's pair in the simulator, with its checks and examinations, and root's shell."""

from collections.abc import Iterator
from contextlib import contextmanager

from paceline.sim.admins.shell import Exit
from paceline.sim.machine import Machine
from paceline.sim.pair.clusters import read_recorded
from paceline.sim.pair.history import Fault, Fencing, History, Kind, Service, Setup
from paceline.sim.pair.web import SERVER
from paceline.sim.pair.world import _World
from paceline.sim.services import Copy

COMMAND_MS_MAX = 300_000
FOR_GOOD_S = 86_400


class Pair(_World):
    def machine(self, name: str) -> Machine:
        return self._site.machine(name)

    def servers(self) -> list[Copy]:
        return sorted(self._site.services.copies_of(SERVER), key=lambda each: each.node)

    def wait(self, seconds: float) -> None:
        self._run_ms(int(seconds * 1000))

    def fault(self, kind: Kind, node: str = "", seconds: int = FOR_GOOD_S) -> None:
        lasts_ms = 1000 * seconds if kind.has_duration else 0
        self._site.begin(Fault(kind=kind, node=node, lasts_ms=lasts_ms))

    def hang_until_restart(self, node: str) -> None:
        site, fault = self._site, Fault(kind=Kind.HANG, node=node)

        def cure() -> None:
            if fault in site.faults and node not in self._web.nodes_of(SERVER):
                site.faults.remove(fault)

        site.faults.append(fault)
        site.followers.append(cure)
        site.notify()

    def type(self, line: str, on: str) -> tuple[int, str]:
        ends: list[Exit] = []
        command = self.console.run(self.machine(on), line, ends.append)
        until_ms = self._clock.now_ms + COMMAND_MS_MAX
        while command.is_alive and self._clock.now_ms < until_ms:
            self.wait(0.05)
        assert ends, (line, self._site.exceptions)
        return ends[0].status, ends[0].out + ends[0].err


@contextmanager
def simulated_pair(
    service: Service = Service.WARM, fencing: Fencing = Fencing.BMC, **setup: object
) -> Iterator[Pair]:
    """The service `web` runs on node1."""
    history = History(setup=Setup(fencing=fencing, service=service, **setup), faults=())
    pair = Pair(history, read_recorded(fencing, False))
    try:
        pair._set_up()
        yield pair
    finally:
        pair.console.close()
