"""Find the data that a unit would leave behind in a failover.

`option` decides when to look and what to refuse. `search` looks at one node, and `volumes` asks its
container engine. The rules are in `model.unit_data`.
"""
