"""Phase: fail counts ban nodes; and what a failure leads to (`on-fail`).

A resource may not run where it has failed as often as its `migration-threshold`, until the count is
cleared: by hand, or `failure-timeout` after the last failure.

The scheduler counts nothing: whoever records results keeps `fail-count-RSC#OP_INTERVAL` and
`last-failure-RSC#OP_INTERVAL` as transient attributes of the node. Here they are read.
"""

import re
from collections.abc import Iterator

from paceline.cib.parse.attributes import duration_ms_or, number_or, score_or
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.configuration import Operation
from paceline.model.values.booleans import is_false
from paceline.model.values.scores import MINUS_INFINITY, add_scores, format_score
from paceline.scheduler.state.operation_meta import configured_meta
from paceline.scheduler.work import Kind, Node, OnFail, Resource, Work

_ATTRIBUTE = re.compile(r"(fail-count|last-failure)-(.+?)(?:#([a-z_-]+)_(\d+))?")

ON_FAIL_WORDS = {
    "ignore": OnFail.IGNORE,
    "nothing": OnFail.IGNORE,
    "demote": OnFail.DEMOTE,
    "restart": OnFail.RESTART,
    "block": OnFail.BLOCK,
    "stop": OnFail.STOP,
    "standby": OnFail.STANDBY,
    "fence": OnFail.FENCE,
    "restart-container": OnFail.RESTART_CONTAINER,
}
"""The values of `on-fail`."""
_NOT_FOR_STOPS = ("standby", "stop")
"""They would need the stop that just failed: the default holds instead."""


class FailCounts:
    """The fail counts of all nodes, looked up by node and resource."""

    def __init__(self, work: Work) -> None:
        """Read them from the nodes' attributes."""
        self._counts: dict[tuple[str, str], list[tuple[str, int, int]]] = {}
        self._last: dict[tuple[str, str], int] = {}
        self._numbered: dict[str, set[str]] = {}
        """Names with an instance's number, by the name without it."""
        self._forgiven: set[tuple[str, str]] = set()
        for node in work.nodes:
            for name in sorted(node.attributes):
                if name.startswith(("fail-count-", "last-failure-")):
                    self._add(node, name, node.attributes[name])
        self._failing = {name for name, _ in self._counts}
        self._mentioned = {name for _, name in (*self._counts, *self._last)} | set(self._numbered)
        self.nodes = [node for node in work.nodes if node.name in self._failing]
        """Those on which anything failed."""

    def _add(self, node: Node, name: str, value: str) -> None:
        found = _ATTRIBUTE.fullmatch(name)
        if not found:
            return
        key = (node.name, found[2])
        stem, _colon, number = found[2].rpartition(":")
        if number.isdecimal() and stem:
            self._numbered.setdefault(stem, set()).add(found[2])
        if found[1] == "fail-count":
            count = score_or(value, 0)
            self._counts.setdefault(key, []).append((found[3] or "", number_or(found[4], 0), count))
        else:
            self._last[key] = max(self._last.get(key, 0), number_or(value, 0))

    def forgive(self, rsc: Resource, node: Node) -> None:
        """Let a resource's failures on a node count no more: they were of other parameters."""
        self._forgiven.add((node.name, str(rsc.agent_id)))

    def is_forgiven(self, rsc: Resource, node: Node) -> bool:
        """Say whether the failures count no more."""
        return (node.name, str(rsc.agent_id)) in self._forgiven

    def is_any(self) -> bool:
        """Say whether anything failed anywhere."""
        return bool(self._counts)

    def mentions(self, rsc: Resource) -> bool:
        """Say whether any node may have a count, or the time of a failure, of the resource."""
        return rsc.agent_id in self._mentioned or rsc.id in self._mentioned

    def names(self, node: Node) -> Iterator[str]:
        """Give the resources that have a fail count on the node."""
        for where, name in sorted(self._counts):
            if where == node.name:
                yield name

    def raw(self, rsc: Resource, node: Node) -> int:
        """Return the count as recorded, expired or not, over all operations."""
        if node.name not in self._failing:
            return 0
        total = 0
        for name in self._names(rsc):
            for _task, _interval, count in self._counts.get((node.name, name), ()):
                total = add_scores(total, count)
        return total

    def last_failure_s(self, rsc: Resource, node: Node) -> int:
        """Return when the resource last failed there, in seconds, 0 where unknown."""
        return max((self._last.get((node.name, name), 0) for name in self._names(rsc)), default=0)

    def expires_ms(self, rsc: Resource, node: Node) -> int:
        """Return when `failure-timeout` has passed since the last failure, 0 for never.

        The time on record has lost its fraction: only a second later has it surely passed.
        """
        last_s = self.last_failure_s(rsc, node)
        if not last_s or not rsc.failure_timeout_ms:
            return 0
        return (last_s + 1) * 1000 + rsc.failure_timeout_ms

    def _names(self, rsc: Resource) -> list[str]:
        """Return the names under which it may have failed: for a clone's, those of any instance."""
        if not self.mentions(rsc):
            return []
        names = {str(rsc.agent_id), str(rsc.id)}
        if rsc.clone is not None and not rsc.clone.is_unique:
            names |= self._numbered.get(str(rsc.agent_id), set())
        return sorted(names)

    def operations(self, rsc: Resource, node: Node) -> list[tuple[str, int, int]]:
        """Return task, interval and count of each operation that has one."""
        return [
            each for name in self._names(rsc) for each in self._counts.get((node.name, name), ())
        ]


