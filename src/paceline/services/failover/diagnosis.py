"""Say how a service is doing on its active node, by comparing what the nodes have observed.

Three views are compared. The standbys are witnesses: they ask through the network, as clients do.
The active node asks itself, which tells a failing server from a failing path or checker. And its
kernel shows whether real clients get answers, which tells a busy server from a dead one.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from http import HTTPStatus

from msgspec import structs

from paceline.model.service.check_settings import ServiceCheck, parse_target
from paceline.model.service.decision import TROUBLES, Condition
from paceline.model.service.observation import PATIENTLY, Link, Outcome, Sighting, Streak, Traffic
from paceline.services.failover.evidence import TRANSIT_MS, Evidence, overlap
from paceline.services.older_nodes import passes_on_older_node

REPLY_MS_MAX = 15_000
"""A server that has answered no client for this long no longer counts as completing requests."""
CROWD = 10
"""With this many requests in progress, load may be the cause of a failing check."""
QUICK_MS = 1_000
"""A server that answers its own node within this time is not short of capacity."""
SPREAD_MS = 8_000
"""Witnesses of the same failure begin to see it within this time of each other."""

_NOT_CONNECTED = (Outcome.REFUSED, Outcome.UNREACHABLE)
_PRECEDENCE = (
    Condition.MAINTENANCE,
    Condition.OVERLOADED,
    *TROUBLES,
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
    failing: frozenset[str] = frozenset()
    """The keys of the checks that show the trouble; none for the network."""
    is_partial: bool = False
    """Some clients are still served, so a move to a worse node would harm them."""
    outcome: Outcome | None = None
    """Of the witness's last request."""
    may_be_load: bool = False
    """Many requests are in progress, or the kernel cannot tell."""
    is_uncrowded: bool = False
    """The server answers with errors, and its kernel shows few requests in progress."""
    may_be_witness: bool = False
    """The only witness cannot be reached either, so its own firewall may be the cause."""
    may_be_harmless: bool = False
    """Clients may well be served: the kernel shows replies, or only the check's page is denied."""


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
    return replace(
        min(found.values(), key=lambda each: _PRECEDENCE.index(each.condition)),
        failing=frozenset(key for key, each in found.items() if each.condition in TROUBLES),
        is_partial=any(each.condition is Condition.SERVING for each in found.values()),
    )


def diagnose_check(evidence: Evidence, check: ServiceCheck) -> Finding:
    """Return what one check says."""
    own, address = evidence.find_sighting(evidence.holder, check.key), address_of(evidence, check)
    witnesses = {
        node: sighting
        for node in evidence.standbys
        if (sighting := evidence.find_sighting(node, check.key))
        if sighting.outcome.passes or address not in evidence.lost_addresses(node)
    }
    able = {node: each for node, each in witnesses.items() if each.outcome is not Outcome.CHECKER}
    could_ask = (x for x in evidence.standbys if address not in evidence.lost_addresses(x))
    is_awaited = any(node in evidence.observations for node in could_ask)
    if not able and own and not (own.outcome.passes and (witnesses or is_awaited)):
        able = {evidence.holder: own}
    if not evidence.standing.is_up or not (able or witnesses):
        is_serving = evidence.standing.is_up and passes_on_older_node(evidence.standing)
        return Finding(condition=Condition.SERVING if is_serving else Condition.UNCONFIRMED)
    outcomes = {each.outcome for each in able.values()}
    if any(each.passes for each in outcomes):
        return Finding(condition=Condition.SERVING)
    if outcomes <= {Outcome.CHECKER}:
        return Finding(condition=Condition.CHECKER_FAILS)
    if Outcome.MAINTENANCE in outcomes or (own and own.outcome is Outcome.MAINTENANCE):
        return Finding(condition=Condition.MAINTENANCE)
    if not evidence.has_ever_passed(check.key):
        return Finding(condition=Condition.NEVER_PASSED)
    is_denied = outcomes == {Outcome.MISSING}
    if is_denied and own and (own.outcome.is_timeout or own.outcome is Outcome.ERROR):
        able = {evidence.holder: own}  # A busy server may deny the page to the witnesses alone.
    witness = _choose_witness(able)
    seen = _while_connected(able[witness], evidence.link(witness, address))
    condition = _compare(evidence, seen, own, address)
    finding = _qualify(evidence, condition, seen)
    if condition is not Condition.BLOCKED or witness in (evidence.holder, *evidence.older):
        return finding
    back = evidence.find_sighting(evidence.holder, check.key, witness)
    is_mutual = back and back.has_passed and back.outcome in (*_NOT_CONNECTED, Outcome.NO_ANSWER)
    if len(able) == 1 and own and own.outcome.passes and is_mutual:
        finding = replace(finding, may_be_witness=True, may_be_harmless=True)
    return _confirm_block(finding, evidence.link(witness, address)) if address else finding


