"""A pair with the built-in resources and no check, under all invariants (`sim --pair --basic`).

scenario  draws the cluster and its faults
judge     watches what clients get
world     runs both in the cluster simulator
"""
