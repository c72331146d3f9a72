"""Why a witness gives a node no vote, as far as that node can see."""

from enum import StrEnum


class NoVote(StrEnum):
    """What a node finds when it looks at its own client, and tries the witness's port."""

    CLIENT_STOPPED = "client-stopped"
    UNKNOWN_NAME = "unknown-name"
    PORT_CLOSED = "port-closed"
    UNREACHED = "unreached"
    ANSWERS = "answers"
    """The port is open, so the witness itself withholds the vote."""
