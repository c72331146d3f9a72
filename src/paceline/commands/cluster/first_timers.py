"""The timers of a new cluster, and of one that gets a new node (`docs/guide/tuning.md`)."""

from collections.abc import Mapping

from paceline.model.corosync.corosync_conf import Section, read_nodes
from paceline.model.corosync.platforms import (
    CLOUDS,
    are_plain_machines,
    token_floor_ms,
    why_not_quick,
)
from paceline.model.corosync.ring_timers import (
    AS_SET_UP,
    STEPS,
    TOKEN_MS_DEFAULT,
    VIRTUAL_PAIR,
    find_step,
    has_quick_timers,
    has_setups_step,
    has_timers,
    is_pair,
    read_timers,
    with_step,
    with_totem,
    without_timers,
)
from paceline.model.findings import Findings
from paceline.ports.node_calls import MeasureStandstill, NodeRequest, StandstillMeasured
from paceline.ports.peers import PeerProblem, Peers

MEASURE_MS = 2_000
MARGIN = 10
"""So many times the longest standstill has to be borne: seconds tell little of months."""


def with_first_timers(
    findings: Findings, peers: Peers | None, conf: Section, platforms: Mapping[str, str]
) -> tuple[Section, str]:
    """Return the configuration with timers, and a line on what was chosen and why.

    `platforms` are by node name. Only bare metal is measured, and only if no timer was given.
    Without `peers` it is assumed not to stall.
    """
    if token_floor_ms(platforms):
        return with_platform_timers(findings, conf, platforms)
    names = [node.name for node in read_nodes(conf)]
    is_knet = conf.whole("totem").find_option("transport") == "knet"
    if has_timers(conf) or len(names) == 1 or not is_knet:
        return conf, ""
    if why := why_not_quick(platforms):
        is_virtual_pair = is_pair(conf) and are_plain_machines(platforms)
        return _told(with_step(conf, VIRTUAL_PAIR) if is_virtual_pair else conf, why)
    if conf.whole("system").find_option("sched_rr") == "no":
        return _told(conf, "Corosync is configured to run without real-time priority")
    asked: list[tuple[str, NodeRequest]] = [
        (n, MeasureStandstill(for_ms=MEASURE_MS)) for n in names
    ]
    longest_ms = 0
    for name, answer in tuple(peers.ask(asked, StandstillMeasured)) if peers else ():
        if isinstance(answer, PeerProblem):
            return _told(conf, f"stalls could not be measured on {name}")
        if not answer.is_real_time:
            return _told(conf, f"{name} does not allow real-time priority")
        longest_ms = max(longest_ms, answer.longest_ms)
    why = f"the longest stall in a {MEASURE_MS // 1000} s measurement was {longest_ms} ms"
    for step in STEPS:
        tuned = with_step(conf, step)
        is_allowed = AS_SET_UP.token_ms <= step.token_ms <= TOKEN_MS_DEFAULT
        if is_allowed and read_timers(tuned).borne_ms >= MARGIN * longest_ms:
            return _told(tuned, why)
    return _told(conf, why)


def with_platform_timers(
    findings: Findings, conf: Section, platforms: Mapping[str, str]
) -> tuple[Section, str]:
    """Return the configuration with timers that fit every node's platform, and what changed.

    Timers are only ever made slower. Those that a user gave stay, with a warning.
    """
    why, floor_ms = why_not_quick(platforms), token_floor_ms(platforms)
    token_ms = read_timers(conf).token_ms
    if token_ms < floor_ms:
        totem = conf.whole("totem")
        chosen = (None, *(str(cloud.token_ms) for cloud in CLOUDS.values()))
        is_ours = totem.find_option("token") in chosen and not totem.find_option("consensus")
        if is_ours or find_step(conf):
            return _told(with_totem(without_timers(conf), token=str(floor_ms)), why)
        findings.warn(
            "token-too-short",
            f"The token timeout of {token_ms} ms is kept, but {why}. To raise it:  pcs cluster "
            f"config update totem token={floor_ms} consensus=",
        )
    elif why and has_setups_step(conf):
        return _told(without_timers(conf), why)
    elif why and has_quick_timers(conf) and find_step(conf):
        findings.warn(
            "timers-not-measured",
            f"The timers set by 'paceline tune' are kept, but {why}: run 'paceline tune' again",
        )
    return conf, ""


def _told(conf: Section, why: str) -> tuple[Section, str]:
    timers = read_timers(conf)
    values = f"token {timers.token_ms} ms, consensus {timers.consensus_ms} ms"
    return conf, (
        f"Timers: {values if has_timers(conf) else 'Corosync defaults'}, because {why}. A node "
        f"failure is detected within {timers.noticed_ms / 1000:.1f} s, and a node can stall for "
        f"{timers.borne_ms / 1000:.1f} s before it is declared lost; see 'paceline tune'"
    )
