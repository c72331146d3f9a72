"""Where a command's configuration comes from and goes to: a file, or the live cluster."""

from typing import TYPE_CHECKING, NamedTuple, Protocol

from paceline.model.errors import PacelineError
from paceline.ports.daemon import ChangeAnswer

if TYPE_CHECKING:  # its library is slow to load, and commands on a file need none of it
    from paceline.model.status import ClusterStatus

NO_QUORUM = "no-quorum"
"""The code of a change that was refused for lack of quorum; a forced one is taken."""
NODE_ABSENT = "node-absent"
"""The code of a change that must wait for an absent or unprobed node; a forced one is taken."""


class VersionMovedError(PacelineError):
    """Somebody else changed the configuration since it was read; read it again and retry."""


class CibSnapshot(NamedTuple):
    """The configuration as it was read. A tuple, because dataclasses are slow to load.

    `document` is the whole `<cib>`; from a file it has a `<status>` section, from the live cluster
    `status` holds the same as a record and the section is missing. `version` is opaque: it goes
    back with a push.
    """

    document: bytes
    version: str
    status: "ClusterStatus | None" = None
    is_pending: bool = False
    """The document has a change that is not yet durable."""
    is_partial: bool = False
    """ACLs hide from the user some of what the scheduler decides by."""
    is_read_only: bool = False
    """ACLs allow the user no change at all."""


class PushOutcome(NamedTuple):
    """What came of a push; `waits_for` says why an accepted change is not yet safe (DESIGN 5)."""

    is_safe: bool = True
    waits_for: str = ""
    is_final: bool = False
    """It is not safe, and waiting cannot help: the cluster carries on without the absent nodes."""


def outcome_of(answer: ChangeAnswer) -> PushOutcome | None:
    """Return the outcome that the daemon's answer to a change means; None if it was not taken."""
    if answer.is_not_yet_safe:
        is_final = answer.code == "on-survivors-only"
        return PushOutcome(is_safe=False, waits_for=answer.waits_for, is_final=is_final)
    return PushOutcome() if answer.is_ok else None


class CibStore(Protocol):
    """A configuration that can be read and replaced as a whole (compare and set)."""

    @property
    def is_live(self) -> bool:
        """Say whether this is the running cluster, not a file."""
        ...

    def read(self) -> CibSnapshot:
        """Return the configuration as it is now.

        Raises UnreachableError where there is no running cluster, InvalidRequestError where the
        file cannot be read.
        """
        ...

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the configuration, if it is still the one that `based_on` names.

        Raises VersionMovedError, UnreachableError, InvalidRequestError (refused, with the reason).
        """
        ...
