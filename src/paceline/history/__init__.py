"""Build the cluster's history from the changes that `member.reporting.history_feed` reports.

There is no I/O here; `adapters.history` runs it in a worker process and stores the result (ADR
0018). Begin with `builder`, which takes the changes and returns what to store.

    picture     the current state and each change of it, so that any moment can be rebuilt
    causes      what happened from outside between two moments
    intents     what the user did to a service, from two versions of the configuration
    services    which services are up where, and since when one is down
    takeovers   when a successor took a stateless address
    unseen      when a node that was briefly out of contact stopped its resources
    databases   when a database's commits waited for a standby
    client_outages   downtime as the end-to-end checks saw it
    effects     where each service of `service add` served, and what troubled it
    entries     folds the stored episodes into one entry for each command or fault
    episode     the steps and outages from a cause until the cluster has settled
    availability, service_availability   uptime and downtime, computed from what was stored
    secrets     removes a value from a stored configuration
"""
