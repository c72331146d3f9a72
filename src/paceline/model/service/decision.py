"""The published result of the decision whether to move a service.

The deciding node keeps it in a private attribute, to explain itself and for its successor. Only
the marks reach the scheduler. Later releases may add fields; unknown ones are ignored.
"""

from collections.abc import Iterable
from contextlib import suppress
from enum import StrEnum

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.values.stored_json import parse_stored

AVOID_PREFIX, DECISION_PREFIX = "paceline-avoid-", "paceline-decision-"
"""Followed by the resource's id, these name the attributes for a mark and for a `Decision`."""
CHECK_FAILS = "check-fails"
"""The mark of a standby on which the check command fails. It is no successor."""


class Condition(StrEnum):
    """How a service is doing on its active node."""

    SERVING = "serving"
    UNCONFIRMED = "unconfirmed"
    """The observations are missing or incomplete."""
    OVERLOADED = "overloaded"
    """The check times out, and gets its right answers late."""
    MAINTENANCE = "maintenance"
    NEVER_PASSED = "never-passed"
    CHECKER_FAILS = "checker-fails"
    """The request could not be made, or the server turns away only the checking node."""
    NO_CARRIER = "no-carrier"
    CUT_OFF = "cut-off"
    """Another node reaches the gateway or other hosts, and the active node does not."""
    NO_ROUTE = "no-route"
    COMMAND_FAILS = "command-fails"
    """The administrator's check command says that the node cannot serve."""
    BLOCKED = "blocked"
    """The network works, and connections do not reach the server."""
    REFUSING = "refusing"
    ERRORS = "errors"
    HUNG = "hung"
    CRASHED = "crashed"
    """A database's monitor has found a fault that a restart in place would not fix."""


DOUBTS = (Condition.OVERLOADED, Condition.NEVER_PASSED, Condition.CHECKER_FAILS)
"""With these, a failing check does not show that clients are not served."""
NETWORK_TROUBLES = (Condition.NO_CARRIER, Condition.CUT_OFF, Condition.NO_ROUTE)
TROUBLES = (
    *NETWORK_TROUBLES,
    Condition.COMMAND_FAILS,
    *(Condition.BLOCKED, Condition.REFUSING, Condition.ERRORS, Condition.HUNG, Condition.CRASHED),
)
"""The conditions that a move can end."""


class State(StrEnum):
    """The states of the decision. `services.failover.decide` draws them."""

    STAYING = "staying"
    WAITING = "waiting"
    LEAVING = "leaving"
    MOVING = "moving"


class Reason(StrEnum):
    """Why a service stays or moves."""

    NO_TROUBLE = "no-trouble"
    """Its condition is none that a move can end."""
    TURNED_OFF = "turned-off"
    UNMANAGED = "unmanaged"
    UNOBSERVED = "unobserved"
    """The active node has a database's primary, and publishes no observations."""
    NEEDS_DOWN = "needs-down"
    """A service that it needs is down. That explains a failing server."""
    TOO_EARLY = "too-early"
    NO_BETTER_NODE = "no-better-node"
    BACKING_OFF = "backing-off"
    """Moving did not help, and is tried again after a pause."""
    NO_SAFE_HANDOVER = "no-safe-handover"
    """No standby could get all commits, or the trouble is left to the database's monitor."""
    TARGET_IS_BETTER = "target-is-better"
    TRIAL = "trial"
    TAKING_BACK = "taking-back"


class Prospect(StrEnum):
    """What a move to a standby promises, best first."""

    ANSWERS = "answers"
    """Its warm server has just passed the check."""
    READY = "ready"
    """Nothing speaks against it, and only a move can tell."""
    DOUBTFUL = "doubtful"
    """It is not ready, or it lacked the network when it last reported."""
    UNASKED = "unasked"
    """Its answer is still missing."""
    FAILS = "fails"
    """Its warm server fails the check too."""
    NO_NETWORK = "no-network"


class Decision(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What `node` has decided about a service that is active on `holder`, or is leaving it.

    While moves have not yet proved to help, `trouble` is why the service last left a node, `tried`
    has the nodes on which it failed, oldest first, and `rounds` counts the moves after the first.
    """

    resource: str
    node: str
    state: State
    condition: Condition
    reason: Reason
    holder: str = ""
    prospects: tuple[tuple[str, Prospect], ...] = ()
    targets: tuple[str, ...] = ()
    may_abort: bool = False
    """The node that it leaves may abort its connections, because no standby needs them."""
    had_route: bool = False
    """The service has had a default route, so a holder without one has lost it."""
    has_served: bool = False
    """The server has passed its checks since its last start, so a closed port is no slow start."""
    is_partial: bool = False
    """Some clients are served in spite of the trouble."""
    may_be_load: bool = False
    """Many requests are in progress, so a move waits for the deadline."""
    home: str = ""
    """The first of `tried`."""
    trouble: Condition | None = None
    tried: tuple[str, ...] = ()
    rounds: int = 0
    needs: tuple[str, ...] = ()
    """The services that `NEEDS_DOWN` is about; empty with any other reason."""


def decisions_in(attributes: Iterable[tuple[str, str]]) -> list[Decision]:
    """Return the decisions among a node's attributes. Unreadable ones are left out."""
    found = []
    for name, value in attributes:
        if name.startswith(DECISION_PREFIX):
            with suppress(ValueError):
                read = parse_stored(value, Decision)  # 0.7.0 gives `needs` with another reason.
                found.append(replace(read, reason=Reason.NEEDS_DOWN) if read.needs else read)
    return found


def find_decision(decisions: Iterable[Decision], resource: str) -> Decision | None:
    """Return the decision that counts. There are two while another node takes over."""
    own = (each for each in decisions if each.resource == resource)
    return min(own, key=lambda each: each.node, default=None)
