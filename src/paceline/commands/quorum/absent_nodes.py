"""Go on without nodes that an administrator has found to be powered off.

`stonith confirm` and `quorum unblock` share the steps: look for evidence that a node is alive,
regain quorum, and tell the daemons. The confirmation ends when this node restarts. Meanwhile the
other node may have returned, and may have been told just as truthfully that this one is off.
"""

from collections.abc import Sequence
from contextlib import suppress

from paceline.commands.peers.members import cluster_names, read_cluster_conf
from paceline.commands.peers.running_votes import find_running_here, votes_of
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of, status_of, view_of_snapshot
from paceline.display.problems import names_are
from paceline.model.corosync.votes import Votes
from paceline.model.errors import UnreachableError, refusal
from paceline.model.stateless import find_address_waits, find_needing_fencing
from paceline.model.status import NodeKind
from paceline.model.text.tool_output import read_fields
from paceline.ports.node_calls import ReadServices, Service, ServiceAction, ServicesRead
from paceline.ports.peers import CONNECT_MS_MAX
from paceline.replica.member.settings import read_settings

QUORUM_MS_MAX, LOOK_MS = 5_000, 100
"""How long the daemons may take to notice that Corosync has quorum."""
CONFIRM_MS_MAX = 300_000
"""A confirmation takes effect when a running fence agent has ended, which may take minutes."""


def missing_nodes(ports: Ports) -> list[str]:
    """Return the members that Corosync does not see, and those whose daemon is awaited."""
    status = status_of(ports.cib.read(), ports.now_ms())
    present = {status.local_node, *(x.name for x in status.nodes if x.is_member or x.is_online)}
    return sorted({*cluster_names(ports)} - present | {*status.awaited})


def check_not_running(request: Request, ports: Ports, names: Sequence[str]) -> dict[str, str]:
    """Return the evidence for each node that is powered on, although no cluster runs there.

    Raises InvalidRequestError if the cluster does run on one. No option overrides that.
    """
    nodes = status_of(ports.cib.read(), ports.now_ms()).nodes
    remote = {each.name for each in nodes if each.kind is not NodeKind.MEMBER}
    members = [each for each in names if each not in remote]
    alive = _ask_services(ports, members)
    now, evidence = cluster_of(ports.cib.read(), ports.now_ms()), dict[str, str]()
    online = {each.name for each in now.status.nodes if each.is_online}
    for name, answer in alive.items():
        if name in online:
            message = f"unable to fence '{name}': the node is still a cluster member"
            raise refusal("fencing-failed", message)
        if answer.is_active(Service.PACELINE):
            raise refusal(
                "node-alive",
                f"{name} is not off: it answers, and the cluster is running there. Nothing was "
                "changed, because both nodes would run the services",
                advice=f"  To see why the nodes have lost contact:  {request.program} doctor\n"
                f"  To go on without {name}, power it off, and repeat this command.",
            )
        evidence[name] = "it answers, although the cluster is not running there"
    for each in now.status.nodes:
        if each.name in members and each.is_member and not each.is_online:
            evidence.setdefault(each.name, "its Corosync answers")
    for service, wait in find_address_waits(now).items():
        if wait.is_answered and {*wait.holders} <= {*members}:
            evidence.setdefault(wait.holders[0], f"the address of {service} still answers")
    return evidence


def _ask_services(ports: Ports, names: Sequence[str]) -> dict[str, ServicesRead]:
    """Return the answers that come. A node that cannot be asked must not block the command."""
    with suppress(UnreachableError):
        calls = [(name, ReadServices()) for name in names]
        answers = ports.open_peers().ask(calls, ServicesRead, wait_ms_max=CONNECT_MS_MAX)
        return {name: answer for name, answer in answers if isinstance(answer, ServicesRead)}
    return {}


def witness_warnings(ports: Ports, names: Sequence[str]) -> list[str]:
    """Return a warning if a node without quorum misses the quorum device too.

    A fault of this node's own network looks the same, and the others then have quorum.
    """
    conf = read_cluster_conf(ports)
    votes = find_running_here(ports, votes_of(conf), conf)
    if not (votes and votes.without_device):
        return []
    return [
        "The witness does not vote for this node either. If only this node's network has failed,"
        f" {names_are(names)} serving the clients with the witness's vote."
    ]


def find_second_quorum(request: Request, ports: Ports) -> str:
    """Return how the services could run twice after `regain_quorum`, or "" if they cannot.

    Raises InvalidRequestError if that function would.
    """
    if (votes := _find_short_votes(ports)) is None:
        return ""
    _check_may_lower(request, ports, votes)
    snapshot, missing = ports.cib.read(), tuple(x for x in votes.votes if x not in votes.members)
    settings = read_settings(snapshot.document, ports.now_ms())
    if (
        (settings.is_fencing_on and settings.has_startup_fencing)
        or not votes.is_quorate(missing)
        or not find_needing_fencing(cluster_of(snapshot, ports.now_ms()).configuration)
    ):
        return ""
    voters = " and ".join((*missing, "the witness") if votes.device_votes else missing)
    return (
        f"{'startup-fencing' if settings.is_fencing_on else 'fencing'} is off, and {voters} have"
        " quorum without this node. If they return while they cannot reach it, the services run"
        " twice"
    )


