"""What a check reports about the local server, and the faults that it finds there."""

import shlex
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from paceline.agents.postgresql.node import Node
from paceline.agents.postgresql.voter import election_faults
from paceline.model.postgresql.report import (
    NEEDS_REJOIN,
    NO_REPLAY,
    REPLAY_BLOCKED,
    UNOBSERVED,
    Fault,
    Phase,
    Report,
)
from paceline.model.postgresql.slots import is_own
from paceline.model.postgresql.standby import Cure, Obstacle
from paceline.ports.postgresql.server import Observation
from paceline.ports.postgresql.settings import AgentError, Settings
from paceline.ports.postgresql.storage import LOSS_FILE

RETAINED_BYTES_MAX = 256 << 20
"""An unused slot that retains more WAL than this is reported."""


class Checked(NamedTuple):
    """The result of a check.

    `is_steady` means that nothing is expected to change in the next seconds. `obstacle` is set if
    the job `bring_up` can and may cure it.
    """

    is_primary: bool
    is_steady: bool
    has_changed: bool = False
    is_answered: bool = True
    obstacle: Obstacle | None = None


def rejoin_command(settings: Settings) -> str:
    """Return the command that lets this node be rebuilt."""
    return f"paceline service rejoin {settings.resource} {settings.node}"


def psql_command(settings: Settings, sql: str) -> str:
    """Return the command with which a user runs SQL on this node."""
    return f"runuser -u postgres -- psql -p {settings.port} -c {shlex.quote(sql)}"


def report_of(node: Node, seen: Observation, *faults: Fault) -> Report:
    """Return the parts of the report that a primary and a standby have in common."""
    position = seen.server.position
    return replace(
        node.cluster.own,
        phase=Phase.PRIMARY if seen.server.is_primary else Phase.STANDBY,
        progress="",
        timeline=position.timeline,
        lsn=min(position.lsn, seen.lsn) if seen.server.is_primary else position.lsn,
        faults=(
            *faults,
            *_setting_faults(node, seen),
            *filter(None, [node.ports.archive.find_fault(is_stopped=False)]),
            *_unused_slots(node, seen),
            *election_faults(node),
            *_losses(node),
        ),
        pending_restart=seen.pending_restart,
        slots=seen.slots,
        wal_folder=node.ports.files.wal_folder(),
        has_tls=node.ports.files.requires_tls(),
    )


def _setting_faults(node: Node, seen: Observation) -> Iterator[Fault]:
    name, settings = node.name, node.settings
    running = {x: v for x, v in seen.settings.items() if x not in seen.pending_restart}
    try:
        node.ports.instance.check_start(running, len(seen.slots))
    except AgentError as error:
        yield Fault(
            code="bad-configuration",
            text=f"PostgreSQL could not start again on {name}: {error}",
            advice=f"Correct its configuration in {settings.pgdata} on {name}",
        )
    if seen.settings["default_transaction_read_only"] == "on":
        yield Fault(
            code="read-only",
            text=f"default_transaction_read_only is set on {name}, so clients cannot write"
            + ("" if seen.server.is_primary else " if it is promoted"),
            advice=f"If that is not intended, remove the setting on {name} and reload",
            is_error=seen.server.is_primary,
        )
    # The first check after an upgrade turns TLS on only after its report.
    if node.cluster.own.has_tls is False and not node.ports.files.requires_tls():
        yield Fault(
            code="no-tls",
            text=f"PostgreSQL on {name} still accepts replication without TLS",
            advice="The cluster ends that unless the database is unmanaged. To see what has failed",
            command="paceline agent-log",
            is_error=False,
        )
    if not seen.has_free_sender:
        more = 2 * int(seen.settings["max_wal_senders"])
        yield Fault(
            code="no-free-sender",
            text=f"all WAL senders on {name} are in use, so no further standby can connect",
            advice="Allow more",
            command=f"paceline service set {settings.resource} max_wal_senders={more} --restart",
            is_error=False,
        )


def _unused_slots(node: Node, seen: Observation) -> Iterator[Fault]:
    for slot in (x for x in seen.slots if x.restart_lsn and not (x.is_active or is_own(x))):
        is_copy = not seen.server.is_primary and (slot.is_synced or not slot.is_logical)
        is_copy &= slot.name in node.copied_slots()
        retained = seen.server.position.lsn - slot.restart_lsn
        if retained > RETAINED_BYTES_MAX and not is_copy:
            sql = f"SELECT pg_drop_replication_slot('{slot.name}')"
            yield Fault(
                code=f"slot-{slot.name}",
                text=f"unused slot {slot.name} retains {retained >> 20} MB of WAL on {node.name}",
                advice=f"If it is no longer needed, run on {node.name}",
                command=psql_command(node.settings, sql),
                is_error=False,
            )


def _losses(node: Node) -> Iterator[Fault]:
    for kept, text in node.ports.copier.read_losses().items():
        yield Fault(
            code=f"lost-wal-{kept.rpartition('.')[2]}",
            text=f"a failover may have lost commits: {node.name} had {text}. It is kept in {kept}",
            advice=f"Recover what you need from there. To end this warning, run on {node.name}",
            command=shlex.join(("rm", f"{kept}/{LOSS_FILE}")),
            is_error=False,
        )


def obstacle_fault(settings: Settings, obstacle: Obstacle) -> Fault:
    """Return the fault of a standby that the agent does not cure by itself."""
    node = settings.node
    text = f"{node} cannot follow the primary: {obstacle.text}"
    if obstacle.needs_rebuild:
        advice = f"Rebuild it; its old data is kept beside {settings.pgdata}"
        return Fault(code=NEEDS_REJOIN, text=text, advice=advice, command=rejoin_command(settings))
    if obstacle.cure is Cure.END_QUERIES:
        sql = "SELECT pid, usename, xact_start, query FROM pg_stat_activity ORDER BY xact_start"
        return Fault(
            code=REPLAY_BLOCKED,
            text=text,
            advice="The cluster ends them if a promotion or commits wait for this standby. "
            f"To find them, run on {node}",
            command=psql_command(settings, sql),
        )
    if obstacle.cure is Cure.RESUME:
        command = psql_command(settings, "SELECT pg_wal_replay_resume()")
        return Fault(code=NO_REPLAY, text=text, advice=f"On {node}, resume it", command=command)
    advice = f"See PostgreSQL's log in {settings.pgdata} on {node}"
    return Fault(code=NO_REPLAY, text=text, advice=advice)


def unobserved_fault(node: Node, error: Exception) -> Fault:
    """Return the fault that a check has failed."""
    lock = "sessions wait for a lock, and " if node.ports.instance.has_blocked_sessions() else ""
    text = f"PostgreSQL on {node.name} cannot be checked: {lock}{error}"
    return Fault(code=UNOBSERVED, text=text[:500], advice="See", command="paceline agent-log")
