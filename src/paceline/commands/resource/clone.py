"""`resource clone`, `promotable`, `unclone`: instances on several nodes."""

from collections.abc import Mapping

from paceline.cib.edit.constraints import rename_in_constraints
from paceline.cib.edit.resources import (
    CLONE_TAGS,
    OLD_CLONE_META,
    agent_of,
    find_resource,
    inner_resources,
    is_stonith,
    outer_clone,
    parent_resource,
    primitives_of,
    wrap_in_clone,
)
from paceline.cib.edit.tags import forget_resource
from paceline.cib.names import check_id_form
from paceline.cib.tree import Element, get_section, has_id, remove
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.named_resources import refuse_first_errors, refuse_other_kind
from paceline.commands.request.notices import deprecate, note_unchecked_meta
from paceline.commands.request.waiting import check_wait, wait_if_asked
from paceline.commands.resource.agent_lookup import load_metadata, missing_metadata
from paceline.commands.resource.group import remove_group
from paceline.model.errors import refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.values.agent_name import SERVICES
from paceline.model.values.booleans import parse_flag
from paceline.ports.agents import AgentMetadataError


def clone(request: Request, ports: Ports) -> Outcome:
    """Clone a resource: `resource clone R|GROUP [CLONE-ID] [meta] NAME=VALUE...`."""
    return _clone(request, ports, is_promotable=False)


def promotable(request: Request, ports: Ports) -> Outcome:
    """Clone a resource whose instances can be promoted."""
    return _clone(request, ports, is_promotable=True)


def master(request: Request, ports: Ports) -> Outcome:
    """Do the same with the word, and the order of ids, of pcs 0.9: `master [CLONE-ID] R ...`."""
    return _clone(request, ports, is_promotable=True, is_old=True)


def _clone(request: Request, ports: Ports, *, is_promotable: bool, is_old: bool = False) -> Outcome:
    if not request.arguments:
        raise UsageError
    resource_id, *words = request.arguments
    clone_id = words.pop(0) if words and words[0] != "meta" and "=" not in words[0] else ""
    bare, sections = split_sections(words, ("meta",))
    words = [*bare, *sections.get("meta", ())]
    if is_old and clone_id:
        resource_id, clone_id = clone_id, resource_id
    elif is_old:
        clone_id = f"{resource_id}-master"
    is_twice = is_promotable and any(word.startswith("promotable=") for word in words)
    check_wait(request, ports)

    def change(root: Element) -> str:
        element = find_resource(root, resource_id, ("primitive", "group"))
        if element is None:
            raise refusal("id-unknown", f"unable to find group or resource: {resource_id}")
        _refuse_cloned(element)
        if bare and not is_old:
            deprecate(
                request,
                "meta-keyword-missing",
                "configuring meta attributes without specifying the 'meta' keyword is deprecated "
                "and will be removed in a future release",
            )
        if is_twice:
            raise UsageError("you cannot specify both promotable option and promotable keyword")
        pairs = given = parse_pairs(words)
        if is_old:
            pairs = {OLD_CLONE_META.get(name, name): value for name, value in pairs.items()}
        if is_promotable:
            pairs = {**pairs, "promotable": "true"}
        _check(request, root, element, clone_id)
        check_clone_options(request, ports, element, pairs)
        note_unchecked_meta(request, "clone", given)
        parent = parent_resource(element)
        made = wrap_in_clone(root, element, clone_id, pairs)
        rename_in_constraints(root, resource_id, made.get("id", ""))
        if parent is not None and not inner_resources(parent):
            remove_group(root, parent)
        return ""

    edit_cib(request, ports, change)
    wait_if_asked(request, ports, [resource_id])
    return Outcome()


def _refuse_cloned(element: Element) -> None:
    name = element.get("id", "")
    if element.tag == "group" and outer_clone(element) is not None:
        raise refusal("already-cloned", "cannot clone a group that has already been cloned")
    if outer_clone(element) is not None:
        raise refusal("already-cloned", f"{name} is already a clone resource")
    parent = parent_resource(element)
    if parent is not None and parent.tag == "bundle":
        raise refusal("in-bundle", "cannot clone bundle resource")


def _check(request: Request, root: Element, element: Element, clone_id: str) -> None:
    if clone_id:
        if check_id_form(clone_id, "id"):
            raise refusal("id-bad-character", f"invalid id '{clone_id}'")
        if has_id(root, clone_id):
            raise refusal("id-already-exists", f"id '{clone_id}' already exists")
    if is_stonith(element):
        refuse_other_kind(request, element)
        refuse_first_errors(
            request,
            [
                Report(
                    code="stonith-clone",
                    message=f"No need to clone stonith resource '{element.get('id')}', any node "
                    "can use a stonith resource (unless specifically banned) regardless of whether "
                    "the stonith resource is running on that node or not",
                    is_forceable=True,
                )
            ],
        )


