"""Change where the nodes look for their witness, or under which name.

corosync-qdevice reads both only when it starts, so there is no vote to wait for. Instead the port
is tried, and the nodes get the certificates that they will need.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress

from paceline.commands.corosync.spreading import spread_conf
from paceline.commands.corosync.witness_vote import check_port, find_unreached, repair_of
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.quorum.device_on_nodes import (
    ask_own_arbiter,
    check_witness,
    give_certificates,
)
from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import Section, parse_corosync_conf, read_nodes
from paceline.model.corosync.quorum_device import WitnessPlace, find_witness
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report
from paceline.model.values.node_name import is_same_name
from paceline.ports.node_calls import (
    DeviceStep,
    FileName,
    FilesRead,
    GetFiles,
    HandleDeviceKeys,
    NodeFacts,
)

ANSWER_MS_MAX = 10_000


def is_same_host(ports: Ports, one: str, other: str) -> bool:
    """Say whether two names or addresses mean the same machine."""
    if is_same_name(one, other):
        return True
    resolve = ports.open_node().look.resolve
    return bool(other) and not set(resolve(one)).isdisjoint(resolve(other))


def spread_to_witness(
    request: Request, ports: Ports, conf: Section, *, needs_stopped: Sequence[str]
) -> None:
    """Change corosync.conf of a stopped cluster, so that the witness will vote at the next start.

    If it would not, a warning names the repair. Raises InvalidRequestError.
    """
    old, new = find_witness(read_cluster_conf(ports)), find_witness(conf)
    if new is None or new == old:
        spread_conf(request, ports, conf, needs_stopped=needs_stopped)
        return
    peers, renews = ports.open_peers(), _needs_certificates(ports, old, new)

    def check(present: Mapping[str, NodeFacts]) -> None:
        nonlocal renews
        check_port(request, peers, tuple(present), conf)
        check_witness(request, peers, conf, present, is_name_new=renews)
        renews = renews and _can_sign(request, ports, conf, new)

    present = spread_conf(request, ports, conf, needs_stopped=needs_stopped, check=check)
    if not renews or request.has("dry-run"):
        return
    request.progress("Setting up qdevice certificates on nodes...")
    try:
        give_certificates(request, peers, tuple(present), conf)
    except InvalidRequestError as problem:
        left = Report(
            code="device-not-voting",
            message=f"corosync.conf was changed, but {new.host} will not vote without certificates",
            advice=f"  to get them, and start the cluster:  {repair_of(conf)}",
        )
        raise InvalidRequestError(*problem.reports, left) from problem
    if skipped := [node.name for node in read_nodes(conf) if node.name not in present]:
        request.findings.warn(
            "device-not-voting",
            f"{new.host} will not vote for {', '.join(skipped)} until you run:  {repair_of(conf)}",
        )


def read_other_confs(ports: Ports, names: Sequence[str]) -> list[Section]:
    """Return corosync.conf of those nodes that answer, and have a valid one."""
    asked = [(name, GetFiles(names=(FileName.COROSYNC_CONF,))) for name in names]
    found = []
    for _, answer in ports.open_peers().ask(asked, FilesRead, wait_ms_max=ANSWER_MS_MAX):
        for file in answer.files if isinstance(answer, FilesRead) else ():
            with suppress(ValueError):
                found.append(parse_corosync_conf(file.content.decode()))
    return found


def check_edited_witness(ports: Ports, conf: Section, before: Sequence[Section]) -> None:
    """Fail after a hand-edited corosync.conf was sent, if the edit can cost the witness's vote.

    It is not refused, because the file may be what repairs the cluster. `before` are the nodes'
    former files. Raises InvalidRequestError.
    """
    new = find_witness(conf)
    if new is None:
        return
    # A reinstalled node has its package's example, which names none of the nodes.
    names = [node.name for node in read_nodes(conf)]
    olds = [find_witness(x) for x in before if any(n.name in names for n in read_nodes(x))]
    if not (olds := [each for each in olds if each != new]):
        return
    sent = "corosync.conf was sent, but it changes the quorum device"
    if closed := find_unreached(ports.open_peers(), names, new):
        raise refusal(closed.code, f"{sent}, and {closed.message}", advice=closed.advice)
    if any(_needs_certificates(ports, old, new) for old in olds):
        raise refusal(
            "device-not-voting",
            f"{sent} or the cluster's name. {new.host} will not vote for a node that starts "
            "without a certificate for that",
            advice="  where corosync-qdevice still runs with the old settings, restart it\n"
            f"  then, to check the vote and repair it:  {repair_of(conf)}",
        )


def _needs_certificates(ports: Ports, old: WitnessPlace | None, new: WitnessPlace) -> bool:
    if old is None or not old.uses_tls:
        return new.uses_tls
    is_same = old.cluster == new.cluster and is_same_host(ports, old.host, new.host)
    return new.uses_tls and not is_same


def _can_sign(request: Request, ports: Ports, conf: Section, new: WitnessPlace) -> bool:
    """Say whether the witness can be asked for certificates. If not, warn."""
    try:
        ask_own_arbiter(ports.open_peers(), new.host, HandleDeviceKeys(step=DeviceStep.AUTHORITY))
    except InvalidRequestError as problem:
        request.findings.warn(
            "device-not-voting",
            f"{new.host} will not vote without certificates for the cluster '{new.cluster}', and "
            f"this command cannot get them: {problem.reports[0].message}\n"
            f"  to get them, and start the cluster:  {repair_of(conf)}",
        )
        return False
    return True
