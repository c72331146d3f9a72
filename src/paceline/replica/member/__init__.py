"""The local half of the replica: what this member sends, runs and answers.

`replica.log` computes the same state on every member. The modules here know what only this member
knows: its clock, its journal, its agents and its clients. They read the replicated state but never
change it. To change it they send an entry, and wait for its delivery like every other member. They
do no I/O; they add effects to the `outlet`. docs/internals/protocol.md defines the terms.

    views       membership, local_word, liveness, adoption, node_waits, device_connection
    storage     disk, journal, recovery, volatile_keeper, inherited_failures
    planning    coordinator, coordination, copy_limits, side_by_side
    operations  execution, batches, results, own_activations, failure_streaks, announcer
    remotes     remote_links, remote_results, remote_addresses
    requests    answering, pending_requests, cib_root
    shutdown    leaving, needed_votes, left_running
    reporting   status, presumed, planned_restarts, progress, notes, history_feed
    others      outlet, settings, engine_crashes, and the packages fencing and stateless

Begin with `membership`, `coordinator` and `execution`.

Terms of this package:

- A *component* is one of the objects that `Replica` creates and connects, such as `Membership`.
- A *stall* is a time in which the daemon's event loop did not run, as in a paused virtual machine.
- The *standing* is the note in /run that says whether the journal is current.
- A *checkpoint* replaces the journal by a file that begins with the whole durable state. It is not
  the manual's checkpoint, which is a saved version of the configuration.
- In names, `engine` is Corosync, `life` an incarnation, `hold` a lease, and `place` a node.
"""
