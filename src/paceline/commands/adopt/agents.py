"""Check that the agents of this node work under Paceline, and report their settings."""

from collections.abc import Iterator

from paceline.cib.features.adoption_freeze import released
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib, serialize
from paceline.commands.adopt.looking import find_status, status_in
from paceline.commands.request.contract import Ports, Request
from paceline.display.problems import remedy_text
from paceline.model.agents.exit_status import rc_text
from paceline.model.configuration import Configuration
from paceline.model.host.unit_settings import UnitSettings, show_words
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import primitives_in
from paceline.model.status import HistoryEntry, NodeStatus, OperationOutcome
from paceline.ports.host_calls import RunProgram
from paceline.ports.managers import Managers, RingNode, Side
from paceline.problems.unit_timeouts import unit_timeout_problems
from paceline.services.unit_timeouts import find_long_timeouts

_ANSWERS = (0, 7, 8, 190, 191)
_NOT_HERE = (2, 5)
"""A probe that says "invalid parameter" or "not installed" counts as "stopped here"."""


def check_agents(request: Request, ports: Ports, managers: Managers, here: RingNode) -> None:
    """Probe what runs here under Pacemaker. Raises InvalidRequestError if a probe fails."""
    _report_settings(request, managers, here)
    root = released(parse_cib(managers.get(Side.PACEMAKER).read().document))
    _report_timeouts(request, ports, read_configuration(serialize(root)), here)
    node = find_status(status_in(root), here)
    with request.waits.saying(f"Probing the resources on {here.name} with Paceline's tools."):
        tried = managers.try_probes(serialize(root), node.name if node else here.name)
    for each in tried:
        what = f"the probe of {each.resource} on {here.name}"
        if each.failure:
            why = "; ".join(filter(None, (each.failure, each.tool_error)))
            text = f"with Paceline's tools, {what} does not find it running: {why}"
            request.findings.error("probe-failed", text, is_forceable=True)
        elif each.tool_error:
            text = f"with Paceline's tools, {what} succeeds, but {each.tool_error}"
            request.findings.warn("tool-call-failed", text)
    request.findings.stop_if_errors()
    if found := [each.resource for each in tried if not each.failure]:
        names = ", ".join(found)
        request.progress(f"{here.name}: probes with Paceline's tools find {names} running")


def _report_settings(request: Request, managers: Managers, here: RingNode) -> None:
    settings = managers.read_settings()
    for path, names in settings.kept.items():
        request.progress(f"{here.name}: Paceline takes over {', '.join(names)} from {path}")
    for path, name in settings.ignored:
        text = f"{name} in {path} on {here.name} has no effect under Paceline"
        request.findings.warn("setting-ignored", text)
    for path in settings.drop_ins:
        text = (
            f"the drop-in {path} on {here.name} does not apply to Paceline's units: if you still "
            "need it, copy it to paceline.service.d (a pcsd drop-in to paceline-api.service.d)"
        )
        request.findings.warn("drop-in-ignored", text)


def _report_timeouts(
    request: Request, ports: Ports, configuration: Configuration, here: RingNode
) -> None:
    """The configuration is taken over as it is, so a timeout that is too short is only named."""
    for each in primitives_in(configuration.resources):
        if each.agent.agent_class == "systemd":
            show = RunProgram(argv=show_words(each.agent.agent_type))
            settings = UnitSettings(ports.open_node().system.change(show).out)
            found = list(find_long_timeouts(each.id, settings))
            for problem in unit_timeout_problems(configuration, each.id, found):
                text = f"on {here.name}, {problem.title}\n  {remedy_text(problem.remedies[0])}"
                request.findings.warn(problem.code, text)


def failed_probes(node: NodeStatus) -> Iterator[str]:
    """Yield a sentence for each resource whose probe on this node failed."""
    failed = {base_name(row.resource): row for row in node.history if _is_failed_probe(row)}
    for resource, row in failed.items():
        is_done = row.outcome is OperationOutcome.DONE
        how = rc_text(row.rc) if is_done else row.outcome.value.replace("-", " ")
        why = f" ({row.exit_reason})" if row.exit_reason else ""
        yield f"the probe of {resource} on {node.name} failed: {how}{why}"


def _is_failed_probe(row: HistoryEntry) -> bool:
    if row.task != "monitor" or row.interval_ms:
        return False
    if row.outcome is OperationOutcome.DONE:
        return row.rc not in (*_ANSWERS, *_NOT_HERE)
    return row.outcome not in (OperationOutcome.PENDING, OperationOutcome.NOT_INSTALLED)
