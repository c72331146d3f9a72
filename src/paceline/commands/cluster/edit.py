"""`cluster edit`: the configuration as XML in the user's own editor."""

from copy import deepcopy

from paceline.cib.diff.preserve import Brought, keep_comments
from paceline.cib.edit.temporary import hide_temporary
from paceline.cib.tree import Element, find_section, parse_cib, serialize
from paceline.cib.xml_text import XmlTextError, parse_text
from paceline.commands.cluster.cib import SCOPES
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, keep_records
from paceline.commands.request.waiting import check_wait, wait_if_asked
from paceline.model.errors import refusal
from paceline.model.rights import Right

WHOLE = "configuration"


def _read_scope(request: Request) -> str:
    """Return the part that is to be edited. Raises UsageError, InvalidRequestError."""
    scope = WHOLE
    for word in request.arguments:
        name, _equals, value = word.partition("=")
        if name != "scope" or request.has("config"):
            raise UsageError
        scope = value
    if scope not in SCOPES:
        raise refusal("scope-unknown", f"invalid CIB scope '{scope}'")
    return scope


def _find(root: Element, scope: str) -> Element | None:
    return root.find(WHOLE) if scope == WHOLE else find_section(root, scope)


def edit(request: Request, ports: Ports) -> Outcome:
    """Let the user edit, and push the result: `cluster edit [scope=SCOPE | --config]`."""
    scope = _read_scope(request)
    check_wait(request, ports)
    document = ports.cib.read().document
    whole = parse_cib(document)
    hide_temporary(whole)
    element = _find(whole, scope)
    if element is None:
        raise refusal("scope-empty", f"unable to get cib: there is no '{scope}'")
    element.tail = None
    before = serialize(element).decode()
    keep_comments(element, document)
    shown = serialize(element).decode()
    try:
        with request.waits.users_turn():
            after = ports.open_editor().edit(shown, ending=".xml")
        new = parse_text(after.encode())
    except OSError as problem:
        raise refusal("not-edited", f"Unable to edit: {problem}") from problem
    except XmlTextError as problem:
        raise refusal("xml-broken", f"unable to parse the edited cib: {problem}") from problem
    if after == shown:
        return Outcome(text="CIB not updated, no changes detected")
    if new.tag != element.tag:
        raise refusal(
            "scope-changed", f"the root element of the edited text must be <{element.tag}>"
        )

    def change(root: Element) -> str:
        old = _find(root, scope)
        if old is None or serialize(_alone(old)).decode() != before:
            raise refusal(
                "moved-meanwhile",
                "someone else changed the configuration while you were editing; edit it again",
            )
        running, parent = deepcopy(root), old.getparent()
        if parent is not None:
            parent.replace(old, new)
        keep_records(request, root, running)
        return "" if request.has("dry-run") else "CIB updated"

    text = edit_cib(request, ports, change, Brought(after.encode(), replaces=True))
    wait_if_asked(request, ports)
    return Outcome(text=text)


def _alone(element: Element) -> Element:
    element.tail = None
    return element


COMMANDS = (
    Command(
        words="cluster edit",
        handler=edit,
        needs=Needs.CIB,
        right=Right.WRITE,
        is_in_place=True,
        arguments="[scope=<scope> | --config]",
        options=("config", "wait", "force"),
        help="Edit the configuration in the editor set in $EDITOR.",
        details="An invalid configuration is refused. Changes that others make while you edit are "
        "not overwritten.",
    ),
)
