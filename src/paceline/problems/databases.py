"""PostgreSQL services: commits that wait, standbys that do not follow, and the agents' findings."""

import re
from collections.abc import Iterator, Mapping

from paceline.display.databases import (
    CUT_OFF_LOSS,
    activity_text,
    loss_text,
    size_text,
    split_brain_text,
)
from paceline.display.problems import names_text
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.postgresql.attributes import MAY_BEGIN
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import AT_WORK, NO_DATABASE, STALLED, Fault, Phase
from paceline.model.resource_tree import virtual_ips
from paceline.problems.checks import find_causes_of_unreachable
from paceline.problems.known import Known
from paceline.problems.network import dead_interfaces_towards, links_towards
from paceline.problems.nodes import ids_of
from paceline.services.database_mode import find_waiting, waiting_text
from paceline.services.databases import CONNECT_S, Database, read_databases

PROMOTION_S = CONNECT_S // 2
"""For so long after a promotion, the standbys may still be connecting."""

CutOff = Mapping[str, tuple[str, ...]]
"""For each standby, the problems that explain why it does not reach the virtual IP."""


def database_problems(known: Known) -> Iterator[Problem]:
    """Yield what is wrong with the replication of each database."""
    if not known.is_live or not known.sees_configuration:
        return
    databases = read_databases(known.snapshot.configuration, known.snapshot.status)
    waiting = find_waiting(known.snapshot.configuration, known.snapshot.status) if databases else {}
    for database in databases:
        if database.name in waiting:
            yield _still_asynchronous(database, waiting[database.name])
        cut_off = _find_cut_off(known, database)
        yield from _faults(known, database, cut_off)
        yield from _restarts(database)
        if database.split_brain:
            yield _split_brain(database)
        elif database.is_observed and not database.halting_faults:
            yield from _standbys(known, database, cut_off)
            yield from _commits(database)
            yield from _takeover(database)
            yield from _successor(known, database)


def _still_asynchronous(database: Database, why: str) -> Problem:
    update = f"paceline service update {database.name} --mode"
    return Problem(
        code="still-asynchronous",
        severity=Severity.WARNING,
        subject=resource(database.top),
        title=f"{database.name} {waiting_text(why)}",
        cause="No mode was chosen for it, so it will become adaptive. Until then, "
        f"{loss_text(database.policy.lag_bytes_max)}.",
        remedies=(
            Remedy(text="Let commits wait for a standby now", command=f"{update} adaptive"),
            Remedy(
                text="Keep the mode",
                command=f"{update} asynchronous",
                warning="A failover can lose commits.",
            ),
        ),
    )


def _find_cut_off(known: Known, database: Database) -> CutOff:
    found = {}
    for node in database.standbys:
        found[node] = dead_interfaces_towards(known, database.address, (database.primary, node))
        # Right after a failover, the check may not have passed yet.
        if database.is_observed and not database.is_connecting(node):
            found[node] += find_causes_of_unreachable(known, database.top, node)
    return found


def _impact(database: Database, state: ServiceState = ServiceState.AT_RISK) -> tuple[Impact, ...]:
    return (Impact(service=database.top, state=state),)


def _show(database: Database) -> Remedy:
    return Remedy(text="See each node's state", command=f"paceline service show {database.name}")


def _fault_ids(database: Database, *nodes: str) -> tuple[str, ...]:
    return tuple(
        problem_id("database-fault", database.top, f"{node}:{fault.code}")
        for node in nodes
        for fault in (database.reports[node].faults if node in database.reports else ())
        if fault.is_error
    )


def _causes(database: Database) -> tuple[str, ...]:
    """Return the problems that would explain why standbys are missing."""
    missing = [node for node in database.standbys if not database.is_following(node)]
    return (
        *(problem_id("standby-not-streaming", database.top, node) for node in missing),
        *_fault_ids(database, *missing),
        *(each for node in missing if node not in database.running for each in ids_of(node)),
        *([problem_id("resource-failed", database.name)] * bool({*missing} - database.running)),
    )


def _faults(known: Known, database: Database, cut_off: CutOff) -> Iterator[Problem]:
    for node, report in database.reports.items():
        for fault in report.faults:
            remedies = [Remedy(text=fault.advice, command=fault.command)] if fault.advice else []
            if fault.code == NO_DATABASE:
                remedies = _without_data(database)
            if fault.code == "not-promoted":
                remedies = _without_primary(database, node)
            severity = Severity.ERROR if fault.is_error else Severity.WARNING
            affected = _impact(database) if fault.is_error else ()
            if fault in database.halting_faults:
                severity, affected = Severity.OUTAGE, _impact(database, ServiceState.DOWN)
            yield Problem(
                code="database-fault",
                severity=severity,
                subject=resource(database.top),
                key=f"{node}:{fault.code}",
                title=fault.text,
                remedies=(*remedies, _show(database)),
                affected=affected,
                caused_by=(
                    *(cut_off.get(node, ()) if fault.code == "no-connection" else ()),
                    *_links_behind(known, database, node, fault),
                ),
            )


