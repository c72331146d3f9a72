"""`paceline cluster patch`: run a command on one drained node after another.

Begin with `command`.

    command   the options, the checks, and the loop over the nodes
    progress  how far each node is; kept in node attributes, so that any node can resume
    order     which node is next, so that services move as few times as possible
    cycle     one node: drain, run, reboot, return
    jobs      a program on a node that survives a restart of the API service
"""
