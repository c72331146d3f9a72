"""`graph`: what runs with, after or apart from what, and what blocks a stopped resource."""

import msgspec
from msgspec.structs import replace

from paceline.cib.access.masking import find_secrets
from paceline.cib.tree import parse_cib
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request
from paceline.commands.request.output_format import output_format
from paceline.commands.request.snapshots import cluster_of
from paceline.display.graph.build import graph_of
from paceline.display.graph.dot import graph_dot
from paceline.display.graph.records import Graph
from paceline.display.graph.svg import graph_svg
from paceline.display.graph.text import graph_text
from paceline.display.overview.situation import situation_of, situation_without_reasons
from paceline.display.status.view import view_of
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.text.plain_text import as_plain_record


def _graph_json(found: Graph) -> str:
    return msgspec.json.encode(found).decode()


_FORMATS = {"text": graph_text, "svg": graph_svg, "dot": graph_dot, "json": _graph_json}


def graph(request: Request, ports: Ports) -> Outcome:
    """Show the whole graph, or the part around some resources."""
    show = _FORMATS[output_format(request, tuple(sorted(_FORMATS)))]
    read, now_ms = ports.cib.read(), ports.now_ms()
    if ports.cib.is_live and read.status is None:
        raise refusal(
            "not-permitted", "you do not have permission to read the status (/cib/status)"
        )
    snapshot = cluster_of(read, now_ms)
    if read.is_partial:
        now = situation_without_reasons(snapshot, view_of(snapshot, updated_ms=now_ms))
    else:
        now = situation_of(snapshot)
    found = graph_of(now, request.arguments)
    # Reasons quote agents, which may print a password.
    secrets = find_secrets(parse_cib(read.document), read.status)
    masked = tuple(replace(each, reason=secrets.mask(each.reason)) for each in found.blockages)
    return Outcome(text=show(as_plain_record(replace(found, blockages=masked))))


COMMANDS = (
    Command(
        words="graph",
        handler=graph,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<resource id>]...",
        options=(f"output-format={'|'.join(_FORMATS)}",),
        help="Show which resources run with, after or apart from each other, and what blocks "
        "those that are stopped.",
        details="Given resources, show only what they need and what needs them. The format svg is "
        "a picture for a browser or a document, and dot is input for Graphviz.",
    ),
)
