"""`foresee`: what every single and double fault would do to this configuration."""

from collections.abc import Callable, Mapping, Sequence
from shlex import quote

import msgspec

from paceline.commands.peers.dry_run import ring_of
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.running_votes import with_daemons
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.design import design_of
from paceline.commands.request.no_daemon import why_no_daemon
from paceline.commands.request.output_format import JSON, as_json, output_format, wants_json
from paceline.commands.request.snapshots import cluster_of, timings_of
from paceline.foresight.input import snapshot_of_input
from paceline.foresight.survey.faults import RACK_ATTRIBUTES, FaultKind, all_faults, find_racks
from paceline.foresight.survey.report import survey_page, survey_record, survey_text
from paceline.foresight.survey.ring import Ring, assumed_ring, find_ring, present_ring
from paceline.foresight.survey.steady import Steady, come_to_rest, members_of
from paceline.foresight.survey.survey import Spread, survey
from paceline.foresight.survey.table import table_record, table_text
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.history import Timings
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.snapshot import Snapshot
from paceline.model.values.node_name import find_name
from paceline.ports.processors import Item, Processors, Result

BAR_WIDTH = 25
RESOURCES_MAX = 10
"""`foresee table` has one processor and must answer soon. With more resources it simulates only
the present placement, and the failures of only those resources that are named."""


def foresee(request: Request, ports: Ports) -> Outcome:
    """Play all cases, and tell what was found."""
    if request.arguments:
        raise UsageError()
    wanted = output_format(request, ("html", "json", "text"))
    _, steady = read_steady(
        ports,
        request.value("f"),
        has_conf=request.has("corosync_conf"),
        times=request.value("times"),
    )
    racks = _racks(steady, request.value("racks"))
    spread = _spread(request, ports.open_processors())
    only = {_subject(steady, racks, request.options["only"])} if request.has("only") else None
    found = survey(steady, racks, spread, has_doubles=not request.has("single"), only=only)
    if only is None:
        found = msgspec.structs.replace(found, design=design_of(steady.snapshot, ports.agents))
    status = 1 if found.mistakes else 0
    if wanted == "json":
        return as_json(survey_record(found), status=status)
    if wanted == "html":
        return Outcome(text=survey_page(found), status=status)
    return Outcome(text=survey_text(found, is_full=request.has("full")), status=status)


def foresee_table(request: Request, ports: Ports) -> Outcome:
    """Show each single failure's outcome for each service. The web UI runs this."""
    is_json = wants_json(request)
    _, steady = read_steady(ports, None, has_conf=False, times=None)
    racks = _racks(steady, None)
    faults = all_faults(steady, racks)
    resources = {base_name(each.subject) for each in faults if each.kind is FaultKind.SERVICE}
    for name in request.arguments:
        if name not in resources:
            raise refusal("no-such-subject", f"'{name}' is not a running primitive resource")
    skipped = resources - set(request.arguments) if len(resources) > RESOURCES_MAX else set()
    only = {base_name(each.subject) for each in faults} - skipped if skipped else None
    found = survey(steady, racks, _spread(request, map), has_doubles=False, only=only)
    if not is_json:
        note = f"\nThe failures of {len(skipped)} resources were skipped. Name those that you want."
        return Outcome(text=table_text(found) + note * bool(skipped))
    found = msgspec.structs.replace(found, design=design_of(steady.snapshot, ports.agents))
    return as_json({**survey_record(found), **table_record(found), "skipped": sorted(skipped)})


def _spread(request: Request, processors: Processors) -> Spread:
    """Return a way to do the work on these processors, with a progress bar."""

    def spread(what: str, do: Callable[[Item], Result], items: Sequence[Item]) -> list[Result]:
        done: list[Result] = []
        with request.waits.saying(lambda: [_bar(what, len(done), len(items))]):
            for result in processors(do, items):
                done += [result]
        return done

    return spread


