"""All that the PostgreSQL agent (`paceline.agents.postgresql`) uses of the outside.

    settings    the resource's parameters, and the agent's errors
    server      the local server's processes, and SQL to the servers of all nodes
    storage     the data directory, copies of the primary, and WAL that waits for the archive
    node        the cluster, background jobs and the clock; `Ports` has them all

`paceline.adapters.postgresql` implements them for a real node, and `paceline.sim.postgresql` for a
simulated one. No port keeps state between calls, so an action and its jobs can share them.
"""
