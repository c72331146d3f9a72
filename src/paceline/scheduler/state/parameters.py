"""What an operation is called with: the agent's parameters, and what the digests are made of."""

from paceline.cib.rule_evaluation import RuleContext, pick_values
from paceline.model.idle_monitors import ACTION_META, IDLE_INTERVAL, idle_interval_ms
from paceline.model.stateless import ADDRESS_AGENT
from paceline.scheduler.state.failures import find_operation, operation_meta
from paceline.scheduler.state.operation_meta import timeout_ms_of
from paceline.scheduler.work import Node, Resource, Work

IGNORED_PARAMETERS = frozenset({"crm_feature_set"})


def resource_parameters(work: Work, rsc: Resource, node: Node | None) -> dict[str, str]:
    """Return the agent's parameters, rules evaluated for the node."""
    context = RuleContext(
        moment=work.moment,
        node=node.attributes.get if node is not None else None,
        agent=rsc.agent,
    )
    values = pick_values(rsc.parameter_sets, context)
    if rsc.is_remote_connection and values.get("addr") == "#uname":
        container = rsc.container
        host = None if container is None else container.assigned
        if container is not None and host is None and container.running_on:
            host = container.running_on[0]
        values["addr"] = str(host.name) if host is not None else rsc.id
    return values


def operation_parameters(
    work: Work, rsc: Resource, node: Node | None, task: str, interval_ms: int
) -> dict[str, str]:
    """Return what an operation's digest is made of: parameters, for recurring its timeout."""
    operation = find_operation(rsc, task, interval_ms)
    values: dict[str, str] = {}
    if operation is not None and operation.parameters:
        context = RuleContext(
            moment=work.moment,
            node=node.attributes.get if node is not None else None,
            agent=rsc.agent,
            operation=task,
            interval_ms=interval_ms,
        )
        pick_values(operation.parameters, context, into=values)
    for name, value in resource_parameters(work, rsc, node).items():
        values.setdefault(name, value)
    for name in IGNORED_PARAMETERS:
        values.pop(name, None)
    if interval_ms:
        meta = operation_meta(work, rsc, operation, task, interval_ms)
        values["CRM_meta_timeout"] = str(timeout_ms_of(meta))
        values.update((f"CRM_meta_{name}", x) for name, x in idle_meta(rsc, interval_ms).items())
    return values


def idle_meta(rsc: Resource, interval_ms: int) -> dict[str, str]:
    """Return the idle interval of an address's monitor. A change of it restarts the monitor."""
    if not interval_ms or IDLE_INTERVAL not in rsc.meta or rsc.agent != ADDRESS_AGENT:
        return {}
    idle_ms = idle_interval_ms(rsc.meta[IDLE_INTERVAL])
    return {ACTION_META: str(idle_ms)} if idle_ms > interval_ms else {}
