"""One seeded sequence of commands and faults, played on live Pacemaker and then on Paceline.

Begin with `main`.

    procedures     the cluster, and what is done to it (pure)
    products       the few actions that differ between the two products
    player         takes a step in a lab, waits until the cluster has settled, and observes
    configuration  what commands have changed in a configuration (pure)
    judge          the steps in which one product did more harm, or had another result (pure)
    known          such differences that are explained (pure)
    main           the run and its report
"""
