"""`stonith test`: empty a node, really fence it, and see it boot.

checked --> on standby --> empty, checked again --> fenced --> booted and joined --> passed
any after the first --> the standby ends, and the node keeps what went wrong as an attribute
"""

from collections.abc import Iterator
from shlex import quote

from paceline.cib.features.fence_tests import (
    NOT_OVER,
    TEST_CLIENT,
    find_schedule,
    mark,
    schedule_text,
    under_test,
)
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.readiness import Part, wait_until_ready
from paceline.commands.peers.running_votes import read_votes
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.confirming import check_as_shown, says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.lifetime import read_lifetime_ms
from paceline.commands.request.snapshots import (
    cluster_of,
    status_of,
    timings_of,
    view_of_snapshot,
    with_configuration,
)
from paceline.commands.request.temporary_change import find_owner
from paceline.commands.request.waiting import wait_until_idle
from paceline.commands.stonith.fence import FENCE_MS_MAX
from paceline.display.dates import length_text
from paceline.display.reasons.fencing import record_line
from paceline.foresight.draining import Objection, objections_before, objections_when_empty
from paceline.foresight.dry_run import configure, foresee
from paceline.foresight.fence_test import find_due, objections_to_fencing
from paceline.model.corosync.corosync_conf import read_nodes
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.serving import serving_in
from paceline.model.state import NodeState
from paceline.model.status import ClusterStatus, last_real_fencings
from paceline.model.text.plain_text import one_line
from paceline.ports.cib_store import CibSnapshot, VersionMovedError
from paceline.ports.node_calls import ReadServices, Service, ServicesRead
from paceline.ports.peers import PeerProblem

WAIT_MS = 15 * 60 * 1000
"""How long a node may take to become empty, and again to boot: servers count their memory first."""
WAIT_MS_MAX = 24 * 3600 * 1000
LOOK_MS = 500


def run_test(request: Request, ports: Ports) -> Outcome:
    """Test the named node, or with `--due` the one whose turn it is."""
    if len(request.arguments) != (0 if request.has("due") else 1):
        raise UsageError("must specify one (and only one) node, or --due")
    if request.has("due") and (request.is_forced or request.has("cancel")):
        raise UsageError("--force and --cancel need a node name and cannot be used with --due")
    read = ports.cib.read()
    node = (
        _find_due(ports, read)
        if request.has("due")
        else _get_node(ports, read, request.arguments[0])
    )
    if node is None:
        return Outcome()
    if request.has("cancel") and request.has("dry-run"):
        return Outcome(text=f"Would clear the test of {node.name}, and end its standby.")
    if request.has("cancel"):
        _end_standby(request, ports, node.name, problem="")
        return Outcome()
    patience = request.value("patience")
    wait_ms = WAIT_MS if patience is None else min(read_lifetime_ms(patience), WAIT_MS_MAX)
    if not _begin(request, ports, read, node, wait_ms):
        return Outcome()
    before = status_of(read, ports.now_ms())
    problem = _empty(request, ports, node, before, wait_ms) or _fence(request, ports, node.name)
    if not problem:
        with request.waits.saying(f"Waiting for {node.name} to boot and rejoin the cluster."):
            problem = _await_boot(request, ports, node.name, before, wait_ms)
    _end_standby(request, ports, node.name, problem=one_line(problem))
    if problem:
        message = f"the fencing test of {node.name} failed: {problem}"
        raise refusal("test-failed", message, advice="  to see what happened:  pcs history")
    wait_until_idle(request, ports, wait_ms)
    return Outcome(text=f"{node.name}: fencing works")


def _get_node(ports: Ports, read: CibSnapshot, name: str) -> NodeState:
    node = view_of_snapshot(read, ports.now_ms()).node(name)
    if node is None:
        raise refusal(
            "no-such-node",
            f"node '{name}' does not exist",
            advice="  to list the nodes:  pcs status nodes",
        )
    return node


