"""A campaign against `paceline service add postgresql` on three real nodes. Begin with `main`.

main        the command, and the rounds: inject a fault, wait for recovery, judge
faults      the faults, drawn from the seed, and how each is injected
database    the service in a lab, and the clients that write to it and watch every server
judge       lost commits and simultaneous primaries, from what the servers said (pure)
"""
