"""Diagnose a failure: its kind, its cause, the evidence, and the remedies in order.

Begin with `operations`. The node that ran the agent chose the lines (`model.agents.symptoms`).

    operations   a failed operation of a resource
    fencing      a failed fencing, and a fence device that fails its start or monitor
    case         one failure with its configuration, and which parameter a line is about
    advice       the cause and the fix for each kind of failure
    changes      the configuration change just before, and its undo command
"""
