"""The node attribute by which a member says that it cannot connect to remote nodes."""

NO_REMOTE_KEY = "#no-remote-key"
"""Set by the member's own daemon while it has no key for remote nodes."""
