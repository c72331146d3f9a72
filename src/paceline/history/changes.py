"""Compare versions of the configuration, and find the change that came just before a failure."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from copy import deepcopy
from datetime import UTC, datetime
from functools import cached_property

from msgspec.structs import replace

from paceline.cib.access.masking import find_secrets, mask_document, secrets_of_document
from paceline.cib.access.stashed_parameters import stashed_parameters
from paceline.cib.diff.compare import Facts, Thing, things_of
from paceline.cib.tree import Element, parse_cib
from paceline.history.undo import undo_command
from paceline.model.config_change import ChangedThing, ChangedValue, ConfigChange
from paceline.model.identifiers import base_name
from paceline.model.masking import Secrets
from paceline.model.secret_names import MASK
from paceline.model.state import FailedOperation

BEFORE_FAILURE_MS_MAX = 3_600_000
"""A start that is retried after a cleanup fails long after the change that broke it."""
BEFORE_MONITOR_MS_MAX = 120_000
"""A resource that has run well for longer than this was not broken by the change."""
_WRITTEN = "%a %b %d %H:%M:%S %Y"
_HARMLESS = ("meta ", "utilization ", "description", "members")
"""Settings that decide where a resource runs, but cannot make its agent fail."""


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
    changed = [each for each in sorted({*old, *new}) if old.get(each) != new.get(each)]
    things: list[ChangedThing] = []
    if changed:
        secrets = find_secrets(after.root, more=secrets_of_document(before.root))
        stashed = {*stashed, *stashed_parameters(after.root)}
        shown_old, shown_new = (_masked_things(each, secrets) for each in (before, after))
        for thing in changed:
            was, now = old.get(thing), new.get(thing)
            values = tuple(
                ChangedValue(
                    path=secrets.mask_value("", path),
                    before=_shown(path, was, shown_old.get(thing), (thing.name, path) in stashed),
                    after=_shown(path, now, shown_new.get(thing), (thing.name, path) in stashed),
                )
                for path in sorted({*(was or ()), *(now or ())})
                if (was or {}).get(path) != (now or {}).get(path)
            )
            word = "added" if was is None else "removed" if now is None else "changed"
            word = word if thing.name else "changed"
            found = ChangedThing(change=word, kind=thing.kind, name=thing.name, values=values)
            things.append(replace(found, undo=undo_command(found, was or {}, now or {})))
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
    changes: Sequence[ConfigChange], failure: FailedOperation
) -> ConfigChange | None:
    """Return the last change of a resource's parameters or operations before it failed."""
    is_monitor = failure.task == "asyncmon" or bool(failure.interval_ms)
    return find_change_of_resource(
        changes,
        failure.resource,
        failure.last_rc_change_ms,
        within_ms=BEFORE_MONITOR_MS_MAX if is_monitor else BEFORE_FAILURE_MS_MAX,
        task=failure.task,
    )


def find_change_of_resource(
    changes: Sequence[ConfigChange],
    resource: str,
    failed_ms: int,
    *,
    within_ms: int = BEFORE_FAILURE_MS_MAX,
    task: str = "",
) -> ConfigChange | None:
    """Return the last change that can have made a resource or fence device fail at that time.

    Only its part that concerns the resource is returned. `changes` are newest first. Creating the
    resource does not count, and neither does a setting that has been changed again since.
    """
    name = base_name(resource)
    settled: set[str] = set()
    for change in changes:
        if change.time_ms < failed_ms - within_ms:
            break
        for thing in change.things:
            if (thing.kind, thing.name) != ("resource", name):
                continue
            if thing.change != "changed":
                return None
            paths = {each.path for each in thing.values}
            suspects = [path for path in paths - settled if _can_break(path, task)]
            if suspects and change.time_ms <= failed_ms:
                return replace(change, things=(thing,))
            settled |= paths
    return None


def _can_break(path: str, task: str) -> bool:
    if path.startswith("op ") and task:
        return path.startswith(f"op {task} ")
    return not path.startswith(_HARMLESS)


def find_change_of(changes: Sequence[ConfigChange], names: Collection[str]) -> ConfigChange | None:
    """Return the last change of any of these constraints, resources or nodes: that part of it."""
    for change in changes:
        if things := tuple(each for each in change.things if (each.name or each.kind) in names):
            return replace(change, things=things)
    return None
