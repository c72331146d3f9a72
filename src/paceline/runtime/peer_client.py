"""Send requests to the API services of other nodes, in parallel and over verified HTTPS.

A request goes to a node only if the node presents the key that was pinned for it, or a certificate
for its name from the cluster's CA. It carries the token which that node has issued to this one. A
request to the local node is a plain function call. ADR 6 explains the trust model.

A failure on one node is returned as a `PeerProblem`, so the answers of the others are not lost.
"""

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from functools import cached_property
from typing import TYPE_CHECKING, TypeVar

from msgspec.structs import replace

from paceline.adapters.clients.resolver import resolve_all
from paceline.adapters.node_paths import NodePaths
from paceline.model.errors import InvalidRequestError, check
from paceline.model.outsiders import no_rights_for
from paceline.model.values.node_name import find_name, is_address
from paceline.ports.node import NodeFiles, TokenBook
from paceline.ports.node_calls import (
    CALL_NAMES,
    Authenticate,
    ControlServices,
    DestroyCluster,
    IssueTokens,
    KnownHost,
    NodeAnswer,
    NodeRequest,
    TokensIssued,
)
from paceline.ports.peers import (
    CALL_MS_MAX,
    HANDSHAKE_MS_MAX,
    MEANWHILE_S,
    Greeting,
    PeerProblem,
    Place,
    Trouble,
)
from paceline.ports.waits import SILENT, Waits

if TYPE_CHECKING:
    from paceline.runtime.https_calls import HttpsCalls

CALLS_AT_ONCE_MAX = 32

AnswerT = TypeVar("AnswerT", bound=NodeAnswer)
ResultT = TypeVar("ResultT")
Perform = Callable[[NodeRequest], NodeAnswer]
"""Carries out a request on the local node. Raises InvalidRequestError if it is refused."""


