"""New timers on a running cluster. Quicker ones are tried first, in a way that loses no node.

    old --> new token and pings, a consensus that makes up the old time --ring held--> new
                                                                        --it broke--> old

In the trial a token that is too short only makes the same members form their ring anew. So the
cluster is safe also where this command, or its node, ends in the middle.
"""

import time
from collections.abc import Mapping

from paceline.commands.corosync.spreading import spread, spread_conf
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Ports, Request
from paceline.foresight.false_alarms import judge
from paceline.model.corosync.corosync_conf import Section, read_nodes
from paceline.model.corosync.ring_timers import Timers, read_timers, with_totem
from paceline.model.errors import InvalidRequestError, refusal
from paceline.ports.node_calls import NodeRequest, ReadRing, RingRead
from paceline.ports.peers import PeerProblem

LOOK_MS = 2_000
ANSWER_MS_MAX = 20_000


def read_rings(ports: Ports, conf: Section, days: int) -> dict[str, RingRead]:
    """Return what each node says. Raises InvalidRequestError where one does not."""
    asked: list[tuple[str, NodeRequest]] = [(n.name, ReadRing(days=days)) for n in read_nodes(conf)]
    answers = dict(ports.open_peers().ask(asked, RingRead, wait_ms_max=ANSWER_MS_MAX))
    problems = [report_problem(n, a) for n, a in answers.items() if isinstance(a, PeerProblem)]
    if problems:
        raise InvalidRequestError(*problems)
    return {name: answer for name, answer in answers.items() if isinstance(answer, RingRead)}


def find_disorder(conf: Section, rings: Mapping[str, RingRead]) -> str:
    """Return why these are not one ring with the timers of the file; "" where they are."""
    timers = read_timers(conf)
    for name, ring in rings.items():
        if ring.members != len(rings):
            return (
                f"{name} sees only {ring.members} of {len(rings)} nodes in the Corosync membership"
            )
        if (ring.token_ms, ring.consensus_ms) != (timers.token_ms, timers.consensus_ms):
            values = f"token {ring.token_ms} and consensus {ring.consensus_ms}"
            return f"{name} is running with {values}, which differs from corosync.conf"
    return ""


def change_timers(
    request: Request, ports: Ports, old: Section, new: Section, *, watch_ms: int, days: int
) -> None:
    """Bring new timers to all nodes. Raises InvalidRequestError where they do not stay."""
    wanted, old_ms = read_timers(new), read_timers(old).noticed_ms
    if wanted.noticed_ms >= old_ms or request.has("dry-run"):
        spread_conf(request, ports, new)
        return
    trial = with_totem(new, consensus=str(old_ms - wanted.token_ms))
    before = read_rings(ports, old, days)
    spread_conf(request, ports, trial)
    request.progress(
        f"Testing token {wanted.token_ms} ms for {watch_ms // 1000} s; the time to declare a node "
        "lost stays the same during the test..."
    )
    with request.waits.saying("The Corosync membership is stable so far."):
        trouble = _watch(ports, trial, wanted, before, watch_ms=watch_ms, days=days)
    if trouble:
        request.progress(f"Rolling back: {trouble}")
    last = old if trouble else new
    try:
        spread(request, ports, ports.open_peers(), last, tuple(before), base=trial)
    except InvalidRequestError:
        request.progress(
            "The test timers stay in effect; they do not declare a node lost sooner than the old "
            "ones. When all nodes respond, run:  pcs cluster sync; paceline tune --apply"
        )
        raise
    if trouble:
        message = (
            f"the new timers failed the test: {trouble}. The old timers were restored on all nodes"
        )
        raise refusal(
            "ring-did-not-hold", message, advice="  to see the measurements:  paceline tune"
        )


def _watch(
    ports: Ports,
    trial: Section,
    wanted: Timers,
    before: Mapping[str, RingRead],
    *,
    watch_ms: int,
    days: int,
) -> str:
    """Return the first thing that speaks against the wanted timers; "" where there is none."""
    until_ms = ports.now_ms() + watch_ms
    while True:
        left_ms = max(0, until_ms - ports.now_ms())
        time.sleep(min(LOOK_MS, left_ms) / 1000)
        try:
            rings = read_rings(ports, trial, days)
        except InvalidRequestError as problem:
            return problem.reports[0].message
        if any(ring.breaks != before[name].breaks for name, ring in rings.items()):
            return "the token was lost, and Corosync had to form a new membership"
        if not judge(wanted, [ring.seen for ring in rings.values()]).is_safe:
            return "the nodes measured longer stalls or more packet loss than before"
        if left_ms <= LOOK_MS:
            return find_disorder(trial, rings)
