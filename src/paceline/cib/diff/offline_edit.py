"""An edit that was made on a stopped node, brought into the configuration that runs.

Programs make the same edit on every node, and on new nodes they begin with an empty configuration:
so what an edit adds may be there already.
"""

from paceline.cib.diff.compare import differences, things_of
from paceline.cib.diff.merge import has_changes, merge_changes
from paceline.cib.diff.preserve import keep_comments
from paceline.cib.edit.live_records import keep_live_records
from paceline.cib.tree import Element, get_configuration, parse_cib, remove, serialize
from paceline.model.errors import refusal


def with_edit(running: bytes, *, before: bytes, after: bytes) -> bytes | None:
    """Return the running configuration with the edit; None where it has it.

    Raises InvalidRequestError where a file is no CIB, or the same was changed otherwise meanwhile.
    """
    current, base, new = parse_cib(running), parse_cib(before), parse_cib(after)
    keep_live_records(new, base)  # The edit may have copied an old file into place.
    wanted, there = things_of(new), things_of(current)
    changed = [one.thing for one in differences(things_of(base), wanted)]
    if changed and all(there.get(thing) == wanted.get(thing) for thing in changed):
        return None
    merged, conflicts = merge_changes(current, base, new)
    if conflicts:
        shown = ", ".join(" ".join(thing).strip() for thing in sorted(conflicts))
        raise refusal(
            "changed-meanwhile",
            f"the same elements were changed in the cluster in the meantime: {shown}",
        )
    _join_doubles(get_configuration(merged))
    keep_live_records(merged, current)
    if not has_changes(current, merged):
        return None
    if new.get("validate-with") != base.get("validate-with"):
        merged.set("validate-with", new.get("validate-with", ""))
    keep_comments(merged, running)
    return serialize(merged)


def _join_doubles(parent: Element) -> None:
    """Make one of two sections of a kind, and of two neighbours with the same id."""
    first: dict[tuple[str, str], Element] = {}
    for child in parent.findall("*"):
        if child.get("id") or not child.attrib:
            kept = first.setdefault((str(child.tag), child.get("id", "")), child)
            if kept is not child:
                kept.attrib.update(dict(child.items()))
                kept.extend(child)
                remove(child)
    for child in first.values():
        _join_doubles(child)
