"""Names of cluster options, old and new. Imports nothing, so that any tool can use it."""

FENCE_TESTS = "paceline-fence-tests"
"""When nodes are fenced for a test (`paceline.cib.features.fence_tests`)."""
HOLD = "paceline-adopt"
"""Set while the cluster migrates from or to Pacemaker (`cib.features.adoption_freeze`)."""

NEW_NAMES = {
    "fence-reaction": "fencing-reaction",
    "stonith-enabled": "fencing-enabled",
    "stonith-action": "fencing-action",
    "stonith-timeout": "fencing-timeout",
    "stonith-watchdog-timeout": "fencing-watchdog-timeout",
    "stonith-max-attempts": "fencing-max-attempts",
    "stop-orphan-resources": "stop-removed-resources",
    "stop-orphan-actions": "cancel-removed-actions",
    "no_quorum-policy": "no-quorum-policy",
    "no_quorum_policy": "no-quorum-policy",
    "symmetric_cluster": "symmetric-cluster",
    "stop_orphan_resources": "stop-removed-resources",
}
"""The current name of each renamed option, by its old name."""


def new_name(name: str) -> str:
    """Return the current name of an option."""
    return NEW_NAMES.get(name, name)


def names_of(name: str) -> tuple[str, ...]:
    """Return all names of an option in order of precedence: the current name first."""
    current = new_name(name)
    return (current, *(old for old, new in NEW_NAMES.items() if new == current))
