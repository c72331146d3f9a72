"""Why a case ends badly, whether the configuration is to blame, and what helps in general."""

from collections.abc import Iterator, Sequence
from shlex import quote

from msgspec import Struct

from paceline.cib.fencing.devices import levels_for, read_devices
from paceline.cib.fencing.shared_power import is_bmc
from paceline.cib.names import BY_HAND
from paceline.display.dates import length_text
from paceline.display.paused_guests import HYPERVISOR_CHOICE, hypervisor_command
from paceline.display.reasons.causes import HELD, cause_text, leaving_text
from paceline.display.reasons.explanation import why_text
from paceline.display.reasons.scores import contribution_text
from paceline.foresight.survey.faults import FaultKind, subjects
from paceline.foresight.survey.fencing import Fencing
from paceline.foresight.survey.partition import Partition
from paceline.foresight.survey.play import Played, broken_copies, has_no_link
from paceline.foresight.survey.steady import Copy, Steady, service_name
from paceline.model.configuration import LocationConstraint
from paceline.model.explanation import Explanation, NodeVerdict, ScoreReason
from paceline.model.identifiers import NodeName, base_name
from paceline.model.snapshot import Snapshot
from paceline.model.stateless import find_without_quorum, is_all_stateless
from paceline.replica.member.fencing.delays import DETECTION_SKEW_MS, LEAD_MS
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.run import run
from paceline.scheduler.work import Kind, Resource, Role

SENTENCES_MAX = 6
_ON_PURPOSE = frozenset({"target-role", "stop-all-resources", "ticket", "may-not-be-promoted"})
_SAID_ELSEWHERE = ("no-node", "fail-count", "failed-first")
_FAILED_THERE = ("failures", "hard-failure")
_ENABLE_FENCING = (
    "Create a fence device for each node, then run `pcs property set stonith-enabled=true`."
)
_SECOND_WAY = (
    "Add a second fencing method that does not share the node's power supply: a switched PDU, sbd"
    " or a watchdog (`pcs stonith level add 2 {node} DEVICE`)."
)


class Reason(Struct, frozen=True, kw_only=True):
    """Cases with the same `code` and `subject` are one finding.

    `is_mistake` is None where it is one if a single fault is enough. With a `resource`, the
    settings around that are tried for a remedy.
    """

    code: str
    subject: str = ""
    why: str = ""
    advice: str = ""
    is_mistake: bool | None = None
    resource: str = ""


_NO_NODE = Reason(
    code="no-node-left", why="No node remains that can run it.", advice="Add a node.",
    is_mistake=False,
)  # fmt: skip
_ORDER_CYCLE = Reason(
    code="order-cycle",
    why="The order constraints form a cycle, so the actions of the recovery wait for each other.",
    advice="Delete the wrong constraint; `pcs constraint order config --full` lists them.",
)
_DUEL = Reason(
    code="fence-duel",
    why="Both partitions stay active and fence each other at the same time, so all nodes go down.",
    advice="Give the nodes different fencing delays (pcmk_delay_base), and do not set"
    " no-quorum-policy=ignore. With a quorum device, only one partition keeps quorum.",
)


def why_twice(steady: Steady) -> Reason:
    """Return why a service is started while it may still run."""
    if steady.options.fencing_enabled:
        return Reason(
            code="not-waiting-for-fencing",
            why="It starts before its previous node is fenced, because of its `requires` meta"
            " attribute.",
            advice="Remove its `requires` meta attribute.",
        )
    return Reason(
        code="fencing-off",
        why="With stonith-enabled=false, an unreachable node is assumed to be down even if it is"
        " still running (split brain).",
        advice=_ENABLE_FENCING,
    )


