"""The monitoring site of this node, put together."""

from collections.abc import Mapping
from functools import partial

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.restart_file import RestartFile
from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.api.monitoring.events import EventStream
from paceline.api.monitoring.site import MonitoringSite
from paceline.runtime.overview_client import run_in_service
from paceline.runtime.wiring import make_history


def make_monitoring_site(environment: Mapping[str, str]) -> MonitoringSite:
    """Return the site of the metrics, health checks and events."""
    daemon = DaemonClient(environment, waits_for_restart=False)
    run, restart = partial(run_in_service, environment, ""), RestartFile(runtime_dir(environment))
    cib_file = node_paths(environment).state / CIB_NAME
    events = EventStream(partial(make_history, environment))
    return MonitoringSite(run, daemon, cib_file, events, restart.is_current)