def _find_short_votes(ports: Ports) -> Votes | None:
    """Return the votes if the members that are present need more than they have."""
    conf = read_cluster_conf(ports)
    votes = find_running_here(ports, votes_of(conf), conf)
    held = votes.held(votes.members, has_device=True) if votes else 0
    policy = view_of_snapshot(ports.cib.read(), ports.now_ms()).option("no-quorum-policy")
    is_short = votes and not votes.has_quorum and 0 < held < votes.needed_votes
    return votes if is_short and policy != "ignore" else None


def regain_quorum(request: Request, ports: Ports) -> None:
    """Let the members that are present have quorum. All others must be off.

    No file changes. Corosync raises the expected votes again with each node that returns, and
    counts a quorum device again with the first. Raises InvalidRequestError.
    """
    tools = ports.open_engine_tools()
    if votes := _find_short_votes(ports):
        _check_may_lower(request, ports, votes)
        if _needs_device(votes):
            # The client would crash without its votes. The daemon starts it when all are back.
            ports.open_node().services.act(ServiceAction.STOP, Service.QDEVICE)
            tools.suspend_device_votes()
        tools.set_expected_votes(votes.held(votes.members, has_device=True))
    if tools.is_waiting_for_all():
        tools.cancel_waiting_for_all()
    wait_for_quorum(ports)


def _needs_device(votes: Votes) -> bool:
    """Corosync expects the votes of a configured device, whatever it is told to expect."""
    return bool(votes.without_device) and votes.held(votes.members) <= votes.device_votes


def _check_may_lower(request: Request, ports: Ports, votes: Votes) -> None:
    """Raise InvalidRequestError if lowering the expected votes is unsafe, or would not help."""
    missing, held = [x for x in votes.votes if x not in votes.members], votes.held(votes.members)
    again = f"paceline stonith confirm {' '.join(missing)}"
    # The device denies its vote to less than half of the nodes even if there are no others.
    if votes.without_device and held >= votes.held(missing) and _is_device_connected(ports):
        raise refusal(
            "node-alive",
            f"the quorum device votes for another partition, so {' or '.join(missing)} is still "
            "running. Nothing was changed, because both sides would run the services",
            advice=f"  To see why the nodes have lost contact:  {request.program} doctor",
        )
    # With the algorithm lms, several members can be outvoted. Each would restore the others' count.
    if _needs_device(votes) and len(votes.members) > 1:
        raise refusal(
            "fencing-failed",
            "there is no quorum without the quorum device, which does not vote; nothing was "
            "changed",
            advice="  Bring the device back if you can. To see its state:  pcs quorum device status"
            "\n  Otherwise remove it:\n"
            f"  pcs quorum device remove --skip-offline && {again}",
        )
    # A script may run this on both sides of a partition, and rely on quorum to stop one of them.
    if request.program == "pcs":
        raise refusal(
            "fencing-failed",
            f"unable to fence '{missing[0]}': this node has no quorum, and nothing was changed",
            advice=f"  To go on with fewer votes than quorum needs:  {again}",
        )


def _is_device_connected(ports: Ports) -> bool:
    with suppress(UnreachableError):
        text = ports.open_node().quorum_device.device_text(is_full=False)
        return read_fields(text).get("state") == "Connected"
    return False


def wait_for_quorum(ports: Ports) -> None:
    """Wait until the daemons have quorum, or lack only an absent node's configuration."""
    for _ in range(QUORUM_MS_MAX // LOOK_MS):
        status = status_of(ports.cib.read(), ports.now_ms())
        if status.is_quorate or status.awaited:
            return
        ports.pause(LOOK_MS)


def confirm_off(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """Tell the daemons that the nodes are off. Raises InvalidRequestError."""
    waiting = list(names)
    for place, name in enumerate(waiting):
        answer = ports.daemon.confirm_off(name, user=request.user, timeout_ms=CONFIRM_MS_MAX)
        if answer.code == "copy-awaited" and place < len(names) - 1:
            waiting.append(name)  # The daemons go on once the last awaited node is confirmed.
        elif not answer.is_ok:
            message = f"unable to fence '{name}': {answer.message}"
            is_short = answer.code in ("no-quorum", "copy-awaited")
            advice = _advice_for_others(ports, names) if is_short else ""
            raise refusal("fencing-failed", message, advice=advice)


def _advice_for_others(ports: Ports, names: Sequence[str]) -> str:
    missing = missing_nodes(ports)
    if not (others := [each for each in missing if each not in names]):
        return ""
    return (
        f"  {names_are(others)} missing too. If all of them are off, confirm them together:\n"
        f"  paceline stonith confirm {' '.join(missing)}"
    )
