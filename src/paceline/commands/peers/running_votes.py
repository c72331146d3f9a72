"""Read the votes of the running cluster, and check what stopping nodes does to its quorum."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from typing import TypeVar

from msgspec.structs import replace

from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import Section, read_nodes
from paceline.model.corosync.votes import Votes, configured_votes, read_tie_breakers
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.status import ClusterStatus
from paceline.model.text.tool_output import read_quorum
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import NodeFacts, NodeRequest, ReadFacts, Service

ANSWER_MS_MAX = 10_000

VotesT = TypeVar("VotesT", bound=Votes)


def votes_of(conf: Section) -> Votes:
    """Return the configured votes, by the node names of corosync.conf."""
    return configured_votes(conf, {node.name: node for node in read_nodes(conf)})


def find_running(votes: VotesT, conf: Section, text: str) -> VotesT | None:
    """Return `votes` as `corosync-quorumtool -s` reports them; None if `text` is no such report.

    The running Corosync overrides the file: last_man_standing and `quorum expected-votes` change
    its figures, and only it knows whether the quorum device votes.
    """
    report = read_quorum(text)
    if report is None:
        return None
    nodes = dict(zip(votes.votes, sorted(read_nodes(conf), key=lambda n: n.nodeid), strict=True))
    names = {node.nodeid: name for name, node in nodes.items()}
    members = {
        name: each
        for each in report.members
        if each.node_id and (name := names.get(each.node_id) or find_name(each.name, nodes))
    }
    # Corosync expects more than the members' votes, unless the device's are suspended.
    is_suspended = report.expected_votes <= sum(each.votes for each in members.values())
    has_device = votes.device_votes > 0 and not is_suspended
    return replace(
        votes,
        votes={**votes.votes, **{name: each.votes for name, each in members.items()}},
        expected_votes=report.expected_votes,
        needed_votes=report.needed_votes,
        device_votes=votes.device_votes if has_device else 0,
        members=tuple(members),
        has_quorum="Quorate" in report.flags,
        waits_for_all="WaitForAll" in report.flags,
        is_two_node="2Node" in report.flags,
        tie_breakers=read_tie_breakers(conf, nodes) if "AutoTieBreaker" in report.flags else (),
        without_device=tuple(n for n in members if has_device and not members[n].has_device_vote),
    )


def find_running_here(ports: Ports, votes: VotesT, conf: Section) -> VotesT | None:
    """Return `votes` as this node's Corosync has them; None if it does not run."""
    try:
        return find_running(votes, conf, ports.open_engine_tools().quorum_text())
    except UnreachableError:
        return None


def with_daemons(votes: VotesT, status: ClusterStatus) -> VotesT:
    """Return `votes` with the members whose daemon is not online."""
    offline = [str(node.name) for node in status.nodes if not node.is_online]
    return replace(votes, without_daemon=tuple(n for n in votes.members if find_name(n, offline)))


def read_votes(ports: Ports, conf: Section) -> Votes:
    """Return the votes as they are now, from this node or else from the others."""
    configured = votes_of(conf)
    votes = find_running_here(ports, configured, conf) or _ask_peers(ports, configured, conf)
    with suppress(UnreachableError, InvalidRequestError):  # The daemon here may be stopped.
        if (status := ports.cib.read().status) is not None:
            return with_daemons(votes, status)
    return votes


def _ask_peers(ports: Ports, configured: Votes, conf: Section) -> Votes:
    asked: list[tuple[str, NodeRequest]] = [(name, ReadFacts()) for name in configured.votes]
    answers = ports.open_peers().ask(asked, NodeFacts, wait_ms_max=ANSWER_MS_MAX)
    facts = {name: answer for name, answer in answers if isinstance(answer, NodeFacts)}
    reports = [v for each in facts.values() if (v := find_running(configured, conf, each.quorum))]
    if reports:
        best = max(reports, key=lambda each: each.has_quorum)
    else:  # No node reports its votes. Do not count on a device that cannot be seen.
        members = tuple(name for name in facts if facts[name].is_active(Service.COROSYNC))
        best = replace(configured, members=members, without_device=members)
    idle = [name for name, each in facts.items() if not each.is_active(Service.PACELINE)]
    return replace(best, without_daemon=tuple(name for name in best.members if name in idle))


def check_quorum_stays(
    request: Request,
    votes: Votes,
    names: Sequence[str],
    *,
    doing: str,
    advice: str,
    is_daemon_only: bool = False,
) -> None:
    """Refuse to stop nodes if the others would lose quorum; `--force` overrides that.

    Raises ErrorsHaveOccurredError.
    """
    stopped = [find_name(name, votes.votes) or name for name in names]
    gone, idle = ((), stopped) if is_daemon_only else (stopped, ())
    if votes.loses_quorum(gone, idle):
        message = f"{doing} will cause a loss of the quorum: {shortfall(votes, stopped)}"
        request.findings.error("quorum-lost", message, is_forceable=True, advice=advice)
    request.findings.stop_if_errors()


def shortfall(votes: Votes, stopped: Collection[str]) -> str:
    """Say how many votes remain without these nodes, and which are missing besides."""
    staying = [n for n in votes.members if n not in stopped and n not in votes.without_daemon]
    text = (
        f"{votes.held(staying, has_device=True)} of {votes.expected_votes} votes would remain, "
        f"and {votes.needed_votes} are needed"
    )
    if votes.device_votes and set(staying) & set(votes.without_device):
        text += "; the quorum device is not voting"
    if idle := [name for name in votes.without_daemon if name not in stopped]:
        text += f"; Paceline is not running on {', '.join(idle)}"
    return text


def device_warning(votes: Votes) -> str:
    """Return a warning if the quorum device does not vote for all members, else ""."""
    if not votes.device_votes or not votes.without_device:
        return ""
    return (
        f"The quorum device does not vote for {', '.join(votes.without_device)}, so the cluster "
        "may lose quorum when a node fails or stops"
    )
