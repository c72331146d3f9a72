"""`resource create` and `stonith create`: a new resource from an agent."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from paceline.cib.agents.metadata import AgentMetadata
from paceline.cib.edit.operations import (
    OperationOptions,
    check_operation_ids,
    check_operations,
    complete,
    normalize,
)
from paceline.cib.edit.parameters import check_new_parameters, check_unique
from paceline.cib.edit.remote_nodes import GUEST_NAME, REMOTE_AGENT, check_address, check_guest
from paceline.cib.edit.resources import (
    create_primitive,
    find_resource,
    inner_resources,
    wrap_in_clone,
)
from paceline.cib.names import already_exists, check_new_id
from paceline.cib.nvsets import update_first_set
from paceline.cib.tree import Element, add_element, get_section, has_id, parse_cib
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.notices import (
    note_resource_meta,
    note_stonith_meta,
    note_unchecked_meta,
)
from paceline.commands.request.snapshots import options_of
from paceline.commands.request.waiting import check_wait, wait_if_asked
from paceline.commands.resource.agent_lookup import (
    fence_agent_name,
    metadata_or_unknown,
    name_from_words,
)
from paceline.commands.resource.agent_validation import validate_by_agent
from paceline.commands.resource.create_words import split_wrapper
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.values.agent_name import SERVICES
from paceline.model.values.booleans import is_true


@dataclass(slots=True, kw_only=True)
class _Wanted:
    """What the words ask for."""

    resource_id: str
    agent_text: str
    parameters: dict[str, str]
    meta: dict[str, str]
    operations: list[OperationOptions]
    wrapper: str = ""
    wrapper_id: str = ""
    wrapper_meta: dict[str, str] = field(default_factory=dict)
    neighbour: str = ""
    goes_after: bool = False
    has_default_operations: bool = True
    is_clone_disabled: bool = False
    is_meta_first: bool = False
    """Only `--disabled` made meta attributes: they stand where `disable` would put them."""


def create(request: Request, ports: Ports) -> Outcome:
    """Make a resource: `resource create ID AGENT [options] [op ...] [meta ...] [...]`."""
    wanted = _read_words(request)
    check_wait(request, ports)
    name = name_from_words(request, ports, wanted.agent_text)
    if name.standard == "stonith" and not request.is_classic:
        request.findings.error(
            "wrong-area",
            "This command does not accept stonith resource. Use "
            f"'{request.program} stonith create' command instead.",
        )
        request.findings.stop_if_errors()
    agent = metadata_or_unknown(request, ports, name)
    edit_cib(request, ports, lambda root: _create(request, ports, root, agent, wanted, "resource"))
    if ports.cib.is_live and not request.has("dry-run"):
        _warn_without_fence_device(request, ports, wanted.resource_id)
    wait_if_asked(request, ports, [wanted.resource_id])
    return Outcome()


def _warn_without_fence_device(request: Request, ports: Ports, resource_id: str) -> None:
    """A user who cannot see all of the configuration may not see the devices either."""
    read = ports.read_before_change()
    if read is None or read.is_partial or read.status is None or b'"stonith"' in read.document:
        return
    is_enabled = options_of(parse_cib(read.document), ports.now_ms()).fencing_enabled
    if is_enabled and not read.status.has_watchdog_fencing:
        request.findings.warn(
            "no-fence-device",
            f"'{resource_id}' will not start: fencing is enabled, but there is no fence device. "
            f"Create one with '{request.program} stonith create', or, for a test or if all "
            "services are stateless, "
            f"run '{request.program} property set stonith-enabled=false'",
        )


def create_stonith(request: Request, ports: Ports) -> Outcome:
    """Make a fence device: `stonith create ID AGENT [options] [op ...] [meta ...]`."""
    wanted = _read_words(request)
    check_wait(request, ports)
    agent = metadata_or_unknown(request, ports, fence_agent_name(request, wanted.agent_text))
    edit_cib(request, ports, lambda root: _create(request, ports, root, agent, wanted, "stonith"))
    wait_if_asked(request, ports, [wanted.resource_id])
    return Outcome()


def add_resource(request: Request, ports: Ports, root: Element, words: Sequence[str]) -> None:
    """Put a resource into the tree as `resource create WORDS` would, with the same checks."""
    asked = replace(request, words=("resource", "create"), arguments=tuple(words))
    wanted = _read_words(asked)
    name = name_from_words(asked, ports, wanted.agent_text)
    agent = metadata_or_unknown(asked, ports, name)
    _create(asked, ports, root, agent, wanted, "resource")


def _read_words(request: Request) -> _Wanted:
    """Tell the parts of the command apart. Raises UsageError."""
    if len(request.arguments) < 2:
        raise UsageError
    resource_id, agent_text = request.arguments[:2]
    area = request.words[0]
    words = request.arguments[2:]
    if area == "resource":
        own, wrapper, inner = split_wrapper(request, words)
    else:
        own, wrapper, inner = list(words), "", []
    first, sections = split_sections(own, ("op", "meta"))
    wanted = _Wanted(
        resource_id=resource_id,
        agent_text=agent_text,
        parameters=parse_pairs(first),
        meta=parse_pairs(sections.get("meta", ())),
        operations=parse_operations(sections["op"]) if "op" in sections else [],
        has_default_operations=not request.has("no-default-ops"),
    )
    _read_wrapper(request, wrapper, inner, wanted)
    if request.has("disabled"):
        wanted.is_clone_disabled = wanted.wrapper in ("clone", "promotable")
        if not wanted.is_clone_disabled:
            wanted.is_meta_first = not wanted.meta
            wanted.meta["target-role"] = "Stopped"
    return wanted


def parse_operations(words: list[str]) -> list[OperationOptions]:
    """Return the operations after `op`: names, each followed by its options. Raises UsageError."""
    operations: list[list[str]] = []
    for word in words:
        if "=" not in word:
            operations.append([word])
        elif operations:
            operations[-1].append(word)
        else:
            raise UsageError("When using 'op' you must specify an operation name after 'op'")
    if not operations or any(len(parts) < 2 for parts in operations):
        raise UsageError(
            "When using 'op' you must specify an operation name and at least one option"
        )
    return [parse_pairs((f"name={parts[0]}", *parts[1:])) for parts in operations]


def _read_wrapper(request: Request, kind: str, words: list[str], wanted: _Wanted) -> None:
    """Find what the resource goes into. Raises UsageError."""
    if not kind:
        return
    wanted.wrapper = "promotable" if kind == "master" else kind
    if wanted.wrapper == "group":
        wanted.wrapper_id, *place = words
        if place:
            wanted.goes_after = place[0] == "after"
            wanted.neighbour = place[1]
        return
    if wanted.wrapper == "bundle":
        if len(words) != 1:
            raise UsageError("you have to specify exactly one bundle")
        wanted.wrapper_id = words[0]
        return
    if words and "=" not in words[0]:
        wanted.wrapper_id = words.pop(0)
    pairs = parse_pairs(words)
    if wanted.wrapper == "promotable":
        if "promotable" in pairs:
            raise UsageError("you cannot specify both promotable option and promotable keyword")
        pairs["promotable"] = "true"
        if kind == "master" and not wanted.wrapper_id:
            wanted.wrapper_id = f"{wanted.resource_id}-master"
    wanted.wrapper_meta = pairs


def _create(
    request: Request, ports: Ports, root: Element, agent: AgentMetadata, wanted: _Wanted, what: str
) -> str:
    """Check everything, then put the resource into the tree."""
    findings = request.findings
    if refused := check_new_id(root, wanted.resource_id, f"{what} name"):
        raise InvalidRequestError(*refused)
    place = _find_place(request, root, wanted)
    operations = []
    for operation in wanted.operations:
        modern, notices = normalize(operation)
        operations.append(modern)
        findings.extend(notices)
    completed, notices = complete(operations, agent, only_monitor=not wanted.has_default_operations)
    findings.extend(notices)
    note_unchecked_meta(request, "clone", wanted.wrapper_meta)
    if what == "resource":
        note_resource_meta(
            request, wanted.meta, is_cloned=wanted.wrapper in ("clone", "promotable", "master")
        )
    else:
        note_stonith_meta(request, wanted.meta)
    findings.extend(tuple(_check_special(request, root, agent, wanted)))
    findings.extend(tuple(check_operations(operations, agent)))
    findings.extend(tuple(check_new_parameters(agent, wanted.parameters)))
    findings.extend(tuple(check_unique(root, agent, wanted.resource_id, wanted.parameters)))
    findings.stop_if_errors()
    if agent.exists:
        validate_by_agent(request, ports, agent.name, wanted.resource_id, wanted.parameters)
        findings.stop_if_errors()
    taken = check_operation_ids(root, operations)
    if taken:
        raise InvalidRequestError(*taken)
    if agent.name.standard == "stonith" and agent.is_unfencing:
        wanted.meta["provides"] = "unfencing"
    primitive = create_primitive(
        root,
        get_section(root, "resources"),
        wanted.resource_id,
        agent.name,
        parameters=wanted.parameters,
        meta=wanted.meta,
        is_meta_first=wanted.is_meta_first,
        operations=completed,
    )
    _put_into(root, primitive, place, wanted)
    return ""


def _find_place(request: Request, root: Element, wanted: _Wanted) -> Element | None:
    """Return the group or bundle that takes the resource; report what speaks against it."""
    findings = request.findings
    if wanted.wrapper in ("clone", "promotable") and wanted.wrapper_id:
        if wanted.wrapper_id == wanted.resource_id:
            findings.add(already_exists(wanted.wrapper_id))
        findings.extend(check_new_id(root, wanted.wrapper_id))
    if wanted.wrapper == "bundle":
        return _find_bundle(request, root, wanted)
    if wanted.wrapper != "group":
        return None
    group = find_resource(root, wanted.wrapper_id, ("group",))
    if group is None:
        if wanted.wrapper_id == wanted.resource_id:
            raise InvalidRequestError(already_exists(wanted.wrapper_id))
        if has_id(root, wanted.wrapper_id):
            findings.error("not-a-group", f"'{wanted.wrapper_id}' is not a group")
        else:
            findings.extend(check_new_id(root, wanted.wrapper_id, "group name"))
    if wanted.neighbour and (
        group is None
        or all(member.get("id") != wanted.neighbour for member in inner_resources(group))
    ):
        if has_id(root, wanted.neighbour):
            findings.error(
                "not-in-group",
                f"There is no resource '{wanted.neighbour}' in the group '{wanted.wrapper_id}', "
                "cannot add resources next to it",
            )
        else:
            findings.error("id-unknown", f"'{wanted.neighbour}' does not exist")
    return group


def _find_bundle(request: Request, root: Element, wanted: _Wanted) -> Element:
    bundle = find_resource(root, wanted.wrapper_id, ("bundle",))
    if bundle is None:
        message = f"bundle '{wanted.wrapper_id}' does not exist"
        if has_id(root, wanted.wrapper_id):
            message = f"'{wanted.wrapper_id}' is not a bundle"
        raise refusal("id-unknown", message)
    inner = inner_resources(bundle)
    if inner:
        message = (
            f"bundle '{wanted.wrapper_id}' already contains resource '{inner[0].get('id')}', a "
            "bundle may contain at most one resource"
        )
        raise refusal("bundle-full", message)
    network = bundle.find("network")
    reachable = network is not None and (
        network.get("control-port") or network.get("ip-range-start")
    )
    if not reachable:
        request.findings.error(
            "bundle-unreachable",
            f"Resource '{wanted.resource_id}' will not be accessible by the cluster inside bundle "
            f"'{wanted.wrapper_id}', at least one of bundle options 'control-port' or "
            "'ip-range-start' has to be specified",
            is_forceable=True,
        )
    return bundle


def _check_special(
    request: Request, root: Element, agent: AgentMetadata, wanted: _Wanted
) -> list[Report]:
    """Return warnings about commands that do only half of what is wanted."""
    reports = []
    if agent.name == REMOTE_AGENT:
        reports.append(_not_sufficient(request, "a remote connection", "add-remote"))
        reports += check_address(root, wanted.parameters.get("server", wanted.resource_id))
    if GUEST_NAME in wanted.meta:
        reports.append(_not_sufficient(request, "a guest node", "add-guest"))
        reports += check_guest(root, wanted.meta[GUEST_NAME], wanted.meta.get("remote-addr", ""))
    impossible = {
        "promotable": not agent.is_promotable,
        "globally-unique": agent.name.standard in SERVICES,
    }
    for option, is_impossible in impossible.items():
        if is_impossible and is_true(wanted.wrapper_meta.get(option)):
            reports.append(
                Report(
                    code="agent-not-cloned-so",
                    message=f"Clone option '{option}' is not compatible with '{agent.name}' "
                    "resource agent",
                    is_forceable=agent.exists and option == "promotable",
                )
            )
    return reports


def _not_sufficient(request: Request, what: str, command: str) -> Report:
    return Report(
        code="use-command",
        message=f"this command is not sufficient for creating {what}, use "
        f"'{request.program} cluster node {command}'",
        is_forceable=True,
    )


def _put_into(root: Element, primitive: Element, place: Element | None, wanted: _Wanted) -> None:
    """Move the new primitive to where it belongs."""
    match wanted.wrapper:
        case "clone" | "promotable":
            clone = wrap_in_clone(root, primitive, wanted.wrapper_id, wanted.wrapper_meta)
            if wanted.is_clone_disabled:
                disabled = {"target-role": "Stopped"}
                update_first_set(root, clone, "meta_attributes", disabled, position=0)
        case "bundle":
            if place is not None:
                place.append(primitive)
        case "group":
            if place is None:
                attributes = (("id", wanted.wrapper_id),)
                place = add_element(get_section(root, "resources"), "group", attributes)
            insert_into_group(place, primitive, wanted.neighbour, goes_after=wanted.goes_after)


def insert_into_group(
    group: Element, resource: Element, neighbour: str, *, goes_after: bool
) -> None:
    """Put a resource into a group: next to a member, or after the last one."""
    members = inner_resources(group)
    for member in members:
        if member.get("id") == neighbour:
            if goes_after:
                member.addnext(resource)
            else:
                member.addprevious(resource)
            return
    if members:
        members[-1].addnext(resource)
    else:
        group.insert(0, resource)


_DETAILS = (
    "Operations that you do not specify get the agent's defaults. 'clone' and 'promotable' "
    "also clone the new resource; 'group' and 'bundle' add it to a group or bundle."
)

COMMANDS = (
    Command(
        words="resource create",
        handler=create,
        needs=Needs.CIB, right=Right.WRITE,
        arguments="<resource id> [<standard>:[<provider>:]]<type> [<name>=<value>]... "
        "[op <operation> <name>=<value>...]... [meta <name>=<value>...] "
        "[clone [<clone id>] [<name>=<value>]... | promotable [<clone id>] [<name>=<value>]... | "
        "group <group id> [before|after <resource id>] | bundle <bundle id>]",
        options=(
            "disabled", "no-default-ops", "agent-validation", "force", "wait",
            "group=<group id>", "before=<resource id>", "after=<resource id>",
        ),
        keyword_options=("clone", "master"),
        help="Create a resource from an agent.",
        details=_DETAILS,
    ),
    Command(
        words="stonith create",
        handler=create_stonith,
        needs=Needs.CIB, right=Right.WRITE,
        arguments="<stonith id> <agent> [<name>=<value>]... "
        "[op <operation> <name>=<value>...]... [meta <name>=<value>...]",
        options=("disabled", "no-default-ops", "agent-validation", "force", "wait"),
        help="Create a fence (STONITH) device from a fence agent.",
    ),
)  # fmt: skip
