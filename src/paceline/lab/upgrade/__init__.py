"""Upgrades in a real lab: node by node from the last release and back, with a stop from others.

Begin with `story`.

history        an older release, unpacked from the repository's own history
packages       its package, and this checkout's
installation   dpkg installs one in a node
configuration  the cluster's resources, constraints and options, and what has to run (pure)
story          the steps in their order, and what each may interrupt (pure)
rolling        the run: each step in the lab, and what must hold after it
main           the command
"""
