"""The rules that the simulator's wiring keeps, each of which can be taken out.

`paceline sim --plant NAME` runs with one of them gone, to show that the judge notices. The rules
are taken out here, in the made-up surroundings; the product is not touched.
"""

from dataclasses import dataclass

from msgspec import msgpack, structs

from paceline.model.plan import ActionKind, Plan
from paceline.model.status import ClusterStatus
from paceline.replica.effects import WriteJournal
from paceline.replica.log.entries import Planned
from paceline.replica.log.interlock import Allowance, Limits
from paceline.replica.log.journal_records import EpochRecord, decode_record


@dataclass(frozen=True, slots=True, kw_only=True)
class Wiring:
    """How a replica is wired to its surroundings; all true is how the daemon does it."""

    syncs_before_saying: bool = True
    """`JournalWritten` is said after the sync."""
    waits_for_devices: bool = True
    """`FenceFinished` is said when the device has answered."""
    fences_first: bool = True
    """What a plan wants fenced is fenced before what waits for it."""
    tells_quorum_loss: bool = True
    """Quorum callbacks are told as they come."""
    names_lives: bool = True
    """Boot and incarnation are new with each life."""
    keeps_disk: bool = True
    """A daemon gets what its disk holds."""
    plans_fresh: bool = True
    """A plan is the answer to the request that it is given for."""
    tells_stalls: bool = True
    """A loop that stood still says so before anything that waited."""
    keeps_order: bool = True
    """An entry of one's own takes effect when it is delivered in its place."""
    waits_for_the_upgrade: bool = True
    """A newer release writes its own format only after the upgrade was said to be finished."""
    writes_older_first: bool = True
    """A node gets the older release back only when all disks have that one's format."""
    tells_quorum_votes: bool = True
    """How many votes a quorum takes is told, so that the daemons' own can be counted."""
    tells_all_votes: bool = True
    """All nodes' votes are told, so that a majority of the disks can be counted."""
    plans_purely: bool = True
    """The same input gives the same plan."""
    compares_versions: bool = True
    """A change names the version that it was based on."""
    keeps_request_ids: bool = True
    """Who asks again asks with the same id."""
    answers_all: bool = True
    """Every answer reaches its client."""
    keeps_promises: bool = True
    """Promised epochs go to the disk."""
    tells_damage: bool = True
    """Of a damaged journal it is told that it is one."""
    probes_truly: bool = True
    """A probe tells what it found."""
    disarms_watchdogs: bool = True
    """A clean stop disarms the watchdog."""
    keeps_volatile_state: bool = True
    """A daemon gets what the last one of this boot kept in /run."""
    keeps_failures: bool = True
    """That includes its node's failed operations."""
    kills_at_limit: bool = True
    """At its time limit an agent is ended before the time-out is told."""
    drops_late_results: bool = True
    """A result belongs to the operation that it names."""
    tells_fence_failures: bool = True
    """A fence device's failure is told as one."""
    names_unclean: bool = True
    """The scheduler is told which nodes are lost and may still run something."""

    probes_addresses: bool = True
    """A probe hears the other holders of an address."""
    starves_watchdogs: bool = True
    """A watchdog is fed only as long as the daemon says."""
    keeps_remote_deeds: bool = True
    """A remote node tells a new holder the truth of what it did."""
    has_interlock: bool = True
    """A plan arrives with the limits that the interlock enforces."""
    forecasts_see_placement: bool = True
    """A forecast starts from where the resources run now."""
    forecasts_see_failures: bool = True
    """A forecast gets the failures and fail counts with the status."""
    headline_is_fresh: bool = True
    """Problems are looked for in the status as it is now."""


KEEPS_ALL = Wiring()


@dataclass(frozen=True, slots=True)
class Plant:
    """A wiring with a rule gone, in words, and the faults that bring it to light soonest."""

    wiring: Wiring
    words: str
    kinds: tuple[str, ...]
    has_watchdogs: bool = False
    """Watchdogs fence, and there is no device."""
    remotes: int = 0
    is_stateless: bool = False
    """The configuration has stateless addresses."""


