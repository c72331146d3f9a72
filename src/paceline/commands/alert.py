"""`alert`: programs that are called when something happens."""

from collections.abc import Callable, Iterable, Mapping, Sequence

from paceline.cib.edit.option_messages import check_required
from paceline.cib.features.builtin_alerts import find_fault, receivers_of
from paceline.cib.names import check_id_form, check_id_free, check_new_id
from paceline.cib.nvsets import update_first_set
from paceline.cib.tree import (
    Element,
    add_element,
    find_section,
    get_section,
    has_id,
    remove,
    unique_id,
)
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
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.output_format import as_json, output_format
from paceline.display.configuration.commands import alert_commands
from paceline.display.configuration.resource_records import set_records
from paceline.display.configuration.resources import set_lines
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.json import Json

SETS = (("options", "instance_attributes"), ("meta", "meta_attributes"))

RECIPIENT = "alert recipient"
"""What messages call a recipient."""


def all_alerts(root: Element) -> list[Element]:
    """Return the alerts, in order."""
    section = find_section(root, "alerts")
    return [] if section is None else section.findall("alert")


def _report_unknown(request: Request, root: Element, kind: str, wanted: str) -> None:
    """Report that there is no such alert or recipient, or that the id is another thing's."""
    message = f"{kind} '{wanted}' does not exist"
    if has_id(root, wanted):
        message = f"'{wanted}' is not a {kind}"
    request.findings.error("id-unknown", message)


def get_alert(request: Request, root: Element, wanted: str) -> Element:
    """Return an alert. Raises InvalidRequestError where there is none of that id."""
    for alert in all_alerts(root):
        if alert.get("id") == wanted:
            return alert
    _report_unknown(request, root, "alert", wanted)
    request.findings.refuse_if_errors()
    raise UsageError


def _recipients(root: Element) -> list[Element]:
    return [one for alert in all_alerts(root) for one in alert.iterfind("recipient")]


def config(request: Request, ports: Ports) -> Outcome:
    """List alerts and their recipients."""
    if request.arguments:
        raise UsageError
    root = read_cib(ports)
    match output_format(request):
        case "json":
            return as_json({"alerts": records(root, ports.now_ms())})
        case "cmd":
            return Outcome(text=";\n".join(alert_commands(root)))
        case _:
            return Outcome(text="\n".join(listing(root)))


def records(root: Element, now_ms: int) -> list[Json]:
    """Return all alerts, for programs."""
    return [_record(one, now_ms) for one in all_alerts(root)]


def _record(alert: Element, now_ms: int) -> Json:
    recipients: list[Json] = [
        {
            "id": one.get("id"),
            "value": one.get("value"),
            "description": one.get("description"),
            "meta_attributes": set_records(one, "meta_attributes", now_ms),
            "instance_attributes": set_records(one, "instance_attributes", now_ms),
        }
        for one in alert.iterfind("recipient")
    ]
    return {
        "id": alert.get("id"),
        "path": alert.get("path"),
        "description": alert.get("description"),
        "recipients": recipients,
        "select": None,
        "meta_attributes": set_records(alert, "meta_attributes", now_ms),
        "instance_attributes": set_records(alert, "instance_attributes", now_ms),
    }


def listing(root: Element) -> list[str]:
    """Return the lines of all alerts."""
    return [line for alert in all_alerts(root) for line in _alert_lines(alert)]


def _alert_lines(alert: Element) -> list[str]:
    recipients = [
        f"    {line}"
        for one in alert.iterfind("recipient")
        for line in (
            f"Recipient: {one.get('id')}",
            *_description(one),
            f"  Value: {one.get('value')}",
            *_sets(one),
        )
    ]
    return [
        f"Alert: {alert.get('id')}",
        *_description(alert),
        f"  Path: {alert.get('path')}",
        *(["  Recipients:", *recipients] if recipients else ()),
        *_sets(alert),
    ]


def _description(element: Element) -> list[str]:
    text = element.get("description")
    return [f"  Description: {text}"] if text else []


