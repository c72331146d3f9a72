"""A campaign: a real lab under random real faults, with clients at work and a judge.

Begin with `rounds`.

    faults      what goes wrong: drawn from the seed before anything begins (pure)
    hands       injects and repairs those faults in the lab
    clients     people who write configuration and move resources; every request and answer is kept
    services    the cluster's resources (pure)
    administrator  runs the simulator's repertoire of commands, and undoes them after each round
    arp, look   small programs in the lab: who answers for the address, what a daemon says of itself
    evidence    what was seen from outside of the nodes: the agents' book, power, addresses, answers
    copies      which copies of a service ran where and when (pure)
    eras        which configuration was in force when (pure)
    judge       which invariants that evidence breaks (pure; independent of the product)
    rounds      the run: inject, repair, wait for recovery, check the invariants
    report      faults, violations and downtime as a table (pure)
    main        the command

The story of faults repeats with its seed; the moments at which they meet the cluster do not, so a
violation keeps its evidence and the nodes' logs in a folder.
"""
