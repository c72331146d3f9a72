"""Collect a backup's files from the nodes, and send them back.

A node's own key, its tokens and its certificates are not in a backup. A restore issues new
certificates: the cluster's with the authority in the backup, a quorum device's at its arbiter.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from paceline.cib.edit.option_messages import quoted
from paceline.cib.tree import Element
from paceline.commands.cluster.refitting import authority_files, lacks_authority
from paceline.commands.config.backup_archive import (
    BOOT_SERVICES,
    CLUSTER_FILES,
    CLUSTER_FOLDERS,
    NODE_FILES,
    Backup,
    NodeBackup,
)
from paceline.commands.corosync.witness_vote import find_unreached, repair_of
from paceline.commands.peers.asking import ask_all
from paceline.commands.peers.files import send_files
from paceline.commands.peers.trouble import report_problem
from paceline.commands.quorum.device_on_nodes import control_device, give_certificates
from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import read_cluster_name
from paceline.model.corosync.quorum_device import find_witness
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.findings import Findings
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.values.node_name import find_name
from paceline.ports.node import NodeFiles
from paceline.ports.node_calls import (
    ControlServices,
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    NodeRequest,
    PutFiles,
    ReadServices,
    ServiceAction,
    ServicesRead,
    secret_instance,
)
from paceline.ports.peers import PeerProblem

ANSWER_MS_MAX = 10_000
AUTHORITY = (FileName.CLUSTER_CA, FileName.CLUSTER_CA_KEY)


def read_cluster_files(files: NodeFiles) -> tuple[File, ...]:
    """Return this node's copy of the files that all nodes share. Raises InvalidRequestError."""
    try:
        places = [(kind, "") for kind in CLUSTER_FILES.values()]
        places += [
            (kind, one) for kind in CLUSTER_FOLDERS.values() for one in files.instances(kind)
        ]
        found = [
            File(name=kind, content=content, instance=instance)
            for kind, instance in places
            if (kind is not FileName.BOOTH_KEY or _is_booth_key(files, instance))
            and (content := files.read(kind, instance)) is not None
        ]
    except OSError as problem:
        message = f"cannot read '{problem.filename}': {problem.strerror or problem}"
        raise refusal("file-not-read", message) from problem
    except ValueError as problem:
        raise refusal("file-not-read", f"cannot read a file of this node: {problem}") from problem
    return tuple(found)


def _is_booth_key(files: NodeFiles, name: str) -> bool:
    """Say whether a file in booth's folder is a key: it is named so, or a configuration uses it."""
    kind = FileName.BOOTH_CONFIG
    return name.endswith(".key") or any(
        f"/{name}".encode() in (files.read(kind, one) or b"") for one in files.instances(kind)
    )


def fetch_node_backups(
    request: Request, ports: Ports, names: Sequence[str]
) -> dict[str, NodeBackup]:
    """Return each node's own settings; warn about those that cannot be fetched."""
    peers, found = ports.open_peers(), {}
    asked: list[tuple[str, NodeRequest]] = [(n, ReadServices(others=BOOT_SERVICES)) for n in names]
    answers = dict(peers.ask(asked, ServicesRead, wait_ms_max=ANSWER_MS_MAX))
    for name in names:
        answer = answers[name]
        if isinstance(answer, PeerProblem):
            _warn_left_out(request, name, "node settings", answer)
            continue
        found[name] = NodeBackup(
            files=tuple(_fetch_files(request, ports, name)),
            enabled=tuple(each.service for each in answer.states if each.enabled == "enabled"),
        )
    return found


def _fetch_files(request: Request, ports: Ports, name: str) -> Iterator[File]:
    # One request for each, so that an unreadable file costs only itself.
    for kind in NODE_FILES.values():
        asked: list[tuple[str, NodeRequest]] = [(name, GetFiles(names=(kind,)))]
        for _, answer in ports.open_peers().ask(asked, FilesRead, wait_ms_max=ANSWER_MS_MAX):
            if isinstance(answer, PeerProblem):
                _warn_left_out(request, name, kind.value, answer)
            else:
                yield from answer.files


def _warn_left_out(request: Request, name: str, what: str, problem: PeerProblem) -> None:
    why = report_problem(name, problem).message
    request.findings.warn("backup-incomplete", f"The backup lacks the {what} of {name}: {why}")


