"""`/metrics`, `/health`, `/resource/NAME`, `/promoted/NAME`, `/replica/NAME`, `/events`.

They only read. This host may ask; another one by `pcs monitoring allow`, or with a token of
`pcs monitoring token`.
"""

import asyncio
import logging
import re
import time
from collections.abc import Callable
from http import HTTPStatus
from ipaddress import ip_address
from pathlib import Path

from aiohttp import web

from paceline.api.monitoring.answers import HEADERS, plain
from paceline.api.monitoring.events import EventStream
from paceline.api.monitoring.settings import SettingsReader
from paceline.api.monitoring.sharing import Followed, Shared
from paceline.api.sites import Visit
from paceline.display.databases import parse_size
from paceline.display.metrics.families import CONTENT_TYPE
from paceline.display.status.health import NO_DAEMON, Health
from paceline.ports.daemon import Daemon
from paceline.runtime.overview_client import Run

LOG = logging.getLogger("paceline.api")

HEALTH_KEEP_S = 0.05
METRICS_KEEP_S = 1.0
ANSWER_S_MAX = 30.0
SETTINGS_S_MAX = 1.0
"""Of a daemon that hangs Prometheus has to hear within its 10 s."""
REFUSALS_LOGGED_S = 10.0
"""A load balancer that is not allowed yet does not fill the log."""
METHODS = ("GET", "HEAD", "OPTIONS")
"""HAProxy asks by OPTIONS unless it is told otherwise."""
_PATH = re.compile("/(metrics|health|events)|/(resource|promoted|replica)/([^/]+)")


class MonitoringSite:
    """The paths, and who may ask."""

    def __init__(
        self,
        run: Run,
        daemon: Daemon,
        cib_file: Path,
        events: EventStream,
        is_restarting: Callable[[], bool] = lambda: False,
    ) -> None:
        """Run commands by `run`. Requests to `daemon` must not wait while it `is_restarting`."""
        health = Followed(run, daemon, ("monitoring", "health"), Health, is_restarting)
        self._health = Shared(health.look, keep_s=HEALTH_KEEP_S)
        self._settings = Shared(SettingsReader(daemon, cib_file).running, keep_s=HEALTH_KEEP_S)
        self._stored = Shared(SettingsReader(daemon, cib_file).stored, keep_s=HEALTH_KEEP_S)
        self._metrics = Shared(lambda: _scrape(run), keep_s=METRICS_KEEP_S)
        self._events = events
        self._logged_s = -REFUSALS_LOGGED_S

    async def answer(self, visit: Visit) -> web.StreamResponse | None:
        """Return the answer; None where the path is not ours."""
        request, path = visit.request, _PATH.fullmatch(visit.request.path)
        if path is None:
            return None
        what = path[1] or path[2]
        if request.method not in METHODS:
            return plain(
                HTTPStatus.METHOD_NOT_ALLOWED, "use the GET method", {"Allow": ", ".join(METHODS)}
            )
        if not await self._lets_in(request, what):
            return self._refuse(request, what)
        if what == "events":
            return await self._events.answer(visit, lambda: self._lets_in(request, what))
        try:
            async with asyncio.timeout(ANSWER_S_MAX):
                if what == "replica":
                    return _as_replica(await self._health.get(), path[3], request.query.get("lag"))
                if what != "metrics":
                    return _verdict(await self._health.get(), what, path[3])
                status, text = await self._metrics.get()
                if text:
                    headers = {**HEADERS, "Content-Type": CONTENT_TYPE}
                    return web.Response(status=status, body=text, headers=headers)
        except TimeoutError:
            LOG.warning("request for /%s timed out after %d s", what, ANSWER_S_MAX)
        return plain(
            HTTPStatus.SERVICE_UNAVAILABLE,
            "unable to answer the request: see journalctl -u paceline-api on the node",
        )

    async def _lets_in(self, request: web.BaseRequest, what: str) -> bool:
        address, own = request.remote, request.get_extra_info("sockname")
        if not address or not own:  # it went away
            return False
        is_here = address == own[0] or ip_address(address).is_loopback
        if is_here and what not in ("metrics", "events"):
            return True
        try:
            async with asyncio.timeout(SETTINGS_S_MAX):
                settings = await self._settings.get()
        except TimeoutError:
            settings = await self._stored.get()
        scheme, _, token = request.headers.get("Authorization", "").partition(" ")
        is_reader = settings.readers.lets_in(address, token if scheme.lower() == "bearer" else "")
        return is_reader or (is_here and not settings.has_acls)

    def _refuse(self, request: web.BaseRequest, what: str) -> web.Response:
        if time.monotonic() - self._logged_s >= REFUSALS_LOGGED_S:
            self._logged_s = time.monotonic()
            LOG.info("%s: refused: /%s without a valid token", request.remote, what)
        text = (
            f"access denied. On a cluster node, run:  pcs monitoring allow {request.remote}  or "
            "create a token with  pcs monitoring token create NAME  and send it as 'Authorization: "
            "Bearer TOKEN'"
        )
        return plain(HTTPStatus.UNAUTHORIZED, text, {"WWW-Authenticate": "Bearer"})


def _scrape(run: Run) -> tuple[HTTPStatus, bytes]:
    said = run(("monitoring", "metrics"))
    if not said.is_ok:
        LOG.warning("unable to collect metrics: %s", " ".join("".join(said.err).splitlines()))
    status = HTTPStatus.OK if said.is_ok else HTTPStatus.SERVICE_UNAVAILABLE
    return status, "".join(said.out).encode()


def _as_replica(health: Health | None, name: str, limit: str | None) -> web.Response:
    health = health or Health(problem=NO_DAEMON)
    try:
        lag_max = None if limit is None else parse_size(limit)
    except ValueError:
        return plain(HTTPStatus.BAD_REQUEST, "lag must be a size such as 1MB")
    if (lag := health.replicas.get(name)) is None:
        return plain(HTTPStatus.SERVICE_UNAVAILABLE, health.problem or "no streaming standby here")
    is_near = lag_max is None or lag <= lag_max
    return plain(HTTPStatus.OK if is_near else HTTPStatus.SERVICE_UNAVAILABLE, f"lag {lag} bytes")


def _verdict(health: Health | None, what: str, name: str | None) -> web.Response:
    health = health or Health(problem=NO_DAEMON)
    if what == "health":
        is_so, text = not health.problem, "well"
    elif what == "resource":
        is_so, text = name in health.running, "running here"
    else:
        is_so, text = name in health.promoted, "promoted here"
    if is_so:
        return plain(HTTPStatus.OK, text)
    return plain(HTTPStatus.SERVICE_UNAVAILABLE, health.problem or f"not {text}")
