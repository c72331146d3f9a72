"""The local half of the replica: what this member sends, runs and answers.

`replica.log` computes the same state on every member. The modules here know what only this member
knows: its clock, its journal, its agents and its clients. They read the replicated state but never
change it. To change it they send an entry, and wait for its delivery like every other member. They
do no I/O; they add effects to the `outlet`. docs/internals/protocol.md defines the terms.

Each folder is one job, and its docstring says which. Begin with `views.membership`,
`planning.coordinator` and `operations.execution`.

Terms of this package:

- A *component* is one of the objects that `Replica` creates and connects, such as `Membership`.
- A *stall* is a time in which the daemon's event loop did not run, as in a paused virtual machine.
- The *standing* is the note in /run that says whether the journal is current.
- A *checkpoint* replaces the journal by a file that begins with the whole durable state. It is not
  the manual's checkpoint, which is a saved version of the configuration.
- In names, `engine` is Corosync, `life` an incarnation, `hold` a lease, and `place` a node.
"""