def _sets(element: Element) -> list[str]:
    lines = set_lines(element, "instance_attributes", "Attributes")
    lines += set_lines(element, "meta_attributes", "Meta Attributes")
    return [f"  {line}" for line in lines]


def _read(words: Sequence[str]) -> tuple[dict[str, str], dict[str, dict[str, str]]]:
    """Return own attributes, and the pairs of both kinds of set. Raises UsageError."""
    first, sections = split_sections(words, ("options", "meta"))
    sets = {tag: parse_pairs(sections.get(keyword, ())) for keyword, tag in SETS}
    return parse_pairs(first), sets


def _given(own: Mapping[str, str]) -> list[str]:
    """Return the names that have a value."""
    return [name for name, value in own.items() if value]


def _refuse_unexpected(own: Mapping[str, str], allowed: Sequence[str]) -> None:
    """Raise UsageError for an attribute that neither alerts nor recipients have."""
    for name in own:
        if name not in allowed:
            raise UsageError(f"Unknown option '{name}'")


def _set_attributes(element: Element, own: Mapping[str, str], names: Sequence[str]) -> None:
    for name in names:
        if name in own:
            if own[name]:
                element.set(name, own[name])
            else:
                element.attrib.pop(name, "")


def _set_sets(root: Element, element: Element, sets: Mapping[str, Mapping[str, str]]) -> None:
    for tag, pairs in sets.items():
        if pairs:
            pairs = dict(sorted(pairs.items()))
            update_first_set(root, element, tag, pairs, position=0)
    check_ready(next(element.iterancestors("alert"), element))


def check_ready(alert: Element) -> None:
    """Raise InvalidRequestError for a mail or webhook alert that could send nothing."""
    for receiver in receivers_of(alert):
        if fault := find_fault(receiver):
            raise refusal("alert-invalid", fault)


def create(request: Request, ports: Ports) -> Outcome:
    """Add an alert: `alert create path=PATH [id=ID] [options ...] [meta ...]`."""
    if not request.arguments:
        raise UsageError
    own, sets = _read(request.arguments)
    _refuse_unexpected(own, ("id", "path", "description"))

    def change(root: Element) -> str:
        findings = request.findings
        findings.extend(check_required(_given(own), ("path",)))
        findings.stop_if_errors()
        if "id" in own:
            findings.extend(check_new_id(root, own["id"], "alert-id"))
        findings.stop_if_errors()
        wanted = own.get("id") or unique_id(root, "alert")
        pairs = (("id", wanted), ("path", own["path"]))
        alert = add_element(get_section(root, "alerts"), "alert", pairs)
        _set_attributes(alert, own, ("description",))
        _set_sets(root, alert, sets)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def update(request: Request, ports: Ports) -> Outcome:
    """Change an alert: `alert update ID [path=PATH] [options ...] [meta ...]`."""
    if not request.arguments:
        raise UsageError
    alert_id, *words = request.arguments
    own, sets = _read(words)
    _refuse_unexpected(own, ("path", "description"))

    def change(root: Element) -> str:
        alert = get_alert(request, root, alert_id)
        if own.get("path"):
            alert.set("path", own["path"])
        _set_attributes(alert, own, ("description",))
        _set_sets(root, alert, sets)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def delete(request: Request, ports: Ports) -> Outcome:
    """Remove alerts: `alert delete ID...`."""
    return _delete(request, ports, "alert", all_alerts)


def recipient_add(request: Request, ports: Ports) -> Outcome:
    """Add a recipient: `alert recipient add ALERT value=VALUE [id=ID] [...]`."""
    if len(request.arguments) < 2:
        raise UsageError
    alert_id, *words = request.arguments
    own, sets = _read(words)
    _refuse_unexpected(own, ("description", "id", "value"))

    def change(root: Element) -> str:
        findings = request.findings
        findings.extend(check_required(_given(own), ("value",)))
        findings.stop_if_errors()
        alert = get_alert(request, root, alert_id)
        if "id" in own:
            taken = check_id_free(root, own["id"])
            findings.extend(taken or check_id_form(own["id"], "recipient-id"))
            findings.stop_if_errors()
        _refuse_same_value(request, alert, own["value"], None)
        findings.stop_if_errors()
        wanted = own.get("id") or unique_id(root, f"{alert_id}-recipient")
        recipient = add_element(alert, "recipient", (("id", wanted), ("value", own["value"])))
        _set_attributes(recipient, own, ("description",))
        _set_sets(root, recipient, sets)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _refuse_same_value(
    request: Request, alert: Element, value: str, itself: Element | None
) -> None:
    for one in alert.iterfind("recipient"):
        if one is not itself and one.get("value") == value:
            request.findings.error(
                "recipient-exists",
                f"Recipient '{value}' in alert '{alert.get('id')}' already exists",
                is_forceable=True,
            )
            return