def _links_behind(known: Known, database: Database, node: str, fault: Fault) -> tuple[str, ...]:
    """The agent asks the servers over a Corosync link, and libpq's errors name the host."""
    words = re.findall(r"[\w.:-]+", fault.text)
    hosts = (each for each in database.hosts.values() if each in words)
    return tuple(each for host in hosts for each in links_towards(known, node, host))


def _without_primary(database: Database, node: str) -> list[Remedy]:
    ready = {each.node for each in database.reports.values() if each.phase is Phase.STANDBY}
    wait = Remedy(
        text="Bring that node and its PostgreSQL back. The cluster then goes on by itself"
    )
    return [
        *([] if ready.issuperset(database.policy.nodes) else [wait]),
        Remedy(
            text=f"Promote {node} with the data that it has",
            command=f"paceline service switchover {database.name} {node} --accept-data-loss",
            warning="Commits that only the other nodes have are lost.",
        ),
    ]


def _without_data(database: Database) -> list[Remedy]:
    name, first = database.name, database.parameters.get("initial_primary", "")
    return [
        Remedy(
            text="Restore that directory from a backup on one node, and then start the service "
            "again. First stop it",
            command=f"pcs resource disable {database.top} --wait",
        ),
        Remedy(
            text=f"Start over with what {first} has in that directory, or with a new database",
            command=f"pcs node attribute {first} {name}-{MAY_BEGIN}=yes",
            warning="Clients get that database, even if it is empty.",
        ),
    ]


def _split_brain(database: Database) -> Problem:
    name, primary = database.name, database.primary
    nodes = sorted((each.node for each in database.split_brain), key=lambda node: node != primary)
    state = f"{primary} goes on serving" if primary else "No node is promoted"
    is_down = not primary or database.do_commits_wait
    return Problem(
        code="database-split-brain",
        severity=Severity.OUTAGE if is_down else Severity.ERROR,
        subject=resource(database.top),
        title=f"{name} has had a split brain: choose the data of {' or '.join(sorted(nodes))}",
        cause=f"{split_brain_text(database)}. {state}, and no copy is changed until you choose.",
        remedies=tuple(
            Remedy(
                text=f"Keep the data of {node}",
                command=f"paceline service switchover {name} {node} --accept-data-loss",
                warning=f"Commits that {node} lacks are lost. The other nodes copy its data, and "
                "keep their old data directories.",
            )
            for node in nodes
        ),
        affected=_impact(database, ServiceState.DOWN if is_down else ServiceState.AT_RISK),
    )


def _restarts(database: Database) -> Iterator[Problem]:
    pending = {node: x.pending_restart for node, x in database.reports.items() if x.pending_restart}
    if pending:
        names = sorted({name for each in pending.values() for name in each})
        yield Problem(
            code="pending-restart",
            severity=Severity.WARNING,
            subject=resource(database.top),
            title=f"a change of {names_text(names)} needs a restart on {names_text(pending)}",
            remedies=(
                Remedy(
                    text="Restart one node at a time",
                    command=f"paceline service restart {database.name}",
                ),
            ),
        )


def _standbys(known: Known, database: Database, cut_off: CutOff) -> Iterator[Problem]:
    for node in database.standbys:
        if node not in database.running or database.is_streaming(node):
            continue
        report = database.reports.get(node)
        is_connecting = database.is_connecting(node) and not cut_off[node]
        title = f"the standby on {node} does not stream from {database.primary}"
        if report is not None and report.phase in AT_WORK:
            title = f"the standby on {node} is {activity_text(report)}"
        elif is_connecting:
            title = f"the standby on {node} is catching up with {database.primary}"
        elif database.row(node).state == STALLED:
            title = f"the standby on {node} is connected, and confirms no WAL"
        address = database.parameters.get("address")
        cures = () if cut_off[node] else (_stream_remedy(known, database, node),)
        yield Problem(
            code="standby-not-streaming",
            severity=Severity.BUSY if is_connecting else Severity.ERROR,
            subject=resource(database.top),
            key=node,
            title=title,
            cause="" if is_connecting else f"It connects to {address}.",
            remedies=() if is_connecting else (*cures, _show(database)),
            affected=_impact(database),
            since_ms=1000 * database.row(node).since_s,
            caused_by=(*cut_off[node], *_fault_ids(database, node)),
        )


