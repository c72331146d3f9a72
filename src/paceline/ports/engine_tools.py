"""What Corosync says of itself for people, through its own tools."""

from typing import Protocol


class EngineTools(Protocol):
    """Corosync's words on membership and quorum, as its tools print them, and what they change."""

    def members_text(self) -> str:
        """Return the table of members (`Membership information`). Raises UnreachableError."""
        ...

    def quorum_text(self) -> str:
        """Return quorum, votes and members. Raises UnreachableError."""
        ...

    def links_text(self) -> str:
        """Return this node's links, and whom each reaches. Raises UnreachableError."""
        ...

    def reload(self) -> None:
        """Let Corosync on all nodes read corosync.conf again. Raises UnreachableError."""
        ...

    def find_conf_fault(self, text: str) -> str:
        """Return why Corosync would not start with this corosync.conf, or "" where it would."""
        ...

    def set_expected_votes(self, votes: int) -> None:
        """Change the running cluster's expected votes. Raises UnreachableError."""
        ...

    def suspend_device_votes(self) -> None:
        """Let this node's Corosync count no votes for the quorum device. Raises UnreachableError.

        That ends when another node joins, and when Corosync restarts or reloads its file.
        """
        ...

    def is_waiting_for_all(self) -> bool:
        """Say whether quorum waits for all nodes to be seen once. Raises UnreachableError."""
        ...

    def cancel_waiting_for_all(self) -> None:
        """Let quorum wait for nodes no longer. Raises UnreachableError."""
        ...


def reload_corosync(tools: EngineTools, *, has_new_token: bool) -> None:
    """Let Corosync on all nodes read its file again. Raises UnreachableError.

    Up to 3.1.10 it derives the links' pings from the token that it had before, so a new token
    takes a second reload.
    """
    tools.reload()
    if has_new_token:
        tools.reload()
