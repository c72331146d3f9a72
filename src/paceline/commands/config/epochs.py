"""Find earlier versions of the configuration by their epoch, and who changed a setting since.

The epoch counts the changes, and is the same on all nodes. A checkpoint's number is not.
"""

from collections.abc import Collection, Iterator
from itertools import pairwise

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.diff.carry_over import Setting, differing, settings_of
from paceline.cib.tree import Element
from paceline.commands.request.contract import Ports
from paceline.display.changes import change_sentence
from paceline.history.changes import ParsedVersion, change_between
from paceline.model.config_change import ChangedThing, ConfigChange
from paceline.model.errors import refusal
from paceline.model.values.numbers import clamped_int

WRITTEN_TRIES_MAX, WRITTEN_PAUSE_MS = 10, 200
"""A checkpoint is written a moment after the change that replaced it."""


class Conflict(Struct, frozen=True, kw_only=True):
    """Someone else's change of the same settings. `command` counts from 0, in a batch."""

    message: str
    change: ConfigChange | None = None
    command: int | None = None


def epoch_of(root: Element) -> int:
    """Return the epoch of a configuration."""
    text = root.get("epoch", "")
    return clamped_int(text) if text.isdecimal() else 0


def _previous_epoch(root: Element) -> int | None:
    """Return the epoch that the same command made before this one; see `cib_root.stamp`."""
    text = root.get("num_updates", "")
    distance = clamped_int(text) if text.isdecimal() else 0
    return epoch_of(root) - distance if 0 < distance < epoch_of(root) else None


def parse_epoch(text: str) -> int:
    """Return the epoch that the user typed. Raises InvalidRequestError."""
    if not text.isdecimal():
        raise refusal("epoch-invalid", f"'{text}' is not an epoch; use a number, such as 42")
    return clamped_int(text)


class Epochs:
    """The live configuration and this node's checkpoints, which are read as they are needed."""

    def __init__(self, ports: Ports, live: bytes) -> None:
        """`live` is the configuration that runs."""
        self._ports = ports
        self.live = ParsedVersion(live)
        self._read: dict[int, ParsedVersion] = {}
        self._changed: dict[int, frozenset[Setting]] = {}

    def since(self, epoch: int) -> list[ParsedVersion]:
        """Return the versions back to this epoch, newest first.

        If no checkpoint has the epoch, the list ends with the next older one, or the oldest.
        """
        if epoch >= epoch_of(self.live.root):
            return [self.live]
        for _ in range(WRITTEN_TRIES_MAX):
            newest = next(self._older(), None)
            if newest is None or epoch_of(newest.root) + 1 >= epoch_of(self.live.root):
                break
            self._ports.pause(WRITTEN_PAUSE_MS)
        found = [self.live]
        for version in self._older():
            found.append(version)
            if epoch_of(version.root) <= epoch:
                break
        return found

    def changed_since(self, epoch: int) -> frozenset[Setting]:
        """Return the settings that are not what they were in this epoch."""
        if epoch not in self._changed:
            then, now = self.since(epoch)[-1].root, self.live.root
            self._changed[epoch] = differing(settings_of(then), settings_of(now))
        return self._changed[epoch]

    def find(self, epoch: int) -> ParsedVersion | None:
        """Return the version that has exactly this epoch."""
        version = self.since(epoch)[-1]
        return version if epoch_of(version.root) == epoch else None

    def of_same_command(self, epoch: int) -> set[int]:
        """Return this epoch, and all others that the same command made."""
        found = {epoch}
        for version in reversed(self.since(epoch)):
            if _previous_epoch(version.root) in found:
                found.add(epoch_of(version.root))
        while (first := self.find(min(found))) and (previous := _previous_epoch(first.root)):
            found.add(previous)
        return found

    def conflicts(self, epoch: int, settings: Collection[Setting]) -> list[Conflict]:
        """Return the changes of these settings after an epoch, oldest first."""
        found = []
        for newer, older in pairwise(self.since(epoch)):
            if any(
                older.things.get(each.thing) != newer.things.get(each.thing) for each in settings
            ):
                change = change_between(older, newer)
                if things := tuple(_parts(change, settings)):
                    change = replace(change, things=things)
                    found.append(Conflict(message=change_sentence(change), change=change))
        return found[::-1]

    def _older(self) -> Iterator[ParsedVersion]:
        checkpoints = self._ports.open_checkpoints()
        epoch = epoch_of(self.live.root)
        for number, _ in reversed(checkpoints.all_kept()):
            if number not in self._read:
                if (document := checkpoints.read(number)) is None:
                    return
                self._read[number] = ParsedVersion(document)
            version = self._read[number]
            if version.root.get("admin_epoch", "0") != self.live.root.get("admin_epoch", "0"):
                return
            if epoch_of(version.root) < epoch:  # A restarted daemon writes its version again.
                epoch = epoch_of(version.root)
                yield version


def _parts(change: ConfigChange, settings: Collection[Setting]) -> Iterator[ChangedThing]:
    """Yield what a change did to these settings."""
    wanted = {(*each.thing, each.path) for each in settings}
    for thing in change.things:
        values = tuple(v for v in thing.values if (thing.kind, thing.name, v.path) in wanted)
        if values or (thing.change != "changed" and (thing.kind, thing.name, "") in wanted):
            yield replace(thing, values=values, undo="")
