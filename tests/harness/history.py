"""Read what `paceline history` says on a real node."""

import re

from tests.harness.waiting import wait_until

from paceline.lab.lab import Member


def find_reset(asked: Member, node: str) -> str:
    """Wait until the incident in which a node was last lost has its reset, and return that line."""
    shown = ""

    def look() -> re.Match[str] | None:
        nonlocal shown
        shown = asked.shell("paceline history").check().out
        number = re.findall(rf"^ *(\d+) .*{node} was lost", shown, re.MULTILINE)[-1]
        shown += asked.shell(f"paceline history {number}").check().out
        return re.search(rf"\| {node} (reset itself|was reset by its watchdog) at .*", shown)

    return wait_until(look, lambda: f"a reset of {node} in\n{shown}")[0]
