"""Problems of the cluster as a whole: quorum, its properties, and its own machinery."""

from collections.abc import Iterator
from difflib import get_close_matches
from shlex import join

from msgspec.structs import replace

from paceline.cib.edit.property_values import is_valid
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS, Kind
from paceline.cib.options.known_option import Effect
from paceline.cib.parse.option_names import HOLD
from paceline.display.dates import due_text
from paceline.display.diagnosis.fencing import confirm_remedy
from paceline.display.problems import names_are, names_text
from paceline.display.status.activations import record_groups, record_text
from paceline.display.status.view import places, primitives
from paceline.model.health.problem import Problem, Remedy, Severity, node, problem_id, resource
from paceline.model.identifiers import base_name
from paceline.model.secrecy.remote_key_attribute import NO_REMOTE_KEY
from paceline.model.status import EngineOutage
from paceline.model.values.booleans import is_true
from paceline.problems.confirmed_off import was_confirmed_off
from paceline.problems.known import Known
from paceline.problems.service_terms import owning_services
from paceline.problems.services import services


def quorum_problems(known: Known) -> Iterator[Problem]:
    """Yield what keeps this partition from acting."""
    view = known.view
    if view.is_engine_hung:
        yield Problem(
            code="corosync-hung",
            severity=Severity.ERROR,
            title=f"Corosync on {view.local_node} does not answer",
            cause=f"Corosync on {view.local_node} does not answer, so this status is out of date."
            " The other nodes have probably dropped this one, whose resources keep running.",
            remedies=(
                Remedy(
                    text=f"Look at the status on another node. Then end Corosync on "
                    f"{view.local_node} with 'systemctl kill --signal=KILL corosync'"
                ),
            ),
        )
    elif view.is_engine_blocked:
        yield Problem(
            code="corosync-blocked",
            severity=Severity.ERROR,
            title="Corosync is not accepting messages",
            cause="Corosync is not accepting messages: resources keep running, but nothing can be"
            " changed or recovered.",
            remedies=(
                Remedy(
                    text="If this persists, restart Corosync on one node to form a new membership"
                ),
            ),
        )
    outage = known.snapshot.status.engine_outage
    if outage and not (outage.is_over and view.is_quorate):
        yield _corosync_down(known, outage)
    if not view.is_quorate:
        yield _no_quorum(known)
    if (names := ", ".join(view.awaited)) and view.is_quorate:
        meanwhile = "Resources run by this node's copy, and changes are refused meanwhile."
        if any(each.has_offline_edit for each in known.snapshot.status.reports):
            meanwhile = "So this node cannot store its offline edit, and starts nothing meanwhile."
        yield Problem(
            code="configuration-unconfirmed",
            severity=Severity.WARNING,
            title=f"the configuration is read-only until {names_are(view.awaited)} back",
            cause=f"The cluster started without {names}, which may have a newer configuration."
            f" {meanwhile}",
            remedies=_end_the_wait(view.awaited),
            # The confirmation ends this wait too.
            caused_by=tuple(problem_id("node-lost", each) for each in view.awaited),
        )
    elif names:
        yield Problem(
            code="waiting-for-node",
            severity=Severity.ERROR,
            title=f"this node is waiting for {names_text(view.awaited)}",
            cause=f"This node is waiting for the Paceline daemon on {names}, which may have"
            " acknowledged changes that this node has not seen.",
            remedies=_end_the_wait(view.awaited),
            caused_by=("no-quorum",),
        )
    if without := known.corosync.without_device:
        yield Problem(
            code="qdevice-not-voting",
            severity=Severity.WARNING,
            title=f"the quorum device does not vote for {names_text(without)}",
            cause=f"The quorum device does not vote for {', '.join(without)}, so the cluster may"
            " lose quorum when a node fails or stops.",
            remedies=(
                Remedy(text="Check it on that node", command="pcs quorum device status"),
                Remedy(text="Check it on the quorum device host", command="pcs qdevice status net"),
            ),
            caused_by=(
                *(problem_id("qdevice-stopped", name) for name in without),
                "quorum-device-down",
                "no-quorum",
            ),
        )


def _corosync_down(known: Known, outage: EngineOutage) -> Problem:
    here = known.view.local_node
    why = Remedy(text="See why it ended", command="journalctl -u corosync -n 50")
    if outage.is_over:
        return Problem(
            code="corosync-down",
            severity=Severity.ERROR,
            title=f"Corosync was down on {here}, and has just started again",
            cause=f"It needs a few seconds to form a membership. Until then, {here} has no quorum.",
            remedies=(why,),
            since_ms=outage.since_ms,
        )
    cause = f"Without Corosync, {here} has no quorum and knows nothing of the other nodes."
    start = "Start it"
    if outage.restart_ms:
        cause += (
            f" It has crashed, and is started again {due_text(outage.restart_ms, known.now_ms)}."
        )
        start = "To start it at once"
    elif outage.why_left_down:
        cause += f" It has crashed, and is not started again, because {outage.why_left_down}."
        start = "When that is safe, start it"
    else:
        cause += " Paceline starts it again only if systemd reports that it has crashed."
    return Problem(
        code="corosync-down",
        severity=Severity.ERROR,
        title=f"Corosync is not running on {here}",
        cause=cause,
        remedies=(Remedy(text=f"{start}, on {here}", command="pcs cluster start"), why),
        since_ms=outage.since_ms,
    )