def why_lost(steady: Steady, played: Played, lost: Sequence[str]) -> Reason:
    """Return why these services do not come back."""
    if not played.survivors:
        return _DUEL if played.partitions else _NO_NODE
    main = played.survivors[0]
    if not main.left:
        return _NO_NODE
    lacks_quorum = (
        not main.snapshot.status.is_quorate and steady.options.no_quorum_policy != "ignore"
    )
    if lacks_quorum and not find_without_quorum(main.snapshot).issuperset(lost):
        return _no_quorum(steady, played, main)
    if reason := find_unfenced(steady, played):
        return reason
    if waits := [played.effect.waiting[x] for x in lost if x in played.effect.waiting]:
        return Reason(
            code="commits-wait",
            why=f"The primary runs in synchronous mode, but its {waits[0]}.",
            advice="Add a node, or let it go on without a standby:"
            " `paceline service update NAME --mode adaptive`.",
            is_mistake=False,
        )
    broken = broken_copies(played.faults)
    if {copy.node for copy in broken} >= {*main.left, *steady.remotes}:
        return _NO_NODE
    if main.has_order_cycle:
        return _ORDER_CYCLE
    if main.retried is not None:
        return Reason(
            code="tried-for-ever",
            why=f"The start of {main.retried.resource} is retried on {main.retried.node}"
            " indefinitely: start-failure-is-fatal=false, and no migration-threshold moves it to"
            " another node.",
            advice="`pcs resource defaults update migration-threshold=3`",
        )
    for copy in broken:
        if copy not in steady.monitors and _names(steady, copy.resource) & set(lost):
            return _unwatched(steady, copy)
    explained = _explained(steady, main.snapshot)
    found = [each for each in explained if each.names & set(lost)]
    tops = [each.resource.top for each in found]
    company = [each for each in explained if each.resource.top in tops]
    if blocked := next((each for each in explained if "blocked" in each.codes), None):
        return _blocked(steady, blocked)
    return (
        _find_old_ban(company, broken)
        or _find_unready(steady, main, lost, broken)
        or _find_old_failure(steady, company)
        or _decided(found, broken)
    )


def find_unfenced(steady: Steady, played: Played) -> Reason | None:
    """Return why a node cannot be fenced, if the survivors try in vain."""
    fencings = played.survivors[0].unfenced.values() if played.survivors else ()
    return next((_not_fenced(steady, played, each) for each in fencings), None)


def head_start_ms(fencing_ms: int) -> int:
    """Return by how much a node must lead to win a fence race. 0 means an unmeasured device."""
    return fencing_ms + DETECTION_SKEW_MS if fencing_ms else LEAD_MS


def find_close_race(played: Played) -> Reason | None:
    """Return the risk that the loser of a fence race sends its own request before it is off.

    A request that a device has received is carried out, whatever becomes of its sender.
    """
    for winner in played.survivors:
        for loser in (each for each in played.partitions if each not in played.survivors):
            ours = [at_ms for name, at_ms in winner.fenced.items() if name in loser.side]
            theirs = [at_ms for name, at_ms in loser.fenced.items() if name in winner.side]
            needed_ms = head_start_ms(winner.fencing_ms)
            if ours and theirs and (lead_ms := min(theirs) - max(ours)) < needed_ms:
                return Reason(
                    code="close-fence-race",
                    why=f"Both partitions fence each other, and {', '.join(winner.side)} is only"
                    f" {length_text(max(0, lead_ms))} ahead. It usually wins, but if the fence"
                    " device is slower than that, both sides are switched off.",
                    advice="Add a quorum device (`pcs quorum device add`), or give one node a head"
                    " start: set pcmk_delay_base on its fence device to"
                    f" {winner.side[0]}:{-(-max(needed_ms, LEAD_MS) // 1000)}s, and remove the"
                    " other delays, including pcmk_delay_max.",
                    is_mistake=False,
                )
    return None


def why_interrupted(played: Played) -> Reason:
    """Return what there is to say of one fault after which all comes back."""
    (fault,) = played.faults
    shot = [each for each in played.partitions if each not in played.survivors]
    if fault.kind is FaultKind.CUT and any(each.fenced for each in shot):
        return Reason(
            code="fence-race",
            why=f"Both partitions try to fence each other, and {', '.join(shot[0].side)} loses the"
            " race.",
            advice="To let the node that runs the important resource win, give that resource a"
            " priority and run `pcs property set priority-fencing-delay=24s`.",
        )
    if played.effect.waiting and played.effect.waiting.keys() == played.effect.away_ms.keys():
        return Reason(
            code="commits-pause",
            why="The primary keeps running. Its commits wait until the standby is stopped or"
            " fenced, and then go on without it.",
        )
    return Reason(code=fault.kind)


