"""What goes wrong in a run: values, drawn from the seed before it begins, so that they can be cut.

Each fault has a moment, a kind, the nodes it falls on and how long it lasts. The world carries
them out (`world`); what a kind means is said there and in docs/internals/simulator.md.
"""

from dataclasses import dataclass, replace

from paceline.sim.chance import Chance

CLASSIC: dict[str, int] = {
    "crash": 10,
    "power-all": 2,
    "cut": 10,
    "kill-daemon": 8,
    "kill-daemons": 2,
    "kill-corosync": 4,
    "stop-corosync": 3,
    "freeze": 5,
    "freeze-daemon": 5,
    "shutdown": 6,
    "reform": 3,
    "veto": 3,
    "agent": 12,
    "service-dies": 6,
    "device": 6,
    "disk-slow": 3,
    "disk-full": 3,
    "try-again": 4,
    "slow-plan": 3,
    "clock": 2,
    "ambush": 10,
}
"""What the first worlds knew, with how often it is drawn; `--faults classic` names all of them."""
KINDS: dict[str, int] = CLASSIC | {
    "split": 6,
    "one-way": 4,
    "try-again-long": 1,
    "stagger": 2,
    "device-wrong": 2,
    "disk-altered": 2,
    "disk-old": 2,
    "disk-gone": 1,
    "race": 6,
    "late-result": 4,
    "role-agent": 8,
    "ticket": 4,
    "release": 4,
    "add-node": 2,
    "remove-node": 2,
}
"""Every kind with how often it is drawn."""
SWARM_KINDS: dict[str, int] = {
    "slow-stop": 25,
    "interrupt": 25,
    "cold-start": 12,
    "cut-and-stop": 6,
    "wrong-clock": 8,
    "run-full": 6,
    "switch": 14,
    "unplug": 8,
}
"""These are drawn only where they are named: by a swarm run, or with `--faults`."""
COMMAND_KINDS: dict[str, int] = {"rebuild": 8, "stale-start": 8}
"""So are these, which also need administrators who use real commands."""
NETWORK_KINDS: dict[str, int] = {"cable": 25, "client-cable": 10, "gateway": 10}
"""So are these. They concern the clients' network, and `cable` Corosync's links too."""
PAUSE_KINDS: dict[str, int] = {"pause": 25}
"""So is this: a freeze that includes the watchdog. A swarm run turns some freezes into pauses."""
CLOCKS = ("jumps", "stands")
"""What a machine's clock does about a pause."""
REMOTE_KINDS: dict[str, int] = {
    "remote-crash": 15,
    "remote-cut": 15,
    "remote-deaf": 10,
    "remote-reset": 15,
    "remote-kill": 10,
    "remote-leave": 8,
    "remote-agent": 10,
    "remote-move": 20,
}
"""What is drawn besides where there are remote nodes."""
QDEVICE_KINDS: dict[str, int] = {"qdevice-down": 8, "qdevice-cut": 6, "qdevice-slow": 6}
"""The faults of a quorum device, drawn only where there is one."""

CLOSE_MS = 3_000
STRETCHED_MS_MAX = 50_000
ABSENCE_MS = 60_000
FAILOVER_MS = 90_000
"""In this time a node is counted as off by its watchdog, and the others accept changes."""
HOUR_MS = 3_600_000
DEVICE_TROUBLES = ("fail", "dead", "slow", "late", "half")
OUTAGE_MS_MAX = 90_000
RETRY_GAPS_MS = {
    "ipmitool": (2_000, 3_000, 4_000, 5_000, 6_000),
    "tcp": (1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 64_000),
    "no-route": (),
}
"""How long a fence agent waits after each try that gets no answer, before it tries again or fails.

ipmitool waits a second longer each time, and Linux doubles the wait for a TCP connection. Without
a route, as when the switch takes the carrier away, an agent fails at once.
"""
AMBUSHES = ("crash", "cut", "kill-daemon", "freeze-daemon", "freeze", "kill-corosync")
"""What falls on a node within a few milliseconds after the next ring is formed."""
TASKS = ("start", "stop", "monitor")
ROLE_TASKS = (
    "k start", "k stop", "k monitor", "p start", "p stop", "p monitor", "p promote", "p promote",
    "p demote", "p demote", "p notify", "m start", "m stop", "m migrate_to", "m migrate_to",
    "m migrate_from", "m migrate_from", "t start", "t stop",
)  # fmt: skip
"""What `role-agent` falls on: resources (see `cibs`) that are cloned, promoted or moved."""


