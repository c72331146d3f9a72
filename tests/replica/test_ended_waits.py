"""Each wait of a fencing ends when its time is over, and at once when it has become needless."""

import msgspec
import pytest
from replica_bus import Bus
from replica_stories import configure, options
from test_watchdog_stories import NAMES, guarded, starts

from paceline.model.identifiers import NodeName
from paceline.replica.requests import ConfirmOff

DELAY_MS = 40_000
DEVICE = """<primitive id="{0}" class="stonith" type="fence_lab"><instance_attributes id="{0}-a">
<nvpair id="{0}-h" name="pcmk_host_list" value="WORKER1"/>
<nvpair id="{0}-d" name="pcmk_delay_base" value="{1}ms"/></instance_attributes></primitive>"""
LEVEL = '<fencing-level id="l{0}" index="{0}" target="Worker1" devices="{1}"/>'
WAITS = {
    "first device": ("slow",),
    "second level": ("broken", "slow"),
    "second device": ("quick,slow",),
}


def waiting_for(wait: str) -> Bus:
    """Return three nodes, of which the first is lost, and its fencing waits."""
    bus = guarded(*NAMES, timeout=f"{DELAY_MS}ms" if wait == "watchdog" else "0")
    if wait in WAITS:
        bus.fence_agent = lambda operation: int(operation.device == "broken")
        delays = {"slow": DELAY_MS, "quick": 0, "broken": 0}
        devices = "".join(DEVICE.format(*each) for each in delays.items()).encode()
        levels = "".join(LEVEL.format(*each) for each in enumerate(WAITS[wait], start=1))
        change = configure(
            bus, "worker1", resources=devices, properties=options(stonith_enabled="true")
        )
        end = f"<fencing-topology>{levels}</fencing-topology></configuration>".encode()
        document = change.configuration.replace(b"</configuration>", end)
        bus.ask("worker1", msgspec.structs.replace(change, configuration=document))
        bus.settle()
    bus.crash("worker1")
    bus.settle()
    bus.tick(3000)
    assert starts(bus, "worker2") == 0
    return bus


def was_slow_used(bus: Bus) -> bool:
    asked = (each for name in NAMES for each in bus[name].fences)
    return any(each.device == "slow" and each.task != "status" for each in asked)


@pytest.mark.parametrize("wait", WAITS)
def test_a_device_acts_when_its_delay_is_over(wait: str) -> None:
    bus = waiting_for(wait)
    assert not was_slow_used(bus)
    bus.tick(DELAY_MS)
    assert was_slow_used(bus)
    assert starts(bus, "worker2") == 1


@pytest.mark.parametrize("wait", [*WAITS, "watchdog"])
def test_a_persons_word_ends_the_wait(wait: str) -> None:
    bus = waiting_for(wait)
    bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    assert starts(bus, "worker2") == 1
    bus.tick(DELAY_MS)
    assert not was_slow_used(bus)


@pytest.mark.parametrize("wait", [*WAITS, "watchdog"])
def test_the_nodes_return_ends_the_wait(wait: str) -> None:
    bus = waiting_for(wait)
    bus["worker1"].executed.clear()
    bus.start("worker1")
    bus.settle()
    assert sum(starts(bus, name) for name in NAMES) == 1
    bus.tick(DELAY_MS)
    assert not was_slow_used(bus)
