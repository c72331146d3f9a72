"""Make sure of the witness's vote: try its port before a change, and wait for the vote after it.

`init` and every command that changes corosync.conf use these checks.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager

from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.running_votes import find_running_here, votes_of
from paceline.commands.peers.trouble import firewall_lines
from paceline.commands.request.contract import Ports, Request
from paceline.display.problems import names_text, remedy_text
from paceline.model.corosync.corosync_conf import Section, read_nodes
from paceline.model.corosync.missing_vote import NoVote
from paceline.model.corosync.quorum_device import WitnessPlace, find_witness
from paceline.model.corosync.votes import Votes
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import (
    PeerSeen,
    PeersSeen,
    ProbePeers,
    ReadServices,
    Service,
    ServicesRead,
)
from paceline.ports.peers import Peers, Trouble
from paceline.problems.missing_vote import Explanation, explain_missing_vote, repair_command

VOTE_MS_MAX = 60_000
FIRST_VOTE_MS_MAX = 10_000
"""A device that works has voted for a node within this time after its start."""
POLL_MS = 500
_OF_HANDSHAKE = {
    Trouble.UNKNOWN_NAME.value: NoVote.UNKNOWN_NAME,
    Trouble.REFUSED.value: NoVote.PORT_CLOSED,
    Trouble.REJECTED.value: NoVote.UNREACHED,
}
"""0.7.0 ignores `is_port_only`, and says what came of an HTTPS handshake."""


def port_probe(host: str, port: int) -> ProbePeers:
    """Return the call with which a node tries a witness's port."""
    return ProbePeers(targets=((host, "", port),), is_port_only=True)


def find_closed_port(answers: Mapping[str, PeersSeen], host: str, port: int) -> Report | None:
    """Return the error if a node's answer to `port_probe` says that it could not connect."""
    for name, answer in answers.items():
        if (why := _outcome(answer.seen[0])) is NoVote.ANSWERS:
            continue
        found = explain_missing_vote(why, name, host=host, port=port, nodes=(), is_whole=True)
        lines = [remedy_text(found.remedies[0])]
        if why is not NoVote.UNKNOWN_NAME:
            lines += firewall_lines(host, ((port, "tcp"),))
        advice = "\n".join(f"  {line}" for line in lines)
        return Report(code="port-closed", message=found.cause, advice=advice)
    return None


def find_unreached(peers: Peers, names: Sequence[str], witness: WitnessPlace) -> Report | None:
    """Return the error if one of the nodes cannot connect to the witness."""
    return find_closed_port(_probe(peers, names, witness), witness.host, witness.port)


def check_port(
    request: Request, peers: Peers, names: Sequence[str], conf: Section, *, is_first: bool = False
) -> None:
    """Warn unless the nodes reach the witness of this corosync.conf; pcs accepts such a change.

    A cluster's first witness is refused unless forced, because it takes the place of `two_node`.
    Raises ErrorsHaveOccurredError.
    """
    if (witness := find_witness(conf)) and (closed := find_unreached(peers, names, witness)):
        message = f"the quorum device could not vote: {closed.message}"
        if is_first:
            request.findings.error(closed.code, message, is_forceable=True, advice=closed.advice)
        else:
            request.findings.warn(closed.code, f"{message}\n{closed.advice}")
    request.findings.stop_if_errors()


def voted_for(votes: Votes | None) -> list[str]:
    """Return the members that have the device's vote."""
    if votes is None or not votes.device_votes:
        return []
    return [name for name in votes.members if name not in votes.without_device]


def wait_for_votes(ports: Ports, wait_ms: int, names: Sequence[str] | None = None) -> Votes | None:
    """Return the votes once these members have the device's, by default all; or after the time.

    Returns None at once if Corosync does not run here.
    """
    conf, deadline_ms = read_cluster_conf(ports), ports.monotonic_ms() + wait_ms
    while True:
        votes = find_running_here(ports, votes_of(conf), conf)
        if not _lacking(votes, names) or ports.monotonic_ms() >= deadline_ms:
            return votes
        ports.pause(POLL_MS)


