"""`pcs cluster setup`: every check on every node first, then a new cluster on all of them.

    look (nothing changes) -> destroy -> keys -> certificates -> corosync.conf -> (enable, start)

Until destroying begins nothing changes. Where a later step fails all nodes are emptied again;
corosync.conf comes after the keys, so that a node that got only a part of it starts nothing.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from paceline.commands.cluster.first_timers import with_first_timers
from paceline.commands.cluster.services import enable_nodes, start_nodes, wait_for_nodes
from paceline.commands.cluster.setup_words import (
    OLD_OPTIONS,
    SetupNode,
    SetupWords,
    check_cluster,
    check_settings,
    family_of,
    parse_setup,
)
from paceline.commands.corosync.file import check_engine_takes
from paceline.commands.corosync.link_addresses import find_second_link
from paceline.commands.corosync.options import KNET_LINKS_MAX, LINK_NAMES_IN_FILE
from paceline.commands.peers.checks import (
    check_fitness,
    check_greetings,
    check_machines,
    check_names_agree,
    check_not_in_cluster,
    check_versions_agree,
    names_as_addresses,
    read_facts,
    was_reached,
)
from paceline.commands.peers.introducing import introduce
from paceline.commands.peers.trouble import answer_limit_ms, repeated, report_problem
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.model.corosync.corosync_conf import (
    LOG_FILE_DEFAULT,
    UDP_PORT,
    ClusterConf,
    ConfNode,
    build_corosync_conf,
    parse_corosync_conf,
    render_corosync_conf,
)
from paceline.model.errors import refusal
from paceline.model.findings import ErrorsHaveOccurredError
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name, is_same_name
from paceline.ports.node import Node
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
    PeersSeen,
    ProbePeers,
    PutFiles,
    Service,
    ServiceAction,
)
from paceline.ports.peers import PORT, PeerProblem, Peers

LIVE_ONLY = ("enable", "no-keys-sync", "start", "wait")
"""Options that mean nothing where only a file is written."""
CHECKED = (
    "All checks passed on all nodes; nothing was changed. This corosync.conf would be written:"
)
AUTHKEY_BYTES = 256
"""corosync-keygen's size."""
DESTROY_MS_MAX = 1_900_000
"""A clean leave of the old cluster takes as long as its agents' stops."""
NOTHING_STAYS = "Nothing was left behind on any node"
TODAY_KEYS = (FileName.COROSYNC_AUTHKEY, FileName.REMOTE_AUTHKEY)


@dataclass(frozen=True, slots=True, kw_only=True)
class NewCluster:
    """Everything that goes to the nodes."""

    names: tuple[str, ...]
    keys: tuple[File, ...]
    conf: File
    certificates: tuple[tuple[str, tuple[File, ...]], ...]


def set_up(request: Request, ports: Ports) -> Outcome:
    """`cluster setup`, both dialects."""
    words = parse_setup(request)
    if request.has("corosync_conf") and not words.is_old:
        live_only = [name for name in LIVE_ONLY if request.has(name)]
        if live_only:
            shown = ", ".join(f"'--{name}'" for name in LIVE_ONLY)
            raise UsageError(f"Cannot specify any of {shown} when '--corosync_conf' is specified")
    if request.has("corosync_conf"):
        return _write_local_conf(request, ports, words)
    check_cluster(words, request.findings)
    check_settings(words, request.findings)
    request.findings.stop_if_errors()
    with request.waits.saying():  # many short calls are one long wait
        return _set_up_nodes(request, ports, words)


def _set_up_nodes(request: Request, ports: Ports, words: SetupWords) -> Outcome:
    peers, node = ports.open_peers(), ports.open_node()
    names = tuple(found.name for found in words.nodes)
    facts = _look(request, peers, names)
    nodes = _addressed(request, peers, words, facts)
    requests = _certificate_requests(request, peers, names)
    request.findings.stop_if_errors()
    cluster = _timed(request, peers, _prepare(words, nodes, facts, requests, node), facts)
    if request.has("no-keys-sync"):
        cluster = replace(cluster, keys=())
    check_engine_takes(request, ports, cluster.conf.content.decode())
    if request.has("dry-run"):
        request.progress(f"{CHECKED}\n\n{cluster.conf.content.decode()}")
        return Outcome()
    _carry_out(request, peers, cluster)
    if request.has("enable"):
        enable_nodes(request, peers, names)
    if request.has("start"):
        start_nodes(request, peers, names)
        if request.has("wait"):
            wait_for_nodes(request, ports, names)
    return Outcome()


