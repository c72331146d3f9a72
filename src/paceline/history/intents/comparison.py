"""Two versions of the configuration, a service in one of them, and what explains a difference."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from paceline.cib.diff.compare import Facts, Thing, things_of
from paceline.cib.edit.temporary import find_temporary
from paceline.cib.features.services import parse_answers
from paceline.cib.options.service_meta import KIND, OPTIONS, RESOURCES, SERVICE
from paceline.cib.tree import Element
from paceline.model.config_change import Intent
from paceline.model.service.services import TIMER_PREFIX, Service
from paceline.model.temporary_change import Purpose

Setting = tuple[Thing, str]
"""A thing, and the path of one of its values."""
_PAST = {
    "add": "added",
    "end": "ended",
    "keep": "kept",
    "let": "let",
    "make": "made",
    "put": "put",
    "sync": "synced",
}
_REQUESTS = ("start", "stop", "restart", "move")
"""The configuration only asks for these. Whether they succeed is the rest of the incident."""
_REFERENCES = ("rsc", "with-rsc", "first", "then")


def resource(name: str) -> Thing:
    """Return the key of a resource."""
    return Thing("resource", name)


class Configured(NamedTuple):
    """One version. `stops` says why a running command has stopped a resource."""

    things: dict[Thing, Facts]
    stops: Mapping[str, Purpose]
    resuming: frozenset[str] = frozenset()
    """The main resources of the services whose maintenance a command is ending."""

    def value(self, thing: Thing, path: str) -> str:
        """Return a value, or "" if it is not set."""
        return self.things.get(thing, {}).get(path, "")


def configured_in(root: Element, things: dict[Thing, Facts] | None = None) -> Configured:
    """Return a version of the configuration; `things` saves reading those again."""
    changes = [each for _, each in find_temporary(root)]
    stops = {each.subject: each.purpose for each in changes if each.is_stop}
    resuming = frozenset(each.subject for each in changes if each.purpose is Purpose.RESUME)
    return Configured(things_of(root) if things is None else things, stops, resuming)


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfiguredService:
    """A service in one version. `parts` are its own resources: not what a user put in its group."""

    record: Service
    parts: Mapping[str, Facts]

    @property
    def main(self) -> Thing:
        """The resource that has its record and its checks."""
        return resource(self.record.resources[0])

    @property
    def addresses(self) -> dict[str, str]:
        """The virtual IP of each resource that runs one."""
        return {
            x: one.get("ip", "") for x, one in self.parts.items() if one.get("type") == "IPaddr2"
        }

    @property
    def timers(self) -> dict[str, str]:
        """The timer of each resource that runs one."""
        units = {name: each.get("type", "") for name, each in self.parts.items()}
        return {
            name: unit.removeprefix(TIMER_PREFIX).removesuffix(".target")
            for name, unit in units.items()
            if unit.startswith(TIMER_PREFIX)
        }


def services_in(version: Configured) -> dict[str, ConfiguredService]:
    """Return the services by name."""
    found = {}
    for thing, facts in version.things.items():
        if thing.kind != "resource" or not (name := facts.get(f"meta {SERVICE}")):
            continue
        others = facts.get(f"meta {RESOURCES}", "").split(",")
        tops = (thing.name, *(each for each in others if resource(each) in version.things))
        answers: dict[str, str] = {}
        with suppress(ValueError):
            answers = parse_answers(facts.get(f"meta {OPTIONS}", ""))
        kind = facts.get(f"meta {KIND}", "")
        parts = {
            each: version.things.get(resource(each), {})
            for each in _with_members(version, tops)
            if each in (*tops, name) or each.startswith(f"{name}-")
        }
        record = Service(name=name, kind=kind, resources=tops, answers=answers)
        found[name] = ConfiguredService(record=record, parts=parts)
    return found


def _with_members(version: Configured, tops: Iterable[str]) -> list[str]:
    found = list(tops)
    for each in found:  # The list grows.
        found += (x for x in version.value(resource(each), "members").split() if x not in found)
    return found


class Constraint(NamedTuple):
    """A constraint that was added or removed, with the resources that it names."""

    thing: Thing
    facts: Facts
    named: set[str]


class Comparison:
    """What differs between two versions, and the intents that explain each setting."""

    def __init__(self, before: Configured, after: Configured) -> None:
        """Begin with nothing explained."""
        self.before, self.after = before, after
        self.intents: list[Intent] = []
        self.explained: dict[Setting, list[Intent]] = {}
        self.changed: dict[Thing, list[str]] = {}
        """The paths that differ in each thing."""
        self._constraints: dict[str, list[Constraint]] = {}
        """By resource: one change may concern hundreds of services."""
        for thing in sorted({*before.things, *after.things}):
            if before.things.get(thing) != after.things.get(thing):
                old, new = before.things.get(thing, {}), after.things.get(thing, {})
                self.changed[thing] = [x for x in sorted(old | new) if old.get(x) != new.get(x)]
                if thing.kind.endswith(" constraint") and not (old and new):
                    self._add_constraint(thing, old or new)

    def _add_constraint(self, thing: Thing, facts: Facts) -> None:
        found = Constraint(thing, facts, {facts[each] for each in _REFERENCES if each in facts})
        for name in found.named:
            self._constraints.setdefault(name, []).append(found)

    def values(self, thing: Thing, path: str) -> tuple[str, str]:
        """Return a value before and after."""
        return self.before.value(thing, path), self.after.value(thing, path)

    def is_changed(self, thing: Thing, path: str) -> bool:
        """Say whether a setting differs."""
        return path in self.changed.get(thing, ())

    def is_removed(self, thing: Thing) -> bool:
        """Say whether a thing exists only before."""
        return thing in self.before.things and thing not in self.after.things

    def whole(self, things: Iterable[Thing]) -> list[Setting]:
        """Return all settings of those of these things that were added or removed."""
        return [
            (each, path)
            for each in things
            if (each in self.before.things) != (each in self.after.things)
            for path in self.changed[each]
        ]

    def constraints(self, resources: Iterable[str]) -> list[Constraint]:
        """Return the constraints that name one of these resources, and were added or removed."""
        found = {x.thing: x for name in resources for x in self._constraints.get(name, ())}
        return [found[each] for each in sorted(found)]

    def tell(self, verb: str, what: str, settings: Iterable[Setting] = ()) -> Intent:
        """Note that the user did this, and that it explains these settings."""
        past = f"asked to {verb}" if verb in _REQUESTS else _PAST.get(verb, f"{verb}d")
        intent = Intent(done=f"{past} {what}", planned=f"{verb} {what}")
        if intent not in self.intents:
            self.intents.append(intent)
        self.explain([intent], settings)
        return intent

    def explain(self, intents: Iterable[Intent], settings: Iterable[Setting]) -> None:
        """Note that these settings follow from intents that were told."""
        changed = [each for each in settings if self.is_changed(*each)]
        for intent in intents:
            for setting in changed:
                self.explained.setdefault(setting, []).append(intent)

    def intents_of(self, thing: Thing) -> tuple[Intent, ...]:
        """Return the intents that explain any of a thing's settings."""
        paths = self.changed.get(thing, ())
        found = {each for path in paths for each in self.explained.get((thing, path), ())}
        return tuple(each for each in self.intents if each in found)

    def unexplained(self) -> tuple[dict[Thing, Facts], dict[Thing, Facts]]:
        """Return the things that differ, before and after, without what is explained."""
        paths = {
            thing: [path for path in changed if (thing, path) not in self.explained]
            for thing, changed in self.changed.items()
        }
        left = [thing for thing, rest in paths.items() if rest or not self.changed[thing]]
        old, new = (
            {
                thing: {path: things[thing][path] for path in paths[thing] if path in things[thing]}
                for thing in left
                if thing in things
            }
            for things in (self.before.things, self.after.things)
        )
        return old, new
