"""When a lost node's own watchdog counts as its fencing (docs/internals/adr/0014).

A node says `Guarded`: it is fed on proof only, so that it is reset at most twice its watchdog's own
time after the others lost it. They wait for `stonith-watchdog-timeout`, in views without it.
"""

from paceline.model.identifiers import NodeName
from paceline.replica.log.tables import State, Watchdog
from paceline.replica.log.views import View
from paceline.replica.member.settings import Settings

TIMES_MIN = 2
"""How many times a watchdog's own time must be over: once it is still fed, once it counts."""


def find_watchdog(state: State, node: NodeName) -> Watchdog | None:
    """Return what the newest known life of a node said of its watchdog; None: nothing."""
    row, watchdog = state.nodes.get(node), state.watchdogs.get(node)
    if row is None or watchdog is None or not watchdog.reset_ms:
        return None
    is_same_life = (watchdog.boot_id, watchdog.incarnation) == (row.boot_id, row.incarnation)
    return watchdog if is_same_life else None


def is_long_enough(watchdog: Watchdog, settings: Settings) -> bool:
    """Say whether the configured time leaves the watchdog its own."""
    return settings.watchdog_timeout_ms >= TIMES_MIN * watchdog.reset_ms


def why_not_counted(state: State, view: View, settings: Settings, target: NodeName) -> str:
    """Return why a node does not count as reset by its watchdog after a while; "" where it does."""
    watchdog = find_watchdog(state, target)
    if settings.watchdog_timeout_ms <= 0:
        return "stonith-watchdog-timeout is not set"
    if watchdog is None:
        return f"{target} did not say that a watchdog guards it"
    if not is_long_enough(watchdog, settings):
        return f"stonith-watchdog-timeout is less than twice the time of {target}'s watchdog"
    if not excludes_others(view):
        return "others may have quorum, too: these are not more than half of all votes"
    return ""


def excludes_others(view: View) -> bool:
    """Say whether nobody outside of the view can have quorum.

    Its members hold more than half of all configured votes, a quorum device's among them.
    """
    hello = view.proposal.hellos[0]
    present = [member.node_id for member in view.proposal.members]
    votes = hello.votes or tuple((node_id, 1) for node_id, _ in hello.nodes)
    held = sum(count for node_id, count in votes if node_id in present)
    total = sum(count for _, count in votes)
    return view.is_quorate and 2 * (held + hello.device_votes) > total + hello.device_votes


def has_watchdog_fencing(state: State, view: View | None, settings: Settings) -> bool:
    """Say whether watchdogs are a way to fence here: some node's would count if it were lost.

    Not where two nodes have no quorum device: after a cut both go on.
    """
    if settings.watchdog_timeout_ms <= 0:
        return False
    if view is not None and any(hello.is_two_node for hello in view.proposal.hellos):
        return False
    if view is not None and not view.is_quorate and settings.no_quorum_policy != "ignore":
        return True  # A node that has booted can announce its watchdog only with quorum.
    found = (find_watchdog(state, name) for name, _ in state.watchdogs.items())
    return any(watchdog is not None and is_long_enough(watchdog, settings) for watchdog in found)