def effective_count(
    work: Work, counts: FailCounts, rsc: Resource, node: Node, *, with_fillers: bool = True
) -> int:
    """Return the fail count that counts now: 0 once all of it has expired.

    That of what fills a container counts for the container too, as they go together. Not so in a
    bundle: the connection may open from another node.
    """
    total = 0 if counts.is_forgiven(rsc, node) else counts.raw(rsc, node)
    if total and (expires_ms := find_expiry_ms(work, counts, rsc, node)):
        if work.moment.now_ms >= expires_ms:
            total = 0
        else:
            work.moment.note_change_at(expires_ms)
    if with_fillers and rsc.bundle is None:
        for filler in rsc.fillers:
            if filler.kind is Kind.PRIMITIVE:
                total = add_scores(
                    total, effective_count(work, counts, filler, node, with_fillers=False)
                )
    return total


def find_expiry_ms(work: Work, counts: FailCounts, rsc: Resource, node: Node) -> int:
    """Return when the fail count expires; 0 for never."""
    expires_ms = counts.expires_ms(rsc, node)
    return expires_ms if expires_ms and not _blocks_expiry(work, rsc, node) else 0


def _blocks_expiry(work: Work, rsc: Resource, node: Node) -> bool:
    """Say whether a failure that is on record has on-fail=block: that never expires by itself.

    The instances of an anonymous clone share one fail count, but only one has the node's history.
    """
    clone = rsc.clone
    sharing = clone.primitives() if clone is not None and not clone.is_unique else (rsc,)
    histories = (
        each.history.get(node.name, ()) for each in sharing if each.agent_id == rsc.agent_id
    )
    for entry in (entry for history in histories for entry in history):
        operation = find_operation(rsc, entry.task, entry.interval_ms)
        if operation is None or dict(operation.attributes).get("on-fail") != "block":
            continue
        if entry.rc != entry.target_rc and entry.rc not in (0, NOT_RUNNING, 8):
            return True
    return False


def find_operation(
    rsc: Resource, task: str, interval_ms: int, *, also_disabled: bool = False
) -> Operation | None:
    """Return the configured operation, None where the configuration does not name it."""
    for each in rsc.operations:
        if each.name == task and each.interval_ms == interval_ms:
            if not also_disabled and is_false(dict(each.attributes).get("enabled")):
                continue
            return each
    return None


def operation_meta(work: Work, rsc: Resource, operation: Operation | None, task: str,
                   interval_ms: int) -> dict[str, str]:  # fmt: skip
    """Return what the configuration says of an operation: attributes, meta sets, then defaults."""
    defaults = work.snapshot.configuration.operation_defaults
    return configured_meta(
        rsc.agent, operation, task, interval_ms, defaults=defaults, moment=work.moment
    )


