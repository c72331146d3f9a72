"""What agents print and return, and what that says about a failure.

Begin with `symptoms`.
"""
