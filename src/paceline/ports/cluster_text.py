"""The status of this node's cluster, as its command line prints it."""

from typing import Protocol


class ClusterText(Protocol):
    """What a user here would see."""

    def status(self, *, is_full: bool, hides_inactive: bool, is_json: bool = False) -> str:
        """Return what `pcs status` prints. Raises UnreachableError with its words."""
        ...

    def overview(self) -> str:
        """Return what `pcs overview` prints as JSON. Raises UnreachableError with its words."""
        ...
