"""What is left behind when the server has stopped: its report, and `standby.signal`."""

from dataclasses import replace

from paceline.agents.postgresql.node import Node
from paceline.model.postgresql.attributes import ELECTION_FILE, VOTE
from paceline.model.postgresql.report import START_FAILED, Phase, Report
from paceline.ports.postgresql.storage import STANDBY_SIGNAL


def forbid_writes(node: Node) -> None:
    """Make the server a standby if someone starts it by hand. Only a promotion undoes that.

    A database that the cluster has never promoted is still the user's own, and is left alone.
    """
    with node.logging_failure():
        if node.ports.files.has(ELECTION_FILE):
            node.ports.files.write(STANDBY_SIGNAL, "")


def report_stopped(node: Node, phase: Phase, *, keeps_failure: bool = False) -> None:
    """Say how far the stopped server's data goes: a failover must not pass over newer data."""
    cluster, ports = node.cluster, node.ports
    with node.logging_failure():
        cluster.refresh()
        own, last = cluster.own, cluster.last_election()
        faults = [each for each in own.faults if keeps_failure and each.code == START_FAILED]
        report = Report(
            resource=own.resource, node=own.node, is_informed=own.is_informed, phase=phase,
            since_s=own.since_s, has_database=ports.files.has(ELECTION_FILE), has_tls=True,
        )  # fmt: skip
        control = ports.instance.control() if node.has_data else None
        if control is not None and last is not None and control.system == last.system:
            reached, is_final = control.reached.rank, node.find_resumable(control) is not None
            timeline, lsn = reached if is_final else max(reached, own.position.rank)
            report = replace(report, timeline=timeline, lsn=lsn, is_final=is_final)
            if phase is Phase.STOPPED:
                faults += filter(None, [ports.archive.find_fault(is_stopped=True)])
        cluster.publish(replace(report, faults=tuple(faults)))
        cluster.post(VOTE, "")


def report_end_of_wal(node: Node) -> None:
    """Report all WAL of a primary whose shutdown has failed, so that an election loses none."""
    with node.logging_failure():
        if node.find_resumable() is None and (state := node.ports.wal.find_state()):
            node.cluster.refresh()
            timeline, lsn = state.position.rank
            node.cluster.publish(replace(node.cluster.own, timeline=timeline, lsn=lsn))


def why_not_started(node: Node) -> str:
    """Return the reason that the job `bring_up` has reported, or ""."""
    texts = (each.text for each in node.cluster.own.faults if each.code == START_FAILED)
    return next(texts, "").partition(": ")[2]
