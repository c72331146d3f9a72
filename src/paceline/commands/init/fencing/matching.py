"""Find the plug that switches a node. Pure. A wrong plug would power off the wrong machine."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.machine_uuid import is_same_uuid, is_uuid
from paceline.model.values.node_name import is_host_name_of
from paceline.ports.setup_calls import Plug

LISTED_MAX = 20


class Match(NamedTuple):
    """A node's plug, and whether its UUID is the node's."""

    plug: Plug
    is_confirmed: bool


def distinct_uuids(uuids: Mapping[str, str]) -> dict[str, str]:
    """Return the UUIDs, by node, that identify it. Cloned virtual machines may share one."""
    return {
        node: uuid
        for node, uuid in uuids.items()
        if sum(is_same_uuid(uuid, other) for other in uuids.values()) == 1
    }


def find_plug(
    node: str, uuids: Mapping[str, str], plugs: Sequence[Plug], *, given: str, is_bmc: bool
) -> Match | None:
    """Return the plug that was `given`, else the one with the node's UUID, else with its name.

    None means that the user must say. Raises InvalidRequestError for a plug that must be wrong.
    """
    uuid = uuids.get(node, "")
    by_uuid = [plug for plug in plugs if is_same_uuid(plug.uuid, uuid)]
    if given:
        found = [plug for plug in plugs if plug.id == given]
        found = found or [plug for plug in plugs if plug.name == given]
        if not found:
            raise _wrong(node, f"there is no plug '{given}'", f"  the device has: {listed(plugs)}")
        if len(by_uuid) == 1 and not found[0].uuid:  # libvirt does not list the UUIDs of names.
            found = by_uuid
    elif by_uuid or (is_bmc and len(plugs) == 1):
        found = by_uuid or list(plugs)
    else:
        named = (plug for plug in plugs if plug.name and is_host_name_of(node, plug.name))
        found = [plug for plug in named if not (uuid and is_uuid(plug.uuid))]
    if not found or (len(found) > 1 and not given):
        return None
    plug = found[0]
    if len(found) > 1 or sum(each.id == plug.id for each in plugs) > 1:
        why = f"several machines are called '{plug.name}', so the agent could switch the wrong one"
        raise _wrong(node, why, "  give the virtual machine a unique name")
    _check(node, uuids, plug, is_bmc=is_bmc)
    return Match(plug, plug in by_uuid)


def _check(node: str, uuids: Mapping[str, str], plug: Plug, *, is_bmc: bool) -> None:
    what = "this BMC" if is_bmc else f"the plug '{plug.id}'"
    for other, uuid in uuids.items():
        if other != node and is_same_uuid(plug.uuid, uuid):
            raise _wrong(node, f"{what} controls {other}, not {node} (UUID {uuid})")
    # Many BMCs report an identifier that is not the one in SMBIOS.
    is_comparable = not is_bmc and node in uuids and is_uuid(plug.uuid)
    if is_comparable and not is_same_uuid(plug.uuid, uuids[node]):
        why = f"{what} is another machine: its UUID is {plug.uuid}, and {node} has {uuids[node]}"
        raise _wrong(node, why)
    if "," in plug.id:
        why = f"the fence agent would take '{plug.id}' for several plugs"
        raise _wrong(node, why, "  remove the comma from the virtual machine's name")


def listed(plugs: Sequence[Plug]) -> str:
    """Return the plugs as a list for people."""
    shown = [p.id if p.name in ("", p.id) else f"{p.id} ({p.name})" for p in plugs[:LISTED_MAX]]
    more = f" and {len(plugs) - LISTED_MAX} more" if len(plugs) > LISTED_MAX else ""
    return (", ".join(shown) or "no machines") + more


def _wrong(node: str, why: str, advice: str = "") -> InvalidRequestError:
    return refusal("wrong-plug", f"cannot fence {node}: {why}", advice=advice)
