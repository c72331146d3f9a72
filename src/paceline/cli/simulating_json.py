"""`paceline simulate --json`: decisions in the conformance kit's format, for one file or many.

    paceline simulate --json [--now TIME] [FILE]
    paceline simulate --json --batch IN_DIR OUT_DIR [--times FILE]

Nothing is loaded of what shows decisions to people: that is a third of a small file's time.
"""

import sys
import time

from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.moments import moment_ms
from paceline.commands.tools.options import Given, HelpAsked, Option, ToolError, parse_options
from paceline.foresight.conformance import conformance_json
from paceline.foresight.input import problems_text, snapshot_of_input
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.snapshot import Snapshot

OPTIONS = (
    Option("json"), Option("batch"), Option("now", "", "TIME"), Option("times", "", "FILE"),
    Option("at", "", "TIME"),
)  # fmt: skip


def main(words: list[str]) -> int:
    """Obey the words; return the exit status."""
    try:
        given = parse_options(words, OPTIONS)
        now_ms = moment_ms(given.get("now"), int(time.time()) * 1000)
        if given.has("batch") and not given.has("at"):
            return _decide_all(given, now_ms)
        sys.stdout.write(f"{_decide(given, now_ms)}\n")
    except HelpAsked:
        from paceline.cli.simulating import main as simulate  # it has the text

        return simulate(words)
    except InvalidRequestError as problem:
        sys.stderr.write(f"Error: {problems_text(problem)}\n")
        return 1
    except UnreachableError as problem:
        sys.stderr.write(f"Error: {problem}\n")
        return 1
    except ToolError as problem:
        sys.stderr.write(f"Error: {problem}\n")
        return problem.status
    return 0


def _decide(given: Given, now_ms: int) -> str:
    """Return the decision for the one file that is named, or for the running cluster."""
    if len(given.words) > 1:
        raise ToolError(f"unexpected word '{given.words[1]}'", EXIT_USAGE)
    if given.has("at"):
        from paceline.cli.past_moment import snapshot_at

        return conformance_json("past", snapshot_at(given))
    if not given.words:
        return conformance_json("live", _running(now_ms))
    (path,) = given.words
    try:
        with open(path, "rb") as file:
            document = file.read()
    except OSError as problem:
        raise ToolError(f"cannot read {path}: {problem.strerror}") from problem
    name = path.rpartition("/")[2].removesuffix(".xml")
    snapshot = snapshot_of_input(document, now_ms, is_now_given=given.has("now"))
    return conformance_json(name, snapshot)


def _running(now_ms: int) -> Snapshot:
    """Return what the running cluster decides on."""
    from paceline.adapters.daemon_client import DaemonClient
    from paceline.cli.tool_ports import tool_ports
    from paceline.commands.tools.crm_simulate import document_of, snapshot_of

    nothing = Given(values={}, every={}, words=())
    ports = tool_ports(DaemonClient(), "simulate")
    return snapshot_of(nothing, document_of(nothing, ports), ports, now_ms)


def _decide_all(given: Given, now_ms: int) -> int:
    """Write OUT_DIR/NAME.json for every IN_DIR/NAME.xml; 1 if a file could not be answered."""
    from pathlib import Path  # slow to load, and one file needs none of it

    if len(given.words) != 2:
        raise ToolError("--batch takes two folders: --json --batch IN OUT")
    source, target = (Path(word) for word in given.words)
    if not source.is_dir():
        raise ToolError(f"there is no folder {source}")
    status = 0
    try:
        times = _times(Path(given.get("times")).read_text()) if given.has("times") else {}
        target.mkdir(parents=True, exist_ok=True)
        for path in sorted(source.glob("*.xml")):
            name = path.stem
            moment = times.get(name, now_ms)
            is_now_given = name in times or given.has("now")
            try:
                snapshot = snapshot_of_input(path.read_bytes(), moment, is_now_given=is_now_given)
            except InvalidRequestError as problem:
                sys.stderr.write(f"{path.name}: {problems_text(problem)}\n")
                status = 1
                continue
            text = conformance_json(name, snapshot)
            (target / f"{name}.json").write_text(text, encoding="utf-8")
    except (OSError, UnicodeDecodeError) as problem:
        raise ToolError(str(problem)) from problem
    return status


def _times(text: str) -> dict[str, int]:
    """Read the lines of `--times`. Raises ToolError."""
    times: dict[str, int] = {}
    for line in text.splitlines():
        if line.strip():
            name, tab, moment = line.partition("\t")
            if not tab or not moment.strip():
                raise ToolError(f"--times wants lines of case, tab, time, not '{line}'", EXIT_USAGE)
            times[name.strip()] = moment_ms(moment.strip().removeprefix("-t ").strip("'"), 0)
    return times
