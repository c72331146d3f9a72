"""The scheduler: a pure function from a snapshot to a plan, with Pacemaker's decisions.

Begin with `run`, which calls the phases in order. Each folder uses only those listed before it:

    state        what is configured and what runs now; `reading` calls these phases
    placement    the node and the role of each resource
    transition   the actions that lead there, and their order
    explain      the same run again, with the reasons for each decision
    query        the current state and constraints, for displays and tools

All phases share `work`, the data of one run, and `actions`, which makes and orders actions.
`options` has the cluster properties. `reasons` and `constraint_index` serve the explanations.
"""

import gc

from paceline.model.plan import Plan
from paceline.model.snapshot import Snapshot


def schedule(snapshot: Snapshot) -> Plan:
    """Return what is to be done. The same snapshot gives the same plan, byte for byte."""
    # Imported here: tools that start at every monitor use a rule or the state, not all phases.
    from paceline.scheduler.run import run
    from paceline.scheduler.transition.plan import make_plan

    # Nearly all that a run allocates lives to its end, so looking for garbage would find none.
    was_collecting = gc.isenabled()
    gc.disable()
    try:
        work = run(snapshot)
        plan = make_plan(work)
        work.discard()
        del work
    finally:
        if was_collecting:
            gc.enable()
    return plan


__all__ = ["schedule"]
