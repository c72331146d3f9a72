"""Patch one node: drain it, run the command, reboot it, and wait until all is healthy again."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, has_id, parse_cib
from paceline.commands.cluster.patch.holding import holding_commands, releasing_commands
from paceline.commands.cluster.patch.jobs import POLL_MS, Job, State
from paceline.commands.cluster.patch.order import PREFERENCE, drained, movable_on
from paceline.commands.cluster.patch.progress import (
    Phase,
    Progress,
    read_progress,
    write_progress,
)
from paceline.commands.peers.hosts import Hosts
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.readiness import find_missing
from paceline.commands.peers.running_votes import read_votes
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.snapshots import cluster_of, status_of, view_of_snapshot
from paceline.commands.request.steps import Steps
from paceline.commands.request.waiting import wait_until_idle
from paceline.display.checks import check_of
from paceline.display.dates import length_text
from paceline.foresight.draining import Objection, objections_before, objections_when_empty
from paceline.model.configuration import Configuration
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.health.problem import ServiceState, Severity
from paceline.model.secrecy.masked_command import masked_program
from paceline.model.serving import serving_in
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.host_calls import InspectHost, RunProgram
from paceline.problems.finder import find_problems
from paceline.services.checks.configured import read_checked
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.records import read_services

FORCE_HINT = " (use --force to go on anyway)"
FAILING_MS_MAX = 8_000
"""How long a service that was moved may fail its check. The cluster itself waits about as long."""
SETTLE_MS_MAX = 60_000
"""How long a check may take to pass: a standby catches up, a client's check is repeated."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Run:
    """One patch run. `wait_ms` limits each wait; `known_problems` were there before it."""

    request: Request
    ports: Ports
    steps: Steps
    id: str
    command: tuple[str, ...]
    reboots: bool
    wait_ms: int
    known_problems: frozenset[str]


class PhaseFailedError(Exception):
    """A phase cannot be completed; the text says why."""


def patch_node(run: Run, node: str) -> None:
    """Take a node from its recorded phase to the end. Raises InvalidRequestError."""
    progress = read_progress(read_cib(run.ports))[node]
    phases = [each for each in _WORK if run.reboots or each is not Phase.REBOOTING]
    first = Phase.DRAINING if progress.phase is Phase.WAITING else progress.phase
    if progress.phase is Phase.WAITING:
        _check_rest(run, node)
    for phase in phases[phases.index(first) :]:
        is_resumed = phase is progress.phase and not progress.failure
        if phase is Phase.RUNNING and not is_resumed:
            Job(run.request, run.ports, node, "patch").forget()
        _record(run, node, phase)
        try:
            _WORK[phase](run, node)
        except (PhaseFailedError, InvalidRequestError) as error:
            _record(run, node, Phase.WAITING if phase is Phase.DRAINING else phase, str(error))
            raise _stopped(run, node, str(error)) from error
    _record(run, node, Phase.DONE)
    run.request.progress(f"{node}: done")


def _stopped(run: Run, node: str, reason: str) -> InvalidRequestError:
    program = run.request.program
    return refusal(
        "patch-stopped",
        f"the patch run stopped at {node}: {reason}",
        advice=f"  To see the state of the cluster: {program} overview\n"
        "  To continue: fix that, and run the same command again\n"
        f"  To give up: {program} cluster patch --cancel",
    )


def _record(run: Run, node: str, phase: Phase, failure: str = "") -> None:
    """The change is a compare and set, so two commands never drain two nodes."""

    def change(root: Element) -> str:
        found = read_progress(root)
        if node not in found or found[node].run != run.id:
            raise refusal("patch-canceled", "the patch run was canceled")
        if busy := [name for name, each in found.items() if each.is_under_way and name != node]:
            raise refusal("patch-busy", f"another command is patching {busy[0]} right now")
        write_progress(root, {node: Progress(run.id, phase, failure)})
        return ""

    edit_cib(run.request, run.ports, change)


def objections_to(run: Run, read: CibSnapshot, node: str) -> list[str]:
    """Return why the other nodes cannot do without this one now."""
    now_ms, root = run.ports.now_ms(), parse_cib(read.document)
    now, state = cluster_of(read, now_ms), view_of_snapshot(read, now_ms).node(node)
    if state is None:
        return [f"{node} is not in the cluster"]
    found = list(objections_before(now, drained(now, root, node, ()), state))
    if state.is_standby:
        found.append(Objection(f"{node} is in standby: end that, or leave it out with --nodes"))
    if run.reboots and not read_votes(run.ports, read_cluster_conf(run.ports)).keeps_quorum([node]):
        found.append(Objection("the other nodes would lose quorum: see `pcs quorum status`"))
    return _standing(run, found)


def _standing(run: Run, objections: Sequence[Objection]) -> list[str]:
    return [
        each.text + FORCE_HINT * each.is_forceable
        for each in objections
        if not (each.is_forceable and run.request.is_forced)
    ]


def examine_nodes(run: Run) -> None:
    """Find out now which nodes are ready for the services: an update may have broken one."""
    if read_services(read_configuration(run.ports.cib.read().document)):
        run.steps.read("service", "verify")


