"""The progress of a patch run, as one permanent attribute on each of its nodes.

    waiting -> draining -> running -> rebooting -> returning -> done
                                   \\-(no reboot)-/

The value is `RUN PHASE`, followed by the reason if that phase failed. RUN is a digest of the
command, which is not stored itself because it may contain a password.
"""

import hashlib
from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import NamedTuple

from paceline.cib.nvsets import set_plain_attributes, set_values
from paceline.cib.options.node_attributes import PATCH_PROGRESS
from paceline.cib.tree import Element, nodes
from paceline.model.text.plain_text import one_line

FAILURE_LENGTH_MAX = 300


class Phase(StrEnum):
    """What is being done to a node. Each phase can be repeated after an interruption."""

    WAITING = "waiting"
    DRAINING = "draining"
    RUNNING = "running"
    REBOOTING = "rebooting"
    RETURNING = "returning"
    DONE = "done"


class Progress(NamedTuple):
    """One node's place in a run."""

    run: str
    phase: Phase = Phase.WAITING
    failure: str = ""

    @property
    def is_under_way(self) -> bool:
        """Whether work on the node has begun and not ended."""
        return self.phase not in (Phase.WAITING, Phase.DONE)


def run_id(command: Sequence[str], *, reboots: bool) -> str:
    """Return what tells one run from another."""
    return hashlib.sha256(repr((tuple(command), reboots)).encode()).hexdigest()[:8]


def read_progress(root: Element) -> dict[str, Progress]:
    """Return the progress by node; empty if there is no run."""
    found = {}
    for node in nodes(root):
        run, _, rest = (
            set_values(node, "instance_attributes").get(PATCH_PROGRESS, "").partition(" ")
        )
        phase, _, failure = rest.partition(" ")
        if phase in tuple(Phase):
            found[node.get("uname", "")] = Progress(run, Phase(phase), failure)
    return found


def write_progress(root: Element, changes: Mapping[str, Progress | None]) -> None:
    """Set the progress of these nodes; None removes it."""
    for node in nodes(root):
        if (name := node.get("uname", "")) in changes:
            run, phase, failure = changes[name] or ("", "", "")
            value = f"{run} {phase} {one_line(failure)[:FAILURE_LENGTH_MAX]}".strip()
            set_plain_attributes(root, node, {PATCH_PROGRESS: value})