def _look(request: Request, peers: Peers, names: Sequence[str]) -> dict[str, NodeFacts]:
    """Make every check on every node; raise if anything speaks against it."""
    known = {host.name for host in peers.known_hosts()}
    unknown = [name for name in names if find_name(name, known) is None]
    if unknown:
        shown = ", ".join(f"'{name}'" for name in unknown)
        request.findings.error(
            "unknown-host",
            f"not authenticated: {shown}",
            advice=f"  authenticate them first:  pcs host auth {' '.join(names)}",
        )
        request.findings.stop_if_errors()
    check_greetings(request, peers, names)
    facts = read_facts(request, peers, names)
    for name, found in facts.items():
        check_fitness(request.findings, name, found)
        check_not_in_cluster(request.findings, name, found)
    check_versions_agree(request.findings, facts)
    check_machines(request.findings, peers, names)
    if len(facts) == len(names):
        check_names_agree(request.findings, facts, names_as_addresses(peers, names))
    request.findings.stop_if_errors()
    return facts


def _addressed(
    request: Request, peers: Peers, words: SetupWords, facts: dict[str, NodeFacts]
) -> tuple[SetupNode, ...]:
    """Return the nodes with the addresses of their links; say what was chosen."""
    if all(node.addresses for node in words.nodes):
        _check_reach(request, peers, words.nodes)
        return words.nodes
    first = {
        node.name: node.addresses[0] if node.addresses else _address_of(node.name, peers, facts)
        for node in words.nodes
    }
    second = None
    if words.is_knet and not any(node.addresses for node in words.nodes):
        interfaces = {name: each.interfaces for name, each in facts.items()}
        second = find_second_link(interfaces, first, words.transport_options.get("ip_version", ""))
    nodes = tuple(_node(name, first, second) for name in first)
    if second is not None and _unreached(peers, nodes, link=1):
        request.findings.warn(
            "second-network-unused",
            "the nodes share a second network but cannot reach each other on it, so it is not used "
            "as a second link. To use it anyway, specify both addresses:  NODE addr=A addr=B",
        )
        nodes = tuple(_node(name, first, None) for name in first)
    _check_reach(request, peers, nodes)
    # pcs 0.9 did not say it.
    for node in () if request.is_classic else nodes:
        shown = " and ".join(f"'{address}'" for address in node.addresses)
        request.progress(f"No addresses specified for host '{node.name}', using {shown}")
    return nodes


def _node(name: str, first: dict[str, str], second: dict[str, str] | None) -> SetupNode:
    more = (second[name],) if second is not None else ()
    return SetupNode(name=name, addresses=(first[name], *more))


def _address_of(name: str, peers: Peers, facts: dict[str, NodeFacts]) -> str:
    """Return the address that the node's name, or what was given at `host auth`, leads to."""
    known = {host.name: host.address for host in peers.known_hosts()}
    noted = known.get(find_name(name, known) or "", name)
    if not is_same_name(noted, name):
        return noted
    others = [found for other, found in facts.items() if other != name] or list(facts.values())
    addresses = [dict(found.resolved).get(name, ()) for found in others]
    return next((found[0] for found in addresses if found), name)


def _unreached(
    peers: Peers, nodes: Sequence[SetupNode], *, link: int
) -> tuple[tuple[str, str, str], ...]:
    """Return (observer, target, address) wherever a node is not reached over a link."""
    asked: list[tuple[str, NodeRequest]] = []
    for node in nodes:
        others = tuple((o.name, o.addresses[link], PORT) for o in nodes if o.name != node.name)
        asked.append((node.name, ProbePeers(targets=others)))
    found = []
    hosts = peers.known_hosts()
    for observer, answer in peers.ask(asked, PeersSeen):
        if isinstance(answer, PeerProblem):
            continue
        found += [(observer, s.name, s.address) for s in answer.seen if not was_reached(s, hosts)]
    return tuple(found)


