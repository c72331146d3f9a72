"""This member's journal and its notes in /run: writing them, and reading them at a start.

`disk` decides what may be promised, and `journal` writes it.
"""
