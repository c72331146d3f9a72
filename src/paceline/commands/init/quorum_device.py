"""Give the cluster a quorum device, or a new one in place of one that does not vote.

    reach the witness -> set it up -> check the port and the cluster's name -> `bring_device`

Adding, repairing and replacing are the same steps, so a repeated run finishes any of them.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from ipaddress import ip_interface
from itertools import count

from paceline.commands.init.access import Access
from paceline.commands.init.fencing.plan import Site
from paceline.commands.init.timers import device_options
from paceline.commands.init.witness import QNETD_PORT, PlainWitness, Witness, reach_witness
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.running_votes import find_running_here, votes_of
from paceline.commands.peers.trouble import firewall_lines
from paceline.commands.quorum.device import MODEL_NET, with_new_device
from paceline.commands.quorum.device_on_nodes import (
    AskArbiter,
    arbiter_of,
    bring_device,
    with_arbiter,
)
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.steps import Steps
from paceline.model.corosync.corosync_conf import Section, read_cluster_name
from paceline.model.corosync.votes import Votes
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.packages import install_advice
from paceline.model.values.node_name import find_name, is_node_name, is_same_name
from paceline.ports.node_calls import PeersSeen, ProbePeers, ReadServices, Service, ServicesRead
from paceline.ports.peers import NO_HOST, Trouble

NAME_LENGTH_MAX = 32
"""GFS2 accepts no longer cluster name."""
VOTE_MS_MAX = 60_000
FIRST_VOTE_MS_MAX = 10_000
"""A device that works has voted for a node within this time after its start."""
REPORTED_MS = 7000
"""The nodes look at their set-up every 5 s. Until then, the summary would name what is fixed."""
POLL_MS = 500
_DEVICE_PROGRAM = "corosync-qdevice"
"""Its package has the same name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedWitness:
    """A witness that all nodes can use, and the name that the cluster has or gets there."""

    witness: Witness
    cluster: str


def host_problem(host: str, nodes: Sequence[str]) -> str:
    """Return why a name cannot be that of the quorum device's host, or ""."""
    if find_name(host, nodes):
        return f"{host} is a node, but the quorum device must be outside the cluster"
    return "" if is_node_name(host) else f"'{host}' is not a host name"


def prepare_witness(
    site: Site, host: str, cluster: str, *, may_rename: bool = False, is_current: bool = False
) -> CheckedWitness:
    """Set the host up. Raises InvalidRequestError unless all nodes can use it.

    `is_current`: the cluster already has it as its quorum device.
    """
    if problem := host_problem(host, site.nodes):
        raise refusal("invalid-answer", f"--qdevice: {problem}")
    if missing := [x for x in site.machines.values() if _DEVICE_PROGRAM not in x.has.programs]:
        raise refusal(
            "not-installed",
            f"{_DEVICE_PROGRAM} is not installed on {', '.join(each.name for each in missing)}",
            advice="\n".join(
                f"  on {each.name}:  {install_advice(each.facts, (_DEVICE_PROGRAM,))}"
                for each in missing
            ),
        )
    witness = reach_witness(site.request, site.steps, site.access, host, may_ask=not is_current)
    if witness.prepare():
        if _find_unreachable(site, host):
            witness.offer_port()
        if error := _find_unreachable(site, host):
            raise error
        cluster = _free_name(site, witness, cluster, may_rename=may_rename, is_current=is_current)
    return CheckedWitness(witness=witness, cluster=cluster)


def _find_unreachable(site: Site, host: str) -> InvalidRequestError | None:
    """The probe speaks HTTPS and qnetd does not, so only a failure to connect counts."""
    probe = ProbePeers(targets=((host, "", QNETD_PORT),))
    for name, answer in site.access.get_each(site.nodes, probe, PeersSeen).items():
        (seen,) = answer.seen
        is_dropped = seen.state == Trouble.SILENT and not seen.detail
        if is_dropped or seen.state in (Trouble.UNKNOWN_NAME, Trouble.REFUSED, Trouble.REJECTED):
            lines = firewall_lines(host, ((QNETD_PORT, "tcp"),))
            if seen.state == Trouble.UNKNOWN_NAME:
                lines = (f"add a line 'ADDRESS {host}' to /etc/hosts on {name}",)
            elif seen.detail == NO_HOST:
                lines = (f"no machine answers {name} at {seen.address}: check their network",)
            why = f"{name} cannot connect to {host} on port {QNETD_PORT}/tcp ({seen.state})"
            return refusal("port-closed", why, advice="\n".join(f"  {line}" for line in lines))
    return None


