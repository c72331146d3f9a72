"""Find design mistakes: configurations that are valid, but do not do what their author wants.

Begin with `check`. Nothing here runs the scheduler or depends on where resources run now.

    mistake       the result
    agents        what is known about the common agents
    members       the primitives of a configuration, with their parameters and parents
    relations     which of them always share a node, and which start after which
    dependencies  a missing colocation or order
    settings      a wrong address, clone, timeout or monitor
    software      a program that is missing on a node, or a unit that also starts at boot
    stateless     the mark of a stateless address that does not count
"""