PLANTS: dict[str, Plant] = {
    "early-sync": Plant(
        Wiring(syncs_before_saying=False),
        "writes are confirmed before they are synced",
        ("power-all", "disk-slow"),
    ),
    "deaf-probe": Plant(
        Wiring(probes_addresses=False),
        "a stateless address counts as free although its holder answers",
        ("cut",),
        is_stateless=True,
    ),
    "trusting-fence": Plant(
        Wiring(waits_for_devices=False),
        "fencing is considered complete as soon as it is requested",
        ("cut", "freeze", "crash"),
    ),
    "no-fence": Plant(
        Wiring(fences_first=False),
        "plans are carried out without their fencing",
        ("cut", "freeze"),
    ),
    "failed-fence": Plant(
        Wiring(tells_fence_failures=False),
        "failed fencing is considered successful",
        ("cut", "freeze", "crash", "device"),
    ),
    "down-not-unclean": Plant(
        Wiring(names_unclean=False),
        "a lost node is treated as if it had left cleanly",
        ("cut", "freeze", "crash"),
    ),
    "deaf-quorum": Plant(
        Wiring(tells_quorum_loss=False),
        "the loss of quorum is never noticed",
        ("veto", "service-dies", "agent"),
    ),
    "corosync-quorum": Plant(
        Wiring(tells_quorum_votes=False),
        "Corosync's quorum is trusted regardless of which daemons are present",
        ("kill-daemons", "stagger", "freeze-daemon", "service-dies"),
    ),
    "lone-majority": Plant(
        Wiring(tells_all_votes=False),
        "a change is acknowledged when one disk has it",
        ("power-all", "cut", "split", "crash"),
    ),
    "same-life": Plant(
        Wiring(names_lives=False),
        "a node keeps the same boot id and incarnation across restarts",
        ("device", "crash", "cut", "kill-daemon"),
    ),
    "blank-disk": Plant(
        Wiring(keeps_disk=False),
        "a daemon starts with an empty disk",
        ("power-all", "kill-daemons", "crash"),
    ),
    "forgotten-promise": Plant(
        Wiring(keeps_promises=False),
        "a promised epoch is not written to disk",
        ("power-all", "disk-slow", "split", "crash"),
    ),
    "hushed-damage": Plant(
        Wiring(tells_damage=False),
        "a damaged journal is read up to the damage, which is not reported",
        ("disk-altered", "disk-gone"),
    ),
    "stale-plan": Plant(
        Wiring(plans_fresh=False),
        "the scheduler returns the plan for the previous request",
        ("kill-daemon", "shutdown"),
    ),
    "moody-planner": Plant(
        Wiring(plans_purely=False),
        "the same input does not always give the same plan",
        ("service-dies", "crash"),
    ),
    "no-compare": Plant(
        Wiring(compares_versions=False),
        "a change does not state the version that it is based on",
        ("race", "reform"),
    ),
    "new-names": Plant(
        Wiring(keeps_request_ids=False),
        "a retried request gets a new id",
        ("kill-daemon", "crash"),
    ),
    "lost-answers": Plant(
        Wiring(answers_all=False),
        "some responses to the client are lost",
        ("service-dies",),
    ),
    "own-order": Plant(
        Wiring(keeps_order=False),
        "a daemon takes its own entries as delivered when it sends them",
        ("race", "kill-daemon", "reform"),
    ),
    "hasty-return": Plant(
        Wiring(writes_older_first=False),
        "a node is downgraded to a release that cannot read its journal",
        ("release", "release", "power-all"),
    ),
    "new-tongue": Plant(
        Wiring(waits_for_the_upgrade=False),
        "a newer release writes what an older one cannot read",
        ("release", "crash"),
    ),
    "blind-probes": Plant(
        Wiring(probes_truly=False),
        "a probe always reports that nothing is running",
        ("kill-daemon", "kill-daemons"),
    ),
    "lingering-agents": Plant(
        Wiring(kills_at_limit=False),
        "a timeout is reported while the agent is still running",
        ("agent", "role-agent"),
    ),
    "late-results": Plant(
        Wiring(drops_late_results=False),
        "a late result is attributed to the current operation",
        ("late-result", "service-dies", "agent"),
    ),
    "well-fed": Plant(
        Wiring(starves_watchdogs=False),
        "a watchdog is fed regardless of the daemon's state",
        ("cut", "split", "freeze-daemon"),
        has_watchdogs=True,
    ),
    "forgetful-remote": Plant(
        Wiring(keeps_remote_deeds=False),
        "a remote node tells a new connection holder that it has rebooted and stopped its"
        " resources",
        ("remote-move", "crash", "kill-daemon"),
        remotes=2,
    ),
    "cold-restart": Plant(
        Wiring(keeps_volatile_state=False),
        "a restarted daemon knows nothing of what the last one knew",
        ("kill-daemons", "shutdown"),
    ),
    "forgotten-failures": Plant(
        Wiring(keeps_failures=False),
        "a restarted daemon does not know which operations have failed",
        ("kill-daemon", "service-dies", "agent"),
    ),
    "still-armed": Plant(
        Wiring(disarms_watchdogs=False),
        "a clean stop leaves the watchdog armed",
        ("shutdown",),
        has_watchdogs=True,
    ),
    "quiet-stall": Plant(
        Wiring(tells_stalls=False),
        "a resumed daemon does not notice that it stalled",
        ("freeze-daemon", "freeze", "cut"),
    ),
}
"""The plants by name."""

FORECAST_PLANTS: dict[str, Wiring] = {
    "stale-forecast": Wiring(forecasts_see_placement=False),
    "hidden-failures": Wiring(forecasts_see_failures=False),
    "stale-headline": Wiring(headline_is_fresh=False),
}
"""The injected bugs that only `--forecasts` finds."""


def without_fencing(plan: Plan) -> Plan:
    """Return the plan with its fence actions gone, and nothing waiting for them."""
    fences = {action.id for action in plan.actions if action.kind is ActionKind.FENCE}
    return structs.replace(
        plan,
        actions=tuple(
            structs.replace(action, after=tuple(n for n in action.after if n not in fences))
            for action in plan.actions
            if action.id not in fences
        ),
    )


def without_limits(entry: Planned) -> Planned:
    """Return a plan's entry with limits that allow any number of copies."""
    return structs.replace(entry, limits=Limits(default=Allowance(copies=None, promoted=10**6)))


def without_unclean(status: ClusterStatus) -> ClusterStatus:
    """Return the status as if every node that is not here had said goodbye."""
    return structs.replace(
        status,
        nodes=tuple(
            node
            if node.is_online
            else structs.replace(
                node,
                is_unclean=False,
                is_expected=False,
                is_lost=False,
                is_member=False,
                is_seen=True,
            )
            for node in status.nodes
        ),
    )


def without_failures(volatile: bytes) -> bytes:
    """Return a daemon's volatile state without the failed operations."""
    return volatile and msgpack.encode(msgpack.decode(volatile) | {"failures": []})


def without_promises(request: WriteJournal) -> WriteJournal:
    """Return the write with the records left out that hold no content."""
    kept = tuple(
        record for record in request.records if not isinstance(decode_record(record), EpochRecord)
    )
    return structs.replace(request, records=kept)