@dataclass(frozen=True, slots=True)
class Fault:
    """One thing that goes wrong."""

    at_ms: int
    kind: str
    nodes: tuple[int, ...]
    lasts_ms: int
    detail: str = ""

    @property
    def ends_ms(self) -> int:
        """When it is over. A machine that resumes alone stays so for a while."""
        is_alone = self.kind == "pause" and "alone" in self.detail
        return self.at_ms + self.lasts_ms + is_alone * FAILOVER_MS

    def __str__(self) -> str:
        """Return it as a line of a story."""
        where = ",".join(str(node) for node in self.nodes)
        detail = f" {self.detail}" if self.detail else ""
        return f"{self.kind}{detail} on {where or 'all'} for {self.lasts_ms / 1000:g} s"


def read_kinds(text: str) -> tuple[str, ...]:
    """Return the kinds that a list names; `classic` names those of the first worlds.

    Raises ValueError where a kind is not known.
    """
    named = [kind for kind in text.split(",") if kind]
    known = KINDS | REMOTE_KINDS | QDEVICE_KINDS | SWARM_KINDS | COMMAND_KINDS | NETWORK_KINDS
    known |= PAUSE_KINDS
    unknown = [kind for kind in named if kind not in known and kind != "classic"]
    if unknown:
        raise ValueError(f"no such fault: {', '.join(unknown)} (valid faults: {', '.join(known)})")
    if "classic" in named:
        named = [*CLASSIC, *named]
    return tuple(kind for kind in known if kind in named)


def draw_faults(
    chance: Chance,
    *,
    nodes: int,
    count: int,
    from_ms: int,
    spacing_ms: int,
    kinds: tuple[str, ...] = (),
    remotes: int = 0,
    has_quorum_device: bool = False,
    is_swarm: bool = False,
) -> tuple[Fault, ...]:
    """Return `count` faults in their order, one each `spacing_ms` or so, often close together.

    A swarm run may have more time between its faults, so that the cluster comes to rest. Its faults
    may last longer, and one often falls on the node of the one just before.
    """
    known = KINDS | (REMOTE_KINDS if remotes else {}) | (QDEVICE_KINDS if has_quorum_device else {})
    if kinds:
        known |= SWARM_KINDS | COMMAND_KINDS | NETWORK_KINDS | PAUSE_KINDS
    weights = [(kind, weight) for kind, weight in known.items() if not kinds or kind in kinds]
    stretch = 1
    if is_swarm:
        weights = [(kind, chance.between(1, 3)) for kind, _ in weights]
        spacing_ms, stretch = spacing_ms * chance.between(1, 3), chance.between(1, 3)
    faults: list[Fault] = []
    at_ms = from_ms
    for _ in range(count):
        at_ms += (
            chance.between(0, CLOSE_MS) if chance.percent(45) else chance.between(0, 2 * spacing_ms)
        )
        kind = chance.weighted(weights)
        fault = _draw(chance, kind, at_ms, remotes if kind in REMOTE_KINDS else nodes)
        if is_swarm and faults and _may_follow(faults[-1], fault) and chance.percent(50):
            fault = replace(fault, nodes=faults[-1].nodes)
        lasts_ms = max(fault.lasts_ms, min(fault.lasts_ms * stretch, STRETCHED_MS_MAX))
        faults.append(replace(fault, lasts_ms=lasts_ms))
    return tuple(faults)


def with_long_absence(faults: tuple[Fault, ...], node: int) -> tuple[Fault, ...]:
    """Return the faults with all clean stops on one node, which stays down as if to be patched."""
    return tuple(
        replace(fault, nodes=(node,), lasts_ms=ABSENCE_MS) if fault.kind == "shutdown" else fault
        for fault in faults
    )


def with_pauses(faults: tuple[Fault, ...], chance: Chance) -> tuple[Fault, ...]:
    """Return the faults with about half of the freezes as pauses."""
    return tuple(
        _as_pause(fault, chance) if fault.kind == "freeze" and chance.percent(50) else fault
        for fault in faults
    )


def _as_pause(fault: Fault, chance: Chance) -> Fault:
    """Two of three pauses outlast any wait for a watchdog. The others may then die meanwhile."""
    longer_ms, ending = chance.pick([(0, ""), (FAILOVER_MS, ""), (FAILOVER_MS, " alone")])
    detail = chance.pick(list(CLOCKS)) + ending
    return replace(fault, kind="pause", lasts_ms=fault.lasts_ms + longer_ms, detail=detail)


def _may_follow(first: Fault, then: Fault) -> bool:
    are_alike = (first.kind in REMOTE_KINDS) == (then.kind in REMOTE_KINDS)
    is_close = then.at_ms - first.at_ms <= CLOSE_MS
    return are_alike and is_close and len(first.nodes) == 1 and bool(then.nodes)