def _choose_witness(failing: Mapping[str, Sighting]) -> str:
    """Return the first to fail, unless another went on being served for long after that."""
    began_ms = {node: each.streak.first_ms for node, each in failing.items()}
    since_ms = max(began_ms.values()) - SPREAD_MS
    return min((x for x in began_ms if began_ms[x] >= since_ms), key=began_ms.__getitem__)


def _while_connected(seen: Sighting, link: Link) -> Sighting:
    """Timeouts from before a witness has got its network back say nothing about the server."""
    hears_address = link.hearing is not None and link.hearing.address
    back_ms = link.streak.first_ms if link.streak and hears_address else link.carrier_changed_ms
    if back_ms is None or back_ms <= seen.streak.first_ms:
        return seen
    first_ms, changed_ms = sorted((back_ms, seen.changed_ms))
    streak = _not_before(seen.streak, first_ms)
    return structs.replace(seen, streak=streak, changed_after_ms=changed_ms - first_ms)


def _qualify(evidence: Evidence, condition: Condition, seen: Sighting) -> Finding:
    """Return a finding with the reasons for which it may be mistaken."""
    traffic, holders = _traffic(evidence), evidence.observations.get(evidence.holder)
    is_hung = condition is Condition.HUNG
    sees_traffic = holders is not None and holders.traffic is not None
    is_blind = is_hung and not sees_traffic
    is_crowded = condition in (Condition.HUNG, Condition.ERRORS) and traffic.working >= CROWD
    has_clients = condition in (Condition.BLOCKED, Condition.HUNG) and _is_since(
        evidence, traffic.reply_age_ms, seen.changed_ms
    )
    return Finding(
        condition=condition,
        # A server that has just come up under load is slow, however long it was down before.
        streak=_not_before(seen.streak, seen.changed_ms) if is_hung else seen.streak,
        outcome=seen.outcome,
        may_be_load=is_blind or is_crowded,
        is_uncrowded=condition is Condition.ERRORS and sees_traffic and not is_crowded,
        may_be_harmless=is_blind or has_clients or seen.outcome is Outcome.MISSING,
    )


def address_of(evidence: Evidence, check: ServiceCheck) -> str:
    """Return the address in whose network a check's requests arrive; "" if that is unknown."""
    host, addresses = parse_target(check.url).host, evidence.watched.addresses
    return host if host in addresses else next(iter(addresses), "")