def _stream_remedy(known: Known, database: Database, node: str) -> Remedy:
    if database.address in virtual_ips(known.snapshot.configuration.resources).values():
        return Remedy(text=f"Check PostgreSQL's log on {node}, the network and the firewall")
    return Remedy(
        text="If the virtual IP was changed by hand, let the standbys follow it",
        command=f"paceline service update {database.name}",
    )


def _commits(database: Database) -> Iterator[Problem]:
    if not database.do_commits_wait:
        return
    name, needed = database.name, database.standbys_per_commit
    is_new = abs(database.now_s - database.reports[database.primary].since_s) < PROMOTION_S
    is_strict = database.policy.mode is Mode.SYNCHRONOUS
    streaming = sum(map(database.is_streaming, database.standbys))
    adapt = Remedy(
        text="Go on writing without a standby",
        command=f"paceline service update {name} --mode adaptive",
        warning="Until a standby has caught up, new commits are on one node only.",
    )
    yield Problem(
        code="commits-wait",
        severity=Severity.BUSY if is_new else Severity.OUTAGE,
        subject=resource(database.top),
        title=f"commits wait for standbys: {needed} needed, {streaming} streaming",
        cause="" if is_strict else "The primary goes on alone once every absent node is fenced.",
        remedies=(_show(database), *[adapt] * is_strict),
        affected=_impact(database, ServiceState.DOWN),
        caused_by=_causes(database),
    )


def _takeover(database: Database) -> Iterator[Problem]:
    if database.takeover_warning and database.policy.mode is Mode.ASYNCHRONOUS:
        yield Problem(
            code="primary-cut-off",
            severity=Severity.ERROR,
            subject=resource(database.top),
            title=f"new commits of {database.name} on {database.primary} may be lost",
            cause=f"{database.takeover_warning}. {CUT_OFF_LOSS} A node that is down does not "
            "take over, but only its fencing can show that it is.",
            remedies=(_show(database),),
            affected=_impact(database),
            caused_by=tuple(each for node in sorted(database.rivals) for each in ids_of(node)),
        )


def _is_standby_returning(known: Known, database: Database) -> bool:
    """Say whether a standby's node is joining, or its server is starting or has just started."""
    if any(each.is_pending and each.name in database.standbys for each in known.view.nodes):
        return True
    parts = known.situation.parts if known.situation else ()
    reports = (database.reports.get(x) for x in database.standbys if x in database.running)
    return any(
        x.name == database.name and ("start" in x.next_tasks or x.state.pending_task == "Starting")
        for x in parts
    ) or any(each and abs(database.now_s - each.since_s) < CONNECT_S for each in reports)


def _successor(known: Known, database: Database) -> Iterator[Problem]:
    if database.can_lose_primary or database.takeover_warning:
        return
    primary, limit = database.reports[database.primary], database.policy.lag_bytes_max
    cause = "Too few standbys are known to have its commits."
    is_streaming = any(map(database.is_streaming, database.standbys))
    if database.policy.mode is Mode.ASYNCHRONOUS and limit is not None and is_streaming:
        cause = f"No standby was within the limit on lag, {size_text(limit)}, at the last check."
    is_passing = primary.waiting_from_lsn or abs(database.now_s - primary.since_s) < PROMOTION_S
    is_passing = is_passing or _is_standby_returning(known, database)
    yield Problem(
        code="no-successor",
        severity=Severity.BUSY if is_passing else Severity.WARNING,
        subject=resource(database.top),
        title=f"no standby could take over {database.name} from {database.primary} now",
        cause=f"{cause} If {database.primary} is lost, a failover needs --accept-data-loss.",
        remedies=(_show(database),),
        affected=_impact(database),
        caused_by=(*_fault_ids(database, database.primary), *_causes(database)),
    )


def find_causes_of_outage(known: Known, top: str) -> tuple[str, ...]:
    """Return the problems that would explain why a database has no primary."""
    databases = read_databases(known.snapshot.configuration, known.snapshot.status)
    found = [each for each in databases if each.top == top]
    if any(each.split_brain for each in found):
        return (problem_id("database-split-brain", top),)
    ids = (one for each in found for one in _fault_ids(each, *each.reports))
    return tuple(sorted(ids, key=lambda each: not each.endswith((":not-promoted", NO_DATABASE))))
