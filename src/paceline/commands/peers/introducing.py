"""Let hosts know each other: all but remote nodes and witnesses get a token for every other."""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from paceline.commands.peers.trouble import TROUBLE_TEXTS, report_problem
from paceline.commands.request.contract import Request
from paceline.model.corosync.corosync_conf import Section, read_cluster_name, read_nodes
from paceline.model.corosync.quorum_device import arbiter_of
from paceline.model.outsiders import Outsider
from paceline.model.text.tool_output import read_arbiter_clients
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import (
    DeviceKeysHandled,
    DeviceStep,
    Done,
    HandleDeviceKeys,
    IssueTokens,
    KnownHost,
    NodeRequest,
    RememberHosts,
    RevokeTokens,
    TokensIssued,
)
from paceline.ports.peers import PeerProblem, Peers

REVOKE_MS_MAX = 10_000


def remember_here(request: Request, peers: Peers, hosts: Sequence[KnownHost]) -> None:
    """Store this node's tokens for the hosts, on this node only."""
    own: list[tuple[str, NodeRequest]] = [(peers.local_name(), RememberHosts(hosts=tuple(hosts)))]
    _remember(request, peers, own, hosts)


def introduce(
    request: Request, peers: Peers, hosts: Sequence[KnownHost], outsiders: Sequence[str] = ()
) -> None:
    """Let every host drive every other: each makes tokens for the others, and keeps its own.

    A token is for a host's key: under which name the host shows its certificate is no matter. Each
    also keeps itself, so that it knows what it is called here. Remote nodes and witnesses get no
    token: those named in `outsiders`, and those for which a member of their cluster makes none.
    """
    remember_here(request, peers, hosts)  # First: what follows may fail half-way and be repeated.
    by_name = {host.name: host for host in hosts}
    issue: list[tuple[str, NodeRequest]] = []
    for name in by_name:
        holders = [other for other in by_name if other != name and other not in outsiders]
        keys = tuple(by_name[holder].fingerprint for holder in holders)
        issue.append((name, IssueTokens(holders=tuple(holders), keys=keys)))
    kept = {name: [replace(host, token="")] for name, host in by_name.items()}
    without = set(outsiders)
    for name, answer in peers.ask(issue, TokensIssued, hosts=hosts):
        if isinstance(answer, PeerProblem):
            _report(request, name, answer)
            continue
        without.update(by_name.keys() - {name, *dict(answer.tokens)})
        for holder, token in answer.tokens:
            kept[holder].append(replace(by_name[name], token=token))
    for name in sorted(without) if len(hosts) > 1 else ():
        del kept[name][1:]
        message = f"{name} is a remote node or a witness: it gets no token for the other hosts"
        request.findings.inform("no-token", message)
    remember: list[tuple[str, NodeRequest]] = [
        (name, RememberHosts(hosts=tuple(known))) for name, known in kept.items()
    ]
    _remember(request, peers, remember, hosts)


def revoke_tokens_of_remote(
    request: Request, peers: Peers, name: str, *, members: Sequence[str], remote: Sequence[str]
) -> None:
    """Revoke a new remote node's tokens on all other nodes, and those of remote nodes on it.

    It may have been authenticated together with them.
    """
    others = [each for each in (*members, *remote) if each != name]
    wanted: dict[str, tuple[str, ...]] = dict.fromkeys(others, (name,))
    wanted[name] = tuple(each for each in remote if each != name)
    _revoke(request, peers, wanted)


def revoke_tokens_of_witnesses(request: Request, peers: Peers, conf: Section) -> None:
    """Revoke the tokens of the witness, and of every known host that has signed for this cluster.

    Up to 0.7.0, `init` gave them tokens. A witness that was replaced is no longer in corosync.conf.
    """
    witness, members = arbiter_of(conf), [node.name for node in read_nodes(conf)]
    others = [x.name for x in peers.known_hosts() if not find_name(x.name, (*members, witness))]
    asked = [(name, HandleDeviceKeys(step=DeviceStep.CLIENTS)) for name in others]
    found = [
        name
        for name, answer in peers.ask(asked, DeviceKeysHandled, wait_ms_max=REVOKE_MS_MAX)
        if isinstance(answer, DeviceKeysHandled)
        and read_cluster_name(conf) in read_arbiter_clients(answer.content.decode(errors="replace"))
    ]
    own = {host.fingerprint for host in peers.known_hosts() if find_name(host.name, members)}
    aliases = [host.name for host in peers.known_hosts() if host.fingerprint in own]
    holders = tuple(x for x in (witness, *found) if x and not find_name(x, (*members, *aliases)))
    _revoke(request, peers, dict.fromkeys(members, holders))


def _revoke(request: Request, peers: Peers, wanted: Mapping[str, tuple[str, ...]]) -> None:
    """Have each host revoke the tokens of its holders."""
    asked = [(host, RevokeTokens(holders=holders)) for host, holders in wanted.items() if holders]
    for host, done in peers.ask(asked, Done, wait_ms_max=REVOKE_MS_MAX):
        if isinstance(done, PeerProblem):
            request.findings.warn(
                "token-not-revoked",
                f"unable to revoke tokens on {host} ({TROUBLE_TEXTS[done.trouble]}); run there: "
                f"pcs pcsd deauth {' '.join(wanted[host])}",
            )


def _remember(
    request: Request,
    peers: Peers,
    asked: Sequence[tuple[str, NodeRequest]],
    hosts: Sequence[KnownHost],
) -> None:
    for name, done in peers.ask(asked, Done, hosts=hosts):
        if isinstance(done, PeerProblem):
            _report(request, name, done)


def _report(request: Request, name: str, problem: PeerProblem) -> None:
    """An arbitrator authenticates for `booth pull`. It has its token, and may tell nobody."""
    if problem.code != Outsider.ARBITRATOR:
        request.findings.add(report_problem(name, problem))
