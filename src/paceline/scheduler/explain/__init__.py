"""Explain the scheduler's decisions, as data.

Begin with `explanation`, which decides once more and keeps the reasons. `causes` reads a resource's
reasons from that run and `node_causes` a node's, with `failure_facts`, `inherited_bans` and
`order_names`. `stateless` says who succeeds the holder of a stateless address.
"""
