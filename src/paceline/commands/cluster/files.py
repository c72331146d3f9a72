"""`pcs cluster sync|corosync|authkey|reload`, `pcsd sync-certificates`: the cluster's files."""

import hashlib
from contextlib import nullcontext, suppress
from pathlib import PurePosixPath

from paceline.cib.edit.option_messages import quoted
from paceline.commands.cluster.refitting import refit_members
from paceline.commands.cluster.remote_host import key_for
from paceline.commands.corosync.spreading import check_keeps_quorum, spread
from paceline.commands.corosync.watchdogs import find_short_watchdog
from paceline.commands.corosync.witness_vote import keeping_vote
from paceline.commands.peers.asking import START_THEM, ask_all, check_all_present
from paceline.commands.peers.introducing import introduce
from paceline.commands.peers.members import cluster_names, read_cluster_conf, read_conf_text
from paceline.commands.peers.trouble import report_problem
from paceline.commands.peers.web_certificate import share_web_certificate
from paceline.commands.quorum.witness_change import check_edited_witness, read_other_confs
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.model.corosync.corosync_conf import (
    Section,
    parse_corosync_conf,
    read_cluster_name,
    read_nodes,
)
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.values.json import JsonRecord
from paceline.ports.engine_tools import reload_corosync
from paceline.ports.node_calls import (
    CertificateRequested,
    File,
    FileName,
    FilesRead,
    GetFiles,
    MakeCertificateRequest,
    NodeFacts,
    NodeRequest,
    PutFiles,
    ReadFacts,
    Service,
)
from paceline.ports.peers import PeerProblem

AUTHKEY_BYTES = 256
"""corosync-keygen's size."""
AUTHKEY_BYTES_MIN, AUTHKEY_BYTES_MAX = 128, 4096
"""What Corosync takes with knet. Source: corosync.conf(5), corosync-keygen(8)."""


def sync_files(request: Request, ports: Ports) -> Outcome:
    """`cluster sync [corosync]`: send this node's corosync.conf, and any missing keys."""
    if request.arguments not in ((), ("corosync",)):
        raise UsageError
    conf = read_cluster_conf(ports)
    names = [node.name for node in read_nodes(conf)]
    refit_members(request, ports, conf, names)
    _warn_of_watchdogs(request, ports, conf)
    others = read_other_confs(ports, names)
    with keeping_vote(request, ports):
        spread(request, ports, ports.open_peers(), conf, names, is_edited=True)
    check_edited_witness(ports, conf, others)
    return Outcome()


def _warn_of_watchdogs(request: Request, ports: Ports, conf: Section) -> None:
    """Warn of a hand-edited file. It is not refused: these commands also repair a cluster."""
    peers = ports.open_peers()
    for name, facts in peers.ask([(peers.local_name(), ReadFacts())], NodeFacts):
        if isinstance(facts, NodeFacts) and (why := find_short_watchdog(conf, {name: facts})):
            request.findings.warn("watchdogs-too-quick", why)


def renew_authkey(request: Request, ports: Ports) -> Outcome:
    """`cluster authkey corosync [PATH]`: send Corosync's key to all nodes."""
    if len(request.arguments) > 1:
        raise UsageError
    given = _read_key(request, ports)
    peers, node = ports.open_peers(), ports.open_node()
    names = cluster_names(ports)
    present = check_all_present(request, peers, names, advice=START_THEM)
    same = (FileName.COROSYNC_AUTHKEY.value, hashlib.sha256(given).hexdigest())
    active = {name: facts for name, facts in present.items() if facts.is_active(Service.COROSYNC)}
    running = [name for name, facts in active.items() if same not in facts.engine_files]
    if 2 * len(running) <= len(active):
        # A Corosync that reaches the others uses their key: only its file was lost or damaged.
        running = [
            name for name in running if all(link[2] != "connected" for link in active[name].links)
        ]
    if running:
        request.findings.error(
            "cluster-running",
            f"Corosync is running on {', '.join(running)}: a new key would split the cluster",
            advice="  stop the cluster first:  pcs cluster stop --all",
        )
    request.findings.stop_if_errors()
    key = File(name=FileName.COROSYNC_AUTHKEY, content=given or node.random_bytes(AUTHKEY_BYTES))
    request.progress(f"Sending 'corosync authkey' to {quoted(names)}")
    done = ask_all(request, peers, [(name, PutFiles(files=(key,))) for name in names])
    for name in done:
        request.progress(f"{name}: successful distribution of the file 'corosync authkey'")
    return Outcome()


def show_remote_key(request: Request, ports: Ports) -> Outcome:
    """`cluster authkey remote NODE`: the key file of one remote or guest node."""
    if len(request.arguments) != 1:
        raise UsageError
    return Outcome(text=key_for(ports, request.arguments[0]).content.decode().removesuffix("\n"))


def _read_key(request: Request, ports: Ports) -> bytes:
    """Return the key of the file that is named, b"" where none is. Raises InvalidRequestError."""
    if not request.arguments:
        return b""
    name = request.arguments[0]
    path = str(PurePosixPath(request.cwd, name))
    try:
        key = ports.open_report_files().read(path, bytes_max=AUTHKEY_BYTES_MAX)
    except (OSError, ValueError) as problem:
        reason = problem.strerror if isinstance(problem, OSError) else problem
        message = f"Unable to read Corosync authkey '{name}': {reason}"
        raise refusal("key-unreadable", message) from problem
    if len(key) != AUTHKEY_BYTES:
        request.findings.error(
            "key-length",
            f"Corosync authkey '{name}' is {len(key)} bytes long, expected {AUTHKEY_BYTES}",
            is_forceable=len(key) >= AUTHKEY_BYTES_MIN,
        )
    request.findings.stop_if_errors()
    return key


