"""The decisions of the PostgreSQL service. Begin with `election`, which has the safety argument.

    election    who may be promoted
    votes       how a node votes that cannot be asked by SQL
    guarantee   where the acknowledged commits are, and the mode that the user chose
    primary     how the primary keeps that record true
    verified    the standbys whose confirmations count
    sessions    the sessions whose commits may not wait
    standby     what a standby needs, and its promotion score
    succession  whether a primary that completes no commit should give up its role
    slots       which replication slots each node keeps
    wal         positions in the WAL, and what a server says about itself
    report      what each node publishes
    timeouts    how long the agent waits
    attributes  the names of the node attributes
    own_settings    the settings and access rules that the user gave to all nodes
    closed_networks the clients that a database which was taken over goes on rejecting

The agent (`paceline.agents.postgresql`) observes, asks these functions, and acts. It runs with
the system's Python, so they import only the standard library.
"""
