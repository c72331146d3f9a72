"""Find mistakes in the settings of one resource: its address, its clone and its operations."""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_interface

from paceline.cib.agents.metadata import AgentAction
from paceline.cib.parse.attributes import duration_ms_or
from paceline.cib.rule_evaluation import Moment
from paceline.foresight.design.agents import Purpose
from paceline.foresight.design.members import Member
from paceline.foresight.design.mistake import Mistake
from paceline.model.configuration import AttributeSet, Operation
from paceline.model.plan import Agent
from paceline.model.values.booleans import is_false, is_true
from paceline.model.values.durations import format_duration
from paceline.scheduler.state.operation_meta import configured_meta, timeout_ms_of

Advice = Mapping[Agent, Sequence[AgentAction]]
"""The actions that each agent's metadata lists, with the timeouts that it recommends."""

_LOCAL_FILE_SYSTEMS = frozenset({
    "ext2", "ext3", "ext4", "xfs", "btrfs", "jfs", "reiserfs", "f2fs", "vfat", "exfat", "ntfs",
})  # fmt: skip
"""They assume that no other node has the device mounted."""
_EXCLUSIVE_ACCESS = ("system_id", "tagging")
_NEED_PROMOTION = ("drbd", "pgsqlms", "galera")
_NEED_NOTIFICATIONS = ("drbd", "pgsqlms")


def find_unstartable(members: Sequence[Member]) -> Iterator[str]:
    """Yield the resources whose start is certain to fail on every node."""
    for each in (*find_bad_addresses(members), *find_bad_clones(members)):
        if each.code in ("bad-address", "clone-options"):
            yield each.resources[0]


def find_bad_addresses(members: Sequence[Member]) -> Iterator[Mistake]:
    """Yield addresses that no interface can have, and those that two resources claim."""
    owners: dict[IPv4Address | IPv6Address, Member] = {}
    for member in members:
        name = "ipv6addr" if member.ocf_type == "IPv6addr" else "ip"
        text = member.parameters.get(name)
        if member.purpose is not Purpose.ADDRESS or text is None:
            continue
        if found := _address_fault(text, member.parameters.get("cidr_netmask", ""), name):
            yield _bad_address(member, *found)
            continue
        first = owners.setdefault(ip_address(text), member)
        if first is not member:
            title = f"{member.id} and {first.id} both have the address {text}"
            yield Mistake(
                code="duplicate-address",
                resources=(member.id, first.id),
                title=title,
                consequence="Each takes the other's address for its own, and stops it.",
                remedy=f"Give {member.id} another address",
                commands=(f"pcs resource update {member.id} {name}=ADDRESS",),
                is_certain=True,
            )


def _address_fault(text: str, mask: str, name: str) -> tuple[str, str] | None:
    """Return what is wrong, and the parameters that correct it."""
    try:
        address = ip_interface(text)
    except ValueError:
        return f"{name}={text} is not an IP address", f"{name}=ADDRESS"
    if "/" in text:
        correct = f"{name}={address.ip} cidr_netmask={address.network.prefixlen}"
        return f"{name}={text} includes the prefix length, which belongs in cidr_netmask", correct
    try:
        network = ip_interface(f"{text}/{mask}").network if mask else address.network
    except ValueError:
        return f"cidr_netmask={mask} is not a prefix length for {text}", "cidr_netmask=LENGTH"
    ends = (network.network_address, network.broadcast_address)
    is_end = address.version == 4 and network.num_addresses > 2 and address.ip in ends
    if is_end or address.ip.is_multicast or address.ip.is_unspecified:
        return f"{name}={text} is not the address of a host in {network}", f"{name}=ADDRESS"
    return None


def _bad_address(member: Member, fault: str, correction: str) -> Mistake:
    return Mistake(
        code="bad-address",
        resources=(member.id,),
        title=f"{member.id} has a malformed address: {fault}",
        consequence=f"{member.id} cannot work on any node.",
        remedy="Correct the address",
        commands=(f"pcs resource update {member.id} {correction}",),
        is_certain=True,
    )


def find_bad_clones(members: Sequence[Member]) -> Iterator[Mistake]:
    """Yield clones of what must run only once, and agents that lack the clone they need."""
    for member in members:
        if member.has_copies and (danger := _danger_of_copies(member)):
            yield Mistake(
                code="unsafe-clone",
                resources=(member.id,),
                title=f"{member.id} is cloned, but {danger[0]}",
                consequence=danger[1],
                remedy="Run it on one node at a time",
                commands=(f"pcs resource unclone {member.top}",),
                is_certain=True,
            )
        elif lacking := _lacking_clone_options(member):
            verb = "meta" if member.is_cloned else "clone"
            options = lacking if member.is_cloned else f"meta {lacking}"
            yield Mistake(
                code="clone-options",
                resources=(member.id,),
                title=f"{member.id} works only in a clone with {lacking}",
                consequence=f"The agent {member.ocf_type} fails without that.",
                remedy="Set the options of the clone",
                commands=(f"pcs resource {verb} {member.top} {options}",),
                is_certain=True,
            )


