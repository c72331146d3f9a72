"""What may be asked of the daemon on `daemon.sock`: one JSON line in, one JSON line out.

Every request is an object whose `do` says what. Every answer is an object with `ok`; where it is
false, `code` is a stable word and `message` a sentence. Fields that are not given have the value
shown. Names of nodes are plain strings, times are milliseconds. Several requests may follow one
another on a connection; each is answered before the next is read.

    {"do": "state", "parts": ["configuration", "status"]}
      -> {"ok": true, "configuration": "<cib ...>", "version": "...", "status": {ClusterStatus}}

`configuration` is the `<cib>` document without status, `status` is `model.status.ClusterStatus` as
JSON (fields by their names; defaults may be left out). Only the named parts come; `version` always.
With `configuration` comes `"is_pending": true` if it has a change that is not yet durable.
With `"with_history": false` the nodes' operation history and activation records, which are most of
a status, may be left out.

With `"conditions_of": "RESOURCE"`, root and hacluster also get `conditions` for its agent:
`is_managed` and `barred` (`daemon.managed`); `has_majority`, `is_settled`, `is_vote_needed` and
`era` (`replica.driven`).

    {"do": "configure", "configuration": "<cib ...>", "based_on": "VERSION", "user": "",
     "client": "cibadmin", "force": false, "request_id": "", "repeated": false, "durable": false}
      -> {"ok": true, "outcome": "acknowledged", "code": "", "detail": "", "version": "..."}

`outcome` is acknowledged, not-yet-safe (then `waits_for` says for what; `ok` is true), refused,
failed or unknown. A refused one has `code`, such as version-moved, no-quorum or invalid.
With `durable`, and always for a remote node, the answer waits up to 30 s for the change to become
safe. Then `ok` is true for not-yet-safe only if waiting cannot help (`code` is on-survivors-only).
`user` counts only from root and hacluster, in every request; others read and change things under
their own name. Where access control lists are on (`enable-acl`), users but root and hacluster read
and change what these allow. The same `request_id` asked again gets the same answer; who asks again
says `repeated`, so that it is not refused by members who cannot know of the first time. All
requests below answer in this form too.

    {"do": "try-configure", ...as configure: only the permissions are checked}
    {"do": "set-attributes", "node": "NAME", "values": {"pingd": "1", "old": null}, "delay_ms": 0}
    {"do": "store-attributes", "values": {"master-db": "1", "old": null}}
    {"do": "clear-history", "resources": [], "nodes": [], "only_failed": true, "task": "",
     "interval_ms": null}
    {"do": "declare-failed", "resource": "IP", "node": "NAME"}
    {"do": "set-ticket", "ticket": "T", "values": {"granted": "true"}, "remove": false,
     "durable": false}
    {"do": "fence", "node": "NAME", "task": "reboot", "client": "", "delay_ms": 0}
    {"do": "confirm-off", "node": "NAME", "user": ""}
    {"do": "forget-fencing", "node": ""}
    {"do": "forget-node", "node": "NAME"}
    {"do": "release", "resource": "IP", "node": "NAME", "user": ""}
    {"do": "shutdown"}

An empty `node` of set-attributes is this node. Values `++` and `+=N` add to the number that is
there. What a change means is decided `delay_ms` after the last one. With `"private": true`
new attributes are private: they cause no plan, and only a `state` request with
`"with_private": true` shows them.

store-attributes is one durable `configure` that changes permanent attributes of this node. After
version-moved, the client asks again.

    {"do": "wait", "until": "idle", "timeout_ms": 60000}
      -> {"ok": true, "is_reached": true, "waited_ms": 120}; both are false where it took too long

`until` is idle (a view is established, no plan runs or is wanted, nothing is in flight), quorate
(the view is quorate) or settled (both).

    {"do": "watch", "seen": "", "timeout_ms": 1000}  -> {"ok": true, "mark": "..."}

The mark is another one whenever the state may have changed. The answer comes as soon as it is not
`seen`, or when the time is over.

    {"do": "identify"}  -> {"ok": true, "node": "NAME", "pid": 4711, "stamp": "9f3a1c22"}

That is the asking process, as the owner of a temporary change.

    {"do": "hear", "address": "192.0.2.10"}  -> {"ok": true, "hearing": {Hearing}}

The daemon probes the network of that virtual IP, which can take seconds. `hearing` is
`model.service.observation.Hearing`, or null if that network cannot be asked.

    {"do": "internals"}          -> {"ok": true, "internals": {"name": "value", ...}}
    {"do": "subscribe", "level": "notice"}
      -> {"ok": true}, then a line per note:
         {"note": {"time_ms", "level", "code", "message", "facts": {}, "position"}}
         and {"lost": N} where the reader was too slow for N notes.
"""

