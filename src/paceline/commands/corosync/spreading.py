"""corosync.conf brought to all nodes, and read by a Corosync that runs."""

from collections.abc import Callable, Mapping, Sequence

from paceline.cib.edit.option_messages import quoted
from paceline.commands.corosync.file import check_engine_takes, show_difference
from paceline.commands.corosync.watchdogs import check_watchdogs
from paceline.commands.corosync.witness_vote import keeping_vote
from paceline.commands.peers.asking import FILES_MS_MAX, check_all_present
from paceline.commands.peers.checks import check_own_addresses
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.running_votes import find_running_here, votes_of
from paceline.commands.peers.trouble import answer_limit_ms, report_problem
from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import Section, read_nodes, render_corosync_conf
from paceline.model.corosync.ring_timers import pings_follow_new_token
from paceline.model.errors import UnreachableError
from paceline.ports.engine_tools import reload_corosync
from paceline.ports.node_calls import (
    Done,
    File,
    FileName,
    NodeFacts,
    NodeRequest,
    PutFiles,
    Service,
)
from paceline.ports.peers import PeerProblem, Peers, Trouble


def spread(
    request: Request,
    ports: Ports,
    peers: Peers,
    root: Section,
    names: Sequence[str],
    *,
    base: Section | None = None,
    is_edited: bool = False,
) -> None:
    """Send corosync.conf to nodes, and let a running Corosync read it.

    `base` is what was changed. Of two people who change it at once one is refused: the member whose
    name comes first gets it before the others, and takes it only where `base` still stands there.
    Where a node does not take it, or Corosync, all members get `base` back. `is_edited`: by
    hand, so anything in it may be new.
    """
    check_keeps_quorum(request, ports, root)
    content = render_corosync_conf(root).encode()
    conf = File(name=FileName.COROSYNC_CONF, content=content)
    request.progress(f"Sending 'corosync.conf' to {quoted(names)}")
    members = {node.name for node in read_nodes(base)} if base is not None else set()
    kept = [name for name in names if name in members]
    if base is not None and kept:
        old = render_corosync_conf(base).encode()
        first: list[tuple[str, NodeRequest]] = [
            (min(kept), PutFiles(files=(conf,), instead_of=old))
        ]
        _send(request, peers, first)
    if not request.findings.has_errors():
        done = _send(request, peers, [(name, PutFiles(files=(conf,))) for name in names])
        for name in done:
            request.progress(f"{name}: successful distribution of the file 'corosync.conf'")
        if request.findings.has_errors() and done and base is None:
            request.findings.error(
                "conf-differs",
                f"only {quoted(done)} received the new corosync.conf, and Corosync has not "
                "reloaded it",
                advice="  fix the errors above, then run on one of those nodes:  pcs cluster sync",
            )
    if request.findings.has_errors() and base is not None:
        _put_back(request, peers, kept, base, content)
    request.findings.stop_if_errors()
    states = ports.open_node().services.states((Service.COROSYNC,))
    if states[0].active != "active":
        return
    try:
        is_new = is_edited or (base is not None and pings_follow_new_token(base, root))
        reload_corosync(ports.open_engine_tools(), has_new_token=is_new)
    except UnreachableError as problem:
        if base is None:
            raise
        # With what Corosync refuses now it would not start at the next boot either.
        _put_back(request, peers, kept, base, content)
        request.findings.stop_if_errors()
        raise UnreachableError(f"{problem}\nThe old file was restored on all nodes") from problem
    request.progress("Corosync configuration reloaded")


def check_keeps_quorum(request: Request, ports: Ports, root: Section) -> None:
    """Refuse if this node goes on without its witness: a reload would count that one again."""
    if not votes_of(root).device_votes:
        return
    old = read_cluster_conf(ports)
    configured = votes_of(old)
    running = find_running_here(ports, configured, old) if configured.device_votes else None
    if running is None or len(running.members) == len(running.votes):
        return
    if running.has_quorum and not running.device_votes:
        request.findings.error(
            "quorum-lost",
            "this node goes on without the witness, as you confirmed. After a reload of Corosync "
            "it would need the witness's vote again, and stop its services",
            advice="  Wait until the other nodes are back, or remove the witness first:\n"
            f"  {request.program} quorum device remove --skip-offline",
        )
        request.findings.stop_if_errors()


