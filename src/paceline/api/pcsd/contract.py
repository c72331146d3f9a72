"""What a route is given: the fields of a form, and this node."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypeVar, cast
from urllib.parse import parse_qsl

import msgspec

from paceline.model.errors import check, refusal
from paceline.ports.cib_store import CibStore
from paceline.ports.daemon import Daemon
from paceline.ports.node import Node
from paceline.ports.node_calls import KnownHost, NodeRequest
from paceline.ports.peers import AnswerT, PeerProblem
from paceline.runtime.node_actions import perform

FIELDS_MAX = 16
"""Of one form; pcs sends two at most."""

ShapeT = TypeVar("ShapeT")


@dataclass(frozen=True, slots=True, kw_only=True)
class RoutePorts:
    """The outside, as routes reach it."""

    node: Node
    cib: CibStore
    daemon: Daemon
    read_quorum: Callable[[], str]
    trade_tokens: Callable[[Sequence[KnownHost]], Mapping[str, KnownHost | PeerProblem]]
    """See `NodePeers.trade_tokens`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Call:
    """One call that was let in; `source` is the address of who asks."""

    form: Mapping[str, str] = field(repr=False)
    source: str
    ports: RoutePorts

    def text(self, name: str) -> str:
        """Return a field. Raises InvalidRequestError where it is missing."""
        if name not in self.form:
            raise refusal("bad-request", f"the field '{name}' is missing")
        return self.form[name]

    def do(self, request: NodeRequest, answer: type[AnswerT]) -> AnswerT:
        """Do one of our own calls on this node. Raises InvalidRequestError."""
        given = perform(request, self.ports.node, source=self.source)
        check(isinstance(given, answer), "a call gets the answer that is listed for it")
        return cast(AnswerT, given)


def read_form(body: bytes) -> dict[str, str]:
    """Return the fields of `a=1&b=2`. Raises InvalidRequestError."""
    try:
        pairs = parse_qsl(
            body.decode(), keep_blank_values=True, errors="strict", max_num_fields=FIELDS_MAX
        )
    except ValueError as error:
        message = f"the body must be a UTF-8 form with at most {FIELDS_MAX} fields"
        raise refusal("bad-request", message) from error
    return dict(pairs)


def read_json(text: str | bytes, shape: type[ShapeT]) -> ShapeT:
    """Return JSON as a value. Raises InvalidRequestError, which quotes nothing: it may be a key."""
    try:
        return msgspec.json.decode(text, type=shape)
    except (msgspec.DecodeError, UnicodeError, RecursionError) as error:
        raise refusal("bad-request", "the JSON is not valid for this route") from error


def as_json(value: object) -> str:
    """Return an answer as text."""
    return msgspec.json.encode(value).decode()