from collections.abc import Iterator, Mapping
from enum import StrEnum

import msgspec
from msgspec import Struct

from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.text.plain_text import is_plain_text, one_line

CONFIGURATION_BYTES_MAX = 32 * 1024 * 1024
"""The largest configuration that is taken: 5000 resources need about 10 MB."""
WAIT_MS_MAX = 3_600_000
"""The longest wait on one request: `pcs resource create --wait=3600`."""
VALUES_MAX = 1000
"""Attributes set by one request."""
INCREMENT_LENGTH_MAX = 1000
"""Every replica converts the N of `+=N`, and Python refuses more than 4300 digits."""


class Part(StrEnum):
    """A part of the state."""

    CONFIGURATION = "configuration"
    STATUS = "status"


class Goal(StrEnum):
    """What a client may wait for."""

    IDLE = "idle"
    QUORATE = "quorate"
    SETTLED = "settled"


class AskState(Struct, frozen=True, kw_only=True, tag_field="do", tag="state"):
    """Read the state."""

    parts: tuple[Part, ...] = (Part.CONFIGURATION, Part.STATUS)
    user: str = ""
    with_private: bool = False
    with_history: bool = True
    conditions_of: str = ""


class AskConfigure(Struct, frozen=True, kw_only=True, tag_field="do", tag="configure"):
    """Replace the configuration, if it is still `based_on`."""

    configuration: str
    based_on: str
    user: str = ""
    client: str = ""
    force: bool = False
    request_id: str = ""
    repeated: bool = False
    durable: bool = False
    continues: int = 0
    """The epoch that the same command made with its previous change; 0 for its first."""


class AskTryConfigure(AskConfigure, frozen=True, kw_only=True, tag_field="do", tag="try-configure"):
    """Only ask whether the user may make this change."""


class AskSetAttributes(Struct, frozen=True, kw_only=True, tag_field="do", tag="set-attributes"):
    """Set transient attributes of a node; null deletes."""

    values: dict[str, str | None]
    node: str = ""
    user: str = ""
    request_id: str = ""
    delay_ms: int = 0
    private: bool = False


class AskStoreAttributes(Struct, frozen=True, kw_only=True, tag_field="do", tag="store-attributes"):
    """Set permanent attributes of this node; null deletes."""

    values: dict[str, str | None]
    user: str = ""


class AskClearHistory(Struct, frozen=True, kw_only=True, tag_field="do", tag="clear-history"):
    """Forget failures, or all results."""

    resources: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()
    only_failed: bool = True
    task: str = ""
    interval_ms: int | None = None
    user: str = ""
    request_id: str = ""


class AskDeclareFailed(Struct, frozen=True, kw_only=True, tag_field="do", tag="declare-failed"):
    """Count a resource as failed on a node."""

    resource: str
    node: str
    user: str = ""
    request_id: str = ""


class AskSetTicket(Struct, frozen=True, kw_only=True, tag_field="do", tag="set-ticket"):
    """Change or remove a ticket."""

    ticket: str
    values: dict[str, str | None] = {}
    remove: bool = False
    durable: bool = False
    user: str = ""
    request_id: str = ""


class AskFence(Struct, frozen=True, kw_only=True, tag_field="do", tag="fence"):
    """Fence a node by hand."""

    node: str
    task: str = "reboot"
    client: str = ""
    delay_ms: int = 0
    user: str = ""
    request_id: str = ""


class AskConfirmOff(Struct, frozen=True, kw_only=True, tag_field="do", tag="confirm-off"):
    """A person says that the node is off."""

    node: str
    user: str = ""
    request_id: str = ""


class AskForgetFencing(Struct, frozen=True, kw_only=True, tag_field="do", tag="forget-fencing"):
    """Drop the record of fencing that ended, of one node or (an empty name) of all."""

    node: str = ""
    user: str = ""
    request_id: str = ""


class AskForgetNode(Struct, frozen=True, kw_only=True, tag_field="do", tag="forget-node"):
    """Drop what is known of a removed node; `is_off` vouches that nothing runs there.

    With `is_trial` only the permission is looked at: it is asked for before the node is removed.
    """

    node: str
    is_off: bool = False
    is_trial: bool = False
    user: str = ""
    request_id: str = ""


class AskRelease(Struct, frozen=True, kw_only=True, tag_field="do", tag="release"):
    """An administrator confirms that a resource is not active on a node."""

    resource: str
    node: str
    user: str = ""
    request_id: str = ""