def _compare(evidence: Evidence, seen: Sighting, own: Sighting | None, address: str) -> Condition:
    """Explain a witness's failure with the active node's own request and its traffic."""
    traffic, began_ms = _traffic(evidence), seen.changed_ms
    # A full queue drops new connections as a firewall does.
    is_waiting = seen.outcome is Outcome.NO_ANSWER or (
        seen.outcome is Outcome.UNREACHABLE and traffic.queued > 0
    )
    is_shedding = seen.status == HTTPStatus.SERVICE_UNAVAILABLE and traffic.working >= CROWD
    if (is_waiting or is_shedding) and _completes_requests(evidence, seen):
        return Condition.OVERLOADED
    if _turns_away_excess(evidence, seen):
        return Condition.OVERLOADED
    if own is None or own.outcome is Outcome.CHECKER or seen.outcome is Outcome.UNAVAILABLE:
        return Condition.UNCONFIRMED
    if own.outcome.passes and not overlap(own.streak, _not_before(seen.streak, began_ms)):
        return Condition.UNCONFIRMED
    if is_waiting and own.outcome.is_timeout:
        return Condition.HUNG
    if own.outcome is Outcome.REFUSED and seen.outcome in _NOT_CONNECTED:
        return Condition.REFUSING
    if seen.outcome in _NOT_CONNECTED:
        has_new_clients = any(
            address in ("", each.address) and seen.port in (0, each.port)
            for each in traffic.new_clients
            if _is_since(evidence, each.age_ms, began_ms)
        )
        # New clients prove little if what they get is an error page.
        is_served = has_new_clients and own.outcome not in (Outcome.ERROR, Outcome.MISSING)
        return Condition.CHECKER_FAILS if is_served else Condition.BLOCKED
    if own.outcome is not Outcome.SERVED:
        return Condition.HUNG if is_waiting else Condition.ERRORS
    if not is_waiting:
        return Condition.CHECKER_FAILS
    # The server answers its own node, so it is slow, or its answers get lost as with a wrong MTU.
    is_idle = own.streak.ended_ms - own.streak.last_ms < QUICK_MS and not traffic.queued
    return Condition.BLOCKED if is_idle else Condition.OVERLOADED


def _completes_requests(evidence: Evidence, seen: Sighting) -> bool:
    """The kernel counts a proxy's timeout page as a reply. A patient request shows which it is."""
    patient = evidence.find_sighting(evidence.holder, seen.check, PATIENTLY)
    if patient is not None and patient.streak.last_ms >= seen.changed_ms:
        took_ms = patient.streak.ended_ms - patient.streak.last_ms
        is_recent = seen.streak.last_ms - patient.streak.ended_ms < max(REPLY_MS_MAX, 2 * took_ms)
        if patient.outcome.passes and is_recent and _traffic(evidence).reply_age_ms is None:
            return True
        if patient.outcome is Outcome.ERROR and patient.status != HTTPStatus.SERVICE_UNAVAILABLE:
            return False
    return _is_since(evidence, _traffic(evidence).reply_age_ms, seen.changed_ms)


def _turns_away_excess(evidence: Evidence, seen: Sighting) -> bool:
    """A full queue may give any error at once, such as 502 with PHP-FPM. So does a dead backend.

    The difference is that many other requests wait, and get their answers.
    """
    traffic, took_ms = _traffic(evidence), seen.streak.ended_ms - seen.streak.last_ms
    is_prompt = seen.outcome is Outcome.ERROR and took_ms < QUICK_MS
    has_answers = _is_since(evidence, traffic.awaited_age_ms, seen.changed_ms)
    return is_prompt and traffic.working >= CROWD and has_answers


def _confirm_block(finding: Finding, link: Link) -> Finding:
    """Blame the active node only for the time in which the witness is known to be connected."""
    is_connected = link.hearing is None or link.hearing.address or link.hearing.gateway
    if not (
        is_connected and link.streak and finding.streak and overlap(link.streak, finding.streak)
    ):
        return Finding(condition=Condition.UNCONFIRMED)
    return replace(finding, streak=_not_before(finding.streak, link.streak.first_ms))


def _traffic(evidence: Evidence) -> Traffic:
    seen = evidence.observations.get(evidence.holder)
    return seen.traffic if seen and seen.traffic else Traffic()


def _is_since(evidence: Evidence, age_ms: int | None, began_ms: int) -> bool:
    """Say whether an event of the traffic is recent, and came clearly after a failure began."""
    if age_ms is None or age_ms > REPLY_MS_MAX:
        return False
    return evidence.observations[evidence.holder].traffic_ms - age_ms > began_ms + TRANSIT_MS


def _not_before(streak: Streak, first_ms: int) -> Streak:
    return Streak(
        first_ms=max(streak.first_ms, first_ms), last_ms=streak.last_ms, ended_ms=streak.ended_ms
    )
