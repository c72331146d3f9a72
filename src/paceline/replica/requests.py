"""What a local client may ask of the replica, and how it is answered.

The sender's daemon has checked schema and permission before; the replica decides by versions and
the view only (DESIGN 2).
"""

from enum import StrEnum

from msgspec import Struct

from paceline.model.identifiers import NodeName
from paceline.model.status import ChangeOrigin


class Configure(Struct, frozen=True, gc=False, kw_only=True, tag="Configure"):
    """Replace the configuration, if its version is still `based_on`.

    `configuration` is the whole `<cib>` document without status. `is_forced` accepts it without
    quorum, marked as not safe (DESIGN 3). `is_repeated`: it was asked before, perhaps elsewhere,
    and may have taken effect where these members cannot know of it. `wants_durable`: do not
    answer "not yet safe" while waiting may still make it safe (`DURABLE_WAIT_MS`).
    """

    based_on: str
    configuration: bytes
    origin: ChangeOrigin
    is_forced: bool = False
    is_repeated: bool = False
    wants_durable: bool = False
    continues: int = 0
    """The epoch that the same command made with its previous change; 0 for its first."""


class SetAttributes(Struct, frozen=True, gc=False, kw_only=True, tag="SetAttributes"):
    """Set transient attributes of a node: (name, value) pairs; None deletes.

    A value `++` or `+=N` adds to the number that is there (INFINITY stays), as attrd does. What it
    means for resources is decided after `delay_ms` without another such change: a ping target that
    dies is noticed by one node after the other.
    """

    node: NodeName
    values: tuple[tuple[str, str | None], ...]
    delay_ms: int = 0
    is_private: bool = False


class ClearHistory(Struct, frozen=True, gc=False, kw_only=True, tag="ClearHistory"):
    """Forget results so that they are probed again.

    Empty `resources` or `nodes` mean all. `only_failed` forgets failures and fail counts only
    (cleanup); without it everything is forgotten (refresh). `task` and `interval_ms` narrow it.
    `user` and `origin` say who asked on which node, for the history.
    """

    resources: tuple[str, ...] = ()
    nodes: tuple[NodeName, ...] = ()
    only_failed: bool = True
    task: str = ""
    interval_ms: int | None = None
    user: str = ""
    origin: str = ""


class DeclareFailed(Struct, frozen=True, gc=False, kw_only=True, tag="DeclareFailed"):
    """A person or program says that a resource has failed on a node: it is recovered."""

    resource: str
    node: NodeName


class SetTicket(Struct, frozen=True, gc=False, kw_only=True, tag="SetTicket"):
    """Change a ticket: (name, value) pairs among granted, standby and others; None deletes."""

    ticket: str
    values: tuple[tuple[str, str | None], ...]
    is_removed: bool = False
    wants_durable: bool = False
    """As for `Configure`."""


class FenceNode(Struct, frozen=True, gc=False, kw_only=True, tag="FenceNode"):
    """Fence a node by hand: `task` is on, off or reboot. Answered when it ended."""

    target: NodeName
    task: str
    client: str
    delay_ms: int = 0


class ConfirmOff(Struct, frozen=True, gc=False, kw_only=True, tag="ConfirmOff"):
    """A person says that the node is off (`pcs stonith confirm`). Kept with the caller's name."""

    target: NodeName
    user: str


class ForgetFencing(Struct, frozen=True, kw_only=True, tag="ForgetFencing"):
    """Drop what is on record of fencing that ended; of one target, or (an empty name) of all."""

    target: NodeName


class ForgetNode(Struct, frozen=True, gc=False, kw_only=True, tag="ForgetNode"):
    """Drop everything known of a node that was removed from the cluster.

    With fencing on, one that was lost is kept until it is off, or `is_off` vouches for that.
    One with activation records is kept until they have ended.
    """

    node: NodeName
    is_off: bool = False


class ReleaseActivation(Struct, frozen=True, gc=False, kw_only=True, tag="ReleaseActivation"):
    """An administrator confirms that a resource is not active on a node (`paceline release`)."""

    resource: str
    node: NodeName
    user: str


class Shutdown(Struct, frozen=True, gc=False, kw_only=True, tag="Shutdown"):
    """This node leaves cleanly: its resources are stopped or moved, then `Left`, then `Leave`."""


Request = (
    Configure
    | SetAttributes
    | ClearHistory
    | DeclareFailed
    | SetTicket
    | FenceNode
    | ConfirmOff
    | ForgetFencing
    | ForgetNode
    | ReleaseActivation
    | Shutdown
)


class Outcome(StrEnum):
    """How a request ended."""

    ACKNOWLEDGED = "acknowledged"
    """Done, and durable where the request changes the configuration."""
    NOT_YET_SAFE = "not-yet-safe"
    """Accepted, but not on enough disks; `detail` says what it waits for."""
    REFUSED = "refused"
    """Nothing was changed; `code` and `detail` say why (`version-moved`, `no-quorum`, ...)."""
    FAILED = "failed"
    """It was tried and failed (a fencing)."""
    UNKNOWN = "unknown"
    """Nobody can say whether it took effect; ask again with the same id."""


SURVIVORS_ONLY = "on-survivors-only"
"""The code of a change that is not yet safe, and that no waiting can make safer: every member has
it on disk, and the cluster carries on without the absent nodes, which it will not fence."""


class RequestAnswer(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to one request. `version` is the configuration's version after it."""

    outcome: Outcome
    code: str = ""
    detail: str = ""
    version: str = ""
