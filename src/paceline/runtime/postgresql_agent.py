"""The entry point of `ocf:paceline:postgresql`, which connects the agent to its adapters."""

import os
from collections.abc import Mapping

from paceline.adapters.postgresql.archive import LocalArchive
from paceline.adapters.postgresql.clock import SystemClock
from paceline.adapters.postgresql.cluster import DaemonLink
from paceline.adapters.postgresql.copier import LocalCopier
from paceline.adapters.postgresql.files import DataDirectory
from paceline.adapters.postgresql.instance import LocalInstance
from paceline.adapters.postgresql.jobs import ForkedJobs, log
from paceline.adapters.postgresql.queries import Psql
from paceline.adapters.postgresql.wal_reader import LocalWalReader
from paceline.agents.postgresql.agent import report_failure, run_action
from paceline.agents.postgresql.notifications import NOTIFICATIONS
from paceline.ports.postgresql.node import Ports
from paceline.ports.postgresql.settings import AgentError, Settings, read_settings


def make_ports(settings: Settings, environment: Mapping[str, str]) -> Ports:
    """Return the ports of this node. Raises AgentError if PostgreSQL was never installed."""
    instance, cluster = LocalInstance(settings), DaemonLink(settings, environment)
    queries = Psql(instance, cluster.has_plain_server)
    return Ports(
        instance=instance,
        wal=LocalWalReader(instance),
        queries=queries,
        files=DataDirectory(instance, queries),
        copier=LocalCopier(instance, queries),
        archive=LocalArchive(instance),
        cluster=cluster,
        jobs=ForkedJobs(settings),
        clock=SystemClock(),
        log=log,
    )


def main(action: str) -> int:
    """Run an action and return its exit status."""
    environment = os.environ
    node = environment.get("OCF_RESKEY_CRM_meta_on_node") or os.uname().nodename
    if action == "monitor" and environment.get("OCF_RESKEY_CRM_meta_interval", "0") == "0":
        action = "probe"
    try:
        settings = read_settings(environment, node)
        ports, jobs = make_ports(settings, environment), ForkedJobs(settings)
    except AgentError as error:
        return report_failure(action, error, log)
    if action in NOTIFICATIONS:
        jobs.keep_log()
        return run_action(action, settings, ports)
    try:
        return run_action(action, settings, ports)
    finally:
        jobs.pass_on_log()
