"""Debian hosts in memory with PostgreSQL, and what the agent reports to the cluster."""

import json
from collections.abc import Callable
from dataclasses import asdict

from tests.commands.examples.example_cluster import AGENTS, ExampleCluster

from paceline.cib.parse.document import read_configuration
from paceline.model.operation import Operation
from paceline.model.postgresql.report import Phase, Report, Standby
from paceline.model.service.databases import REPORT_PREFIX
from paceline.model.values.agent_name import AgentName
from paceline.ports.host_calls import HostChanged, RunProgram
from paceline.replica.requests import SetAttributes
from paceline.services.databases import node_values

INITDB = "/usr/lib/postgresql/15/bin/initdb"


def run_program(program: RunProgram) -> HostChanged:
    if "--show-metadata" in program.argv:
        agent = AgentName(standard="ocf", provider="paceline", type="postgresql")
        return HostChanged(out=AGENTS.metadata(agent).decode())
    if program.argv == ("locale", "-a"):
        return HostChanged(out="C\nC.utf8\nen_US.utf8\n")
    if program.argv[1:2] == ("-C",):
        return HostChanged(out="5432" if program.argv[2] == "port" else "")
    return HostChanged(out="initdb (PostgreSQL) 15.8 (Debian)")


def install_postgresql(cluster: ExampleCluster, name: str = "pg") -> None:
    """Every started node may be promoted, and a primary reports all others as streaming."""
    for host in cluster.network.nodes.values():
        host.system.addresses = (f"{host.addresses[0]}/24",)
        host.system.programs.add("/usr/lib/ocf/resource.d/heartbeat/IPaddr2")
        host.system.programs.add("openssl")
        host.system.write(INITDB, "")
        host.system.run = run_program
    replicas = cluster.replicas
    plain = replicas.agent

    def agent(operation: Operation) -> int | None:
        node, task = operation.node, operation.action.task
        if task == "notify":
            return 0
        if operation.action.resource.partition(":")[0] == name and task != "monitor":
            score = (f"master-{name}", "1001" if task == "promote" else "1000")
            replicas.ask(node, SetAttributes(node=node, values=(score,)))
            is_strict = dict(operation.action.parameters).get("synchronous") == "true"
            rows = (
                Standby(node=one, state="streaming", lag_bytes=9 - n)
                for n, one in enumerate(replicas.nodes)
                if one != node
            )
            phase = {"promote": Phase.PRIMARY, "stop": Phase.STOPPED}.get(task, Phase.STANDBY)
            publish(
                cluster,
                node,
                name,
                phase=phase,
                standbys=tuple(rows),
                standbys_per_commit=int(is_strict),
            )
        return plain(operation)

    replicas.agent = agent

    def copy(node: str) -> None:
        cluster.run(f"pcs node attribute {node} '{name}-rejoined=base backup'")

    on_copy_request(cluster, copy, name)


def on_copy_request(cluster: ExampleCluster, act: Callable[[str], None], name: str = "pg") -> None:
    """While a command waits, act for each node that may take a base backup, as a monitor does."""
    replicas, permission = cluster.replicas, f"{name}-replace-data"

    def pause(wait_ms: int) -> None:
        replicas.tick(wait_ms)
        for node in node_values(read_configuration(replicas.pcs.read().document), permission):
            act(node)
            cluster.run(f"pcs node attribute {node} {permission}=")

    cluster._pause = pause


def publish(cluster: ExampleCluster, node: str, name: str = "pg", **fields: object) -> None:
    """Report as the agent on a node does."""
    report = json.dumps(asdict(Report(resource=name, node=node, **{"since_s": 1, **fields})))
    values = ((REPORT_PREFIX + name, report),)
    cluster.replicas.ask(node, SetAttributes(node=node, values=values, is_private=True))
