"""`resource cleanup`, `resource refresh`: forget failures, or look at everything anew."""

import dataclasses
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from paceline.cib.edit.option_messages import quoted
from paceline.commands.peers.dry_run import what_follows
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.service_failures import clear_service_failures
from paceline.commands.request.waiting import wait_for_change, wait_limit_ms, wait_until_idle
from paceline.commands.status.status import read_view
from paceline.display.status.view import StatusView, primitives
from paceline.foresight.cleanups import without_failures
from paceline.model.corosync.votes import Votes
from paceline.model.errors import UnreachableError, refusal
from paceline.model.failures import Failures
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.snapshot import Snapshot
from paceline.model.state import ResourceState
from paceline.model.values.durations import parse_duration_ms

SETTLE_MS = 60_000
"""How long the new look at resources may take before the command says so and ends."""
"""How the id of a failure's row in the history ends."""
LIMITS = ("node", "operation", "interval")


def cleanup(request: Request, ports: Ports) -> Outcome:
    """Forget failures and fail counts."""
    return _clear(request, ports, only_failed=True)


def refresh(request: Request, ports: Ports) -> Outcome:
    """Forget all results, so that everything is probed again."""
    return _clear(request, ports, only_failed=False)


def _clear(request: Request, ports: Ports, *, only_failed: bool) -> Outcome:
    names, limits = _read_words(request)
    view = read_view(request, ports)
    resources = _resources(view, names, is_strict=request.has("strict"))
    node = limits.get("node", request.value("node") or "")
    if node:
        found = view.node(node)
        if found is None:
            words = f"Node '{node}' does not appear to exist in configuration"
            raise refusal("no-such-node", words)
        node = found.name
    interval = limits.get("interval")
    try:
        interval_ms = None if interval is None else parse_duration_ms(interval)
    except ValueError as problem:
        raise UsageError(f"'{interval}' is not a valid interval") from problem
    if request.has("dry-run"):
        places = [node] if node else [each.name for each in view.nodes]
        meant = Failures(
            resources=resources, task=limits.get("operation", ""), interval_ms=interval_ms
        )
        return _foresee(ports, meant, places, only_failed=only_failed)
    before = ports.cib.read()
    answer = ports.daemon.clear_history(
        resources,
        [node] if node else [],
        only_failed=only_failed,
        task=limits.get("operation", ""),
        interval_ms=interval_ms,
    )
    if not answer.is_ok:
        raise UnreachableError(answer.message)
    if "operation" not in limits:
        for warning in clear_service_failures(ports.daemon, ports.cib, view, resources, node):
            request.findings.warn("service-failure-kept", warning)
    _settle(request, dataclasses.replace(ports, read_before_change=lambda: before), resources)
    where = [node] if node else [each.name for each in view.nodes if each.is_online]
    what = resources or ("all resources",)
    lines = [f"Cleaned up {each} on {at}" for each in what for at in where]
    return Outcome(text="\n".join(lines))


def _foresee(ports: Ports, meant: Failures, places: Sequence[str], *, only_failed: bool) -> Outcome:
    """Say what would be forgotten, and what the cluster would then do."""
    what = quoted(meant.resources) if meant.resources else "all resources"

    def forget(before: Snapshot, _votes: Votes) -> Snapshot:
        nodes = tuple(
            without_failures(each, meant) if each.name in places else each
            for each in before.status.nodes
        )
        return replace(before, status=replace(before.status, nodes=nodes))

    failures = f"failures of '{meant.task}'" if meant.task else "failures"
    head = f"Would clear the {failures} of {what} on {quoted(places)}"
    if not only_failed:
        head = f"Would probe {what} again on {quoted(places)}, and act on the results."
    return Outcome(text="\n".join((head, *what_follows(ports, forget))))


def _read_words(request: Request) -> tuple[list[str], Mapping[str, str]]:
    names = [word for word in request.arguments if "=" not in word]
    limits = dict(word.split("=", 1) for word in request.arguments if "=" in word)
    alien = sorted(set(limits) - set(LIMITS))
    if alien:
        raise UsageError(f"invalid option '{alien[0]}', allowed options are: 'interval', "
                         "'node', 'operation'")  # fmt: skip
    if "interval" in limits and "operation" not in limits:
        raise UsageError("if option 'interval' is specified, option 'operation' must be too")
    return names, limits


def _resources(view: StatusView, names: list[str], *, is_strict: bool) -> tuple[str, ...]:
    """Return the primitives that the names stand for, all where none is named.

    As in pcs, a member of a group, clone or bundle stands for all of it, unless `is_strict`.
    """
    found: set[str] = set()
    for name in names:
        states = _find(view.resources, name)
        if not states:
            raise refusal("no-such-resource", f"Resource '{name}' not found")
        if not is_strict:
            states = tuple(top for top in view.resources if _find((top,), name))
        found.update(base_name(each.id) for each in primitives(states))
    return tuple(sorted(found))


def _find(resources: tuple[ResourceState, ...], name: str) -> tuple[ResourceState, ...]:
    for each in resources:
        if each.id == name or (each.kind == "primitive" and base_name(each.id) == name):
            return (each,)
        inner = _find(each.children, name)
        if inner:
            return inner
    return ()


def _settle(request: Request, ports: Ports, resources: Sequence[str]) -> None:
    """Wait until the cluster has looked; say so where it takes longer."""
    limit_ms = wait_limit_ms(request) if request.has("wait") else SETTLE_MS
    try:
        if resources:
            answer = wait_for_change(request, ports, limit_ms, resources)
        else:
            answer = wait_until_idle(request, ports, limit_ms)
    except UnreachableError:  # what was cleaned up may have kept this node from leaving
        request.findings.inform("left", "The cluster has stopped on this node in the meantime")
        return
    if not answer.is_ok:
        request.findings.warn("still-working", "the cluster has not settled yet; see 'pcs status'")


_ARGUMENTS = "[<resource id>...] [node=<node>] [operation=<operation> [interval=<interval>]]"

COMMANDS = (
    Command(
        words="resource cleanup",
        handler=cleanup,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments=_ARGUMENTS,
        options=("strict", "node", "wait", "force", "dry-run"),
        help="Clear the failed operations and fail counts of resources, and probe them again.",
        aliases=(Alias(words="resource failcount reset"),),
    ),
    Command(
        words="resource refresh",
        handler=refresh,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="[<resource id>] [node=<node>]",
        options=("strict", "node", "wait", "force", "dry-run"),
        help="Clear the whole operation history of resources, and probe them again to find out "
        "where they run.",
        aliases=(Alias(words="resource reprobe"),),
    ),
    Command(
        words="stonith cleanup",
        handler=cleanup,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments=_ARGUMENTS,
        options=("strict", "node", "wait", "force", "dry-run"),
        help="Clear the failed operations and fail counts of fence devices.",
    ),
    Command(
        words="stonith refresh",
        handler=refresh,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="[<stonith id>] [node=<node>]",
        options=("strict", "node", "wait", "force", "dry-run"),
        help="Clear the whole operation history of fence devices, and probe them again.",
    ),
)
