"""How this member leaves the cluster, and when it must stay.

Begin with `leaving`. `disarming` decides about the watchdog and sbd.
"""
