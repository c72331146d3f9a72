"""Ready alerts: an `<alert>` whose path is no program, and says that Paceline itself tells."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from urllib.parse import unquote, urlsplit

from paceline.cib.edit.option_messages import quoted
from paceline.cib.nvsets import set_values
from paceline.cib.tree import Element
from paceline.model.values.booleans import parse_flag
from paceline.model.values.durations import parse_duration_ms

MAIL, WEBHOOK = "paceline:mail", "paceline:webhook"
URL = "secret-url"
"""A webhook's address is its password: by this name a report masks it."""
OPTIONS: Mapping[str, tuple[str, ...]] = {
    MAIL: ("ca-file", "from", "password", "quiet", "server", "tls", "user", "web-ui"),
    WEBHOOK: ("ca-file", "format", "key", "proxy", "quiet", URL, "web-ui"),
}
CHOICES = {
    "format": ("discord", "json", "opsgenie", "pagerduty", "slack", "teams", "text"),
    "tls": ("implicit", "none", "starttls"),
}
FORMAT_OF_HOST = {
    "discord.com": "discord",
    "opsgenie.com": "opsgenie",
    "pagerduty.com": "pagerduty",
    "slack.com": "slack",
    "chat.googleapis.com": "slack",
    "logic.azure.com": "teams",
    "powerplatform.com": "teams",
    "ntfy.sh": "text",
}
JIRA_OPERATIONS = "api.atlassian.com/jsm/ops/integration/"
"""Opsgenie's successor, which takes the same calls; its host serves other products too."""
SMTP_PORT, SMTPS_PORT = 25, 465
_ADDRESS = re.compile(r"[\w.!#$%&'*+/=?^`{|}~-]+(@[\w.-]+)?", re.ASCII)
_WEB_UI = re.compile(r"https://([\w.-]+|\[[\da-fA-F:]+\])(:\d{1,5})?/?", re.ASCII)
_VISIBLE = re.compile("[!-~]*")


@dataclass(frozen=True, slots=True, kw_only=True)
class Receiver:
    """One mail address or URL of a ready alert, with the options that count for it."""

    id: str
    path: str
    address: str = field(repr=False)
    options: Mapping[str, str] = field(repr=False)

    @property
    def quiet_ms(self) -> int:
        """How long a trouble may last untold. Raises ValueError."""
        return parse_duration_ms(self.options.get("quiet", "0"))

    @property
    def format(self) -> str:
        """A webhook's form: as said, or as its host takes it."""
        parts = urlsplit(self.address)
        host = f".{parts.hostname}"
        if f"{host}{parts.path}".startswith(f".{JIRA_OPERATIONS}"):
            return self.options.get("format") or "opsgenie"
        known = (form for ending, form in FORMAT_OF_HOST.items() if host.endswith(f".{ending}"))
        return self.options.get("format") or next(known, "json")

    @property
    def url(self) -> str:
        """A webhook's address without its login."""
        login, at, _host = urlsplit(self.address).netloc.rpartition("@")
        return self.address.replace(f"{login}@", "", 1) if at else self.address

    @property
    def login(self) -> str:
        """The `USER:PASSWORD` in a webhook's address; "" where it has none."""
        parts = urlsplit(self.address)
        return "" if parts.username is None else unquote(f"{parts.username}:{parts.password or ''}")

    @property
    def server(self) -> tuple[str, int]:
        """The mail server's host and port. Raises ValueError."""
        parts = urlsplit(f"//{self.options.get('server', 'localhost')}")
        if not parts.hostname or parts.path or not _VISIBLE.fullmatch(parts.netloc):
            raise ValueError("no host")
        is_implicit = self.options.get("tls") == "implicit"
        return parts.hostname, parts.port or (SMTPS_PORT if is_implicit else SMTP_PORT)

    @property
    def tls(self) -> str:
        """How mail is encrypted: as said, or as the port and a login want it."""
        usual = "starttls" if "user" in self.options else "none"
        return self.options.get("tls") or ("implicit" if self.server[1] == SMTPS_PORT else usual)


