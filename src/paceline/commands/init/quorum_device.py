"""Give the cluster a quorum device, or a new one in place of one that does not vote.

    reach the witness -> set it up -> check the port and the cluster's name -> `bring_device`

Adding, repairing and replacing are the same steps, so a repeated run finishes any of them.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import count

from paceline.commands.corosync.witness_vote import (
    FIRST_VOTE_MS_MAX,
    check_vote,
    find_closed_port,
    port_probe,
    voted_for,
    wait_for_votes,
)
from paceline.commands.init.access import Access
from paceline.commands.init.fencing.plan import Site
from paceline.commands.init.timers import device_options
from paceline.commands.init.witness import PlainWitness, Witness, reach_witness
from paceline.commands.peers.asking import check_all_present
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.quorum import device_on_nodes
from paceline.commands.quorum.device import with_new_device
from paceline.commands.quorum.device_on_nodes import AskArbiter, bring_device, name_conflict
from paceline.commands.quorum.witness_change import is_same_host
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.steps import Steps
from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.quorum_device import (
    MODEL_NET,
    QNETD_PORT,
    arbiter_of,
    find_witness,
    with_arbiter,
)
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.packages import install_advice
from paceline.model.reports import Report
from paceline.model.values.node_name import find_name, is_node_name
from paceline.ports.node_calls import PeersSeen, ReadServices, Service, ServicesRead

NAME_LENGTH_MAX = 32
"""GFS2 accepts no longer cluster name."""
REPORTED_MS = 7000
"""The nodes look at their set-up every 5 s. Until then, the summary would name what is fixed."""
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
    site: Site,
    host: str,
    cluster: str,
    *,
    may_rename: bool = False,
    is_current: bool = False,
    port: int = QNETD_PORT,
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
        if _find_unreachable(site, host, port):
            witness.offer_port()
        if closed := _find_unreachable(site, host, port):
            raise InvalidRequestError(closed)
        cluster = _free_name(site, witness, cluster, may_rename=may_rename, is_current=is_current)
    return CheckedWitness(witness=witness, cluster=cluster)


def _find_unreachable(site: Site, host: str, port: int) -> Report | None:
    answers = site.access.get_each(site.nodes, port_probe(host, port), PeersSeen)
    return find_closed_port(answers, host, port)


def _free_name(
    site: Site, witness: Witness, name: str, *, may_rename: bool, is_current: bool
) -> str:
    """Return a name that no other cluster has at the witness. Raises InvalidRequestError."""
    clusters, host = witness.read_clusters(), witness.name
    if name not in clusters:
        return name
    if may_rename:
        numbered = (f"{name[: NAME_LENGTH_MAX - len(str(n)) - 1]}-{n}" for n in count(2))
        free = next(each for each in numbered if each not in clusters)
        site.request.progress(f"{host} knows another cluster '{name}', so this one is '{free}'.")
        return free
    how = "choose another --name"
    if any(machine.facts.is_active(Service.PACELINE) for machine in site.machines.values()):
        how = "stop this cluster, and give it another name:  pcs cluster rename NAME"
    if taken := name_conflict(
        host, name, clusters[name], (x.facts for x in site.machines.values())
    ):
        raise refusal("name-in-use", taken, advice=f"  use another host, or {how}")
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
        conf = with_new_device(site.request, read_cluster_conf(site.ports), words)
        device_on_nodes.add_device(_indented(site), site.ports, conf, witness.handle_keys)

    remark = "    # with certificates through ssh" * isinstance(witness, PlainWitness)
    site.steps.do(f"pcs quorum device add {' '.join(words)}{remark}", add)


def _indented(site: Site) -> Request:
    return replace(site.request, progress=lambda line: site.request.progress(f"  {line}"))


def _bring(site: Site, witness: Witness, conf: Section, voted: Sequence[str]) -> None:
    present = check_all_present(site.request, site.ports.open_peers(), site.nodes)
    bring_device(_indented(site), site.ports, conf, present, witness.handle_keys, voted=voted)


def check_all_members(site: Site) -> None:
    """Raise InvalidRequestError if a node is cut off: it would miss the reload of corosync.conf."""
    votes = wait_for_votes(site.ports, 0)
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
    is_current = is_same_host(site.ports, host, current)
    votes = wait_for_votes(site.ports, FIRST_VOTE_MS_MAX * has_started)
    runs = has_started or any(x.facts.is_active(Service.COROSYNC) for x in site.machines.values())
    if runs and (votes is None or len(votes.members) < len(site.nodes)):
        return False  # A node that is cut off may have the vote.
    if not runs and (not is_current or _is_enabled_everywhere(site)):
        return False
    voted = voted_for(votes)
    if current and voted and not is_current:
        raise refusal(
            "device-exists",
            f"the cluster already has a quorum device on {current}, which votes",
            advice=f"  to move it to {host}, first stop corosync-qnetd on {current}",
        )
    place = find_witness(conf)
    if place is None or len(voted) == len(site.nodes):
        request.progress("The cluster already has a quorum device. Not used: --qdevice.")
        return True
    if runs:
        request.progress(f"The quorum device on {current} does not vote for every node.")
    checked = prepare_witness(site, host, place.cluster, is_current=is_current, port=place.port)
    _renew(site, checked.witness, current if is_current else host, runs=runs)
    return True


def _renew(site: Site, witness: Witness, host: str, *, runs: bool) -> None:
    """Give new certificates to the nodes that the device has still not voted for."""
    ports, conf = site.ports, read_cluster_conf(site.ports)
    is_current, waits = host == arbiter_of(conf), runs and not site.steps.is_dry_run
    # A witness that was only down votes again by itself, and what works is not taken apart.
    voted = voted_for(wait_for_votes(ports, FIRST_VOTE_MS_MAX * waits)) if is_current else []
    if lacking := [node for node in site.nodes if not find_name(node, voted)]:
        site.steps.do(
            f"{', '.join(lacking)}: stop corosync-qdevice, get certificates from {witness.name}, "
            f"set host={host}, and start it again",
            lambda: _bring(site, witness, with_arbiter(conf, host), voted),
        )
    if waits:
        check_device_votes(site)
        ports.pause(REPORTED_MS)


def _is_enabled_everywhere(site: Site) -> bool:
    """It is enabled last, so only a node that was reinstalled or interrupted has it disabled."""
    answers = site.access.get_each(
        site.nodes, ReadServices(others=(Service.QDEVICE,)), ServicesRead
    )
    return all(state.enabled == "enabled" for each in answers.values() for state in each.states)


def check_device_votes(site: Site) -> None:
    """Wait until the device votes for all running nodes. Raises InvalidRequestError."""
    if not site.steps.is_dry_run:
        check_vote(site.request, site.ports)


def find_plain_witness(
    request: Request, ports: Ports, steps: Steps, access: Access
) -> AskArbiter | None:
    """Return the way to the cluster's witness if that is ssh alone, which `pcs` commands lack."""
    host = arbiter_of(read_cluster_conf(ports))
    if host and access.connect_without_paceline(host):
        return PlainWitness(request, steps, access, host).handle_keys
    return None
