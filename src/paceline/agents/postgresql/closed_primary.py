"""The check of a primary that the agent cannot log in to.

A commit that waits for standbys keeps its locks, and one on a catalog blocks every login, also that
of a standby. So whatever lets such a commit go on must work without SQL.
"""

from dataclasses import replace

from paceline.agents.postgresql.node import Node
from paceline.model.postgresql.attributes import GUARANTEE
from paceline.model.postgresql.guarantee import Mode, alone
from paceline.model.postgresql.primary import STALL_S
from paceline.model.postgresql.verified import reported_positions, unrestricted
from paceline.ports.postgresql.storage import Wiring


def check_closed_primary(node: Node) -> None:
    """Let more standbys count, or go on without any if the mode allows that. Hold the lock."""
    cluster, instance = node.cluster, node.ports.instance
    cluster.refresh()  # The login may have taken long.
    last = cluster.last_election()
    if last is None or last.node != node.name or node.is_standby or not cluster.view.is_managed:
        return
    with node.logging_failure():
        _verify(node, last.timeline)
    if instance.is_in_recovery() or not instance.is_running():
        return
    rows = (x if x.node in cluster.present else replace(x, state="") for x in cluster.own.standbys)
    cluster.publish(replace(cluster.own, standbys=tuple(rows)))
    if node.settings.policy.mode is not Mode.SYNCHRONOUS and _lacks_standbys(node):
        _go_on_alone(node, last.timeline)


def _verify(node: Node, timeline: int) -> None:
    ports, before = node.ports, node.verified(timeline)
    verified = before.extended(reported_positions(node.cluster.view.reports.values()))
    if verified == before:
        return
    names = ports.instance.read_setting("synchronous_standby_names")
    if before.is_enforced_by(names):
        ports.files.configure(Wiring(standby_names=verified.restrict(unrestricted(names))))
        ports.instance.reload()
        node.store_verified(verified)


def _lacks_standbys(node: Node) -> bool:
    """Say whether too few standbys run, or those that run leave a commit unconfirmed."""
    cluster, instance = node.cluster, node.ports.instance
    if len(cluster.present.intersection(cluster.peers)) < cluster.own.standbys_per_commit:
        return True
    if waiting := instance.waiting_commits():
        node.ports.clock.sleep(STALL_S)
    return not waiting.isdisjoint(instance.waiting_commits())


def _go_on_alone(node: Node, timeline: int) -> None:
    """Release commits only when every node that could act knows the weaker guarantee."""
    cluster, ports = node.cluster, node.ports
    if cluster.guarantee().needs_waiting:
        guarantee = alone(node.name, timeline)
        ports.log(f"Guarantee: {guarantee}")
        cluster.store({GUARANTEE: str(guarantee)})
    cluster.refresh()
    if node.is_deposed:  # The recorded guarantee is then its successor's.
        return
    if cluster.view.is_settled and not cluster.guarantee().needs_waiting:
        cluster.publish(replace(cluster.own, standbys_per_commit=0, waiting_from_lsn=0))
        ports.files.configure(Wiring(standby_names=""))
        ports.instance.reload()
