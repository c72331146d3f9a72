"""Runs in a node. Without words it prints what the daemon answers at some random moments.

With a file of such answers and names of resources it prints what `why` says of each by that
answer, and by `--at`. So all resources are asked about at one moment, also in the midst of a plan.
"""

import json
import os
import random
import sys
import time
from collections.abc import Iterator
from types import SimpleNamespace

from paceline.adapters.clients.daemon import DaemonClient
from paceline.ports.daemon import Daemon


def moments() -> Iterator[dict]:
    """A time is known to belong to an answer where the next answer is the same."""
    for _ in range(4):
        time.sleep(random.uniform(0, 0.4))
        first, at = DaemonClient().ask({"do": "state"}, timeout_ms=0), time.time()
        time.sleep(0.003)
        second = DaemonClient().ask({"do": "state"}, timeout_ms=0)
        second["status"]["now_ms"] = first["status"]["now_ms"]
        if first == second:
            yield {"at": f"@{at}", "answer": first}


def both_ways(moment: dict, names: list[str]) -> dict[str, str]:
    from dataclasses import replace  # These load slowly, and `moments` has to be quick.

    from paceline.adapters.clients.live_cib import LiveCib
    from paceline.commands.dispatch.run import Session, run_words
    from paceline.runtime.wiring import make_ports

    session = Session(program="paceline", user="root", cwd="/", environment=dict(os.environ))

    class Recorded(Daemon):
        def ask(self, request, *, timeout_ms=0):
            return moment["answer"]

    then = LiveCib(Recorded(), user="root", client="")
    said = {"live": [], "later": [], "err": []}
    for way, options, ports in (
        ("live", [], lambda places: replace(make_ports(places), cib=then)),
        ("later", ["--at", moment["at"]], make_ports),
    ):
        terminal = SimpleNamespace(out=said[way].append, err=said["err"].append)
        for name in names:
            run_words(["why", name, *options], session=session, terminal=terminal, make_ports=ports)
    # Only a live answer knows the node's own problems, and the change before a failure.
    for way in ("live", "later"):
        said[way] = [text.partition("\n\nProblem: ")[0].rstrip("\n") + "\n" for text in said[way]]
    return {way: "".join(texts) for way, texts in said.items()}


if __name__ == "__main__":
    if sys.argv[1:]:
        with open(sys.argv[1]) as file:
            print(json.dumps([both_ways(each, sys.argv[2:]) for each in json.load(file)]))
    else:
        print(json.dumps(list(moments())))
