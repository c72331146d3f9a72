"""The agent `ocf:paceline:postgresql`. Begin with `agent`.

It observes the server, decides with `paceline.model.postgresql`, and acts.

    agent       the OCF actions
    checks      what a monitor does for a primary and for a standby
    promotion   the election, and the promotion of its winner
    bring_up    the background job that ends with a running standby
    rejoin      pg_rewind and base backups; keeps the old data aside
    archive     WAL that a former primary has not archived yet
    validation  whether PostgreSQL accepts new settings and rules, and could start again
    start_obstacles  the settings with which it could not
    queries     SQL to the servers of all nodes
    files       the data directory and its configuration
    instance    the local server's programs and processes
    jobs        background jobs, and the lock between actions
    cluster     the node attributes and the other nodes' reports
    settings    the resource's parameters

It runs with the system's Python, so it imports only the standard library and such parts of Paceline
as need nothing else.
"""
