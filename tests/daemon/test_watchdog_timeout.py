"""The daemon refuses a stonith-watchdog-timeout that Corosync can outlast, from any client."""

import pytest

from paceline.daemon.checking import check_watchdog_timeout
from paceline.model.corosync.watchdog_times import ring_ms

WITH_DEVICE_MS = ring_ms(1000, device_ms=30_000)


def cib(value: str, name: str = "stonith-watchdog-timeout") -> bytes:
    options = f'<cluster_property_set id="s"><nvpair id="p" name="{name}" value="{value}"/>'
    inner = f"<crm_config>{options}</cluster_property_set></crm_config>"
    return f"<cib><configuration>{inner}</configuration></cib>".encode()


@pytest.mark.parametrize(
    ("running", "submitted", "reset_ms", "is_refused"),
    [
        (cib("0"), cib("10s"), 5000, True),
        (cib("0"), cib("10s", "fencing-watchdog-timeout"), 5000, True),
        (cib("0"), cib("40s"), 5000, True),
        (cib("40s"), cib("30s"), 0, True),
        (cib("0"), cib("40s"), 20_000, False),
        (cib("10s"), cib("10s"), 5000, False),
        (cib("10s"), cib("0"), 5000, False),
    ],
)
def test_timeout(running: bytes, submitted: bytes, reset_ms: int, is_refused: bool) -> None:
    why = check_watchdog_timeout(
        running, submitted, ring_ms=WITH_DEVICE_MS, reset_ms=reset_ms, now_ms=0
    )
    assert ("too short" in why) is is_refused
