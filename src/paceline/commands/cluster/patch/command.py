"""`cluster patch`: check, confirm, and patch one node after another."""

from collections.abc import Mapping, Sequence
from itertools import dropwhile, takewhile

from paceline.cib.features.stickiness import STICKINESS
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib
from paceline.commands.cluster.patch.cycle import (
    FORCE_HINT,
    Run,
    check_program,
    draining_commands,
    examine_nodes,
    objections_to,
    patch_node,
    returning_commands,
    serious_problems,
    stops_cluster,
)
from paceline.commands.cluster.patch.holding import (
    RELEASE,
    holding_commands,
    loose_resources,
    releasing_commands,
)
from paceline.commands.cluster.patch.jobs import Job
from paceline.commands.cluster.patch.order import choose_next
from paceline.commands.cluster.patch.progress import (
    Phase,
    Progress,
    read_progress,
    run_id,
    write_progress,
)
from paceline.commands.request.confirming import says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.lifetime import read_lifetime_ms
from paceline.commands.request.snapshots import cluster_of, status_of, view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE, Steps
from paceline.commands.request.unfenced import check_not_given_up
from paceline.commands.request.waiting import wait_until_idle
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.secrecy.masked_command import masked_command, masked_program
from paceline.model.status import NodeKind
from paceline.model.values.node_name import find_name

WAIT_MS = 3600 * 1000
"""The default for each wait: updates are slow, and so are servers that count their memory."""
WAIT_MS_MAX = 24 * WAIT_MS
NAMES_MAX = 5
_RUN_OPTIONS = ("reboot", "nodes", "patience", "force", "yes")


def patch(request: Request, ports: Ports) -> Outcome:
    """Begin or resume a run; without a command, show or cancel the present one."""
    progress = read_progress(read_cib(ports))
    if not request.arguments:
        if any(map(request.has, _RUN_OPTIONS)):
            raise UsageError("specify the command after --, for example: -- apt-get -y upgrade")
        if request.has("cancel"):
            return _cancel(request, ports, progress)
        return Outcome(text=_progress_text(progress))
    if request.has("cancel"):
        raise UsageError("--cancel takes no command")
    run = _run_of(request, ports, is_resumed=bool(progress))
    names = _node_names(request, ports)
    if progress:
        _check_same_run(run, progress, names)
        request.progress(f"Resuming the patch run:\n{_progress_text(progress)}")
    else:
        _check_all(run, names)
        _mention_loose_resources(run)
    if request.has("dry-run"):
        _show_plan(run, progress or dict.fromkeys(names, Progress(run.id)))
        return Outcome(text=DRY_RUN_NOTICE)
    if not progress:
        _begin(run, names)
    return _patch_all(run)


def _run_of(request: Request, ports: Ports, *, is_resumed: bool) -> Run:
    """One argument with spaces is a shell command, as for ssh."""
    words, patience = request.arguments, request.value("patience")
    command = ("sh", "-c", *words) if len(words) == 1 and " " in words[0] else words
    # The problems of an unfinished run are its own, and must be gone before it goes on.
    is_lenient = request.is_forced or not is_resumed
    return Run(
        request=request,
        ports=ports,
        steps=Steps(request, ports),
        id=run_id(command, reboots=request.has("reboot")),
        command=command,
        reboots=request.has("reboot"),
        wait_ms=WAIT_MS if patience is None else min(read_lifetime_ms(patience), WAIT_MS_MAX),
        known_problems=frozenset(serious_problems(ports) if is_lenient else ()),
    )


def _node_names(request: Request, ports: Ports) -> list[str]:
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    members: list[str] = [each.name for each in view.nodes if each.kind == "member"]
    if len(members) < 2:
        raise refusal("one-node", "a cluster of one node has no other node to take over")
    given = request.value("nodes")
    names = []
    for word in members if given is None else given.split(","):
        if (name := find_name(word, members)) is None:
            raise refusal("no-such-node", f"'{word}' is not one of {', '.join(members)}")
        names.append(name)
    return list(dict.fromkeys(names))


