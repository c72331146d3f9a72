"""`./dev demo`: two machines become a cluster, first step by step and then as in the README.

Begin with `story`, the list of chapters; each has a module. `stage` shows and checks one step at
a time. A failed step ends the demo with the expected and the actual result.
"""
