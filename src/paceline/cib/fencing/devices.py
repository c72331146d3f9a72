"""Which fence devices can fence a node, in which order, with which parameters.

The words are those of fence devices' special parameters (pcmk_host_list, pcmk_host_map,
pcmk_host_check, pcmk_delay_base, pcmk_delay_max, pcmk_TASK_action, pcmk_TASK_timeout,
pcmk_TASK_retries, pcmk_host_argument, priority). Source: man pacemaker-fenced.
"""

import re
from collections.abc import Iterator, Sequence
from enum import StrEnum
from functools import reduce

from msgspec import Struct

from paceline.cib.parse.attributes import number_or
from paceline.cib.parse.options import possible_values
from paceline.model.configuration import (
    AttributeSet,
    Bundle,
    Clone,
    Configuration,
    ConfiguredResource,
    FencingLevel,
    Group,
    LocationConstraint,
    Primitive,
)
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.status import FencingRecord
from paceline.model.values.booleans import parse_flag
from paceline.model.values.durations import parse_duration_ms
from paceline.model.values.node_name import find_name, is_same_name
from paceline.model.values.numbers import clamped_int
from paceline.model.values.patterns import parse_pattern
from paceline.model.values.scores import add_scores

RETRIES = 2
"""How often a device is tried in all, where the device does not say (pcmk_TASK_retries)."""
RETRIES_MAX = 10
CONNECT_MS_MAX = 120_000
"""Linux gives up a connection after about this time. A command with a longer timeout needs the rest
to wait for the power to go off."""
HEURISTICS = "fence_heuristics_"
"""Agents that only say whether others may fence: alone they switch nothing off."""
KDUMP = "fence_kdump"
"""It only listens for the message of a node that has crashed and is saving its memory."""
SELF_FENCING_AGENTS = ("fence_sbd", "external/sbd", "fence_watchdog")
"""These rely on a service on the target, which a clean leave has stopped."""
AT_ONCE = 1
"""How much a device is asked at once, where it does not say (pcmk_action_limit)."""
_SPECIAL = re.compile(r"pcmk_\w+|priority|provides|stonith-timeout")
_INCIDENT_ENDS = ("done", "cancelled")
_PLUG_NAMES = ("port", "plug")
_ANY_TARGET = ("", "dynamic")
_NO_FENCING = frozenset(
    {"", "reboot", "on", "status", "monitor", "list", "list-status", "metadata", "validate-all"}
)
"""Values of the old parameter `action` that replace nothing. All but `reboot` would succeed
without fencing the node."""
_ESCAPED = re.compile(r"\\(.)")
_MAPPED = re.compile(r"((?:\\.|[^\s;:=])+)\s*[:=]\s*((?:\\.|[^\s;])+)")
_SEPARATORS = re.compile(r"[\s,;]+")
_Parents = tuple[Group | Clone | Bundle, ...]


class HostCheck(StrEnum):
    """How it is found out whether a device can fence a node."""

    STATIC = "static-list"
    DYNAMIC = "dynamic-list"
    STATUS = "status"
    NONE = "none"