def _find_due(ports: Ports, read: CibSnapshot) -> NodeState | None:
    schedule, now_ms = find_schedule(schedule_text(parse_cib(read.document))), ports.now_ms()
    if schedule is None:
        raise refusal(
            "no-schedule",
            "no fencing test schedule is set",
            advice="  to set one:  pcs stonith schedule set",
        )
    view, tester = view_of_snapshot(read, now_ms), status_of(read, now_ms).local_node
    # A history that cannot be read is an error here: it must not make all nodes due.
    fenced = last_real_fencings(view.fencing, ports.open_history().last_fenced(), now_ms)
    name = find_due(view, schedule, fenced, tester=tester, now_ms=now_ms)
    return None if name is None else view.node(name)


def _begin(
    request: Request, ports: Ports, read: CibSnapshot, node: NodeState, wait_ms: int
) -> bool:
    """Check, and put the node on standby if the checks still hold; say whether it is."""
    document, shown = _prepare(request, ports, read, node, wait_ms)
    request.progress("\n".join(shown))
    if request.has("dry-run"):
        return False
    if not (request.has("yes") or request.has("due")):
        if not says_yes(request, "Continue? [y/N] "):
            raise refusal("not-confirmed", "canceled")
        read = ports.cib.read()
        document, now = _prepare(request, ports, read, _get_node(ports, read, node.name), wait_ms)
        check_as_shown(shown, now)
    try:
        ports.cib.push(document, based_on=read.version)
    except VersionMovedError as moved:
        message = (
            "someone else changed the configuration during the checks; nothing was done, try again"
        )
        raise refusal("version-moved", message) from moved
    return True


def _prepare(
    request: Request, ports: Ports, read: CibSnapshot, node: NodeState, wait_ms: int
) -> tuple[bytes, list[str]]:
    """Return the configuration that begins the test, and its preview. Raises if it is unsafe."""
    name, now_ms, root = node.name, ports.now_ms(), parse_cib(read.document)
    now = cluster_of(read, now_ms)
    for other in under_test(now.configuration, now_ms):
        advice = f"  if that test was interrupted:  pcs stonith test {quote(other)} --cancel"
        raise refusal("test-under-way", f"a fencing test of {other} is in progress", advice=advice)
    until_ms, owner = now_ms + 2 * wait_ms + FENCE_MS_MAX, find_owner(ports.daemon)
    mark(root, name, problem=NOT_OVER, standby_until_ms=until_ms, owner=owner)
    emptied = with_configuration(now, root)
    found = [*objections_to_fencing(now, node), *objections_before(now, emptied, node)]
    if node.is_online and node.kind == "member":
        found += [*_to_quorum(ports, node), *_to_coming_back(ports, name)]
    for text, is_forceable in found:
        request.findings.error("not-tested", f"{name}: {text}", is_forceable=is_forceable)
    request.findings.stop_if_errors()
    deed = (
        f"put {name} in standby, reboot it by fencing, and take it out of standby when it is back"
    )
    head = f"{'Would' if request.has('dry-run') else 'This will'} {deed}."
    lines = foresee(now, emptied, timings_of(ports), then=[configure(now.configuration)])
    return serialize(root), [head, *lines]


def _to_quorum(ports: Ports, node: NodeState) -> Iterator[Objection]:
    conf = read_cluster_conf(ports)
    gone = [each.name for each in read_nodes(conf) if str(each.nodeid) == node.node_id]
    if not read_votes(ports, conf).keeps_quorum(gone or [node.name]):
        yield Objection("the other nodes would lose quorum without it: see `pcs quorum status`")


def _to_coming_back(ports: Ports, name: str) -> Iterator[Objection]:
    for _, answer in ports.open_peers().ask([(name, ReadServices())], ServicesRead):
        if isinstance(answer, PeerProblem):
            yield Objection(report_problem(name, answer).message, is_forceable=True)
        elif (Service.PACELINE, "enabled") not in [(s.service, s.enabled) for s in answer.states]:
            text = (
                "it would not rejoin the cluster after the reboot: run `pcs cluster enable "
                f"{quote(name)}`"
            )
            yield Objection(text, is_forceable=True)


