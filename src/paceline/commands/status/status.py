"""`status`, `resource status`, `stonith status`: how the cluster is, in either layout."""

from collections.abc import Callable, Sequence

import msgspec

from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.commands.dispatch.rendering import with_program
from paceline.commands.peers.members import read_conf
from paceline.commands.request.arguments import parse_pairs
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.no_daemon import why_no_daemon
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.display.status.classic import classic_resources, classic_status
from paceline.display.status.entries import Entry, Layout, resource_entries
from paceline.display.status.last_fenced import (
    last_fenced_lines,
    last_fenced_of,
)
from paceline.display.status.records import (
    cluster_record,
    node_record,
    nodes_of,
    resource_states,
    status_record,
)
from paceline.display.status.sections import nodes as node_section
from paceline.display.status.sections import notices, summary
from paceline.display.status.text import Shown, lines_of, status_text
from paceline.display.status.view import StatusView, only_named, primitives
from paceline.display.status.xml import status_xml
from paceline.model.corosync.corosync_conf import read_cluster_name, read_nodes
from paceline.model.errors import UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.state import NodeState, ResourceState
from paceline.model.text.tool_output import quorum_record, read_members
from paceline.model.values.json import Json
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.node_calls import Service, ServiceState

SERVICES = (
    (Service.COROSYNC, "corosync"),
    (Service.PACELINE, "pacemaker"),
    (Service.NODE_SERVICE, "pcsd"),
)
"""Our services, and the labels that people know them by."""


def read_view(request: Request, ports: Ports, *, has_bans: bool = False) -> StatusView:
    """Return the view of the cluster or of the file.

    Raises UnreachableError where no cluster runs on this node.
    """
    view = view_of_snapshot(_read_cib(ports), ports.now_ms(), has_bans=has_bans)
    return _named(request, ports, view)


def _read_cib(ports: Ports) -> CibSnapshot:
    try:
        return ports.cib.read()
    except UnreachableError as error:
        raise UnreachableError(why_no_daemon(error)) from error


def _named(request: Request, ports: Ports, view: StatusView) -> StatusView:
    """With a file, the cluster's name may come from `--corosync_conf`."""
    if ports.cib.is_live or not request.has("corosync_conf"):
        return view
    return msgspec.structs.replace(view, cluster_name=read_cluster_name(read_conf(ports)))


def no_arguments(request: Request) -> None:
    """Refuse words after the command. Raises UsageError."""
    if request.arguments:
        raise UsageError()


def status(request: Request, ports: Ports) -> Outcome:
    """Show everything."""
    if request.has("internals"):
        return _internals(request, ports)
    no_arguments(request)
    if request.has("full") and request.has("hide-inactive"):
        raise UsageError("Only one of '--full', '--hide-inactive' can be used")
    snapshot = _read_cib(ports)
    services = _begin_services(ports) if ports.cib.is_live else None
    from paceline.commands.status.warnings import read_warnings  # slow to load

    known, found = read_warnings(request, ports, snapshot)
    view, is_full = _named(request, ports, known.view), request.has("full")
    fenced = last_fenced_of(view, known.fenced_ms) if ports.cib.is_live else ()
    if wants_json(request):
        record = status_record(view, has_inactive=not request.has("hide-inactive"))
        states = {
            each.service.value: {"active": each.active, "enabled": each.enabled}
            for each in (services() if services else ())
        }
        last = {"last_fenced": list(msgspec.to_builtins(fenced))}
        return as_json({**record, "warnings": found, "services": states, **last})
    if request.is_classic:
        layout = Layout(
            is_classic=True, is_detailed=is_full, has_inactive=not request.has("hide-inactive")
        )
        body = classic_status(view, layout)
    else:
        body = status_text(
            view,
            Shown(
                has_inactive=not request.has("hide-inactive"),
                is_detailed=is_full,
                has_attributes=is_full,
                has_fail_counts=is_full,
                has_fencing=is_full,
                has_repeated_fencing=is_full,
            ),
        )
        if is_full:
            body += "\n\n" + "\n".join(["Tickets:", *_ticket_lines(view)])
    head = f"Cluster name: {view.cluster_name}"
    warnings = with_program("\n".join(found), request.program)
    blocks = [f"{head}\n\nWARNINGS:\n{warnings}\n"] if found else [head]
    blocks.append(body)
    text = "\n".join(blocks)
    if services is not None:
        text += "\n\n" + "\n".join(["Daemon Status:", *_daemon_lines(services())])
    if fenced and not request.is_classic and (is_full or view.option(FENCE_TESTS)):
        text += "\n\n" + "\n".join(last_fenced_lines(fenced, view.updated_ms))
    return Outcome(text=text)


def _ticket_lines(view: StatusView) -> list[str]:
    return [
        f"  * {each.ticket}\t{'granted' if each.is_granted else 'revoked'}"
        f"{' [standby]' if each.is_standby else ''}"
        for each in view.tickets
    ]


def _begin_services(ports: Ports) -> Callable[[], tuple[ServiceState, ...]]:
    """Begin to ask how our services are: that takes as long as making the view."""
    return ports.open_node().services.begin_states([service for service, _ in SERVICES])


