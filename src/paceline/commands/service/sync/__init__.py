"""`service sync` and `service files`: the same files on all nodes of a service (ADR 27).

`syncing` has the order of a sync, and `transfer` carries contents between nodes. Both know only a
`site.Site`, which `configured` makes from the cluster. `watching` is a part of the examination.
"""
