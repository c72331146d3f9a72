"""The middle phases: choose a node and a role for each resource.

Begin with `place`, which takes the resources in order, and `choose_node`, which places one.

    tickets, shutdown_lock               restrict the nodes first
    clones, promotion, bundle_placement  place instances and replicas
    colocation, utilization, node_order  decide which node is better
    long_groups                          hear many members of a group at once
    interrupted_moves                    connect to a remote node once more, to empty it
    settling                             look ahead to a placement that the next plan keeps
"""
