"""Find in a node's logs what must not happen unless a test asks for it."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from signal import Signals

from paceline.adapters.node_paths import EXIT_RESTART

NODE_LOSS, TRACEBACK = "node loss", "traceback"
UNITS = {
    "corosync": "Corosync",
    "paceline": "the daemon",
    "paceline-remote": "the remote node's daemon",
    "paceline-api": "the API service",
}
KINDS = frozenset({NODE_LOSS, TRACEBACK, *UNITS})
"""What a test can name in `@pytest.mark.expects`. A unit's name stands for its death."""

_DEATH = re.compile(
    rf"(?<![\w-])({'|'.join(UNITS)})\.service: Main process exited, code=(\w+), status=(\d+)"
)
_LOSS = re.compile(r"node-changed: node (\S+): \w+ -> lost")
_TRACEBACK = re.compile(r"Traceback \(most recent call last\):(?:\n(?:.*\]: )? .*)*\n?(.*)")
"""Its last line is the first without an indent, also behind the prefix of the journal."""
_OF_PCSD = re.compile(r"^\S+ \S+ pcsd\[\d+\]: .*\n", re.MULTILINE)
"""A journal line of the original pcsd. That of pcs 0.12 logs tracebacks whenever it stops."""
LINE_CHARACTERS_MAX = 200


@dataclass(frozen=True, kw_only=True)
class Incident:
    """`nodes` are those involved: a fault that was injected into one of them explains a loss."""

    kind: str
    nodes: tuple[str, ...]
    text: str


def find_incidents(node: str, name: str, log: str) -> Iterator[Incident]:
    """Yield the incidents in a node's log of this name."""
    for unit, how, status in _DEATH.findall(log):
        if (unit, how, int(status)) == ("paceline", "exited", EXIT_RESTART):
            continue  # It was asked to restart. Only the lab's init logs that as a failure.
        end = f"with exit status {status}" if how == "exited" else f"of {Signals(int(status)).name}"
        yield Incident(kind=unit, nodes=(node,), text=f"{UNITS[unit]} on {node} died {end}")
    for lost in _LOSS.findall(log):
        text = f"the membership changed: {node} lost {lost}"
        yield Incident(kind=NODE_LOSS, nodes=(node, lost), text=text)
    for error in _TRACEBACK.findall(_OF_PCSD.sub("", log)):
        text = f"{node} logged a traceback in {name}: {error[-LINE_CHARACTERS_MAX:]}"
        yield Incident(kind=TRACEBACK, nodes=(node,), text=text)
