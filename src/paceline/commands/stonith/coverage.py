"""`stonith coverage`: which devices can fence each node, and when that last worked."""

from msgspec import to_builtins

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import cluster_of, kept_fencings
from paceline.display.status.fence_coverage import coverage_lines, coverage_of
from paceline.display.status.view import view_of
from paceline.model.rights import Right


def show_coverage(request: Request, ports: Ports) -> Outcome:
    """Show the nodes and the devices."""
    if request.arguments:
        raise UsageError()
    is_json, now_ms = wants_json(request), ports.now_ms()
    read = ports.cib.read()
    cluster = cluster_of(read, now_ms)
    view = view_of(cluster, updated_ms=now_ms)
    found = coverage_of(
        cluster.configuration,
        view,
        kept_fencings(ports),
        cluster.status,
        is_partial=read.is_partial,
    )
    if is_json:
        return as_json(to_builtins(found))
    return Outcome(text="\n".join(coverage_lines(found, now_ms)))


COMMANDS = (
    Command(
        words="stonith coverage",
        handler=show_coverage,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        options=(JSON,),
        help="Show which devices can fence each node, their state, and when each was last fenced.",
    ),
)