def on_fail_of(work: Work, rsc: Resource, task: str, interval_ms: int) -> tuple[OnFail, bool]:
    """Return what a failure of that operation leads to, and whether the configuration said so."""
    operation = find_operation(rsc, task, interval_ms, also_disabled=True)
    meta = operation_meta(work, rsc, operation, task, interval_ms)
    word = meta.get("on-fail", "").lower()
    is_stop = task == "stop"
    if task == "demote" and not word:
        word = _promoted_monitor_word(work, rsc)
    if word == "demote" and not _may_demote(task, interval_ms, meta):
        word = ""
    if is_stop and (word in _NOT_FOR_STOPS or (word == "restart-container" and not rsc.container)):
        word = ""
    if word in ON_FAIL_WORDS:
        value = ON_FAIL_WORDS[word]
        if value is OnFail.FENCE and not work.options.fencing_enabled:
            value = OnFail.STOP
        if value is OnFail.RESTART_CONTAINER and rsc.container is None:
            value = OnFail.RESTART
        return value, True
    is_probe = task == "monitor" and interval_ms == 0
    if rsc.container is not None:
        return OnFail.RESTART_CONTAINER, False
    if rsc.is_remote_connection and not is_stop and not is_probe and task != "start":
        if not rsc.is_managed:
            return OnFail.STOP, False
        return OnFail.RESET_REMOTE, False
    if is_stop:
        if work.options.fencing_enabled:
            return OnFail.FENCE, False
        return OnFail.BLOCK, False
    return OnFail.RESTART, False


def _may_demote(task: str, interval_ms: int, meta: dict[str, str]) -> bool:
    """Say whether on-fail=demote makes sense: for promotions and promoted monitors."""
    if task == "promote":
        return True
    return (
        task == "monitor"
        and interval_ms > 0
        and meta.get("role", "").lower()
        in (
            "promoted",
            "master",
        )
    )


def _promoted_monitor_word(work: Work, rsc: Resource) -> str:
    """A demote without on-fail of its own does as the promoted role's monitor says, if demote."""
    for each in rsc.operations:
        attributes = dict(each.attributes)
        if (
            each.name == "monitor"
            and attributes.get("role", "").lower() in ("promoted", "master")
            and attributes.get("on-fail") not in (None, "demote")
            and each.interval_ms > 0
        ):
            return attributes["on-fail"]
    return ""


def ban_by_failures(work: Work, counts: FailCounts) -> None:
    """Ban each resource from nodes where it failed as often as its migration-threshold."""
    from paceline.scheduler.state.location_scores import add_location_score

    if not counts.is_any():
        return
    for rsc in work.primitives():
        if rsc.migration_threshold == 0 or not (rsc.fillers or counts.mentions(rsc)):
            continue
        for node in counts.nodes:
            if not counts.raw(rsc, node) and not rsc.fillers:
                continue
            if _are_ignored(work, counts, rsc, node):
                continue
            total = effective_count(work, counts, rsc, node)
            if total and any(task == "promote" for task, _, _ in counts.operations(rsc, node)):
                rsc.failed_promotions.add(node.name)
            if total and total >= rsc.migration_threshold:
                clone = rsc.clone
                is_anonymous = clone is not None and not clone.is_unique
                add_location_score(
                    work,
                    clone if clone is not None and is_anonymous else rsc,
                    node.name,
                    MINUS_INFINITY,
                    "failures",
                    f"fail-count={format_score(total)}",
                )


def _are_ignored(work: Work, counts: FailCounts, rsc: Resource, node: Node) -> bool:
    """Say whether all that failed was of operations whose failures are ignored."""
    found = counts.operations(rsc, node)
    return bool(found) and all(
        task and on_fail_of(work, rsc, task, interval_ms)[0] is OnFail.IGNORE
        for task, interval_ms, _ in found
    )


def reconnect_interval_ms(rsc: Resource) -> int:
    """Return a remote connection's reconnect_interval, 0 where it has none."""
    for each in rsc.parameter_sets:
        for name, value in each.pairs:
            if name == "reconnect_interval":
                return duration_ms_or(value, 0)
    return 0
