"""Paceline: a high-availability cluster manager for Linux, on Corosync.

`ARCHITECTURE.md` has the layers. To follow a command, begin with `commands`; to follow a failover,
begin with `replica`.
"""

__version__ = "0.8.0"
"""The only place that has the version; `docs/internals/releasing.md` says when it is raised."""
PREVIOUS_RELEASE = "0.7.0"
"""The oldest release that mixes with this one, and that is upgraded in place."""
PCS_RELEASE = "0.12.0"
"""The release of pcs whose output and options ours are, for programs that ask."""
PACEMAKER_RELEASE = "2.1.5"
"""The release of Pacemaker whose tools ours are like, for programs that ask."""
