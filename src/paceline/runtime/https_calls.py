"""The HTTPS side of `peer_client`. Every call blocks, and returns a failure as a `PeerProblem`.

Loading TLS and the certificates takes longer than most requests to the local node, so this module
is imported only for a request to another one.
"""

import hmac
import ssl
from typing import TypeVar

import msgspec

from paceline.adapters.auth.certificates import PEM_SIZE_MAX, fingerprint, is_signed_by, name_of
from paceline.adapters.clients.peer_https import (
    LinkError,
    NodeLink,
    client_context,
    decode_answer,
    greet,
    open_link,
)
from paceline.adapters.node_paths import NodePaths
from paceline.adapters.storage.durable_files import read_if_there
from paceline.model.values.node_name import is_same_name
from paceline.ports.node import NodeFiles
from paceline.ports.node_calls import (
    CALL_NAMES,
    Authenticate,
    Authenticated,
    FileName,
    KnownHost,
    NodeAnswer,
    NodeRequest,
)
from paceline.ports.peers import CALL_MS_MAX, CONNECT_MS_MAX, Greeting, PeerProblem, Place, Trouble

AnswerT = TypeVar("AnswerT", bound=NodeAnswer)


class HttpsCalls:
    """The calls that need this node's key or the cluster's CA."""

    def __init__(self, paths: NodePaths, files: NodeFiles) -> None:
        """Read nothing yet."""
        self._paths, self._files = paths, files

    def ask(
        self,
        host: KnownHost | None,
        request: NodeRequest,
        answer: type[AnswerT],
        wait_ms_max: int,
    ) -> AnswerT | PeerProblem:
        """Send a request to a known host, with its token."""
        if host is None:
            return PeerProblem(trouble=Trouble.NOT_KNOWN)
        place = Place(name=host.name, address=host.address, port=host.port)
        body = msgspec.json.encode(request)
        try:
            try:
                context, is_certified = self._context()
                return self._call(
                    host, place, request, body, answer, wait_ms_max, context, is_certified
                )
            except LinkError as error:
                if not error.is_handshake:
                    raise
            # The handshake failed, so the node may not trust our cluster's CA, or no longer does.
            # Retry without a client certificate.
            context, is_certified = client_context(), False
            return self._call(
                host, place, request, body, answer, wait_ms_max, context, is_certified
            )
        except LinkError as error:
            return error.problem

    def greet(self, place: Place, wait_ms_max: int) -> Greeting | PeerProblem:
        """Contact an address without a token."""
        try:
            return greet(place, wait_ms_max=wait_ms_max)
        except LinkError as error:
            return error.problem

    def ask_greeted(
        self,
        greeting: Greeting,
        request: NodeRequest,
        answer: type[AnswerT],
        *,
        token: str = "",
        wait_ms_max: int = CALL_MS_MAX,
    ) -> AnswerT | PeerProblem:
        """Send a request without a client certificate, and only to the key seen in the greeting."""
        place = Place(name=greeting.name, address=greeting.address, port=greeting.port)
        name, body = CALL_NAMES[type(request)], msgspec.json.encode(request)
        try:
            link = open_link(place, client_context(), wait_ms_max=wait_ms_max)
            try:
                if not _is_pinned(link, greeting.fingerprint):
                    raise _refuse_key(place, link)
                status, content = link.call(name, body, token=token, wait_ms_max=wait_ms_max)
                return decode_answer(place, status, content, answer)
            finally:
                link.close()
        except LinkError as error:
            return error.problem

    def authenticate(
        self, greeting: Greeting, wanted: Authenticate, wait_ms_max: int
    ) -> KnownHost | PeerProblem:
        """Ask one node for a token."""
        given = self.ask_greeted(greeting, wanted, Authenticated, wait_ms_max=wait_ms_max)
        if isinstance(given, PeerProblem):
            return given
        return KnownHost(
            name=greeting.name,
            address=greeting.address,
            port=greeting.port,
            token=given.token,
            fingerprint=greeting.fingerprint,
        )

    def _call(
        self,
        host: KnownHost,
        place: Place,
        request: NodeRequest,
        body: bytes,
        answer: type[AnswerT],
        wait_ms_max: int,
        context: ssl.SSLContext,
        is_certified: bool,
    ) -> AnswerT:
        link = open_link(place, context, wait_ms_max=max(wait_ms_max, CONNECT_MS_MAX))
        try:
            if not (_is_pinned(link, host.fingerprint) or self._is_certified(link, host.name)):
                raise _refuse_key(place, link)
            if is_certified:
                link.confirm()
            status, content = link.call(
                CALL_NAMES[type(request)], body, token=host.token, wait_ms_max=wait_ms_max
            )
            return decode_answer(place, status, content, answer)
        finally:
            link.close()

    def _is_certified(self, link: NodeLink, name: str) -> bool:
        """Return whether the peer's certificate is for this name and signed by the cluster's CA."""
        authority = self._files.read(FileName.CLUSTER_CA)
        if authority is None:
            return False
        pem = ssl.DER_cert_to_PEM_cert(link.certificate).encode()
        return is_signed_by(pem, authority) and is_same_name(name_of(pem), name)

    def own_key(self) -> str:
        """Return the fingerprint of this node's key, or "" if it has no key yet."""
        pem = read_if_there(self._paths.node_certificate, size_max=PEM_SIZE_MAX)
        return fingerprint(ssl.PEM_cert_to_DER_cert(pem.decode())) if pem else ""

    def _context(self) -> tuple[ssl.SSLContext, bool]:
        """Return a TLS context, and whether it presents a client certificate.

        It does so if this node has a certificate from a cluster's CA.
        """
        context = client_context()
        certificate = self._paths.cluster / "node.crt"
        if not certificate.exists():
            return context, False
        context.load_cert_chain(certificate, self._paths.node_key)
        return context, True


def _is_pinned(link: NodeLink, wanted: str) -> bool:
    return hmac.compare_digest(fingerprint(link.certificate), wanted)


def _refuse_key(place: Place, link: NodeLink) -> LinkError:
    return LinkError(PeerProblem(trouble=Trouble.OTHER_KEY, address=link.address, port=place.port))
