"""Find what blocks a resource, from the scheduler's reasons: the same ones that `why` shows.

Nothing is concluded from the constraints. A stopped resource that depends on another stopped one
is blocked by it only if the scheduler says so.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from paceline.display.graph.entries import Parts, lineage
from paceline.display.graph.records import Blockage, Entry, Relation, RelationKind
from paceline.display.graph.relations import ticket_id
from paceline.display.overview.records import Level
from paceline.display.reasons.causes import why_stopped
from paceline.display.reasons.explanation import GROUP_TIE, answer_text, short_reason
from paceline.model.explanation import Explanation
from paceline.model.identifiers import base_name
from paceline.model.values.scores import MINUS_INFINITY

_ORDER = (RelationKind.AFTER, RelationKind.GROUP)
_COLOCATION = (RelationKind.WITH, RelationKind.APART, RelationKind.GROUP)
_OF_OTHERS = ("colocation", "colocated-dependents")


class Blocker(NamedTuple):
    """An entry that keeps another from being started or promoted, by one of these `kinds`."""

    id: str
    kinds: tuple[RelationKind, ...]


class Blocking:
    """What blocks each entry directly, and the root causes."""

    def __init__(
        self, entries: Mapping[str, Entry], parts: Parts, relations: Sequence[Relation]
    ) -> None:
        """Read the reasons of every part."""
        self._entries, self._parts = entries, parts
        self._relations = relations
        self._entry_of = {part.name: name for name, found in parts.items() for part in found}
        self._inside: dict[str, list[str]] = {}
        for name in filter(parts.__contains__, entries):
            for around in lineage(name, entries):
                self._inside.setdefault(around, []).append(name)
        self._blockers = {name: self._blockers_of(name) for name in entries if name in parts}

    def blocked_by(self, name: str) -> tuple[str, ...]:
        """Return the entries that block this one directly."""
        return tuple(dict.fromkeys(each.id for each in self._blockers.get(name, ())))

    def blocked_pairs(self, relation: Relation) -> set[tuple[str, str]]:
        """Return each subject and target between which this relation blocks."""
        if not relation.is_mandatory:
            return set()
        targets = set(relation.targets or relation.subjects)
        return {
            (subject, target)
            for subject in relation.subjects
            for name in self._inside.get(subject, ())
            for blocker in self._blockers[name]
            if relation.kind in blocker.kinds
            for target in targets.intersection(lineage(blocker.id, self._entries))
        }

    def blockages(self, among: Sequence[str]) -> list[Blockage]:
        """Return why these entries are blocked or broken, by root cause."""
        paths: dict[str, list[tuple[str, ...]]] = {}
        for name in among:
            is_broken = name in self._parts and self._entries[name].level is Level.BROKEN
            if is_broken or self.blocked_by(name):
                path = self._path(name)
                paths.setdefault(path[-1], []).append(path)
        found = []
        for cause, every in paths.items():
            passed = {name for path in every for name in path[1:]}
            longest = tuple(path for path in every if len(path) > 1 and path[0] not in passed)
            # What runs is no reason by itself: the resources next to it say why it is in their way.
            nearest = [path[-2] for path in every if len(path) > 1 and self._is_up(cause)]
            reason = " ".join(map(self._reason, [*nearest[:1], cause]))
            found.append(Blockage(cause=cause, reason=reason, paths=longest))
        return _merge_alike(sorted(found, key=lambda each: -len(paths[each.cause])))

    def _path(self, name: str) -> tuple[str, ...]:
        path = [name]
        while following := [each for each in self.blocked_by(path[-1]) if each not in path]:
            path.append(min(following, key=self._is_up))
        return tuple(path)

    def _is_up(self, name: str) -> bool:
        """Say whether all of an entry runs and stays up, or is about to start."""
        planned = [each.reasons for each in self._parts.get(name, ())]
        is_placed = all(e.node_next and all(s.is_possible for s in e.steps) for e in planned)
        return is_placed and self._entries[name].level in (Level.WELL, Level.BUSY)

    def _reason(self, name: str) -> str:
        if name not in self._parts:
            return f"The {name} is {self._entries[name].state.replace('standby', 'in standby')}."
        part = min(self._parts[name], key=lambda each: not each.reasons.causes)
        # What follows the colon is said again, in full, by the reason.
        answer = answer_text(part.reasons, part.name).partition(": ")[0].removesuffix(".")
        return f"{answer}. {short_reason(part.reasons)}".strip()

    def _blockers_of(self, name: str) -> list[Blocker]:
        found = (
            Blocker(self._find_entry(other), kinds)
            for part in self._parts[name]
            for other, kinds in self._named_by(part.reasons)
        )
        return [each for each in dict.fromkeys(found) if each.id not in ("", name)]

    def _named_by(self, reasons: Explanation) -> Iterator[tuple[str, tuple[RelationKind, ...]]]:
        """Yield the names in the reasons why a resource is not started or promoted."""
        if why_stopped([each for each in reasons.causes if each.code != "ticket"]):
            return  # It would be stopped anyway.
        for cause in reasons.causes:
            facts = dict(cause.facts)
            is_rising = facts.get("task") in ("start", "promote")
            if cause.code == "ticket":
                yield ticket_id(facts["ticket"]), (RelationKind.TICKET,)
            elif cause.code == "cannot-after" and is_rising:
                yield facts.get("other", ""), _ORDER
            elif cause.code == "cannot-after-any" and is_rising:
                yield from ((other, _ORDER) for other in facts["others"].split(", "))
            elif cause.code == "cannot-with" and is_rising:
                yield facts.get("other", ""), _COLOCATION
            elif cause.code == "no-node":
                for source in _banning_colocations(reasons):
                    yield from ((other, _COLOCATION) for other in self._primaries(source))

    def _primaries(self, source: str) -> Sequence[str]:
        """Return whom a score's source names: `ID with RESOURCE`, or only `ID` for a bundle."""
        if " with " in source or source.startswith(GROUP_TIE):
            return (source.rpartition(" ")[2],)
        return [name for each in self._relations if each.source == source for name in each.targets]

    def _find_entry(self, name: str) -> str:
        """Return the entry for a name in a reason; of a group or clone, the first that is down."""
        if name not in self._entries:
            name = self._entry_of.get(base_name(name), base_name(name))
        if name not in self._entries:
            return ""
        return min(self._inside.get(name, (name,)), key=self._is_up)


def _merge_alike(blockages: Sequence[Blockage]) -> list[Blockage]:
    """Say a reason once: without quorum, for example, every resource has the same."""
    alike: dict[tuple[str, str], list[Blockage]] = {}
    for each in blockages:
        key = each.cause if each.paths else "", each.reason.removeprefix(each.cause)
        alike.setdefault(key, []).append(each)
    return [replace(first, alike=tuple(e.cause for e in rest)) for first, *rest in alike.values()]


def _banning_colocations(reasons: Explanation) -> list[str]:
    """Return the colocations that alone keep a resource off a node that it could otherwise use."""
    found = []
    for verdict in reasons.verdicts:
        bans = [each for each in verdict.reasons if each.score <= MINUS_INFINITY]
        if verdict.refusal == "banned" and all(each.code in _OF_OTHERS for each in bans):
            found += [each.source for each in bans if each.code == "colocation"]
    return found