class FenceDevice(Struct, frozen=True, gc=False, kw_only=True):
    """One configured device: `parameters` are the agent's own, `special` the others."""

    id: ResourceId
    agent_type: str
    parameters: tuple[tuple[str, str], ...]
    special: tuple[tuple[str, str], ...]
    priority: int = 0
    is_unfencing: bool = False
    """It shuts nodes out (of a disk, a network) and lets them in again; they may run on."""
    parents: tuple[ResourceId, ...] = ()
    """The group and the clone that it is in, the outermost last."""

    def find_special(self, name: str) -> str | None:
        """Return a special parameter's value."""
        return next((value for key, value in self.special if key == name), None)

    @property
    def address(self) -> str:
        """The IP address or host name at which the agent contacts the device; "" if it has none."""
        parameters = dict(self.parameters)
        return parameters.get("ip") or parameters.get("ipaddr", "")

    @property
    def host_map(self) -> dict[str, str]:
        """The plugs of nodes, by node name (`node1:1,2;node2:3`)."""
        return _read_map(self.find_special("pcmk_host_map") or "")

    def plug_of(self, target: str) -> str:
        """Return the node's plug; without one its name."""
        plugs = self.host_map
        return plugs.get(find_name(target, plugs) or "", target)

    @property
    def hosts(self) -> tuple[str, ...]:
        """The nodes that the configuration says the device can fence."""
        listed = _SEPARATORS.split(self.find_special("pcmk_host_list") or "")
        return tuple(dict.fromkeys([*(name for name in listed if name), *self.host_map]))

    @property
    def host_check(self) -> HostCheck:
        """How to find out whether it can fence a node: its lists, where it has any."""
        word = (self.find_special("pcmk_host_check") or "").lower()
        for check in HostCheck:
            if word == check.value:
                return check
        return HostCheck.STATIC if self.hosts else HostCheck.DYNAMIC

    def action_for(self, task: str) -> str:
        """Return the agent's word for a task."""
        if chosen := self.find_special(f"pcmk_{task}_action"):
            return chosen
        # Old configurations say `action=off` for what is `pcmk_reboot_action=off` today.
        old = dict(self.parameters).get("action", "")
        return old if task in ("reboot", "off") and old.lower() not in _NO_FENCING else task

    @property
    def only_observes(self) -> bool:
        """Say whether its `off` does nothing to the target."""
        return self.agent_type == KDUMP or self.agent_type.startswith(HEURISTICS)

    @property
    def switches_power(self) -> bool:
        """Say whether it is a device outside the nodes that knows and switches their power."""
        is_self_fencing = self.agent_type in SELF_FENCING_AGENTS
        return not (self.is_unfencing or is_self_fencing or self.only_observes)

    @property
    def leaves_off(self) -> bool:
        """Say whether the administrator chose that a reboot only switches the node off."""
        return self.action_for("reboot").lower() in ("off", "poweroff")

    def timeout_ms(self, task: str, default_ms: int) -> int:
        """Return the time limit of one run."""
        return _duration(self.find_special(f"pcmk_{task}_timeout"), default_ms)

    def question_timeout_ms(self, command: str, default_ms: int) -> int:
        """Return how long `status` may take: by default, as long as the command after it."""
        return self.timeout_ms("status", min(self.timeout_ms(command, default_ms), CONNECT_MS_MAX))

    def retries(self, task: str) -> int:
        """Return how often it is tried in all. A question is repeated only on request."""
        word = self.find_special(f"pcmk_{task}_retries") or ""
        default = 1 if task in ("list", "status") else RETRIES
        return min(RETRIES_MAX, max(1, clamped_int(word))) if word.isdecimal() else default

    @property
    def at_once(self) -> int:
        """How many of its actions may run beside one another; 0: any number."""
        word = self.find_special("pcmk_action_limit") or ""
        return max(0, number_or(word, AT_ONCE) or AT_ONCE)

    def delay_ms(self, target: str, rank: int, ranks: int) -> int:
        """Return how long to wait before an off or reboot.

        Between pcmk_delay_base and pcmk_delay_max Pacemaker takes a random value; here the
        executor's rank among the nodes decides, so that two nodes never take the same.
        """
        base_ms = _duration(_for_target(self.find_special("pcmk_delay_base"), target), 0)
        max_ms = _duration(self.find_special("pcmk_delay_max"), 0)
        base_ms = min(base_ms, max_ms) if max_ms else base_ms
        spread_ms = max(0, max_ms - base_ms)
        return base_ms + (spread_ms * rank // (ranks - 1) if ranks > 1 else 0)

    @property
    def has_delay(self) -> bool:
        """Say whether the administrator chose a delay."""
        return any(name in ("pcmk_delay_base", "pcmk_delay_max") for name, _ in self.special)

    def parameters_for(self, target: str) -> tuple[tuple[str, str], ...]:
        """Return what the agent gets: its own parameters, the node's name and its plug.

        A configured name or plug is kept, unless the plug is `dynamic`.
        """
        words = dict(self.parameters)
        argument = self.find_special("pcmk_host_argument") or "port"
        if argument.lower() != "none":
            # Agents take `port` and `plug` as two names of one parameter.
            names = _PLUG_NAMES if argument in _PLUG_NAMES else (argument,)
            if all(words.get(name, "").lower() in _ANY_TARGET for name in names):
                given = [name for name in names if name in words or argument == "port"]
                words |= dict.fromkeys((argument, *given), self.plug_of(target))
        words["nodename"] = words.get("nodename") or target
        return tuple(sorted(words.items()))

    def is_listed(self, target: str, output: str) -> bool:
        """Say whether the agent's list (one `PLUG,ALIAS` a line) has the node or its plug."""
        wanted = [target, *self.plug_of(target).split(",")]
        # Plugs may have blanks.
        words = (*_SEPARATORS.split(output), *map(str.strip, re.split(r"[,\n]", output)))
        return any(find_name(word, wanted) for word in words if word)


def read_devices(configuration: Configuration) -> tuple[FenceDevice, ...]:
    """Return the devices that are not disabled, by priority (highest first), then as configured."""
    found = [
        _device(primitive, parents)
        for resource in configuration.resources
        for primitive, parents in _primitives(resource)
        if primitive.agent.agent_class == "stonith" and not _is_disabled(primitive, parents)
    ]
    return tuple(sorted(found, key=lambda device: -device.priority))


def levels_for(
    configuration: Configuration,
    target: NodeName,
    attributes: tuple[tuple[str, str], ...],
    *,
    executor: NodeName | None = None,
) -> tuple[tuple[FenceDevice, ...], ...]:
    """Return the devices to try for a node, level by level; each level's go together.

    Without a topology for the node each device that may fence it is a level of its own. A level
    counts only as a whole: not where one of its devices is disabled, or may not be used by the
    `executor` (None: whoever may). Nor does one that only asks whether others may fence.
    """
    devices = read_devices(configuration)
    if executor is not None:
        devices = usable_by(configuration, devices, executor)
    return _levels_of(devices, configuration, target, attributes)


def _levels_of(
    devices: tuple[FenceDevice, ...],
    configuration: Configuration,
    target: NodeName,
    attributes: tuple[tuple[str, str], ...],
) -> tuple[tuple[FenceDevice, ...], ...]:
    by_id = {device.id: device for device in devices}
    chosen = [level for level in configuration.fencing_levels if _is_for(level, target, attributes)]
    if chosen:
        names: dict[int, list[ResourceId]] = {}
        for level in sorted(chosen, key=lambda level: level.index):
            names.setdefault(level.index, []).extend(level.devices)
        levels = [
            tuple(by_id[name] for name in dict.fromkeys(level))
            for level in names.values()
            if all(name in by_id for name in level)
        ]
    else:
        levels = [(device,) for device in devices if _may_fence(device, target)]
    return tuple(
        level
        for level in levels
        if any(not device.agent_type.startswith(HEURISTICS) for device in level)
    )


def unfencing_level(configuration: Configuration, target: NodeName) -> tuple[FenceDevice, ...]:
    """Return all devices that shut a node out: each has to let it in again, whatever its level."""
    return tuple(each for each in devices_for(configuration, target) if each.is_unfencing)


def devices_for(configuration: Configuration, target: NodeName) -> tuple[FenceDevice, ...]:
    """Return the devices that may fence a node, whether or not a fencing level names them."""
    return tuple(each for each in read_devices(configuration) if _may_fence(each, target))


def order_fencers(
    configuration: Configuration,
    target: NodeName,
    attributes: tuple[tuple[str, str], ...],
    members: Sequence[NodeName],
    records: Sequence[FencingRecord],
) -> tuple[NodeName, ...]:
    """Return which members can fence a node, best first; `members` are in the usual order.

    Who may use no level of its devices is left out. A device may be out of reach from one node
    only, so the member that failed last comes last. The number of failures does not count: those of
    an earlier incident must not keep a member from its turn.
    """
    failed_at = {
        record.executor: index
        for index, record in enumerate(records)
        if record.target == target and record.state == "failed"
    }
    ends = (i for i, x in enumerate(records) if x.target == target and x.state in _INCIDENT_ENDS)
    began_at = max(ends, default=-1)
    devices = read_devices(configuration)
    able = [
        member
        for member in members
        if _levels_of(usable_by(configuration, devices, member), configuration, target, attributes)
    ]
    return tuple(sorted(able, key=lambda member: max(began_at, failed_at.get(member, -1))))


def _may_fence(device: FenceDevice, target: NodeName) -> bool:
    """Say whether it may fence a node, as far as the configuration knows."""
    return device.host_check is not HostCheck.STATIC or find_name(target, device.hosts) is not None


def usable_by(
    configuration: Configuration, devices: tuple[FenceDevice, ...], node: NodeName
) -> tuple[FenceDevice, ...]:
    """Return the devices that constraints let a node use: those it does not have to avoid.

    Where a device runs as a resource is no matter. Rules are not looked at: they may speak of the
    time, and of attributes that a lost node has no more. In an opt-in cluster, a rule that could
    allow a device is taken to allow it.
    """
    locations = [one for one in configuration.constraints if isinstance(one, LocationConstraint)]
    here = [each for each in locations if is_same_name(each.node, node)]
    allowing = [one for one in locations if any((rule.score or 0) >= 0 for rule in one.rules)]
    symmetric = possible_values(configuration.options, "symmetric-cluster")
    is_opt_in = not any(parse_flag(value, True) for value in symmetric)

    def is_usable(device: FenceDevice) -> bool:
        scores = [each.score for each in here if _is_about(each, device)]
        if scores:
            return reduce(add_scores, scores) >= 0
        return not is_opt_in or any(_is_about(each, device) for each in allowing)

    return tuple(filter(is_usable, devices))


def _is_about(constraint: LocationConstraint, device: FenceDevice) -> bool:
    """Say whether it names the device or what that is in; a pattern is for the outermost."""
    names = (device.id, *device.parents)
    if pattern := constraint.pattern:
        return _matches(pattern.removeprefix("!"), names[-1]) != pattern.startswith("!")
    named = (*constraint.resources, *(name for one in constraint.sets for name in one.resources))
    return any(name in named for name in names)


def _matches(pattern: str, name: str) -> bool:
    try:
        return parse_pattern(pattern).search(name) is not None
    except ValueError:
        return False


def _is_for(level: FencingLevel, target: NodeName, attributes: tuple[tuple[str, str], ...]) -> bool:
    if level.target:
        return is_same_name(level.target, target)
    if level.target_pattern:
        return _matches(level.target_pattern, target)
    return dict(attributes).get(level.target_attribute) == level.target_value


def _primitives(
    resource: ConfiguredResource, parents: _Parents = ()
) -> Iterator[tuple[Primitive, _Parents]]:
    if isinstance(resource, Primitive):
        yield resource, parents
        return
    for child in resource.members if isinstance(resource, Group) else (resource.child,):
        if child is not None:
            yield from _primitives(child, (resource, *parents))


def _device(primitive: Primitive, parents: _Parents) -> FenceDevice:
    words = _flatten(primitive.parameters)
    special = {name: value for name, value in words.items() if _SPECIAL.fullmatch(name)}
    priority = special.get("priority", "0").strip()
    return FenceDevice(
        id=primitive.id,
        agent_type=primitive.agent.agent_type,
        parameters=tuple(
            sorted((name, value) for name, value in words.items() if name not in special)
        ),
        special=tuple(sorted(special.items())),
        priority=clamped_int(priority) if priority.lstrip("-").isdecimal() else 0,
        is_unfencing=_flatten(primitive.meta).get("provides") == "unfencing",
        parents=tuple(each.id for each in parents),
    )


def _is_disabled(primitive: Primitive, parents: _Parents) -> bool:
    sets = (*primitive.meta, *(one for parent in parents for one in parent.meta))
    return _flatten(sets).get("target-role", "").lower() == "stopped"


def _flatten(sets: tuple[AttributeSet, ...]) -> dict[str, str]:
    """Return the pairs of all sets without a rule; the first one counts."""
    words: dict[str, str] = {}
    for each in sets:
        if each.rule is None:
            for name, value in each.pairs:
                words.setdefault(name, value)
    return words


def _for_target(word: str | None, target: str) -> str | None:
    """Return the delay for a node where the value maps nodes (`node1:2s;node2:5s`)."""
    if word is None or ":" not in word:
        return word
    delays = _read_map(word)
    return delays.get(find_name(target, delays) or "")


def _read_map(word: str) -> dict[str, str]:
    """Return what a value says of each node: `node1:1,2; node2:3`.

    After a backslash a letter is meant as it is: `node1:plug\\ 1`.
    """
    return {
        _ESCAPED.sub(r"\1", name): _ESCAPED.sub(r"\1", to) for name, to in _MAPPED.findall(word)
    }


def _duration(word: str | None, default_ms: int) -> int:
    if word is None:
        return default_ms
    try:
        return parse_duration_ms(word)
    except ValueError:
        return default_ms
