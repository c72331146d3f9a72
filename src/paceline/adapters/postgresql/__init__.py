"""The ports of the PostgreSQL agent (`paceline.ports.postgresql`) on a real node.

    instance    the local server's programs and processes
    queries     SQL to the servers of all nodes
    wal_reader  the end of the WAL, read from its files
    files       the data directory and its configuration
    encryption  the key and the settings for TLS
    trial_write  whether the disks take writes
    validation  whether PostgreSQL accepts new settings and rules
    start_obstacles  the settings with which it could not start again
    copier      pg_rewind and base backups; keeps the old data aside
    archive     WAL that a former primary has not archived yet
    cluster     the node attributes and the other nodes' reports
    jobs        background jobs, notes, and the lock between actions
    clock       time and time limits

The agent runs with the system's Python, so these import only the standard library and such parts of
Paceline as need nothing else.
"""
