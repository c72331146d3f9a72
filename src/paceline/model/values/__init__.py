"""Small values that people write, and how they are read: names, numbers, durations and scores.

Begin with `scores`.
"""
