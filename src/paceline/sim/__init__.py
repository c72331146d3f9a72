"""The deterministic simulator: the product's replicas on a made-up world.

The world has virtual time, a made-up Corosync (`engine`), machines with disks, agents' processes,
fence devices and clients. Everything follows from a seed: the same seed gives the same trace, byte
for byte. The product's code is the replica and the scheduler; all else here is the world, and the
judge (`invariants`), who looks only at the world's own records.

Begin with `run` and `world`.

    clock, chance      virtual time; one generator of chance per concern
    engine, quorum     what Corosync does, one-sided deliveries and late callbacks included
    quorum_device      a quorum device's votes, delays and outages
    machine, disk      power, boots, the journal with what a crash leaves of it
    services, agents   what really runs, and the agents that start, stop, watch (and lie)
    devices            fence devices with a ledger
    daemon, planner    the wiring of one replica: effects carried out, events fed
    clients, cibs      administrators and the configurations that they write
    generated          configurations from the scheduler's `generators`
    faults, world      what goes wrong, and the whole
    invariants, trace  the judge; digest and story of a run
    copy_judge, order_judge, expectations
                       the judge's rules on copies, on orders, and on the final placement
    harm_judge         its rules against needless stops and needless fencing
    options, swarm     the options of a run; those that a seed draws for itself
    rulebook, terms    a configuration as the judge reads it; which one applies to an action
    wiring, shrink     rules that can be taken out on purpose; a failing run made short
    forecasts          runs that compare `--dry-run`, `foresee` and the headline with what happens
    stories            short sequences of stops, crashes and cuts, of which all are played
    pair               the README's pair with its checks and hooks, judged by what clients get
    postgresql         a separate simulation: the PostgreSQL agent against a model server
    failover           another: the failover of services against a model of a web site
    run, cli           one run of the product's own replica and scheduler; `paceline sim`
"""
