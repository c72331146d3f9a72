"""`paceline simulate` as a program of its own: it runs as the user, on the user's files."""

import os
import sys
import time

from paceline.adapters.clients.daemon import DaemonClient
from paceline.cli.history_moment import snapshot_at
from paceline.cli.tool_ports import tool_ports
from paceline.commands.tools.contract import Said
from paceline.commands.tools.options import HelpAsked, ToolError
from paceline.commands.tools.paceline_simulate import USAGE, paceline_simulate, simulate_words
from paceline.commands.tools.running import guard
from paceline.model.text.safe_output import safe_output


def main(words: list[str]) -> int:
    """Obey the words; return the exit status."""
    now_ms = int(time.time()) * 1000
    try:
        given = simulate_words(words)
        then = snapshot_at(given) if given.has("at") else None
    except HelpAsked:
        return _show(Said(USAGE))
    except ToolError as problem:
        sys.stderr.write(safe_output(f"Error: {problem}\n"))
        return problem.status
    ports = tool_ports(DaemonClient(), "simulate")
    said = guard(
        lambda _words, ports: paceline_simulate(given, ports, now_ms=now_ms, then=then),
        "simulate", words, ports,
    )  # fmt: skip
    return _show(said)


def _show(said: Said) -> int:
    try:
        if said.out:
            sys.stdout.write(f"{said.out}\n")
            sys.stdout.flush()
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1
    if said.err:
        sys.stderr.write(f"{said.err}\n")
    return said.status
