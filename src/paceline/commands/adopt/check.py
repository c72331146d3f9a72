"""`adopt check`: what is in the way, and what the two schedulers decide differently."""

from collections.abc import Iterator

from paceline.cib.edit.remote_nodes import guest_nodes, remote_nodes
from paceline.cib.features.adoption_freeze import released
from paceline.cib.parse.attributes import duration_ms_or
from paceline.cib.parse.document import has_watchdog_option
from paceline.cib.parse.options import option_sets_of, possible_values
from paceline.cib.tree import Element, parse_cib, remove, serialize
from paceline.commands.adopt.agents import check_agents
from paceline.commands.adopt.looking import (
    COMMAND_TO,
    changing,
    get_local,
    get_running,
    in_words,
    open_managers,
    state_of,
    status_in,
)
from paceline.commands.request.contract import Outcome, Ports, Request
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.ports.managers import Managers, Side


def check(request: Request, ports: Ports) -> Outcome:
    """`adopt check`: say all that the first node's change would say, and change nothing."""
    managers = open_managers(request, ports)
    here = get_local(managers.read_ring())
    source = get_running(managers)
    check_installed(managers, source.other)
    check_cluster(request, managers, source, parse_cib(managers.get(source).read().document))
    if source is Side.PACEMAKER:
        check_agents(request, ports, managers, here)
    return Outcome(text=f"All checks passed. Next, run on each node: {COMMAND_TO[source.other]}")


def check_installed(managers: Managers, side: Side) -> None:
    """Raise InvalidRequestError where this manager cannot be started here."""
    if not managers.get(side).is_installed():
        raise refusal(
            "not-installed",
            f"this node has no {side.lower()}.service from {side}, or the unit is masked: install "
            f"the package '{side.lower()}', or unmask the unit",
        )


def check_cluster(request: Request, managers: Managers, source: Side, root: Element) -> None:
    """Tell how the schedulers compare; raise InvalidRequestError where no move may begin."""
    findings = request.findings
    for node in managers.read_ring():
        if node.sides != (source,):
            findings.error(
                "node-absent",
                f"{node.name} {state_of(node)}, so it cannot be put on hold: every node must run "
                f"{source} when a migration begins; start it there, or remove the node",
            )
    for obstacle in _obstacles(root):
        findings.error("cannot-move", obstacle)
    findings.stop_if_errors()
    with request.waits.saying("Comparing the decisions of both schedulers."):
        is_different = _tell_differences(request, managers, root)
    if is_different:
        findings.error("decided-otherwise", "the schedulers do not agree", is_forceable=True)
    findings.stop_if_errors()


def _obstacles(root: Element) -> Iterator[str]:
    """Yield what would not live through a change of the manager."""
    for node in (*remote_nodes(root), *guest_nodes(root)):
        yield (
            f"the connection to remote node '{node.name}' cannot be migrated: remove the node first"
        )
    for bundle in root.iterfind("configuration/resources/bundle"):
        yield f"bundle '{bundle.get('id')}' cannot be migrated: remove it first"
    timeouts = possible_values(option_sets_of(root), "fencing-watchdog-timeout")
    if has_watchdog_option(root) or any(each and duration_ms_or(each, 1) for each in timeouts):
        yield (
            "a watchdog would reset a node whose cluster manager stops while resources are "
            "running: turn off sbd ('pcs stonith sbd disable') and stonith-watchdog-timeout until "
            "the migration is finished"
        )
    for each in root.iterfind("configuration/resources//*[@class]"):
        name = each.get("id")
        if each.get("class") in ("nagios", "upstart"):
            yield (
                f"Paceline does not support {each.get('class')} agents: change '{name}' to another "
                "agent"
            )
        if each.get("type") == "controld":
            yield (
                f"DLM ('{name}') requests fencing on its own and cannot be put on hold: remove it "
                "first"
            )
    for pair in root.iterfind(f"configuration/resources//nvpair[@value='{SECRET_WORD}']"):
        yield (
            f"'{pair.get('id')}' is a secret, and the two cluster managers do not share secrets: "
            "run 'cibsecret unstash' now, and 'cibsecret stash' after the migration"
        )


def _tell_differences(request: Request, managers: Managers, root: Element) -> bool:
    """Ask both about now and the loss of each node, out of maintenance; say whether they differ."""
    root = released(root)
    for pair in root.findall("configuration/crm_config/*/nvpair[@name='maintenance-mode']"):
        remove(pair)
    cib, is_different = serialize(root), False
    for lost in ("", *(node.name for node in status_in(root).nodes if node.is_online)):
        steps = {}
        for side in Side:
            try:
                steps[side] = changing(managers.get(side).decide(cib, lost=lost), root)
            except InvalidRequestError as problem:
                text = f"{side} rejects this configuration: {problem}"
                raise refusal("not-taken", text) from problem
        own = {side: steps[side] - steps[side.other] for side in Side}
        lines = [f"\n  only {side} would {in_words(own[side])}" for side in Side if own[side]]
        when = f"If {lost} is lost" if lost else "In the current state"
        request.progress(f"{when}:{''.join(lines) or ' both decide the same'}")
        is_different = is_different or bool(lines)
    return is_different
