"""What can be done to a thing. Each offer is a command line, and that very line is what is run."""

import re
import shlex
from collections.abc import Iterator, Sequence

from paceline.display.overview.records import (
    CLEAN_UP,
    END_MAINTENANCE,
    END_STANDBY,
    FENCE,
    MAINTENANCE,
    MOVE,
    STANDBY,
    START,
    STOP,
    Choice,
    Offer,
)
from paceline.display.overview.situation import Part
from paceline.display.status.view import StatusView, places
from paceline.model.state import NodeState

LIFETIMES = (
    ("for 1 hour", "1h"), ("for 15 minutes", "15min"), ("for 4 hours", "4h"), ("for a day", "24h"),
)  # fmt: skip
_SYNC = re.compile(r"paceline service sync [\w.-]+ --from [\w.-]+")
_REMEDIES = {
    "pcs resource cleanup ": CLEAN_UP,
    "pcs stonith cleanup ": CLEAN_UP,
    "pcs stonith history cleanup ": "Clear history",
    "pcs cluster start ": START,
    "pcs resource restart ": "Restart",
    "paceline service restart ": "Restart",
    "pcs resource clear ": "Clear ban or move",
    "pcs resource enable ": START,
    "pcs stonith enable ": START,
    "pcs resource manage ": "Manage",
    "pcs node unstandby ": END_STANDBY,
    "paceline service unmaintenance ": END_MAINTENANCE,
    "pcs node unmaintenance ": END_MAINTENANCE,
}


def command_line(*words: str) -> str:
    """Return what a person would type."""
    return shlex.join(("pcs", *words))


def offer(label: str, *words: str, is_harsh: bool = False) -> Offer:
    """Return an offer with one way to do it."""
    return Offer(label=label, choices=(Choice("", command_line(*words)),), is_harsh=is_harsh)


def find_offer(command: str) -> Offer | None:
    """Return the offer that runs a remedy's command, if that is a simple and safe action."""
    if _SYNC.fullmatch(
        command
    ):  # Its preview shows the files, and takes the place of the question.
        return Offer(label="Sync files", choices=(Choice("", f"{command} --yes"),))
    for begin, label in _REMEDIES.items():
        if f"{command} ".startswith(begin) and not set(command) & set(";&|"):
            return Offer(label=label, choices=(Choice("", command),))
    return None


def cluster_offers(view: StatusView) -> Iterator[Offer]:
    """Yield what can be done to all of it."""
    yield Offer(label=MAINTENANCE, choices=_for_a_while("maintenance", "--all"))
    if any(node.in_maintenance for node in view.nodes):
        yield offer(END_MAINTENANCE, "node", "unmaintenance", "--all")
    yield offer(CLEAN_UP, "resource", "cleanup")


def node_offers(node: NodeState, view: StatusView) -> Iterator[Offer]:
    """Yield what can be done to a node."""
    name = node.name
    if node.kind == "member" and not node.is_online and not node.is_pending:
        yield offer(START, "cluster", "start", name)
    if node.is_standby:
        yield offer(END_STANDBY, "node", "unstandby", name)
    else:
        for_good = Choice("until you end it", command_line("node", "standby", name))
        yield Offer(label=STANDBY, choices=(for_good, *_for_a_while("standby", name)))
    if node.in_maintenance:
        yield offer(END_MAINTENANCE, "node", "unmaintenance", name)
    else:
        yield Offer(label=MAINTENANCE, choices=_for_a_while("maintenance", name))
    yield offer(CLEAN_UP, "resource", "cleanup", f"node={name}")
    if view.has_devices or view.has_watchdogs:
        reboot = Choice("reboot the node", command_line("stonith", "fence", name))
        off = Choice("power the node off", command_line("stonith", "fence", name, "--off"))
        yield Offer(label=FENCE, choices=(reboot, off), is_harsh=True)


def _for_a_while(verb: str, nodes: str) -> tuple[Choice, ...]:
    return tuple(
        Choice(label, command_line("node", verb, nodes, f"lifetime={lifetime}"))
        for label, lifetime in LIFETIMES
    )


def resource_offers(name: str, parts: Sequence[Part], view: StatusView) -> Iterator[Offer]:
    """Yield what can be done to the resource that has these parts, at least one."""
    area, top = parts[0].area, parts[0].top.id
    if area == "resource" and (moves := _moves(parts, view)):
        yield Offer(label=MOVE, choices=moves)
    disabled = _find_disabled(parts)
    if area == "resource" and not disabled and any(places(part.state) for part in parts):
        yield offer("Restart", "resource", "restart", name, is_harsh=True)
    if held := next((each for each in (name, top) if each in view.moved), ""):
        yield offer("Clear ban or move", "resource", "clear", held)
    if disabled:
        yield offer(START, area, "enable", *disabled)
    if not all(part.has_cause("target-role") for part in parts):
        yield offer(STOP, area, "disable", name, is_harsh=True)
    yield offer(CLEAN_UP, area, "cleanup", name)


def _find_disabled(parts: Sequence[Part]) -> list[str]:
    """Return the resources whose target-role keeps these stopped: it may be their group's."""
    return sorted(
        {
            part.top.id if dict(cause.facts).get("by") == part.top.id else part.name
            for part in parts
            for cause in part.reasons.causes
            if cause.code == "target-role" and "temporary" not in dict(cause.facts)
        }
    )


def _moves(parts: Sequence[Part], view: StatusView) -> tuple[Choice, ...]:
    """Return the ways to move: a group as a whole, of a clone the promoted role only."""
    top = parts[0].top
    active = [on for part in parts for on in places(part.state)]
    if not active or (top.kind in ("clone", "bundle") and not top.is_promotable):
        return ()
    role = ("--promoted",) if top.is_promotable else ()
    there = {on.node for on in active if not role or on.role == "Promoted"}
    free = [
        node.name
        for node in view.nodes
        if node.is_online and not (node.is_standby or node.in_maintenance)
        if node.name not in there and node.name not in view.replicas
    ]
    return tuple(
        Choice(f"to {node}{how}", command_line("resource", verb, top.id, node, *role))
        for verb, how in (
            ("move", ""),
            ("move-with-constraint", ", and keep it there with a constraint"),
        )
        for node in free
    )
