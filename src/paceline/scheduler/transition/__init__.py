"""The last phases: create the actions that lead to the placement, and order them.

Begin with `primitives` and `ordering`. Roughly in the order in which they run:

    primitives            start, stop, promote and demote
    ordering              groups, clones and order constraints
    recurring             monitors; restarts and reloads after a change
    unconfirmed           nothing starts on top of an unmanaged resource whose probe failed
    probes                find out what is unknown
    activations           starts wait for whatever an activation record says may be active
    anti_colocation       a resource leaves before its opposite arrives
    cleanup               clear expired fail counts
    retries               lift the bans of a service that no node can run
    remote_unknown_state  what may run behind a lost connection starts nowhere else
    remote_ordering       actions on a remote or guest node depend on its connection
    fencing, unfencing    fence unclean nodes; unfence nodes before they need it
    probe_ordering        what waits for probes
    former_names          instances that run under a former name stop first
    leftovers             what a change has left behind stops before its successor starts
    held_moves            healthy resources change only after pending fencings and probes
    warm_moves            a working address waits for its next server
    propagate_flags       "required" and "impossible" spread along the order
    limits                what cannot stop counts against clone-max and promoted-max
    migration             moves become live migrations where possible
    in_flight             orders also wait for a running start that is no longer wanted
    notifications         clones notify their instances
    break_cycles          ordering cycles are broken and reported
    successors            who takes a stateless address if its holder falls silent
    plan                  the result, as values
"""