def reload_conf(request: Request, ports: Ports) -> Outcome:
    """`cluster reload corosync`."""
    if request.arguments not in ((), ("corosync",)):
        raise UsageError
    if conf := _find_conf(ports):
        check_keeps_quorum(request, ports, conf)
    with keeping_vote(request, ports) if conf else nullcontext():
        reload_corosync(ports.open_engine_tools(), has_new_token=True)  # It may have been edited.
    if conf:
        with suppress(InvalidRequestError):
            _warn_of_watchdogs(request, ports, conf)
    return Outcome(text="Corosync reloaded")


def _find_conf(ports: Ports) -> Section | None:
    with suppress(InvalidRequestError):
        return read_cluster_conf(ports)
    return None


def show_conf(request: Request, ports: Ports) -> Outcome:
    """`cluster corosync [NODE]`: print a node's corosync.conf."""
    if len(request.arguments) > 1:
        raise UsageError
    if not request.arguments:
        return _shown(request, read_conf_text(ports))
    (name,) = request.arguments
    asked: list[tuple[str, NodeRequest]] = [(name, GetFiles(names=(FileName.COROSYNC_CONF,)))]
    for _, answer in ports.open_peers().ask(asked, FilesRead):
        if isinstance(answer, PeerProblem):
            raise InvalidRequestError(report_problem(name, answer))
        for file in answer.files:
            return _shown(request, file.content.decode(errors="replace"))
    raise refusal("no-cluster", f"{name}: corosync.conf does not exist")


def _shown(request: Request, text: str) -> Outcome:
    if not wants_json(request):
        return Outcome(text=text.rstrip("\n"), is_exact=True)
    try:
        return as_json(_section_record(parse_corosync_conf(text)))
    except ValueError as problem:
        raise refusal("conf-broken", f"Unable to parse corosync.conf: {problem}") from problem


def _section_record(section: Section) -> JsonRecord:
    inner = [_section_record(each) for each in section.sections]
    return {"name": section.name, "options": dict(section.options), "sections": inner}


def renew_certificates(request: Request, ports: Ports) -> Outcome:
    """`pcsd sync-certificates`: a new authority, and certificates of it for all nodes."""
    if request.arguments:
        raise UsageError
    peers, node = ports.open_peers(), ports.open_node()
    conf = read_cluster_conf(ports)
    names = tuple(check_all_present(request, peers, [n.name for n in read_nodes(conf)]))
    asked: list[tuple[str, NodeRequest]] = [(name, MakeCertificateRequest()) for name in names]
    authority, key = node.certificates.make_authority(read_cluster_name(conf))
    puts: list[tuple[str, NodeRequest]] = []
    for name, answer in peers.ask(asked, CertificateRequested):
        if isinstance(answer, PeerProblem):
            raise InvalidRequestError(report_problem(name, answer))
        certificate = node.certificates.sign(
            answer.request.encode(), authority=authority, key=key, name=name
        )
        files = (
            File(name=FileName.CLUSTER_CA, content=authority),
            File(name=FileName.CLUSTER_CA_KEY, content=key),
            File(name=FileName.NODE_CERTIFICATE, content=certificate),
        )
        puts.append((name, PutFiles(files=files)))
    # Tokens of before may count by the name in the certificate, which may be another now.
    introduce(request, peers, [host for host in peers.known_hosts() if host.name in names])
    request.findings.stop_if_errors()
    request.progress(f"Synchronizing pcsd certificates on nodes {', '.join(names)}...")
    # Here last: a node with the new authority knows our old certificate no more and is
    # reached again when ours is new; what fails half-way is put right by repeating.
    local = [put for put in puts if peers.is_local(put[0])]
    for group in ([put for put in puts if put not in local], local):
        for name in ask_all(request, peers, group):
            request.progress(f"{name}: Success")
    share_web_certificate(request, ports, names)
    return Outcome()


COMMANDS = (
    Command(
        words="cluster sync",
        handler=sync_files,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[corosync]",
        options=("request-timeout",),
        help="Send this node's corosync.conf to all nodes of the cluster.",
        details="A node that lacks the cluster's keys or certificate, for example after a "
        "reinstallation, also receives them. Existing keys are never replaced.",
    ),
    Command(
        words="cluster authkey corosync",
        handler=renew_authkey,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<path>]",
        options=("request-timeout", "force"),
        help="Send a new Corosync key, generated or from a file, to all nodes of a stopped "
        "cluster.",
        details="The current key can also be sent while the cluster is running.",
    ),
    Command(
        words="cluster authkey remote",
        handler=show_remote_key,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<node>",
        help="Print the key of a remote or guest node, to be stored in its /etc/pacemaker/authkey.",
    ),
    Command(
        words="cluster corosync",
        handler=show_conf,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="[<node>]",
        options=("request-timeout", JSON),
        help="Print the corosync.conf of this node or of another node.",
    ),
    Command(
        words="pcsd sync-certificates",
        handler=renew_certificates,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=("skip-offline", "request-timeout"),
        help="Generate new certificates for the API service and send them to all nodes.",
        details="This node's certificate from 'pcsd certkey' is also sent to the nodes that it is "
        "valid for, unless theirs has other names or expires later.",
    ),
    Command(
        words="cluster reload corosync",
        handler=reload_conf,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        help="Reload corosync.conf on all nodes.",
    ),
)
