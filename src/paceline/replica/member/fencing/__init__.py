"""Execute the fencings that the log assigns to this member, and feed this node's watchdog.

A fencing is an action, like a start. The log releases it, chooses the member that executes it, and
applies the result (`log.apply_fencing`). This package is the executor's side, and none of its state
is replicated. Begin with `orders` and `run`.

    orders            creates a run for each fencing, cancels it if possible, reports the result
    run               the state machine of one attempt: tries the fencing levels in order
    steps, power_on   the agent calls of one level; switching the power on after a reboot
    gate, question    the checks and delays before a lost node's device gets its command
    delays, timing    why one of two nodes survives a fence race; the inputs of that calculation
    incident          what is remembered from one attempt to the next
    rejoin, stalls    whether a lost node that returns is spared
    relay             retries a manual fencing on another member
    summary           the text about the devices in the fencing history
    watchdog          when this node's watchdog is fed; `emptiness` spares an idle node
    watchdog_fencing  when another node's watchdog counts as its fencing
    self_fencing      when this node resets itself

Terms:

- The *target* is the node to fence. A *fencing level* is a set of devices that must all succeed. In
  this package "level" means that, and not a feature level.
- A *command* (`off`, `reboot`) acts on the target, and cannot be recalled once its agent has
  started. A *query* (`status`, `monitor`, `list`) changes nothing.
- A fencing is *manual* if an administrator or a tool has requested it, and not a plan.
- In a *fence race*, two nodes that have lost contact both have quorum and fence each other. The
  *leader* is the one that is meant to win, and its *lead* is its head start. A node *gives way* if
  it waits long enough for the other to fence first.
- A *run* is one attempt of one member. An *incident* is all its attempts to fence one incarnation,
  and an *age* is the time since the incident began.
- The *gate* is the checks and delays before a fencing level of a lost node gets its command.
- A *turn* at a device that answers no query is the time slot in which a node may send the command
  anyway. It is unrelated to the turn of a component (`outlet.Turn`).
- A *proof of quorum* is the delivery of a member's own `Ping` in a view with quorum (`watchdog`).
"""
