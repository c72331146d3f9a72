"""A planned restart of a daemon, for an upgrade in place (`daemon.upgrade`)."""

RESTART_ATTRIBUTE = "paceline-restart"
"""The private node attribute that announces it. Its value is the incarnation that will end."""
RESTART_MS_MAX = 25_000
"""After this, the daemon is reported as not responding: before the usual grace time of 30 s ends
and its node is fenced."""