def _draw(chance: Chance, kind: str, at_ms: int, nodes: int) -> Fault:
    one = (chance.between(1, nodes),)
    lasts_ms = chance.weighted([((100, 2_500), 35), ((2_500, 10_000), 40), ((10_000, 40_000), 25)])
    fault_ms = chance.between(lasts_ms[0], lasts_ms[1])
    match kind:
        case "cut":
            side = [node for node in range(1, nodes + 1) if chance.percent(50)]
            return Fault(at_ms, kind, tuple(side) or one, fault_ms)
        case "split":
            return Fault(at_ms, kind, (), fault_ms, _draw_partition(chance, nodes))
        case "pause":
            return _as_pause(Fault(at_ms, kind, one, fault_ms), chance)
        case "try-again-long":
            return Fault(at_ms, kind, one, chance.between(60_000, 180_000))
        case "power-all" | "kill-daemons" | "slow-plan" | "stagger":
            return Fault(at_ms, kind, (), fault_ms)
        case "race" | "late-result":
            return Fault(at_ms, kind, (), 0, str(chance.between(2, 8)))
        case "role-agent":
            trouble = chance.weighted([("fail", 35), ("hang", 25), ("slow", 15), ("lie", 25)])
            where = f"{chance.pick(list(ROLE_TASKS))} {chance.between(1, 4)}"
            return Fault(at_ms, kind, one, fault_ms, f"{trouble} {where}")
        case "ticket":
            return Fault(at_ms, kind, one, 0, chance.pick(["grant", "grant", "revoke", "standby"]))
        case "release":
            return Fault(at_ms, kind, one, fault_ms, chance.pick(["shutdown", "kill"]))
        case "agent" | "remote-agent":
            trouble = chance.weighted([("fail", 40), ("hang", 25), ("slow", 20), ("lie", 15)])
            task = chance.pick(list(TASKS))
            runs = chance.between(1, 4)
            resource = chance.pick(["a", "b", "c", "d", "e0"])
            return Fault(at_ms, kind, one, fault_ms, f"{trouble} {resource} {task} {runs}")
        case "service-dies":
            return Fault(at_ms, kind, one, 0, chance.pick(["a", "b", "c", "d"]))
        case "device":
            return Fault(at_ms, kind, (), 3 * fault_ms, chance.pick(list(DEVICE_TROUBLES)))
        case "switch":
            outage_ms = chance.between(1_000, OUTAGE_MS_MAX)
            return Fault(at_ms, kind, (), outage_ms, chance.pick(list(RETRY_GAPS_MS)))
        case "unplug":
            return Fault(at_ms, kind, one, 20_000 + fault_ms, chance.pick(list(RETRY_GAPS_MS)))
        case "ambush":
            return Fault(at_ms, kind, one, fault_ms, chance.pick(list(AMBUSHES)))
        case "qdevice-down":
            return Fault(at_ms, kind, (), 2 * fault_ms)
        case "qdevice-slow":
            return Fault(at_ms, kind, (), 2 * fault_ms, str(chance.between(500, 35_000)))
        case "clock":
            return Fault(at_ms, kind, one, fault_ms, str(chance.between(-3_600_000, 3_600_000)))
        case "wrong-clock":
            offset_ms = chance.between(2, 48) * chance.pick([HOUR_MS, HOUR_MS, -HOUR_MS])
            return Fault(at_ms, kind, one, fault_ms, str(offset_ms))
        case "run-full":
            return Fault(at_ms, kind, one, fault_ms, chance.pick(["", "disk-full"]))
        case "interrupt":
            return Fault(at_ms, kind, (), 0, chance.pick(["stop", "stop", "start", "any"]))
        case "slow-stop":
            return Fault(at_ms, kind, (), 0)
        case "cold-start":
            return Fault(at_ms, kind, (), 45_000 + fault_ms // 4)
        case "stale-start":
            return Fault(at_ms, kind, one, 70_000, str(chance.between(1, 4)))
        case "cut-and-stop":
            return Fault(at_ms, kind, one, 30_000 + fault_ms)
        case _:
            return Fault(at_ms, kind, one, fault_ms)


def _draw_partition(chance: Chance, nodes: int) -> str:
    """Return one of all partitions of the nodes into two parts or more, like `1,3|2|4,5`."""
    places = [chance.between(0, nodes - 1) for _ in range(nodes)]
    if len(set(places)) == 1:
        places[chance.between(0, nodes - 1)] += 1
    parts = [
        ",".join(str(node) for node, place in enumerate(places, 1) if place == part)
        for part in sorted(set(places))
    ]
    return "|".join(parts)