def _daemon_lines(found: Sequence[ServiceState]) -> list[str]:
    states = {state.service: state for state in found}
    return [
        f"  {label}: {states[service].active}/{states[service].enabled}"
        for service, label in SERVICES
        if service in states
    ]


def _internals(request: Request, ports: Ports) -> Outcome:
    try:
        answer = ports.daemon.internals()
    except UnreachableError as error:
        raise UnreachableError(why_no_daemon(error)) from error
    if not answer.is_ok:
        raise UnreachableError(answer.message)
    figures = answer.values
    if wants_json(request):
        return as_json({"internals": figures})
    return Outcome(text="\n".join(f"{name}: {value}" for name, value in figures.items()))


def _chosen(
    view: StatusView, wants: Callable[[ResourceState], bool], nothing: str, request: Request
) -> Outcome:
    """Show the top resources that `wants` says yes to, without any heading."""
    kept = tuple(each for each in view.resources if wants(each))
    has_inactive = not request.has("hide-inactive")
    if wants_json(request):
        if any(word.startswith("node=") for word in request.arguments):
            kept = tuple(each for each in kept if any(map(view.node, nodes_of(each))))
        return as_json({"resources": resource_states(kept, has_inactive=has_inactive)})
    if not kept:
        return Outcome(text=nothing)
    chosen = msgspec.structs.replace(view, resources=kept)
    if request.is_classic:
        layout = Layout(is_classic=True, has_inactive=has_inactive)
        return Outcome(text=classic_resources(chosen, layout) or "No active resources")
    entries = resource_entries(chosen, Layout(has_inactive=has_inactive))
    return Outcome(text="\n".join(lines_of(entries, 1)) or "No active resources")


def _is_device(resource: ResourceState) -> bool:
    return all(each.agent_class == "stonith" for each in primitives((resource,)))


def status_resources(request: Request, ports: Ports) -> Outcome:
    """Show the resources that are no fence devices; of one id or node where named."""
    return _listing(request, ports, lambda each: not _is_device(each), "NO resources configured")


def status_stonith(request: Request, ports: Ports) -> Outcome:
    """Show the fence devices and the levels."""
    view = read_view(request, ports)
    found = _listing(request, ports, _is_device, "NO stonith devices configured")
    if not view.levels or request.arguments or wants_json(request):
        return found
    lines = [found.text, "", "Fencing Levels:"]
    last = ""
    for target, index, devices in view.levels:
        if target != last:
            lines.append(f"  {target}")
            last = target
        lines.append(f"    Level {index}: {' '.join(devices)}")
    return Outcome(text="\n".join(lines))


def _listing(
    request: Request, ports: Ports, wants: Callable[[ResourceState], bool], nothing: str
) -> Outcome:
    view = read_view(request, ports)
    names = [word for word in request.arguments if "=" not in word]
    words = [word for word in request.arguments if "=" in word]
    nodes = [word for word in words if word.startswith("node=")]
    unknown = [key for key in parse_pairs(words) if key != "node"]
    if unknown:
        raise UsageError(f"Unknown option '{unknown[0]}'")
    if len(nodes) > 1 or len(names) > 1:
        raise UsageError()
    if "node=" in nodes:
        raise UsageError("missing value of 'node' option")
    if nodes:
        found = view.node(nodes[0].removeprefix("node="))
        view = msgspec.structs.replace(view, nodes=() if found is None else (found,))
    if not names:
        return _chosen(view, wants, nothing, request)
    view = msgspec.structs.replace(view, resources=only_named(view, names[0]))
    if not view.resources and not nodes:
        message = f"resource or tag id '{names[0]}' not found"
        raise refusal("no-such-resource", message)
    return _chosen(view, lambda each: True, "No active resources", request)


NODE_LISTS = ("", "pacemaker", "corosync", "both", "config")


def status_nodes(request: Request, ports: Ports) -> Outcome:
    """Show which nodes are online, in standby, in maintenance or off."""
    which = request.arguments[0] if request.arguments else ""
    if len(request.arguments) > 1 or which not in NODE_LISTS:
        raise UsageError()
    if which in ("corosync", "both") and not ports.cib.is_live:
        raise UsageError("Specified option '-f' is not supported in this command")
    view = read_view(request, ports)
    lines: list[str] = []
    record: dict[str, Json] = {}
    if which in ("corosync", "both"):
        online, offline = _engine_nodes(ports)
        lines += ["Corosync Nodes:", _words(" Online:", online), _words(" Offline:", offline)]
        record["corosync"] = {"online": online, "offline": offline}
    if which == "config":
        names = [str(node.name) for node in view.nodes if node.kind == "member"]
        known = names
        if not ports.cib.is_live:
            known = [node.name for node in read_nodes(read_conf(ports))]
        if wants_json(request):
            return as_json({"corosync": known, "pacemaker": names})
        return Outcome(
            text=f"Corosync Nodes:\n {' '.join(known)}\nPacemaker Nodes:\n {' '.join(names)}"
        )
    if which != "corosync":
        lines += _node_lists("Pacemaker Nodes:", [n for n in view.nodes if n.kind == "member"])
        remote = [node for node in view.nodes if node.kind != "member"]
        lines += _node_lists("Pacemaker Remote Nodes:", remote)
        record["nodes"] = [node_record(node) for node in view.nodes]
    return as_json(record) if wants_json(request) else Outcome(text="\n".join(lines))


