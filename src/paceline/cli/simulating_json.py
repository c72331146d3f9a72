"""`paceline simulate --json`: decisions in the conformance kit's format, for one file or many.

    paceline simulate --json [--now TIME] [FILE]
    paceline simulate --json --batch IN_DIR OUT_DIR [--times FILE]

Nothing is loaded of what shows decisions to people: that is a third of a small file's time.
"""

import sys
import time

from paceline.adapters.storage.local_files import read_bytes
from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.moments import moment_ms
from paceline.commands.tools.options import Given, HelpAsked, Option, ToolError, parse_options
from paceline.foresight.conformance import conformance_json
from paceline.foresight.input import problems_text, snapshot_of_input
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.snapshot import Snapshot
from paceline.model.text.file_text import unpacked_name
from paceline.model.text.safe_output import safe_output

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
        sys.stdout.write(safe_output(f"{_decide(given, now_ms)}\n"))
    except HelpAsked:
        from paceline.cli.simulating import main as simulate  # it has the text

        return simulate(words)
    except InvalidRequestError as problem:
        sys.stderr.write(safe_output(f"Error: {problems_text(problem)}\n"))
        return 1
    except UnreachableError as problem:
        sys.stderr.write(safe_output(f"Error: {problem}\n"))
        return 1
    except ToolError as problem:
        sys.stderr.write(safe_output(f"Error: {problem}\n"))
        return problem.status
    return 0


def _decide(given: Given, now_ms: int) -> str:
    """Return the decision for the one file that is named, or for the running cluster."""
    if len(given.words) > 1:
        raise ToolError(f"unexpected argument '{given.words[1]}'", EXIT_USAGE)
    if given.has("at"):
        from paceline.cli.history_moment import snapshot_at

        return conformance_json("past", snapshot_at(given))
    if not given.words:
        return conformance_json("live", _running(now_ms))
    (path,) = given.words
    snapshot = snapshot_of_input(_read(path), now_ms, is_now_given=given.has("now"))
    return conformance_json(_case_name(path.rpartition("/")[2]), snapshot)


def _read(path: str) -> bytes:
    """Return a file, unpacked. Raises ToolError."""
    try:
        return read_bytes(path)
    except OSError as problem:
        raise ToolError(f"cannot read {path}: {problem.strerror}") from problem
    except ValueError as problem:
        raise ToolError(f"cannot read {path}: {problem}") from problem


def _case_name(file_name: str) -> str:
    """Return a file's name without the endings that say how it is written and packed."""
    return unpacked_name(file_name).removesuffix(".xml")


def _running(now_ms: int) -> Snapshot:
    """Return what the running cluster decides on."""
    from paceline.adapters.clients.daemon import DaemonClient
    from paceline.cli.tool_ports import tool_ports
    from paceline.commands.tools.crm_simulate import document_of, snapshot_of

    nothing = Given(values={}, every={}, words=())
    ports = tool_ports(DaemonClient(), "simulate")
    return snapshot_of(nothing, document_of(nothing, ports), ports, now_ms)


def _decide_all(given: Given, now_ms: int) -> int:
    """Write OUT_DIR/NAME.json for every XML or packed file in IN_DIR; 1 if one has no answer."""
    from pathlib import Path  # slow to load, and one file needs none of it

    if len(given.words) != 2:
        raise ToolError("--batch requires two directories: --json --batch IN OUT")
    source, target = (Path(word) for word in given.words)
    if not source.is_dir():
        raise ToolError(f"directory {source} does not exist")
    status = 0
    try:
        times = _times(Path(given.get("times")).read_text()) if given.has("times") else {}
        cases = _cases([path.name for path in source.iterdir()])
        target.mkdir(parents=True, exist_ok=True)
        for name, file_name in cases.items():
            moment = times.get(name, now_ms)
            is_now_given = name in times or given.has("now")
            try:
                document = _read(str(source / file_name))
                snapshot = snapshot_of_input(document, moment, is_now_given=is_now_given)
            except InvalidRequestError as problem:
                sys.stderr.write(safe_output(f"{file_name}: {problems_text(problem)}\n"))
                status = 1
            except ToolError as problem:
                sys.stderr.write(safe_output(f"{problem}\n"))
                status = 1
            else:
                text = conformance_json(name, snapshot)
                (target / f"{name}.json").write_text(text, encoding="utf-8")
    except (OSError, UnicodeDecodeError) as problem:
        raise ToolError(str(problem)) from problem
    return status


def _cases(file_names: list[str]) -> dict[str, str]:
    """Return the files to answer by their cases' names; NAME.xml goes before a packed copy.

    Of packed files those count that are named as XML, or have no other ending: pe-input-7.bz2.
    """
    cases: dict[str, str] = {}
    for each in sorted(file_names, key=lambda name: (not name.endswith(".xml"), name)):
        inner = unpacked_name(each)
        if inner.endswith(".xml") or (inner != each and "." not in inner):
            cases.setdefault(_case_name(each), each)
    return cases


def _times(text: str) -> dict[str, int]:
    """Read the lines of `--times`. Raises ToolError."""
    times: dict[str, int] = {}
    for line in text.splitlines():
        if line.strip():
            name, tab, moment = line.partition("\t")
            if not tab or not moment.strip():
                raise ToolError(
                    f"each line of the --times file must be a name, a tab and a time, not '{line}'",
                    EXIT_USAGE,
                )
            times[name.strip()] = moment_ms(moment.strip().removeprefix("-t ").strip("'"), 0)
    return times
