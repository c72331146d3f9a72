"""`paceline foresee`: every single and double fault of a cluster, played with the real scheduler.

Read in this order:

    ring        what Corosync does: links, votes, who has quorum
    steady      the cluster at rest, before any fault
    placements  where else its resources can come to run
    faults      what can break in it
    fencing     whether, and when, a node is confirmed off
    decisions   the scheduler, asked once for what cases have in common
    partition   nodes that see each other decide, round by round
    play        one case: who is left, what is down and for how long
    causes      why something stays down
    remedies    which settings are in the way, found by playing without them
    survey      all cases, equal ones together, the worst first
    report      as text, as JSON and as HTML
"""
