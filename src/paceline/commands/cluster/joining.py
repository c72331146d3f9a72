"""A node joins the cluster: look, prepare, join. A join that fails is taken back.

    look     every check, on every node
    prepare  what the node needs of the cluster: keys, its certificate
    join     the node gets it; then all nodes get the corosync.conf that names the node

Until `join` no node is changed. The nodes of the cluster come last, so that what fails before
concerns the new node alone.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from paceline.commands.cluster.first_timers import with_platform_timers
from paceline.commands.corosync.file import check_engine_takes
from paceline.commands.corosync.link_addresses import find_addresses_like
from paceline.commands.corosync.spreading import spread
from paceline.commands.corosync.watchdogs import check_watchdogs
from paceline.commands.corosync.witness_vote import check_port
from paceline.commands.peers.asking import ask_all, check_all_present
from paceline.commands.peers.checks import (
    check_fitness,
    check_greetings,
    check_machines,
    check_node_names,
    check_not_in_cluster,
    check_own_addresses,
    check_versions_agree,
    read_facts,
)
from paceline.commands.peers.files import send_secrets
from paceline.commands.peers.introducing import introduce
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.trouble import repeated, report_problem
from paceline.commands.peers.web_certificate import share_web_certificate
from paceline.commands.quorum.device_on_nodes import add_to_node
from paceline.commands.quorum.witness_change import is_same_host
from paceline.commands.request.contract import Ports, Request
from paceline.commands.stonith import sbd as stonith_sbd
from paceline.model.corosync.corosync_conf import (
    ConfNode,
    Section,
    read_nodes,
    render_corosync_conf,
    with_nodes,
)
from paceline.model.corosync.quorum_device import arbiter_of, device_of
from paceline.model.corosync.ring_timers import with_safe_timers
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.findings import ErrorsHaveOccurredError, Findings
from paceline.model.reports import Report
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import (
    COROSYNC_LOG_FOLDERS,
    CertificateRequested,
    ControlServices,
    DestroyCluster,
    Done,
    File,
    FileName,
    MakeCertificateRequest,
    NodeFacts,
    NodeRequest,
    PutFiles,
    RemoveFiles,
    Service,
    ServiceAction,
)
from paceline.ports.peers import PeerProblem, Peers

DESTROY_MS_MAX = 1_900_000
NODES_MAX = 16
# What of the cluster's files a new node gets beside its own certificate and corosync.conf.
_KEYS = (
    FileName.COROSYNC_AUTHKEY,
    FileName.REMOTE_AUTHKEY,
    FileName.CLUSTER_CA,
    FileName.CLUSTER_CA_KEY,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeWords:
    """What was said of a new node; "" and nothing mean: find it, or as on this node."""

    name: str
    addresses: tuple[str, ...] = ()
    watchdog: str = ""
    devices: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Newcomer:
    """A node that fits, and the cluster that it joins: before it, and with it."""

    name: str
    present: tuple[str, ...]
    """The nodes of the cluster that answer; without --skip-offline all of them."""
    before: Section
    after: Section
    sbd_settings: str
    """"" where the cluster has no sbd."""


def look(request: Request, ports: Ports, peers: Peers, words: NodeWords) -> Newcomer:
    """Make every check. Raises InvalidRequestError."""
    name, findings = words.name, request.findings
    check_node_names(findings, (name, *words.addresses))
    findings.stop_if_errors()
    root = read_cluster_conf(ports)
    members = read_nodes(root)
    if find_name(name, (node.name for node in members)) is not None:
        raise refusal(
            "node-exists",
            f"Node '{name}' is already in the cluster",
            advice=f"  if it was reinstalled:  pcs cluster node replace {name}",
        )
    if len(members) >= NODES_MAX:
        raise refusal("too-many-nodes", f"a cluster can have at most {NODES_MAX} nodes")
    present = check_all_present(request, peers, [node.name for node in members])
    check_machines(findings, peers, (*present, name))
    check_greetings(request, peers, (name,))
    facts = read_facts(request, peers, (name,))
    findings.stop_if_errors()
    check_fitness(findings, name, facts[name])
    check_not_in_cluster(findings, name, facts[name])
    check_versions_agree(findings, {**present, name: facts[name]})
    _check_log_folder(findings, root, name, facts[name])
    new = _place(findings, words, members, present, facts[name])
    after = with_safe_timers(with_nodes(root, (*members, new)))
    everyone = {name: facts[name], **present}
    platforms = {node: each.platform for node, each in everyone.items()}
    after, chosen = with_platform_timers(findings, after, platforms)
    check_watchdogs(request, root, after, everyone)
    check_port(request, peers, (name,), root)
    if chosen:
        request.progress(chosen)
    old, text = render_corosync_conf(root), render_corosync_conf(after)
    check_engine_takes(request, ports, text, old=old)
    settings = stonith_sbd.prepare_node(
        request, ports, name, watchdog=words.watchdog, devices=words.devices
    )
    return Newcomer(
        name=name, present=tuple(present), before=root, after=after, sbd_settings=settings
    )


def _check_log_folder(findings: Findings, root: Section, name: str, facts: NodeFacts) -> None:
    """Report a node of another system than the cluster's: Corosync would end at its start."""
    logging = root.whole("logging")
    folder = (logging.find_option("logfile") or "").rpartition("/")[0]
    is_used = logging.find_option("to_logfile") == "yes" and folder in COROSYNC_LOG_FOLDERS
    if is_used and folder not in facts.log_folders:
        findings.error(
            "no-log-folder",
            f"Corosync would not start on {name}: its log directory {folder} does not exist",
            advice=f"  on {name}:  mkdir {folder}",
        )


