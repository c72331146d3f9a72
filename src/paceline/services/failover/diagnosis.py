"""Say how a service is doing on its active node, by comparing what the nodes have observed.

Three views are compared. The standbys ask through the network, as clients do.
The active node asks itself, which tells a failing server from a failing path or checker. And its
kernel shows whether new clients get through, and whether many requests wait.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from msgspec import structs

from paceline.model.service.check_settings import DEADLINE_MS, ServiceCheck
from paceline.model.service.decision import TROUBLES, Condition
from paceline.model.service.observation import LAST_RIGHT, Link, Outcome, Sighting, Streak, Traffic
from paceline.services.failover.evidence import TRANSIT_MS, Evidence, overlap

NEW_CLIENT_MS = 15_000
"""For this long, a client that has connected shows that the port is open."""

_NOT_CONNECTED = (Outcome.REFUSED, Outcome.UNREACHABLE)
_PRECEDENCE = (
    Condition.MAINTENANCE,
    *TROUBLES,
    Condition.OVERLOADED,
    Condition.UNCONFIRMED,
    Condition.NEVER_PASSED,
    Condition.CHECKER_FAILS,
    Condition.SERVING,
)
"""Which of several checks speaks for the service. A move would take all of its sites along."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """A condition, and for a trouble the time for which it is proved."""

    condition: Condition
    streak: Streak | None = None
    """A server's trouble begins no earlier than the last right answer that a node has got."""
    failing: frozenset[str] = frozenset()
    """The keys of the checks that show the trouble; none for the network."""
    is_partial: bool = False
    """Some clients are still served, so a move to a worse node would harm them."""
    outcome: Outcome | None = None
    """Of the standby's last request."""
    may_be_load: bool = False
    """Many requests are in progress, or the kernel cannot tell."""
    is_frozen: bool = False
    """The server is not busy, and accepts no connection. That is as good as a closed port."""
    may_be_standby: bool = False
    """The fault may be the standby's: the active node cannot run the check to confirm it."""


def diagnose_network(evidence: Evidence, now_ms: int) -> Iterator[Finding]:
    """Yield a finding for each address at which the active node cannot be reached."""
    holder, addresses = evidence.holder, evidence.watched.addresses
    is_partial = len(evidence.lost_addresses(holder)) < len(addresses)
    for address in addresses:
        link = evidence.link(holder, address)
        if not link.has_carrier:
            lost_ms = now_ms if link.carrier_changed_ms is None else link.carrier_changed_ms
            streak = Streak(first_ms=lost_ms, last_ms=now_ms, ended_ms=now_ms)
            yield Finding(condition=Condition.NO_CARRIER, streak=streak, is_partial=is_partial)
            continue
        for other in evidence.better_links(holder, address):
            if link.streak and other.streak and overlap(link.streak, other.streak):
                yield Finding(
                    condition=Condition.CUT_OFF,
                    streak=_not_before(link.streak, other.streak.first_ms),
                    is_partial=is_partial or bool(other.hearing and other.hearing.address),
                )


def diagnose_server(evidence: Evidence) -> Finding:
    """Return what all checks of a service say together."""
    found = {each.key: diagnose_check(evidence, each) for each in evidence.watched.checks}
    if not found:
        is_up = evidence.standing.is_up
        return Finding(condition=Condition.SERVING if is_up else Condition.UNCONFIRMED)
    first, *others = sorted(found.values(), key=lambda each: _PRECEDENCE.index(each.condition))
    if first.condition is Condition.COMMAND_FAILS and not evidence.watched.is_warm:
        # No cold standby can pass the command, but a closed port justifies a move without that.
        first = next((each for each in others if each.condition in TROUBLES), first)
    return replace(
        first,
        failing=frozenset(key for key, each in found.items() if each.condition in TROUBLES),
        is_partial=any(each.condition is Condition.SERVING for each in found.values()),
    )


