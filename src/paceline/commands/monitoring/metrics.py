"""`monitoring metrics`: what `/metrics` answers. A collector that fails costs only its figures."""

import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import cache

from paceline import __version__
from paceline.commands.peers.members import cluster_names
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import (
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.incidents import with_quorum
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.metrics.checks import check_families
from paceline.display.metrics.databases import database_families
from paceline.display.metrics.drbd import drbd_families
from paceline.display.metrics.exporter import corosync_families, pacemaker_families, sbd_families
from paceline.display.metrics.families import Family, gauge, metric_lines, metric_records
from paceline.display.metrics.own import (
    daemon_families,
    fail_over_families,
    fencing_family,
    outage_family,
    recorded_family,
)
from paceline.display.metrics.problems import problem_families
from paceline.display.status.view import primitives
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.host.sbd_devices import devices_in, parse
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.status import last_real_fencings
from paceline.ports.engine import ENGINE_HUNG
from paceline.ports.node_calls import FileName
from paceline.problems.finder import find_problems
from paceline.problems.known import Known

EPISODES_MAX = 200
"""So far back the last fail-over is looked for."""


def metrics(request: Request, ports: Ports) -> Outcome:
    """Show all figures of this node, also where no cluster runs. Fail if they are stale."""
    if request.arguments:
        raise UsageError
    is_json = wants_json(request)
    families: list[Family] = []
    successes, durations = [], []
    internals = _read_internals(ports)
    for name, collect in _collectors(ports, internals):
        began_s, is_done = time.monotonic(), True
        try:
            families += tuple(collect())
        except (UnreachableError, InvalidRequestError, OSError, ValueError) as problem:
            request.findings.warn(
                "collector-failed", f"unable to collect {name} metrics: {problem}"
            )
            is_done = False
        successes.append(({"collector": name}, is_done))
        durations.append(({"collector": name}, round(time.monotonic() - began_s, 6)))
    families += [
        gauge("ha_cluster_scrape_success", "1 if the collector succeeded.", successes),
        gauge(
            "ha_cluster_scrape_duration_seconds",
            "Time that the collector took, in seconds.",
            durations,
        ),
        gauge("paceline_build_info", "The Paceline version.", [({"version": __version__}, 1)]),
        gauge("paceline_daemon_up", "1 if the daemon on this node responds.", bool(internals)),
    ]
    status = 1 if _is_hung(internals) else None
    if is_json:
        return as_json({"metrics": metric_records(families)}, status=status)
    return Outcome(text="\n".join(metric_lines(families)), status=status)


def _is_hung(internals: dict[str, str]) -> bool:
    return internals.get(ENGINE_HUNG) == "true"


def _read_internals(ports: Ports) -> dict[str, str]:
    """Return the daemon's figures; none where it hangs, before Prometheus gives up."""
    try:
        return ports.daemon.internals(timeout_ms=0).values
    except UnreachableError:
        return {}


def _collectors(
    ports: Ports, internals: dict[str, str]
) -> Iterator[tuple[str, Callable[[], Iterable[Family]]]]:
    """Yield those that there is something to collect for."""
    engine, drbd = ports.open_engine_tools(), ports.open_drbd()

    @cache
    def known() -> Known:
        if not internals:
            raise UnreachableError("the daemon on this node is not responding")
        return gather(ports, ports.cib.read())

    def of_corosync() -> Iterable[Family]:
        if _is_hung(internals):
            raise UnreachableError("Corosync on this node does not answer")
        return corosync_families(engine.quorum_text(), engine.links_text())

    yield "pacemaker", lambda: _of_cluster(known(), internals)
    yield "corosync", of_corosync
    yield "history", lambda: _of_history(ports, known() if internals else None)
    if settings := ports.open_node().files.read(FileName.SBD_CONFIG):
        yield "sbd", lambda: _of_sbd(ports, settings.decode(errors="replace"))
    if drbd.is_loaded():
        yield "drbd", lambda: drbd_families(drbd.status(), drbd.split_brains())


def _of_cluster(known: Known, internals: dict[str, str]) -> Iterator[Family]:
    yield from pacemaker_families(known.view, known.snapshot.configuration)
    yield from check_families(known.snapshot, known.episodes)
    yield from database_families(known.snapshot)
    yield from problem_families(find_problems(known))
    yield from daemon_families(internals)


def _of_history(ports: Ports, known: Known | None) -> Iterator[Family]:
    past, nodes = ports.open_history(), tuple[str, ...]()
    with suppress(InvalidRequestError):  # this host is in no cluster
        nodes = cluster_names(ports)
    episodes = past.episodes(limit=EPISODES_MAX)
    yield recorded_family(tuple(with_quorum(past.spans(), episodes)))
    yield from fail_over_families(episodes)
    resources = {base_name(each.id) for each in primitives(known.view.resources)} if known else None
    yield outage_family(episodes, resources)
    fencings = known.snapshot.status.fencing if known else ()
    fenced_ms = last_real_fencings(fencings, past.last_fenced(), ports.now_ms())
    yield fencing_family(fenced_ms, nodes, ports.now_ms())


def _of_sbd(ports: Ports, settings: str) -> Iterator[Family]:
    headers = dict.fromkeys(devices_in(parse(settings)), "")
    for device in headers:
        with suppress(UnreachableError):
            headers[device] = ports.open_node().sbd.header(device)
    return sbd_families(headers)


COMMANDS = (
    Command(
        words="monitoring metrics",
        handler=metrics,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="Show what https://NODE:2224/metrics returns, and why any metrics are missing.",
    ),
)
