"""Is all well, and if not: what, why, since when, what to type. For the page and the terminal.

records      what both are given; neither judges anything by itself
situation    the cluster with the scheduler's reasons, worked out once
concerns     what is wrong
summary      the first look: concerns, nodes, and what runs in them
details      the second look, at one thing
happenings   what the history adds to both
offers       what can be done to a thing, as commands
text         all of it as lines
pane         lines in a window, one thing among them chosen
"""
