"""`overview`: is all well, and if not, why. The page and `paceline top` show what this says."""

from collections.abc import Callable, Iterator, Sequence
from typing import TypeVar

import msgspec
from msgspec.structs import replace

from paceline.cib.access.masking import find_secrets, mask_document
from paceline.cib.tree import parse_cib
from paceline.commands.dispatch.rendering import with_program
from paceline.commands.history.show import chosen_entries
from paceline.commands.peers.dry_run import ring_of
from paceline.commands.peers.members import cluster_names
from paceline.commands.peers.trouble import report_problem
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.history import get_episode, missing_nodes, read_time_ms
from paceline.commands.request.incidents import entry_around, get_episode_at
from paceline.commands.request.output_format import JSON, wants_json
from paceline.commands.request.snapshots import cluster_of, timings_of
from paceline.display.overview import text
from paceline.display.overview.details import cluster_detail, find_resource_detail, node_detail
from paceline.display.overview.happenings import (
    episode_detail,
    happening_of,
    main_decisions,
    with_events,
    with_past,
)
from paceline.display.overview.records import (
    Detail,
    History,
    Kind,
    Level,
    Neighbour,
    Outlook,
    Overview,
)
from paceline.display.overview.services import with_services
from paceline.display.overview.situation import Situation, situation_of, situation_without_reasons
from paceline.display.overview.summary import overview_of, overview_without_cluster
from paceline.foresight.design.members import members_of
from paceline.foresight.failover import YES
from paceline.foresight.lost_node import foresee_loss
from paceline.history.entries import own_entries
from paceline.model.client_network import find_virtual_address
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.health.problem import Remedy
from paceline.model.history import HistoryEvent
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.secrecy.masking import Secrets
from paceline.model.state import NodeState
from paceline.model.text.plain_text import as_plain_json, as_plain_text
from paceline.model.values.node_name import find_name
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.daemon import AnswerLostError
from paceline.ports.history import RECORDS_MAX, HistoryStore
from paceline.ports.node_calls import ReadStatus, StatusRead
from paceline.ports.peers import PeerProblem
from paceline.problems.finder import find_problems
from paceline.problems.known import Known

WIDTH = 80
OTHERS_MS_MAX = 5_000
"""How long another cluster may take to answer."""

RecordT = TypeVar("RecordT")


def overview(request: Request, ports: Ports) -> Outcome:
    """Show the first look, or the closer look at one thing."""
    if request.arguments:
        detail = _detail(request, ports)
        return _show(request, detail, text.detail_lines(_for_people(request, detail), WIDTH))
    try:
        read = ports.cib.read()
        found = _secrets_of(read).mask_record(_look(read, ports)[1])
    except UnreachableError as error:
        if not ports.cib.is_live:
            raise
        is_hung = isinstance(error, AnswerLostError)
        found = _not_responding(ports) if is_hung else _not_running(ports)
    lines = _lines(_for_people(request, found), ports, is_full=request.has("full"))
    if found.services and not request.has("full"):
        hint = f"To see all resources and more history: {request.program} overview --full"
        lines += [(), *text.wrapped(hint, WIDTH)]
    return _show(request, found, lines)


def _show(request: Request, record: object, lines: Sequence[text.Line]) -> Outcome:
    if wants_json(request):
        return Outcome(text=as_plain_json(msgspec.json.encode(record)).decode())
    return Outcome(text=as_plain_text(text.as_text(lines)))


def _for_people(request: Request, record: RecordT) -> RecordT:
    """Name the program in all advice. That must be done before its lines are broken."""
    named = with_program(msgspec.json.encode(record).decode(), request.program)
    return msgspec.json.decode(named, type=type(record))


def _secrets_of(read: CibSnapshot) -> Secrets:
    return find_secrets(parse_cib(read.document), read.status)


def _lines(found: Overview, ports: Ports, *, is_full: bool = False) -> list[text.Line]:
    now_ms = ports.now_ms()
    body = text.overview_lines(found, text.Shown(is_full=is_full), WIDTH, now_ms)
    return [*text.headline_lines(found, WIDTH, now_ms), *body]


