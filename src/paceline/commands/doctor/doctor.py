"""`paceline doctor [NODE...]`: every precondition from each node to each, with the fix."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace as replace_fields
from typing import NamedTuple

from msgspec import to_builtins
from msgspec.structs import replace

from paceline.cib.access.stashed_parameters import deletion_command, stashed_parameters
from paceline.cib.edit.ignored_options import find_ignored
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.commands.corosync.single_link import find_single_link
from paceline.commands.doctor.checks import (
    Check,
    Examined,
    State,
    examine,
    is_broken,
    shared_addresses,
)
from paceline.commands.doctor.fencing import (
    check_sbd,
    check_timers,
    check_watchdog_device,
    check_watchdog_times,
)
from paceline.commands.doctor.problems import cluster_checks
from paceline.commands.doctor.quorum import check_quorum
from paceline.commands.peers.checks import names_as_addresses, was_reached
from paceline.commands.peers.members import NO_CLUSTER, read_conf
from paceline.commands.peers.web_certificate import INSTALL, find_trouble
from paceline.commands.problems.gather import Depth, gather
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request
from paceline.commands.request.no_daemon import NOT_RESPONDING
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.dates import date_text
from paceline.model.corosync.corosync_conf import (
    UDP_PORT,
    Section,
    read_link_ports,
    read_nodes,
)
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.health.node_report import NodeReport
from paceline.model.health.problem import Problem, flattened
from paceline.model.rights import Right
from paceline.model.stateless import is_all_stateless
from paceline.model.values.json import Json, JsonRecord
from paceline.model.values.node_name import find_name, is_same_name
from paceline.ports.daemon import AnswerLostError
from paceline.ports.node_calls import (
    Datagrams,
    DatagramsTried,
    FileName,
    NodeFacts,
    NodeRequest,
    PeerSeen,
    PeersSeen,
    ProbePeers,
    ReadFacts,
    ReadSbd,
    SbdRead,
    TryDatagrams,
)
from paceline.ports.peers import PORT, PeerProblem, Peers
from paceline.problems.finder import find_problems
from paceline.replica.member.settings import read_settings

ANSWER_MS_MAX = 9_000
"""How long a node may take: its own looking at a silent node takes up to 5 s."""
LISTEN_MS = 1_200
TOKEN_BYTES = 16
SIZE_SMALL = 64
SIZE_HEADERS = 28
"""IPv4 and UDP: what of the MTU is not payload."""
MTU_USUAL = 1500
SBD_AGENTS = ("fence_sbd", "external/sbd")
_LABELS = {"node service": "API service"}
"""Checks that are shown under another name than their `what` in JSON, which must not change."""
_OTHER_PORTS = (
    "Open these ports only if you use the feature: 3121/tcp (remote nodes), 5403/tcp (quorum "
    "device), 21064/tcp (DLM), 9929/tcp+udp (booth)."
)


def examine_nodes(request: Request, ports: Ports) -> Outcome:
    """Look at the nodes named, else at the cluster's, else at the known hosts, else at this one."""
    peers = ports.open_peers()
    conf = _conf(request, ports)
    names = tuple(dict.fromkeys(request.arguments)) or _default_names(conf, peers)
    token = ports.open_node().random_bytes(TOKEN_BYTES).hex()
    found = _look(peers, names, token, conf)
    more = _check_members(ports, found, conf)
    if request.user == "root":  # Others may see only a part of the configuration.
        for name in filter(peers.is_local, more):
            more[name] += _check_secrets(ports)
    problems, of_cluster, reports = _check_cluster(ports) if more else _Cluster()
    listed = frozenset(each.id for each in flattened(problems))
    found = replace_fields(found, problem_ids=listed, reports=reports)
    checks = [(name, (*own, *more.get(name, ()))) for name, own in examine(found)]
    sections = [*checks, ("Cluster", of_cluster)] if of_cluster else checks
    status = 1 if is_broken(sections) or request.findings.has_errors() else 0
    if wants_json(request):
        record: JsonRecord = {
            "checks": [{"node": name, **_record(x)} for name, of_node in checks for x in of_node],
            "cluster": [{**_record(each), "cause": each.cause} for each in of_cluster],
            "problems": [{"id": each.id, **to_builtins(each)} for each in problems],
        }
        return as_json(record, status=status)
    return Outcome(text=_text(sections), status=status)


def _record(check: Check) -> dict[str, Json]:
    state = check.state.name.lower()
    names = {"what": check.what, "label": _LABELS.get(check.what, check.what)}
    return {**names, "state": state, "detail": check.detail, "fix": check.fix}


class _Cluster(NamedTuple):
    """The running cluster's problems, the same as checks, and its daemons' reports."""

    problems: tuple[Problem, ...] = ()
    checks: tuple[Check, ...] = ()
    reports: Sequence[NodeReport] = ()


