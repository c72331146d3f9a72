"""Decide whether another node's watchdog counts as its fencing (ADR 14).

With a `Guarded` entry, a node promises to feed its watchdog only on proof of quorum (`watchdog`).
It is then reset within twice the watchdog's timeout after it has lost quorum. So the others may
treat it as fenced after `stonith-watchdog-timeout`, if it cannot have had quorum in that time.

A paused virtual machine breaks that promise. So `orders` does not rely on it for a node that may
have a shared disk in use (`cib.fencing.paused_guests`).
"""

from paceline.model.identifiers import NodeName
from paceline.replica.log.disarmed import is_disarmed
from paceline.replica.log.tables import State, Watchdog
from paceline.replica.log.views import View, votes_of
from paceline.replica.member.settings import Settings

TIMES_MIN = 2
"""The wait must cover the watchdog's timeout twice: the last proof allows feeding for one timeout,
and the watchdog then needs another to expire.
"""


def find_watchdog(state: State, node: NodeName) -> Watchdog | None:
    """Return the promise of the node's latest known incarnation, or None if it has made none."""
    row, watchdog = state.nodes.get(node), state.watchdogs.get(node)
    if row is None or watchdog is None or not watchdog.reset_ms:
        return None
    is_same_life = (watchdog.boot_id, watchdog.incarnation) == (row.boot_id, row.incarnation)
    return watchdog if is_same_life else None


def is_long_enough(watchdog: Watchdog, settings: Settings) -> bool:
    """Return whether `stonith-watchdog-timeout` is at least twice this watchdog's timeout."""
    return settings.watchdog_timeout_ms >= TIMES_MIN * watchdog.reset_ms


def why_not_counted(state: State, view: View, settings: Settings, target: NodeName) -> str:
    """Return why the target's watchdog does not count as its fencing, or "" if it does."""
    watchdog = find_watchdog(state, target)
    if settings.watchdog_timeout_ms <= 0:
        return "stonith-watchdog-timeout is not set"
    if watchdog is None:
        return f"{target} has not reported a usable watchdog"
    if why_outdated := why_promise_outdated(state, view, target):
        return why_outdated
    if not is_long_enough(watchdog, settings):
        return f"stonith-watchdog-timeout is less than twice the timeout of {target}'s watchdog"
    if not excludes_others(view):
        return "this partition has no majority of all votes, so another one may have quorum"
    return ""


def why_promise_outdated(state: State, view: View, target: NodeName) -> str:
    """Return why the target may have ended its promise unheard, or "" if it cannot have.

    An awaited node may have had quorum without these members. It could then leave with resources
    running and disarm its watchdog (`log.disarmed`).
    """
    if is_disarmed(state, target):
        return f"{target} is disarmed"
    row = state.nodes.get(target)
    is_awaited = row is not None and row.node_id in view.proposal.awaited
    return f"{target} may have gone on alone, and stopped its watchdog since" if is_awaited else ""


def excludes_others(view: View) -> bool:
    """Return whether it is impossible for nodes outside this view to have quorum.

    That is so if the view has quorum and more than half of all configured votes. A quorum device's
    votes count for the view, because the device votes for only one partition.
    """
    hello = view.proposal.hellos[0]
    present = [member.node_id for member in view.proposal.members]
    votes = hello.votes or tuple((node_id, 1) for node_id, _ in hello.nodes)
    held = sum(count for node_id, count in votes if node_id in present)
    total = sum(count for _, count in votes)
    return view.is_quorate and 2 * (held + hello.device_votes) > total + hello.device_votes


def has_lowered_quorum(view: View) -> bool:
    """Return whether some members could keep quorum while the others gain a majority.

    That is so after the expected votes were lowered, until enough nodes have returned. These
    members would then go on feeding their watchdogs, so they must not promise a reset.
    """
    hello = view.proposal.hellos[0]
    total = sum(count for _, count in votes_of(view.proposal.hellos)) + hello.device_votes
    return any(0 < 2 * each.quorum_votes < total for each in view.proposal.hellos)


def has_watchdog_fencing(state: State, view: View | None, settings: Settings) -> bool:
    """Return whether the cluster can fence by watchdog: some node's would count if it were lost.

    Two nodes without a quorum device never can, because both keep quorum in a split brain.
    """
    if settings.watchdog_timeout_ms <= 0:
        return False
    if view is not None and any(hello.is_two_node for hello in view.proposal.hellos):
        return False
    if view is not None and not view.is_quorate and settings.no_quorum_policy != "ignore":
        return True  # A node that has booted can announce its watchdog only with quorum.
    if view is not None and has_lowered_quorum(view):
        return True  # The nodes announce their watchdogs again when enough of them are back.
    found = (find_watchdog(state, name) for name, _ in state.watchdogs.items())
    return any(watchdog is not None and is_long_enough(watchdog, settings) for watchdog in found)
