"""The requests that a local client can make of the replica, and their answers.

The daemon has already validated a request and checked its sender's permissions. The replica accepts
or refuses it only by versions and the view, so all members decide alike (DESIGN 2).
"""

from enum import StrEnum

from msgspec import Struct

from paceline.model.identifiers import NodeName
from paceline.model.status import ChangeOrigin


class Configure(Struct, frozen=True, gc=False, kw_only=True, tag="Configure"):
    """Replace the configuration, if its version is still `based_on` (compare and set).

    - `configuration` is the whole `<cib>` document without its status.
    - `is_forced` accepts the change without quorum. It is then not acknowledged (DESIGN 5).
    - `is_repeated` marks a retry. The first try, possibly on another node, may have taken effect
      without these members knowing it.
    - `wants_durable` delays the answer `NOT_YET_SAFE` while waiting may still get the change
      acknowledged, for up to `DURABLE_WAIT_MS`.
    """

    based_on: str
    configuration: bytes
    origin: ChangeOrigin
    is_forced: bool = False
    is_repeated: bool = False
    wants_durable: bool = False
    continues: int = 0
    """The configuration's epoch after the same command's previous change; 0 for its first."""


class SetAttributes(Struct, frozen=True, gc=False, kw_only=True, tag="SetAttributes"):
    """Set transient attributes of a node. `values` are (name, value) pairs, and None deletes.

    A value of `++` or `+=N` adds to the current number, as in Pacemaker; INFINITY is unchanged.
    With `delay_ms`, the scheduler reacts only after that long without another such change. That
    matters when a ping target fails, because the nodes notice it one after the other.
    """

    node: NodeName
    values: tuple[tuple[str, str | None], ...]
    delay_ms: int = 0
    is_private: bool = False


class ClearHistory(Struct, frozen=True, gc=False, kw_only=True, tag="ClearHistory"):
    """Clear the results of operations, so that the resources are probed again.

    Empty `resources` or `nodes` mean all. With `only_failed`, only failures and fail counts are
    cleared (cleanup); without it, everything is (refresh). `task` and `interval_ms` select one
    operation. `user` and `origin` record who asked and on which node, for the history.
    """

    resources: tuple[str, ...] = ()
    nodes: tuple[NodeName, ...] = ()
    only_failed: bool = True
    task: str = ""
    interval_ms: int | None = None
    user: str = ""
    origin: str = ""


class DeclareFailed(Struct, frozen=True, gc=False, kw_only=True, tag="DeclareFailed"):
    """Treat a resource as failed on a node, so that the cluster recovers it."""

    resource: str
    node: NodeName


class SetTicket(Struct, frozen=True, gc=False, kw_only=True, tag="SetTicket"):
    """Change a ticket. `values` are (name, value) pairs such as `granted`, and None deletes."""

    ticket: str
    values: tuple[tuple[str, str | None], ...]
    is_removed: bool = False
    wants_durable: bool = False
    """As for `Configure`."""


class FenceNode(Struct, frozen=True, gc=False, kw_only=True, tag="FenceNode"):
    """Fence a node manually. `task` is on, off or reboot. The answer comes when that has ended."""

    target: NodeName
    task: str
    client: str
    delay_ms: int = 0


class ConfirmOff(Struct, frozen=True, gc=False, kw_only=True, tag="ConfirmOff"):
    """An administrator confirms that a node is off (`pcs stonith confirm`). `user` is recorded."""

    target: NodeName
    user: str


class ForgetFencing(Struct, frozen=True, kw_only=True, tag="ForgetFencing"):
    """Clear the history of finished fencings of one target, or of all if `target` is empty."""

    target: NodeName


class ForgetNode(Struct, frozen=True, gc=False, kw_only=True, tag="ForgetNode"):
    """Delete the state of a node that has been removed from the cluster.

    With fencing on, a lost node is kept until it has been fenced, unless `is_off` confirms that it
    is off. A node with activation records is kept until they have ended.
    """

    node: NodeName
    is_off: bool = False


class ReleaseActivation(Struct, frozen=True, gc=False, kw_only=True, tag="ReleaseActivation"):
    """An administrator confirms that a resource is not active on a node (`paceline release`)."""

    resource: str
    node: NodeName
    user: str


class Shutdown(Struct, frozen=True, gc=False, kw_only=True, tag="Shutdown"):
    """Leave the cluster cleanly: stop or move this node's resources, send `Left`, and exit."""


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
    """It has taken effect. A change of the configuration is also on enough disks."""
    NOT_YET_SAFE = "not-yet-safe"
    """It has taken effect, but is not on enough disks yet. `detail` says what is missing."""
    REFUSED = "refused"
    """Nothing was changed; `code` and `detail` say why (`version-moved`, `no-quorum`, ...)."""
    FAILED = "failed"
    """A fencing was attempted, and failed."""
    UNKNOWN = "unknown"
    """It may or may not have taken effect. Retry with the same request id to find out."""


SURVIVORS_ONLY = "on-survivors-only"
"""The code of a `NOT_YET_SAFE` answer for which waiting will not help.

Every member has the change on disk, and the cluster continues without the absent nodes, which it is
not going to fence.
"""


class RequestAnswer(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to one request. `version` is the configuration's version after it."""

    outcome: Outcome
    code: str = ""
    detail: str = ""
    version: str = ""
