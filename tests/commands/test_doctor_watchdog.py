"""`doctor` says what is unusual about the watchdog that the daemon feeds."""

import pytest

from paceline.commands.doctor.checks import State
from paceline.commands.doctor.fencing import check_watchdog_device
from paceline.model.host.watchdog_devices import WatchdogFacts
from paceline.ports.node_calls import NodeFacts

SOFT = WatchdogFacts(path="/dev/watchdog1", identity="Software Watchdog")


@pytest.mark.parametrize(
    ("first", "others", "expected"),
    [
        ({"identity": "i6300ESB timer"}, (), []),
        ({"identity": "a new driver"}, (), [(State.NOTE, "may count its timeout twice")]),
        ({"holder": "watchdog-mux (pid 7)"}, (), [(State.BROKEN, "watchdog-mux (pid 7)")]),
        ({"may_be_dead": True}, (), [(State.BROKEN, "may never fire")]),
        ({"may_be_dead": True}, (SOFT,), [(State.NOTE, "/dev/watchdog1")]),
        ({"can_be_disarmed": False}, (), [(State.WARNING, "nowayout=0")]),
    ],
)
def test_each_finding_has_its_state_and_reason(first, others, expected):
    devices = (WatchdogFacts(path="/dev/watchdog0", **first), *others)
    facts = NodeFacts(
        name="n1", time_ms=0, version="1", fed_watchdog="/dev/watchdog", watchdog_devices=devices
    )
    for check, (state, text) in zip(check_watchdog_device(facts), expected, strict=True):
        assert check.state == state and text in check.detail
