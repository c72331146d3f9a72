"""What came from outside between two moments, as events that have no number yet."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from paceline.cib.diff.compare import Difference, Facts, Thing, differences
from paceline.cib.features.fence_tests import NOT_OVER, PROBLEM_ATTRIBUTE
from paceline.cib.tree import Element
from paceline.display.dates import length_text
from paceline.display.history import AFTER_UPGRADE, CHANGED, first_few
from paceline.history.intents.comparison import Comparison
from paceline.model.agents.exit_status import rc_text
from paceline.model.agents.symptoms import find_symptoms
from paceline.model.history import HistoryEvent
from paceline.model.identifiers import base_name
from paceline.model.secrecy.masking import Secrets
from paceline.model.stateless import STATELESS
from paceline.model.status import (
    ChangeOrigin,
    ClusterStatus,
    HistoryEntry,
    NodeKind,
    NodeStatus,
    OperationOutcome,
    Reach,
)
from paceline.model.values.numbers import clamped_int
from paceline.replica.log.entries import HistoryCleared

SWITCHES = frozenset({
    "standby", "maintenance", "maintenance-mode", "stonith-enabled", "no-quorum-policy", "score",
    "fencing-enabled", "meta target-role", "meta is-managed", "meta maintenance",
    f"meta {STATELESS}",
})  # fmt: skip
"""The only settings whose values an event has: any other may be a password."""
OWN_ATTRIBUTES = ("fail-count-", "last-failure-", "#", "shutdown")
"""Other events tell of these."""


def status_events(
    before: ClusterStatus, after: ClusterStatus, time_ms: int
) -> Iterator[HistoryEvent]:
    """Yield what happened to nodes, quorum and tickets between two statuses of agreed views."""
    known = {node.name: node for node in before.nodes}
    for node in after.nodes:
        old = known.get(node.name) or NodeStatus(name=node.name)
        for kind, text in _node_news(old, node, before, after):
            yield HistoryEvent(time_ms=time_ms, kind=kind, text=text, node=node.name)
    if before.is_quorate != after.is_quorate:
        word = "gained" if after.is_quorate else "lost"
        yield HistoryEvent(time_ms=time_ms, kind=f"quorum-{word}", text=f"quorum was {word}")
    for refusal in after.refusals:
        if refusal not in before.refusals:
            yield HistoryEvent(
                time_ms=time_ms,
                kind="interlock-refused",
                text=f"{refusal.describe()}. This is a bug in Paceline",
                node=refusal.node,
                resource=refusal.resource,
            )
    held, now_held = (
        {each.ticket for each in status.tickets if each.is_granted and not each.is_standby}
        for status in (before, after)
    )
    for ticket in sorted(held ^ now_held):
        word = "granted" if ticket in now_held else "revoked"
        yield HistoryEvent(
            time_ms=time_ms, kind=f"ticket-{word}", text=f"ticket {ticket} was {word}"
        )


def _node_news(
    old: NodeStatus, new: NodeStatus, before: ClusterStatus, after: ClusterStatus
) -> Iterator[tuple[str, str]]:
    name = new.name
    is_new_life = (old.boot_id, old.incarnation) != (new.boot_id, new.incarnation)
    if new.is_fenced and not old.is_fenced:
        records = [each for each in after.fencing if each.target == name]
        if records and records[-1].client.startswith("confirmed"):
            yield "node-confirmed", f"{name} is down, {records[-1].client}"
    elif new.is_lost and not old.is_lost:
        is_meant = any(
            (each.target, each.state) == (name, "pending") and each.action != "on"
            for each in before.fencing
        )
        yield "node-lost", f"{name} went down as it was fenced" if is_meant else f"{name} was lost"
    elif new.reach is Reach.LOST and old.reach is not Reach.LOST:
        yield "node-lost", f"the connection to {name} was lost"
    elif new.reach is Reach.HELD and old.reach is not Reach.HELD:
        yield "node-joined", f"{name} is connected"
    elif new.is_unresponsive and not old.is_unresponsive:
        yield "daemon-lost", f"the daemon on {name} is not responding"
    elif new.is_silent and not old.is_silent:
        yield "daemon-restarting", f"the daemon on {name} restarts for an upgrade"
    elif (
        new.is_online and not new.is_silent and (is_new_life or old.is_silent or not old.is_online)
    ):
        when = AFTER_UPGRADE if old.is_restarting else ""
        yield "node-joined", f"{name} joined{when}"
    elif old.is_online and not new.is_online:
        yield "node-left", f"{name} left"
    elif new.is_online or new.kind is not NodeKind.MEMBER:
        yield from _attribute_news(name, dict(old.attributes), dict(new.attributes))


def _attribute_news(node: str, old: Facts, new: Facts) -> Iterator[tuple[str, str]]:
    if old.get("shutdown", "0") == "0" != new.get("shutdown", "0"):
        yield "node-leaving", f"{node} was asked to stop"
    for name in sorted(old | new):
        if old.get(name) != new.get(name) and not name.startswith(OWN_ATTRIBUTES):
            value = Secrets().mask_value(name, new.get(name, ""))
            what = f"changed to {value}" if name in new else "was deleted"
            yield "attribute", f"{name} of {node} {what}"


def corosync_event(node: str, time_ms: int) -> HistoryEvent:
    """Return the event of this node's Corosync, which has ended while the daemon runs."""
    text = f"Corosync crashed or was stopped on {node}"
    return HistoryEvent(time_ms=time_ms, kind="corosync-lost", text=text, node=node)


