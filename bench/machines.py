"""Fail-overs on machines: the faults of `./dev machines` several times, and their start."""

import argparse
import statistics
import subprocess
import sys
import time
from pathlib import Path

import msgspec
from origin import Origin, origin_now

HERE = Path(__file__).resolve().parent
RESULTS = HERE / "results/machines.json"
LAB_NAME = "bench-machines"


class Found(Origin, frozen=True, kw_only=True):
    """What was measured: seconds, a value a round."""

    seconds: dict[str, list[float]]


def main(words: list[str]) -> int:
    """Measure, and keep the figures."""
    from paceline.lab import Lab, cluster
    from paceline.lab.demo.on_machines import rehearse

    parser = argparse.ArgumentParser(prog="./dev bench machines", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    rounds = parser.parse_args(words).rounds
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
    RESULTS.write_bytes(msgspec.json.format(msgspec.json.encode(Found(seconds=seconds, **origin))))
    print(section())
    return 0


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not RESULTS.exists():
        return ""
    found = msgspec.json.decode(RESULTS.read_bytes(), type=Found)
    rows = "\n".join(
        f"| {what} | {min(each):.1f} / **{statistics.median(each):.1f}** / {max(each):.1f} |"
        for what, each in found.seconds.items()
    )
    return f"""## On machines

Seconds without the page, for a client that asks every 100 ms. Two machines of the lab
with the package and Corosync's own timers (token 3000 ms), fenced by
`fence_ipmilan`. Agents take many times as long in User-Mode Linux as on hardware.

| what | seconds |
| --- | --- |
{rows}

Made by {found.sentence}.
"""
