"""The cluster of a comparison, and the episodes that are played on it. Pure.

A procedure is a few steps that end where they began. An episode is one procedure, or one inside
another: a power cut while a node is in standby, or a move during maintenance.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from random import Random

AGENT = "Service"
CLONED = ("Store", "Helper")
PLACED = {"Alone": "Alone", "Other": "Other", "Base": "Data"}
"""The resources that run on one node, each with a service that shows where."""
PROMOTABLE = "Store"
_SINGLES = ("Alone", "Other", "Data", "Database")
_TOPS = (*PLACED, "Store-clone", "Helper-clone")
_NESTED_PERCENT = 60
_FENCE_CALLS_S = (3, 10, 25)
"""From a slow BMC to a busy vCenter. All fit into the default timeout of a fencing, 60 s."""
_OPERATIONS = "op start timeout=10s stop timeout=10s monitor interval=2s timeout=5s"
_PLAIN = f"ocf:lab:{AGENT} {_OPERATIONS}"

RESOURCE_LINES = (
    "pcs resource defaults update resource-stickiness=100",
    f"pcs resource create Helper {_PLAIN} clone interleave=true",
    f"pcs resource create Store {_PLAIN} role=Unpromoted"
    " monitor interval=3s timeout=5s role=Promoted promotable",
    f"pcs resource create Alone {_PLAIN} meta migration-threshold=2",
    f"pcs resource create Other {_PLAIN}",
    f"pcs resource create Data {_PLAIN} --group Base",
    f"pcs resource create Database {_PLAIN} --group Base",
    "pcs constraint colocation add Base with Promoted Store-clone",
    "pcs constraint order promote Store-clone then start Base",
    "pcs constraint colocation add Other with Helper-clone",
    "pcs constraint order Helper-clone then Other",
)


def preference_lines(nodes: Sequence[str]) -> list[str]:
    """Return commands that leave no tie between nodes, so that placements can be compared.

    Each resource prefers another node first. The scores are far below the stickiness.
    """
    lines = []
    for first, resource in enumerate(("Base", "Alone", "Other", "Helper-clone", "regexp%^New$")):
        scores = [f"{node}={(first - n) % len(nodes) + 1}" for n, node in enumerate(nodes)]
        lines.append(f"pcs constraint location '{resource}' prefers {' '.join(scores)}")
    return lines


class Action(StrEnum):
    """What a step does. The value is its text in a report."""

    COMMAND = "{words}"
    START = "boot and start the cluster on {nodes}"
    STOP = "stop the cluster on {nodes}"
    REBOOT = "shut down and boot {nodes}"
    POWER_CUT = "power cut of {nodes}"
    HANG = "hang of {nodes}"
    PARTITION = "partition of {nodes}"
    LINK_CUT = "one link of {nodes} fails"
    KILL_MANAGER = "kill the controlling daemon on {nodes}"
    KILL_COROSYNC = "kill Corosync on {nodes}"
    CRASH = "{service} crashes"
    STOP_BY_HAND = "stop {service} by hand"
    START_BY_HAND = "start {service} by hand on {nodes}"
    MISBEHAVE = "from now on, the agent of {service} does this where it runs: {words}"
    SLOW_FENCING = "from now on, each call of a fence agent takes {words} s"
    REPAIR = "repair agents and network"


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """One command or fault. Without `nodes`, START_BY_HAND means where it was stopped by hand."""

    action: Action
    nodes: tuple[str, ...] = ()
    service: str = ""
    words: str = ""

    def __str__(self) -> str:
        """Return it as a line of a report."""
        nodes = ", ".join(self.nodes) or "the same node"
        return self.action.format(nodes=nodes, service=self.service, words=self.words)


Episode = tuple[Step, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class _Cast:
    """Whom a procedure is about."""

    nodes: tuple[str, ...]
    node: str
    single: str
    top: str


def draw_episodes(seed: int, nodes: Sequence[str], steps: int) -> list[Episode]:
    """Return episodes with at least `steps` steps.

    The first has a fencing, and the second has one with slow fence devices. A longer run begins as
    a shorter one does.
    """
    chance = Random(f"{seed}-comparison")

    def cast() -> _Cast:
        return _Cast(
            nodes=tuple(nodes),
            node=chance.choice(nodes),
            single=chance.choice(_SINGLES),
            top=chance.choice(_TOPS),
        )

    episodes = [chance.choice(_losses(cast()))]
    while sum(map(len, episodes)) < steps:
        if len(episodes) == 1:
            episodes.append(chance.choice(_slow_losses(cast())))
            continue
        family = chance.choice((_commands, _maintenance, _faults, _faults))
        episode = chance.choice(family(cast()))
        if chance.randrange(100) < _NESTED_PERCENT:
            first, *rest = chance.choice(_states(cast()))
            episode = (first, *episode, *rest)
        episodes.append(episode)
    return episodes


def _pcs(*lines: str) -> Episode:
    return tuple(Step(action=Action.COMMAND, words=f"pcs {line}") for line in lines)


def _on(action: Action, *nodes: str) -> Step:
    return Step(action=action, nodes=nodes)


def _switch(command: str, on: str, off: str = "") -> Episode:
    return _pcs(f"{command}={on}", f"{command}={off}")


def _states(cast: _Cast) -> list[Episode]:
    """Return procedures whose first step leads to a state in which a cluster may stay for days."""
    node, top = cast.node, cast.top
    return [
        _pcs(f"node standby {node}", f"node unstandby {node}"),
        _pcs(f"node maintenance {node}", f"node unmaintenance {node}"),
        _switch("property set maintenance-mode", "true", "false"),
        _switch(f"resource meta {top} maintenance", "true"),
        _pcs(f"resource unmanage {top}", f"resource manage {top}"),
        _pcs(f"resource unmanage {top} --monitor", f"resource manage {top} --monitor"),
        _pcs(f"resource disable {top}", f"resource enable {top}"),
        _pcs(f"resource ban {top} {node}", f"resource clear {top}"),
        _pcs(f"constraint location add near {top} {node} 500", "constraint remove near"),
        _switch("property set shutdown-lock", "true"),
        _switch("property set no-quorum-policy", "freeze"),
        _switch("property set no-quorum-policy", "demote"),
        _switch("property set start-failure-is-fatal", "true"),
        (_on(Action.STOP, node), _on(Action.START, *cast.nodes)),
    ]


def _commands(cast: _Cast) -> list[Episode]:
    node, single, top = cast.node, cast.single, cast.top
    banned = cast.nodes[cast.nodes.index(node) - 1]
    return [
        *_states(cast),
        _pcs(f"resource move Alone {node}"),
        _pcs(f"resource ban Alone {banned}", f"resource move Alone {node}", "resource clear Alone"),
        _pcs(f"resource move Store-clone {node} --promoted"),
        _pcs(f"resource restart {top} --wait=20"),
        _pcs(f"resource refresh {top}"),
        _pcs("resource refresh", "resource cleanup"),
        _switch(f"resource update {single} home", "/srv"),
        _switch("resource update Store home", "/srv"),
        _pcs(f"resource update {single} op monitor interval=1s timeout=6s"),
        _switch("resource meta Helper-clone clone-max", "1"),
        _switch("resource meta Store-clone notify", "true"),
        _switch("property set stop-all-resources", "true"),
        _switch(f"stonith update ipmi-{node} pcmk_monitor_timeout", "50s"),
        _pcs(f"resource create New {_PLAIN}", "resource delete New"),
        _pcs(f"resource create New {_PLAIN} --group Base", "resource delete New"),
        _pcs("resource group add Base Alone", "resource group remove Base Alone"),
        _pcs("resource group add Own Alone", "resource ungroup Own"),
        _pcs("resource clone Alone meta clone-max=1", "resource unclone Alone"),
        _pcs(
            "constraint colocation add Alone with Other -INFINITY id=apart",
            "constraint remove apart",
        ),
        _pcs(
            "constraint order Alone then Other id=after",
            "resource restart Alone --wait=20",
            "constraint remove after",
        ),
        _pcs("cluster cib /run/now.xml", "cluster cib-push /run/now.xml --config"),
        (*_pcs(f"stonith fence {node}"), _on(Action.START, node)),
    ]


def _maintenance(cast: _Cast) -> list[Episode]:
    """Return the maintenance procedures that the guides of Red Hat and SUSE describe."""
    node, nodes, single = cast.node, cast.nodes, cast.single
    standby = _pcs(f"node standby {node}", f"node unstandby {node}")
    of_node = _pcs(f"node maintenance {node}", f"node unmaintenance {node}")
    of_cluster = _switch("property set maintenance-mode", "true", "false")
    unmanaged = _pcs(f"resource unmanage {single}", f"resource manage {single}")
    of_resource = _switch("resource meta Alone maintenance", "true")
    locked = _switch("property set shutdown-lock", "true")
    restart_one = (_on(Action.STOP, node), _on(Action.START, node))
    restart_all = (_on(Action.STOP, *nodes), _on(Action.START, *nodes))
    reboot = (_on(Action.REBOOT, node), _on(Action.START, node))
    stop = Step(action=Action.STOP_BY_HAND, service=single)
    start = Step(action=Action.START_BY_HAND, service=single)
    switchover = (replace(stop, service="Alone"), replace(start, service="Alone", nodes=(node,)))
    upgrade = (stop, *_pcs(f"resource update {single} home=/srv"), start)

    def during(state: Episode, *steps: Step) -> Episode:
        return (state[0], *steps, *state[1:])

    return [
        reboot,
        restart_all,
        during(standby, *reboot),
        during(locked, *reboot),
        during(of_node, *restart_one),
        during(of_node, *reboot),
        during(of_cluster, *restart_one),
        during(of_cluster, *restart_all),
        during(of_cluster, *reboot),
        during(of_cluster, stop),
        during(of_cluster, *upgrade, *_pcs("resource refresh")),
        during(unmanaged, stop, start, *_pcs(f"resource cleanup {single}")),
        during(of_resource, *switchover, *_pcs("resource refresh Alone")),
    ]


def _losses(cast: _Cast) -> list[Episode]:
    """Return the faults after which a node must be fenced."""
    node, start = cast.node, _on(Action.START, *cast.nodes)
    return [
        (_on(Action.KILL_COROSYNC, node), start),
        (_on(Action.POWER_CUT, node), start),
        (_on(Action.HANG, node), start),
        (_on(Action.PARTITION, node), Step(action=Action.REPAIR), start),
    ]


def _slow_losses(cast: _Cast, calls_s: Sequence[int] = _FENCE_CALLS_S) -> list[Episode]:
    """Return the same faults, with fence devices that are slow until the node is fenced."""
    repair = Step(action=Action.REPAIR)
    return [
        (Step(action=Action.SLOW_FENCING, words=str(call_s)), loss, repair, start)
        for call_s in calls_s
        for loss, *_, start in _losses(cast)
    ]


def _faults(cast: _Cast) -> list[Episode]:
    node, nodes, single = cast.node, cast.nodes, cast.single
    repair, start = Step(action=Action.REPAIR), _on(Action.START, *nodes)
    cleanup = _pcs("resource cleanup")
    crash = Step(action=Action.CRASH, service=single)
    blackout = _on(Action.POWER_CUT, *nodes)
    disable, enable = _pcs(f"resource disable {single}", f"resource enable {single}")

    def misbehave(words: str, service: str = single) -> Step:
        return Step(action=Action.MISBEHAVE, service=service, words=words)

    return [
        (crash, crash, *cleanup),
        (replace(crash, service=PROMOTABLE), *cleanup),
        (replace(crash, service="Helper"), *cleanup),
        (misbehave("fail start"), crash, repair, *cleanup),
        (misbehave("fail stop"), disable, repair, start, enable),
        (misbehave("fail promote", PROMOTABLE), replace(crash, service=PROMOTABLE), repair),
        (_on(Action.KILL_MANAGER, node), start),
        (_on(Action.KILL_MANAGER, *nodes), start),
        *_losses(cast),
        *_slow_losses(cast, _FENCE_CALLS_S[:1]),
        (_on(Action.LINK_CUT, node), repair),
        (blackout, start),
        (blackout, _on(Action.START, *(other for other in nodes if other != node)), start),
    ]