def _place(
    findings: Findings,
    words: NodeWords,
    members: Sequence[ConfNode],
    present: dict[str, NodeFacts],
    facts: NodeFacts,
) -> ConfNode:
    """Return the node as corosync.conf will have it, on every link. Raises InvalidRequestError."""
    name, links = words.name, len(members[0].addresses)
    addresses: Sequence[str] = words.addresses
    if not addresses:
        addresses = find_addresses_like(findings, members, present, name, facts)
    if len(addresses) != links:
        findings.error(
            "address-count",
            f"the cluster has {links} link(s), so '{name}' needs one address for each link, but "
            f"has {len(addresses)}. Use:  {name} addr=A addr=B",
        )
    findings.stop_if_errors()
    new = ConfNode(
        name=name,
        nodeid=max(node.nodeid for node in members) + 1,
        addresses=tuple(addresses),
        links=members[0].links,
    )
    check_own_addresses(findings, (new,), {name: facts})
    findings.stop_if_errors()
    return new


def prepare(ports: Ports, peers: Peers, name: str) -> tuple[File, ...]:
    """Return the cluster's keys and the node's certificate. Raises InvalidRequestError."""
    node = ports.open_node()
    contents = {key: node.files.read(key) for key in _KEYS}
    missing = [key.value for key, content in contents.items() if content is None]
    if missing:
        # A cluster that another program has set up has no authority yet.
        advice = "  run this first:  pcs pcsd sync-certificates" * (
            FileName.CLUSTER_CA.value in missing
        )
        raise refusal(
            "keys-missing",
            f"these files are missing on this node: {', '.join(missing)}",
            advice=advice,
        )
    files = [File(name=key, content=content or b"") for key, content in contents.items()]
    authority, key = contents[FileName.CLUSTER_CA], contents[FileName.CLUSTER_CA_KEY]
    return (
        *files,
        sign_certificate(ports, peers, name, authority=authority or b"", key=key or b""),
    )


