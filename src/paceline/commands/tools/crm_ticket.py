"""`crm_ticket`: the tickets of this site, shown, granted, revoked and put on standby."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from copy import deepcopy
from shlex import quote

from lxml import etree

from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.snapshots import with_live_status
from paceline.commands.tools.answers import Answer, run_act
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.documents import xml_text
from paceline.commands.tools.durability import check_durable
from paceline.commands.tools.editing import edit
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_USAGE
from paceline.commands.tools.options import (
    AS_XML,
    NO_EFFECT,
    Given,
    Option,
    ToolError,
    Usage,
    parse_options,
)
from paceline.commands.tools.sources import read_source
from paceline.display.dates import date_text
from paceline.display.xml_answers import element_of, with_children
from paceline.model.values.booleans import is_true, parse_flag
from paceline.model.values.numbers import clamped_int
from paceline.ports.cib_store import outcome_of

CRM_TICKET = Usage(
    "query, grant and revoke the tickets that allow a site to run resources",
    forms=(
        "-l | -L | -w | -q | -c  [-t TICKET]",
        "-g -f | -r -f | -s | -a | -C  -t TICKET",
        "-G NAME [-d VALUE] | (-S NAME -v VALUE)... | -D NAME...  -t TICKET",
    ),
    options={
        "Queries": (
            Option("info", "l", "", "list the tickets and whether they are granted"),
            Option("details", "L", "", "list the tickets with their attributes"),
            Option("raw", "w", "", "list the ticket ids"),
            Option("query-xml", "q", "", "print the state of the tickets as XML"),
            Option("constraints", "c", "", "print the constraints that depend on the tickets"),
            Option("get-attr", "G", "NAME", "print an attribute of a ticket"),
            Option("default", "d", "VALUE", "print this value if the attribute is not set"),
            Option("xml-file", "x", "FILE", "query this CIB file instead of the cluster"),
            AS_XML,
        ),
        "Changes": (
            Option("grant", "g", "", "grant the ticket to this site; needs --force"),
            Option("revoke", "r", "", "revoke the ticket from this site; needs --force"),
            Option("standby", "s", "",
                   "put the ticket in standby, which stops its resources cleanly before you "
                   "revoke it"),
            Option("activate", "a", "", "take the ticket out of standby"),
            Option("set-attr", "S", "NAME", "set an attribute to --attr-value"),
            Option("attr-value", "v", "VALUE", "the new value"),
            Option("delete-attr", "D", "NAME", "delete an attribute"),
            Option("cleanup", "C", "", "delete all state of the ticket"),
            Option("ticket", "t", "TICKET", "the ticket"),
            Option("force", "f", "",
                   "confirm a change that must be coordinated with the other sites"),
        ),
        NO_EFFECT: (
            Option("set-name", "n", "ID", "a ticket has no attribute sets"),
            Option("nvpair", "i", "ID", "a ticket's attributes have no ids"),
            Option("quiet", "Q", "", "the tool always prints only the result"),
        ),
    },
    examples=(
        ("-L", "List all tickets."),
        ("-s -t sales", "Prepare to move a ticket to another site."),
    ),
)  # fmt: skip
EXIT_NOT_PERMITTED = 4
NOT_THERE = "No such device or address"
QUERIES = ("raw", "query-xml", "constraints", "get-attr", "info", "details")
CHANGES = ("grant", "revoke", "standby", "activate", "set-attr", "delete-attr")


def crm_ticket(words: Sequence[str], ports: ToolPorts) -> Said:
    """Show tickets, or change one."""
    given = parse_options(words, CRM_TICKET.all_options)
    return run_act("crm_ticket", _answer, given, words, ports)


def _answer(given: Given, ports: ToolPorts) -> Answer:
    command = given.last_of(*QUERIES, *CHANGES, "cleanup")
    if not command:
        raise ToolError("Must supply a command", EXIT_USAGE)
    if command in QUERIES:
        return _query(command, given, _read(given, ports))
    if given.has("xml-file"):
        raise ToolError("--xml-file is read-only; to change a file, set CIB_file", EXIT_USAGE)
    return _change(None if command == "cleanup" else _wanted_values(given), given, ports)


def _read(given: Given, ports: ToolPorts) -> Element:
    """Return the CIB with its status, wherever it is."""
    return parse_cib(with_live_status(read_source(given, ports)))


def _wanted_values(given: Given) -> dict[str, str | None]:
    """Return the attributes to set; None deletes one.

    All that is asked for at once is one change: booth grants a ticket and notes its owner, term
    and expiry in one call. What is both deleted and set is set; of opposites the last counts.
    """
    names, texts = given.every.get("set-attr", ()), given.every.get("attr-value", ())
    if len(names) > len(texts):
        raise ToolError("Must supply attribute value with -v for -S", EXIT_USAGE)
    if len(texts) > len(names):
        raise ToolError("Must supply attribute name with -S for -v", EXIT_USAGE)
    plain = {
        "grant": ("granted", "true"), "revoke": ("granted", "false"),
        "standby": ("standby", "true"), "activate": ("standby", "false"),
    }  # fmt: skip
    values: dict[str, str | None] = dict.fromkeys(given.every.get("delete-attr", ()))
    values |= dict(plain[name] for name, _ in given.pairs if name in plain)
    values |= dict(zip(names, texts, strict=True))
    return values


def _change(values: dict[str, str | None] | None, given: Given, ports: ToolPorts) -> Answer:
    """Change the ticket where the cluster runs. Raises ToolError where --force is missing."""
    ticket = given.get("ticket")
    if not ticket:
        raise ToolError("Must supply ticket ID with -t", EXIT_USAGE)
    if not given.has("force"):
        _check_harmless(values, ticket, lambda: _read(given, ports))
    if not ports.cib.is_live:
        edit(ports, lambda root: _change_in_file(root, ticket, values, ports.now_ms()))
        return Answer()
    for name in ("granted", "standby"):
        if values and values.get(name) is not None:  # The daemon knows only "true" and "1".
            values[name] = "true" if is_true(values[name]) else "false"
    answer = ports.daemon.set_ticket(ticket, values, durable=True)
    outcome = outcome_of(answer)
    if outcome is None:
        raise ToolError(answer.message)
    check_durable(outcome, ports)
    return Answer("" if values is not None else f"Cleaned up {ticket}")


def _change_in_file(
    root: Element, ticket: str, values: Mapping[str, str | None] | None, now_ms: int
) -> str:
    status = root.find("status")
    if status is None:
        status = etree.SubElement(root, "status")
    tickets = status.find("tickets")
    state = next((each for each in status.iterfind("tickets/ticket_state")
                  if each.get("id") == ticket), None)  # fmt: skip
    if values is None:
        if state is not None and tickets is not None:
            tickets.remove(state)
        return ""
    if state is None and not any(value is not None for value in values.values()):
        return ""
    if tickets is None:
        tickets = etree.SubElement(status, "tickets")
    if state is None:
        state = etree.SubElement(tickets, "ticket_state", {"id": ticket})
    was_granted = parse_flag(state.get("granted"), False)
    for name, value in values.items():
        if value is None:
            state.attrib.pop(name, "")
        else:
            state.set(name, value)
    if parse_flag(values.get("granted"), False) and not was_granted:
        state.set("last-granted", str(now_ms // 1000))
    return ""


def _no_such(ticket: str) -> ToolError:
    return ToolError(f"No such ticket '{ticket}'", EXIT_NO_SUCH)


def _check_harmless(
    values: dict[str, str | None] | None, ticket: str, read: Callable[[], Element]
) -> None:
    """Raise ToolError for what may stop resources here, or start them at two sites."""
    if values is None or values.get("granted", "") is None:
        # Forgetting a ticket that is granted revokes it.
        state = next((each for each in _states(read()) if each.get("id") == ticket), None)
        if state is None and values is None:
            raise _no_such(ticket)
        granted = "false" if state is not None and _is_granted(state) else None
    else:
        granted = values.get("granted")
    if granted is None:
        return
    if parse_flag(granted, False):
        raise ToolError(
            f"This cluster cannot tell whether '{ticket}' is granted to another site too.\n"
            "To grant it to this site anyway, use --force.",
            EXIT_NOT_PERMITTED,
        )
    raise ToolError(
        f"Resources that depend on '{ticket}' follow their loss-policy when it is revoked; "
        f"see them with: crm_ticket --ticket {quote(ticket)} --constraints\n"
        "To revoke it anyway, use --force. With --standby they stop cleanly first.",
        EXIT_NOT_PERMITTED,
    )


def _query(command: str, given: Given, root: Element) -> Answer:
    ticket = given.get("ticket")
    if command == "constraints":
        return _constraints(root, ticket)
    if command == "query-xml":
        return _recorded(root, ticket)
    states = [each for each in _states(root) if ticket in ("", each.get("id"))]
    if command == "get-attr":
        return _attribute(states, given)
    if ticket and not states:
        raise _no_such(ticket)
    lines = (
        each.get("id", "") if command == "raw" else _line(each, has_details=command == "details")
        for each in states
    )
    return Answer("\n".join(lines), (_tickets(map(_described, states)),) if states else ())


def _tickets(children: Iterable[Element]) -> Element:
    return with_children(element_of("tickets"), children)


def _constraints(root: Element, ticket: str) -> Answer:
    every = root.iterfind("configuration/constraints/rsc_ticket")
    found = [each for each in every if ticket in ("", each.get("ticket"))]
    if not found:
        raise ToolError(f"Could not show ticket constraints: {NOT_THERE}", EXIT_NO_SUCH)
    tickets = _tickets(
        with_children(
            element_of("ticket", id=each.get("ticket", "")),
            [with_children(element_of("constraints"), [deepcopy(each)])],
        )
        for each in found
    )
    names = dict.fromkeys(each.get("rsc", "") for each in found if each.get("rsc"))
    resources = with_children(
        element_of("resources"), (element_of("resource", id=n) for n in names)
    )
    return Answer("\n".join(("Constraints XML:\n", *map(xml_text, found))), (tickets, resources))


def _recorded(root: Element, ticket: str) -> Answer:
    """Answer with the states as the status has them."""
    every = root.iterfind("status/tickets/ticket_state")
    found = [each for each in every if ticket in ("", each.get("id"))]
    if not found:
        raise ToolError(f"Could not query ticket XML: {NOT_THERE}", EXIT_NO_SUCH)
    text = xml_text(found[0] if ticket else _tickets(map(deepcopy, found)))
    tickets = _tickets(
        etree.Element("ticket", {str(k): str(v) for k, v in each.items()}) for each in found
    )
    return Answer(f"State XML:\n\n{text}", (tickets,))


def _states(root: Element) -> list[Element]:
    """Return the tickets, also those that only constraints name, sorted."""
    states = {each.get("id", ""): each for each in root.iterfind("status/tickets/ticket_state")}
    for each in root.iterfind("configuration/constraints/rsc_ticket"):
        name = each.get("ticket", "")
        states.setdefault(name, element_of("ticket_state", id=name))
    return [states[name] for name in sorted(states)]


def _attribute(states: Sequence[Element], given: Given) -> Answer:
    if not given.get("ticket"):
        raise ToolError("Must supply ticket ID with -t", EXIT_NO_SUCH)
    name = given.get("get-attr")
    value = states[0].get(name) if states else None
    if value is None and not given.has("default"):
        return Answer(status=EXIT_NO_SUCH)
    value = given.get("default") if value is None else value
    ticket = element_of("ticket", id=given.get("ticket"))
    ticket.append(element_of("attribute", name=name, value=value))
    return Answer(value, (_tickets([ticket]),), is_exact=True)


def _is_granted(state: Element) -> bool:
    return parse_flag(state.get("granted"), False)


def _last_granted(state: Element) -> str:
    seconds = state.get("last-granted", "")
    return date_text(clamped_int(seconds) * 1000) if seconds.isdecimal() else ""


def _described(state: Element) -> Element:
    element = element_of(
        "ticket",
        id=state.get("id", ""),
        status="granted" if _is_granted(state) else "revoked",
        standby="true" if parse_flag(state.get("standby"), False) else "false",
    )
    if _last_granted(state):
        element.set("last-granted", _last_granted(state))
    for name, value in state.items():
        if name not in element.attrib:
            element.set(name, value)
    return element


def _line(state: Element, *, has_details: bool) -> str:
    standby = "[standby]" if parse_flag(state.get("standby"), False) else " " * 9
    text = f"{state.get('id')}\t{'granted' if _is_granted(state) else 'revoked'} {standby}"
    when = f"last-granted='{_last_granted(state)}'" if _last_granted(state) else ""
    if not has_details:
        return f"{text} {when}" if when else text
    pairs = [
        f"{name!s}={value!s}" for name, value in state.items() if name not in ("id", "last-granted")
    ]
    if not pairs and not when:
        return text
    return f"{text} ({', '.join([*pairs, *([when] if when else [])])})"
