"""Baseboard controllers for the peer's nodes: `ipmi_sim` in its client's network, as ours has.

The peer-lab crashes and boots its nodes itself, so these only remember how they were switched.
"""

import shlex
from pathlib import Path

from paceline.lab.machines import controller

CLIENT_ADDRESS = "192.168.222.1"
_POWER = """#!/bin/sh
if [ "$1" = get ]; then echo "power:$(cat "$0.is" 2>/dev/null || echo 1)"
else echo "$3" >"$0.is"; fi
"""


def prepare(folder: Path, node: str, port: int) -> tuple[list[str], list[str]]:
    """Return the words that run a node's controller, and those that make it a fence device."""
    folder.mkdir()
    power = folder / "power"
    power.write_text(_POWER)
    power.chmod(0o755)
    options = [word for word in controller.fence_options(node) if not word.startswith("ip=")]
    device = f"pcs stonith create ipmi-{node} fence_ipmilan ip={CLIENT_ADDRESS} ipport={port}"
    words = controller.prepare(folder, node, power=str(power), port=port)
    return words, [*shlex.split(device), *options]
