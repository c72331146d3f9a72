"""Compare versions of the configuration, and find the change that came just before a failure."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from copy import deepcopy
from datetime import UTC, datetime
from functools import cached_property

from msgspec.structs import replace

from paceline.cib.access.masking import find_secrets, mask_document, secrets_of_document
from paceline.cib.access.stashed_parameters import stashed_parameters
from paceline.cib.diff.compare import Facts, Thing, things_of
from paceline.cib.edit.live_records import live_record_names
from paceline.cib.tree import Element, parse_cib
from paceline.history.intents.comparison import configured_in
from paceline.history.intents.finder import find_intents
from paceline.history.undo import undo_command
from paceline.model.config_change import ChangedThing, ChangedValue, ConfigChange
from paceline.model.configuration import Configuration, find_effective_primitive, find_with_parents
from paceline.model.identifiers import base_name
from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import MASK
from paceline.model.state import FailedOperation
from paceline.model.status import OperationOutcome
from paceline.model.values.durations import parse_duration_ms

BEFORE_FAILURE_MS_MAX = 3_600_000
"""A start that is retried after a cleanup fails long after the change that broke it."""
BEFORE_MONITOR_MS_MAX = 120_000
"""A resource that has run well for longer than this was not broken by the change."""
_DEFAULT_TIMEOUT = "20s"
_WRITTEN = "%a %b %d %H:%M:%S %Y"
_HARMLESS = ("meta ", "utilization ", "description", "members", "pcmk_delay_")
"""Settings that decide where or when an agent runs, but cannot make it fail."""


class ParsedVersion:
    """A version of the configuration. It takes part in two comparisons, and is parsed once."""

    def __init__(self, document: bytes) -> None:
        """Raises InvalidRequestError if the document is not a CIB."""
        self.root = parse_cib(document)

    @cached_property
    def things(self) -> dict[Thing, Facts]:
        """Everything that it configures, secrets included."""
        return things_of(self.root)

    @property
    def time_ms(self) -> int:
        """When it was made, 0 if it does not say."""
        try:
            written = datetime.strptime(self.root.get("cib-last-written", ""), _WRITTEN)
        except ValueError:
            return 0
        return int(written.replace(tzinfo=UTC).timestamp()) * 1000


def change_between(
    before: ParsedVersion, after: ParsedVersion, stashed: Collection[tuple[str, str]] = ()
) -> ConfigChange:
    """Return who changed what. `stashed` are the parameters that `cibsecret` keeps today."""
    old, new = before.things, after.things
    compared = find_intents(configured_in(before.root, old), configured_in(after.root, new))
    things: list[ChangedThing] = []
    if compared.changed:
        secrets = find_secrets(after.root, more=secrets_of_document(before.root))
        stashed = {*stashed, *stashed_parameters(after.root)}
        shown_old, shown_new = (_masked_things(each, secrets) for each in (before, after))
        records = live_record_names(before.root, after.root)
        for thing, paths in compared.changed.items():
            was, now = old.get(thing), new.get(thing)
            values = tuple(
                ChangedValue(
                    path=secrets.mask_value("", path),
                    before=_shown(path, was, shown_old.get(thing), (thing.name, path) in stashed),
                    after=_shown(path, now, shown_new.get(thing), (thing.name, path) in stashed),
                    is_explained=(thing, path) in compared.explained,
                )
                for path in paths
            )
            word = "added" if was is None else "removed" if now is None else "changed"
            word = word if thing.name else "changed"
            found = ChangedThing(change=word, kind=thing.kind, name=thing.name, values=values)
            settings = replace(found, values=tuple(x for x in values if x.path not in records))
            undo = undo_command(settings, was or {}, now or {})
            intents = secrets.mask_record(compared.intents_of(thing))
            things.append(replace(found, undo=undo, intents=intents))
    return ConfigChange(
        time_ms=after.time_ms,
        user=after.root.get("update-user", ""),
        client=after.root.get("update-client", ""),
        node=after.root.get("update-origin", ""),
        things=tuple(things),
    )


def _masked_things(version: ParsedVersion, secrets: Secrets) -> dict[Thing, Facts]:
    root: Element = deepcopy(version.root)
    return things_of(root) if mask_document(root, secrets) else version.things


def _shown(path: str, facts: Facts | None, masked: Facts | None, is_stashed: bool) -> str | None:
    if facts is None or path not in facts:
        return None
    return MASK if is_stashed else (masked or {}).get(path, MASK)


def changes_of(
    newest_first: Iterable[tuple[int, bytes]], *, since_ms: int = 0
) -> Iterator[ConfigChange]:
    """Yield the changes between numbered versions, newest first; versions are read as needed."""
    after: ParsedVersion | None = None
    stashed: list[tuple[str, str]] = []
    later = 0
    for number, document in newest_first:
        before = ParsedVersion(document)
        if after is None:
            stashed = stashed_parameters(before.root)
        else:
            change = change_between(before, after, stashed)
            if change.things:
                yield replace(change, checkpoint=number, later_changes=later)
                later += 1
        if before.time_ms < since_ms:
            return
        after = before


def find_change_before(
    changes: Sequence[ConfigChange], failure: FailedOperation, configuration: Configuration
) -> ConfigChange | None:
    """Return the last change that can have made an operation fail, or else a recent creation."""
    is_monitor = failure.task == "asyncmon" or bool(failure.interval_ms)
    name, failed_ms = base_name(failure.resource), failure.last_rc_change_ms
    within_ms = BEFORE_MONITOR_MS_MAX if is_monitor else BEFORE_FAILURE_MS_MAX
    found = _find(changes, _Suspects(configuration, name, failure), failed_ms, within_ms)
    if found is not None or is_monitor or failure.task == "stop":
        return found
    for change in changes:
        for thing in change.things:
            if (thing.change, thing.kind, thing.name) == ("added", "resource", name):
                is_new = 0 <= failed_ms - change.time_ms <= BEFORE_MONITOR_MS_MAX + failure.exec_ms
                return replace(change, things=(thing,)) if is_new else None
    return None


def find_change_of_device(
    changes: Sequence[ConfigChange], device: str, failed_ms: int, configuration: Configuration
) -> ConfigChange | None:
    """Return the last change that can have made a fencing through this device fail."""
    return _find(changes, _Suspects(configuration, device), failed_ms, BEFORE_FAILURE_MS_MAX)


class _Suspects:
    """The settings that reach the agent of one resource: its own, and those that it inherits."""

    def __init__(
        self, configuration: Configuration, name: str, failure: FailedOperation | None = None
    ) -> None:
        self.name, self._failure = name, failure
        self._primitive = find_effective_primitive(configuration, name)
        parents = find_with_parents(configuration.resources, name)[1:]
        self._sources: set[tuple[str, str]] = {("resource", each.id) for each in parents}
        self._sources.add(("template", self._primitive.template if self._primitive else ""))

    def can_break(self, thing: ChangedThing, value: ChangedValue) -> bool:
        """Say whether this changed value can have caused the failure."""
        if thing.kind == "operation defaults":
            is_timeout = value.path.split()[0] == "timeout" and self._had_default_timeout()
            return is_timeout and not _is_raised(value.before, value.after)
        is_own = (thing.kind, thing.name) == ("resource", self.name)
        if thing.change != "changed" or not (is_own or (thing.kind, thing.name) in self._sources):
            return False
        if value.path.startswith("op "):
            is_same = self._failure and value.path.startswith(f"op {self._failure.task} ")
            return bool(is_same) and not _only_raises_timeout(value)
        return not value.path.startswith(_HARMLESS) and (is_own or self._is_in_effect(value))

    def _is_in_effect(self, value: ChangedValue) -> bool:
        """An inherited parameter does not count if the resource sets its own."""
        sets = self._primitive.parameters if self._primitive else ()
        now = next((v for each in sets for name, v in each.pairs if name == value.path), None)
        return value.after in (now, MASK) or value.path in ("class", "provider", "type")

    def _had_default_timeout(self) -> bool:
        failure = self._failure
        if failure is None or failure.outcome != OperationOutcome.TIMED_OUT:
            return False
        own = self._primitive.operations if self._primitive else ()
        return not any(op.name == failure.task and "timeout" in dict(op.attributes) for op in own)


def _find(
    changes: Sequence[ConfigChange], suspects: _Suspects, failed_ms: int, within_ms: int
) -> ConfigChange | None:
    """Return only the suspect part of a change. A setting that was changed again does not count."""
    settled: set[tuple[str, str, str]] = set()
    has_new_resources = False
    for change in changes:
        if change.time_ms < failed_ms - within_ms:
            break
        has_new_resources |= any((x.change, x.kind) == ("added", "resource") for x in change.things)
        found = []
        for thing in change.things:
            if (thing.kind, thing.name) == (
                "resource",
                suspects.name,
            ) and thing.change != "changed":
                return None
            values = {(thing.kind, thing.name, each.path): each for each in thing.values}
            if any(suspects.can_break(thing, values[key]) for key in values.keys() - settled):
                found.append(thing)
            settled.update(values)
        if found and change.time_ms <= failed_ms:
            # Restoring the checkpoint would delete the resources that were created since.
            checkpoint = 0 if has_new_resources else change.checkpoint
            return replace(change, things=tuple(found), checkpoint=checkpoint)
    return None


def _only_raises_timeout(value: ChangedValue) -> bool:
    old, new = (
        dict(each.partition("=")[::2] for each in (options or "").split())
        for options in (value.before, value.after)
    )
    return _is_raised(old.pop("timeout", None), new.pop("timeout", None)) and old == new


def _is_raised(before: str | None, after: str | None) -> bool:
    try:
        return parse_duration_ms(after or "") > parse_duration_ms(before or _DEFAULT_TIMEOUT)
    except ValueError:
        return False
