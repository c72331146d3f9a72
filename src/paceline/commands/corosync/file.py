"""A changed corosync.conf before it is written: what differs, and whether Corosync takes it."""

import difflib
from collections.abc import Sequence

from paceline.commands.peers.members import read_conf
from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import (
    Section,
    find_quorum_fault,
    is_tie_breaker_ignored,
    parse_corosync_conf,
    render_corosync_conf,
)
from paceline.ports.engine_tools import EngineTools


def show_difference(
    request: Request, ports: Ports, conf: Section, needs_stopped: Sequence[str]
) -> None:
    """Show what would change in the file, and whether Corosync would take it over while it runs."""
    old = render_corosync_conf(read_conf(ports)).splitlines()
    new = render_corosync_conf(conf).splitlines()
    lines = difflib.unified_diff(old, new, "now", "then", lineterm="", n=2)
    request.progress("\n".join(lines))
    if needs_stopped:
        named = ", ".join(needs_stopped)
        request.progress(f"The cluster must be stopped to change {named}.")


def check_engine_takes(request: Request, ports: Ports, text: str, *, old: str = "") -> None:
    """Refuse a corosync.conf with which Corosync would not start. Raises ErrorsHaveOccurredError.

    Once it is on the nodes nothing is noticed before they boot, and then no node starts. What the
    old file has too is no fault of the change, and must not keep anybody from mending it.
    """
    tools = ports.open_engine_tools()
    fault = _find_fault(tools, text)
    if fault and not (old and _find_fault(tools, old) == fault):
        message = f"Corosync would not start with this configuration: {fault}"
        request.findings.error("conf-refused", message, is_forceable=not old)
        request.findings.stop_if_errors()
    was_ignored = bool(old) and is_tie_breaker_ignored(parse_corosync_conf(old))
    if not was_ignored and is_tie_breaker_ignored(parse_corosync_conf(text)):
        request.findings.warn(
            "tie-breaker-ignored",
            "with an odd number of votes, Corosync ignores auto_tie_breaker=1 unless "
            "wait_for_all=1 is also set",
        )


def _find_fault(tools: EngineTools, text: str) -> str:
    """Return what Corosync has against a file; its own trial leaves out the options of quorum."""
    return find_quorum_fault(parse_corosync_conf(text)) or tools.find_conf_fault(text)


def options_of(section: Section) -> dict[str, str]:
    """Return a section's own options."""
    return dict(section.options)
