"""`paceline init`: from machines with only the package to a running, fenced cluster.

Begin with `command`, which has the order of the steps. There is no progress file: each run finds
out from the machines what is already done.

    nodes          the nodes as named on the command line, and what they say about themselves
    access         reach each machine (in place, by token, by ssh or by password); authenticate
    ssh_failure    why ssh has failed, and the cure
    call           the other end of a call through ssh
    membership     refuse machines of another cluster; recognize an earlier run
    network        the firewall, `doctor`, and Corosync's ports
    quorum_device  the third vote: add, repair or replace it
    witness        its host, with Paceline or with only ssh
    timers         the corosync.conf from which the timeouts of device and watchdogs follow
    fencing        choose, check, configure and test fencing
    summary        the web UI's address, and the remaining risks
    join           `cluster node join`: `init --add` in the API service, with a password
    replace        `cluster node replace`: the same way in, for a reinstalled member
"""