def read_steady(
    ports: Ports, file: str | None, *, has_conf: bool, times: str | None
) -> tuple[bytes, Steady]:
    """Return the CIB of the cluster or of `file`, and that cluster at rest.

    This node's corosync.conf counts for a file that is about the same nodes.
    `has_conf`: a corosync.conf was named. `times`: a file of measured times.
    Raises InvalidRequestError.
    """
    advice = "  on a running node, save the configuration:  pcs cluster cib FILE; then use  -f FILE"
    if file is not None and not ports.files.exists(file):
        raise refusal("no-such-file", f"file '{file}' does not exist", advice=advice)
    try:
        read = ports.cib.read()
    except UnreachableError as error:
        raise refusal("not-running", why_no_daemon(error), advice=advice) from error
    if ports.cib.is_live:
        snapshot = cluster_of(read, ports.now_ms())
    else:
        snapshot = snapshot_of_input(read.document, ports.now_ms())
    ring = _find_ring(ports, snapshot, has_conf=has_conf) or assumed_ring(members_of(snapshot))
    if ports.cib.is_live:
        ring = ring_of(ports, snapshot)
    elif any(node.is_online for node in snapshot.status.nodes):
        ring = with_daemons(present_ring(snapshot, ring), snapshot.status)
    if not ring.votes:
        advice = "  specify a corosync.conf that lists them:  --corosync_conf FILE"
        raise refusal("no-nodes", "the configuration has no nodes", advice=advice)
    return read.document, come_to_rest(snapshot, ring, _timings(ports, times))


def _subject(steady: Steady, racks: Mapping[str, tuple[str, ...]], name: str) -> str:
    """Return the node or resource that `--only` names. Raises InvalidRequestError."""
    known = dict.fromkeys(
        base_name(f.subject) for f in all_faults(steady, racks) if f.nodes or f.devices
    )
    if found := name if name in known else find_name(name, steady.online):
        return found
    raise refusal(
        "no-such-subject",
        f"'{name}' is not an online node, a running primitive resource or a fence device",
        advice=f"  --only takes one of: {', '.join(known)}",
    )


def _bar(what: str, done: int, total: int) -> str:
    percent = 100 * done // max(1, total)
    return f"[{'#' * (BAR_WIDTH * percent // 100):.<{BAR_WIDTH}}] {percent} % of the {what}"


def _find_ring(ports: Ports, snapshot: Snapshot, *, has_conf: bool) -> Ring | None:
    members = members_of(snapshot)
    ids = {node.id: str(node.name) for node in snapshot.configuration.nodes}
    try:
        ring = find_ring(read_cluster_conf(ports), members, ids) if members or has_conf else None
    except InvalidRequestError:
        if has_conf:
            raise
        return None
    if ring is None and has_conf:
        raise refusal(
            "other-cluster",
            f"'{ports.corosync_conf_path}' does not list all of the nodes {', '.join(members)}",
            advice="  specify the corosync.conf of the same cluster, or omit --corosync_conf",
        )
    return ring


def _timings(ports: Ports, path: str | None) -> Timings:
    if path is None:
        return timings_of(ports)
    advice = "  on a node of the cluster:  paceline history times --output-format=json >FILE"
    try:
        timings = msgspec.json.decode(ports.files.read(path), type=Timings)
    except (OSError, ValueError, msgspec.DecodeError) as error:
        raise refusal("no-times", f"'{path}' cannot be read: {error}", advice=advice) from error
    if timings == Timings():
        raise refusal("no-times", f"'{path}' contains no measured times", advice=advice)
    return timings


def _racks(steady: Steady, attribute: str | None) -> dict[str, tuple[str, ...]]:
    if attribute is None:
        return find_racks(steady, RACK_ATTRIBUTES)
    if not (racks := find_racks(steady, (attribute,))):
        raise refusal(
            "no-racks",
            f"the node attribute '{attribute}' does not divide the nodes into racks",
            advice=f"  set it for each node:  pcs node attribute NODE {quote(attribute)}=NAME",
        )
    return racks


COMMANDS = (
    Command(
        words="foresee",
        handler=foresee,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.READ,
        is_in_place=True,
        options=(
            "racks=<attribute>",
            "times=<file>",
            "single",
            "only=<node or resource>",
            "full",
            "output-format=text|json|html",
        ),
        help="Simulate every single and double failure, and report which services would be down, "
        "for how long, why, and what to change.",
        details="The cluster is not changed. Nodes with the same value of the --racks attribute "
        f"fail together (by default, each of {', '.join(RACK_ATTRIBUTES)}). --single skips double "
        "failures, and --full shows every case. --only simulates just the single failures of one "
        "node or resource, from the present placement. "
        "--times reads measured times from a file written "
        "by `history times --output-format=json`. The exit status is 1 if a configuration "
        "mistake is found.",
    ),
    Command(
        words="foresee table",
        handler=foresee_table,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        arguments="[<resource id>]...",
        options=(JSON,),
        help="List every single failure with the downtime that it would cause for each service.",
        details=f"The cluster is not changed. With more than {RESOURCES_MAX} resources, only those "
        "that you name are made to fail, beside the nodes, links and fence devices. The JSON "
        "output also has the reasons, and the result of the design check.",
    ),
)
