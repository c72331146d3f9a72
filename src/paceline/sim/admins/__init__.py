"""Administrators who run the real commands against the simulated cluster.

Begin with `repertoire`.

    repertoire   the command lines they know, and the commands that they never run
    procedures   several lines that belong together, for swarm runs
    rebuild      a cluster that is set up again from blank disks
    drills       a failover after a wrong clock; a lone start after a power cut
    drawing      a sequence of command lines for a given cluster; also used on real nodes
    world        a run with commands; `operators` type them, and undo them at the end
    shell        one command line through the real dispatch, with the ports that follow
    daemon_socket  the daemon's real request handling, in front of a simulated daemon
    host, network  systemd, files and agents of a machine; calls between machines
    process      blocking code that waits in virtual time
    abandoned    the daemons' search for temporary changes whose commands are gone
    receipts     what each command asked for and was told, for the judge
"""