def _check_reach(request: Request, peers: Peers, nodes: Sequence[SetupNode]) -> None:
    """Report each node that another does not reach at an address that its link will use."""
    for link in range(len(nodes[0].addresses)):
        for observer, target, address in _unreached(peers, nodes, link=link):
            request.findings.error(
                "node-not-reached",
                f"{observer} cannot reach {target} at {address} (link {link}, port {PORT}/tcp)",
                is_forceable=True,
                advice=f"  to find out why:  paceline doctor {observer} {target}",
            )


def _certificate_requests(request: Request, peers: Peers, names: Sequence[str]) -> dict[str, bytes]:
    asked: list[tuple[str, NodeRequest]] = [(name, MakeCertificateRequest()) for name in names]
    requests: dict[str, bytes] = {}
    for name, answer in peers.ask(asked, CertificateRequested):
        if isinstance(answer, PeerProblem):
            request.findings.add(report_problem(name, answer))
        else:
            requests[name] = answer.request.encode()
    return requests


def _prepare(
    words: SetupWords,
    nodes: Sequence[SetupNode],
    facts: dict[str, NodeFacts],
    requests: dict[str, bytes],
    node: Node,
) -> NewCluster:
    """Make keys, certificates and corosync.conf."""
    authority, key = node.certificates.make_authority(words.name)
    certificates = tuple(
        (
            name,
            (
                File(name=FileName.CLUSTER_CA, content=authority),
                File(name=FileName.CLUSTER_CA_KEY, content=key),
                File(
                    name=FileName.NODE_CERTIFICATE,
                    content=node.certificates.sign(asked, authority=authority, key=key, name=name),
                ),
            ),
        )
        for name, asked in requests.items()
    )
    system = next((f.corosync_system for f in facts.values() if f.corosync_system), "")
    return NewCluster(
        names=tuple(found.name for found in nodes),
        keys=tuple(
            File(name=name, content=node.random_bytes(AUTHKEY_BYTES)) for name in TODAY_KEYS
        ),
        conf=File(
            name=FileName.COROSYNC_CONF,
            content=_conf_text(
                words, nodes, system=_pairs(system), log_file=_log_file(tuple(facts.values()))
            ).encode(),
        ),
        certificates=certificates,
    )


def _timed(
    request: Request, peers: Peers, cluster: NewCluster, facts: dict[str, NodeFacts]
) -> NewCluster:
    """Return the cluster with the timers that fit its nodes; say what was chosen."""
    conf = parse_corosync_conf(cluster.conf.content.decode())
    platforms = {name: each.platform for name, each in facts.items()}
    conf, chosen = with_first_timers(request.findings, peers, conf, platforms)
    if not chosen:
        return cluster
    if not request.is_classic:
        request.progress(chosen)
    content = render_corosync_conf(conf).encode()
    return replace(cluster, conf=File(name=FileName.COROSYNC_CONF, content=content))


def _pairs(text: str) -> tuple[tuple[str, str], ...]:
    """Return `a=b c=d` as pairs."""
    parts = (word.partition("=") for word in text.split())
    return tuple((name, value) for name, equals, value in parts if equals and value)


def _log_file(facts: Sequence[NodeFacts]) -> str:
    """Return where Corosync writes its log, "" where no folder for it is on all nodes.

    Without the folder it would not start.
    """
    common = (
        folder
        for folder in COROSYNC_LOG_FOLDERS
        if all(folder in node.log_folders for node in facts)
    )
    return next((f"{folder}/corosync.log" for folder in common), "")


def _conf_text(
    words: SetupWords,
    nodes: Sequence[SetupNode],
    *,
    system: tuple[tuple[str, str], ...] = (),
    uuid: str = "",
    log_file: str = LOG_FILE_DEFAULT,
) -> str:
    crypto = {"cipher": "aes256", "hash": "sha256", **words.crypto}
    return build_corosync_conf(
        ClusterConf(
            name=words.name,
            nodes=tuple(
                ConfNode(name=node.name, nodeid=number, addresses=node.addresses or (node.name,))
                for number, node in enumerate(nodes, start=1)
            ),
            transport=words.transport,
            transport_options=tuple(sorted(words.transport_options.items())),
            crypto=tuple(sorted(crypto.items())),
            compression=tuple(sorted(words.compression.items())),
            links=_links(words, nodes),
            totem=tuple(sorted(words.totem.items())),
            quorum=tuple(sorted(words.quorum.items())),
            system=system,
            uuid=uuid,
            log_file=log_file,
        )
    )


