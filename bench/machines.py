"""Fail-overs on machines: the faults of `./dev machines` several times, and their start."""

import argparse
import statistics
import subprocess
import sys
import time
from pathlib import Path

import msgspec
import peer
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

HERE = Path(__file__).resolve().parent
KEPT = RESULTS / "machines.json"
LAB_NAME = "bench-machines"


class Found(Origin, frozen=True, kw_only=True):
    """What was measured: seconds, a value a round."""

    seconds: dict[str, list[float]]


def main(words: list[str]) -> int:
    """Measure, and keep the figures."""
    from paceline.lab import Lab, cluster
    from paceline.lab.demo.on_machines import rehearse

    parser = argparse.ArgumentParser(prog="./dev bench machines", description=__doc__)
    parser.add_argument("--rounds", type=positive, default=3)
    rounds = parser.parse_args(words).rounds
    peer.install("--machines")
    maker = [sys.executable, HERE.parent / "tools/make_package.py"]
    package = Path(subprocess.check_output(maker, text=True).strip())
    seconds: dict[str, list[float]] = {}
    for each in rehearse(LAB_NAME, package, rounds=rounds).fail_overs:
        seconds.setdefault(each.what.lower(), []).append(each.downtime_ms / 1000)
    up = seconds["`lab up --machines`, until the cluster of two runs"] = []
    for _ in range(rounds):
        began = time.monotonic()
        with Lab(LAB_NAME, machines=True) as lab:
            cluster.set_up(lab, print)
            up.append(round(time.monotonic() - began, 2))
    origin = msgspec.structs.asdict(origin_now("bench", "machines", *words))
    KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(Found(seconds=seconds, **origin))))
    print(section())
    return 0


def _summary(seconds: list[float]) -> str:
    if len(seconds) == 1:
        return f"{seconds[0]:.1f}"
    return f"**{statistics.median(seconds):.1f}** ({min(seconds):.1f} to {max(seconds):.1f})"


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    found = msgspec.json.decode(KEPT.read_bytes(), type=Found)
    rows = "\n".join(f"| {what} | {_summary(each)} |" for what, each in found.seconds.items())
    return f"""## On machines

Downtime in seconds, as seen by a client that requests a web page every 100 ms. The nodes are two
User-Mode Linux machines with the package installed, `fence_ipmilan` and the timers that `init`
chooses for virtual machines. The service is `--stateless`, so its address moves without waiting for
the fencing. Agents take many times longer there than on hardware.

| event | seconds |
| --- | --- |
{rows}

Measured with {found.sentence}.
"""
