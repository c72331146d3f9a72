"""What fence agents can do: some have no `reboot`, some no `list` or `status`.

An agent is asked for its metadata once, as soon as a device of its kind is looked at on this node,
so that no fencing waits for it. One that does not come to its end is taken to know every action,
and is asked again the next time.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from paceline.cib.read_agent_metadata import parse_metadata
from paceline.model.agent_name import AgentName

METADATA_MS_MAX = 10_000
"""A fencing may wait for it. Agents take 0.2 s, and some seconds on a machine that just boots."""
ASKED_FOR = frozenset({"reboot", "list", "status"})
"""What not every agent has; all switch off."""
MetadataAsker = Callable[[Path, Callable[[bytes | None], None]], None]


@dataclass(slots=True)
class _Known:
    """What is known of one agent's file; no actions where it did not say them."""

    changed_ns: int
    is_known: bool = False
    actions: frozenset[str] = frozenset()
    waiting: list[Callable[[], None]] = field(default_factory=list)


class FenceActions:
    """The actions of this node's fence agents."""

    def __init__(self, ask: MetadataAsker) -> None:
        """`ask` runs an agent and gives what it prints as metadata, later; None if cut off."""
        self._ask = ask
        self._known: dict[Path, _Known] = {}

    def look(self, path: Path) -> None:
        """Begin to find out, unless it is known or under way."""
        try:
            changed_ns = path.stat().st_mtime_ns
        except OSError:
            return
        known = self._known.get(path)
        if known is None or known.changed_ns != changed_ns:
            known = self._known[path] = _Known(changed_ns)
            self._ask(path, lambda text: self._learn(path, known, text))

    def _learn(self, path: Path, known: _Known, text: bytes | None) -> None:
        if text is None:
            self._known.pop(path, None)
        try:
            metadata = parse_metadata(
                AgentName(standard="stonith", provider="", type=path.name), text or b""
            )
            known.actions = frozenset(action.name for action in metadata.actions)
        except ValueError:
            known.actions = frozenset()
        known.is_known = True
        waiting, known.waiting = known.waiting, []
        for go_on in waiting:
            go_on()

    def when_known(self, path: Path, task: str, go_on: Callable[[bool], None]) -> None:
        """Say whether the agent has an action, at once where that is known or beyond doubt."""
        if task not in ASKED_FOR:
            go_on(True)
            return
        self.look(path)
        known = self._known.get(path)
        if known is None:
            go_on(True)
        elif known.is_known:
            go_on(not known.actions or task in known.actions)
        else:
            known.waiting.append(lambda: go_on(not known.actions or task in known.actions))