def why_moved_back(steady: Steady, node: str, moved: Sequence[str]) -> Reason:
    """Return why services are away once more when their old node returns."""
    found = _explained(steady, steady.snapshot)
    names = {part.id for e in found if e.names & set(moved) for part in e.resource.top.walk()}
    for each in steady.snapshot.configuration.constraints:
        is_left = each.id.startswith("cli-prefer-") and isinstance(each, LocationConstraint)
        if is_left and each.id.removeprefix("cli-prefer-") in names:
            return _left_by_move(each.id, f"moves it back to {node}, regardless of its stickiness")
    return Reason(
        code=FaultKind.RETURN,
        why="It fails back when the node returns, because its stickiness does not outweigh its"
        " preference for that node.",
        advice="To prevent the failback, raise its resource-stickiness.",
    )


def why_never_there(steady: Steady) -> Iterator[tuple[str, Reason]]:
    """Yield the services that are away before any fault, though nobody has disabled them."""
    there = {steady.service_of(copy) for copy in steady.copies}
    absent: dict[str, list[_Explained]] = {}
    for each in _explained(steady, steady.snapshot):
        plain = steady.services[each.resource.agent_id]
        name = service_name(plain, is_promoted=plain in there and each.resource.is_promotable)
        if name not in there:
            absent.setdefault(name, []).append(each)
    wanted = {
        name: min(found, key=lambda each: not each.explanation.nodes_now)
        for name, found in absent.items()
        if not any(each.codes & (_ON_PURPOSE | set(HELD) - {"no-fence-device"}) for each in found)
    }
    # What only follows something disabled is away on purpose, too.
    roots = [each for each in wanted.values() if not each.is_follower]
    for name, each in wanted.items() if roots or len(wanted) == len(absent) else ():
        root = roots[0] if roots and each.is_follower else each
        subject = " ".join(sorted(root.codes))
        advice = f"For details, run `paceline why {quote(root.resource.agent_id)}`."
        reason = Reason(code="never-runs", subject=subject, why=root.text, advice=advice)
        yield name, _find_torn(root) or reason


def _no_quorum(steady: Steady, played: Played, main: Partition) -> Reason:
    ring = steady.ring
    if has_no_link(steady, played.faults):
        return Reason(
            code="no-link",
            why="No node can reach any other, so none has quorum.",
            advice="Unless the network itself is redundant, add a second Corosync link: `pcs"
            " cluster link add`."
            if len(ring.links) == 1
            else "Make sure that the links share no switch, cable or network card.",
            is_mistake=False,
        )
    idle = [name for name in main.left if name in ring.without_daemon]
    held = ring.held(main.left) - ring.held(idle)
    why = (
        f"There is no quorum: the partition of {', '.join(main.left)} has {held}"
        f" of {ring.expected_votes} votes (no-quorum-policy={steady.options.no_quorum_policy})."
    )
    if idle:
        why += f" Votes count only with a running daemon, and there is none on {', '.join(idle)}."
    if [fault.kind for fault in played.faults] in ([FaultKind.RACK], [FaultKind.RACK_CUT]):
        advice = (
            "No single location should hold half of the votes. Spread the nodes over three"
            " locations, or evenly over two with a quorum device in a third (`pcs quorum device"
            " add`)."
        )
        return Reason(code="rack-holds-quorum", why=why, advice=advice)
    down = [name for name in ring.votes if name not in steady.online or name in ring.without_daemon]
    advice = (
        "Add nodes."
        if ring.device_votes
        else "Add nodes, or add a quorum device (`pcs quorum device add`)."
    )
    if ring.without_device:
        advice = "The quorum device is not voting: see `pcs quorum device status`."
    elif ring.expected_votes == 2:
        advice = (
            "Add a quorum device (`pcs quorum device add`), or set `two_node: 1` in the quorum"
            " section of corosync.conf."
        )
    return Reason(code="no-quorum", why=why, advice=f"Start {', '.join(down)}." if down else advice)


