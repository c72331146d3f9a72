"""The replicated state machine of one member: `handle(event) -> effects`, without I/O.

Every node's daemon holds the whole state. The state changes only when Corosync delivers an entry,
also on the node that sent it (docs/internals/design.md). The driver, which is the daemon or the
simulator, feeds events in the order in which they happened and carries out the effects in order:

    replica = Replica(identity, stored)
    effects = replica.handle(event, now_ms=boot_clock_ms, wall_ms=since_1970_ms)

`now_ms` is the boot-time clock, for timers and durations. `wall_ms` is used only where the
coordinator stamps the cluster's time. Between events the driver may read:

    replica.status() -> ClusterStatus        the current status
    replica.configuration -> bytes           the `<cib>` document without its status
    replica.version -> str                   its version, for `Configure.based_on`
    replica.is_idle() -> bool                no plan runs or is needed, nothing is in flight
    replica.internals() -> dict[str, str]    view, position, epoch and queues, for people

The parts:

    events, effects, requests, identity   the input and the output
    replica   the hub, which hands each event to the parts that it concerns
    log       what is the same on every member; it knows no clock and nothing local
    member    what this member does: membership, planning, operations, fencing, its disk
    remote    the state machine of a remote node

Begin by following the loss of a node:

    1. events, replica        Corosync reports a new membership and quorum
    2. log/log                `group_changed` closes the view; its entries no longer apply
    3. member/membership      each member sends `Hello`: whom it sees, its copy, what it runs
    4. log/views              after the last `Hello` all members derive the same view, and
                              `log/apply_nodes` marks the missing node as lost
    5. member/disk            the journal records the view's epoch
    6. member/coordinator     one member runs the scheduler and sends the plan
    7. log/plan_run           the plan begins on all members; its first action is the fencing
    8. member/fencing/orders  the executing member tries the devices in order, and reports
    9. log/apply_fencing      the node is off, so its resources count as stopped
    10. member/execution      each member runs its actions, once `log/interlock` allows them;
                              `log/apply_results` adds the results to the history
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
