"""The replicated state machine of one member: pure, `handle(event) -> effects`.

Every node's daemon holds the whole state. It changes only when an entry is delivered in Corosync's
order, also on the node that sent it (DESIGN 2 to 7). The driver (the daemon, or the simulator)
feeds events in the order in which they happened and carries the effects out in order:

    replica = Replica(identity, stored)
    effects = replica.handle(event, now_ms=boot_clock_ms, wall_ms=since_1970_ms)

`now_ms` is the boot-time clock, for timers and durations; `wall_ms` is the node's wall clock, used
only where a coordinator stamps the cluster's time. Between events these may be read:

    replica.status() -> ClusterStatus        what is known now
    replica.configuration -> bytes           the `<cib>` document without status
    replica.version -> str                   its version: what `Configure.based_on` names
    replica.is_idle() -> bool                no plan runs, none is wanted, nothing is in flight
    replica.internals() -> dict[str, str]    view, position, epoch, queues: for people

The parts, from the border inwards:

    events, effects, requests, identity   what crosses the border
    replica             the hub: who is told of what, and has a turn at an event's end

    member/             what this member does
    membership          Hello, Suspect, signs of life, the bar after a stall (local_word, liveness)
    coordinator         the coordinator: Halt, scheduler, plan          (coordination, copy_limits)
    execution           this node's operations and their results (results, batches, own_activations)
    remote_links        the connections to the remote nodes that it holds          (remote_results)
    fence_orders        the fencings that this member executes            (fence_devices, fence_run)
    answering           clients' requests until they are answered      (pending_requests, cib_root)
    disk                the journal, cib.xml, what this copy is worth           (journal, recovery)
    own_watchdog        when this machine's own watchdog may be fed              (watchdog_fencing)
    leaving, node_waits, notes, status    the way out, waits, what people are told and shown
    outlet              effects in order, timers, turns

    log/                what is the same everywhere
    log                 entries in, the same state out
    views               what all said, and the view that follows                       (durability)
    apply_nodes, apply_requests, apply_plans, apply_fencing, apply_results    what entries do
    apply_activations   the records of what may be active where (rules: activations)
    interlock           no start or promotion beyond the allowed copies, whatever a plan says
    apply_remotes       who holds a remote node, and what its history is worth
    plan_run            a plan under way, as a function of the log
    tables              the state, with one way back for an entry that fails
    entries             what travels on the ring;  happenings: what an entry meant here

    remote/             a remote node's own side: messages, outpost

Nothing in log/ knows a clock, a local callback or this member's own wishes.

A node is lost. Read along, in this order:

 1. `events`, `replica`: Corosync says that the group, its ring and the quorum are others.
 2. `log/log` (`group_changed`): the view is closed; what was sent in it is applied no more.
 3. `member/local_word`, `member/membership`: once Corosync's words fit together, each member
    says `Hello` (`log/entries`): whom it sees, how new its copy is, what it runs.
 4. `log/views`, `log/log` (`_establish`): with the last Hello all find the same view.
    `log/apply_nodes` (`enter_view`): who is not in it any more is lost.
 5. `replica` (`_tell_of_happenings`): a new view concerns nearly everybody. `member/disk`:
    the journal promises its epoch.
 6. `member/coordinator`, `member/coordination`: one member asks the scheduler and sends its plan.
 7. `log/apply_plans`, `log/plan_run`: the plan begins everywhere; its first action is the fencing.
 8. `member/fence_orders`, `member/fence_devices`, `member/fence_run`: who executes it asks the
    node's devices in their order, and reports.
 9. `log/apply_fencing`: the node is off, and what ran there is forgotten; what waited may begin.
10. `member/execution`: each member starts what the plan has for it. `member/results`,
    `member/batches`: the results go to all; `log/apply_results`: they are the new history.
"""

from paceline.replica.replica import Replica as Replica