def check_clone_options(
    request: Request, ports: Ports, element: Element, meta: Mapping[str, str]
) -> None:
    """Refuse what the agents in a clone cannot be; of ocf agents it is believed where forced."""
    refuse_first_errors(request, impossible_options(ports, element, meta))


def impossible_options(ports: Ports, element: Element, meta: Mapping[str, str]) -> list[Report]:
    """Return why `promotable` or `globally-unique` make no sense for what is in a clone.

    A service is there once on a node, so no clone of it can be globally unique.
    """
    wrong = [
        _not_with_agent("globally-unique", element, primitive)
        for primitive in primitives_of(element)
        if parse_flag(meta.get("globally-unique"), False)
        and agent_of(primitive).standard in SERVICES
    ]
    if not parse_flag(meta.get("promotable"), False):
        return wrong
    for primitive in primitives_of(element):
        name = agent_of(primitive)
        if name.standard != "ocf":
            can_promote = False
        else:
            try:
                can_promote = load_metadata(ports, name).is_promotable
            except AgentMetadataError as problem:
                wrong.append(missing_metadata(name, problem, is_forceable=True))
                continue
        if not can_promote:
            wrong.append(_not_with_agent("promotable", element, primitive))
    return wrong


def _not_with_agent(option: str, element: Element, primitive: Element) -> Report:
    name = agent_of(primitive)
    return Report(
        code="agent-not-promotable" if option == "promotable" else "agent-not-unique",
        message=f"Clone option '{option}' is not compatible with '{name}' resource "
        f"agent of resource '{primitive.get('id')}'"
        + (f" in group '{element.get('id')}'" if element.tag == "group" else ""),
        # The scheduler ignores globally-unique for a service, and the first release stored it.
        is_forceable=name.standard == "ocf" or option == "globally-unique",
    )


def unclone(request: Request, ports: Ports) -> Outcome:
    """Run one instance only again: `resource unclone CLONE|R`."""
    if len(request.arguments) != 1:
        raise UsageError
    wanted = request.arguments[0]
    check_wait(request, ports)

    def change(root: Element) -> str:
        element = find_resource(root, wanted, ("primitive", "group", *CLONE_TAGS))
        if element is None:
            raise refusal("id-unknown", f"could not find resource: {wanted}")
        outer = element if element.tag in CLONE_TAGS else outer_clone(element)
        if outer is None:
            raise refusal("not-a-clone", f"'{wanted}' is not a clone resource")
        _dissolve(root, outer, element)
        return ""

    edit_cib(request, ports, change)
    wait_if_asked(request, ports)
    return Outcome()


def _dissolve(root: Element, outer: Element, element: Element) -> None:
    """Put what is inside a clone beside the others; the clone goes, with what names it."""
    place = get_section(root, "resources")
    for inner in inner_resources(outer):
        if element.tag == "primitive" and inner.tag == "group" and len(inner_resources(inner)) > 1:
            place.append(element)
            return
        if element.tag == "primitive" and inner.tag == "group":  # Its last member takes it along.
            forget_resource(root, inner.get("id", ""))
            place.append(element)
        else:
            place.append(inner)
    forget_resource(root, outer.get("id", ""))
    remove(outer)


COMMANDS = (
    Command(
        words="resource clone",
        handler=clone,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<resource id | group id> [<clone id>] [meta <name>=<value>...]",
        options=("force", "wait"),
        help="Clone a resource or group, so that it runs on several nodes.",
    ),
    Command(
        words="resource promotable",
        handler=promotable,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<resource id | group id> [<clone id>] [meta <name>=<value>...]",
        options=("force", "wait"),
        help="Create a promotable clone: it runs on several nodes, and some instances are "
        "promoted (primary/replica).",
    ),
    Command(
        words="resource master",
        handler=master,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[<clone id>] <resource id | group id> [<name>=<value>]...",
        options=("force", "wait"),
        help="The pcs 0.9 name for 'resource promotable'.",
        is_hidden=True,
    ),
    Command(
        words="resource unclone",
        handler=unclone,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<clone id | resource id | group id>",
        options=("wait",),
        help="Turn a clone back into a resource that runs on one node.",
        aliases=(Alias(words="resource clone remove"),),
    ),
)
