"""The cluster's health, for the web UI, `paceline top` and `paceline overview`.

Begin with `records`, the values that all three front ends show.

    situation    the cluster with the scheduler's reasons, computed once
    summary      the first screen: the problems that `paceline.problems` found, nodes and resources
    services     the first screen's row for each service
    details      one resource or node
    happenings   recent events from the history
    offers       the possible actions, as commands
    text, pane   the terminal's lines, and a window on them
"""
