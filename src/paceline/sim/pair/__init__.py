"""A pair with a stateless service, of which often only one node is left (`sim --pair`).

scenario  draws the cluster and its faults
judge     watches what clients get
world     runs both in the cluster simulator
"""
