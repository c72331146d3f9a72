"""`cluster node add-remote`, `add-guest` and their opposites: nodes without a daemon of their own.

A machine that was authenticated gets its key and its service, and loses them (`remote_host`). For
any other, and on a file, only the configuration is changed; each command says what is left to do.
"""

from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from shlex import quote

from paceline.cib.agents.metadata import AgentMetadata
from paceline.cib.edit.operations import check_operations, complete, interval_ms_or_none, normalize
from paceline.cib.edit.option_messages import (
    TIME_INTERVAL,
    bad_value,
    check_option_names,
    quoted,
    quoted_sorted,
)
from paceline.cib.edit.parameters import check_new_parameters
from paceline.cib.edit.remote_nodes import (
    GUEST_NAME,
    GUEST_OPTIONS,
    REMOTE_AGENT,
    RemoteNode,
    check_guest,
    check_names,
    guest_nodes,
    remote_nodes,
    taken_names,
)
from paceline.cib.edit.removal import carry_out, plan_removal
from paceline.cib.edit.resources import create_primitive, find_resource
from paceline.cib.names import already_exists, check_id_form
from paceline.cib.nvsets import update_first_set
from paceline.cib.tree import Element, get_section, has_id, nodes, remove
from paceline.commands.cluster import remote_host
from paceline.commands.corosync.options import PORT
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.deleting import stopped_first
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.waiting import (
    check_wait,
    is_stopped,
    wait_for_resources,
    wait_if_asked,
    wait_limit_ms,
)
from paceline.commands.resource.agent_lookup import metadata_or_unknown
from paceline.commands.resource.create import parse_operations
from paceline.commands.resource.delete import (
    tell_removal,
    warn_of_running,
    warn_of_unchecked,
)
from paceline.commands.resource.meta import set_meta
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.findings import Findings
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.status import Reach
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import NodeFacts

SERVICE = "pacemaker_remote"
USUAL_PORT = "3121"
CONNECTION_OPTIONS = ("port", "reconnect_interval", "trace_file", "trace_ra")


def add_remote(request: Request, ports: Ports) -> Outcome:
    """Add a remote node: `cluster node add-remote NAME [ADDRESS] [options] [op ...] [meta ...]`."""
    if not request.arguments:
        raise UsageError
    name, *words = request.arguments
    address = words.pop(0) if words and "=" not in words[0] and words[0] not in _KEYWORDS else ""
    first, sections = split_sections(words, _KEYWORDS)
    options = parse_pairs(first)
    operations = parse_operations(sections["op"]) if "op" in sections else []
    meta = parse_pairs(sections.get("meta", ()))
    check_wait(request, ports)
    agent = metadata_or_unknown(request, ports, REMOTE_AGENT)
    _say_unchecked(request, ports)
    address = _address(request, name, address)

    def change(request: Request, root: Element) -> str:
        _refuse_taken(request, root, name, address)
        findings = request.findings
        if "server" in options:  # the address has its own place
            findings.extend(check_option_names(["server"], CONNECTION_OPTIONS, what="resource"))
        modern = []
        for operation in operations:
            today, notices = normalize(operation)
            modern.append(today)
            findings.extend(notices)
        if ports.cib.is_live and not PORT.is_valid(options.get("port", USUAL_PORT)):
            findings.add(bad_value("port", options["port"], PORT.words))
        parameters = {**options, "server": address}
        findings.extend(tuple(check_operations(modern, agent)))
        findings.extend(tuple(check_new_parameters(_without_server(agent), options)))
        findings.stop_if_errors()
        completed, notices = complete(modern, agent, only_monitor=request.has("no-default-ops"))
        findings.extend(notices)
        create_primitive(
            root, get_section(root, "resources"), name, REMOTE_AGENT,
            parameters=parameters, meta=meta, operations=completed,
        )  # fmt: skip
        return ""

    _add(request, ports, name, address, options.get("port", ""), change)
    wait_if_asked(request, ports)
    return Outcome()


_KEYWORDS = ("op", "meta")


def _add(
    request: Request,
    ports: Ports,
    name: str,
    address: str,
    port: str,
    change: Callable[[Request, Element], str],
) -> None:
    """Check, equip the machine, change the configuration; what is refused leaves nothing there."""
    facts = remote_host.find_facts(request, ports, name)
    if facts is None:
        edit_cib(request, ports, partial(change, request))
        _say_by_hand_after_adding(request, ports, name)
        return
    try:
        change(_unheard(request), read_cib(ports))
    except InvalidRequestError:
        change(request, read_cib(ports))  # Once more, to say why.
        raise
    remote_host.check_host(request, ports, name, address, facts)
    key = remote_host.key_for(ports, name)
    if port not in ("", USUAL_PORT):
        message = f"set PACELINE_REMOTE_PORT={port} in /etc/paceline/paceline.conf on '{name}'"
        request.findings.warn("port-by-hand", message)
    try:
        remote_host.equip(request, ports, name, key)
        edit_cib(request, ports, partial(change, request))
    except InvalidRequestError:
        with suppress(InvalidRequestError):
            remote_host.empty(_unheard(request), ports, name)
        raise


