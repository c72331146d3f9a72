"""False alarms: clusters of two under load, loss and jitter, each with other timers, side by side.

Nothing is crashed, and `--pause` only stalls a node, so every node that leaves a ring is a false
alarm. They are counted in Corosync's own logs. Pacemaker has the same Corosync, and so the same
alarms with the same timers. A run with `--only`, `--pause` or `--witness` prints its counts, and
keeps nothing.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.model.corosync.corosync_conf import parse_corosync_conf, render_corosync_conf
from paceline.model.corosync.ring_timers import (
    AS_SET_UP,
    STEPS,
    VIRTUAL_PAIR,
    Step,
    as_tuned,
    read_timers,
    with_step,
    without_timers,
)

if TYPE_CHECKING:
    from paceline.lab.lab import Lab, Member

KEPT = RESULTS / "false_alarms.json"
LAB_NAME = "bench-alarms"
CLUSTERS = {
    "corosync": ("Corosync's own", None),
    "virtual": ("setup's timers for two virtual machines", VIRTUAL_PAIR),
    "bare-metal": ("setup's timers for bare metal", AS_SET_UP),
    "second": ("second step of `tune`", STEPS[1]),
    "quickest": ("quickest step of `tune`", STEPS[0]),
}
SIGNS = {"false alarms": "Members left", "tokens lost": "token timed out", "links down": " is down"}
CONF, LOG = "/etc/corosync/corosync.conf", "/var/log/corosync/corosync.log"
DAEMON_LOG, STARTED = "/var/log/paceline/paceline.log", "operation-began: start data "
SETTLE_SECONDS = 15
"""Until knet has its pings' time limits as they are set."""
PAUSE_EVERY_SECONDS = 20
"""From one round of pauses to the next. knet needs ten seconds to forget that a link was down."""


class Found(Origin, frozen=True, kw_only=True):
    """The counts of `SIGNS` by cluster, and under what they came about."""

    conditions: str
    counts: dict[str, list[int]]


def main(words: list[str]) -> int:
    """Measure, and keep the figures."""
    from paceline.lab import Lab
    from paceline.lab.cluster import set_password

    parser = argparse.ArgumentParser(prog="./dev bench false_alarms", description=__doc__)
    parser.add_argument("--minutes", type=positive, default=120)
    parser.add_argument("--burners", type=int, default=2 * (os.cpu_count() or 1), help="busy loops")
    parser.add_argument("--disk", type=int, default=64, metavar="MIB", help="synced each second")
    parser.add_argument("--loss", type=float, default=1.0, metavar="PERCENT", help="each way")
    parser.add_argument("--jitter", type=int, default=5, metavar="MS", help="each way")
    parser.add_argument("--only", nargs="+", choices=CLUSTERS, help="these timers")
    parser.add_argument(
        "--pause", type=positive, metavar="MS", help="freeze a node 3 times a minute"
    )
    parser.add_argument(
        "--witness", action="store_true", help="add a witness and watchdogs, and count the resets"
    )
    given = parser.parse_args(words)
    clusters = [CLUSTERS[name] for name in dict.fromkeys(given.only or CLUSTERS)]
    nodes = 2 * len(clusters) + given.witness
    with Lab(LAB_NAME, nodes=nodes, watchdogs=given.witness) as lab, ExitStack() as stack:
        set_password(lab)
        pairs = {}
        for number, (title, step) in enumerate(clusters):
            pair = lab.nodes[2 * number : 2 * number + 2]
            lab.spoil(pair[1].name, loss_percent=given.loss, jitter_ms=given.jitter)
            pairs[f"{title} ({_set_up(pair, step)})"] = pair
            if given.witness:
                _add_witness(pair, lab.nodes[-1])
        if given.witness:
            lab.spoil(lab.nodes[-1].name, loss_percent=given.loss, jitter_ms=given.jitter)
        for _ in range(given.burners):
            burner = subprocess.Popen([sys.executable, "-c", "while 1: 0"], start_new_session=True)
            stack.callback(stack.enter_context(burner).kill)
        time.sleep(SETTLE_SECONDS)
        seconds = [pair[1].name for pair in pairs.values()] if given.pause else []
        pause = partial(_pause, lab, seconds, given.pause or 0)
        counts, load = _watch(pairs, given.minutes, given.disk, pause)
        is_real_time = all("RR" in n.shell("ps -o cls= -C corosync").out for n in lab.nodes)
        conditions = (
            f"{given.minutes} minutes, two links with {given.loss:g} % loss and {given.jitter} ms "
            f"of jitter each way, {load}, up to {given.disk} MiB synced to the disk each second, "
            f"Corosync {'with' if is_real_time else 'without'} real-time priority"
        )
        if given.witness:
            print(f"Reset by their watchdogs: {', '.join(lab.watchdog_resets()) or 'none'}")
            for title, pair in pairs.items():
                starts = sum(node.read_text(DAEMON_LOG).count(STARTED) for node in pair)
                print(f"{title}: the resource was started {starts} times")
        if given.only or given.pause or given.witness:
            print(conditions, f"{', '.join(SIGNS)}: {counts}", sep="\n")
            return 0
        origin = msgspec.structs.asdict(origin_now("bench", "false_alarms", *words))
        found = Found(conditions=conditions, counts=counts, **origin)
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(found)))
        for title, pair in pairs.items():
            print(title, pair[0].shell("paceline tune --without-fencing 2>&1").out, sep="\n")
    print(section())
    return 0


