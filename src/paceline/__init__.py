"""Paceline: a high-availability cluster manager for Linux, on Corosync.

`ARCHITECTURE.md` has the layers. To follow a command, begin with `commands`; to follow a failover,
begin with `replica`.
"""

import sys

from paceline.moved import MovedModules

__version__ = "0.8.0"
"""The only place that has the version; `docs/internals/releasing.md` says when it is raised."""
PCS_RELEASE = "0.12.0"
"""The release of pcs whose output and options ours are, for programs that ask."""
PACEMAKER_RELEASE = "2.1.5"
"""The release of Pacemaker whose tools ours are like, for programs that ask."""

sys.meta_path.insert(0, MovedModules())
