"""The length of a chain of orders is not limited by Python's stack."""

import inspect
import sys

from paceline.cib.parse.document import read_configuration
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.scheduler import schedule

COUNT = 200


def test_chain_of_unprobed_resources_is_planned():
    resources = "".join(f'<primitive id="r{n}" class="lsb" type="a"/>' for n in range(COUNT))
    orders = "".join(
        f'<rsc_order id="o{n}" first="r{n - 1}" then="r{n}"/>' for n in range(1, COUNT)
    )
    cib = f"""<cib><configuration><crm_config><cluster_property_set id="p">
        <nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="a"/></nodes><resources>{resources}</resources>
        <constraints>{orders}</constraints></configuration></cib>"""
    node = NodeStatus(name="a", is_member=True, is_online=True, is_expected=True, is_seen=True)
    status = ClusterStatus(now_ms=0, is_quorate=True, nodes=(node,))
    snapshot = Snapshot(configuration=read_configuration(cib.encode()), status=status)
    limit = sys.getrecursionlimit()
    sys.setrecursionlimit(len(inspect.stack(0)) + COUNT // 2)  # A chain of 1000 takes seconds.
    try:
        plan = schedule(snapshot)
    finally:
        sys.setrecursionlimit(limit)
    assert sum(action.task == "start" for action in plan.actions) == COUNT
