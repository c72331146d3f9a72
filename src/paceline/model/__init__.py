"""The values that all layers share: nodes, resources, plans, reports and errors. No I/O.

Begin with `snapshot` and `plan`, the scheduler's input and output. The modules here describe the
cluster and its plans, and each folder has the values of one subject.

The values contain no reference cycles, so they are declared with `gc=False`. Otherwise the garbage
collector would stall the daemon's loop to scan tens of thousands of them.
"""