def find_missing_vote(
    request: Request, ports: Ports, names: Sequence[str] | None = None, wait_ms: int = VOTE_MS_MAX
) -> Report | None:
    """Wait for the device's vote. Return the error, with the cause, if a member does not get it."""
    conf = read_cluster_conf(ports)
    if find_witness(conf) is None:
        return None
    with request.waits.saying("Waiting for the vote of the quorum device."):
        votes = wait_for_votes(ports, wait_ms, names)
    if votes is None or not (lacking := _lacking(votes, names)):
        return None
    found = explain_nodes(ports.open_peers(), conf, votes, lacking)
    remedies = dict.fromkeys(remedy for each in found for remedy in each.remedies)
    return Report(
        code="device-not-voting",
        message=f"the quorum device does not vote for {', '.join(lacking)}"
        + "".join(f"{';' if n else ':'} {each.cause}" for n, each in enumerate(found)),
        advice="\n".join(f"  {remedy_text(each)}" for each in remedies),
    )


def check_vote(request: Request, ports: Ports, names: Sequence[str] | None = None) -> None:
    """Wait for the device's vote. Raises InvalidRequestError if a member does not get it."""
    if missing := find_missing_vote(request, ports, names):
        raise InvalidRequestError(missing)


@contextmanager
def keeping_vote(request: Request, ports: Ports) -> Iterator[None]:
    """Fail after a change unless the members that had the device's vote still get it."""
    conf = read_cluster_conf(ports)
    had = voted_for(wait_for_votes(ports, 0)) if find_witness(conf) else []
    yield
    if had and (missing := find_missing_vote(request, ports, had)):
        message = f"the change was made, but now {missing.message}"
        raise InvalidRequestError(Report(code=missing.code, message=message, advice=missing.advice))


def explain_nodes(
    peers: Peers, conf: Section, votes: Votes, names: Sequence[str]
) -> list[Explanation]:
    """Ask these members why they lack the vote; return each cause once."""
    if (witness := find_witness(conf)) is None:
        return []
    causes = {name: _outcome(each.seen[0]) for name, each in _probe(peers, names, witness).items()}
    call = ReadServices(others=(Service.QDEVICE,))
    for name, found in peers.ask([(name, call) for name in names], ServicesRead):
        if isinstance(found, ServicesRead) and not found.is_active(Service.QDEVICE):
            causes[name] = NoVote.CLIENT_STOPPED
    return [
        explain_missing_vote(
            why,
            names_text([name for name in causes if causes[name] is why]),
            host=witness.host,
            port=witness.port,
            nodes=tuple(votes.votes),
            is_whole=len(votes.members) == len(votes.votes),
        )
        for why in dict.fromkeys(causes.values())
    ]


def repair_of(conf: Section) -> str:
    """Return the `init` command that makes the witness of this corosync.conf vote."""
    witness = find_witness(conf)
    return repair_command([x.name for x in read_nodes(conf)], witness.host if witness else "HOST")


def _lacking(votes: Votes | None, names: Sequence[str] | None) -> list[str]:
    without = () if votes is None else votes.without_device
    return [name for name in without if names is None or find_name(name, names)]


def _probe(peers: Peers, names: Sequence[str], witness: WitnessPlace) -> dict[str, PeersSeen]:
    call = port_probe(witness.host, witness.port)
    answers = peers.ask([(name, call) for name in names], PeersSeen)
    return {name: answer for name, answer in answers if isinstance(answer, PeersSeen)}


def _outcome(seen: PeerSeen) -> NoVote:
    if seen.state in tuple(NoVote):
        return NoVote(seen.state)
    if seen.state == Trouble.SILENT and not seen.detail:
        return NoVote.UNREACHED
    return _OF_HANDSHAKE.get(seen.state, NoVote.ANSWERS)
