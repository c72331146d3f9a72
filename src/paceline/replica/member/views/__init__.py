"""Who is in the view, and what this member may conclude about the others.

Begin with `membership`.
"""
