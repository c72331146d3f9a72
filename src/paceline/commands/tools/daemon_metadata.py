"""`pacemaker-schedulerd metadata` and its like: the options that each of Pacemaker's daemons reads.

crmsh and older releases of pcs learn the cluster's options this way. No daemon is started.
"""

from collections.abc import Sequence

from paceline import PACEMAKER_RELEASE
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS, Daemon
from paceline.cib.tree import Element
from paceline.commands.tools.contract import Said, Tool, ToolPorts
from paceline.commands.tools.documents import xml_text
from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.option_lists import list_cluster_options, list_resource_options
from paceline.commands.tools.options import Given, ToolError, Usage, parse_options


def _usage(what: str) -> Usage:
    return Usage(
        f"list {what}, as Pacemaker's daemon of this name does; this tool is not a daemon",
        forms=("metadata | version",),
        options={},
        commands=(
            ("metadata", "print the list as agent metadata"),
            ("version", "print the Pacemaker version that Paceline is compatible with"),
        ),
        examples=(("metadata", "Print the list."),),
    )


PACEMAKER_BASED = _usage("the cluster options about the CIB")
PACEMAKER_CONTROLD = _usage("the cluster options about membership and timers")
PACEMAKER_FENCED = _usage("the parameters of all fence devices")
PACEMAKER_SCHEDULERD = _usage("the cluster options about placing resources")


def _daemon(name: str, title: str, *daemons: Daemon) -> Tool:
    """Return the program that lists these daemons' options, or without any the fencer's."""

    def run(words: Sequence[str], ports: ToolPorts) -> Said:
        command = parse_options(words, ()).words
        if command == ("version",):
            return Said(f"CRM Version: {PACEMAKER_RELEASE} (Paceline)")
        if command != ("metadata",):
            raise ToolError(
                "specify 'metadata'. To start this node, run 'pcs cluster start'", EXIT_USAGE
            )
        return Said(f'<?xml version="1.0"?>\n{xml_text(_metadata(name, title, daemons, ports))}')

    run.__name__ = name
    return run


def _metadata(name: str, title: str, daemons: Sequence[Daemon], ports: ToolPorts) -> Element:
    """Return the part of `--list-options` that is one daemon's, as valid OCF 1.1 metadata."""
    kind, listed = (
        ("cluster", list_cluster_options) if daemons else ("fencing", list_resource_options)
    )
    (root,) = listed(Given({"list-options": kind}, {}, ()), ports).elements
    root.set("name", name)
    for description in root.iterchildren("longdesc", "shortdesc"):
        description.text = title
    offered = {x.name for x in CLUSTER_OPTIONS if x.listed_by in daemons and not x.is_recent}
    for holder in root.iterchildren("parameters"):
        for each in list(holder):
            option = each.get("name", "")
            del each.attrib["advanced"], each.attrib["generated"]
            if daemons and option not in offered:
                holder.remove(each)
    return root


pacemaker_based = _daemon("pacemaker-based", "CIB manager options", Daemon.CIB)
pacemaker_controld = _daemon(
    "pacemaker-controld", "Controller options", Daemon.CONTROLLER, Daemon.BOTH
)
pacemaker_fenced = _daemon("pacemaker-fenced", "Parameters of all fence devices")
pacemaker_schedulerd = _daemon(
    "pacemaker-schedulerd", "Scheduler options", Daemon.SCHEDULER, Daemon.BOTH
)
