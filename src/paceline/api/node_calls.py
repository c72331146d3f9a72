"""The node's HTTPS side without the network: which call, by whom, and the answer as bytes."""

import hmac
from collections.abc import Callable
from dataclasses import dataclass
from http import HTTPStatus
from typing import Protocol

import msgspec

from paceline.cib.access import authorize as door
from paceline.model.errors import InvalidRequestError
from paceline.model.outsiders import Outsider, no_rights_for
from paceline.model.values.node_name import is_same_name
from paceline.ports.node import TokenBook, TokenHolder
from paceline.ports.node_calls import (
    CALL_NAMES,
    CALLS,
    OPEN_CALLS,
    Authenticate,
    CallRefused,
    FileName,
    GetFiles,
    NodeAnswer,
    NodeRequest,
    right_of,
)

REQUEST_BYTES_MAX = 8 * 1024 * 1024
"""A few files of a MiB each, as base64."""
_BEARER = "Bearer "
_REQUESTS = {name: request for name, request, _, _ in CALLS}
_BOOTH_FILES = frozenset({FileName.BOOTH_CONFIG, FileName.BOOTH_KEY})

Perform = Callable[[NodeRequest, str], NodeAnswer]
"""Does a call: the request, and the address of who asks. May block."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Caller:
    """Who asks: address, the token's header, and name and key in his certificate ("" without).

    `user` is for whom it is done, where the kernel or the host says so: he needs the right too.
    """

    address: str
    authorization: str
    certified_name: str
    certified_key: str = ""
    user: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Answer:
    """The HTTP status and the body; `note` is a line for the log, without secrets."""

    status: int
    body: bytes
    note: str
    content_type: str = "application/json"


class Calls(Protocol):
    """A family of calls that the server serves: our own, or some of pcsd's."""

    def is_open(self, name: str) -> bool:
        """Say whether strangers may make this call."""
        ...

    def find_refusal(self, name: str, caller: Caller) -> Answer | None:
        """Return why the caller may not call, or None where he may. May block."""
        ...

    def answer(self, name: str, body: bytes, caller: Caller) -> Answer:
        """Return the answer to one call. Blocks while it is done."""
        ...


class NodeCalls:
    """Decides whether a call is allowed, and has it done."""

    def __init__(
        self,
        tokens: TokenBook,
        perform: Perform,
        *,
        has_authority: Callable[[], bool],
        find_outsider: Callable[[str, str], Outsider | None] = lambda _holder, _address: None,
    ) -> None:
        """Keep how things are done; `has_authority` says whether this node is in a cluster.

        `find_outsider` recognises a host without rights, by a token's holder and its address.
        """
        self._tokens, self._perform, self._has_authority = tokens, perform, has_authority
        self._find_outsider = find_outsider

    def is_open(self, name: str) -> bool:
        """Say whether a call needs no token."""
        return name in OPEN_CALLS

    def answer(self, name: str, body: bytes, caller: Caller) -> Answer:
        """Return the answer to one call. Blocks while the call is done."""
        refusal = self.find_refusal(name, caller)
        if refusal is not None:
            return refusal
        try:
            request = msgspec.json.decode(body, type=_REQUESTS[name])
        except (msgspec.DecodeError, RecursionError):
            # The decoder's own words may quote what was sent: a password.
            words = f"invalid request body for '{name}'"
            return _refuse(HTTPStatus.BAD_REQUEST, "bad-request", words, name)
        is_beyond_booth = isinstance(request, GetFiles) and {*request.names} - _BOOTH_FILES
        if is_beyond_booth and (refusal := self.find_token_refusal(name, caller)):
            return refusal
        what = repr(request) if isinstance(request, Authenticate) else name
        host = door.Caller(is_host=name not in OPEN_CALLS, is_member=bool(caller.certified_key))
        refused = door.find_refusal(right_of(request), host, bytes)
        if refused:
            return _refuse(HTTPStatus.FORBIDDEN, "not-permitted", refused, what)
        try:
            done = self._perform(request, caller.address)
        except InvalidRequestError as error:
            first = error.reports[0]
            # A password that is refused is no question of tokens: the caller reads the code.
            return _refuse(HTTPStatus.CONFLICT, first.code, first.message, what)
        return Answer(status=HTTPStatus.OK, body=msgspec.json.encode(done), note=what)

    def find_refusal(self, name: str, caller: Caller) -> Answer | None:
        """Return why the caller may not call, or None where he may. Needs nothing of the body."""
        if name not in _REQUESTS:
            words = f"unknown call '{name}'"
            return _refuse(HTTPStatus.NOT_FOUND, "unknown-call", words, "a call")
        if self.is_open(name):
            return None
        return self.find_token_refusal(name, caller, may_be_for_booth=name == CALL_NAMES[GetFiles])

    def find_token_refusal(
        self, name: str, caller: Caller, *, may_be_for_booth: bool = False
    ) -> Answer | None:
        """Return why the caller's token does not count, or None where it does."""
        token = caller.authorization.removeprefix(_BEARER)
        holder = self._tokens.find(token) if token != caller.authorization else None
        if holder is None:
            words = "the token is invalid or has been revoked"
            return _refuse(HTTPStatus.UNAUTHORIZED, "no-token", words, name)
        certified = caller.certified_key
        # It may have got the token before it got its part, or share it with the nodes.
        part = None if certified else self._find_outsider(holder.name, caller.address)
        if part and not (part is Outsider.ARBITRATOR and may_be_for_booth):
            words = no_rights_for(caller.address if holder.is_shared else holder.name, part)
            return _refuse(HTTPStatus.FORBIDDEN, part.value, words, name)
        if holder.is_shared:
            return None
        if certified and not _is_certificate_of(holder, caller):
            words = "the certificate and the token belong to different hosts"
            return _refuse(HTTPStatus.FORBIDDEN, "other-certificate", words, name)
        if certified and not (holder.is_bound and holder.key):
            self._tokens.bind(token, certified)
        if holder.is_bound and not certified and self._has_authority():
            words = (
                "this token is valid only with the certificate of the cluster that the host "
                "belonged to"
            )
            return _refuse(HTTPStatus.FORBIDDEN, "no-certificate", words, name)
        return None


def _is_certificate_of(holder: TokenHolder, caller: Caller) -> bool:
    """Say whether the certificate is the holder's: by its key, whatever names he has.

    Of an old token the key is not known yet; then the name tells.
    """
    if holder.key:
        return hmac.compare_digest(holder.key, caller.certified_key)
    return is_same_name(holder.name, caller.certified_name)


def _refuse(status: HTTPStatus, code: str, message: str, what: str) -> Answer:
    body = msgspec.json.encode(CallRefused(code=code, message=message))
    return Answer(status=status, body=body, note=f"{what} refused: {code}")
