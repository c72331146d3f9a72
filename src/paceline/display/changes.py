"""Changes of the configuration as text: who changed what, and how to undo it."""

from collections.abc import Iterator

from msgspec.structs import replace

from paceline.display.dates import length_text
from paceline.display.history import first_few, time_text
from paceline.model.config_change import ChangedThing, ChangedValue, ConfigChange, Intent
from paceline.model.health.problem import Remedy
from paceline.model.secrecy.secret_names import MASK
from paceline.model.text.plain_text import one_line

_MARKS = {"added": "+", "removed": "-", "changed": "~"}


def author_text(change: ConfigChange) -> str:
    """Return who made a change: `root (pcs on node1)`."""
    way = " on ".join(filter(None, (change.client, change.node)))
    return one_line((change.user or "an unknown user") + f" ({way})" * bool(way))


def intents_of(change: ConfigChange) -> list[Intent]:
    """Return what the user did to services."""
    return [*dict.fromkeys(each for thing in change.things for each in thing.intents)]


def unexplained(change: ConfigChange) -> ConfigChange:
    """Return the part of a change that its intents do not explain."""
    things = (
        replace(thing, values=tuple(each for each in thing.values if not each.is_explained))
        for thing in change.things
    )
    return replace(change, things=tuple(each for each in things if each.values or not each.intents))


def intent_lines(change: ConfigChange) -> list[str]:
    """Return a line for each intent, and for each change that they do not explain."""
    return [*(one_line(x.done) for x in intents_of(change)), *change_lines(unexplained(change))]


def intent_summary(change: ConfigChange) -> str:
    """Return the first few intents and other changes in one line."""
    others = map(_thing_text, unexplained(change).things)
    return first_few([*(one_line(each.done) for each in intents_of(change)), *others], "; ")


def preview_lines(change: ConfigChange) -> list[str]:
    """Return what a command would do to services. The web UI looks for the first words."""
    lines = [one_line(f"This would {each.planned}.") for each in intents_of(change)]
    if others := [f"  {each}" for each in change_lines(unexplained(change))]:
        lines += (f"This would {'also ' * bool(lines)}change:", *others)
    return lines


def change_lines(change: ConfigChange) -> Iterator[str]:
    """Yield a line for each changed value, and for each thing that was added or removed."""
    for thing in change.things:
        if thing.change == "changed":
            yield from (one_line(f"{_name(thing)} {_value_text(each)}") for each in thing.values)
        else:
            yield _thing_text(thing)


def change_details(change: ConfigChange) -> Iterator[str]:
    """Yield each thing, marked `+`, `-` or `~`, and below it the values that it gets."""
    for thing in change.things:
        yield one_line(f"{_MARKS[thing.change]} {_name(thing)}")
        for value in thing.values if thing.change != "removed" else ():
            text = f"{value.path}: {value.after}" if thing.change == "added" else _value_text(value)
            yield f"      {one_line(text)}"


def change_summary(change: ConfigChange) -> str:
    """Return the first few changes in one line."""
    return first_few(list(map(_thing_text, change.things)), "; ")


def change_sentence(change: ConfigChange, failed_ms: int = 0) -> str:
    """Return who changed what and when, and how long before a failure that was."""
    when = f"At {time_text(change.time_ms)}"
    if failed_ms:
        gap_ms = max(0, failed_ms - change.time_ms)
        gap = f"{gap_ms // 1000} s" if gap_ms < 120_000 else length_text(gap_ms)
        when += f", {gap if gap_ms >= 2000 else 'just'} before the failure"
    return f"{when}, {author_text(change)} changed the configuration: {change_summary(change)}."


def undo_remedies(change: ConfigChange) -> tuple[Remedy, ...]:
    """Return how to undo a change: thing by thing if possible, or else from its checkpoint."""
    if all(each.undo for each in change.things):
        return tuple(
            Remedy(text=f"Undo the change of {_name(each)}", command=each.undo)
            for each in change.things
        )
    if not change.checkpoint:
        return ()
    later = change.later_changes
    warning = (
        f"This also undoes {later} later change{'s' * (later > 1)}. Compare first: "
        f"pcs config checkpoint diff live {change.checkpoint}"
    )
    return (
        Remedy(
            text="Restore the configuration from before that change (run it on this node)",
            command=f"pcs config checkpoint restore {change.checkpoint}",
            warning=warning if later else "",
        ),
    )


def _name(thing: ChangedThing) -> str:
    return f"{thing.kind} {thing.name}".strip()


def _thing_text(thing: ChangedThing) -> str:
    if thing.change != "changed" and not (thing.kind.endswith(" defaults") and thing.values):
        return one_line(f"{_name(thing)} {thing.change}")
    return one_line(f"{_name(thing)} {first_few(list(map(_value_text, thing.values)), ', ')}")


def _value_text(value: ChangedValue) -> str:
    if value.before == value.after == MASK:
        return f"{value.path} changed (the values are secret)"
    before, after = (
        "(not set)" if each is None else each or '""' for each in (value.before, value.after)
    )
    return f"{value.path}: {before} -> {after}"