def _check_same_run(run: Run, progress: Mapping[str, Progress], names: Sequence[str]) -> None:
    has_other_nodes = run.request.has("nodes") and set(names) != set(progress)
    if has_other_nodes or any(each.run != run.id for each in progress.values()):
        raise refusal(
            "patch-under-way",
            "a patch run with another command or other options is not finished:\n"
            + _progress_text(progress),
            advice="  To continue it: repeat its command, with the same --reboot and --nodes\n"
            f"  To give it up: {run.request.program} cluster patch --cancel",
        )


def _check_all(run: Run, names: Sequence[str]) -> None:
    """Refuse at the start what would stop the run in the middle."""
    request, ports = run.request, run.ports
    check_not_given_up(wait_until_idle(request, ports, run.wait_ms), "nothing was changed")
    examine_nodes(run)
    read = ports.cib.read()
    texts = dict.fromkeys(text for name in names for text in objections_to(run, read, name))
    for text in texts:
        if not (text.endswith(FORCE_HINT) and text.removesuffix(FORCE_HINT) in texts):
            request.findings.error("not-patched", text)
    if run.known_problems and not request.findings.has_errors():
        for title in serious_problems(ports).values():
            request.findings.error("not-patched", title, is_forceable=True)
    request.findings.stop_if_errors()
    check_program(run, names)


def _mention_loose_resources(run: Run) -> None:
    if loose := loose_resources(read_configuration(read_cib(run.ports))):
        more = f" and {len(loose) - NAMES_MAX} more" if len(loose) > NAMES_MAX else ""
        run.request.progress(
            f"Without stickiness, {', '.join(loose[:NAMES_MAX])}{more} may move once more when the "
            f"run ends.\nTo prevent that: pcs resource defaults update {STICKINESS}=1"
        )


def _show_plan(run: Run, progress: Mapping[str, Progress]) -> None:
    """The order is the best one for now; a real run chooses again after each node."""
    ports, show = run.ports, run.request.progress
    read, left = ports.cib.read(), dict(progress)
    configuration = read_configuration(read.document)
    for words in holding_commands(configuration):
        show(f"+ {masked_command(words)}")
    while node := _find_next(ports, left):
        left[node] = Progress(run.id, Phase.DONE)
        for words in draining_commands(read, ports.now_ms(), node):
            show(f"+ {masked_command(words)}")
        for line in _outage_lines(run.steps.read("node", "standby", node, "--dry-run").out):
            show(f"  {line}")
        if stops := stops_cluster(run, node):
            show(f"+ pcs cluster stop {node}")
        show(f"+ {node}: {masked_program(run.command)}")
        if run.reboots:
            show(f"+ {node}: systemctl reboot")
        if stops:
            show(f"+ pcs cluster start {node} --wait")
        show(f"+ pcs node unstandby {node}")
    if holding_commands(configuration) or releasing_commands(configuration):
        show(f"+ {masked_command(RELEASE)}")


def _outage_lines(forecast: str) -> list[str]:
    """Return the heading of the expected outages, and the indented lines below it."""
    lines = list(dropwhile(lambda x: not x.startswith("Expected outage"), forecast.splitlines()))
    return [*lines[:1], *takewhile(lambda x: x.startswith(" "), lines[1:])]


def _begin(run: Run, names: Sequence[str]) -> None:
    request = run.request
    reboot = " and reboot it" * run.reboots
    request.progress(
        f"This will drain each of {', '.join(names)} in turn, run "
        f"'{masked_program(run.command)}' there as root{reboot}."
    )
    if not request.has("yes") and not says_yes(request, "Continue? [y/N] "):
        raise refusal("not-confirmed", "canceled")

    def change(root: Element) -> str:
        if read_progress(root):
            raise refusal("patch-under-way", "someone else has just begun a patch run")
        write_progress(root, dict.fromkeys(names, Progress(run.id)))
        return ""

    edit_cib(request, run.ports, change)


def _patch_all(run: Run) -> Outcome:
    ports = run.ports
    while node := _find_next(ports, progress := read_progress(read_cib(ports))):
        if ports.open_peers().is_local(node):
            if heir := _find_heir(run, node, progress):
                return _hand_over(run, node, heir)
            run.request.progress(
                f"If the update restarts paceline-api on {node}, run this command again to resume."
            )
        patch_node(run, node)
    if not progress:
        raise refusal("patch-canceled", "the patch run was canceled")
    _forget(run.request, ports)
    return Outcome(text=f"Patched {', '.join(progress)}.")


