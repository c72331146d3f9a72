"""Corosync's timers that decide when a silent node is lost, and the steps that we choose among.

    last token --token--> "who is there?" --consensus--> a ring without those who did not answer

Below the ring knet pings each link, and sends nothing over one that it takes for down. It looks
five times a second only, so the pings that Corosync derives from a short token would take a link
down for a second after one lost packet. A step therefore sets the pings too.

Times are milliseconds. Source: corosync.conf(5); exec/totemconfig.c of Corosync 3.1.7;
libknet/threads_heartbeat.c of knet 1.25.
"""

from dataclasses import dataclass, replace

from paceline.model.corosync.corosync_conf import (
    TWO_NODE,
    TWO_NODES,
    Section,
    read_link_numbers,
    read_nodes,
)
from paceline.model.values.numbers import clamped_int

KNET_TICK_MS = 200
TOKEN_MS_DEFAULT, COEFFICIENT_MS_DEFAULT, JOIN_MS = 3000, 650, 50
RETRANSMITS, PONG_COUNT_DEFAULT = 4, 2
PING_OPTIONS = ("knet_ping_interval", "knet_ping_timeout", "knet_pong_count")
FINE_OPTIONS = (
    "heartbeat_failures_allowed", "hold", "join", "send_join", "token_retransmit",
    "token_retransmits_before_loss_const",
)  # fmt: skip
"""Timers that the steps count on being as Corosync makes them."""
TUNED = "# Set by 'paceline tune'."
"""The comment that distinguishes a step that a user chose from one of `cluster setup`."""
DEFAULT_TIMERS_COMMAND = "pcs cluster config update totem token= consensus="


@dataclass(frozen=True, slots=True, kw_only=True)
class Timers:
    """What is in effect; the pings as knet's tick makes them, of the first link."""

    token_ms: int
    consensus_ms: int
    ping_ms: int
    ping_timeout_ms: int
    pong_count: int

    @property
    def noticed_ms(self) -> int:
        """How long after a crash there is a ring without the node, at most."""
        return self.token_ms + self.consensus_ms

    @property
    def hold_ms(self) -> int:
        """How long the token of an idle ring rests in each round."""
        return self.token_ms * 8 // (10 * RETRANSMITS + 2) - 10

    @property
    def room_ms(self) -> int:
        """How long nothing may pass: the token may just have rested, and a join must get there."""
        return self.noticed_ms - self.hold_ms - JOIN_MS

    @property
    def borne_ms(self) -> int:
        """The longest pause that loses no node, even if its links have to come up again."""
        return max(0, self.room_ms - self.pong_count * self.ping_ms)


@dataclass(frozen=True, slots=True, order=True)
class Step:
    """Values that fit each other; `consensus_ms` is for a pair only.

    A dead link is given up early enough for two joins over the next one.
    """

    token_ms: int
    consensus_ms: int
    ping_timeout_ms: int

    @property
    def pings(self) -> tuple[tuple[str, str], ...]:
        """The options of each link."""
        values = (KNET_TICK_MS, self.ping_timeout_ms, 1)
        return tuple(zip(PING_OPTIONS, map(str, values), strict=True))


AS_SET_UP = Step(1000, 400, 900)
VIRTUAL_PAIR = Step(3000, 2200, 1500)
"""For two virtual machines. It tolerates the same stall as Corosync's defaults, which spend the
other 1.4 s on two slow pings before a link is used again. The ping timeout is the default one."""
STEPS = (
    Step(500, 200, 300),
    Step(600, 300, 500),
    Step(800, 300, 700),
    AS_SET_UP,
    Step(1500, 600, 1100),
    Step(2000, 1000, 1500),
    Step(3000, 1500, 1500),
    VIRTUAL_PAIR,
    Step(5000, 2500, 2500),
    Step(10_000, 5000, 4900),
)


def is_pair(root: Section) -> bool:
    """Say whether these are two nodes of which each may go on alone.

    Only they get a consensus below the token. With more nodes it makes odd rings; and beside a
    quorum device watchdogs may fence, which count on two seconds before anybody is lost.
    """
    return len(read_nodes(root)) == TWO_NODES and root.whole("quorum").find_option(TWO_NODE) == "1"


def steps_for(root: Section) -> tuple[Step, ...]:
    """Return the steps that this cluster may have, the quickest first."""
    return tuple(step for step in STEPS if is_pair(root) or step >= AS_SET_UP)