def missing_secrets(cib: Element, files: Sequence[File]) -> list[str]:
    """Return `RESOURCE PARAMETER` of each secret that the configuration uses and `files` lack."""
    have = {file.instance for file in files if file.name is FileName.RESOURCE_SECRET}
    used = (
        (primitive.get("id", ""), pair.get("name", ""))
        for primitive in cib.iterfind("configuration/resources//primitive")
        for pair in primitive.iterfind("instance_attributes/nvpair")
        if pair.get("value") == SECRET_WORD
    )
    return [" ".join(each) for each in used if secret_instance(*each) not in have]


def restore_nodes(request: Request, ports: Ports, backup: Backup, names: Sequence[str]) -> None:
    """Give stopped nodes all that the backup has for them. Raises InvalidRequestError.

    corosync.conf goes last: a node starts nothing without it, and with it a node accepts the other
    members' tokens only together with their certificates.
    """
    last = (FileName.COROSYNC_CONF, *AUTHORITY)
    send_files(request, ports, names, [file for file in backup.files if file.name not in last])
    for name in names:
        _restore_own(request, ports, name, backup)
    _restore_device(request, ports, backup, names)
    _restore_authority(request, ports, backup, names)
    send_files(request, ports, names, backup.files_of(FileName.COROSYNC_CONF))


def _restore_own(request: Request, ports: Ports, name: str, backup: Backup) -> None:
    """Restore a node's own settings and enable its services; warn about what fails."""
    known = find_name(name, backup.by_node)
    if known is None:
        if backup.is_complete:
            message = f"The backup has no settings for {name} (sbd, paceline.conf, start at boot)"
            request.findings.warn("backup-incomplete", message)
        return
    own = backup.by_node[known]
    steps: list[tuple[str, NodeRequest]] = [
        (f"restore the {file.name.value}", PutFiles(files=(file,))) for file in own.files
    ]
    steps += [
        (f"enable {each}", ControlServices(action=ServiceAction.ENABLE, services=(each,)))
        for each in own.enabled
    ]
    for what, step in steps:
        for _, answer in ports.open_peers().ask([(name, step)], Done):
            if isinstance(answer, PeerProblem):
                why = report_problem(name, answer).message
                request.findings.warn("not-restored", f"Unable to {what} on {name}: {why}")


def _restore_authority(
    request: Request, ports: Ports, backup: Backup, names: Sequence[str]
) -> None:
    """Give a certificate of the cluster to each node that has none; replace none."""
    lacking = [name for name in names if lacks_authority(ports, name)]
    if not lacking:
        return
    node = ports.open_node()
    authority, key = (node.files.read(kind) for kind in AUTHORITY)
    if not (authority and key) and len(kept := backup.files_of(*AUTHORITY)) == len(AUTHORITY):
        authority, key = (file.content for file in kept)
    if not (authority and key):
        if request.has("local") or len(lacking) < len(backup.nodes()):
            request.findings.warn(
                "not-restored",
                f"The backup has no certificate authority for {quoted(lacking)}. Run "
                "'pcs cluster sync' on a node that has it, or 'pcs pcsd sync-certificates'",
            )
            return
        authority, key = node.certificates.make_authority(read_cluster_name(backup.conf()))
    asked: list[tuple[str, NodeRequest]] = [
        (name, PutFiles(files=authority_files(ports, name, authority=authority, key=key)))
        for name in lacking
    ]
    ask_all(request, ports.open_peers(), asked)


def _restore_device(request: Request, ports: Ports, backup: Backup, names: Sequence[str]) -> None:
    """Get certificates from the quorum device's arbiter. The cluster can start without them."""
    conf = backup.conf()
    if (witness := find_witness(conf)) is None:
        return
    attempt, peers = replace(request, findings=Findings(is_forced=False)), ports.open_peers()
    request.progress("Setting up qdevice certificates on nodes...")
    try:
        give_certificates(attempt, peers, names, conf)
        control_device(attempt, peers, names, ServiceAction.ENABLE)
    except InvalidRequestError as problem:
        why = "; ".join(each.message for each in attempt.findings.reports or problem.reports)
        request.findings.warn(
            "not-restored",
            f"The quorum device is not set up: {why}. A reinstalled node cannot use its vote. "
            f"Run 'pcs host auth {witness.host}' and restore again before you start the cluster, "
            f"or start it with '{repair_of(conf)}'",
        )
    if closed := find_unreached(peers, names, witness):
        message = f"The quorum device cannot vote: {closed.message}\n{closed.advice}"
        request.findings.warn(closed.code, message)
