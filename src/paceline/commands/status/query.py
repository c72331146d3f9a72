"""`status query resource`, `status wait`: questions that scripts ask, answered in one word.

A question that is answered "no" ends with status 2, one that cannot be asked with 1.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence

from paceline.cib.edit.option_messages import bad_value, quoted, quoted_sorted
from paceline.cib.edit.resources import (
    find_resource,
    inner_resources,
    is_promotable_clone,
    is_stonith,
)
from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.waiting import WAIT_MS_DEFAULT, wait_until_idle
from paceline.display.status.view import primitives
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.state import ResourceState
from paceline.model.values.durations import parse_duration_ms
from paceline.model.values.node_name import is_same_name

EXIT_NO = 2
KINDS = {"primitive": "primitive", "group": "group", "clone": "clone", "master": "clone"}
QUERIED_KINDS = ("bundle", "clone", "group", "primitive")
QUANTIFIERS: dict[str, Callable[[Iterable[bool]], bool]] = {
    "all": all,
    "any": any,
    "none": lambda answers: not any(answers),
}


class _Asked:
    """A resource as it is configured and as it is. Raises InvalidRequestError for unknown ones."""

    def __init__(self, ports: Ports, wanted: str) -> None:
        snapshot = ports.cib.read()
        self.name = base_name(wanted)
        self.root = parse_cib(snapshot.document)
        element = find_resource(self.root, base_name(wanted))
        view = view_of_snapshot(snapshot, ports.now_ms())
        found = tuple(_named(view.resources, wanted))
        if element is None or (":" in wanted and not found):
            raise refusal("id-unknown", f"Resource '{wanted}' does not exist")
        self.element: Element = element
        self.found = found
        """The resource, or its instances where it is in a clone or a bundle."""
        self.states: tuple[ResourceState, ...] = tuple(primitives(found))
        self.is_unique = _kind(element) in ("clone", "bundle") and any(
            one.is_unique for one in found
        )


def _named(resources: Iterable[ResourceState], name: str) -> Iterator[ResourceState]:
    """Yield the resource of that name, or all instances that go by it."""
    for one in resources:
        if name in (one.id, base_name(one.id)):
            yield one
        else:
            yield from _named(one.children, name)


def query(request: Request, ports: Ports) -> Outcome:
    """Answer one question: `status query resource RESOURCE QUESTION [...] [--quiet]`."""
    match request.arguments:
        case (wanted, "exists"):
            root = parse_cib(ports.cib.read().document)
            return _yes_or_no(request, find_resource(root, wanted) is not None)
        case (wanted, question, *rest) if question in _QUESTIONS:
            if question.startswith("get-") and request.has("quiet"):
                raise UsageError("Specified option '--quiet' is not supported in this command")
            return _QUESTIONS[question](request, _Asked(ports, wanted), rest)
        case _:
            raise UsageError


def _yes_or_no(request: Request, answer: bool, container: str | None = None) -> Outcome:
    status = 0 if answer else EXIT_NO
    if request.has("quiet"):
        return Outcome(status=status)
    if wants_json(request):
        return as_json({"answer": answer, "container": container}, status=status)
    return Outcome(text=f"{answer}\n{container}" if container else str(answer), status=status)


def _said(request: Request, answer: Sequence[str] | int, between: str = "\n") -> Outcome:
    if wants_json(request):
        return as_json({"answer": answer})
    return Outcome(text=str(answer) if isinstance(answer, int) else between.join(answer))


def _check_kind(asked: _Asked, *allowed: str) -> None:
    """Raise InvalidRequestError where the question makes no sense for this kind of resource."""
    kind = _kind(asked.element)
    if kind not in allowed:
        raise refusal(
            "kind-wrong",
            f"Resource '{asked.name}' has unexpected type '{kind}'. This command works only for "
            f"resources of type {quoted_sorted(allowed)}",
        )


def _no_more(rest: Sequence[str]) -> None:
    if rest:
        raise UsageError


def _is_stonith(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    _no_more(rest)
    return _yes_or_no(request, is_stonith(asked.element))


def _kind(element: Element) -> str:
    return KINDS.get(str(element.tag), str(element.tag))


def _is_type(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    if not rest or set(rest[1:]) - {"unique", "promotable"}:
        raise UsageError
    if rest[0] not in QUERIED_KINDS:
        raise InvalidRequestError(bad_value("resource type", rest[0], quoted(QUERIED_KINDS)))
    if rest[0] in ("primitive", "group"):
        for trait in rest[1:]:
            raise refusal("trait-wrong", f"type '{rest[0]}' cannot be {trait}")
    answer = _kind(asked.element) == rest[0]
    if "unique" in rest:
        answer = answer and asked.is_unique
    if "promotable" in rest:
        answer = answer and is_promotable_clone(asked.element)
    return _yes_or_no(request, answer)


def _get_type(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    _no_more(rest)
    words = [_kind(asked.element)]
    if asked.is_unique:
        words.append("unique")
    if is_promotable_clone(asked.element):
        words.append("promotable")
    return _said(request, words, " ")


def _states() -> dict[str, Callable[[ResourceState], bool]]:
    """Return the states that can be asked for, and how they show."""
    return {
        "active": lambda one: bool(one.active),
        "blocked": lambda one: one.is_blocked,
        "demoting": lambda one: one.pending_task == "Demoting",
        "disabled": lambda one: one.is_disabled,
        "enabled": lambda one: not one.is_disabled,
        "failed": lambda one: one.is_failed,
        "failure_ignored": lambda one: one.is_failure_ignored,
        "locked_to": lambda one: bool(one.locked_to),
        "maintenance": lambda one: one.is_in_maintenance,
        "managed": lambda one: one.is_managed,
        "migrating": lambda one: one.pending_task == "Migrating",
        "monitoring": lambda one: one.pending_task == "Monitoring",
        "orphaned": lambda one: one.is_removed,
        "pending": lambda one: bool(one.pending_task),
        "promoted": lambda one: one.role == "Promoted",
        "promoting": lambda one: one.pending_task == "Promoting",
        "started": lambda one: one.role in ("Started", "Promoted", "Unpromoted"),
        "starting": lambda one: one.pending_task == "Starting",
        "stopped": lambda one: not one.active,
        "stopping": lambda one: one.pending_task == "Stopping",
        "unmanaged": lambda one: not one.is_managed,
        "unpromoted": lambda one: one.role == "Unpromoted",
    }


def _is_state(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    """Answer `is-state R STATE [on-node N] [members all|any|none] [instances all|any|none]`.

    Unless it is said otherwise, it has to hold for all members of any instance. Source: pcs(8).
    """
    known = _states()
    if not rest:
        raise UsageError
    state, *words = rest
    state = state.lower()
    if state not in known:
        raise InvalidRequestError(bad_value("state", rest[0], quoted_sorted(known)))
    lock = words.pop(0) if state == "locked_to" and len(words) % 2 else ""
    limits = _read_limits(asked, words)
    node = limits.get("on-node", "")

    def holds(one: ResourceState) -> bool:
        is_there = not node or any(is_same_name(on.node, node) for on in one.active)
        return is_there and known[state](one) and (not lock or is_same_name(lock, one.locked_to))

    of_members = QUANTIFIERS[limits.get("members", "all")]
    of_instances = QUANTIFIERS[limits.get("instances", "any")]
    answers = (of_members(map(holds, primitives((one,)))) for one in _instances(asked))
    return _yes_or_no(request, of_instances(answers))


def _instances(asked: _Asked) -> Sequence[ResourceState]:
    """Return the instances; those of a bundle are what runs inside, where anything does."""
    if _kind(asked.element) == "clone":
        return [instance for one in asked.found for instance in one.children]
    if _kind(asked.element) == "bundle":
        inner = [one.get("id", "") for one in inner_resources(asked.element)]
        return list(_named(asked.found, inner[0])) if inner else asked.states
    return asked.found


def _read_limits(asked: _Asked, words: Sequence[str]) -> dict[str, str]:
    """Return the value after each keyword. Raises UsageError, InvalidRequestError."""
    if len(words) % 2:
        raise UsageError
    limits = dict(zip(words[::2], words[1::2], strict=True))
    for keyword, value in limits.items():
        if keyword in ("members", "instances") and value in QUANTIFIERS:
            _check_quantifier(asked, keyword)
        elif keyword != "on-node":
            raise UsageError
    return limits


def _check_quantifier(asked: _Asked, keyword: str) -> None:
    """Raise InvalidRequestError where a resource has no members, or no instances, to count."""
    if keyword == "members" and next(asked.element.iter("group"), None) is None:
        raise refusal(
            "quantifier-wrong",
            "'members' quantifier can be used only on group resources or group instances of cloned "
            "groups",
        )
    if keyword == "instances" and not (
        _kind(asked.element) in ("clone", "bundle")
        or _container(asked, ("clone", "master", "bundle")) is not None
    ):
        raise refusal(
            "quantifier-wrong",
            "'instances' quantifier can be used only on clone resources and their instances, or on "
            "bundle resources and their replicas",
        )


def _container(asked: _Asked, tags: tuple[str, ...]) -> Element | None:
    parent = asked.element.getparent()
    while parent is not None and parent.tag != "resources":
        if parent.tag in tags:
            return parent
        parent = parent.getparent()
    return None


def _is_in(
    *tags: str, kinds: tuple[str, ...] = ("primitive",)
) -> Callable[[Request, _Asked, Sequence[str]], Outcome]:
    def answer(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
        if len(rest) > 1:
            raise UsageError
        _check_kind(asked, *kinds)
        found = _container(asked, tags)
        is_it = found is not None and (not rest or found.get("id") == rest[0])
        return _yes_or_no(request, is_it, None if found is None else found.get("id"))

    return answer


def _get_members(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    _no_more(rest)
    _check_kind(asked, "bundle", "clone", "group")
    return _said(request, [one.get("id", "") for one in inner_resources(asked.element)])


def _get_nodes(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    _no_more(rest)
    return _said(request, sorted({str(on.node) for one in asked.states for on in one.active}))


def _get_index(request: Request, asked: _Asked, rest: Sequence[str]) -> Outcome:
    _no_more(rest)
    group = _container(asked, ("group",))
    if group is None:
        raise refusal("not-in-group", f"Resource '{asked.name}' is not in a group")
    names = [one.get("id") for one in inner_resources(group)]
    return _said(request, names.index(asked.name))


_QUESTIONS: dict[str, Callable[[Request, _Asked, Sequence[str]], Outcome]] = {
    "is-stonith": _is_stonith,
    "is-type": _is_type,
    "get-type": _get_type,
    "is-state": _is_state,
    "is-in-group": _is_in("group"),
    "is-in-clone": _is_in("clone", "master", kinds=("group", "primitive")),
    "is-in-bundle": _is_in("bundle"),
    "get-members": _get_members,
    "get-nodes": _get_nodes,
    "get-index-in-group": _get_index,
}


def wait(request: Request, ports: Ports) -> Outcome:
    """Wait until the cluster has nothing more to do: `status wait [SECONDS]`."""
    if len(request.arguments) > 1:
        raise UsageError
    limit_ms = WAIT_MS_DEFAULT
    if request.arguments:
        try:
            limit_ms = parse_duration_ms(request.arguments[0])
        except ValueError as error:
            message = f"'{request.arguments[0]}' is not a valid timeout value, use time interval "
            raise UsageError(f"{message}(e.g. 1, 2s, 3m, 4h, ...)") from error
    answer = wait_until_idle(request, ports, limit_ms, outlasts_fencing=True)
    if not answer.is_ok:
        request.findings.error("wait-failed", f"waiting timeout: {answer.message}")
    return Outcome()


COMMANDS = (
    Command(
        words="status query resource",
        handler=query,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="<resource id> exists|is-stonith|is-type|get-type|is-state|is-in-group|"
        "is-in-clone|is-in-bundle|get-members|get-nodes|get-index-in-group [...]",
        options=("quiet", JSON),
        help="Query a resource from a script. The exit status is 2 if the answer is no.",
        details="is-type takes primitive, group, clone or bundle, optionally followed by unique "
        "or promotable. is-state takes a state, optionally followed by 'on-node <node>', "
        "'members all|any|none' and 'instances all|any|none'.",
    ),
    Command(
        words="status wait",
        handler=wait,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        arguments="[<timeout>]",
        help="Wait until the cluster has settled and no actions are pending.",
    ),
)
