"""The cluster as it is configured and as it is, by one way: whether it is live or in a file.

A live cluster's status comes beside its configuration, a file has its own inside.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from paceline.cib.tree import Element, parse_cib
from paceline.model.errors import InvalidRequestError
from paceline.ports.cib_store import CibSnapshot

if TYPE_CHECKING:  # these bring the scheduler or all ports, which load slowly
    from paceline.commands.request.contract import Ports
    from paceline.display.status.view import StatusView
    from paceline.model.history import Timings
    from paceline.model.snapshot import Snapshot
    from paceline.model.status import ClusterStatus
    from paceline.scheduler.options import Options


def status_of(read: CibSnapshot, now_ms: int, root: Element | None = None) -> "ClusterStatus":
    """Return how things are; without nodes where a file does not say. What it says is as of now.

    `root` is the document, where it is parsed already.
    """
    if read.status is not None:
        return read.status
    from paceline.cib.parse.document import read_status
    from paceline.model.status import ClusterStatus

    status = read_status(parse_cib(read.document) if root is None else root, now_ms=now_ms)
    return status or ClusterStatus(now_ms=now_ms, is_quorate=False)


def cluster_of(read: CibSnapshot, now_ms: int) -> "Snapshot":
    """Return what is decided on: configuration and status."""
    from paceline.cib.parse.document import read_configuration
    from paceline.model.snapshot import Snapshot

    root = parse_cib(read.document)
    return Snapshot(configuration=read_configuration(root), status=status_of(read, now_ms, root))


def timings_of(ports: "Ports") -> "Timings":
    """Return what things took in the running cluster; nothing for a file, or without a history."""
    from paceline.model.history import Timings

    try:
        return ports.open_history().timings() if ports.cib.is_live else Timings()
    except InvalidRequestError:
        return Timings()


def kept_fencings(ports: "Ports") -> Mapping[str, int]:
    """Return when nodes were last really fenced by this node's history; nothing without one."""
    try:
        return ports.open_history().last_fenced()
    except InvalidRequestError:
        return {}


def options_of(root: Element, now_ms: int) -> "Options":
    """Return the cluster's options as the scheduler takes them now."""
    from paceline.cib.parse.options import option_sets_of
    from paceline.cib.rule_evaluation import Moment
    from paceline.scheduler.options import options_at

    return options_at(option_sets_of(root), Moment(now_ms))


def with_configuration(cluster: "Snapshot", root: Element) -> "Snapshot":
    """Return the same cluster as if this were configured."""
    from msgspec.structs import replace

    from paceline.cib.parse.document import read_configuration

    return replace(cluster, configuration=read_configuration(root))


def view_of_snapshot(read: CibSnapshot, now_ms: int, *, has_bans: bool = False) -> "StatusView":
    """Return the view that displays need. Bans are looked for only where asked: they cost time."""
    from paceline.display.status.view import view_of

    return view_of(cluster_of(read, now_ms), updated_ms=now_ms, has_bans=has_bans)


def with_live_status(read: CibSnapshot) -> bytes:
    """Return the whole CIB, with the live status where it came apart from it."""
    if read.status is None:
        return read.document
    from paceline.cib.diff.write_status import (
        cib_with_status,  # slow to load; files need none of it
    )

    return cib_with_status(read.document, read.status)