def _set_up(pair: "tuple[Member, ...]", step: Step | None) -> str:
    """Make and start a cluster, in real time as on real machines; return its timers in words."""
    from paceline.lab.cluster import PASSWORD

    first, names = pair[0], " ".join(node.name for node in pair)
    first.shell(f"pcs host auth {names} -u hacluster -p {PASSWORD}").check()
    first.shell(f"pcs cluster setup of-{first.name} {names}").check()
    conf = parse_corosync_conf(first.read_text(CONF).replace("sched_rr: no", "sched_rr: yes"))
    # Without the mark of `tune`, disabling fencing would restore Corosync's default timers.
    conf = without_timers(conf) if step is None else as_tuned(with_step(conf, step))
    for node in pair:
        node.write_text(CONF, render_corosync_conf(conf))
    first.shell("pcs cluster start --all --wait && pcs property set stonith-enabled=false").check()
    timers = read_timers(parse_corosync_conf(first.read_text(CONF)))
    return f"{timers.token_ms} + {timers.consensus_ms}"


def _add_witness(pair: "tuple[Member, ...]", witness: "Member") -> None:
    """Give a running pair its witness and watchdogs, and a resource that needs quorum."""
    from paceline.lab.cluster import PASSWORD

    first, names = pair[0], " ".join(node.name for node in pair)
    first.write_text("/root/password", PASSWORD)
    script = f"""set -e
    pcs property set stonith-enabled=
    paceline init {names} --password-file /root/password --qdevice {witness.name} --fencing watchdog
    pcs resource create data ocf:heartbeat:Dummy --wait"""
    first.shell(script, timeout_s=600).check()


def _pause(lab: "Lab", names: list[str], pause_ms: int) -> None:
    """Freeze these nodes at the same time, and print for how long that really was at most."""
    began = {}
    for name in names:
        began[name] = time.monotonic()
        lab.freeze(name)
    for name in names:
        time.sleep(max(0, began[name] + pause_ms / 1000 - time.monotonic()))
        lab.thaw(name)
        print(f"{name} paused for {time.monotonic() - began[name]:.2f} s", flush=True)


def _watch(
    pairs: "dict[str, tuple[Member, ...]]", minutes: int, disk_mib: int, pause: Callable[[], None]
) -> tuple[dict[str, list[int]], str]:
    """Keep the disk busy; return the counts, of the node that has more, and the load in words."""
    from paceline.adapters.corosync.ring_sampler import read_ticks

    skipped = {node.name: len(node.read_text(LOG)) for pair in pairs.values() for node in pair}
    block, began, ticks = os.urandom(disk_mib << 20), time.monotonic(), read_ticks()
    counts, loads, load, pause_at = {}, [], "", began
    with tempfile.TemporaryFile(dir=KEPT.parent) as file:
        for minute in range(1, minutes + 1):
            while time.monotonic() < began + 60 * minute:
                if time.monotonic() >= pause_at:
                    pause()
                    pause_at += PAUSE_EVERY_SECONDS
                os.pwrite(file.fileno(), block, 0)
                os.fsync(file.fileno())
                time.sleep(1 - time.monotonic() % 1)
            for title, pair in pairs.items():
                logs = [node.read_text(LOG)[skipped[node.name] :] for node in pair]
                counts[title] = [max(log.count(sign) for log in logs) for sign in SIGNS.values()]
            loads.append(os.getloadavg()[0])
            now = read_ticks()
            busy = 100 - 100 * (now.idle - ticks.idle) / (now.whole - ticks.whole)
            load = f"processors {busy:.0f} % busy (mean load {statistics.mean(loads):.1f})"
            print(f"minute {minute}, {load}; {', '.join(SIGNS)}: {counts}", flush=True)
    return counts, load


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    found = msgspec.json.decode(KEPT.read_bytes(), type=Found)
    rows = "\n".join(
        f"| {title} | {' | '.join(map(str, counts))} |" for title, counts in found.counts.items()
    )
    return f"""## False alarms

A false alarm is a healthy node that is declared lost. Two-node clusters with different timers ran
side by side. Conditions: {found.conditions}.

| timers (token + consensus) | {" | ".join(SIGNS)} |
| --- | --- | --- | --- |
{rows}

Measured with {found.sentence}.
"""