def _find_next(ports: Ports, progress: Mapping[str, Progress]) -> str | None:
    if begun := [name for name, each in progress.items() if each.is_under_way]:
        return begun[0]
    waiting = [name for name, each in progress.items() if each.phase is Phase.WAITING]
    if not waiting:
        return None
    read = ports.cib.read()
    patched = [name for name in progress if name not in waiting]
    return choose_next(cluster_of(read, ports.now_ms()), parse_cib(read.document), waiting, patched)


def _find_heir(run: Run, local: str, progress: Mapping[str, Progress]) -> str | None:
    """Return the node that patches this one, whose reboot or update would end this command.

    If the cluster keeps running here, a node that waits for its own update is no safer.
    """
    nodes = status_of(run.ports.cib.read(), run.ports.now_ms()).nodes
    members = [each for each in nodes if each.kind is NodeKind.MEMBER]
    others = [each.name for each in members if each.has_joined and each.name != local]
    safe = [e for e in others if e not in progress or progress[e].phase is not Phase.WAITING]
    if run.reboots and not others:
        raise refusal("patch-stopped", f"no other node is online to reboot {local}")
    return next(iter(safe or (others if stops_cluster(run, local) else ())), None)


def _hand_over(run: Run, local: str, heir: str) -> Outcome:
    """Let another node go on, and show its output for as long as this command lives."""
    request, ports = run.request, run.ports
    job = Job(request, ports, heir, "patch-run")
    risk = "reboot will" if run.reboots else "update may"
    request.progress(
        f"{local} is next, and its {risk} end this command. The run continues on {heir}.\n"
        f"To see how it ends: '{request.program} cluster patch' on any node, or {job.log} on {heir}"
    )
    options = [f"--patience={run.wait_ms}ms"]
    options += ["--reboot"] * run.reboots + ["--force"] * request.is_forced
    job.start(("paceline", "cluster", "patch", *options, "--", *run.command))
    if failure := job.follow(WAIT_MS_MAX):
        raise refusal("patch-stopped", f"the patch run on {heir} {failure}")
    return Outcome()


def _cancel(request: Request, ports: Ports, progress: Mapping[str, Progress]) -> Outcome:
    """A node that may be half patched stays in standby: only the user knows if it can serve."""
    if not progress:
        return Outcome(text=_progress_text(progress))
    steps = Steps(request, ports)
    begun = [name for name, each in progress.items() if each.is_under_way]
    root = read_cib(ports)
    if undo := [*returning_commands(root, "")[:-1], *releasing_commands(read_configuration(root))]:
        steps.configure(undo)
    if steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    _forget(request, ports)
    left = "".join(
        f"\nWhen {name} is fit to serve: pcs cluster start {name}; pcs node unstandby {name}"
        for name in begun
    )
    return Outcome(text=f"The patch run was canceled. A running command is not stopped.{left}")


def _forget(request: Request, ports: Ports) -> None:
    def change(root: Element) -> str:
        write_progress(root, dict.fromkeys(read_progress(root)))
        return ""

    edit_cib(request, ports, change)


def _progress_text(progress: Mapping[str, Progress]) -> str:
    lines = [
        f"  {name}: "
        + (f"stopped while {each.phase}: {each.failure}" if each.failure else each.phase)
        for name, each in progress.items()
    ]
    return "\n".join(lines) or "No patch run is unfinished."


COMMANDS = (
    Command(
        words="cluster patch",
        handler=patch,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="[-- <command> [<argument>...]]",
        options=(
            "reboot", "nodes=<node>[,<node>...]", "patience=<duration>", "yes", "force", "dry-run",
            "cancel",
        ),
        help="Run a command on one drained node after another, and reboot them if asked.",
        details="For each node: check that the others can take over, put it in standby, stop the "
        "cluster there, run the command as root, reboot (--reboot), and wait until all is healthy. "
        "The order moves each service as few times as possible. The run stops at the first "
        "failure; the same command resumes it, on any node. Each wait takes at most an hour (or "
        "--patience). The command gets no input. A single argument with spaces is run by sh. "
        "Without a command, show the progress of an unfinished run; --cancel gives it up.",
    ),
)  # fmt: skip
