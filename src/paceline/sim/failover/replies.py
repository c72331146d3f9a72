"""What a node learns about the site: from requests, its neighbors, its kernel and its files."""

from collections import defaultdict
from collections.abc import Callable
from functools import partial

from paceline.model.health.node_report import DeadInterface
from paceline.model.service.check_result import NO_ANSWER, REFUSED
from paceline.model.service.check_settings import CONNECT_MS_MAX, Target
from paceline.model.service.observation import Answer, Hearing, NewClient, Outcome, Traffic
from paceline.model.service.readiness import SERVER_SILENT, Obstacle, Readiness
from paceline.services.questions import AskServer, LateAnswer, Reply
from paceline.sim.chance import Chance
from paceline.sim.failover.layout import ADDRESSES, NETWORKS, PAGES, SERVICE
from paceline.sim.failover.site import (
    BACKLOG,
    CLIENTS_PER_S,
    REQUESTS_PER_S,
    WORKERS,
    Response,
    Site,
)
from paceline.sim.failover.troubles import Kind

RESEND_MS = 1_000
"""TCP repeats a connection request that got no answer."""
HEARD_MS, UNHEARD_MS = 100, 1_200
"""How long it takes to ask the neighbors: if all answer, and if not."""
RATE_MAX, RATE_WINDOW_MS = 20, 10_000
"""A limit for each source that many published haproxy configurations have."""
FIRST_REPLY_MS, FORGET_MS = 4_000, 5_000
"""Without keep-alive, a slow reply shows only after this long of measuring without such a gap."""


def _error(status: int) -> Answer:
    return Answer(outcome=Outcome.ERROR, text=f"HTTP status {status}", status=status)


_UNREACHABLE = Answer(outcome=Outcome.UNREACHABLE, text="the connection timed out")
_COMMAND_FAILED = Answer(outcome=Outcome.ERROR, text="exit status 1")
_FORBIDDEN = Answer(outcome=Outcome.MISSING, text="HTTP status 403", status=403)
_ANSWERS = {
    Response.PAGE: Answer(outcome=Outcome.SERVED),
    Response.REFUSAL: Answer(outcome=Outcome.REFUSED, text=REFUSED),
    Response.SILENCE: Answer(outcome=Outcome.NO_ANSWER, text=f"{NO_ANSWER} the timeout"),
    Response.BAD_GATEWAY: _error(502),
    Response.ONLY_SIGNED_IN: _error(500),
    Response.NOT_FOUND: Answer(outcome=Outcome.MISSING, text="HTTP status 404", status=404),
    Response.MAINTENANCE: Answer(outcome=Outcome.MAINTENANCE, text="HTTP status 503"),
}


