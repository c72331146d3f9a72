"""This member's journal and its notes in /run: writing them, and reading them at a start."""
