"""The recipe `postgresql`, and the commands that only such a service has. Begin with `recipe`.

    recipe       the options, resources and constraints
    survey       what is installed on the nodes, and whether they hold data
    replication  roles, lag and the last election, for `service show`
    roles        `service switchover` and `service rejoin`
    tuning       `service set`, and the rolling restart

The databases are created and rebuilt by the agent, `paceline.adapters.postgresql`.
"""
