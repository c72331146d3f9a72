"""The first phases: rebuild the current state from the configuration and the status.

Begin with `nodes`, `resources` and `op_history`.

    nodes          which nodes are usable, pending or unclean
    resources      primitives, groups and clones, with their meta attributes
                   (configured_resources, bundles, bundle_shape)
    op_history     what runs and what has failed, from each node's operation history
                   (op_history_names, op_history_migrations, op_history_effects)
    stateless      stateless services do not wait for fencing
    working_addresses  the nodes that could not serve an address's clients yet (warm_servers)
    narrowing      with many remote nodes, scores are kept only where a resource can run
    remote_keys    connections stay off nodes that have no key for them
    remote         the state of a remote or guest node follows its connection
    failures       fail counts ban nodes
    constraints    locations become scores (location_scores); colocations are recorded

`parameters`, `operation_meta` and `digests` describe an operation, and `discovery` what was probed.
`intentions` runs only the first two phases, for those who ask what is managed.
"""
