"""Corosync's configuration, votes and timers, and what depends on them.

Begin with `corosync_conf`.
"""
