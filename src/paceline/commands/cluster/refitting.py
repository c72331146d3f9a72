"""Give members the cluster's keys and settings that they lack, as after a reinstallation.

No key or certificate that a member has is replaced, so this is safe in a running cluster.
"""

from collections.abc import Sequence

from paceline.cib.edit.option_messages import quoted
from paceline.commands.cluster.joining import sign_certificate
from paceline.commands.peers.asking import ask_all
from paceline.commands.peers.files import send_secrets
from paceline.commands.peers.web_certificate import share_web_certificate
from paceline.commands.quorum.device_on_nodes import AskArbiter, add_to_node
from paceline.commands.request.contract import Ports, Request
from paceline.commands.stonith import sbd
from paceline.model.corosync.corosync_conf import Section, read_cluster_name
from paceline.ports.node_calls import (
    File,
    FileName,
    FilesRead,
    GetFiles,
    NodeFacts,
    NodeRequest,
    PutFiles,
    ReadFacts,
    ReadSbd,
    SbdRead,
)

ANSWER_MS_MAX = 10_000


def refit_members(
    request: Request,
    ports: Ports,
    conf: Section,
    names: Sequence[str],
    ask_arbiter: AskArbiter | None = None,
) -> None:
    """Send each node that answers what it lacks and this one has. Raises InvalidRequestError."""
    peers = ports.open_peers()
    others = [name for name in names if not peers.is_local(name)]
    asked: list[tuple[str, NodeRequest]] = [(name, ReadFacts()) for name in others]
    for name, facts in tuple(peers.ask(asked, NodeFacts, wait_ms_max=ANSWER_MS_MAX)):
        if not isinstance(facts, NodeFacts):
            continue  # It is reported when corosync.conf is sent.
        if facts.cluster_name != read_cluster_name(conf):
            send_secrets(request, ports, name)
            _bring_sbd(request, ports, name)
            add_to_node(request, ports, conf, name, ask_arbiter)
            share_web_certificate(request, ports, (name,))
        if files := _missing_files(ports, name, facts):
            request.progress(f"Sending {quoted(file.name.value for file in files)} to '{name}'")
            ask_all(request, peers, [(name, PutFiles(files=files))])


def _missing_files(ports: Ports, name: str, facts: NodeFacts) -> tuple[File, ...]:
    own = ports.open_node().files
    missing = []
    if FileName.COROSYNC_AUTHKEY.value not in dict(facts.engine_files):
        missing.append(FileName.COROSYNC_AUTHKEY)
    if facts.remote_key == "":
        missing.append(FileName.REMOTE_AUTHKEY)
    files = [File(name=each, content=content) for each in missing if (content := own.read(each))]
    authority, key = own.read(FileName.CLUSTER_CA), own.read(FileName.CLUSTER_CA_KEY)
    if authority and key and lacks_authority(ports, name):
        files += authority_files(ports, name, authority=authority, key=key)
    return tuple(files)


def lacks_authority(ports: Ports, name: str) -> bool:
    """Say whether the node answers that it has no certificate authority of a cluster."""
    asked = [(name, GetFiles(names=(FileName.CLUSTER_CA,)))]
    ((_, found),) = ports.open_peers().ask(asked, FilesRead)
    return isinstance(found, FilesRead) and not found.files


def authority_files(ports: Ports, name: str, *, authority: bytes, key: bytes) -> tuple[File, ...]:
    """Return the authority and a new certificate for the node. Raises InvalidRequestError."""
    return (
        File(name=FileName.CLUSTER_CA_KEY, content=key),
        sign_certificate(ports, ports.open_peers(), name, authority=authority, key=key),
        # Last: a node that has the authority counts as complete.
        File(name=FileName.CLUSTER_CA, content=authority),
    )


def _bring_sbd(request: Request, ports: Ports, name: str) -> None:
    ((_, found),) = ports.open_peers().ask([(name, ReadSbd())], SbdRead)
    if isinstance(found, SbdRead) and found.is_enabled:
        return
    if settings := sbd.prepare_node(request, ports, name, watchdog="", devices=()):
        sbd.bring_to_node(request, ports, name, settings)
