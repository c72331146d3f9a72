"""`stonith update-scsi-devices`: other disks for a device that fences by reservations on disks.

Only the fence device itself starts anew: what else runs does not depend on which disks it has. Then
every node registers itself on the disks (unfencing), so that it can go on writing to new ones.
"""

from collections.abc import Sequence
from shlex import quote

from paceline.cib.edit.option_messages import quoted
from paceline.cib.edit.resources import agent_of, find_resource, is_stonith
from paceline.cib.fencing.paused_guests import RESERVATION_AGENTS
from paceline.cib.nvsets import set_values, update_first_set
from paceline.cib.tree import Element
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.places import places_of, states_of
from paceline.model.errors import refusal
from paceline.model.rights import Right

DEVICES = "devices"
UNFENCE_MS_MAX = 300_000
HINT = (
    "You must specify either list of set devices or at least one device for add or delete/remove "
    "devices"
)


def update_devices(request: Request, ports: Ports) -> Outcome:
    """`stonith update-scsi-devices ID (set PATH... | [add PATH...] [delete|remove PATH...])`."""
    name, wanted, added, removed = _read(request.arguments)

    def change(root: Element) -> str:
        element = _get_device(root, name)
        now = _devices_of(element)
        after = wanted or _changed(request, now, added, removed)
        update_first_set(root, element, "instance_attributes", {DEVICES: ",".join(after)})
        return ""

    _get_device(read_cib(ports), name)
    if not places_of(states_of(ports, name)):
        request.findings.error(
            "not-running", f"resource '{name}' is not running on any node", advice=_why(name)
        )
    request.findings.refuse_if_errors()
    edit_cib(request, ports, change)
    if not request.has("dry-run"):
        _unfence(request, ports)
    return Outcome()


def _why(name: str) -> str:
    return f"  to find out why:  pcs why {quote(name)}"


def _read(words: Sequence[str]) -> tuple[str, list[str], list[str], list[str]]:
    """Return the id and the disks to set, to add and to remove, sorted. Raises UsageError."""
    lists: dict[str, list[str]] = {"set": [], "add": [], "remove": []}
    keyword = ""
    if len(words) < len(("id", "set")):
        raise UsageError
    for word in words[1:]:
        found = "remove" if word == "delete" else word
        if found in lists:
            keyword = found
        elif keyword:
            lists[keyword].append(word)
        else:
            raise UsageError
    has_change = bool(lists["add"] or lists["remove"])
    if bool(lists["set"]) == has_change:
        raise UsageError(hint=HINT, shows_usage=True)
    wanted, added, removed = (sorted(set(lists[name])) for name in ("set", "add", "remove"))
    return words[0], wanted, added, removed


def _get_device(root: Element, name: str) -> Element:
    """Return the fence device. Raises InvalidRequestError where it is none of its kind."""
    element = find_resource(root, name)
    if element is None:
        raise refusal("id-unknown", f"resource '{name}' does not exist")
    agent = agent_of(element).type if element.tag == "primitive" else element.tag
    if element.tag != "primitive" or not is_stonith(element) or agent not in RESERVATION_AGENTS:
        raise refusal(
            "not-scsi",
            f"Resource '{name}' is not a stonith resource or its type '{agent}' is not supported "
            f"for devices update. Supported types: {quoted(RESERVATION_AGENTS)}",
        )
    if not _devices_of(element):
        raise refusal(
            "no-devices",
            f"no '{DEVICES}' option is configured for stonith device '{name}'",
        )
    return element


def _devices_of(element: Element) -> list[str]:
    text = set_values(element, "instance_attributes").get(DEVICES, "")
    return [one.strip() for one in text.split(",") if one.strip()]


def _changed(
    request: Request, now: Sequence[str], added: Sequence[str], removed: Sequence[str]
) -> list[str]:
    findings = request.findings
    both = sorted(set(added) & set(removed))
    if both:
        findings.error(
            "both", f"Devices cannot be added and removed at the same time: {quoted(both)}"
        )
    there = sorted(set(added) & set(now))
    if there:
        findings.error("there-already", f"Devices are already configured: {quoted(there)}")
    missing = sorted(set(removed) - set(now))
    if missing:
        findings.error("not-there", f"Devices are not configured: {quoted(missing)}")
    after = sorted((set(now) | set(added)) - set(removed))
    if not after:
        findings.error("none-left", "Cannot remove all devices: at least one must remain")
    findings.stop_if_errors()
    return after


def _unfence(request: Request, ports: Ports) -> None:
    """Let every node that is online register itself on the disks."""
    nodes = ports.daemon.state("status").nodes
    online = [str(one.get("name")) for one in nodes if one.get("is_online") and one.get("node_id")]
    for node in online:
        answer = ports.daemon.fence(node, "on", client=request.program, timeout_ms=UNFENCE_MS_MAX)
        if not answer.is_ok:
            request.findings.error(
                "not-unfenced",
                f"{node}: Unfencing failed: {answer.message}",
                advice=f"  try again:  pcs stonith unfence {quote(node)}",
            )


COMMANDS = (
    Command(
        words="stonith update-scsi-devices",
        handler=update_devices,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<stonith id> (set <device-path>... | [add <device-path>...] "
        "[delete|remove <device-path>...])",
        options=("skip-offline", "request-timeout", "dry-run", "force"),
        help="Change the disks of a fence_scsi or fence_mpath device without restarting resources.",
        details="Every online node is then unfenced, which registers it on the disks.",
    ),
)