class NodePeers:
    """The `Peers` port: reaches other nodes over HTTPS, and the local node in this process."""

    def __init__(
        self,
        *,
        local_name: str,
        host_name: str = "",
        paths: NodePaths,
        files: NodeFiles,
        tokens: TokenBook,
        perform: Perform,
        waits: Waits = SILENT,
        request_timeout_ms: int = 0,
    ) -> None:
        """Store the arguments; no connection is opened yet.

        `local_name` is this node's name in the cluster, and `host_name` is the machine's host name.
        `request_timeout_ms` is the user's `--request-timeout`. If it is not 0, it replaces each
        request's own timeout.
        """
        self._local_name, self._host_name = local_name, host_name or local_name
        self._paths, self._files, self._tokens = paths, files, tokens
        self._perform, self._waits = perform, waits
        self._request_timeout_ms = request_timeout_ms
        self._pool = ThreadPoolExecutor(max_workers=CALLS_AT_ONCE_MAX)

    @cached_property
    def _https(self) -> "HttpsCalls":
        from paceline.runtime.https_calls import HttpsCalls  # It loads slowly.

        return HttpsCalls(self._paths, self._files)

    def local_name(self) -> str:
        """Return this node's name."""
        return self._local_name

    def is_local(self, name: str) -> bool:
        """Return whether this is one of our names, or a known host that has this node's key."""
        if find_name(name, (self._local_name, self._host_name)) is not None:
            return True
        host = _find_host(name, self.known_hosts())
        return host is not None and host.fingerprint == self._https.own_key()

    def known_hosts(self) -> tuple[KnownHost, ...]:
        """Return the hosts that this node has authenticated to, and so may send requests to."""
        return tuple(self._tokens.known_hosts().values())

    def forget_hosts(self, names: Sequence[str]) -> None:
        """Remove these hosts from the known hosts, together with the tokens that they issued."""
        self._tokens.forget(names)

    def greet(self, places: Sequence[Place]) -> Iterator[tuple[Place, Greeting | PeerProblem]]:
        """Contact all addresses in parallel, without a token, and return each one's greeting."""
        limit_ms = self._request_timeout_ms or HANDSHAKE_MS_MAX
        futures = [
            (place, self._pool.submit(self._https.greet, place, limit_ms)) for place in places
        ]
        return (
            (place, self._wait_for(future, f"{place.name} has not responded on port {place.port}."))
            for place, future in futures
        )

    def authenticate(
        self, greetings: Sequence[Greeting], *, user: str, password: str, holder: str
    ) -> Iterator[tuple[Greeting, KnownHost | PeerProblem]]:
        """Log in to all greeted nodes in parallel, and return the token that each one issues."""
        wanted = Authenticate(
            user=user, password=password, holder=holder, key=self._https.own_key()
        )
        limit_ms = self._request_timeout_ms or CALL_MS_MAX
        futures = [
            (found, self._pool.submit(self._https.authenticate, found, wanted, limit_ms))
            for found in greetings
        ]
        return (
            (found, self._wait_for(future, "The nodes are checking the password."))
            for found, future in futures
        )

    def trade_tokens(self, lent: Sequence[KnownHost]) -> dict[str, KnownHost | PeerProblem]:
        """Get a token for this node from each host, using a token that another client has there.

        The key that a host presents is trusted on first use. If a different key is already pinned
        for its name, the host is reported as a problem and is sent no token.
        """
        places = [Place(name=host.name, address=host.address, port=host.port) for host in lent]
        greeted = {place.name: found for place, found in self.greet(places)}
        own_key, known = self._https.own_key(), self.known_hosts()
        own_names = [
            name
            for name, found in greeted.items()
            if isinstance(found, Greeting) and found.fingerprint == own_key
        ]
        wanted = IssueTokens(holders=(next(iter(own_names), self._local_name),), keys=(own_key,))

        def trade(host: KnownHost) -> KnownHost | PeerProblem:
            greeting, pinned = greeted[host.name], _find_host(host.name, known)
            if isinstance(greeting, PeerProblem):
                return greeting
            if host.name in own_names:
                return replace(host, token="", fingerprint=own_key)
            if pinned is not None and pinned.fingerprint != greeting.fingerprint:
                return PeerProblem(trouble=Trouble.OTHER_KEY, address=host.address, port=host.port)
            issued = self._https.ask_greeted(greeting, wanted, TokensIssued, token=host.token)
            if isinstance(issued, PeerProblem):
                return issued
            if not issued.tokens:
                detail = no_rights_for(wanted.holders[0])
                return PeerProblem(
                    trouble=Trouble.REFUSED_CALL, code="not-permitted", detail=detail
                )
            return replace(host, token=issued.tokens[0][1], fingerprint=greeting.fingerprint)

        with self._waits.saying("Not all nodes have issued a token yet."):
            traded = tuple(self._pool.map(trade, lent))
        return dict(zip((host.name for host in lent), traded, strict=True))

    def ask(
        self,
        requests: Sequence[tuple[str, NodeRequest]],
        answer: type[AnswerT],
        *,
        hosts: Sequence[KnownHost] = (),
        wait_ms_max: int = CALL_MS_MAX,
        meanwhile: Callable[[], None] | None = None,
    ) -> Iterator[tuple[str, AnswerT | PeerProblem]]:
        """Send each named node its request in parallel, and yield the answers in the same order.

        `hosts` take precedence over the stored known hosts. `meanwhile` is called every
        `MEANWHILE_S` while an answer is outstanding.
        """
        wait_ms_max = self._request_timeout_ms or wait_ms_max
        known, own_names = (*hosts, *self.known_hosts()), (self._local_name, self._host_name)
        others = {name for name, _ in requests if find_name(name, own_names) is None}
        own_key = self._https.own_key() if others else ""
        futures: list[tuple[str, str, Future[AnswerT | PeerProblem]]] = []
        for name, request in requests:
            host = _find_host(name, known)
            if name not in others or (host is not None and host.fingerprint == own_key):
                future = self._pool.submit(self._ask_locally, request, answer)
            else:
                future = self._pool.submit(self._https.ask, host, request, answer, wait_ms_max)
            futures.append((name, _progress_text(name, request), future))
        return ((name, self._wait_for(future, what, meanwhile)) for name, what, future in futures)

    def _wait_for(
        self, future: "Future[ResultT]", what: str, meanwhile: Callable[[], None] | None = None
    ) -> ResultT:
        """Wait for a result. Show `what` as progress, and call `meanwhile` at intervals."""
        with self._waits.saying(what):
            while meanwhile is not None and not wait((future,), MEANWHILE_S).done:
                meanwhile()
            return future.result()

    def _ask_locally(self, request: NodeRequest, answer: type[AnswerT]) -> AnswerT | PeerProblem:
        try:
            given = self._perform(request)
        except InvalidRequestError as error:
            first = error.reports[0]
            return PeerProblem(trouble=Trouble.REFUSED_CALL, code=first.code, detail=first.message)
        check(isinstance(given, answer), "a call gets the answer that is listed for it")
        return given  # type: ignore[return-value]  # checked above


def _find_host(name: str, hosts: Sequence[KnownHost]) -> KnownHost | None:
    """Return the first host with this name or, if `name` is an IP address, with that address.

    Nodes that have no name in corosync.conf are known by their addresses.
    """
    found = find_name(name, (host.name for host in hosts))
    if found is None and is_address(name):
        return next((host for host in hosts if name in resolve_all(host.address)), None)
    return next((host for host in hosts if host.name == found), None)


_SLOW_CALLS = {
    "service-files": "working on the service's files",
    "probe-peers": "testing its connections to the other nodes",
    "try-datagrams": "testing Corosync's ports",
    "fence-plugs": "asking the fence device for its list of machines",
    "fence-status": "asking the fence device for a power status",
}
"""Progress texts for the requests that take a while even on a healthy node."""


def _progress_text(name: str, request: NodeRequest) -> str:
    """Return the progress message to show while this request is unanswered."""
    if isinstance(request, ControlServices):
        units = " ".join(each.value for each in request.services)
        return f"{name}: `systemctl {request.action.value} {units}` is still running."
    if isinstance(request, DestroyCluster):
        return f"{name} is stopping the cluster and removing its configuration."
    call = CALL_NAMES[type(request)]
    if call in ("facts", "inspect-host"):  # These come first, so the node may be dead.
        return f"{name} was asked about its setup, and has not answered yet."
    if call in _SLOW_CALLS:
        return f"{name} is {_SLOW_CALLS[call]}."
    return f"{name} has not responded yet (request: {call})."