def _end_the_wait(awaited: tuple[str, ...]) -> tuple[Remedy, ...]:
    return (
        Remedy(text="Start it", command=join(("pcs", "cluster", "start", *awaited))),
        replace(
            confirm_remedy(*awaited),
            warning="Changes that only that node has seen would be lost",
        ),
    )


def _no_quorum(known: Known) -> Problem:
    if outage := known.snapshot.status.engine_outage:
        start = Remedy(text="Start it", command="pcs cluster start")
        return Problem(
            code="no-quorum",
            severity=Severity.ERROR,
            title="no quorum",
            cause="There is no quorum without Corosync.",
            remedies=(Remedy(text="Wait a few seconds") if outage.is_over else start,),
            caused_by=("corosync-down",),
        )
    corosync = known.corosync
    members = [each for each in known.view.nodes if each.kind == "member"]
    missing = [each.name for each in members if not each.is_online]
    present = corosync.present_votes or len(members) - len(missing)
    if corosync.waits_for_all and corosync.present_votes >= corosync.needed_votes:
        cause = "There is no quorum until all nodes have been seen once since this one started."
    elif known.view.awaited and known.view.without_quorum:
        cause = "There is no quorum until the Paceline daemons of both nodes have met."
    elif known.view.awaited:
        cause = (
            f"This node has the votes, but {names_text(known.view.awaited)} may have gone on"
            " without it, and may have a newer configuration or newer data."
        )
    elif corosync.present_votes < corosync.needed_votes:
        cause = (
            f"There is no quorum: this partition has {present} of the {corosync.needed_votes} votes"
            " required."
        )
    else:
        cause = "There is no quorum: too few nodes are running Paceline in this partition."
    if missing and known.view.without_quorum:
        cause += (
            " Only stateless services start, and changes are refused. They use this node's"
            f" configuration and files, which may be older than those of {names_text(missing)}."
        )
    # The confirmation has ended with this node's restart, and they are probably still off.
    was_confirmed = all(was_confirmed_off(known, each) for each in missing)
    remedies = [
        Remedy(
            text="Power on the missing nodes or repair their network, then start them",
            command=join(("pcs", "cluster", "start", *missing)),
        )
    ]
    if corosync.without_device:
        text = "Or get the vote of the quorum device back. To see its state"
        remedies.append(Remedy(text=text, command="pcs quorum device status"))
    if present:
        remedies.append(confirm_remedy(*missing, is_first=was_confirmed, has_quorum=False))
    return Problem(
        code="no-quorum",
        severity=Severity.ERROR,
        title=f"no quorum, because {names_are(missing)} missing" if missing else "no quorum",
        cause=cause,
        remedies=tuple(remedies)
        if missing
        else (Remedy(text="Check the votes", command="pcs quorum status"),),
    )


def property_problems(known: Known) -> Iterator[Problem]:
    """Yield the cluster properties that suspend the cluster, or that are invalid."""
    view = known.view
    if view.option(HOLD):
        yield Problem(
            code="adoption",
            severity=Severity.WARNING,
            title="a migration from or to Pacemaker is in progress",
            cause="A migration from or to Pacemaker is in progress: recovery and fencing are"
            " suspended, and resources that run under Pacemaker are not shown.",
            remedies=(Remedy(text="See what is left to do", command="paceline adopt status"),),
        )
    if is_true(view.option("maintenance-mode")):
        yield Problem(
            code="maintenance-mode",
            severity=Severity.WARNING,
            title="the cluster is in maintenance mode",
            cause="No resource is started, stopped or recovered.",
            remedies=(_set("End the maintenance", "maintenance-mode", "false"),),
            caused_by=("adoption",),
        )
    if is_true(view.option("stop-all-resources")):
        yield Problem(
            code="stop-all-resources",
            severity=Severity.WARNING,
            title="all resources are kept stopped (stop-all-resources=true)",
            remedies=(_set("Let them start", "stop-all-resources", "false"),),
        )
    for each in known.snapshot.configuration.resource_defaults:
        if each.rule is None and dict(each.pairs).get("target-role", "").lower() == "stopped":
            command = ("pcs", "resource", "defaults", "set", "update", each.id, "meta")
            held = [top.id for top in services(view) if not any(map(places, primitives((top,))))]
            if held:
                yield Problem(
                    code="stopped-by-default",
                    severity=Severity.WARNING,
                    title=f"{names_are(held)} kept stopped by the default target-role=Stopped",
                    remedies=(
                        Remedy(text="Let them start", command=join((*command, "target-role="))),
                    ),
                )
    values = dict(view.options)
    for option in CLUSTER_OPTIONS:
        value = values.get(option.name, "")
        if value and option.effect is Effect.APPLIED and not is_valid(option, value.strip()):
            words = ("true", "false") if option.kind is Kind.BOOLEAN else option.choices
            meant = next(iter(get_close_matches(value.lower(), words, 1)), option.default)
            yield Problem(
                code="invalid-property",
                key=option.name,
                severity=Severity.WARNING,
                title=f"{option.name} has the invalid value '{value}'",
                cause=f"The cluster uses the default{option.default and ', '}{option.default}.",
                remedies=(_set("Set the value that you meant", option.name, meant),),
            )


