"""The recipe `postgresql`, and the commands that only such a service has. Begin with `recipe`.

    recipe            the options, resources and constraints
    timeouts          the options for the agent's timeouts
    survey            what is installed on the nodes, and whether they hold data
    other_servers     the databases that the service would stop
    existing          what `--from` keeps for the clients
    access, reach     whom `--from` must go on keeping out
    replication       roles, lag and the last election, for `service show`
    roles             `service switchover` and `service rejoin`
    forced_promotion  `service switchover --accept-data-loss`
    permissions       the user's consent to replace or lose data
    tuning            `service set`, and the rolling restart
    removal           the end of `service remove`

The databases are created and rebuilt by the agent, `paceline.agents.postgresql`.
"""