def read_timers(root: Section) -> Timers:
    """Return what Corosync makes of a file."""
    totem, link = root.whole("totem"), next(iter(_links(root)), Section())
    above_two = max(0, len(read_nodes(root)) - TWO_NODES)
    token_ms = _number(totem, "token") or TOKEN_MS_DEFAULT
    token_ms += above_two * _number(totem, "token_coefficient", COEFFICIENT_MS_DEFAULT)
    ping_ms, timeout_ms, pongs = (_number(link, name) for name in PING_OPTIONS)
    pongs = pongs or PONG_COUNT_DEFAULT
    return Timers(
        token_ms=token_ms,
        consensus_ms=_number(totem, "consensus") or token_ms * 6 // 5,
        ping_ms=_in_ticks(ping_ms or token_ms // (2 * pongs)),
        ping_timeout_ms=_in_ticks(timeout_ms or token_ms // pongs),
        pong_count=pongs,
    )


def has_timers(root: Section) -> bool:
    """Say whether the file sets any timer that a step sets or counts on."""
    names = {*PING_OPTIONS, *FINE_OPTIONS, "token", "token_coefficient", "consensus"}
    sections = (root.whole("totem"), *_links(root))
    return any(name in names for section in sections for name, _ in section.options)


def pings_follow_new_token(old: Section, new: Section) -> bool:
    """Say whether the token changes, and Corosync has to derive a link's pings from it."""
    is_derived = any(not _number(link, "knet_ping_timeout") for link in _links(new))
    return is_derived and read_timers(old).token_ms != read_timers(new).token_ms


def find_step(root: Section) -> Step | None:
    """Return the step whose token and pings the file has; None where they are somebody's own.

    The consensus decides between steps that differ in nothing else.
    """
    totem, links = root.whole("totem"), _links(root)
    found = (
        step
        for step in STEPS
        if step.token_ms == _number(totem, "token")
        and any(set(step.pings) <= set(link.options) for link in links)
    )
    return min(found, key=lambda x: x.consensus_ms != _number(totem, "consensus"), default=None)


def has_setups_step(root: Section) -> bool:
    """Say whether the timers are as `cluster setup` chose them for bare metal."""
    step = find_step(root)
    if step is None or step == VIRTUAL_PAIR or _is_tuned(root):
        return False
    is_unchanged = _number(root.whole("totem"), "consensus") in (0, step.consensus_ms)
    return is_unchanged and AS_SET_UP.token_ms <= step.token_ms <= TOKEN_MS_DEFAULT


def has_quick_timers(root: Section) -> bool:
    """Say whether a stalled node is declared lost sooner than with Corosync's default timers."""
    if find_step(root) == VIRTUAL_PAIR:
        return False
    usual_ms = read_timers(without_timers(root)).noticed_ms
    return len(read_nodes(root)) > 1 and read_timers(root).noticed_ms < usual_ms


def unfenced_warning(root: Section) -> str:
    """Return the warning for quick timers in a cluster without fencing."""
    return (
        "Fencing is disabled and Corosync's timeouts are short: if a node stalls for more than"
        f" {read_timers(root).borne_ms / 1000:.1f} s, its resources can run on two nodes at once."
        f" For the default timers run '{DEFAULT_TIMERS_COMMAND}'"
    )


def without_timers(root: Section) -> Section:
    """Return the configuration with Corosync's default token and consensus, and without a step."""
    return with_totem(without_step(root), token="", consensus="")


def as_tuned(root: Section) -> Section:
    """Return the configuration with the comment that `paceline tune` chose its step."""
    others = tuple(each for each in root.comments if each[1] != TUNED)
    return replace(root, comments=(*others, (("totem  {", "token"), TUNED)))


def with_step(root: Section, step: Step) -> Section:
    """Return the configuration with these timers."""
    consensus = str(step.consensus_ms) if is_pair(root) else ""
    root = with_totem(root, token=str(step.token_ms), consensus=consensus)
    return _with_links(root, [link.with_options(step.pings) for link in _links(root)])


def without_step(root: Section) -> Section:
    """Return the configuration without what a step set beside its token, for another token."""
    step = find_step(root)
    if step is None:
        return root
    root = replace(root, comments=tuple(each for each in root.comments if each[1] != TUNED))
    if _number(root.whole("totem"), "consensus") == step.consensus_ms:
        root = with_totem(root, consensus="")
    none = [(name, "") for name in PING_OPTIONS]
    links = [x.with_options(none) if set(step.pings) <= set(x.options) else x for x in _links(root)]
    return _with_links(root, links)


def with_safe_step(root: Section) -> Section:
    """Return the configuration without what a step set for a pair, where that is one no more."""
    step, timers = find_step(root), read_timers(root)
    if step is None or is_pair(root):
        return root
    if step == VIRTUAL_PAIR and not _is_tuned(root):
        return without_timers(root)
    is_for_pairs = step < AS_SET_UP or timers.consensus_ms <= timers.token_ms
    return with_step(root, max(step, AS_SET_UP)) if is_for_pairs else root


def with_safe_timers(root: Section) -> Section:
    """Return the configuration, which got a node, with a consensus that fits, whoever set it."""
    root = with_safe_step(root)
    timers = read_timers(root)
    is_short = len(read_nodes(root)) > TWO_NODES and timers.consensus_ms <= timers.token_ms
    return with_totem(root, consensus="") if is_short else root


def with_totem(root: Section, **options: str) -> Section:
    """Return the configuration with these options of `totem`; "" removes one."""
    return root.with_sections("totem", (root.whole("totem").with_options(tuple(options.items())),))


def _is_tuned(root: Section) -> bool:
    return any(text == TUNED for _, text in root.comments)


def _links(root: Section) -> list[Section]:
    """Return the section of each link; one that has none gets an empty one."""
    found = {
        number: Section(name="interface", options=(("linknumber", str(number)),))
        for number in read_link_numbers(root)
    }
    for link in root.whole("totem").all_named("interface"):
        found[_number(link, "linknumber", _number(link, "ringnumber"))] = link
    return list(found.values())


def _with_links(root: Section, links: list[Section]) -> Section:
    kept = [link for link in links if any(name != "linknumber" for name, _ in link.options)]
    return root.with_sections("totem", (root.whole("totem").with_sections("interface", kept),))


def _number(section: Section, name: str, default: int = 0) -> int:
    text = section.find_option(name) or ""
    return clamped_int(text) if text.isdecimal() else default


def _in_ticks(time_ms: int) -> int:
    return max(1, -(-time_ms // KNET_TICK_MS)) * KNET_TICK_MS
