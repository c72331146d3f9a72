"""The agent `ocf:paceline:postgresql`. Begin with `agent`.

It observes through `paceline.ports.postgresql`, decides with `paceline.model.postgresql`, and acts.
The same code runs on real nodes and in the simulator.

    agent           the OCF actions
    monitor         the action that finds the role, and whether the server has failed
    notifications   what makes a change of the primary quicker
    health          disks that stall or refuse writes, and crash recovery that takes too long
    checks          what a monitor does besides: `primary_check`, `standby_check`
    closed_primary  the check of a primary that the agent cannot log in to
    replay          queries that hold up a standby for which others wait
    findings        the faults that those report
    premises        the settings and sessions with which commits would not wait
    candidate       the election, as the node that the cluster has chosen holds it
    voter           the election, as the other nodes see it
    detachment      standbys keep away from a lost primary, which may only be paused
    promotion       the promotion of the winner
    first_start     the first primary, and the wait for a database after a restore
    bring_up        the background job that ends with a running standby
    rebuild         pg_rewind and base backups
    stopped         what a stopped server leaves behind
    node            this node: its jobs, its notes, and the records in its data directory
    cluster         the node attributes and the other nodes' reports

It runs with the system's Python, so it imports only the standard library and such parts of Paceline
as need nothing else.
"""
