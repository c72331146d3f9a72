"""Which parameters an agent takes over while its resource runs (`reload-agent` of OCF 1.1).

A result has on record what the others were, so that a later change is known to need a restart or
not. Metadata is asked for once, beside the first operation, and only of agents whose file speaks of
reloading at all: a fail-over waits for nobody's metadata.
"""

import os
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import msgspec

from paceline.adapters.executor.results import Answer
from paceline.cib.agents.parse import parse_metadata
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.model.values.agent_name import AgentName
from paceline.scheduler.state.digests import digest_of, only

RELOAD = "reload-agent"
RECORDED = frozenset({"start", "promote", "demote", "migrate_from", RELOAD, "monitor"})
"""What tells with which parameters a resource runs; a monitor if it is a probe that found it."""
ACTIVE = (0, 8)
MetadataAsker = Callable[[Path, Callable[[bytes], None]], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class _Words:
    """An agent's parameters: those it can take over (none: it cannot reload), and the others."""

    reloadable: frozenset[str] = frozenset()
    others: frozenset[str] = frozenset()


@dataclass(slots=True)
class _Known:
    """What is known of one agent's file; None until the agent has answered."""

    changed_ns: int
    words: _Words | None = None
    waiting: list[Callable[[], None]] = field(default_factory=list)


class Reloads:
    """What the agents of this node can take over."""

    def __init__(self, ask: MetadataAsker) -> None:
        """`ask` runs an agent and gives what it prints as metadata, later; nothing if it fails."""
        self._ask = ask
        self._known: dict[str, _Known] = {}

    def look(self, agent: Agent, path: str) -> None:
        """Begin to find out, unless it is known or under way."""
        try:
            changed_ns = os.stat(path).st_mtime_ns
            known = self._known.get(path)
            if known is not None and known.changed_ns == changed_ns:
                return
            can_reload = RELOAD.encode() in Path(path).read_bytes()
        except OSError:
            return
        known = self._known[path] = _Known(changed_ns)
        if can_reload:
            self._ask(Path(path), lambda text: self._learn(known, agent, text))
        else:
            known.words = _Words()

    def _learn(self, known: _Known, agent: Agent, text: bytes) -> None:
        known.words = _words_of(agent, text)
        waiting, known.waiting = known.waiting, []
        for go_on in waiting:
            go_on()

    def record(
        self, action: PlannedAction, path: str, answer: Answer, on_answer: Callable[[Answer], None]
    ) -> None:
        """Hand the answer on, with what a later change is compared with, once that is known."""
        known = self._known.get(path)
        is_active = answer.outcome is OperationOutcome.DONE and answer.rc in ACTIVE
        if known is None or not is_active or action.interval_ms or action.task not in RECORDED:
            on_answer(answer)
        elif known.words is None:
            known.waiting.append(lambda: self.record(action, path, answer, on_answer))
        else:
            on_answer(_with_record(answer, known.words, dict(action.parameters)))


def _with_record(answer: Answer, words: _Words, parameters: dict[str, str]) -> Answer:
    if not words.reloadable:
        return answer
    # What the agent does not speak of is none that it takes over.
    names = words.others | (parameters.keys() - words.reloadable)
    return msgspec.structs.replace(
        answer,
        restart_parameters=f" {' '.join(sorted(names))} ",
        restart_digest=digest_of(only(parameters, names)),
    )


def _words_of(agent: Agent, text: bytes) -> _Words:
    try:
        name = AgentName(standard="ocf", provider=agent.provider, type=agent.agent_type)
        metadata = parse_metadata(name, text)
    except ValueError:
        return _Words()
    if all(action.name != RELOAD for action in metadata.actions):
        return _Words()
    return _Words(
        reloadable=frozenset(each.name for each in metadata.parameters if each.is_reloadable),
        others=frozenset(each.name for each in metadata.parameters if not each.is_reloadable),
    )
