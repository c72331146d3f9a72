"""`alert mail`, `alert webhook`, `alert test`: being told, without a program of one's own."""

from collections.abc import Iterator, Mapping, Sequence

from paceline.cib.features.builtin_alerts import MAIL, OPTIONS, URL, WEBHOOK, receivers_of
from paceline.cib.names import check_new_id
from paceline.cib.nvsets import update_first_set
from paceline.cib.parse.options import option_sets_of, own_value
from paceline.cib.tree import Element, add_element, get_section, serialize, unique_id
from paceline.commands.alert import all_alerts, check_ready, get_alert
from paceline.commands.request.arguments import parse_pairs
from paceline.commands.request.contract import (
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.model.errors import refusal
from paceline.model.health.alert_message import AlertMessage
from paceline.model.rights import Right
from paceline.model.secrecy.masking import Secrets
from paceline.model.values.durations import without_fraction


def mail(request: Request, ports: Ports) -> Outcome:
    """Add an alert that sends mail: `alert mail ADDRESS... [NAME=VALUE]...`."""
    addresses = [word for word in dict.fromkeys(request.arguments) if "=" not in word]
    if not addresses:
        raise UsageError
    options = parse_pairs([word for word in request.arguments if "=" in word])
    return _create(request, ports, MAIL, addresses, options)


def webhook(request: Request, ports: Ports) -> Outcome:
    """Add an alert that calls a URL: `alert webhook URL [NAME=VALUE]...`."""
    if not request.arguments or not request.arguments[0]:
        raise UsageError
    url, *words = request.arguments
    return _create(request, ports, WEBHOOK, (), {**parse_pairs(words), URL: url})


def _create(
    request: Request, ports: Ports, path: str, addresses: Sequence[str], pairs: Mapping[str, str]
) -> Outcome:
    def change(root: Element) -> str:
        name = pairs.get("id") or unique_id(root, request.words[-1])
        request.findings.extend(check_new_id(root, name, "alert-id"))
        request.findings.stop_if_errors()
        alert = add_element(get_section(root, "alerts"), "alert", (("id", name), ("path", path)))
        if options := {key: pairs[key] for key in sorted(pairs) if key != "id"}:
            if "quiet" in options:
                options["quiet"] = without_fraction(options["quiet"])
            update_first_set(root, alert, "instance_attributes", options)
        for address in addresses:
            own = (("id", unique_id(root, f"{name}-recipient")), ("value", address))
            add_element(alert, "recipient", own)
        check_ready(alert)
        return name

    name = edit_cib(request, ports, change)
    if ports.cib.is_live and not request.has("dry-run"):
        request.findings.inform("try-it", f"To test it, run on each node:  pcs alert test {name}")
    return Outcome()


def try_alerts(request: Request, ports: Ports) -> Outcome:
    """Send a test through the alerts named, or all, from this node."""
    root = read_cib(ports)
    alerts = [get_alert(request, root, name) for name in request.arguments] or all_alerts(root)
    if not alerts:
        raise refusal(
            "no-alerts", "no alerts are configured", advice="  to add one:  pcs alert mail ADDRESS"
        )
    for alert in alerts:
        name = alert.get("id")
        with request.waits.saying(f"{name}: waiting for the test message to be accepted."):
            for whom, problem in _try(ports, root, alert):
                if problem:
                    request.findings.error("not-sent", f"{name}: not sent to {whom}: {problem}")
                else:
                    request.progress(f"{name}: sent to {whom}")
    return Outcome()


def _try(ports: Ports, root: Element, alert: Element) -> Iterator[tuple[str, str]]:
    """Yield whom it tells, and what went wrong. The test is ended, or it would stay on call."""
    sender, node = ports.open_alerts(), ports.open_peers().local_name()
    cluster = own_value(option_sets_of(root), "cluster-name")
    alarm, end = (
        AlertMessage(
            key=f"paceline-{cluster}-test",
            cluster=cluster,
            node=node,
            is_over=is_over,
            title=f"[{cluster}] {title}",
            lines=(f"This is a test, sent by 'pcs alert test' on {node}.",),
            link="#history",
        )
        for is_over, title in ((False, "TEST: alerts are delivered here"), (True, "TEST: resolved"))
    )
    if alert.get("path") not in OPTIONS:
        for whom, problem in sender.try_program(serialize(root), alert.get("id", ""), node):
            yield Secrets().mask_all(whom.encode()).decode(), problem
    elif not receivers_of(alert):
        yield "anybody", "it has no recipient"
    for one in receivers_of(alert):
        whom = one.address if one.path == MAIL else "its URL"
        yield whom, sender.send(one, alarm) or sender.send(one, end)


_BOTH = "[quiet=<time>] [ca-file=<path>] [web-ui=<url>] [id=<alert id>]"
_WHEN = (
    "One message is sent when something fails, and another when it recovers. With quiet=, "
    "nothing is sent for a problem that is resolved within that time. Each message links to the "
    "web UI of the node that sends it, or to the address in web-ui=."
)

COMMANDS = (
    Command(
        words="alert mail",
        handler=mail,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<address>... [server=<host>[:<port>]] [from=<address>] "
        f"[user=<name> password=<password>] [tls=none|starttls|implicit] {_BOTH}",
        help="Send alerts by email.",
        details=f"{_WHEN} Without server=, mail is sent to port 25 on the node itself.",
    ),
    Command(
        words="alert webhook",
        handler=webhook,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<url> [format=json|text|slack|discord|teams|pagerduty|opsgenie] [key=<key>] "
        f"[proxy=<url>] {_BOTH}",
        help="Send alerts to a chat or on-call service.",
        details=f"{_WHEN} Without format=, the format is chosen from the URL's host name; the "
        "fallback is json.",
    ),
    Command(
        words="alert test",
        handler=try_alerts,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="[<alert id>]...",
        help="Send a test message from this node through the given alerts, or through all alerts.",
        details="Email and webhooks receive a test alert and its resolution. An alert program "
        "receives a node event saying that this node is a member.",
    ),
)
