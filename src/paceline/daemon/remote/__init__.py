"""`paceline-daemon --remote`: the service of a remote node."""