def _set(text: str, name: str, value: str) -> Remedy:
    return Remedy(text=text, command=join(("pcs", "property", "set", f"{name}={value}")))


def machinery_problems(known: Known) -> Iterator[Problem]:
    """Yield what the daemons report about themselves."""
    view, status = known.view, known.snapshot.status
    reported = (each.plan_error for each in status.reports if each.node == status.coordinator)
    if error := next(reported, "") or known.plan_error:
        yield Problem(
            code="planning-failed",
            severity=Severity.ERROR,
            title="the scheduler cannot compute a plan",
            cause=f"The scheduler cannot compute a plan ({error}): resources keep running, but"
            " nothing is started, moved or recovered.",
            remedies=(
                Remedy(text="If a change caused it, undo that", command="pcs config undo"),
                Remedy(text="Collect the logs for a bug report", command="pcs cluster report"),
            ),
        )
    for refusal in view.refusals:
        name = base_name(refusal.resource)
        yield Problem(
            code="interlock-refused",
            severity=Severity.ERROR,
            subject=resource(name),
            title=f"the interlock refused to {refusal.task} {name} on {refusal.node}",
            cause=f"{refusal.describe()}. This is a bug in Paceline: please report it, and attach"
            " the archive that `pcs cluster report` creates on the coordinator (DC).",
            remedies=(
                Remedy(
                    text="To clear this warning", command=join(("pcs", "resource", "cleanup", name))
                ),
            ),
        )
    for each in view.repetitions:
        yield Problem(
            code="no-progress",
            severity=Severity.ERROR,
            subject=resource(base_name(each.resource)),
            title=f"the {each.task} of {each.resource} is repeated without progress",
            cause=f"{each.describe()}.",
            remedies=(
                Remedy(
                    text=f"To see what its agent does, run this on {each.node}",
                    command=join(("paceline", "agent-log", each.resource)),
                ),
            ),
            caused_by=tuple(problem_id("node-lost", name) for name in view.lost),
        )
    seen: set[str] = set()
    for group in record_groups(view.blocking_records):
        where = group[0].record.node
        cause, remedy = record_text(group)
        names = [each.record.resource for each in group]
        owners = owning_services(known.snapshot.configuration)
        title = f"{names_are(names)} still recorded as active on {where}"
        if all(base_name(name) in owners for name in names):
            services = names_text(owners[base_name(name)] for name in names)
            title = f"parts of {services} may still be running on {where}"
        is_first = where not in seen
        seen.add(where)
        yield Problem(
            code="recorded-active",
            severity=Severity.WARNING,
            subject=node(where),
            key="" if is_first else names[0],
            title=title,
            cause=cause,
            remedies=(remedy,),
            caused_by=(
                problem_id("node-lost", where),
                *(problem_id("resource-failed", base_name(name)) for name in names),
                problem_id("node-offline", where),
            ),
        )
    nodes = known.snapshot.status.nodes if known.is_live else ()
    keyless = [each.name for each in nodes if NO_REMOTE_KEY in dict(each.attributes)]
    if keyless and any(each.kind != "member" for each in view.nodes):
        yield Problem(
            code="remote-key-missing",
            severity=Severity.WARNING,
            title=f"the key for remote nodes is missing on {names_text(keyless)}",
            cause=f"The key for remote nodes is missing on {', '.join(keyless)}, so remote node"
            " connections cannot run there.",
            remedies=(Remedy(text="On a node that has the key, run", command="pcs cluster sync"),),
        )


def visibility_problems(known: Known) -> Iterator[Problem]:
    """Tell a restricted user that the absence of problems proves nothing."""
    if not known.sees_configuration:
        yield Problem(
            code="limited-view",
            severity=Severity.WARNING,
            title="you may not read the whole configuration, so some problems cannot be shown",
            cause="Lost nodes and lost quorum are shown. Failed or stopped resources and"
            " fencing problems may not be.",
        )