class Replies:
    """The site as one node sees it."""

    def __init__(self, site: Site, node: str, chance: Chance) -> None:
        """Look from `node`."""
        self._site, self._node, self._chance = site, node, chance
        self._requests_ms: dict[str, list[int]] = defaultdict(list)
        self._measuring_since_ms = self._measured_ms = 0
        self._owners = {site.layout.own_address(each): each for each in site.layout.nodes}

    def request(self, question: AskServer, deliver: Callable[[Reply], None]) -> None:
        """Make a request, which stays open for its overtime if it has got a connection."""
        clock, holder = self._site.clock, self._site.holders[0]
        asked_ms, is_late = clock.now_ms, False

        def time_out() -> None:
            nonlocal is_late
            is_late = True
            deliver(_ANSWERS[Response.SILENCE])

        def end(answer: Answer) -> None:
            timer.cancel()
            if not is_late:
                deliver(answer)
            elif question.overtime_ms and self._still_answers(holder, question.target):
                deliver(LateAnswer(answer=answer, took_ms=clock.now_ms - asked_ms))

        timer = clock.after_ms(question.timeout_ms + self._chance.between(1, 30), time_out)
        self._send(question.target, question.timeout_ms + question.overtime_ms, end)

    def _still_answers(self, node: str, target: Target) -> bool:
        is_active = bool(node) and node == self._site.holders[0]
        return is_active and self._site.response(node, PAGES.index(target.path)) is Response.PAGE

    def _send(
        self,
        target: Target,
        left_ms: int,
        end: Callable[[Answer], None],
        connect_ms: int = CONNECT_MS_MAX,
    ) -> None:
        """A request that gets no answer succeeds if a repair comes in time."""
        answer, wait_ms = self._try(target)
        limit_ms = min(left_ms, connect_ms) if answer is _UNREACHABLE else left_ms
        if wait_ms is None and limit_ms > RESEND_MS:
            connect_ms -= RESEND_MS if answer is _UNREACHABLE else 0
            again = partial(self._send, target, left_ms - RESEND_MS, end, connect_ms)
            self._site.clock.after_ms(RESEND_MS, again)
            return
        if wait_ms is None:
            wait_ms = limit_ms
        elif wait_ms >= left_ms:
            answer, wait_ms = _ANSWERS[Response.SILENCE], left_ms
        self._site.clock.after_ms(wait_ms + self._chance.between(1, 30), partial(end, answer))

    def _try(self, target: Target) -> tuple[Answer, int | None]:
        """Return the answer and how long it takes; None if it only comes from the timeout."""
        site, asker = self._site, self._node
        if target.command:
            answer, wait_ms = self._serve(asker, target)
            return (answer if answer.outcome.passes else _COMMAND_FAILED), wait_ms
        if site.has(asker, Kind.DNS) and not target.via:
            return Answer(outcome=Outcome.CHECKER, text="the name does not resolve"), 0
        node = self._owners[target.via] if target.via else site.holders[0]
        if node != asker:
            is_connected = node and site.is_connected(node, 0) and site.is_connected(asker, 0)
            is_sent = is_connected and not site.has(asker, Kind.FIREWALL)
            if not is_sent or site.has(node, Kind.PORT_DROPS, Kind.FIREWALL):
                return _UNREACHABLE, None
            if site.has(node, Kind.PORT_REJECTS):
                return _ANSWERS[Response.REFUSAL], 0
            if site.has(node, Kind.MTU):
                return _ANSWERS[Response.SILENCE], None
        return self._serve(node, target)

    def _serve(self, node: str, target: Target) -> tuple[Answer, int | None]:
        site, queued = self._site, self._queued(node)
        layout, response = site.layout, site.response(node, PAGES.index(target.path))
        if response is Response.REFUSAL:
            return _ANSWERS[response], 0
        if queued > BACKLOG:
            # The visitors who found no room try again each second, and compete for each free place.
            rank = self._chance.between(0, queued - BACKLOG + REQUESTS_PER_S)
            if response is Response.SILENCE or rank > REQUESTS_PER_S:
                return _UNREACHABLE, None
            queued = BACKLOG
        if response is Response.SILENCE:
            if layout.proxy_timeout_ms and not site.has(node, Kind.FROZEN):
                return _error(504), layout.proxy_timeout_ms
            return _ANSWERS[response], None
        answer, requests = _ANSWERS[response], site.servers[node].requests
        is_shed = site.has(node, Kind.SHEDDING) and self._chance.between(0, requests) > WORKERS
        is_denied = node != self._node and site.has(self._node, Kind.DENIED)
        if self._is_limited(node) or is_denied or site.has(node, Kind.ALLOW_LIST):
            answer = _FORBIDDEN
        elif is_shed:
            answer = _error(layout.shed_status)
        elif target.path in layout.wrong_checks or (target.via and layout.needs_address):
            answer = _error(503)
        return answer, queued * self._chance.between(800, 1_200) // REQUESTS_PER_S

    def _queued(self, node: str) -> int:
        if self._site.has(node, Kind.SHEDDING):
            return 0
        return max(0, self._site.servers[node].requests - WORKERS)

    def _is_limited(self, node: str) -> bool:
        """Count a request. Those that are denied count too."""
        now_ms = self._site.clock.now_ms
        recent = [each for each in self._requests_ms[node] if now_ms - each < RATE_WINDOW_MS]
        self._requests_ms[node] = [*recent, now_ms]
        return self._site.layout.has_rate_limit and len(recent) >= RATE_MAX

    def hear(self, address: str, deliver: Callable[[Hearing], None]) -> None:
        """Ask the hosts in the network of an address."""
        site, node, network = self._site, self._node, ADDRESSES.index(address)
        is_connected = site.is_connected(node, network)
        others = [x for x in site.layout.nodes if x != node and site.is_connected(x, network)]
        gateway = None
        if site.layout.has_gateway:
            gateway = is_connected and not site.has(node, Kind.GATEWAY, part=network)
        has_guest = site.has(node, Kind.ISLAND, part=network)
        hearing = Hearing(
            gateway=gateway,
            others=bool(gateway or has_guest or (is_connected and others)),
            address=is_connected and site.holders[network] in others,
        )
        is_quick = hearing.others and gateway is not False
        site.clock.after_ms(HEARD_MS if is_quick else UNHEARD_MS, partial(deliver, hearing))

    def traffic(self) -> Traffic | None:
        """Return what the kernel knows of the clients."""
        site, node = self._site, self._node
        if site.layout.hides_traffic:
            return None
        polls = site.layout.long_polls if site.is_pushing(node) else 0
        server, is_frozen = site.servers[node], site.has(node, Kind.FROZEN)
        if site.clock.now_ms - self._measured_ms > FORGET_MS:
            self._measuring_since_ms = site.clock.now_ms
        self._measured_ms = site.clock.now_ms
        is_new = server.requests and self._measured_ms - self._measuring_since_ms < FIRST_REPLY_MS
        if not site.layout.is_busy and not server.requests:
            # The check's own connection waits too.
            return Traffic(working=polls, queued=1 if is_frozen else 0)
        age_ms = self._chance.between(0, 1000 // CLIENTS_PER_S)
        if server.silent_since_ms is not None:
            age_ms += site.clock.now_ms - server.silent_since_ms
        waiting = age_ms * CLIENTS_PER_S // 1000
        stuck = waiting if site.has(node, Kind.STUCK) and not is_frozen else 0
        if stuck and site.layout.proxy_timeout_ms and age_ms > site.layout.proxy_timeout_ms:
            age_ms = 0  # To the kernel, a 504 is a reply.
        return Traffic(
            new_clients=()
            if is_new
            else (NewClient(address=ADDRESSES[0], port=80, age_ms=age_ms),),
            working=min(WORKERS, server.requests + stuck) + polls,
            queued=min(BACKLOG, self._queued(node) + (waiting if is_frozen else 0)),
        )

    def dead_interfaces(self) -> tuple[DeadInterface, ...]:
        """Return the interfaces without a carrier."""
        return tuple(
            DeadInterface(name=f"eth{each}", networks=(f"{NETWORKS[each]}.0/24",))
            for each in range(self._site.layout.networks)
            if self._site.has(self._node, Kind.CABLE, part=each)
        )

    def examine(self) -> Readiness:
        """Return what `service verify` finds on this node."""
        site, node = self._site, self._node
        is_asked = site.layout.is_warm and site.servers[node].is_started
        is_silent = is_asked and site.response(node, 0) not in (Response.PAGE, Response.NOT_FOUND)
        found = {
            SERVER_SILENT: is_silent,
            "content-missing": any(
                x.kind is Kind.CONTENT and x.node == node for x in site.troubles
            ),
            "mistaken": site.has(node, Kind.NOT_READY),
        }
        return Readiness(
            resource=SERVICE,
            node=node,
            obstacles=tuple(Obstacle(code=x, text=f"{node}: {x}") for x in found if found[x]),
            has_default_route=site.layout.has_gateway and not site.has(node, Kind.NO_ROUTE),
        )
