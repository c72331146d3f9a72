"""How often ours decides as Pacemaker and answers as pcs: found by `./dev conformance --record`."""

import argparse
import subprocess
import sys
from collections.abc import Mapping

import msgspec
from origin import CHECKOUT, RESULTS, Origin, made_by, origin_now

KEPT = RESULTS / "agreement.json"
HEADING = "## Agreement with Pacemaker and pcs"


class Share(Origin, frozen=True):
    """So many of all cases or commands agree."""

    agreeing: int
    total: int


def main(words: list[str]) -> int:
    """Compare and record; fail only if nothing was recorded, since some cases always differ."""
    argparse.ArgumentParser(prog="./dev bench agreement", description=__doc__).parse_args(words)
    before_ns = KEPT.stat().st_mtime_ns if KEPT.exists() else 0
    program = CHECKOUT / "tools/conformance.py"
    subprocess.run([sys.executable, program, "--record", "--failures", "0"], check=False)
    return 0 if KEPT.exists() and KEPT.stat().st_mtime_ns > before_ns else 1


def keep(shares: Mapping[str, Share]) -> None:
    """Keep shares by what was compared; those of other comparisons stay."""
    origin = msgspec.structs.asdict(origin_now("conformance", "--record"))
    new = {what: msgspec.structs.replace(one, **origin) for what, one in shares.items()}
    KEPT.write_bytes(msgspec.json.format(msgspec.json.encode({**_kept(), **new})) + b"\n")


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was compared."""
    rows = [
        f"| {what} | {one.agreeing} of {one.total} | {100 * one.agreeing / one.total:.1f} % |"
        for what, one in _kept().items()
    ]
    if not rows:
        return ""
    head = [HEADING, "", "| compared | same result | share |", "| --- | --- | --- |"]
    return "\n".join(
        [*head, *rows, "", *made_by((what, one.sentence) for what, one in _kept().items()), ""]
    )


def _kept() -> dict[str, Share]:
    return msgspec.json.decode(KEPT.read_bytes(), type=dict[str, Share]) if KEPT.exists() else {}
