"""`resource debug-start|stop|promote|demote|monitor`: run an agent here, past the cluster."""

from paceline.cib.edit.resources import find_resource, outer_clone, primitives_of
from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.contract import (
    Command,
    Handler,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.snapshots import cluster_of
from paceline.model.agents.exit_status import rc_text
from paceline.model.errors import refusal
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.rights import Right
from paceline.model.snapshot import Snapshot
from paceline.model.values.agent_name import AgentName
from paceline.ports.agents import AgentMetadataError, AgentRun
from paceline.scheduler.query.agent_calls import agent_call

TASKS = ("start", "stop", "promote", "demote", "monitor")
STARTING = ("start", "promote", "demote")
TIMEOUT_MS_DEFAULT = 20_000


def _handler(task: str) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        if not request.arguments:
            raise UsageError("You must specify a resource to debug")
        if len(request.arguments) > 1:
            raise UsageError
        snapshot = ports.cib.read()
        root = parse_cib(snapshot.document)
        primitive = _primitive(root, request.arguments[0])
        if task in STARTING and not request.is_forced:
            _refuse_cloned(primitive)
        run = _run_of(cluster_of(snapshot, ports.now_ms()), primitive, task)
        return _answer(request, ports, run, primitive.get("id", ""))

    return handler


def _primitive(root: Element, wanted: str) -> Element:
    """Return the resource that is meant. Raises InvalidRequestError unless it is one primitive."""
    found = find_resource(root, wanted)
    if found is None:
        raise refusal("id-unknown", f"unable to find a resource/clone/group: {wanted}")
    if found.tag in ("group", "bundle"):
        inner = ", ".join(one.get("id", "") for one in primitives_of(found))
        raise refusal(
            "kind-wrong",
            f"unable to debug a {found.tag}, try one of its resource(s) ({inner})",
        )
    if found.tag != "primitive":
        inner = primitives_of(found)[0].get("id", "")
        raise refusal("kind-wrong", f"unable to debug a clone, try the clone's resource: {inner}")
    return found


def _refuse_cloned(primitive: Element) -> None:
    """Raise InvalidRequestError for a clone's resource: the cluster may run it here."""
    clone = outer_clone(primitive)
    if clone is not None:
        raise refusal(
            "is-cloned",
            f"{primitive.get('id')} is in the clone {clone.get('id')}, which the "
            "cluster may run on this node",
            is_forceable=True,
        )


def _run_of(cluster: Snapshot, primitive: Element, task: str) -> AgentRun:
    node = NodeName(cluster.status.local_node)
    call = agent_call(cluster, ResourceId(primitive.get("id", "")), node, task)
    if call is None:
        raise refusal("id-unknown", f"there is no agent for {primitive.get('id')}")
    return AgentRun(
        standard=call.agent.agent_class, provider=call.agent.provider,
        agent_type=call.agent.agent_type, task=task, resource=call.resource,
        parameters=call.parameters, meta=call.meta,
        timeout_ms=call.timeout_ms or TIMEOUT_MS_DEFAULT,
    )  # fmt: skip


def _answer(request: Request, ports: Ports, run: AgentRun, resource_id: str) -> Outcome:
    agent = AgentName(standard=run.standard, provider=run.provider, type=run.agent_type)
    head = f"Operation {run.task} for {resource_id} ({agent})"
    try:
        with request.waits.saying(
            f"{resource_id}: waiting for the {run.task} operation to finish."
        ):
            answer = ports.open_agent_runner().run(run)
    except AgentMetadataError as problem:
        raise refusal("not-run", f"{head} could not be executed: {problem}") from problem
    words = "time out" if answer.has_timed_out else rc_text(answer.rc)
    reason = f": {answer.reason}" if answer.reason else ""
    lines = [f"{head} returned: '{words}' ({answer.rc}){reason}"]
    printed = (("stdout", answer.out), ("stderr", answer.err))
    for source, text in printed if request.has("full") or answer.rc else printed[1:]:
        lines += [f" >  {source}: {line}" for line in text.splitlines()]
    return Outcome(text="\n".join(lines), status=0 if answer.rc == 0 else 1)


COMMANDS = tuple(
    Command(
        words=f"resource debug-{task}",
        handler=_handler(task),
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<resource id>",
        options=("full", "force"),
        help=f"Run the {task} operation of a resource on this node, bypassing the cluster, and "
        "show the agent's output.",
    )
    for task in TASKS
)