def _check_rest(run: Run, node: str) -> None:
    run.request.progress(f"{node}: checking that the other nodes can take over")
    examine_nodes(run)
    if found := _settled(run, lambda: objections_to(run, run.ports.cib.read(), node)):
        _record(run, node, Phase.WAITING, found)
        raise _stopped(run, node, found)


def _settled(run: Run, find_troubles: Callable[[], Sequence[str]]) -> str:
    """Wait until the cluster is idle and nothing is found; else return what is wrong."""
    if not wait_until_idle(run.request, run.ports, run.wait_ms).is_ok:
        return f"the cluster is still busy after {length_text(run.wait_ms)}"
    deadline_ms = run.ports.monotonic_ms() + min(SETTLE_MS_MAX, run.wait_ms)
    found = find_troubles()
    with run.request.waits.saying(f"Waiting, because {found[0]}." if found else ""):
        while found and run.ports.monotonic_ms() < deadline_ms:
            run.ports.pause(POLL_MS)
            found = find_troubles()
    return "; ".join(found)


def draining_commands(read: CibSnapshot, now_ms: int, node: str) -> list[tuple[str, ...]]:
    """Return the commands that drain a node toward the nodes that are patched already."""
    root = parse_cib(read.document)
    progress, moving = read_progress(root), movable_on(cluster_of(read, now_ms), node)
    others = {name: each.phase for name, each in progress.items() if name != node}
    is_choice = moving and Phase.WAITING in others.values()
    pattern = f"regexp%^({'|'.join(each.replace('.', '[.]') for each in moving)})$"
    return [
        (
            "constraint",
            "location",
            "add",
            _preference_id(name),
            pattern,
            name,
            f"score={PREFERENCE}",
        )
        for name, phase in others.items()
        if is_choice and phase is Phase.DONE and not has_id(root, _preference_id(name))
    ] + [("node", "standby", node)]


def returning_commands(root: Element, node: str) -> list[tuple[str, ...]]:
    """Return the commands that undo `draining_commands`."""
    ids = [each for each in map(_preference_id, read_progress(root)) if has_id(root, each)]
    return [*(("constraint", "delete", each) for each in ids), ("node", "unstandby", node)]


def _preference_id(node: str) -> str:
    return f"paceline-patch-{node}".replace(":", "-")


def _drain(run: Run, node: str) -> None:
    """If a service does not come up elsewhere, the node is given back to it at once."""
    ports = run.ports
    read = ports.cib.read()
    before = cluster_of(read, ports.now_ms())
    served, moving = serving_in(before.status), movable_on(before, node)
    holding = holding_commands(read_configuration(read.document))
    run.steps.configure([*holding, *draining_commands(read, ports.now_ms(), node)], warns=False)

    def troubles() -> list[str]:
        now = cluster_of(ports.cib.read(), ports.now_ms())
        return _standing(run, objections_when_empty(now, node, served))

    is_idle = wait_until_idle(run.request, ports, run.wait_ms).is_ok
    found = "; ".join(troubles()) if is_idle else "its resources did not move in time"
    found = found or _watch_checks(run, before.configuration, moving)
    if found := found or _settled(run, lambda: _new_problems(run)):
        run.steps.configure(returning_commands(read_cib(ports), node))
        _move_back(run, node, moving)
        raise PhaseFailedError(f"{found}. The command was not run, and {node} is out of standby")


def _watch_checks(run: Run, configuration: Configuration, moved: Sequence[str]) -> str:
    """Give the end-to-end checks time to fail, while the node that served is still untouched.

    Return the failure of one that would have moved its service by now, had there been a node.
    """
    ports, passed_ms = run.ports, dict[str, int]()
    checked = [each for each in read_checked(configuration) if each.check.resource in moved]
    checks = [check for each in checked for check in each.checks]
    wait_ms = max((each.interval_ms + 2 * each.timeout_ms for each in checks), default=0)
    began_ms, is_failing = ports.monotonic_ms(), False
    with run.request.waits.saying("Watching the end-to-end checks."):
        while (now_ms := ports.monotonic_ms()) - began_ms < min(
            wait_ms, SETTLE_MS_MAX
        ) or is_failing:
            status, is_failing = status_of(ports.cib.read(), ports.now_ms()), False
            for own in (each for each in checked if each.check.moves_service):
                check = own.check
                verdict = verdict_of(results_of(status, check))
                if verdict is None or not verdict.is_outage:
                    passed_ms[check.resource] = now_ms
                elif now_ms - passed_ms.get(check.resource, began_ms) > FAILING_MS_MAX:
                    url = check_of(own.checks, verdict).shown_url
                    return f"{url} does not answer clients ({verdict.problem})"
                else:
                    is_failing = now_ms - began_ms < SETTLE_MS_MAX
            ports.pause(POLL_MS)
    return ""