def _not_fenced(steady: Steady, played: Played, fencing: Fencing) -> Reason:
    node, devices = fencing.target, ", ".join(fencing.tried)
    waits = f"Nothing is recovered until {node} is fenced"
    second_way = _SECOND_WAY.format(node=quote(node))
    known = {device for device, _ in steady.device_failures.get(node, ())}
    if fencing.tried and known >= set(fencing.tried):
        return Reason(
            code="fence-device-broken",
            subject=node,
            why=f"{waits}, and {node} cannot be fenced: its fence device {devices} has failed.",
            advice=f"`paceline why {quote(fencing.tried[0])}` shows the failure. Fix its cause,"
            f" then run `pcs stonith cleanup {quote(fencing.tried[0])}` and `pcs stonith test"
            f" {quote(node)}`.",
            is_mistake=True,
        )
    if set(fencing.tried) & set(subjects(played.faults, FaultKind.DEVICE)):
        why = f"{waits}, and no working fence device remains for it ({devices})."
        return Reason(code="fence-device-failed", why=why, advice=second_way)
    if fencing.tried:
        why = f"{waits}, and its fence device {devices} fails together with the node."
        is_mistake = not _is_bmc_without_power(steady, played, fencing)
        return Reason(
            code="fence-device-dies-too",
            subject="" if is_mistake else "bmc",
            why=why,
            advice=second_way,
            is_mistake=is_mistake,
        )
    attributes = tuple(steady.attributes.get(node, {}).items())
    configured = levels_for(steady.snapshot.configuration, NodeName(node), attributes)
    if levels := fencing.exposure.reaching_levels(configured):
        device = levels[0][0].id
        return Reason(
            code="fence-device-banned",
            why=f"{waits}, and none of the remaining nodes is allowed to use its fence device"
            f" {device}.",
            advice=f"Allow the other nodes to use the device. `pcs constraint ref {quote(device)}`"
            " lists its constraints.",
            is_mistake=True if len(played.survivors[0].left) == len(steady.online) - 1 else None,
        )
    if fencing.exposure.disks:
        return Reason(
            code="shared-disk-unfenced",
            why=f"{waits}. It may be a paused virtual machine, which would write to"
            f" {fencing.exposure.text} when it resumes, and no fence device can prevent that.",
            advice="Add the hypervisor as a fence device:"
            f" `{hypervisor_command(steady.ring.votes)}` ({HYPERVISOR_CHOICE})."
            " Or use SCSI reservations on that disk.",
            is_mistake=True,
        )
    return Reason(
        code="no-fence-device",
        why=f"{waits}, and no enabled fence device can fence it.",
        advice=f"Enable or create a fence device for {node}, or add the node to the pcmk_host_list"
        " or pcmk_host_map of an existing one.",
        is_mistake=True,
    )


def _is_bmc_without_power(steady: Steady, played: Played, fencing: Fencing) -> bool:
    """Fencing by BMC alone is a common, sound design. That it needs power is its known limit."""
    devices = [d for d in read_devices(steady.snapshot.configuration) if d.id in fencing.tried]
    return fencing.target in subjects(played.faults, FaultKind.POWER) and any(map(is_bmc, devices))


def _unwatched(steady: Steady, copy: Copy) -> Reason:
    is_promoted = copy._replace(is_promoted=True) in steady.copies
    role = " role=Promoted" if is_promoted else ""
    name = base_name(copy.resource)
    return Reason(
        code="not-monitored",
        subject=role,
        why=f"The failure is not detected: no monitor{role and ' with'}{role} runs for {name}.",
        advice="If it is in maintenance mode, end that. Otherwise run `pcs resource op add"
        f" {quote(name)} monitor interval=9s{role}`.",
    )


def _left_by_move(constraint: str, does: str) -> Reason:
    return Reason(
        code="left-by-move",
        subject=constraint,
        why=f"Constraint {constraint}, left over from a move or a ban, {does}.",
        advice=f"`pcs constraint delete {quote(constraint)}`",
        is_mistake=True,
    )