def _check_cluster(ports: Ports) -> _Cluster:
    try:
        known = gather(ports, ports.cib.read(), Depth.DOCTOR)
    except (UnreachableError, InvalidRequestError) as error:
        why = "the cluster is not running on this node"
        why = NOT_RESPONDING if isinstance(error, AnswerLostError) else why
        detail = f"not checked: {why if isinstance(error, UnreachableError) else error}"
        return _Cluster(checks=(Check(what="problem", state=State.NOTE, detail=detail),))
    problems = find_problems(known)
    return _Cluster(problems, tuple(cluster_checks(known, problems)), known.snapshot.status.reports)


def _check_members(ports: Ports, found: Examined, conf: Section) -> dict[str, list[Check]]:
    """Make the checks that concern nodes as members of this node's cluster."""
    members = {n: f for n, f in found.facts.items() if find_name(n, found.node_names.values())}
    if not members:
        return {}
    is_unfenced = has_sbd_device = False
    ignored: list[str] = []
    with suppress(UnreachableError, InvalidRequestError):  # stopped, or not readable for this user
        document = ports.cib.read().document
        is_unfenced = not read_settings(document, ports.now_ms()).is_fencing_on
        root = parse_cib(document)
        ignored = find_ignored(root)
        devices = root.iterfind("configuration/resources//primitive")
        has_sbd_device = not is_unfenced and any(each.get("type") in SBD_AGENTS for each in devices)
        is_unfenced = is_unfenced and not is_all_stateless(read_configuration(root))
    asked: list[tuple[str, NodeRequest]] = [(name, ReadSbd()) for name in members]
    sbds = dict(ports.open_peers().ask(asked, SbdRead, wait_ms_max=ANSWER_MS_MAX))
    checks = {}
    for name, facts in members.items():
        checks[name] = [
            *check_quorum(name, facts, conf, ports.open_peers()),
            *check_timers(name, facts, conf, is_unfenced=is_unfenced),
            *check_watchdog_times(facts, conf),
            *check_watchdog_device(facts),
            *_check_web_certificate(name, facts, ports.now_ms()),
        ]
        if isinstance(sbd := sbds[name], SbdRead):
            checks[name] += check_sbd(name, facts, sbd, is_relied_on=has_sbd_device)
    # All nodes have the same configuration, so it is reported once.
    once = checks[next(iter(members))]
    once += [Check(what="options", state=State.WARNING, detail=each) for each in ignored]
    if single := find_single_link(conf, members):
        # Not a warning: one link over a bond is a sound design.
        once.append(Check(what="redundancy", state=State.NOTE, detail=single.text, fix=single.fix))
    return checks


def _check_web_certificate(name: str, facts: NodeFacts, now_ms: int) -> list[Check]:
    """Report the user's own certificate for the web UI, if the node has one."""
    found = facts.web_certificate
    if not (found.fingerprint or found.problem):
        return []
    if trouble := find_trouble(found, now_ms):
        detail, fix = f"the web UI's certificate {trouble}", f"on {name}:  {INSTALL}"
        return [Check(what="certificate", state=State.WARNING, detail=detail, fix=(fix,))]
    detail = f"the web UI's certificate is valid until {date_text(found.ends_ms)}"
    return [Check(what="certificate", detail=detail)]


def _check_secrets(ports: Ports) -> list[Check]:
    """Name this node's `cibsecret` values that no resource uses."""
    try:
        used = stashed_parameters(parse_cib(ports.cib.read().document))
        stored = ports.open_node().files.instances(FileName.RESOURCE_SECRET)
    except (UnreachableError, InvalidRequestError):
        return []
    return [
        Check(
            what="secrets",
            state=State.WARNING,
            detail=f"the secret '{parameter}' of '{resource}' is stored, but no resource uses it",
            fix=(deletion_command(resource, parameter),),
        )
        for resource, _, parameter in (each.partition(":") for each in stored)
        if (resource, parameter) not in used
    ]


def _default_names(conf: Section, peers: Peers) -> tuple[str, ...]:
    nodes = read_nodes(conf)
    if nodes:
        return tuple(node.name for node in nodes)
    return tuple(host.name for host in peers.known_hosts()) or (peers.local_name(),)


def _conf(request: Request, ports: Ports) -> Section:
    """Return the cluster's corosync.conf; an empty one where there is none, or a broken one."""
    if not ports.open_node().files.has_cluster_state():
        return Section()  # what Corosync's package brings is an example
    try:
        return read_conf(ports)
    except InvalidRequestError as problem:
        for report in problem.reports:
            if report.code != NO_CLUSTER:
                request.findings.add(report)
        return Section()


def _udp_ports(conf: Section) -> tuple[tuple[int, frozenset[str]], ...]:
    """Return the links' UDP ports, each with the addresses that use it; none means all."""
    nodes = read_nodes(conf)
    if not nodes:
        return ((UDP_PORT, frozenset()),)
    users: dict[int, set[str]] = {}
    for link, port in read_link_ports(conf).items():
        users.setdefault(port, set()).update(
            address for node in nodes for number, address in node.linked() if number == link
        )
    return tuple((port, frozenset(users[port])) for port in sorted(users))


