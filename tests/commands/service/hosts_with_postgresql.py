"""Debian hosts in memory with PostgreSQL and PAF, and what the agent reports to the cluster."""

from tests.commands.examples.example_cluster import ExampleCluster

from paceline.commands.service.postgresql.survey import PAF
from paceline.model.operation import Operation
from paceline.ports.host_calls import HostChanged
from paceline.replica.requests import SetAttributes

INITDB = "/usr/lib/postgresql/15/bin/initdb"


def install_postgresql(cluster: ExampleCluster, name: str = "pg") -> None:
    """Every started node may be promoted, and a primary reports all others as streaming."""
    for host in cluster.network.nodes.values():
        host.system.addresses = (f"{host.addresses[0]}/24",)
        host.system.programs.add("/usr/lib/ocf/resource.d/heartbeat/IPaddr2")
        host.system.write(PAF, "")
        host.system.write(INITDB, "")
        host.system.run = lambda _program: HostChanged(out="initdb (PostgreSQL) 15.8 (Debian)")
    replicas = cluster.replicas
    plain = replicas.agent

    def agent(operation: Operation) -> int | None:
        node, task = operation.node, operation.action.task
        if task == "notify":
            return 0
        if operation.action.resource.partition(":")[0] == name and task != "monitor":
            score = (f"master-{name}", "1001" if task == "promote" else "1000")
            rows = (f"{one},streaming,{9 - n},0" for n, one in enumerate(replicas.nodes))
            standbys = (f"{name}-standbys", " ".join(rows))
            replicas.ask(node, SetAttributes(node=node, values=(score,)))
            replicas.ask(node, SetAttributes(node=node, values=(standbys,), is_private=True))
        return plain(operation)

    replicas.agent = agent