class _Explained(Struct, frozen=True):
    """What the scheduler says of a resource that gives the services `names`."""

    resource: Resource
    names: set[str]
    explanation: Explanation

    @property
    def codes(self) -> set[str]:
        return {cause.code for cause in self.explanation.causes}

    @property
    def bans(self) -> list[tuple[NodeVerdict, ScoreReason]]:
        """What keeps it from each node that is up."""
        return [
            (verdict, min(verdict.reasons, key=lambda each: each.score))
            for verdict in self.explanation.verdicts
            if verdict.refusal in ("", "banned") and verdict.score < 0 and verdict.reasons
        ]

    @property
    def is_follower(self) -> bool:
        """Say whether it is away only because something else is."""
        waits = bool(self.codes & {"cannot-after", "cannot-after-any", "cannot-with"})
        bans = {ban.code for _, ban in self.bans}
        return waits or ("colocation" in bans and "no-node" in self.codes)

    @property
    def text(self) -> str:
        name, told = self.resource.agent_id, self.explanation
        lines = [cause_text(each, name) for each in told.causes if each.code not in _SAID_ELSEWHERE]
        if "no-node" in self.codes:
            lines += [
                f"It cannot run on {at.node}: {contribution_text(ban)}."
                for at, ban in self.bans
                if ban.code != "capacity"
            ]
            lines += [
                f"{each.node} {leaving_text(each.refusal)}."
                for each in told.verdicts
                if each.refusal not in ("", "banned")
            ]
        if any(dict(each).get("ignored") for each in told.failures):
            lines.append(
                "The cluster considers it running because its failure is ignored (on-fail)."
            )
        lines = lines or why_text(told, name)[:1]
        return f"{name}: {' '.join(list(dict.fromkeys(lines))[:SENTENCES_MAX])}"


def _names(steady: Steady, resource: str) -> set[str]:
    return {service_name(steady.services[resource], is_promoted=each) for each in (False, True)}


def _explained(steady: Steady, snapshot: Snapshot) -> list[_Explained]:
    work = run(snapshot, with_reasons=True)
    resources = {rsc.id: rsc for rsc in work.primitives() if rsc.agent_id in steady.services}
    return [
        _Explained(rsc, _names(steady, rsc.agent_id), each)
        for each in explanations(work)
        if (rsc := resources.get(each.resource)) is not None
    ]


def _find_old_ban(found: Sequence[_Explained], broken: Sequence[Copy]) -> Reason | None:
    for each in found:
        for verdict, ban in each.bans:
            is_spoilt = any(copy.node == verdict.node for copy in broken)
            if ban.source.startswith(BY_HAND) and not is_spoilt:
                return _left_by_move(ban.source, f"keeps it off {verdict.node}")
        for facts in (dict(cause.facts) for cause in each.explanation.causes):
            if facts.get("source", "").startswith(BY_HAND) and "ban" in facts:
                return _left_by_move(facts["source"], f"prevents its promotion on {facts['node']}")
    return None


def _find_unready(
    steady: Steady, main: Partition, lost: Sequence[str], broken: Sequence[Copy]
) -> Reason | None:
    """Return why a node that is left is not ready for a service that is lost."""
    left = {*main.left, *steady.remotes} - {copy.node for copy in broken}
    for each in steady.standbys:
        name = each.service.name
        parts = (part for part in each.primitives if part in steady.services)
        is_lost = any(_names(steady, part) & set(lost) for part in parts)
        if is_lost and (node := next((x for x in each.unfit if x in left), None)):
            return Reason(
                code="standby-not-ready",
                subject=name,
                why=f"{node} is not ready to take over {name}: {each.unfit[node]}.",
                advice=f"`paceline service verify {quote(name)}` examines the nodes again, and"
                " says what to do.",
            )
    return None


