"""Find what is wrong with a cluster. Pure: `commands.problems.gather` collects the input.

Begin with `finder`. The result has a `model.health.problem.Problem` for each root cause.

    known        the input: everything that is known about the cluster
    finder       `find_problems`, and the list of checks
    incidents    group problems by root cause, the worst first
    service_terms   word the problems of services without clones and scores
    cluster, nodes, fencing, failures, resources    checks of the status
    hosts, network, past_fencing                    checks for lost redundancy
    checks, design                                  end-to-end checks, and design mistakes
    moves        what the cluster does about a service that clients cannot use
    readiness    nodes that could not run a service
    databases    the replication of PostgreSQL services
    services     which services are up
    placement    why no node can run a resource
    rules        why a location rule bans a resource
    beginnings   since when, from the history
    obstacles    what a command that waits is waiting for

To add problems, write a function from `Known` to problems in a module of its own, list it in
`finder.CHECKS`, declare its codes in `model.health.problem_kinds`, and describe them in
docs/reference/problems.md. Add a test to tests/problems/advice that follows their first step.
"""
