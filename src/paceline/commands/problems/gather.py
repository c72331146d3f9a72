"""Collect the problem finder's input. All front ends get it here."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from enum import IntEnum

from msgspec import structs

from paceline.cib.features.acknowledgements import read_acknowledgements
from paceline.commands.peers.failovers import read_failovers
from paceline.commands.peers.members import read_conf
from paceline.commands.peers.running_votes import find_running_here, votes_of
from paceline.commands.request.contract import Ports
from paceline.commands.request.design import design_of
from paceline.commands.request.history import Source
from paceline.commands.request.recent_past import find_last_fencing, recent_changes
from paceline.commands.request.snapshots import cluster_of, kept_fencings
from paceline.commands.request.watchdog import own_watchdog_ms
from paceline.display.overview.situation import Situation, situation_of
from paceline.display.status.view import StatusView, view_of
from paceline.foresight.design.mistake import DesignCheck
from paceline.history.lookup import with_later_ends
from paceline.model.config_change import ConfigChange
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.history import Episode, Fencing
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.model.text.tool_output import read_quorum
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.known import CorosyncFacts, Known
from paceline.problems.past_fencing import recent_fencings
from paceline.replica.member.settings import read_settings
from paceline.services.records import read_services

EPISODES_MAX = 100
"""How far back the beginning of a problem is looked for."""


class Depth(IntEnum):
    """How much a caller can afford to find out. Each depth includes the lesser ones."""

    HEALTH = 0
    """For health checks, which are polled: the daemon's answer and nothing else."""
    STATUS = 1
    """For `pcs status`: also local files, but no scheduler run and no episodes."""
    OVERVIEW = 2
    """Everything that this node knows. It never waits for another node."""
    DOCTOR = 3
    """Also what the other nodes must be asked for."""


def gather(ports: Ports, read: CibSnapshot, depth: Depth = Depth.OVERVIEW) -> Known:
    """Return what is known about the cluster, or the file, that `read` came from."""
    now_ms, is_live = ports.now_ms(), ports.cib.is_live
    snapshot = cluster_of(read, now_ms)
    is_deep = depth >= Depth.OVERVIEW
    situation, view, plan_error = _look(snapshot, now_ms, decides=is_deep and not read.is_partial)
    asks_node = is_live and depth >= Depth.STATUS
    episodes = _episodes(ports) if is_live and is_deep else ()
    services = read_services(snapshot.configuration) if is_live and situation else {}
    return Known(
        snapshot=snapshot,
        view=view,
        situation=situation,
        plan_error=plan_error,
        is_live=is_live,
        sees_configuration=not read.is_partial,
        corosync=_corosync(ports, read, view) if asks_node else CorosyncFacts(),
        fenced_ms=kept_fencings(ports) if asks_node else {},
        episodes=episodes,
        design=design_of(snapshot, ports.agents) if situation else DesignCheck(),
        failovers=read_failovers(ports, read, list(services.values())),
        changes=_changes(ports, read, view) if is_deep else (),
        fencings=_fencings(ports, snapshot.status, episodes),
        acknowledgements=read_acknowledgements(snapshot.configuration.options, now_ms),
    )


def _look(
    snapshot: Snapshot, now_ms: int, *, decides: bool
) -> tuple[Situation | None, StatusView, str]:
    """Return the scheduler's reasons, the view, and the error if the scheduler fails."""
    try:
        if not decides:
            return None, view_of(snapshot, updated_ms=now_ms), ""
        situation = situation_of(snapshot)
    except InvalidRequestError:
        raise
    except Exception as error:  # A bug, and the status is needed most now.
        # What runs where does not depend on the constraints.
        configuration = structs.replace(snapshot.configuration, constraints=())
        plain = structs.replace(snapshot, configuration=configuration)
        return None, view_of(plain, updated_ms=now_ms), f"{type(error).__name__}: {error}"
    return situation, situation.view, ""


def as_for_status(known: Known, now_ms: int) -> Known:
    """Return what `gather` finds at the depth STATUS, of a result at any greater depth."""
    return Known(
        snapshot=known.snapshot,
        view=structs.replace(known.view, updated_ms=now_ms),
        plan_error=known.plan_error,
        is_live=known.is_live,
        sees_configuration=known.sees_configuration,
        corosync=known.corosync,
        fenced_ms=known.fenced_ms,
        acknowledgements=known.acknowledgements,
    )


def _corosync(ports: Ports, read: CibSnapshot, view: StatusView) -> CorosyncFacts:
    """Corosync itself is asked only about a quorum device, or when there is no quorum."""
    found = CorosyncFacts()
    if view.is_engine_blocked:
        return found
    if not view.is_quorate:
        with suppress(UnreachableError):
            tools = ports.open_engine_tools()
            if report := read_quorum(tools.quorum_text()):
                present = sum(each.votes for each in report.members)
                found = replace(found, present_votes=present, needed_votes=report.needed_votes)
            found = replace(found, waits_for_all=tools.is_waiting_for_all())
    try:
        conf = read_conf(ports)
    except InvalidRequestError:
        return found
    configured = votes_of(conf)
    votes = find_running_here(ports, configured, conf) if configured.device_votes else None
    fencing_ms = read_settings(read.document, ports.now_ms()).watchdog_timeout_ms
    return replace(
        found,
        conf=conf,
        without_device=votes.without_device if votes else (),
        watchdog_fencing_ms=fencing_ms,
        watchdog_ms=own_watchdog_ms(ports) if fencing_ms > 0 else 0,
    )


def _changes(ports: Ports, read: CibSnapshot, view: StatusView) -> Sequence[ConfigChange]:
    """Old versions are parsed only if there is a failure to explain."""
    failed_ms = [each.last_rc_change_ms for each in view.failures]
    failed_ms += (each.completed_ms for each in view.fencing if each.state == "failed")
    return recent_changes(ports, read.document, min(failed_ms)) if failed_ms else ()


def _fencings(
    ports: Ports, status: ClusterStatus, episodes: Sequence[Episode]
) -> dict[str, Fencing]:
    recent = recent_fencings(status, ports.now_ms())
    names = [x.name for x in status.nodes if episodes and (x.is_fenced or x.name in recent)]
    found = (find_last_fencing(Source("", ports.open_history()), episodes, name) for name in names)
    return {each.node: each for each in found if each}


def _episodes(ports: Ports) -> Sequence[Episode]:
    """The present is shown even if the history cannot be read; `paceline history` says why."""
    try:
        episodes = ports.open_history().episodes(limit=EPISODES_MAX)
        return with_later_ends([(str(each.number), each) for each in episodes])
    except InvalidRequestError:
        return ()