def _find_old_failure(steady: Steady, found: Sequence[_Explained]) -> Reason | None:
    """Return the fail count, known before the fault, that keeps a resource off a node."""
    counted = {
        (base_name(name.removeprefix("fail-count-").partition("#")[0]), node)
        for node, attributes in steady.attributes.items()
        for name in attributes
        if name.startswith("fail-count-")
    }
    for each in found:
        name = base_name(each.resource.agent_id)
        for verdict, ban in each.bans:
            if ban.code in _FAILED_THERE and (name, verdict.node) in counted:
                return Reason(
                    code="old-failure",
                    subject=name,
                    why=f"{name} has failed on {verdict.node}, and is not tried there again.",
                    advice=f"`paceline why {quote(name)}` shows the failure. Fix its cause, then"
                    f" run `pcs resource cleanup {quote(name)}`.",
                )
    return None


def _blocked(steady: Steady, blocked: _Explained) -> Reason:
    """Return why a resource is left as it is after a failure. More nodes would not help."""
    if steady.options.fencing_enabled:
        return Reason(
            code="settings",
            subject="blocked",
            why=blocked.text,
            advice="Remove on-fail=block from its operations.",
            resource=blocked.resource.top.id,
        )
    return Reason(
        code="stop-needs-fencing",
        why=f"{blocked.resource.agent_id} is blocked after its failure. It may still be running,"
        " and without fencing the cluster cannot make sure that it is not.",
        advice="Set up an alert for this failure. When it occurs, fix its cause, then run `pcs"
        " resource cleanup`."
        if is_all_stateless(steady.snapshot.configuration)
        else _ENABLE_FENCING,
    )


def _find_promoted_leader(resource: Resource) -> str | None:
    ties = (tie for part in resource.top.walk() for tie in part.this_with if tie.score > 0)
    return next((tie.primary.id for tie in ties if tie.primary_role is Role.PROMOTED), None)


def _find_torn(root: _Explained) -> Reason | None:
    """Return that a resource must run with two others, which have gone to different nodes."""
    sources = {ban.source.partition(" ")[0] for _, ban in root.bans if ban.code == "colocation"}
    ties = (tie for part in root.resource.top.walk() for tie in part.this_with)
    tops = {t.primary.top.id: t.primary.top for t in ties if t.score > 0 and t.id in sources}
    if len(tops) != 2 or any(each.kind >= Kind.CLONE for each in tops.values()):
        return None
    # The one that follows nothing yet is free to follow the other.
    one, other = sorted(tops, key=lambda name: (bool(tops[name].this_with), name))
    return Reason(
        code="colocated-with-two",
        subject=root.resource.top.id,
        why=f"{root.resource.agent_id} must run with both {one} and {other}, but nothing keeps"
        " those two on one node.",
        advice=f"`pcs constraint colocation add {quote(one)} with {quote(other)}`",
    )


def _decided(found: Sequence[_Explained], broken: Sequence[Copy]) -> Reason:
    """Return the scheduler's own reasons, for the resource with which the trouble begins."""
    failed = {copy.resource for copy in broken}
    for each in found:
        if "no-room" in each.codes:
            advice = "Add capacity (`pcs node utilization`) or add a node."
            return Reason(code="no-capacity", why=each.text, advice=advice)
    root = min(
        found,
        key=lambda each: (
            each.is_follower,
            each.resource.agent_id not in failed,
            not each.explanation.nodes_now,
            not each.codes,
        ),
    )
    name = root.resource.agent_id
    if name in failed and not root.resource.critical:
        return Reason(code="not-critical", why=root.text, is_mistake=False)
    if name in failed and root.is_follower and (leader := _find_promoted_leader(root.resource)):
        return Reason(
            code="role-does-not-follow",
            why=f"{name} must run where {leader} is promoted, and the promoted role does not move"
            f" when {name} fails.",
            advice="Set up an alert for this failure. When it occurs, run `pcs resource move"
            f" {quote(leader)} --promoted`.",
            is_mistake=False,
        )
    if torn := _find_torn(root):
        return torn
    held = sorted(root.codes & set(HELD))
    return Reason(
        code="settings",
        subject=held[0] if held else root.resource.top.id,
        why=root.text,
        advice="Allow it to run on one more node."
        if "no-node" in root.codes and not held
        else f"For details, run `paceline why {quote(name)}` when it happens.",
        resource=root.resource.top.id,
    )
