"""The network's answers about stateless addresses reach alerts and the history without delay."""

import asyncio
from types import SimpleNamespace

from paceline.daemon import address_watch
from paceline.daemon.address_watch import VALID_MS, AddressWatch
from paceline.model.address_probe import Obstacle
from paceline.model.health.node_report import ANSWERED, NodeReport
from paceline.model.status import ClusterStatus
from paceline.replica.events import AddressProbed
from paceline.sim.cibs import ADDRESSES, CibOptions, first_cib

OPTIONS = CibOptions(
    is_fencing_on=False,
    no_quorum_policy="stop",
    stickiness=0,
    failure_timeout_s=0,
    is_all_stateless=True,
)
CIB = first_cib(b'<cib admin_epoch="0" epoch="1" num_updates="0"/>', ((1, "a"), (2, "b")), OPTIONS)


def test_answers_are_known_before_a_node_is_lost(monkeypatch):
    def make_probes(hear, *_):
        return SimpleNamespace(
            probe=lambda probe: hear(AddressProbed(probe=probe, obstacle=Obstacle.ANSWERED))
        )

    monkeypatch.setattr(address_watch, "AddressProbes", make_probes)
    monkeypatch.setattr(address_watch, "PAUSE_MS", 1)
    clock = SimpleNamespace(now_ms=lambda: 10_000)
    watch = AddressWatch(clock)

    async def look_once():
        has_looked = asyncio.Event()

        def read_status(**_):
            has_looked.set()
            return ClusterStatus(now_ms=0, is_quorate=True)

        replica = SimpleNamespace(configuration=CIB, status_for_client=read_status)
        driver = SimpleNamespace(replica=replica, wait_for_whole=lambda: asyncio.sleep(0))
        running = asyncio.ensure_future(watch.run(driver, None))
        await has_looked.wait()
        running.cancel()

    asyncio.run(look_once())
    assert watch.answering() == ()
    watch.ask_all()
    assert watch.answering() == ("v1", "v2", "w")
    own, other = watch.refresh((NodeReport(node="a"), NodeReport(node="b")), "a")
    assert dict(own.obstacles) == dict.fromkeys(ADDRESSES.values(), ANSWERED)
    assert not other.obstacles
    clock.now_ms = lambda: 10_000 + VALID_MS
    assert watch.answering() == ()