def _get_recipient(request: Request, root: Element, wanted: str) -> Element:
    for one in _recipients(root):
        if one.get("id") == wanted:
            return one
    _report_unknown(request, root, RECIPIENT, wanted)
    request.findings.refuse_if_errors()
    raise UsageError


def recipient_update(request: Request, ports: Ports) -> Outcome:
    """Change a recipient: `alert recipient update ID [value=VALUE] [...]`."""
    if not request.arguments:
        raise UsageError
    wanted, *words = request.arguments
    own, sets = _read(words)
    _refuse_unexpected(own, ("description", "value"))

    def change(root: Element) -> str:
        recipient = _get_recipient(request, root, wanted)
        alert = recipient.getparent()
        if own.get("value") == "":
            request.findings.error("value-empty", "Recipient value '' is not valid.")
            request.findings.stop_if_errors()
        if own.get("value"):
            if alert is not None:
                _refuse_same_value(request, alert, own["value"], recipient)
            request.findings.stop_if_errors()
            recipient.set("value", own["value"])
        _set_attributes(recipient, own, ("description",))
        _set_sets(root, recipient, sets)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def recipient_delete(request: Request, ports: Ports) -> Outcome:
    """Remove recipients: `alert recipient delete ID...`."""
    return _delete(request, ports, RECIPIENT, _recipients)


def _delete(
    request: Request,
    ports: Ports,
    kind: str,
    find_all: Callable[[Element], Iterable[Element]],
) -> Outcome:
    """Remove the elements named by id, all or none of them."""
    if not request.arguments:
        raise UsageError

    def change(root: Element) -> str:
        known = {one.get("id"): one for one in find_all(root)}
        for wanted in request.arguments:
            if wanted not in known:
                _report_unknown(request, root, kind, wanted)
        request.findings.stop_if_errors()
        for wanted in request.arguments:
            remove(known[wanted])
        return ""

    edit_cib(request, ports, change)
    return Outcome()


_REST = "[description=<text>] [options [<name>=<value>]...] [meta [<name>=<value>]...]"

COMMANDS = (
    Command(
        words="alert config",
        handler=config,
        needs=Needs.CIB,
        right=Right.READ,
        options=("output-format",),
        help="List alerts and their recipients.",
        aliases=(
            Alias(words="alert", takes_arguments=False),
            Alias(words="alert show", replaced_by="alert config"),
        ),
    ),
    Command(
        words="alert create",
        handler=create,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=f"path=<path> [id=<alert id>] {_REST}",
        help="Create an alert that runs a program for cluster events.",
    ),
    Command(
        words="alert update",
        handler=update,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=f"<alert id> [path=<path>] {_REST}",
        help="Change an alert.",
    ),
    Command(
        words="alert delete",
        handler=delete,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<alert id>...",
        help="Remove alerts.",
        aliases=(Alias(words="alert remove"),),
    ),
    Command(
        words="alert recipient add",
        handler=recipient_add,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=f"<alert id> value=<value> [id=<recipient id>] {_REST}",
        options=("force",),
        help="Add a recipient to an alert.",
    ),
    Command(
        words="alert recipient update",
        handler=recipient_update,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=f"<recipient id> [value=<value>] {_REST}",
        options=("force",),
        help="Change a recipient.",
    ),
    Command(
        words="alert recipient delete",
        handler=recipient_delete,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<recipient id>...",
        help="Remove recipients.",
        aliases=(Alias(words="alert recipient remove"),),
    ),
)
