"""The feeder keeps the promised time on the simulator's model of the kernel's device."""

import pytest

from paceline.model.host.watchdog_drivers import driver_of
from paceline.replica.events import WatchdogArmed
from paceline.sim.clock import MS, Clock
from paceline.sim.watchdog import Watchdog

pytestmark = pytest.mark.safety("0.8.0")

DEVICES = [("i6300ESB timer", 1), ("iTCO_wdt", 2), ("iTCO_wdt", 1), ("a new driver", 2)]


def find_reset_ms(identity: str, countdowns: int, promised_ms: int, daemon_ends_ms: int) -> int:
    """Return when the machine is reset, if the last proof was at 0."""
    clock, resets = Clock(), []
    watchdog = Watchdog(
        clock,
        WatchdogArmed(reset_ms=promised_ms, token_ms=1000),
        now_ms=lambda: clock.now_us // MS,
        after=clock.after_us,
        reset=lambda: resets.append(clock.now_us // MS),
    )
    watchdog.driver, watchdog.device.countdowns = driver_of(identity), countdowns
    watchdog.feed(promised_ms)
    clock.after_ms(daemon_ends_ms, watchdog.let_go)
    clock.run_until_us(5 * promised_ms * MS)
    return resets[0]


@pytest.mark.parametrize("promised_ms", [4000, 7000, 10_000, 19_000])
@pytest.mark.parametrize(("identity", "countdowns"), DEVICES)
def test_reset_comes_within_two_timeouts_whenever_the_daemon_ends(
    identity, countdowns, promised_ms
):
    for ends_ms in range(0, 2 * promised_ms, 450):
        reset_ms = find_reset_ms(identity, countdowns, promised_ms, ends_ms)
        assert reset_ms <= 2 * promised_ms


@pytest.mark.parametrize("promised_ms", [4000, 7000, 10_000, 19_000])
@pytest.mark.parametrize(("identity", "countdowns"), DEVICES)
def test_services_and_a_restarting_daemon_keep_their_time(identity, countdowns, promised_ms):
    is_misjudged = driver_of(identity).countdowns > countdowns
    early_ms = 2 * promised_ms - find_reset_ms(identity, countdowns, promised_ms, 4 * promised_ms)
    assert early_ms <= 50 + 4000 * is_misjudged
    assert find_reset_ms(identity, countdowns, promised_ms, 0) >= promised_ms - 50