def _unheard(request: Request) -> Request:
    """Return the request with findings of its own, which nobody is told."""
    return replace(request, findings=Findings(is_forced=request.is_forced))


def _find_hosts(
    request: Request, ports: Ports, choose: Callable[[Request, Element], Sequence[RemoteNode]]
) -> dict[str, NodeFacts | None]:
    """Return the nodes that are to go from a live cluster, with what their machines say."""
    try:
        chosen = choose(_unheard(request), read_cib(ports)) if ports.cib.is_live else ()
    except InvalidRequestError:
        return {}  # The change itself says why.
    return {one.name: remote_host.find_facts(request, ports, one.name) for one in chosen}


def _disable(names: Sequence[str], root: Element) -> str:
    for one in remote_nodes(root):
        if one.name in names:
            set_meta(root, one.resource, {"target-role": "Stopped"})
    return ""


def _closing(request: Request, ports: Ports, names: Sequence[str]) -> AbstractContextManager[None]:
    """Keep the connections to the remote nodes among these closed during the block."""
    ids = [x.resource.get("id", "") for x in remote_nodes(read_cib(ports)) if x.name in names]
    wait = partial(_wait_until_closed, request, ports, names)
    return stopped_first(request, ports, ids, wait, partial(_disable, names))


def _wait_until_closed(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """Wait until all has stopped there. Raises InvalidRequestError if something may run on."""
    wait_for_resources(request, ports, wait_limit_ms(request), names, is_stopped)
    status = ports.cib.read().status
    for node in status.nodes if status is not None else ():
        if node.name in names and node.reach in (Reach.HELD, Reach.IDLE, Reach.LOST):
            raise refusal(
                "not-stopped",
                f"resources may still be running on '{node.name}', so it was disabled but not "
                "removed",
                advice="  check:  pcs status\n"
                f"  if the node is powered off:  pcs stonith confirm {quote(node.name)}\n"
                "  to keep the node, run  pcs resource enable  on its resource before you manage "
                "its resources again; otherwise it is fenced",
            )


def _without_server(agent: AgentMetadata) -> AgentMetadata:
    """Return the agent as this command's user sees it: the address is no option."""
    rest = tuple(one for one in agent.parameters if one.name != "server")
    return replace(agent, parameters=rest)


def _say_unchecked(request: Request, ports: Ports) -> None:
    if not ports.cib.is_live:
        request.findings.inform(
            "not-live",
            "Unable to check if there is a conflict with nodes set in corosync because the command "
            "does not run on a live cluster (e.g. -f was used)",
        )


def _address(request: Request, name: str, address: str) -> str:
    """Return the address; where none was given, the name is one."""
    if address:
        return address
    request.findings.inform(
        "address-guessed", f"No addresses specified for host '{name}', using '{name}'"
    )
    return name


def _refuse_taken(request: Request, root: Element, name: str, address: str) -> None:
    """Report the names that are in use, and end the request with what no force lifts."""
    taken = taken_names(root)
    for wanted in dict.fromkeys((name, address)):
        if find_name(wanted, taken) and not _is_corosync_address(root, wanted, name):
            request.findings.add(already_exists(wanted))
    if not request.findings.has_errors():
        if has_id(root, name):
            request.findings.add(already_exists(name))
        request.findings.extend(check_id_form(name, "resource name") or check_names(name, address))


def _is_corosync_address(root: Element, wanted: str, name: str) -> bool:
    """Say whether this is only the address of a cluster node, which a remote one may share."""
    others = {one.name for one in (*remote_nodes(root), *guest_nodes(root))}
    others |= {one.address for one in (*remote_nodes(root), *guest_nodes(root))}
    return wanted != name and wanted not in others


def add_guest(request: Request, ports: Ports) -> Outcome:
    """Make a resource a guest node: `cluster node add-guest NAME RESOURCE [options]`."""
    if len(request.arguments) < 2:
        raise UsageError
    name, resource_id, *words = request.arguments
    options = parse_pairs(words)
    check_wait(request, ports)
    _say_unchecked(request, ports)
    options.setdefault("remote-addr", _address(request, name, options.get("remote-addr", "")))

    def change(request: Request, root: Element) -> str:
        findings = request.findings
        findings.extend(check_option_names(options, GUEST_OPTIONS, what="guest"))
        findings.extend(tuple(_check_guest_values(options)))
        findings.extend(check_guest(root, name, options["remote-addr"]))
        element = _resource_for_guest(request, root, resource_id)
        findings.stop_if_errors()
        if element is not None:
            changes = dict(sorted({**options, GUEST_NAME: name}.items()))
            update_first_set(root, element, "meta_attributes", changes, position=0)
        return ""

    _add(request, ports, name, options["remote-addr"], options.get("remote-port", ""), change)
    wait_if_asked(request, ports)
    return Outcome()


def _check_guest_values(options: Mapping[str, str]) -> Iterator[Report]:
    """Yield what is wrong with the port and the time limit of a guest node."""
    limit, port = "remote-connect-timeout", "remote-port"
    if limit in options and interval_ms_or_none(options[limit]) is None:
        yield bad_value(limit, options[limit], TIME_INTERVAL)
    if port in options and not PORT.is_valid(options[port]):
        yield bad_value(port, options[port], PORT.words)


def _resource_for_guest(request: Request, root: Element, wanted: str) -> Element | None:
    element = find_resource(root, wanted, ("primitive",))
    if element is None:
        known = find_resource(root, wanted) is not None
        message = (
            f"'{wanted}' is not a resource" if known else f"resource '{wanted}' does not exist"
        )
        request.findings.error("id-unknown", message)
    elif any(one.resource is element for one in guest_nodes(root)):
        request.findings.error("already-guest", f"the resource '{wanted}' is already a guest node")
    return element


def remove_remote(request: Request, ports: Ports) -> Outcome:
    """Remove a remote node by its name or address: `cluster node remove-remote NODE`."""
    wanted = _one_word(request)
    check_wait(request, ports)

    def choose(request: Request, root: Element) -> Sequence[RemoteNode]:
        found = [one for one in remote_nodes(root) if wanted in (one.name, one.address)]
        return _the_one(request, found, wanted, "remote")

    hosts = _find_hosts(request, ports, choose)
    stops_first = bool(hosts) and not request.is_forced and not request.has("no-stop")

    def change(root: Element) -> str:
        if not ports.cib.is_live:
            warn_of_running(request)
        chosen = choose(request, root)
        removal = plan_removal(root, [one.resource for one in chosen])
        if not ports.cib.is_live:
            warn_of_unchecked(request, removal)
        _say_by_hand_after_removing(
            request, ports, [one for one in chosen if not hosts.get(one.name)]
        )
        names = quoted_sorted(one.resource.get("id", "") for one in chosen)
        noun = "resource" if len(chosen) == 1 else "resources"
        request.findings.inform("removing", f"Removing {noun}: {names}")
        tell_removal(request, removal)
        _warn_of_known_name(request, ports, chosen)
        carry_out(root, removal)
        _drop_entries(root, hosts)
        return ""

    is_closed = stops_first and not request.has("dry-run")
    with _closing(request, ports, list(hosts)) if is_closed else nullcontext():
        first = partial(_disable, list(hosts)) if stops_first else None
        edit_cib(request, ports, change, first=first)
    for name in filter(hosts.get, hosts):
        remote_host.empty(request, ports, name)
    wait_if_asked(request, ports)
    return Outcome()


def remove_guest(request: Request, ports: Ports) -> Outcome:
    """Let a resource be no guest node any more: `cluster node remove-guest NODE|RESOURCE`."""
    wanted = _one_word(request)
    check_wait(request, ports)

    def choose(request: Request, root: Element) -> Sequence[RemoteNode]:
        found = [
            one
            for one in guest_nodes(root)
            if wanted in (one.name, one.address, one.resource.get("id"))
        ]
        return _the_one(request, found, wanted, "guest")

    hosts = _find_hosts(request, ports, choose)

    def change(root: Element) -> str:
        chosen = choose(request, root)
        _say_by_hand_after_removing(
            request, ports, [one for one in chosen if not hosts.get(one.name)]
        )
        _warn_of_known_name(request, ports, chosen)
        gone = dict.fromkeys((GUEST_NAME, *GUEST_OPTIONS), "")
        for one in chosen:
            update_first_set(root, one.resource, "meta_attributes", gone)
        _drop_entries(root, hosts)
        return ""

    edit_cib(request, ports, change)
    for name in filter(hosts.get, hosts):
        remote_host.empty(request, ports, name)
    wait_if_asked(request, ports)
    return Outcome()


def _drop_entries(root: Element, names: Container[str]) -> None:
    """Take the nodes' permanent attributes out."""
    for entry in list(nodes(root)):
        if entry.get("uname", "") in names:
            remove(entry)


def _one_word(request: Request) -> str:
    if len(request.arguments) != 1:
        raise UsageError
    return request.arguments[0]


def _the_one(
    request: Request, found: Sequence[RemoteNode], wanted: str, kind: str
) -> Sequence[RemoteNode]:
    """Return the nodes that are meant. Raises InvalidRequestError for none; several need force."""
    if not found:
        message = f"{kind} node '{wanted}' does not appear to exist in configuration"
        request.findings.error("node-unknown", message)
        request.findings.stop_if_errors()
    if len(found) > 1:
        names = quoted(sorted(one.resource.get("id", "") for one in found))
        request.findings.error(
            "node-ambiguous",
            f"more than one resource for '{wanted}' found: {names}",
            is_forceable=True,
        )
        request.findings.stop_if_errors()
    return found


def _say_by_hand_after_adding(request: Request, ports: Ports, name: str) -> None:
    why = _why_by_hand(ports)
    request.findings.inform(
        "key-by-hand",
        f"Distribution of 'pacemaker authkey' to '{name}' was skipped because {why}. Please, "
        "distribute the file(s) manually.",
    )
    request.findings.inform(
        "service-by-hand",
        f"Running action(s) '{SERVICE} enable', '{SERVICE} start' on '{name}' was skipped because "
        f"{why}. Please, run the action(s) manually.",
    )


def _say_by_hand_after_removing(
    request: Request, ports: Ports, chosen: Sequence[RemoteNode]
) -> None:
    if not chosen:
        return
    why = _why_by_hand(ports)
    names = quoted(sorted(one.name for one in chosen))
    request.findings.inform(
        "service-by-hand",
        f"Running action(s) '{SERVICE} disable', '{SERVICE} stop' on {names} was skipped because "
        f"{why}. Please, run the action(s) manually.",
    )
    request.findings.inform(
        "key-by-hand",
        f"Removing 'pacemaker authkey' from {names} was skipped because {why}. Please, remove the "
        "file(s) manually.",
    )


def _warn_of_known_name(request: Request, ports: Ports, chosen: Sequence[RemoteNode]) -> None:
    """Say that the cluster will still know the node: the command works on a file."""
    if ports.cib.is_live:
        return
    names = quoted(sorted(one.name for one in chosen))
    noun = "node" if len(chosen) == 1 else "nodes"
    request.findings.warn(
        "name-still-known",
        f"Skipping removal of {noun} {names} from pacemaker because the command does not run on a "
        "live cluster",
    )


def _why_by_hand(ports: Ports) -> str:
    if ports.cib.is_live:
        return "the host is not authenticated (pcs host auth) or is not responding"
    return "the command does not run on a live cluster (e.g. -f was used)"


_OPTIONS = ("force", "skip-offline", "request-timeout", "wait", "dry-run")

COMMANDS = (
    Command(
        words="cluster node add-remote",
        handler=add_remote,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.EVERYTHING,
        arguments="<node name> [<node address>] [port=<port>] [reconnect_interval=<seconds>] "
        "[op <operation> <name>=<value>...]... [meta <name>=<value>...]",
        options=("no-default-ops", *_OPTIONS),
        help="Add a remote node: it runs resources, but not Corosync.",
    ),
    Command(
        words="cluster node delete-remote",
        handler=remove_remote,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.EVERYTHING,
        arguments="<node name | address>",
        options=(*_OPTIONS, "no-stop"),
        help="Remove a remote node.",
        aliases=(Alias(words="cluster node remove-remote"),),
    ),
    Command(
        words="cluster node add-guest",
        handler=add_guest,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.EVERYTHING,
        arguments="<node name> <resource id> [remote-addr=<address>] [remote-port=<port>] "
        "[remote-connect-timeout=<seconds>]",
        options=_OPTIONS,
        help="Turn a resource (a virtual machine) into a guest node that runs resources.",
        aliases=(Alias(words="cluster remote-node add", replaced_by="cluster node add-guest"),),
    ),
    Command(
        words="cluster node delete-guest",
        handler=remove_guest,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.EVERYTHING,
        arguments="<node name | address | resource id>",
        options=_OPTIONS,
        help="Remove a guest node, but keep its resource.",
        aliases=(
            Alias(words="cluster node remove-guest"),
            Alias(words="cluster remote-node remove", replaced_by="cluster node delete-guest"),
        ),
    ),
)
