"""A remote node's own side, pure: what is said on its line, and what it does with that."""
