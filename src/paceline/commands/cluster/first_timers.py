"""The timers that `cluster setup` gives a new cluster (`docs/tuning.md`)."""

from paceline.model.corosync_conf import Section, read_nodes
from paceline.model.ring_timers import (
    AS_SET_UP,
    STEPS,
    TOKEN_MS_DEFAULT,
    has_timers,
    read_timers,
    with_step,
)
from paceline.ports.node_calls import MeasureStandstill, NodeRequest, StandstillMeasured
from paceline.ports.peers import PeerProblem, Peers

MEASURE_MS = 2_000
MARGIN = 10
"""So many times the longest standstill has to be borne: seconds tell little of months."""


def with_first_timers(peers: Peers, conf: Section) -> tuple[Section, str]:
    """Return the configuration with timers, and a line on what was chosen and why.

    Where any timer was given, or there is nothing to choose, nothing is added, measured or said.
    """
    names = [node.name for node in read_nodes(conf)]
    is_knet = conf.whole("totem").find_option("transport") == "knet"
    if has_timers(conf) or len(names) == 1 or not is_knet:
        return conf, ""
    if conf.whole("system").find_option("sched_rr") == "no":
        return _told(conf, "it is not to run in real time here")
    asked: list[tuple[str, NodeRequest]] = [
        (n, MeasureStandstill(for_ms=MEASURE_MS)) for n in names
    ]
    longest_ms = 0
    for name, answer in tuple(peers.ask(asked, StandstillMeasured)):
        if isinstance(answer, PeerProblem):
            return _told(conf, f"{name} could not be measured")
        if not answer.is_real_time:
            return _told(conf, f"{name} allows no real-time priority")
        longest_ms = max(longest_ms, answer.longest_ms)
    why = f"in {MEASURE_MS // 1000} s the nodes stood still for up to {longest_ms} ms"
    for step in STEPS:
        tuned = with_step(conf, step)
        is_allowed = AS_SET_UP.token_ms <= step.token_ms <= TOKEN_MS_DEFAULT
        if is_allowed and read_timers(tuned).borne_ms >= MARGIN * longest_ms:
            return _told(tuned, why)
    return _told(conf, why)


def _told(conf: Section, why: str) -> tuple[Section, str]:
    timers = read_timers(conf)
    values = f"token {timers.token_ms} ms, consensus {timers.consensus_ms} ms"
    return conf, (
        f"Timers: {values if has_timers(conf) else 'those of Corosync'}, as {why}. A lost node is "
        f"noticed within {timers.noticed_ms / 1000:.1f} s, and a pause of up to "
        f"{timers.borne_ms} ms is borne; see 'paceline tune'"
    )
