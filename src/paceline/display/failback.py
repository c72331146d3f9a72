"""Say why a service does not run on its preferred node."""

from paceline.display.dates import length_text
from paceline.model.service.preference import FAILBACK_PREFIX, FailbackState
from paceline.model.snapshot import Snapshot
from paceline.services.preference import read_preferences

_STATES: dict[str, str] = {
    FailbackState.DUE: "That time is over, so it moves as soon as the node may run it.",
    FailbackState.WAITING: "The node is healthy now.",
    FailbackState.BACKING_OFF: "The last failback failed, so this one waits some minutes.",
    FailbackState.UNEXAMINED: "The node has not been examined yet.",
    FailbackState.AVOIDED: "The node is marked, is not ready, or has lost the network.",
    FailbackState.FAILED: "A failure there has to expire first, or be cleaned up.",
    FailbackState.NEEDS_DOWN: "It also waits for the services that it needs.",
    FailbackState.NO_SERVER: "Its server is not running there.",
    FailbackState.CHECK_FAILS: "Its check does not pass there.",
}


def failback_text(now: Snapshot, resource: str) -> str:
    """Return the preference, and what a failback waits for; "" without a preferred node."""
    if (preference := read_preferences(now.configuration).get(resource)) is None:
        return ""
    node = next((x for x in now.status.nodes if x.name == preference.node and x.is_online), None)
    state = dict(node.attributes).get(FAILBACK_PREFIX + resource, "") if node else ""
    return (
        f"It returns to {preference.node} when that node has been healthy for "
        f"{length_text(preference.after_ms)}. "
        + (_STATES.get(state, "") if node else "The node is offline.")
    ).rstrip()