def _look(
    peers: Peers,
    names: tuple[str, ...],
    token: str,
    conf: Section,
) -> Examined:
    """Ask all nodes at once for facts and for what they see, then try datagrams between them."""
    reads: list[tuple[str, NodeRequest]] = [(name, ReadFacts(names=names)) for name in names]
    local = next(filter(peers.is_local, names), peers.local_name())
    observers = tuple(dict.fromkeys((local, *names)))
    targets = {name: _target(name, peers) for name in names}
    probes: list[tuple[str, NodeRequest]] = [
        (name, ProbePeers(targets=tuple(targets[other] for other in names if other != name)))
        for name in observers
    ]
    facts_coming = peers.ask(reads, NodeFacts, wait_ms_max=ANSWER_MS_MAX)
    seen_coming = peers.ask(probes, PeersSeen, wait_ms_max=ANSWER_MS_MAX)
    facts: dict[str, NodeFacts] = {}
    problems: dict[str, PeerProblem] = {}
    for name, answer in facts_coming:
        if isinstance(answer, PeerProblem):
            problems[name] = answer
        else:
            facts[name] = answer
    hosts = peers.known_hosts()
    seen: dict[str, tuple[PeerSeen, ...]] = {
        name: tuple(replace(one, state="ok") if was_reached(one, hosts) else one for one in found)
        for name, answer in seen_coming
        for found in (() if isinstance(answer, PeerProblem) else (answer.seen,))
    }
    ports = _udp_ports(conf)
    numbers = tuple(port for port, _ in ports)
    return Examined(
        names=names,
        local=local,
        facts=facts,
        problems=problems,
        seen=seen,
        heard=_try_datagrams(peers, facts, token, numbers),
        ports=ports,
        names_as_addresses=names_as_addresses(peers, names),
        node_names={node.nodeid: node.name for node in read_nodes(conf)},
    )


def _target(name: str, peers: Peers) -> tuple[str, str, int]:
    """Return where others look for a node: at the address that was given for it, or by name."""
    host = next((host for host in peers.known_hosts() if is_same_name(host.name, name)), None)
    if host is None:
        return name, "", PORT
    return name, "" if host.address == name else host.address, host.port


def _try_datagrams(
    peers: Peers, facts: dict[str, NodeFacts], token: str, ports: tuple[int, ...]
) -> dict[tuple[str, int], DatagramsTried]:
    """Let all nodes whose Corosync is down listen on its ports, and all send to all."""
    names = [name for name, found in facts.items() if not found.links]
    if len(names) < 2:
        return {}
    where = [(name, port) for port in ports for name in names]
    listens: list[tuple[str, NodeRequest]] = [
        (
            name,
            TryDatagrams(role=Datagrams.LISTEN, port=port, token=token, wait_ms=LISTEN_MS),
        )
        for name, port in where
    ]
    hearing = peers.ask(listens, DatagramsTried)
    sends: list[tuple[str, NodeRequest]] = []
    for name, port in where:
        targets = tuple(
            address
            for other in names
            if other != name
            for address in shared_addresses(facts[other], facts[name])
        )
        sizes = (SIZE_SMALL, _size_max(facts[name]))
        send = TryDatagrams(
            role=Datagrams.SEND,
            port=port,
            token=token,
            addresses=targets,
            sizes=sizes,
            wait_ms=LISTEN_MS // 2,
        )
        sends.append((name, send))
    tuple(peers.ask(sends, DatagramsTried))
    heard = zip(where, (answer for _, answer in hearing), strict=True)
    return {at: answer for at, answer in heard if isinstance(answer, DatagramsTried)}


def _size_max(facts: NodeFacts) -> int:
    mtus = [interface.mtu for interface in facts.interfaces if interface.is_up and interface.mtu]
    return min([*mtus, MTU_USUAL]) - SIZE_HEADERS


def _text(checks: Sequence[tuple[str, Sequence[Check]]]) -> str:
    lines: list[str] = []
    for name, of_node in checks:
        lines.append(f"{name}:")
        for check in of_node:
            label = _LABELS.get(check.what, check.what)
            lines.append(f"  {check.state.value:<5} {label:<13} {check.detail}")
            lines += [f"{'':<22}{line}" for line in check.cause]
            lines += [f"{'':<22}-> {line}" for line in check.fix]
    broken = sum(c.state is State.BROKEN for _, of_node in checks for c in of_node)
    warned = sum(c.state is State.WARNING for _, of_node in checks for c in of_node)
    lines += ["", _OTHER_PORTS]
    accepted = sum(c.what == "acknowledged" for _, of_node in checks for c in of_node)
    counts = f"{broken} failed, {warned} warning(s){f', {accepted} acknowledged' * bool(accepted)}."
    lines.append(counts if broken or warned or accepted else "All checks passed.")
    return "\n".join(lines)


COMMANDS = (
    Command(
        words="doctor",
        handler=examine_nodes,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="[<node>]...",
        options=(JSON,),
        help="Check all nodes and the network between them, and print a fix for each problem.",
        details="Checks name resolution, ports, clocks, packages, versions, disk space, MTU, "
        "services, Corosync links, quorum, the quorum device, timers, watchdog timeouts, sbd and "
        "keys. Then lists the running cluster's problems and the result of the design check. The "
        "exit status is 1 if a check fails or a service is down.",
    ),
)
