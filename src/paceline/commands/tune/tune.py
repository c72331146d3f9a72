"""`paceline tune [--apply]`: judge each step of timers, advise one, and set it."""

from collections.abc import Mapping
from dataclasses import replace

from msgspec import to_builtins

from paceline.commands.peers.asking import START_THEM, check_all_present
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.questions import is_granted
from paceline.commands.tune.tables import (
    has_same_totals,
    link_timers_text,
    seen_lines,
    verdict_lines,
    watchdog_lines,
)
from paceline.commands.tune.trial import change_timers, find_disorder, read_rings
from paceline.commands.tune.watchdog_choices import STOP_S_MAX, Fit, Guard, find_guard, row_of
from paceline.commands.tune.watchdogs import change_times
from paceline.foresight.false_alarms import judge
from paceline.model.corosync.corosync_conf import Section, read_nodes
from paceline.model.corosync.platforms import token_floor_ms, why_not_quick
from paceline.model.corosync.ring_record import DAYS_KEPT, Seen
from paceline.model.corosync.ring_timers import (
    AS_SET_UP,
    FINE_OPTIONS,
    Timers,
    as_tuned,
    read_timers,
    steps_for,
    with_step,
    with_totem,
    without_timers,
)
from paceline.model.corosync.watchdog_times import fit_watchdog, with_device_times
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.ports.node_calls import Service
from paceline.replica.member.settings import read_settings

MINUTE_MS = 60_000
WATCHED_MS_MIN = 10 * MINUTE_MS
BUSY_MS_MIN = MINUTE_MS
WATCH_SECONDS_DEFAULT, WATCH_SECONDS_MAX = 60, 1800


def tune(request: Request, ports: Ports) -> Outcome:
    """`tune [--days N] [--without-fencing] [--stop-time S] [--apply [--watch SECONDS]]`."""
    if request.arguments:
        raise UsageError
    if not request.has("apply") and (request.has("watch") or request.has("dry-run")):
        raise UsageError("'--watch' and '--dry-run' require '--apply'")
    if wants_json(request) and request.has("apply"):
        raise UsageError("JSON output cannot be used with '--apply'")
    days = _number(request, "days", DAYS_KEPT, DAYS_KEPT)
    watch_ms = 1000 * _number(request, "watch", WATCH_SECONDS_DEFAULT, WATCH_SECONDS_MAX)
    conf = read_cluster_conf(ports)
    _check_tunable(conf)
    settings = read_settings(ports.cib.read().document, ports.now_ms())
    rings = read_rings(ports, conf, days)
    seen = {name: ring.seen for name, ring in rings.items()}
    now = read_timers(conf)
    facts = check_all_present(request, ports.open_peers(), list(rings), advice=START_THEM)
    platforms = {name: each.platform for name, each in facts.items()}
    cloud_ms = token_floor_ms(platforms)
    choices = [as_tuned(with_step(conf, step)) for step in steps_for(conf)]
    if cloud_ms:
        choices.append(with_totem(without_timers(conf), token=str(cloud_ms)))
    confs = {read_timers(each): each for each in choices}
    verdicts = [judge(timers, seen.values()) for timers in {**confs, now: conf}]
    verdicts.sort(key=lambda verdict: verdict.timers.noticed_ms)
    safe = [verdict.timers for verdict in verdicts if verdict.is_safe]
    floor_ms, why = _floor(request, conf, seen, platforms, has_fencing=settings.is_fencing_on)
    allowed = (each for each in safe if each.noticed_ms >= floor_ms and each.token_ms >= cloud_ms)
    advised = next(allowed, None)
    if cloud_ms and (not why or now.token_ms < cloud_ms or advised != now):
        why = why_not_quick(platforms)
    new = conf if advised is None or advised == now else confs[advised]
    wait_ms = settings.watchdog_timeout_ms
    fit = _fit(request, find_guard(conf, facts, wait_ms), new)
    if wants_json(request):
        told = {"nodes": seen, "verdicts": verdicts, "now": now, "advised": advised}
        return as_json(to_builtins(told | ({"watchdogs": fit.rows} if fit else {}), str_keys=True))
    lines = [*seen_lines(seen, read_nodes(conf)), "", *verdict_lines(verdicts, now, advised), ""]
    if fit and advised is not None:
        lines += [*watchdog_lines(fit.rows), ""]
    if advised is not None and advised != safe[0]:
        lines.append(f"Shorter timers are not recommended, because {why}.")
    request.progress("\n".join(lines))
    if advised is None:
        raise refusal(
            "no-safe-timers",
            "none of these timers tolerates the measured stalls and packet loss",
            advice="  fix the cause, then use only the days since the fix:  paceline tune --days N",
        )
    if advised == now and (fit is None or fit.is_in_effect):
        return Outcome(text="The current timers are the recommended ones.")
    if not request.has("apply"):
        return Outcome(text=f"Add --apply to set {_in_words(advised, now, fit)}.")
    if disorder := find_disorder(conf, rings):
        raise refusal("ring-not-whole", disorder, advice="  to find out why:  paceline doctor")

    def change_token(old: Section, new: Section) -> None:
        if advised != now:
            change_timers(request, ports, old, new, watch_ms=watch_ms, days=days)

    if advised.noticed_ms > now.noticed_ms:
        _check_watchdogs(request, ports, advised, has_unfitted=bool(wait_ms) and fit is None)
    if fit is None or fit.is_in_effect:
        change_token(conf, new)
    else:
        fit = replace(fit, times=change_times(request, ports, fit, change_token))
    done = f"All nodes now use {_in_words(advised, now, fit)}."
    return Outcome(text="" if request.has("dry-run") else done)