def _free_name(
    site: Site, witness: Witness, name: str, *, may_rename: bool, is_current: bool
) -> str:
    """Return a name that no other cluster has at the witness. Raises InvalidRequestError.

    qnetd tells clusters apart only by name, and nodes only by id. Of two nodes with the same name
    and id it refuses the second, so each cluster would take the other's vote at every reboot.
    """
    clusters, host = witness.read_clusters(), witness.name
    if name not in clusters:
        return name
    interfaces = (each for machine in site.machines.values() for each in machine.facts.interfaces)
    own = {str(ip_interface(text).ip) for each in interfaces for text in each.addresses}
    if may_rename:
        numbered = (f"{name[: NAME_LENGTH_MAX - len(str(n)) - 1]}-{n}" for n in count(2))
        free = next(each for each in numbered if each not in clusters)
        site.request.progress(f"{host} knows another cluster '{name}', so this one is '{free}'.")
        return free
    how = "choose another --name"
    if any(machine.facts.is_active(Service.PACELINE) for machine in site.machines.values()):
        how = "stop this cluster, and give it another name:  pcs cluster rename NAME"
    if others := [address for address in clusters[name] if address not in own]:
        raise refusal(
            "name-in-use",
            f"{host} already serves another cluster named '{name}' ({', '.join(others)}), and "
            "cannot tell the two apart",
            advice=f"  use another host, or {how}",
        )
    if not clusters[name] and not is_current:
        site.request.findings.warn(
            "name-was-used",
            f"{host} has served a cluster named '{name}' before. If that is another one and will "
            f"run again, {how}",
        )
    return name


def add_device(site: Site, witness: Witness) -> None:
    """Add the device: ffsplit needs an even number of nodes."""
    algorithm = "lms" if len(site.nodes) % 2 else "ffsplit"
    model = ("model", MODEL_NET, f"host={witness.name}", f"algorithm={algorithm}")
    words = (*device_options(site), *model)

    def add() -> None:
        _bring(site, witness, with_new_device(site.request, read_cluster_conf(site.ports), words))

    remark = "    # with certificates through ssh" * isinstance(witness, PlainWitness)
    site.steps.do(f"pcs quorum device add {' '.join(words)}{remark}", add)


def _bring(site: Site, witness: Witness, conf: Section, voted: Sequence[str] = ()) -> None:
    indented = replace(site.request, progress=lambda line: site.request.progress(f"  {line}"))
    bring_device(indented, site.ports, conf, witness.handle_keys, voted=voted)


def check_all_members(site: Site) -> None:
    """Raise InvalidRequestError if a node is cut off: it would miss the reload of corosync.conf."""
    votes = _wait_for_votes(site.ports, 0)
    if votes and (missing := [x for x in site.nodes if not find_name(x, votes.members)]):
        raise refusal(
            "nodes-missing",
            "a quorum device cannot be added while Corosync has no contact with "
            f"{', '.join(missing)}",
            advice="  find the cause with 'pcs doctor'. Then run this command again",
        )


def renew_device(site: Site, host: str, *, has_started: bool = False) -> bool:
    """Make `host` the device of a cluster whose own does not vote. Raises InvalidRequestError.

    Returns False if that cannot be decided until all nodes run. `has_started`: some just began to.
    """
    request, conf = site.request, read_cluster_conf(site.ports)
    current = arbiter_of(conf)
    is_current = _is_same_host(site.ports, host, current)
    votes = _wait_for_votes(site.ports, FIRST_VOTE_MS_MAX * has_started)
    runs = has_started or any(x.facts.is_active(Service.COROSYNC) for x in site.machines.values())
    if runs and (votes is None or len(votes.members) < len(site.nodes)):
        return False  # A node that is cut off may have the vote.
    if not runs and (not is_current or _is_enabled_everywhere(site)):
        return False
    voted = _voted(votes)
    if len(voted) == len(site.nodes) or not current or (voted and not is_current):
        request.progress("The cluster already has a quorum device. Not used: --qdevice.")
        if current and not is_current:
            request.progress(f"To move it to {host}, first stop corosync-qnetd on {current}.")
        return True
    if runs:
        request.progress(f"The quorum device on {current} does not vote for every node.")
    witness = None
    with _warning_if(request, is_current, "the quorum device was left as it is"):
        name = read_cluster_name(conf)
        witness = prepare_witness(site, host, name, is_current=is_current).witness
    if witness is not None:
        _renew(site, witness, current if is_current else host, runs=runs)
    return True


