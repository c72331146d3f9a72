"""Names of node attributes: which the cluster acts on, and which resource one belongs to."""

from collections.abc import Iterable

from paceline.model.failures import COUNTS
from paceline.model.identifiers import base_name

TERMINATE, SHUTDOWN = "terminate", "shutdown"
TERMINATE_BY = "#terminate-by"
"""The user who set `terminate`."""
WHOLE_STOP = "paceline-stop-all"
"""Set with `shutdown`, and to the same time, by a command that stops all nodes that are online."""
PATCH_PROGRESS = "paceline-patch"
"""`RUN PHASE [FAILURE]` on each node of an unfinished `cluster patch`."""
FENCE_TEST_PROBLEM = "paceline-fence-test"
PROMOTION_SCORE = "master-"
RESOURCE_PREFIXES = (*COUNTS, PROMOTION_SCORE)
"""The cluster reads what follows one of these as the name of a resource."""
_OF_THE_NODE = frozenset(
    {"site-name", "probe_complete", "resource-discovery-enabled", FENCE_TEST_PROBLEM}
)
"""Names that the cluster uses itself, and that only look as if named after a resource."""


def is_internal(name: str) -> bool:
    """Say whether only the cluster sets this attribute: a node's identity, its unfencing."""
    return name.startswith("#") and not name.startswith("#health")


def resource_of(name: str) -> str:
    """Return the resource of a fail count, failure time or promotion score; "" for other names."""
    prefix = next((each for each in RESOURCE_PREFIXES if name.startswith(each)), None)
    return "" if prefix is None else base_name(name.removeprefix(prefix).partition("#")[0])


def find_sharing_clone(name: str, cloned: Iterable[str]) -> str | None:
    """Return the cloned resource whose agent may set this attribute on other nodes, if any.

    That is its promotion score, or `R-*`, `R_*` or `*-R`. The longest name that fits wins, so
    `db` does not get the attributes of `db-2`.
    """
    if name.startswith(("#", *COUNTS)) or name in _OF_THE_NODE:
        return None
    if name.startswith(PROMOTION_SCORE):
        return next((each for each in cloned if each == resource_of(name)), None)
    fitting = (
        each
        for each in cloned
        if name.startswith((f"{each}-", f"{each}_")) or name.endswith(f"-{each}")
    )
    return max(fitting, key=len, default=None)
