"""Let the node's service run words, and show what it answers."""

import os
import socket
import sys
import time
from collections.abc import Sequence

from paceline.adapters.clients.command_socket import (
    SILENCE_S_MAX,
    connect,
    ping,
    run_command,
)
from paceline.cli.short_life import report_lost_call, working_folder, write_output

COLUMNS_DEFAULT = 80
SENT_ENVIRONMENT = frozenset({"COLUMNS", "LANG", "LC_ALL", "OCF_ROOT", "PATH", "TZ"})
SENT_PREFIXES = ("PACELINE_",)
TOOL_PREFIXES = ("OCF_RES", "PACELINE_FENCE_DIR", "PACELINE_STYLE", "PACELINE_XML_API")
PATIENCE_MS = 4000
"""After the time of `--wait=N`. A service that works has ended the command by then."""
LIMIT_MS_MAX = 10**12
"""A socket takes no time limit of any length."""
AGENT_PING_S_MAX, PING_S_MAX = 1.0, 5.0
"""After that, a call runs in place. Agents have timeouts; for others the service is worth a longer
wait, because it undoes a temporary change even if the tool is killed."""
NO_ANSWER = (
    "Error: the API service did not respond in time; the command may still take effect\n"
    "  check:  systemctl status paceline-api; {program} status; {program} config\n"
)


def ask_service(program: str, words: Sequence[str]) -> int | None:
    """Let the node's service run the words; None where none answers, or it leaves them to us."""
    request, limit_ms = _request(program, words, SENT_PREFIXES), _limit_ms(words)
    if request is None:
        return None
    # A member's command needs the service's rights, and --wait=N has its own limit.
    link = _open(
        (limit_ms + PATIENCE_MS) / 1000 if limit_ms else None,
        ping_s=PING_S_MAX if os.geteuid() == 0 and not limit_ms else None,
    )
    if link is None:
        return None
    if limit_ms:
        request["typed_ms"] = time.monotonic_ns() // 1_000_000
    return _show_answers(link, request)


def ask_service_for_tool(name: str, words: Sequence[str]) -> int | None:
    """Let the service run one of Pacemaker's tools; None also if the service hangs."""
    request = _request(name, words, TOOL_PREFIXES)
    if request is None:
        return None
    is_agent = any(variable.startswith("OCF_RES") for variable in os.environ)
    link = _open(SILENCE_S_MAX, ping_s=AGENT_PING_S_MAX if is_agent else PING_S_MAX)
    if link is None:
        return None
    try:
        return _run(link, request)
    except (TimeoutError, EOFError):
        return report_lost_call(name)


def _open(timeout_s: float | None, *, ping_s: float | None) -> socket.socket | None:
    """Connect; None if the service is stopped, or does not answer a ping within `ping_s`."""
    try:
        link = connect(os.environ, ping_s or timeout_s)
    except OSError:
        return None
    if ping_s and not ping(link):
        link.close()
        return None
    link.settimeout(timeout_s)
    return link


def _limit_ms(words: Sequence[str]) -> int:
    """Return the time of `--wait=N`; 0 where there is none."""
    options = words[: words.index("--")] if "--" in words else words
    given = [word.partition("=")[2] for word in options if word.startswith("--wait=")]
    if not given:
        return 0
    from paceline.model.values.durations import parse_duration_ms  # slow to load

    try:
        return min(parse_duration_ms(given[-1]), LIMIT_MS_MAX)
    except ValueError:  # the service says what is wrong with it
        return 0


def _request(
    program: str, words: Sequence[str], sent_prefixes: tuple[str, ...]
) -> dict[str, object] | None:
    """Return None if the call has bytes that are not UTF-8, which JSON cannot carry."""
    environment = {
        name: value
        for name, value in os.environ.items()
        if name in SENT_ENVIRONMENT or name.startswith(sent_prefixes)
    }
    folder = working_folder()
    try:
        "".join((*words, folder, *environment, *environment.values())).encode()
    except UnicodeEncodeError:
        return None
    return {
        "words": list(words),
        "program": program,
        "cwd": folder,
        "environment": environment,
        "is_terminal": sys.stdin.isatty(),
        "columns": error_columns(),
    }


def error_columns() -> int:
    """Return the width of standard error; 0 where no line can be written over there."""
    if not os.isatty(2) or os.environ.get("TERM") == "dumb":
        return 0
    return os.get_terminal_size(2).columns or COLUMNS_DEFAULT


def _run(link: socket.socket, request: dict[str, object]) -> int | None:
    """Show the command's output as it comes; return and raise as `run_command` does."""
    return run_command(
        link,
        request,
        out=write_output,
        err=_write_error,
        ask=lambda prompt, is_secret: ask_user(prompt, is_secret=is_secret),
    )


def _show_answers(link: socket.socket, request: dict[str, object]) -> int | None:
    """Run a command of `pcs`, which fails with status 1 if the service is lost."""
    try:
        return _run(link, request)
    except TimeoutError:
        sys.stderr.write(NO_ANSWER.format(program=request["program"]))
    except EOFError:
        sys.stderr.write(
            "Error: the API service closed the connection before the command finished; whether it "
            "took effect is unknown\n"
        )
    return 1


def _write_error(text: str) -> None:
    sys.stderr.write(text)
    sys.stderr.flush()


def ask_user(prompt: str, *, is_secret: bool) -> str | None:
    """Ask on the terminal (or read a line where there is none); None at end of input."""
    if is_secret and sys.stdin.isatty():
        from getpass import getpass

        try:
            return getpass(prompt)
        except EOFError:
            return None
    sys.stdout.write(prompt)
    sys.stdout.flush()
    line = sys.stdin.readline()
    return line.rstrip("\n") if line else None