def _links(
    words: SetupWords, nodes: Sequence[SetupNode]
) -> tuple[tuple[tuple[str, str], ...], ...]:
    """Return the options of links; a second link that was found here gets the first one's port.

    Corosync would give it 5406, which the firewall rules that people have do not open.
    """
    links = [dict(link) for link in words.links]
    is_found_here = not any(node.addresses for node in words.nodes)
    if is_found_here and words.is_knet and len(nodes[0].addresses) > 1 and not links:
        links = [{"linknumber": "1", "mcastport": str(UDP_PORT)}]
    taken = {link.get("linknumber") for link in links}
    free = iter([str(number) for number in range(KNET_LINKS_MAX) if str(number) not in taken])
    for link in links:
        if "linknumber" not in link:
            link["linknumber"] = next(free)
    return tuple(_link_options(link) for link in sorted(links, key=lambda one: one["linknumber"]))


def _link_options(link: dict[str, str]) -> tuple[tuple[str, str], ...]:
    if "broadcast" in link:  # Corosync reads no digits here
        link["broadcast"] = "yes" if link["broadcast"] == "1" else "no"
    return tuple(sorted((LINK_NAMES_IN_FILE.get(key, key), value) for key, value in link.items()))


def _carry_out(request: Request, peers: Peers, cluster: NewCluster) -> None:
    """Change the nodes. Raises ErrorsHaveOccurredError where a step failed; then all is undone."""
    names = cluster.names
    plain, quoted = ", ".join(names), ", ".join(f"'{name}'" for name in names)
    if request.is_classic:
        request.progress(f"Destroying cluster on nodes: {plain}...")
        for name in names:
            request.progress(f"{name}: Stopping Cluster (pacemaker)...")
    else:
        request.progress(f"Destroying cluster on hosts: {quoted}...")
    _destroy(request, peers, names)
    try:
        # They may have been authenticated one by one: now each gets to drive each.
        introduce(
            request, peers, [host for host in peers.known_hosts() if find_name(host.name, names)]
        )
        request.findings.stop_if_errors()
        if request.is_classic:
            _send_classic(request, peers, cluster, plain, quoted)
        else:
            _send_today(request, peers, cluster, quoted)
    except ErrorsHaveOccurredError:
        _take_back(request, peers, names)
        raise


def _destroy(request: Request, peers: Peers, names: Sequence[str]) -> None:
    """Stop all at once; then remove the old cluster, here last: our key opens the others.

    Where that fails the cluster is not set up. An old cluster that was to go by force is then in
    pieces, which are named.
    """
    stop = ControlServices(action=ServiceAction.STOP, services=(Service.PACELINE, Service.COROSYNC))
    # A service that does not stop is killed when its node is destroyed.
    tuple(peers.ask([(name, stop) for name in names], Done, wait_ms_max=DESTROY_MS_MAX))
    others, local = _local_last(peers, names)
    for group, rest, rest_state in (
        (others, local, "the old cluster was stopped but not removed"),
        (local, others, "the old cluster was removed"),
    ):
        failed = _have_done(
            request, peers, [(name, DestroyCluster()) for name in group], wait_ms_max=DESTROY_MS_MAX
        )
        if not failed:
            continue
        states = {
            "the old cluster was stopped but not completely removed": failed,
            "the old cluster was removed": [name for name in group if name not in failed],
            rest_state: rest,
        }
        shown = [f"{', '.join(found)}: {state}" for state, found in states.items() if found]
        _report_not_set_up(request, ". ".join(shown) if request.is_forced else NOTHING_STAYS)
        raise ErrorsHaveOccurredError
    for name in names:
        request.progress(f"{name}: Successfully destroyed cluster")


