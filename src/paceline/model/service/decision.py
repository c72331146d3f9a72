"""The published result of the decision whether to move a service."""

AVOID_PREFIX = "paceline-avoid-"
"""Followed by the resource's id, this is the attribute's name. Its value is a `Mark`."""