def failure_event(node: str, row: HistoryEntry, time_ms: int) -> HistoryEvent:
    """Return the event of an operation that failed."""
    task = "" if row.task in ("monitor", "asyncmon") else f" to {row.task}"
    return HistoryEvent(
        time_ms=time_ms,
        kind="resource-failed",
        text=f"{row.resource} failed{task} on {node} ({problem_of(row)})",
        node=node,
        resource=row.resource,
    )


def problem_of(row: HistoryEntry) -> str:
    """Return what went wrong with an operation, in the agent's words if it has any."""
    shown = next((each.line for each in find_symptoms(row.evidence)), "")
    if row.outcome is OperationOutcome.TIMED_OUT:
        return f"timed out after {length_text(row.exec_ms)}" + f": {shown}" * bool(shown)
    is_done = row.outcome is OperationOutcome.DONE
    return shown or row.exit_reason or (rc_text(row.rc) if is_done else row.outcome.value)


def cleanup_event(entry: HistoryCleared, time_ms: int) -> HistoryEvent:
    """Return the event of a `resource cleanup` or `resource refresh`."""
    who = (entry.user or "an unknown user") + f" (on {entry.origin})" * bool(entry.origin)
    names = list(dict.fromkeys(map(base_name, entry.resources)))
    what = first_few(names, ", ") or "all resources"
    where = f" on {', '.join(entry.nodes)}" if entry.nodes else ""
    return HistoryEvent(
        time_ms=time_ms,
        kind="reconsidered",
        text=f"{who} ran a {'cleanup' if entry.only_failed else 'refresh'} of {what}{where}",
        user=entry.user,
    )


def change_event(
    origin: ChangeOrigin, found: Comparison, time_ms: int, *, is_taken_over: bool
) -> HistoryEvent:
    """Return the event of another configuration; one that `is_taken_over` may be many changes."""
    who = (
        f"{origin.user or 'an unknown user'} ({origin.client or 'unknown client'} on {origin.node})"
    )
    return HistoryEvent(
        time_ms=time_ms,
        kind="configured",
        text=f"the configuration was synchronized from the other nodes, last changed by {who}"
        if is_taken_over
        else f"{who} {CHANGED}",
        node=origin.node,
        user=origin.user,
        changes=_change_texts(found.before.things, found.after.things),
        intents=tuple(each.done for each in found.intents),
        other_changes=_change_texts(*found.unexplained()) if found.intents else (),
    )


def with_epochs(event: HistoryEvent, root: Element) -> HistoryEvent:
    """Number a change. `num_updates` says how many epochs ago its command made its last change."""
    texts = (root.get(name, "") for name in ("epoch", "num_updates"))
    epoch, ago = (clamped_int(each) if each.isdecimal() else 0 for each in texts)
    return replace(event, epoch=epoch, continues=epoch - ago if 0 < ago < epoch else 0)


def _change_texts(before: dict[Thing, Facts], after: dict[Thing, Facts]) -> tuple[str, ...]:
    return tuple(change_text(each, before, after) for each in differences(before, after))


def change_text(found: Difference, before: dict[Thing, Facts], after: dict[Thing, Facts]) -> str:
    """Return what happened to one configured thing, in a few words."""
    thing = " ".join(filter(None, found.thing))
    if found.mark != "~":
        return f"{thing} {'added' if found.mark == '+' else 'removed'}"
    old, new = before[found.thing], after[found.thing]
    changed = [name for name in sorted(old | new) if old.get(name) != new.get(name)]
    if found.thing.kind == "node" and (news := _fence_test_news(old, new, changed)):
        return f"fencing test of {found.thing.name} {news}"
    settings = (_setting_text(name, old, new) for name in changed)
    return f"{thing} {', '.join(settings)}"


def _fence_test_news(old: Facts, new: Facts, changed: Sequence[str]) -> str:
    """`stonith test` marks its node with an attribute and a standby that expires."""
    if not all(each == PROBLEM_ATTRIBUTE or each.startswith("standby if ") for each in changed):
        return ""
    if new.get(PROBLEM_ATTRIBUTE) == NOT_OVER:
        return "started"
    if old.get(PROBLEM_ATTRIBUTE) == NOT_OVER:
        return "failed" if new.get(PROBLEM_ATTRIBUTE) else "ended"
    return ""


def _setting_text(path: str, old: Facts, new: Facts) -> str:
    name, has_rule, _ = path.partition(" if ")
    if path not in new:
        return f"{name} unset"
    verb = " changed" if path in old else " set"
    return name + (f"={new[path]}" if name in SWITCHES else verb) + " by a rule" * bool(has_rule)