def diagnose_check(evidence: Evidence, check: ServiceCheck) -> Finding:
    """Return what one check says."""
    if check.command:
        return _diagnose_command(evidence)
    own, address = evidence.find_sighting(evidence.holder, check.key), address_of(evidence, check)
    standbys = {
        node: sighting
        for node in evidence.standbys
        if (sighting := evidence.find_sighting(node, check.key))
        if sighting.outcome.passes or address not in evidence.lost_addresses(node)
    }
    able = {node: each for node, each in standbys.items() if each.outcome is not Outcome.CHECKER}
    could_ask = (x for x in evidence.standbys if address not in evidence.lost_addresses(x))
    is_awaited = any(node in evidence.observations for node in could_ask)
    if not able and own and not (own.outcome.passes and (standbys or is_awaited)):
        able = {evidence.holder: own}
    if not evidence.standing.is_up or not (able or standbys):
        return Finding(condition=Condition.UNCONFIRMED)
    outcomes = {each.outcome for each in able.values()}
    if any(each.passes for each in outcomes):
        return Finding(condition=Condition.SERVING)
    if outcomes <= {Outcome.CHECKER}:
        return Finding(condition=Condition.CHECKER_FAILS)
    if Outcome.MAINTENANCE in outcomes or (own and own.outcome is Outcome.MAINTENANCE):
        return Finding(condition=Condition.MAINTENANCE)
    if not evidence.has_ever_passed(check.key):
        return Finding(condition=Condition.NEVER_PASSED)
    return _explain_failure(evidence, able, own, address)


def _diagnose_command(evidence: Evidence) -> Finding:
    """It needs no standby: the administrator has said what its result means."""
    seen = evidence.find_command_run(evidence.holder)
    if seen is None or not evidence.standing.is_up:
        return Finding(condition=Condition.UNCONFIRMED)
    if seen.outcome.passes:
        return Finding(condition=Condition.SERVING)
    if seen.outcome is Outcome.CHECKER:
        return Finding(condition=Condition.CHECKER_FAILS)
    if not evidence.has_ever_passed(seen.check):
        return Finding(condition=Condition.NEVER_PASSED)
    return Finding(condition=Condition.COMMAND_FAILS, streak=seen.streak, outcome=seen.outcome)


def _explain_failure(
    evidence: Evidence, failing: dict[str, Sighting], own: Sighting | None, address: str
) -> Finding:
    """Return the finding for a check that fails for all standbys. `own` is the active node's."""
    holder = evidence.holder
    standby = min(failing, key=lambda node: failing[node].streak.first_ms)
    seen = failing[standby]
    if own is None or own.outcome is Outcome.CHECKER:
        own, is_unverified = seen, True
    else:
        is_unverified = False
    condition = _compare(evidence, seen, own, address)
    if condition is not Condition.BLOCKED and not own.outcome.passes:
        # A standby whose API service has restarted does not know when the failure began.
        first_ms = min(seen.streak.first_ms, own.streak.first_ms)
        seen = structs.replace(seen, streak=structs.replace(seen.streak, first_ms=first_ms))
    # The active node's own answers say nothing about the way to it.
    askers = failing if condition is Condition.BLOCKED else evidence.observations
    finding = Finding(
        condition=condition,
        streak=_not_before(seen.streak, _last_right_ms(evidence, seen, askers)),
        outcome=seen.outcome,
        may_be_load=_may_be_load(evidence, condition, seen),
        is_frozen=condition is Condition.HUNG and _accepts_nothing(evidence.traffic),
        may_be_standby=is_unverified,
    )
    if condition is Condition.BLOCKED and address and standby != holder:
        return _confirm_block(finding, evidence.link(standby, address))
    return finding


def _last_right_ms(evidence: Evidence, seen: Sighting, nodes: Iterable[str]) -> int:
    """Return when one of these nodes last got a right answer, or else when the failure began."""
    found = (evidence.find_sighting(node, seen.check, LAST_RIGHT) for node in nodes)
    times_ms = (each.streak.ended_ms for each in found if each)
    return max(times_ms, default=seen.streak.first_ms)