def _move_back(run: Run, node: str, moved: Sequence[str]) -> None:
    """Return what does not serve its clients on its new node. Stickiness would keep it there."""
    ports = run.ports
    wait_until_idle(run.request, ports, run.wait_ms)
    known = gather(ports, ports.cib.read())
    impacts = (each for problem in find_problems(known) for each in problem.affected)
    down = {each.service for each in impacts if each.state is ServiceState.DOWN}
    for name in (each for each in moved if each in down):
        if name not in movable_on(known.snapshot, node):
            run.steps.attempt("resource", "move", name, node)


def stops_cluster(run: Run, node: str) -> bool:
    """Say whether the cluster is stopped on a node for its command, which may restart Corosync."""
    if run.reboots:
        return True
    return read_votes(run.ports, read_cluster_conf(run.ports)).keeps_quorum([node])


def check_program(run: Run, nodes: Sequence[str]) -> None:
    """Raise InvalidRequestError if one of these nodes could not start the command."""
    program = run.command[0]
    hosts = Hosts(run.request, run.ports, run.steps)
    found = hosts.inspect(nodes, InspectHost(programs=(program,)))
    if faults := [f"  {x}: {why}" for x in nodes if (why := found[x].find_fault(program))]:
        raise refusal("no-such-program", "\n".join(("the command cannot be started:", *faults)))


def _run_command(run: Run, node: str) -> None:
    """After an interruption, a command that is still running or has ended is not run again."""
    job = Job(run.request, run.ports, node, "patch")
    state = job.state()
    if state is State.NONE:
        check_program(run, (node,))  # It may have changed since the run began.
    if (
        state is State.NONE
        and stops_cluster(run, node)
        and not run.ports.open_peers().is_local(node)
    ):
        run.steps.run("cluster", "stop", node)
    run.request.progress(f"+ {node}: {masked_program(run.command)}")
    if state is not State.ENDED:
        job.start(run.command)
    if failure := job.follow(run.wait_ms):
        raise PhaseFailedError(
            f"the command {failure}. Its output is in {job.log} on {node}, which stays in standby"
        )


def _reboot(run: Run, node: str) -> None:
    """The node may not answer at first: the command may have restarted its API service."""
    job = Job(run.request, run.ports, node, "patch")
    state = _wait_for_job(run, job, f"Waiting for {node} to answer.", State.ENDED)
    if state is State.ENDED:
        run.steps.run("cluster", "stop", node)  # Again, because an update can start it.
        run.request.progress(f"+ {node}: systemctl reboot")
        try:
            Hosts(run.request, run.ports, run.steps).query(node, RunProgram(argv=_REBOOT))
        except InvalidRequestError:
            run.request.progress(f"  {node} did not answer; it is probably going down already")
        state = _wait_for_job(run, job, f"Waiting for {node} to reboot.", State.NONE)
    if state is not State.NONE:
        what = "did not reboot" if state is State.ENDED else "did not come back"
        raise PhaseFailedError(f"{node} {what} within {length_text(run.wait_ms)}")


def _wait_for_job(run: Run, job: Job, why: str, wanted: State) -> State:
    """Return the job's state once it is as wanted, the node has rebooted, or the time is up."""
    deadline_ms = run.ports.monotonic_ms() + run.wait_ms
    with run.request.waits.saying(why):
        while (state := job.state()) not in (wanted, State.NONE):
            if run.ports.monotonic_ms() >= deadline_ms:
                break
            run.ports.pause(POLL_MS)
    return state


def _return(run: Run, node: str) -> None:
    ports = run.ports
    if find_missing(ports, [node]):
        run.steps.run("cluster", "start", node, f"--wait={max(1, run.wait_ms // 1000)}")
    root = read_cib(ports)
    is_last = all(each.phase is not Phase.WAITING for each in read_progress(root).values())
    releasing = releasing_commands(read_configuration(root)) if is_last else []
    run.steps.configure([*returning_commands(root, node), *releasing])

    def troubles() -> list[str]:
        failures = view_of_snapshot(ports.cib.read(), ports.now_ms()).failures
        names = dict.fromkeys(each.resource for each in failures if each.node == node)
        failed = [Objection(f"{each} has failed on {node}", is_forceable=True) for each in names]
        return _standing(run, failed) + _new_problems(run)

    if found := _settled(run, troubles):
        raise PhaseFailedError(f"the cluster is not healthy afterwards: {found}")


def serious_problems(ports: Ports) -> dict[str, str]:
    """Return the titles of the outages and errors, by id."""
    found = find_problems(gather(ports, ports.cib.read()))
    serious = (Severity.OUTAGE, Severity.ERROR)
    return {e.id: e.title for e in found if e.severity in serious and e.acknowledged is None}


def _new_problems(run: Run) -> list[str]:
    found = serious_problems(run.ports)
    return [title for name, title in found.items() if name not in run.known_problems]


_REBOOT = ("systemctl", "reboot")
_WORK: dict[Phase, Callable[[Run, str], None]] = {
    Phase.DRAINING: _drain,
    Phase.RUNNING: _run_command,
    Phase.REBOOTING: _reboot,
    Phase.RETURNING: _return,
}
