"""The fencing that this member executes, and its own watchdog.

Begin with `orders`, which starts each fencing, and `run`, which tries one node's devices in order.
`delays` explains why one of two nodes survives, and `rejoin` when a fencing is cancelled.
`stalls` counts the losses of a node that keeps standing still.
"""