def _danger_of_copies(member: Member) -> tuple[str, str] | None:
    values = member.parameters
    if member.ocf_type == "Filesystem" and values.get("fstype") in _LOCAL_FILE_SYSTEMS:
        is_bind = "bind" in values.get("options", "").split(",")
        is_own_disk = is_true(values.get("force_clones")) and "drbd" not in values.get("device", "")
        if not is_bind and not is_own_disk:
            return (
                f"{values['fstype']} is not a cluster file system",
                "Mounting one disk on two nodes destroys its data; that needs gfs2 or ocfs2. If "
                "each node has a disk of its own, set force_clones=true.",
            )
    if member.ocf_type == "LVM-activate" and values.get("vg_access_mode") in _EXCLUSIVE_ACCESS:
        return (
            "its volume group can be active on one node only",
            "The instances take it from each other. Sharing it needs vg_access_mode=lvmlockd.",
        )
    if member.ocf_type == "VirtualDomain":
        return "a virtual machine must run only once", "Two copies destroy the data on its disk."
    if member.purpose is Purpose.ADDRESS and "ip" in values and values.get("nic") != "lo":
        is_shared = is_true(member.clone_meta.get("globally-unique")) or "clusterip_hash" in values
        if not is_shared and not is_true(values.get("lvs_support")):
            return "an address can be on one node only", f"Every node would claim {values['ip']}."
    return None


def _lacking_clone_options(member: Member) -> str:
    lacking = []
    if member.ocf_type in _NEED_PROMOTION and not member.is_promotable:
        lacking.append("promotable=true")
    if member.ocf_type in _NEED_NOTIFICATIONS and not is_true(member.clone_meta.get("notify")):
        lacking.append("notify=true")
    return " ".join(lacking)


def find_bad_operations(
    members: Sequence[Member], defaults: Sequence[AttributeSet], advice: Advice
) -> Iterator[Mistake]:
    """Yield resources that are not monitored, or whose timeouts are below their agent's advice."""
    for member in members:
        is_known = member.purpose in (Purpose.ADDRESS, Purpose.STORAGE, Purpose.SERVER)
        if is_known and not any(map(_is_monitor, member.primitive.operations)):
            yield Mistake(
                code="no-monitor",
                resources=(member.id,),
                title=f"{member.id} has no recurring monitor",
                consequence="If it fails, the cluster does not notice, and does not recover it.",
                remedy="Add a monitor",
                commands=(f"pcs resource op add {member.id} monitor interval=30s timeout=60s",),
            )
        actions = () if member.is_bundle else advice.get(member.primitive.agent, ())
        if short := tuple(_short_operations(member, defaults, actions)):
            yield _short_timeouts(member, short)


def _is_monitor(operation: Operation) -> bool:
    return operation.name == "monitor" and operation.interval_ms > 0


def _short_operations(
    member: Member, defaults: Sequence[AttributeSet], actions: Sequence[AgentAction]
) -> Iterator[tuple[Operation, int, int]]:
    """Yield the operations that will run with too little time, with their and the advised one."""
    configured = member.primitive.operations
    tasks = ("start", "stop", *(("promote", "demote") if member.is_promotable else ()))
    single = [
        next((e for e in configured if e.name == task), Operation(id="", name=task))
        for task in tasks
    ]
    for operation in (*single, *filter(_is_monitor, configured)):
        advised = [duration_ms_or(e.timeout, 0) for e in actions if e.name == operation.name]
        advised_ms = min(filter(None, advised), default=0)
        meta = configured_meta(
            member.primitive.agent,
            operation,
            operation.name,
            operation.interval_ms,
            defaults=defaults,
            moment=Moment(0),
        )
        if operation.name == "monitor" and "timeout" not in meta:
            continue  # The vendors' guides give many monitors only an interval.
        if timeout_ms_of(meta) < advised_ms and not is_false(meta.get("enabled")):
            yield operation, timeout_ms_of(meta), advised_ms


def _short_timeouts(member: Member, short: Sequence[tuple[Operation, int, int]]) -> Mistake:
    listed = dict.fromkeys(
        f"{each.name} {format_duration(has_ms)} instead of {format_duration(advised_ms)}"
        for each, has_ms, advised_ms in short
    )
    is_stop = any(each.name == "stop" for each, _, _ in short)
    return Mistake(
        code="short-timeout",
        resources=(member.id,),
        title=f"{member.id} has shorter timeouts than its agent advises: {', '.join(listed)}",
        consequence="On a busy node a healthy operation can time out, which counts as a failure."
        + (" A failed stop gets the node fenced." if is_stop else ""),
        remedy="Raise the timeouts",
        commands=(timeouts_command(member.id, short),),
    )


def timeouts_command(resource_id: str, short: Sequence[tuple[Operation, int, int]]) -> str:
    """Return the command that changes each operation from its first timeout to its second."""
    words = (word for each, _, ms in short for word in _with_timeout(each, ms))
    return shlex.join(("pcs", "resource", "update", resource_id, *words))


def _with_timeout(operation: Operation, timeout_ms: int) -> list[str]:
    """Return the whole operation, since `resource update` resets what it is not given."""
    options = {
        "interval": operation.interval or "0s",
        **dict(operation.attributes),
        **dict(pair for each in operation.parameters for pair in each.pairs),
        "timeout": format_duration(timeout_ms),
    }
    return ["op", operation.name, *(f"{name}={value}" for name, value in options.items())]
