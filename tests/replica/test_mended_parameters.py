"""A start that failed for a wrong parameter is tried again once that is corrected."""

import msgspec
import pytest
from replica_bus import Bus, as_planned
from replica_stories import configure, options
from test_real_scheduler_stories import real

from paceline.model.operation import Operation

WEB = (
    b'<primitive id="web" class="ocf" provider="heartbeat" type="apache"><instance_attributes '
    b'id="i"><nvpair id="p" name="configfile" value="wrong"/></instance_attributes></primitive>'
)


@pytest.mark.parametrize("rc", [1, 2, 5, 6])
def test_it_starts_without_a_cleanup(rc: int) -> None:
    def agent(operation: Operation) -> int:
        is_wrong = ("configfile", "wrong") in operation.action.parameters
        return rc if is_wrong and operation.action.task == "start" else as_planned(operation)

    bus = Bus("worker1", scheduler=real, agent=agent)
    bus.start("worker1")
    bus.settle()
    unfenced = options(stonith_enabled="false")
    bus.ask("worker1", configure(bus, "worker1", resources=WEB, properties=unfenced))
    bus.settle()
    bus.tick(1000)
    bus["worker1"].executed.clear()
    change = configure(bus, "worker1", properties=unfenced)
    mended = change.configuration.replace(b'"wrong"', b'"right"')
    bus.ask("worker1", msgspec.structs.replace(change, configuration=mended))
    bus.settle()
    bus.tick(1000)
    assert [each.action.task for each in bus["worker1"].executed][-1:] == ["start"]
