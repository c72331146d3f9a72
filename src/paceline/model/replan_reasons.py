"""Word the replica's reasons, for a new plan or for an answer, for users."""

_REPLAN_TEXTS = {
    "history was cleared": "a resource cleanup or refresh was requested",
    "a new view": "the cluster membership changed",
    "is a new life, and not barred any more": "has restarted and is no longer barred",
    "resets itself when it is lost": "reported that it has a watchdog for self-fencing",
    "the wait for nodes not seen is over": "the startup wait for missing nodes ended",
    "results came while the plan was computed": "new results arrived during scheduling",
    "more is to be done after the last plan": "more actions remained after the last plan",
    "what the plan had to leave out is settled": "deferred actions became possible",
    "is settled": "was resolved",
    "is taken": "was established",
    "is handed-on": "was handed over to another node",
    "wants to leave": "is shutting down",
    "was forgotten": "was removed",
    "was fenced by hand": "was fenced manually",
    "the member that fenced began anew or was cut off": "the node that ran the fencing has "
    "restarted or was cut off",
}
"""Endings of the replica's reasons, and how users read them."""


def replan_text(reason: str) -> str:
    """Return one of those reasons as users read it.

    The reason itself is replicated state, so it must stay the same in every release.
    """
    for ending, text in _REPLAN_TEXTS.items():
        if reason.endswith(ending):
            return reason.removesuffix(ending) + text
    return reason
