"""The monitoring site of this node, put together."""

from collections.abc import Mapping
from functools import partial

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.api.monitoring.events import EventStream
from paceline.api.monitoring.site import MonitoringSite
from paceline.runtime.overview_client import run_in_service
from paceline.runtime.wiring import make_history


def make_monitoring_site(environment: Mapping[str, str]) -> MonitoringSite:
    """Return the site of the metrics, health checks and events."""
    daemon, run = DaemonClient(environment), partial(run_in_service, environment, "")
    cib_file = node_paths(environment).state / CIB_NAME
    return MonitoringSite(run, daemon, cib_file, EventStream(partial(make_history, environment)))