def receivers_of(alert: Element) -> list[Receiver]:
    """Return whom a ready alert tells; nobody for an alert with a program."""
    path, shared = alert.get("path", ""), set_values(alert, "instance_attributes")
    if path not in OPTIONS:
        return []
    named = [(one, one.get("value", "")) for one in alert.iterfind("recipient")]
    return [
        Receiver(
            id=one.get("id", ""),
            path=path,
            address=address,
            options={**shared, **set_values(one, "instance_attributes")},
        )
        for one, address in ([(alert, shared[URL])] if URL in shared else []) + named
    ]


def read_receivers(root: Element) -> tuple[Receiver, ...]:
    """Return whom all ready alerts tell, except those that are disabled."""
    alerts = [each for each in root.iterfind("configuration/alerts/alert") if is_enabled(each)]
    recipients = (each for alert in alerts for each in alert.iterfind("recipient"))
    disabled = {each.get("id") for each in recipients if not is_enabled(each)}
    return tuple(
        each for alert in alerts for each in receivers_of(alert) if each.id not in disabled
    )


def is_enabled(element: Element) -> bool:
    """Say whether an alert or a recipient is in use: its meta attribute `enabled`."""
    return parse_flag(set_values(element, "meta_attributes").get("enabled"), True)


def find_fault(receiver: Receiver) -> str:
    """Return why nothing can be sent to it, without any secret; "" where all is well."""
    options, allowed = receiver.options, OPTIONS[receiver.path]
    for name, value in options.items():
        if name not in allowed:
            return f"invalid option '{name}', allowed options are: {quoted(allowed)}"
        if value not in CHOICES.get(name, (value,)):
            return f"'{value}' is not a valid {name} value, use {quoted(CHOICES[name])}"
    try:
        _ = receiver.quiet_ms
    except ValueError:
        return f"'{options['quiet']}' is not a valid quiet value, use a time such as 90s or 2min"
    if "web-ui" in options and not _WEB_UI.fullmatch(options["web-ui"]):
        return "web-ui must have the form https://HOST[:PORT]"
    return _mail_fault(receiver) if receiver.path == MAIL else _webhook_fault(receiver)


def _mail_fault(receiver: Receiver) -> str:
    options = receiver.options
    for address in (receiver.address, options.get("from", "root")):
        if not _ADDRESS.fullmatch(address):
            return f"'{address}' is not a valid email address"
    try:
        _ = receiver.server
    except ValueError:
        return f"'{options['server']}' is not a valid server value, use HOST or HOST:PORT"
    if ("user" in options) != ("password" in options):
        return "authentication requires both user= and password="
    if "user" in options and receiver.tls == "none":
        return "a password cannot be sent unencrypted: use tls=starttls or tls=implicit"
    return ""


def _webhook_fault(receiver: Receiver) -> str:
    options = receiver.options
    if not _is_url(receiver.address):
        return (
            "the URL must have the form http[s]://[USER:PASSWORD@]HOST[:PORT]/PATH, without spaces"
        )
    if receiver.login and options.get("key") and receiver.format != "pagerduty":
        return "use either credentials in the URL or key=, not both"
    if "proxy" in options and not _is_url(options["proxy"]):
        return "the proxy must have the form http://[USER:PASSWORD@]HOST:PORT"
    if not _VISIBLE.fullmatch(options.get("key", "")):
        return "the key contains a space or a non-ASCII character"
    if receiver.format in ("pagerduty", "opsgenie") and not options.get("key"):
        return f"{receiver.format} requires an integration key: add key=KEY"
    return ""


def _is_url(text: str) -> bool:
    try:
        parts = urlsplit(text)
        is_whole = parts.hostname and parts.port != 0
    except ValueError:
        return False
    return bool(is_whole and parts.scheme in ("http", "https") and _VISIBLE.fullmatch(text))
