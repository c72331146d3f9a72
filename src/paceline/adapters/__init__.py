"""All I/O: each adapter implements a protocol of `paceline.ports` for one outside thing.

Begin with `executor`, which runs resource agents, and `corosync`, which delivers the log.

    corosync, executor         the daemon's two sides: the cluster and the agents
    storage, process           files that survive a crash; child processes. The others use these
    scheduler, history, alerts, watchdog    the daemon's worker processes
    remote, pacemaker_remoted  connections to remote nodes
    auth, clients              who may call; calls to the daemon and to other nodes
    host, programs, terminal   this machine; other projects' programs; the user's terminal
    agents, own_agents         the installed agents; those that Paceline ships
    postgresql                 the code of the agent for replicated PostgreSQL
    adoption                   switching between Pacemaker and Paceline
"""
