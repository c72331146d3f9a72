"""Decide whether a lost node that has rejoined still has to be fenced.

A lost node is fenced because nobody knows what runs there. Once it is in the view again, its
activation records answer that, and no resource that requires fencing was recovered meanwhile. So
the fencing can normally be cancelled. If there is another reason for it, such as a failed stop, the
next plan fences the node for that.
"""

from paceline.cib.parse.attributes import number_or
from paceline.model.activation import ActiveRole
from paceline.model.identifiers import NodeName, base_name
from paceline.model.stateless import DLM_AGENT
from paceline.model.values.booleans import parse_flag
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.interlock import Limits
from paceline.replica.log.tables import State


def may_stay(state: State, node: NodeName, limits: Limits) -> bool:
    """Return whether a rejoined node's resources can coexist with those of the other nodes.

    They cannot if both sides have started or promoted a resource that does not wait for fencing, so
    that it exceeds its limit. A stateless address is the exception: the next plan stops one of its
    copies. A node that runs DLM is never spared, because DLM waits for its fencing.
    """
    for own in activations_on(state, node):
        if own.agent.agent_type == DLM_AGENT:
            return False
        if own.resource in limits.stateless:
            continue
        allowance = limits.allowance_of(own.resource)
        records = state.activations.get(base_name(own.resource)) or ()
        # The two ends of a live migration are one copy.
        copies = [each for each in records if not each.is_stranded and not each.migrates_from]
        promoted = [each for each in copies if each.role is ActiveRole.PROMOTED]
        is_too_many = allowance.copies is not None and len(copies) > allowance.copies
        if is_too_many or len(promoted) > allowance.promoted:
            return False
    return True


def is_termination_requested(state: State, node: NodeName) -> bool:
    """Return whether the node's attribute `terminate` asks for it to be fenced.

    A merge of partitions can lose that attribute, so `orders` remembers it in the run.
    """
    value = dict(state.attributes.get(node) or ()).get("terminate", "")
    return parse_flag(value, False) or number_or(value, 0) > 1
