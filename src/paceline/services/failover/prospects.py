"""Say whether a standby would serve the clients better than the active node does."""

from paceline.model.service.decision import Condition, Prospect
from paceline.model.service.observation import Outcome, Sighting, Streak
from paceline.model.service.readiness import (
    BAD_ADDRESS,
    BAD_INTERFACE,
    CERTIFICATE_EXPIRED,
    FIREWALL,
    NO_ROUTE,
    SERVER_SILENT,
)
from paceline.services.failover.diagnosis import Finding
from paceline.services.failover.evidence import Evidence, overlap
from paceline.services.failover.marks import NETWORK_MARKS

ANSWER_MS_MAX = 4_000
"""How old a standby's answer may be when the service is sent there."""
CARRIER_BACK_MS = 3_000
"""After a switch has restarted, its ports come up one after another."""
_BARRIERS = (CERTIFICATE_EXPIRED, FIREWALL, NO_ROUTE, BAD_ADDRESS, BAD_INTERFACE)
"""These obstacles can keep all clients from a server that passes the check at its own address."""


def assess(evidence: Evidence, finding: Finding, node: str, now_ms: int) -> Prospect:
    """Return a standby's prospect."""
    if not _has_network(evidence, finding, node, now_ms):
        return Prospect.NO_NETWORK
    if evidence.fails_command(node):
        return Prospect.DOUBTFUL if _is_dead(finding) else Prospect.FAILS
    prospect = _ask_warm(evidence, finding, node, now_ms)
    obstacles = set(evidence.standing.not_ready.get(node, ()))
    if prospect is Prospect.ANSWERS and obstacles - {SERVER_SILENT}:  # Its answer is newer.
        return Prospect.READY if obstacles.isdisjoint(_BARRIERS) else Prospect.DOUBTFUL
    if prospect is Prospect.READY and (obstacles or is_last_seen_cut_off(evidence, node)):
        return Prospect.DOUBTFUL
    return prospect


def passes_check(evidence: Evidence, finding: Finding, node: str, now_ms: int) -> bool:
    """Say whether a standby's warm server passes the check that fails on the active node."""
    return _ask_warm(evidence, finding, node, now_ms) is Prospect.ANSWERS


def is_last_seen_cut_off(evidence: Evidence, node: str) -> bool:
    """Say whether a node stopped reporting while it lacked the network. That may be long over."""
    return node not in evidence.observations and evidence.standing.marks[node] in NETWORK_MARKS


def own_sightings(evidence: Evidence, node: str) -> list[Sighting]:
    """Return what a warm server has answered at its node's address: to itself and to the holder."""
    checks = _proven_checks(evidence)
    found = [evidence.find_sighting(node, check, node) for check in checks]
    found += (_from_holder(evidence, check, node) for check in checks)
    return [each for each in found if each is not None]


def _from_holder(evidence: Evidence, check: str, node: str) -> Sighting | None:
    """That request tests the way to a standby. An error page may be meant for the holder alone."""
    seen = evidence.find_sighting(evidence.holder, check, node)
    return None if seen and seen.outcome in (Outcome.MISSING, Outcome.ERROR) else seen


def is_telling(evidence: Evidence, sighting: Sighting) -> bool:
    """Say whether a request to a node's own address shows a fault of that node."""
    if sighting.outcome.passes or sighting.outcome is Outcome.CHECKER:
        return False
    if sighting.outcome is Outcome.MAINTENANCE or sighting.has_passed:
        return True
    # Some servers have their site only at the virtual IP. Then it has passed on no node.
    alike = (evidence.find_sighting(each, sighting.check, each) for each in evidence.observations)
    # A firewall may allow only the virtual IP, and nothing filters a node's request to itself.
    is_filtered = sighting.outcome in (Outcome.UNREACHABLE, Outcome.REFUSED)
    return not is_filtered and any(each and each.has_passed for each in alike)


def _has_network(evidence: Evidence, finding: Finding, node: str, now_ms: int) -> bool:
    if finding.condition is Condition.NO_ROUTE and not evidence.standing.routes.get(node):
        return False
    changes = (evidence.link(node, each).carrier_changed_ms for each in evidence.watched.addresses)
    if any(each is not None and now_ms - each < CARRIER_BACK_MS for each in changes):
        return False
    lost, lost_now = evidence.lost_addresses(node), evidence.lost_addresses(evidence.holder)
    if finding.condition in (Condition.NO_CARRIER, Condition.CUT_OFF):
        return lost < lost_now
    return not lost or (lost <= lost_now and len(lost) < len(evidence.watched.addresses))


def _proven_checks(evidence: Evidence) -> list[str]:
    keys = (each.key for each in evidence.watched.checks if evidence.watched.is_warm)
    return [key for key in keys if evidence.has_ever_passed(key)]


def _is_dead(finding: Finding) -> bool:
    """No node can be worse than one without a carrier, so no answer is waited for."""
    return finding.condition is Condition.NO_CARRIER and not finding.is_partial


def _ask_warm(evidence: Evidence, finding: Finding, node: str, now_ms: int) -> Prospect:
    """A standby is better if it passes a check that fails now, and no other check would suffer."""
    checks, seen = _proven_checks(evidence), evidence.observations.get(node)
    can_be_asked = checks and seen and (seen.address or not evidence.watched.requests)
    if _is_dead(finding) or not can_be_asked or finding.streak is None:
        return Prospect.READY
    found = {x: _ask_check(evidence, finding, finding.streak, node, x, now_ms) for x in checks}
    order = list(Prospect)
    gained = (each for key, each in found.items() if key in (finding.failing or checks))
    kept = (each for key, each in found.items() if key not in (finding.failing or checks))
    if (command := evidence.watched.command) and command.key in finding.failing:
        # The command speaks for a server that can be asked only at the virtual IP.
        kept = (each for each in kept if each is not Prospect.READY)
    return max((min(gained, key=order.index), *kept), key=order.index)


def _ask_check(
    evidence: Evidence, finding: Finding, trouble: Streak, node: str, check: str, now_ms: int
) -> Prospect:
    own = evidence.find_sighting(node, check, node)
    if own is None:
        return Prospect.UNASKED
    if not own.outcome.passes:
        return Prospect.FAILS if is_telling(evidence, own) else Prospect.READY
    if now_ms - own.streak.ended_ms > ANSWER_MS_MAX or not overlap(own.streak, trouble):
        return Prospect.UNASKED
    remote = _from_holder(evidence, check, node)
    if remote and not remote.outcome.passes:
        if _is_holder_shut_in(evidence, finding, node):
            return Prospect.READY
        if remote.has_passed and is_telling(evidence, remote):
            return Prospect.FAILS
    return Prospect.ANSWERS


def _is_holder_shut_in(evidence: Evidence, finding: Finding, node: str) -> bool:
    """Say whether the active node's trouble may also stop its own requests to a standby."""
    if finding.condition is Condition.CUT_OFF:
        return not evidence.hears_service(node)  # Otherwise it has only lost its gateway.
    return finding.condition in (Condition.NO_CARRIER, Condition.BLOCKED)