def _renew(site: Site, witness: Witness, host: str, *, runs: bool) -> None:
    """Give new certificates to the nodes that the device has still not voted for."""
    ports, conf = site.ports, read_cluster_conf(site.ports)
    is_current, waits = host == arbiter_of(conf), runs and not site.steps.is_dry_run
    # A witness that was only down votes again by itself, and what works is not taken apart.
    voted = _voted(_wait_for_votes(ports, FIRST_VOTE_MS_MAX * waits)) if is_current else []
    if lacking := [node for node in site.nodes if not find_name(node, voted)]:
        site.steps.do(
            f"{', '.join(lacking)}: stop corosync-qdevice, get certificates from {witness.name}, "
            f"set host={host}, and start it again",
            lambda: _bring(site, witness, with_arbiter(conf, host), voted),
        )
    if waits:
        with _warning_if(site.request, is_current, "new certificates did not help"):
            check_device_votes(site)
        ports.pause(REPORTED_MS)


@contextmanager
def _warning_if(request: Request, is_current: bool, what: str) -> Iterator[None]:
    """A script that names the cluster's own witness does not fail because that is broken."""
    try:
        yield
    except InvalidRequestError as problem:
        if not is_current or request.findings.has_errors():
            raise
        why = "\n".join(f"{each.message}\n{each.advice}".rstrip() for each in problem.reports)
        request.findings.warn("device-not-renewed", f"{what}: {why}")


def _is_same_host(ports: Ports, one: str, other: str) -> bool:
    if is_same_name(one, other):
        return True
    resolve = ports.open_node().look.resolve
    return bool(other) and not set(resolve(one)).isdisjoint(resolve(other))


def _is_enabled_everywhere(site: Site) -> bool:
    """It is enabled last, so only a node that was reinstalled or interrupted has it disabled."""
    answers = site.access.get_each(
        site.nodes, ReadServices(others=(Service.QDEVICE,)), ServicesRead
    )
    return all(state.enabled == "enabled" for each in answers.values() for state in each.states)


def _voted(votes: Votes | None) -> list[str]:
    return [] if votes is None else [x for x in votes.members if x not in votes.without_device]


def check_device_votes(site: Site) -> None:
    """Wait until the device votes for all running nodes. Raises InvalidRequestError."""
    if site.steps.is_dry_run:
        return
    votes = _wait_for_votes(site.ports, VOTE_MS_MAX)
    if votes is None or votes.without_device:
        missing = site.nodes if votes is None else votes.without_device
        raise refusal(
            "device-not-voting",
            f"the quorum device does not vote for {', '.join(missing)}",
            advice="  to see why, run there:  pcs quorum device status\n"
            "  and on the witness:  journalctl -u corosync-qnetd\n"
            "  Then run this command again: it continues here",
        )


def _wait_for_votes(ports: Ports, wait_ms: int) -> Votes | None:
    conf, deadline_ms = read_cluster_conf(ports), ports.monotonic_ms() + wait_ms
    while True:
        votes = find_running_here(ports, votes_of(conf), conf)
        if (votes is not None and not votes.without_device) or ports.monotonic_ms() >= deadline_ms:
            return votes
        ports.pause(POLL_MS)


def find_plain_witness(
    request: Request, ports: Ports, steps: Steps, access: Access
) -> AskArbiter | None:
    """Return the way to the cluster's witness if that is ssh alone, which `pcs` commands lack."""
    host = arbiter_of(read_cluster_conf(ports))
    if host and access.connect_without_paceline(host):
        return PlainWitness(request, steps, access, host).handle_keys
    return None