# Each step returns what went wrong, "" for nothing.


def _empty(
    request: Request, ports: Ports, node: NodeState, before: ClusterStatus, wait_ms: int
) -> str:
    request.progress(f"{node.name}: moving resources to other nodes...")
    if not wait_until_idle(request, ports, wait_ms).is_ok:
        return f"it was not fenced: the cluster was still busy after {length_text(wait_ms)}"
    read, now_ms = ports.cib.read(), ports.now_ms()
    now = cluster_of(read, now_ms)
    if node.name not in under_test(now.configuration, now_ms):
        raise refusal("test-canceled", f"the test was canceled; {node.name} was not fenced")
    found = objections_when_empty(now, node.name, serving_in(before))
    found += objections_to_fencing(now, node)
    found += _to_quorum(ports, node)
    texts = [each.text for each in found if not (each.is_forceable and request.is_forced)]
    return f"it was not fenced: {'; '.join(texts)}" if texts else ""


def _fence(request: Request, ports: Ports, name: str) -> str:
    request.progress(f"{name}: no resources left; fencing...")
    answer = ports.daemon.fence(name, "reboot", client=TEST_CLIENT, timeout_ms=FENCE_MS_MAX)
    if not answer.is_ok:
        return f"it could not be fenced: {answer.message}"
    for record in [each for each in _status(ports).fencing if each.target == name][-1:]:
        request.progress(f"{name}: {record_line(record)}")
    return ""


def _await_boot(
    request: Request, ports: Ports, name: str, before: ClusterStatus, wait_ms: int
) -> str:
    """A device's word proves nothing: it may be wired to another machine, or to none."""
    boots, began_ms = _boots(before), ports.now_ms()
    while True:
        now = _boots(_status(ports))
        if hit := [each for each in boots if each != name and now.get(each) != boots[each]]:
            return (
                f"{', '.join(hit)} went down during the test: check that the fence device controls "
                "the right machine"
            )
        if now.get(name) == boots[name]:
            return "the fence device reported success, but the node did not reboot"
        if name in now:
            if wait_until_ready(request, ports, [name], wait_ms) is Part.DAEMON:
                return "the node rejoined, and then left the cluster again"
            request.progress(f"{name}: rebooted and rejoined the cluster")
            return ""
        if ports.now_ms() - began_ms >= wait_ms:
            return (
                "the fence device reported success, but the node had not rejoined after "
                f"{length_text(wait_ms)}"
            )
        ports.pause(LOOK_MS)


def _status(ports: Ports) -> ClusterStatus:
    return status_of(ports.cib.read(), ports.now_ms())


def _boots(status: ClusterStatus) -> dict[str, str]:
    return {node.name: node.boot_id for node in status.nodes if node.has_joined}


def _end_standby(request: Request, ports: Ports, name: str, *, problem: str) -> None:
    def change(root: Element) -> str:
        mark(root, name, problem=problem)
        return ""

    try:
        edit_cib(request, ports, change, sees_temporary=True)
    except (InvalidRequestError, UnreachableError) as error:
        if not problem:
            raise
        # What went wrong may have cost the quorum, and is the greater news.
        request.findings.warn("still-standby", f"{name} stays in standby for now: {error}")


COMMANDS = (
    Command(
        words="stonith test",
        handler=run_test,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<node> | --due",
        options=("yes", "force", "dry-run", "patience=<duration>", "cancel", "due"),
        help="Test fencing: move resources off a node, fence it, and check that it reboots.",
        details="This really reboots the node. Safety checks run first, and again after the "
        "resources have moved. You are asked to confirm unless you use --yes. The test waits up "
        "to 15 minutes (or --patience) for the resources to move, and as long again for the node "
        "to boot. --cancel clears a test that was interrupted or failed. --due tests the node "
        "that is due according to the schedule, if any.",
    ),
)