def _accepts_nothing(traffic: Traffic | None) -> bool:
    return traffic is not None and traffic.queued > 0 and not traffic.is_crowded


def _may_be_load(evidence: Evidence, condition: Condition, seen: Sighting) -> bool:
    if (traffic := evidence.traffic) is None:
        return condition is Condition.HUNG
    is_port_open = condition in (Condition.HUNG, Condition.ERRORS)
    return (is_port_open or seen.outcome is Outcome.NO_ANSWER) and traffic.is_crowded


def address_of(evidence: Evidence, check: ServiceCheck) -> str:
    """Return the address in whose network a check's requests arrive; "" if that is unknown."""
    host, addresses = check.target.host, evidence.watched.addresses
    return host if host in addresses else next(iter(addresses), "")


def _compare(evidence: Evidence, seen: Sighting, own: Sighting, address: str) -> Condition:
    """Explain a standby's failure with the active node's own request and its traffic."""
    traffic = evidence.traffic or Traffic()
    is_shut_out = seen.outcome in _NOT_CONNECTED
    if is_shut_out and _has_new_clients(evidence, traffic, seen, address):
        # The port is open, so only the active node can tell what those clients get.
        is_shut_out, seen = False, seen if own.outcome.passes else own
    began_ms = seen.changed_ms
    # A full queue drops new connections as a firewall does.
    is_waiting = seen.outcome is Outcome.NO_ANSWER or (
        seen.outcome is Outcome.UNREACHABLE and traffic.queued > 0
    )
    right_ms = _last_right_ms(evidence, seen, evidence.observations)
    if is_waiting and right_ms > max(began_ms + TRANSIT_MS, seen.streak.ended_ms - DEADLINE_MS):
        return Condition.OVERLOADED
    if seen.outcome is Outcome.UNAVAILABLE:
        return Condition.UNCONFIRMED
    if own.outcome.passes and not overlap(own.streak, _not_before(seen.streak, began_ms)):
        return Condition.UNCONFIRMED
    if own.outcome is Outcome.REFUSED and seen.outcome in _NOT_CONNECTED:
        return Condition.REFUSING
    if is_waiting and own.outcome is not Outcome.SERVED:
        return Condition.HUNG
    # If the server answers only its own node, the other answers get lost, as with a wrong MTU.
    if is_shut_out or seen.outcome is Outcome.NO_ANSWER:
        return Condition.BLOCKED
    if seen.outcome not in _NOT_CONNECTED and own.outcome is not Outcome.SERVED:
        return Condition.ERRORS
    if seen.outcome is Outcome.ERROR and traffic.is_crowded:
        return Condition.UNCONFIRMED  # A full queue admits a request now and then.
    return Condition.CHECKER_FAILS


def _confirm_block(finding: Finding, link: Link) -> Finding:
    """Blame the active node only for the time in which the standby is known to be connected."""
    is_connected = link.hearing is None or link.hearing.address or link.hearing.gateway
    if not (
        is_connected and link.streak and finding.streak and overlap(link.streak, finding.streak)
    ):
        return Finding(condition=Condition.UNCONFIRMED)
    return replace(finding, streak=_not_before(finding.streak, link.streak.first_ms))


def _has_new_clients(evidence: Evidence, traffic: Traffic, seen: Sighting, address: str) -> bool:
    """Say whether a client has connected recently, and clearly after a standby began to fail."""
    return any(
        evidence.observations[evidence.holder].traffic_ms - each.age_ms
        > seen.changed_ms + TRANSIT_MS
        for each in traffic.new_clients
        if address in ("", each.address) and seen.port in (0, each.port)
        if each.age_ms <= NEW_CLIENT_MS
    )


def _not_before(streak: Streak, first_ms: int) -> Streak:
    return Streak(
        first_ms=max(streak.first_ms, first_ms), last_ms=streak.last_ms, ended_ms=streak.ended_ms
    )