def _fit(request: Request, guard: Guard | None, conf: Section) -> Fit | None:
    """Return the timeouts that go with this token, if there are watchdogs and a quorum device."""
    if guard is None and request.has("stop-time"):
        raise refusal(
            "no-watchdog-fencing",
            "--stop-time applies only to a cluster with a quorum device and watchdog fencing",
            advice="  to set those up:  paceline init --help",
        )
    if guard is None:
        return None
    stop_s = _number(request, "stop-time", guard.chosen_stop_ms // 1000, STOP_S_MAX)
    conf = with_device_times(conf)
    return Fit(guard=guard, conf=conf, times=fit_watchdog(conf, 1000 * stop_s))


def _number(request: Request, option: str, default: int, most: int) -> int:
    word = request.options.get(option, str(default))
    if not (word.isdecimal() and len(word) <= len(str(most)) and 1 <= int(word) <= most):
        raise UsageError(f"'--{option}' takes a number from 1 to {most}, not '{word}'")
    return int(word)


def _check_tunable(conf: Section) -> None:
    totem = conf.whole("totem")
    if len(read_nodes(conf)) == 1:
        raise refusal("one-node", "a single-node cluster has no failure detection to tune")
    if totem.find_option("transport") not in (None, "knet"):
        raise refusal(
            "not-knet",
            "tuning needs the link statistics of the knet transport, which this cluster does not "
            "use",
            advice="  set the token timeout manually:  pcs cluster config update totem "
            "token=MILLISECONDS",
        )
    if own := [name for name in FINE_OPTIONS if totem.find_option(name)]:
        raise refusal(
            "own-timers",
            f"corosync.conf sets {', '.join(own)}, which may conflict with other timers",
            advice="  to use Corosync's defaults:  pcs cluster config update totem "
            f"{'= '.join(own)}=",
        )


def _check_watchdogs(request: Request, ports: Ports, slower: Timers, *, has_unfitted: bool) -> None:
    (sbd,) = ports.open_node().services.states((Service.SBD,))
    if has_unfitted or sbd.active == "active":
        request.findings.error(
            "watchdogs-too-quick",
            f"with these timers Corosync needs up to {slower.noticed_ms / 1000:.1f} s to form a "
            "new membership, and a watchdog with a shorter timeout would reset a healthy node "
            "when another node fails: raise the watchdog timeouts first",
            is_forceable=True,
        )
        request.findings.stop_if_errors()


def _floor(
    request: Request,
    conf: Section,
    seen: Mapping[str, Seen],
    platforms: Mapping[str, str],
    *,
    has_fencing: bool,
) -> tuple[int, str]:
    """Return how soon a node may be lost at the soonest, in milliseconds, and why."""
    now_ms = read_timers(conf).noticed_ms
    default_ms = min(now_ms, read_timers(without_timers(conf)).noticed_ms)
    bare_metal_ms = min(now_ms, read_timers(with_step(conf, AS_SET_UP)).noticed_ms)
    new = ", ".join(name for name, its in seen.items() if its.watched_ms < WATCHED_MS_MIN)
    idle = ", ".join(name for name, its in seen.items() if its.busy_ms < BUSY_MS_MIN)
    if new and not request.is_forced:
        return (
            now_ms,
            f"there are less than {WATCHED_MS_MIN // MINUTE_MS} minutes of measurements from {new}",
        )
    if not has_fencing and not is_granted(request, "without-fencing"):
        return default_ms, (
            "without fencing, a false alarm would start resources twice (use --without-fencing to "
            "accept this risk)"
        )
    if idle and not request.is_forced:
        floor_ms = default_ms if why_not_quick(platforms) else bare_metal_ms
        return floor_ms, f"there is less than a minute of measurements under load from {idle}"
    return 0, ""


def _in_words(timers: Timers, now: Timers, fit: Fit | None) -> str:
    if fit is None:
        return _token_in_words(timers, now)
    token = "" if timers == now else f"{_token_in_words(timers, now)}; "
    row = row_of(fit.conf, fit.times)
    return (
        f"{token}a watchdog timeout of {row.watchdog_s} s and a wait of {row.wait_s} s: a failover "
        f"begins after {row.takeover_ms / 1000:.1f} s, and a node without quorum is reset if its "
        f"services need more than {row.stop_ms // 1000} s to stop"
    )


def _token_in_words(timers: Timers, now: Timers) -> str:
    if has_same_totals(timers, now):
        return (
            f"other link timers ({link_timers_text(timers)}), with token {timers.token_ms} ms and "
            f"consensus {timers.consensus_ms} ms as before"
        )
    return (
        f"token {timers.token_ms} ms and consensus {timers.consensus_ms} ms: a node failure is "
        f"detected within {timers.noticed_ms / 1000:.1f} s"
    )


COMMANDS = (
    Command(
        words="tune",
        handler=tune,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[--days <n>] [--without-fencing] [--stop-time <seconds>] "
        "[--apply [--watch <seconds>]]",
        options=(
            "apply",
            "days=<n>",
            "watch=<seconds>",
            "without-fencing[=yes|no]",
            "stop-time=<seconds>",
            "force",
            "dry-run",
            JSON,
        ),
        help="Recommend or set the shortest Corosync timers that cause no false alarms.",
        details=f"Each node keeps {DAYS_KEPT} days of measurements: its stalls, and the packet "
        "loss and latency of its links. --days uses only the most recent days. --apply sets the "
        "recommended timers without stopping resources. Shorter timers are first tested for "
        f"{WATCH_SECONDS_DEFAULT} seconds (or --watch), and rolled back if the membership becomes "
        "unstable. --force skips the requirement of ten minutes of measurements, including some "
        "under load. Without fencing, timers shorter than Corosync's defaults require "
        "--without-fencing. In a cloud, the token timeout is never shorter than the vendor "
        "recommends. With a quorum device and watchdog fencing, their timeouts are fitted too, "
        "which restarts the daemons in place. --stop-time is how long the services of a node "
        "without quorum may take to stop before it is reset: 10 seconds, or what you chose last. "
        "A shorter time makes every failover quicker.",
    ),
)
