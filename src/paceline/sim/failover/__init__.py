"""The real failover of services and the real scheduler, against a model of a web site.

Begin with `run`. Only `watchers` knows the code that is being tested.

    layout       the shape of a cluster, and the configuration that `service add` gives it
    troubles     what goes wrong, and when it is repaired
    site         networks, servers and load: what clients get
    replies      what a node's requests, its neighbors and its kernel tell it
    cluster      the cluster's status, and the plans that are carried out
    watchers     each node's API service
    judge        the rules, which compare what clients get with and without failover
    run, cli     one history, played twice; the command
"""