def _local_last(peers: Peers, names: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the other nodes, and this one where it is among them."""
    local = [name for name in names if peers.is_local(name)]
    return [name for name in names if name not in local], local


def _send_classic(
    request: Request, peers: Peers, cluster: NewCluster, plain: str, quoted: str
) -> None:
    remote = FileName.REMOTE_AUTHKEY.value
    request.progress(f"\nSending '{remote}' to {quoted}")
    _send(
        request, peers, [(name, PutFiles(files=cluster.keys)) for name in cluster.names],
        f"{{name}}: successful distribution of the file '{remote}'",
    )  # fmt: skip
    request.progress("Sending cluster config files to the nodes...")
    conf = PutFiles(files=(cluster.conf,))
    _send(request, peers, [(name, conf) for name in cluster.names], "{name}: Succeeded")
    request.progress(f"\nSynchronizing pcsd certificates on nodes {plain}...")
    _send_certificates(request, peers, cluster)
    request.progress("Restarting pcsd on the nodes in order to reload the certificates...")
    # A call that does nothing: do they answer with the new certificate?
    _send(request, peers, [(n, PutFiles(files=())) for n in cluster.names], "{name}: Success")


def _send_today(request: Request, peers: Peers, cluster: NewCluster, quoted: str) -> None:
    if cluster.keys:
        request.progress(f"Sending 'corosync authkey', 'pacemaker authkey' to {quoted}")
        _send(
            request, peers, [(name, PutFiles(files=cluster.keys)) for name in cluster.names],
            "{name}: successful distribution of the file 'corosync authkey'\n"
            "{name}: successful distribution of the file 'pacemaker authkey'",
        )  # fmt: skip
    request.progress(f"Synchronizing pcsd SSL certificates on nodes {quoted}...")
    _send_certificates(request, peers, cluster)
    request.progress(f"Sending 'corosync.conf' to {quoted}")
    _send(
        request, peers, [(name, PutFiles(files=(cluster.conf,))) for name in cluster.names],
        "{name}: successful distribution of the file 'corosync.conf'",
    )  # fmt: skip
    request.progress("Cluster has been successfully set up.")


def _send_certificates(request: Request, peers: Peers, cluster: NewCluster) -> None:
    """Give every node its certificate, here first: with it we reach those that have theirs."""
    sent: dict[str, NodeRequest] = {n: PutFiles(files=files) for n, files in cluster.certificates}
    others, local = _local_last(peers, tuple(sent))
    for group in (local, others):
        _send(request, peers, [(name, sent[name]) for name in group], "{name}: Success")


def _send(
    request: Request, peers: Peers, asked: Sequence[tuple[str, NodeRequest]], words: str
) -> None:
    """Have one thing done on nodes, saying `words` of each. Raises ErrorsHaveOccurredError."""
    if _have_done(request, peers, asked, words):
        raise ErrorsHaveOccurredError


def _have_done(
    request: Request,
    peers: Peers,
    asked: Sequence[tuple[str, NodeRequest]],
    words: str = "",
    *,
    wait_ms_max: int = 60_000,
) -> list[str]:
    """Have one thing done on nodes; report and return those that failed, say `words` of others."""
    failed = []
    limit_ms = answer_limit_ms(request, wait_ms_max)
    for name, found in peers.ask(asked, Done, wait_ms_max=limit_ms):
        if isinstance(found, PeerProblem):
            request.findings.keep(report_problem(name, found))
            failed.append(name)
        elif words:
            request.progress(words.format(name=name))
    return failed


def _take_back(request: Request, peers: Peers, names: Sequence[str]) -> None:
    """Empty all nodes again, here last; say where that is not sure, and what to do."""
    unsure: list[str] = []
    for group in _local_last(peers, names):
        asked: list[tuple[str, NodeRequest]] = [(name, DestroyCluster()) for name in group]
        answers = peers.ask(asked, Done, wait_ms_max=DESTROY_MS_MAX)
        unsure += [name for name, answer in answers if isinstance(answer, PeerProblem)]
    if not unsure:
        return _report_not_set_up(request, NOTHING_STAYS)
    plain = ", ".join(unsure)
    state = f"Cluster keys and settings may be left on {plain}"
    first = f"  on {plain}, before you start anything there:  pcs cluster destroy\n"
    return _report_not_set_up(request, state, first=first)


def _report_not_set_up(request: Request, state: str, *, first: str = "") -> None:
    """Say what stands now, and the command that repeats the whole."""
    request.findings.error(
        "setup-incomplete",
        f"cluster setup failed. {state}. No node was started",
        advice=f"{first}  fix the errors above, then run again:  {repeated(request)}",
    )


def _warn_of_unresolved(request: Request, ports: Ports, words: SetupWords) -> None:
    """Warn of names without an address here: the file may be for machines that know them."""
    look = ports.open_node().look
    names = sorted(name for node in words.nodes for name in node.addresses or (node.name,))
    unknown = [
        f"'{name}'" for name in names if name and not family_of(name) and not look.resolve(name)
    ]
    message = f"Unable to resolve addresses: {', '.join(unknown)}"
    if unknown and words.is_old:  # pcs 0.9 refused them
        request.findings.error("unknown-name", message, is_forceable=True)
    elif unknown:
        request.findings.warn("unknown-name", message)


def _as_noted(request: Request, ports: Ports, node: SetupNode) -> SetupNode:
    """Return a node without addresses with the one that `host auth` noted, where there is one."""
    if node.addresses:
        return node
    try:
        known = ports.open_node().tokens.known_addresses()
    except PermissionError:  # anybody may write a file, only root may read what is noted
        known = {}
    address = known.get(find_name(node.name, known) or "", node.name)
    message = f"No addresses specified for host '{node.name}', using '{address}'"
    request.findings.inform("name-as-address", message)
    return node if address == node.name else replace(node, addresses=(address,))


def _write_local_conf(request: Request, ports: Ports, words: SetupWords) -> Outcome:
    """Write corosync.conf to a file; no node is asked."""
    words = replace(words, nodes=tuple(_as_noted(request, ports, node) for node in words.nodes))
    check_cluster(words, request.findings)
    _warn_of_unresolved(request, ports, words)
    check_settings(words, request.findings)
    request.findings.stop_if_errors()
    path = request.value("corosync_conf") or ""
    may_replace = request.has("overwrite") or (words.is_old and request.is_forced)
    if ports.files.exists(path) and not may_replace:
        message = (
            f"Corosync configuration file '{path}' already exists, use --overwrite to overwrite "
            "existing file(s)"
        )
        raise refusal("file-exists", message)
    is_named = request.has("no-cluster-uuid") or words.is_old
    uuid = "" if is_named else ports.open_node().random_bytes(16).hex()
    text = _conf_text(words, words.nodes, uuid=uuid)
    if request.has("dry-run"):
        request.progress(text)
        return Outcome()
    ports.files.write(path, text)
    return Outcome()


COMMANDS = (
    Command(
        words="cluster setup",
        handler=set_up,
        needs=Needs.COROSYNC_CONF,
        right=Right.EVERYTHING,
        arguments="<cluster name> (<node name> [addr=<node address>]...)... "
        "[transport knet|udp|udpu [<transport options>] [link <link options>]... "
        "[compression <compression options>] [crypto <crypto options>]] "
        "[totem <totem options>] [quorum <quorum options>] "
        "[--enable] [--start [--wait[=<n>]]] [--no-cluster-uuid] [--no-keys-sync] "
        "[--corosync_conf <path>]",
        options=(
            "force",
            "overwrite",
            "enable",
            "start",
            "wait",
            "no-cluster-uuid",
            "no-keys-sync",
            "local",
            "request-timeout",
            "ipv6",
            "name",
            *(f"{name}=<value>" for name in OLD_OPTIONS),
        ),
        unlisted_options=("local", "ipv6", "name", *OLD_OPTIONS),
        help="Create a cluster. Authenticate the nodes first with 'host auth'.",
        details="All nodes are checked before anything is changed. If you give no addresses, the "
        "node names are resolved, and a second network that all nodes share becomes a second "
        "link. If you set no timers, stalls on the nodes are measured for two seconds, and "
        "bare-metal nodes get shorter timers than Corosync's defaults. With --no-keys-sync no "
        "keys are generated: copy them to the nodes before you start the cluster. The syntax of "
        "pcs 0.9 (--name, NODE,ALTERNATE, --token, ...) is also accepted.",
    ),
)