class AskShutdown(Struct, frozen=True, kw_only=True, tag_field="do", tag="shutdown"):
    """Leave cleanly."""

    user: str = ""
    request_id: str = ""


class AskWait(Struct, frozen=True, kw_only=True, tag_field="do", tag="wait"):
    """Wait for a goal, at most `timeout_ms`. `waited_ms` is how long it was waited before."""

    until: Goal = Goal.IDLE
    timeout_ms: int = 60_000
    waited_ms: int = 0
    user: str = ""


class AskWatch(Struct, frozen=True, kw_only=True, tag_field="do", tag="watch"):
    """Wait until the state's mark is another than `seen`, at most `timeout_ms`."""

    seen: str = ""
    timeout_ms: int = 1000
    user: str = ""


class AskIdentify(Struct, frozen=True, kw_only=True, tag_field="do", tag="identify"):
    """Ask how the daemon knows the asking process (`model.temporary_change.Owner`)."""

    user: str = ""


class AskHear(Struct, frozen=True, kw_only=True, tag_field="do", tag="hear"):
    """Probe who answers this node in the network of a virtual IP."""

    address: str
    user: str = ""


class AskInternals(Struct, frozen=True, kw_only=True, tag_field="do", tag="internals"):
    """Read figures for people."""

    user: str = ""


class AskSubscribe(Struct, frozen=True, kw_only=True, tag_field="do", tag="subscribe"):
    """Follow the notes from `level` up."""

    level: str = "notice"
    user: str = ""


AskChange = (
    AskConfigure
    | AskTryConfigure
    | AskSetAttributes
    | AskClearHistory
    | AskDeclareFailed
    | AskSetTicket
    | AskFence
    | AskConfirmOff
    | AskForgetFencing
    | AskForgetNode
    | AskRelease
    | AskShutdown
)
_AskOther = AskStoreAttributes | AskWait | AskWatch | AskIdentify | AskInternals | AskSubscribe
Ask = AskState | AskChange | AskHear | _AskOther
_WithValues = AskSetAttributes | AskStoreAttributes | AskSetTicket

_DECODER: msgspec.json.Decoder[Ask] = msgspec.json.Decoder(Ask)


def parse_request(line: bytes) -> Ask:
    """Return the request that the line holds.

    Raises InvalidRequestError where it is none, or where a part of it is out of its limits.
    """
    try:
        ask = _DECODER.decode(line)
    except (msgspec.DecodeError, RecursionError) as problem:
        raise _invalid(f"the request is not understood: {problem}") from problem
    if isinstance(ask, AskWait | AskWatch) and not 0 <= ask.timeout_ms <= WAIT_MS_MAX:
        raise _invalid(f"timeout_ms must be 0 to {WAIT_MS_MAX}")
    if isinstance(ask, AskFence) and ask.task not in ("on", "off", "reboot"):
        raise _invalid("task must be on, off or reboot")
    if isinstance(ask, AskStoreAttributes) and "" in ask.values:
        raise _invalid("an attribute needs a name")
    if isinstance(ask, _WithValues) and len(ask.values) > VALUES_MAX:
        raise _invalid(f"more than {VALUES_MAX} values in one request")
    if isinstance(ask, AskConfigure) and len(ask.configuration) > CONFIGURATION_BYTES_MAX:
        raise _invalid(f"the configuration is larger than {CONFIGURATION_BYTES_MAX} bytes")
    if isinstance(ask, AskSetAttributes):
        for name, value in ask.values.items():
            if value and value.startswith("+=") and len(value) > INCREMENT_LENGTH_MAX:
                raise _invalid(f"the number to add to '{one_line(name)}' is too long")
    _check_texts(ask)
    return ask


def _check_texts(ask: Ask) -> None:
    """Raise InvalidRequestError for control characters in what would be kept.

    What is kept already can go, whatever it is called. A configuration is looked at as XML.
    """
    if isinstance(ask, AskSetAttributes | AskSetTicket) and not any(
        value is not None for value in ask.values.values()
    ):
        return
    fields = {name: getattr(ask, name) for name in ask.__struct_fields__ if name != "configuration"}
    for text in _texts_in(fields):
        if not is_plain_text(text):
            raise _invalid(f"'{one_line(text)}' has control characters, which cannot be kept")


def _texts_in(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        for name, each in value.items():
            yield from (*_texts_in(name), *_texts_in(each))
    elif isinstance(value, tuple):
        for each in value:
            yield from _texts_in(each)


def _invalid(message: str) -> InvalidRequestError:
    return refusal("bad-request", message)
