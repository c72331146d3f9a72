"""The replicated state machine of one member: `handle(event) -> effects`, without I/O.

Read docs/internals/protocol.md first. It explains the protocol in Raft's terms, defines the terms
of this package, and follows one start, one fencing and one merge through the code.

Every node's daemon holds the whole state. The state changes only when Corosync delivers an entry,
also on the node that sent it. The driver, which is the daemon or the simulator, feeds events in the
order in which they happened, and carries out the effects in order:

    replica = Replica(identity, stored)
    effects = replica.handle(event, now_ms=boot_clock_ms, wall_ms=since_1970_ms)

`now_ms` is the boot-time clock, for timers and durations. `wall_ms` is the time of day, for
timestamps and for rechecks that depend on the date. Between events the driver may read:

    replica.status() -> ClusterStatus        the current status
    replica.configuration -> bytes           the `<cib>` document without its status
    replica.version -> str                   its version, for `Configure.based_on`
    replica.is_idle() -> bool                no plan runs or is needed, nothing is in flight
    replica.internals() -> dict[str, str]    view, position, epoch and queues, for display

The package consists of:

    events, effects, requests, identity   the input and the output
    replica       the hub, which passes each event to the components that it concerns
    log           the deterministic half, which computes the same state on every member
    member        the local half: membership, planning, operations, fencing and the disk
    remote        the state machine of a remote node
    activations   the rules by which operations begin and end activation records
"""

from typing import TYPE_CHECKING

__all__ = ["Replica"]

if TYPE_CHECKING:
    from paceline.replica.replica import Replica as Replica
else:

    def __getattr__(name: str) -> type:
        """Load `Replica` when it is used: the workers and the API service need only messages."""
        if name != "Replica":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from paceline.replica.replica import Replica

        return Replica