def sign_certificate(
    ports: Ports, peers: Peers, name: str, *, authority: bytes, key: bytes
) -> File:
    """Return a certificate of the cluster for a node's own key. Raises InvalidRequestError."""
    ((_, answer),) = peers.ask([(name, MakeCertificateRequest())], CertificateRequested)
    if isinstance(answer, PeerProblem):
        raise InvalidRequestError(report_problem(name, answer))
    certificate = ports.open_node().certificates.sign(
        answer.request.encode(), authority=authority, key=key, name=name
    )
    return File(name=FileName.NODE_CERTIFICATE, content=certificate)


def join(
    request: Request, ports: Ports, peers: Peers, newcomer: Newcomer, files: tuple[File, ...]
) -> None:
    """Let the node be one of the cluster. Raises ErrorsHaveOccurredError.

    Where a step fails the cluster's nodes keep the corosync.conf that they had, and the node is
    emptied; what cannot be taken back is named, with the command that does it.
    """
    names = (*newcomer.present, newcomer.name)
    hosts = [host for host in peers.known_hosts() if find_name(host.name, names)]
    # The nodes give their witness tokens only once corosync.conf names it as a node.
    is_witness = is_same_host(ports, newcomer.name, arbiter_of(newcomer.before))
    try:
        ask_all(request, peers, [(newcomer.name, DestroyCluster())], wait_ms_max=DESTROY_MS_MAX)
        if not is_witness:
            introduce(request, peers, hosts)
        request.findings.stop_if_errors()
        _equip(request, ports, peers, newcomer, files)
        spread(request, ports, peers, newcomer.after, names, base=newcomer.before)
    except (InvalidRequestError, UnreachableError) as problem:
        reports = problem.reports if isinstance(problem, InvalidRequestError) else ()
        if isinstance(problem, UnreachableError):
            reports = (Report(code="unreachable", message=str(problem)),)
        for report in reports:
            request.findings.keep(report)
        _take_back(request, peers, newcomer.name, has_sbd=bool(newcomer.sbd_settings))
        raise ErrorsHaveOccurredError from problem
    if is_witness:
        introduce(request, peers, hosts)
    share_web_certificate(request, ports, (newcomer.name,))


def _equip(
    request: Request, ports: Ports, peers: Peers, newcomer: Newcomer, files: tuple[File, ...]
) -> None:
    """Give the new node all but corosync.conf: without that it starts nothing."""
    name = newcomer.name
    request.progress(f"Sending keys and certificates to '{name}'")
    ask_all(request, peers, [(name, PutFiles(files=files))])
    send_secrets(request, ports, name)
    if newcomer.sbd_settings:
        stonith_sbd.bring_to_node(request, ports, name, newcomer.sbd_settings)
    if device_of(newcomer.before) is not None and not request.has("skip-qdevice"):
        add_to_node(request, ports, newcomer.before, name)


def _take_back(request: Request, peers: Peers, name: str, *, has_sbd: bool) -> None:
    """Empty the node again; say how it stands, and what to do."""
    steps: list[NodeRequest] = [DestroyCluster()]
    if has_sbd:
        steps.append(ControlServices(action=ServiceAction.DISABLE, services=(Service.SBD,)))
        steps.append(RemoveFiles(names=(FileName.SBD_CONFIG,)))
    is_empty = True
    for step in steps:
        for _, answer in peers.ask([(name, step)], Done, wait_ms_max=DESTROY_MS_MAX):
            is_empty = is_empty and not isinstance(answer, PeerProblem)
    again = f"  fix the errors above, then run again:  {repeated(request)}"
    if is_empty:
        message, advice = (
            f"'{name}' was not added; no cluster keys or settings are left on it",
            again,
        )
    else:
        message = f"'{name}' was not added, but cluster keys and settings may be left on it"
        sbd = "; systemctl disable sbd" if has_sbd else ""
        advice = f"  on {name}, before you start anything there:  pcs cluster destroy{sbd}\n{again}"
    request.findings.error("node-not-added", message, advice=advice)