def _send(request: Request, peers: Peers, puts: Sequence[tuple[str, NodeRequest]]) -> list[str]:
    """Send a file to nodes; report those that do not take it, return the others."""
    done = []
    for name, answer in peers.ask(puts, Done, wait_ms_max=answer_limit_ms(request, FILES_MS_MAX)):
        if isinstance(answer, PeerProblem):
            request.findings.keep(report_problem(name, answer))
        else:
            done.append(name)
    return done


def _put_back(
    request: Request, peers: Peers, names: Sequence[str], base: Section, wrong: bytes
) -> None:
    """Let `base` stand again wherever `wrong` stands; report the nodes that do not answer."""
    conf = File(name=FileName.COROSYNC_CONF, content=render_corosync_conf(base).encode())
    asked: list[tuple[str, NodeRequest]] = [
        (name, PutFiles(files=(conf,), instead_of=wrong)) for name in names
    ]
    unsure = []
    for name, answer in peers.ask(asked, Done, wait_ms_max=answer_limit_ms(request, FILES_MS_MAX)):
        # One that refuses has another file than `wrong`: it never took it.
        if isinstance(answer, PeerProblem) and answer.trouble is not Trouble.REFUSED_CALL:
            unsure.append(name)
    if unsure:
        request.findings.error(
            "conf-differs",
            f"{quoted(unsure)} may have the new corosync.conf; all other nodes have the old one",
            advice="  when all nodes respond again, run on this node:  pcs cluster sync",
        )


def spread_conf(
    request: Request,
    ports: Ports,
    conf: Section,
    *,
    needs_stopped: Sequence[str] = (),
    answers_as: Mapping[str, str] | None = None,
    if_running: str = "  stop the cluster first:  pcs cluster stop --all",
    check: Callable[[Mapping[str, NodeFacts]], None] = lambda _present: None,
) -> Mapping[str, NodeFacts]:
    """Bring a changed corosync.conf to all nodes, and return those that have answered.

    `needs_stopped` names what Corosync does not take over while it runs: then it must be down on
    every node, and `if_running` is the advice otherwise. `answers_as` says under which other names
    nodes of the file are known here. `check` is the caller's last check. Raises
    InvalidRequestError before anything is sent, or afterwards if a node lost the witness's vote.
    """
    old = read_cluster_conf(ports)
    check_engine_takes(request, ports, render_corosync_conf(conf), old=render_corosync_conf(old))
    peers = ports.open_peers()
    other_names = answers_as or {}
    names = [other_names.get(node.name, node.name) for node in read_nodes(conf)]
    present = check_all_present(request, peers, names)
    old_nodes = read_nodes(old)
    changed = [node for node in read_nodes(conf) if node not in old_nodes]
    check_own_addresses(request.findings, changed, present)
    request.findings.stop_if_errors()
    check_watchdogs(request, old, conf, present)
    if needs_stopped:
        running = [
            name
            for name, facts in present.items()
            if any(
                found.service is Service.COROSYNC and found.active == "active"
                for found in facts.services
            )
        ]
        if running:
            request.findings.error(
                "cluster-running",
                f"{', '.join(needs_stopped)} can be changed only while the cluster is stopped; "
                f"Corosync is running on {', '.join(sorted(running))}",
                advice=if_running,
            )
        request.findings.stop_if_errors()
    check(present)
    if request.has("dry-run"):
        show_difference(request, ports, conf, ())
    else:
        with keeping_vote(request, ports):
            spread(request, ports, peers, conf, tuple(present), base=old)
    return present
