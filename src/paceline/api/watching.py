"""The part of the API service that watches the cluster: alerts, checks, readiness, fence tests.

It starts with the service, to remove the results of checks that were deleted meanwhile. If the
configuration has no work for it, it then ends, and the main process starts it when there is some.
"""

import asyncio
import contextlib
from collections.abc import Callable, Mapping
from functools import partial

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.api.fence_schedule import start_fence_schedule
from paceline.api.monitoring.settings import SettingsReader
from paceline.api.monitoring.sharing import Followed
from paceline.api.monitoring.watch import AlertWatch
from paceline.api.parts import Lifeline
from paceline.api.readiness_watch import start_readiness_watch
from paceline.api.service_checks import start_service_checks
from paceline.display.alerts.troubles import Troubles
from paceline.runtime.overview_client import run_in_service
from paceline.runtime.wiring import make_alerts

TRIAL_S = 20.0


def watch_cluster(
    environment: Mapping[str, str], had_work: Callable[[], bool], lifeline: Lifeline
) -> bool:
    """Watch until the service ends, or only for `TRIAL_S` if there was no work."""

    async def watch() -> None:
        ended = asyncio.Event()
        asyncio.get_running_loop().add_reader(lifeline, ended.set)
        alerts = asyncio.create_task(_make_alert_watch(environment).run())
        start_fence_schedule(environment)
        start_service_checks(environment)
        start_readiness_watch(environment)
        lifeline.report_ready()
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(ended.wait(), TRIAL_S)
        if had_work():
            await ended.wait()
        asyncio.get_running_loop().remove_reader(lifeline)
        alerts.cancel()

    asyncio.run(watch())
    return True


def _make_alert_watch(environment: Mapping[str, str]) -> AlertWatch:
    daemon, run = DaemonClient(environment), partial(run_in_service, environment, "")
    settings = SettingsReader(daemon, node_paths(environment).state / CIB_NAME)
    return AlertWatch(
        lambda: settings.stored().receivers,
        Followed(run, daemon, ("monitoring", "troubles"), Troubles).look,
        make_alerts().send,
        daemon,
    )