def _look(read: CibSnapshot, ports: Ports) -> tuple[Situation, Overview]:
    if ports.cib.is_live and read.status is None:
        raise refusal(
            "not-permitted", "you do not have permission to read the status (/cib/status)"
        )
    known = gather(ports, read)
    now = known.situation or situation_without_reasons(known.snapshot, known.view)
    found = with_past(overview_of(now, find_problems(known)), own_entries(known.episodes))
    found = replace(found, is_read_only=read.is_read_only, failovers=_failovers(known))
    if known.is_live and known.situation:  # A file has no results of checks and examinations.
        targets = {name: each.target for name, each in known.failovers.items()}
        found = with_services(found, now, _addresses(known), targets)
    return now, found


def _addresses(known: Known) -> dict[str, str]:
    return {
        each.id: address.ip
        for each in members_of(known.snapshot.configuration)
        if (address := find_virtual_address(each.ocf_type, each.parameters))
    }


def _failovers(known: Known) -> tuple[Outlook, ...]:
    return tuple(
        Outlook(
            service=name,
            level=Level.WELL if each.state == YES and not each.why else Level.WARNING,
            text=f"{name} {each.text}",
            caveat=each.caveat,
        )
        for name, each in known.failovers.items()
    )


def _from_history(
    ports: Ports, read: Callable[[HistoryStore], Sequence[RecordT]]
) -> Sequence[RecordT]:
    """The present is shown also where the past cannot be read; `paceline history` says why."""
    try:
        return read(ports.open_history()) if ports.cib.is_live else ()
    except InvalidRequestError:
        return ()


def _members(ports: Ports) -> tuple[str, ...]:
    try:
        return cluster_names(ports)
    except InvalidRequestError:
        return ()


def _not_responding(ports: Ports) -> Overview:
    node = ports.open_node().look.name()
    return overview_without_cluster(
        node,
        f"the Paceline daemon on {node} is not responding",
        "It is overloaded or hung, or has just ended. The services may still be running.",
        Remedy(text="See why", command="journalctl -u paceline -n 50"),
        Remedy(text="If this persists, restart it", command="systemctl restart paceline"),
    )


def _not_running(ports: Ports) -> Overview:
    node = ports.open_node().look.name()
    if not ports.files.exists(ports.corosync_conf_path):
        return Overview(
            cluster="",
            node=node,
            level=Level.OFF,
            headline="This host is not part of a cluster",
            facts=("To make one: paceline init NODE NODE...",),
        )
    others = [name for name in _members(ports) if not find_name(name, [node])]
    why = (
        f"It may still be running on other nodes: check on {' or '.join(others)}." if others else ""
    )
    start = Remedy(text="Start it", command="pcs cluster start")
    return overview_without_cluster(node, f"the cluster is not running on {node}", why, start)


def _detail(request: Request, ports: Ports) -> Detail:
    words = request.arguments
    kind, name = Kind.EPISODE if words[0] == "incident" else words[0], words[-1]
    if kind not in tuple(Kind) or len(words) != (1 if kind == Kind.CLUSTER else 2):
        raise UsageError()
    if kind == Kind.EPISODE:
        return _current_secrets(ports).mask_record(_episode(request, name, ports))
    read = ports.cib.read()
    secrets = _secrets_of(read)
    return secrets.mask_record(_present_detail(kind, name, read, secrets, ports))


def _current_secrets(ports: Ports) -> Secrets:
    """Return the secrets to mask in the history, which is shown while the cluster is down too."""
    try:
        return _secrets_of(ports.cib.read())
    except UnreachableError:
        return Secrets()


def _present_detail(
    kind: str, name: str, read: CibSnapshot, secrets: Secrets, ports: Ports
) -> Detail:
    (now, first), found = _look(read, ports), None
    if kind == Kind.CLUSTER:
        return cluster_detail(now, first)
    if kind == Kind.RESOURCE:
        root = parse_cib(read.document)
        mask_document(root, secrets)
        found = find_resource_detail(now, first, root, name)
    elif (node := now.view.node(name)) is not None:
        found = node_detail(now, first, node, _if_lost(now, node, ports))
    if found is None:
        raise refusal(f"no-such-{kind}", f"there is no {kind} '{name}'")
    events = _from_history(ports, _newest_events)
    if kind == Kind.NODE:
        own = [each for each in events if each.node == found.title and each.kind != "configured"]
    else:
        names = {part.name for part in now.parts if name in (part.name, part.top.id)}
        own = [each for each in events if base_name(each.resource) in names]
    return with_events(found, own)


def _newest_events(past: HistoryStore) -> Sequence[HistoryEvent]:
    return past.events(after=max(0, past.newest_event() - RECORDS_MAX))


