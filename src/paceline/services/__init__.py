"""The logic of services: their records, checks, readiness and failover. It does no I/O.

Begin with `records`, and then `watch`, which runs on every node. What is stored or sent between
nodes is declared in `model.service`, because the status carries it.
"""
