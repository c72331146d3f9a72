"""The real PostgreSQL agent on virtual time, against models of PostgreSQL and of the cluster.

Begin with `history`. The modules down to `storage_ports` work without the cluster, and the contract
tests compare them with real PostgreSQL.

    processes       blocking code on virtual time
    directory       a data directory: WAL, timelines and the control file
    server          a machine and its server: recovery, commits, promotion and shutdown
    network         the machines together: connections and streaming replication
    server_ports, storage_ports, node_ports
                    the agent's ports
    membership      partitions, quorum, fencing and the configuration
    executor        the actions and monitors of one node
    controller      recovery, promotion by score, and notifications
    judge           the client, and the invariants about its commits
    world           all of these, and what an administrator does
    faults          what goes wrong
    history, cli    the rounds of one seed, and the progress that each must make; the command
"""
