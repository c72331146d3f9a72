"""This member's connections to remote nodes."""
