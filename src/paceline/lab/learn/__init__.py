"""`paceline learn`: broken and unfinished clusters in a lab, to be mended.

`exercises` has their texts and how each is set up, `trials` what the `judge` does to see whether
the goal is reached, `main` the commands.
"""