def _episode(request: Request, name: str, ports: Ports) -> Detail:
    if not ports.cib.is_live:
        raise UsageError("Cannot use '-f' to show an incident: a file has no history")
    if name.startswith("@"):
        source, episode = get_episode_at(request, ports, read_time_ms(name, ports.now_ms()))
    else:
        source, episode = get_episode(ports, name)
    decided_on = [
        situation_of(cluster_of(CibSnapshot(then.configuration, "", then.status), ports.now_ms()))
        for then in (source.past.decided_on(each.moment) for each in main_decisions(episode))
        if then is not None
    ]
    entry = entry_around(request, ports, source, episode)
    return episode_detail(source.name_of(episode), episode, entry, decided_on, ports.now_ms())


def _if_lost(now: Situation, node: NodeState, ports: Ports) -> list[str]:
    """Return what the cluster would do if a member died."""
    if not node.is_online or node.kind != "member" or not now.has_reasons:
        return []
    return foresee_loss(now.snapshot, node.name, ring_of(ports, now.snapshot), timings_of(ports))


def history(request: Request, ports: Ports) -> Outcome:
    """Show what happened. It asks other members, for which the first look must never wait."""
    if request.arguments:
        raise UsageError()
    found = tuple(map(happening_of, reversed(chosen_entries(request, ports))))
    found = _current_secrets(ports).mask_record(found)
    return _show(
        request,
        History(found, tuple(missing_nodes(request))),
        list(text.happening_lines(found, WIDTH)),
    )


def others(request: Request, ports: Ports) -> Outcome:
    """Show the clusters of the hosts that this one knows, but for its own."""
    if request.arguments:
        raise UsageError()
    found = list(_neighbours(ports))
    shown = [_for_people(request, each.overview) for each in found]
    lines = [line for each in shown for line in ((), *_lines(each, ports))][1:]
    none = text.wrapped(
        "This host is not authenticated to any other cluster. To add one:  "
        f"{request.program} host auth NODE",
        WIDTH,
    )
    return _show(request, {"clusters": found}, lines or none)


def _neighbours(ports: Ports) -> Iterator[Neighbour]:
    """Yield each cluster once, as the host tells it that sees it best."""
    peers, own = ports.open_peers(), _members(ports)
    hosts = {
        each.name: each
        for each in peers.known_hosts()
        if not find_name(each.name, own) and not peers.is_local(each.name)
    }
    asked = [(name, ReadStatus(is_overview=True)) for name in sorted(hosts)]
    answers = peers.ask(asked, StatusRead, wait_ms_max=OTHERS_MS_MAX) if asked else ()
    told = [(hosts[name], _read_answer(name, answer)) for name, answer in answers]
    told = [each for each in told if each[1].level is not Level.OFF]  # arbiters, remote nodes
    nodes: list[str] = []
    clusters = set()
    for host, found in sorted(told, key=lambda each: (not each[1].columns, -each[1].level.rank)):
        names = tuple(each.name for each in found.columns)
        if not ((found.cluster, names) in clusters if names else find_name(host.name, nodes)):
            nodes += names
            clusters.add((found.cluster, names))
            yield Neighbour(address=host.address or host.name, port=host.port, overview=found)


def _read_answer(host: str, answer: StatusRead | PeerProblem) -> Overview:
    if isinstance(answer, PeerProblem):
        return overview_without_cluster(host, report_problem(host, answer).message)
    try:
        return msgspec.json.decode(answer.text, type=Overview)
    except msgspec.DecodeError:
        return overview_without_cluster(
            host, f"the release on {host} does not support this overview"
        )


COMMANDS = (
    Command(
        words="overview",
        handler=overview,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[cluster | node <node> | resource <resource id> | incident <number>]",
        options=("full", JSON),
        help="Show whether the cluster is healthy. For each problem, show its cause, when it "
        "began, and the command that fixes it.",
        details="Each service has one row. Its resources are listed only if they need attention, "
        "or with --full. For one resource or node, show the reasons for its state, its last "
        "operations and its settings; for a node, also what would happen if it failed. In "
        "place of an incident's number, @SECONDS (since 1970) names the one at that time. "
        "'paceline top' and the web UI at https://NODE:2224/ show the same information live.",
    ),
    Command(
        words="overview history",
        handler=history,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="List recent events, newest first, as the web UI shows them.",
    ),
    Command(
        words="overview others",
        handler=others,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=(JSON,),
        help="Show the health of the other clusters that this host is authenticated to ('host "
        "auth').",
    ),
)
