"""Refuse a change of corosync.conf that the cluster's watchdogs would not outlast."""

from collections.abc import Mapping

from paceline.commands.request.contract import Request
from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.watchdog_times import configured_ring_ms, why_too_short
from paceline.ports.node_calls import NodeFacts


def find_short_watchdog(conf: Section, nodes: Mapping[str, NodeFacts]) -> str:
    """Say on which node the watchdog times are too short for `conf`; "" if on none."""
    fencing_ms = max((facts.watchdog_fencing_ms for facts in nodes.values()), default=0)
    silence_ms = configured_ring_ms(conf)
    for name, facts in nodes.items():
        if why := why_too_short(silence_ms, fencing_ms=fencing_ms, reset_ms=facts.watchdog_ms):
            return f"{name}: {why}"
    return ""


def check_watchdogs(
    request: Request, old: Section, new: Section, nodes: Mapping[str, NodeFacts]
) -> None:
    """Raise ErrorsHaveOccurredError if the change makes Corosync stall for too long.

    A change that does not lengthen the stall is always allowed. `--force` overrides the estimate
    for a longer token, but not the wait for a quorum device.
    """
    if configured_ring_ms(new) <= configured_ring_ms(old):
        return
    if why := find_short_watchdog(new, nodes):
        has_device = new.whole("quorum").whole("device").find_option("model") is not None
        request.findings.error("watchdogs-too-quick", why, is_forceable=not has_device)
        request.findings.stop_if_errors()