def _engine_nodes(ports: Ports) -> tuple[Sequence[str], Sequence[str]]:
    """Return who is a member for Corosync, and who is not."""
    known = ports.cib.read().status
    nodes = () if known is None else known.nodes
    online = [node.name for node in nodes if node.is_member]
    offline = [node.name for node in nodes if not node.is_member]
    return online, offline


def _node_lists(title: str, nodes: list[NodeState]) -> list[str]:
    lists: dict[str, list[str]] = {
        "Online": [], "Standby": [], "Standby with resource(s) running": [], "Maintenance": [],
        "Offline": [],
    }  # fmt: skip
    for node in nodes:
        if not node.is_online:
            lists["Offline"].append(node.name)
        elif node.is_standby:
            word = "Standby with resource(s) running" if node.running else "Standby"
            lists[word].append(node.name)
        elif node.in_maintenance:
            lists["Maintenance"].append(node.name)
        else:
            lists["Online"].append(node.name)
    return [title, *(_words(f" {word}:", names) for word, names in lists.items())]


def _words(head: str, names: Sequence[str]) -> str:
    return " ".join((head, *names))


def status_cluster(request: Request, ports: Ports) -> Outcome:
    """Show the summary and the nodes."""
    no_arguments(request)
    view = read_view(request, ports)
    if wants_json(request):
        return as_json(cluster_record(view))
    if request.is_classic:
        lines = classic_status(msgspec.structs.replace(view, resources=(), failures=()))
        head = lines.partition("\n\nNo resources")[0].replace("\n\n", "\n").splitlines()
        return Outcome(text="\n".join(["Cluster Status:", *(f" {line}" for line in head)]))
    layout = Layout()
    found: list[Entry | None] = [summary(view, layout)]
    text = lines_of([each for each in found if each is not None]) + list(notices(view))
    nodes = node_section(view, layout)
    if nodes is not None:
        text += lines_of([nodes])
    return Outcome(text="\n".join(["Cluster Status:", *(f" {line}" for line in text)]))


def status_document(request: Request, ports: Ports) -> Outcome:
    """Show everything as XML."""
    no_arguments(request)
    view = read_view(request, ports, has_bans=True)
    return Outcome(
        text=status_xml(view, request="/usr/sbin/crm_mon --one-shot --inactive --output-as xml")
    )


def status_corosync(request: Request, ports: Ports) -> Outcome:
    """Show Corosync's members, as Corosync says it now."""
    no_arguments(request)
    text = ports.open_engine_tools().members_text()
    if wants_json(request):
        return as_json({"members": [each._asdict() for each in read_members(text)]})
    return Outcome(text=text.rstrip("\n"))


def status_quorum(request: Request, ports: Ports) -> Outcome:
    """Show Corosync's quorum, as Corosync says it now."""
    no_arguments(request)
    text = ports.open_engine_tools().quorum_text()
    return as_json(quorum_record(text)) if wants_json(request) else Outcome(text=text.rstrip("\n"))


COMMANDS = (
    Command(
        words="status",
        handler=status,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.READ,
        options=("full", "hide-inactive", "internals", "request-timeout", JSON),
        help="View all information about the cluster and resources.",
        details="--full shows more detail, --hide-inactive hides stopped resources, and "
        "--internals shows the daemon's internal metrics. --classic uses the layout of CentOS 7.",
        aliases=(Alias(words="status status"),),
    ),
    Command(
        words="status resources",
        handler=status_resources,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<resource id | tag id>] [node=<node>]",
        options=("hide-inactive", JSON),
        help="Show status of all currently configured resources.",
        aliases=(Alias(words="resource status"), Alias(words="resource", takes_arguments=False)),
    ),
    Command(
        words="stonith status",
        handler=status_stonith,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<resource id | tag id>] [node=<node>]",
        options=("hide-inactive", JSON),
        help="Show status of all currently configured fence devices.",
        aliases=(Alias(words="stonith", takes_arguments=False),),
    ),
    Command(
        words="status nodes",
        handler=status_nodes,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.READ,
        arguments="[corosync | both | config]",
        options=(JSON,),
        help="View current status of nodes.",
    ),
    Command(
        words="status cluster",
        handler=status_cluster,
        needs=Needs.CIB,
        right=Right.READ,
        options=("request-timeout", JSON),
        help="View current cluster status.",
        aliases=(Alias(words="cluster status"),),
    ),
    Command(
        words="status xml",
        handler=status_document,
        needs=Needs.CIB,
        right=Right.READ,
        help="View xml version of status (output from crm_mon -r -1 -X).",
    ),
    Command(
        words="status corosync",
        handler=status_corosync,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="View current membership information as seen by corosync.",
    ),
    Command(
        words="status quorum",
        handler=status_quorum,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="View current quorum status.",
        aliases=(Alias(words="quorum status"),),
    ),
)
