"""Let the node's service run words, and show what it answers."""

import os
import sys
from collections.abc import Iterator, Sequence

from paceline.adapters.raw_socket import AF_UNIX, SOCK_STREAM, RawSocket
from paceline.cli.quick_json import dumps, loads

RUNTIME_DIR_DEFAULT = "/run/paceline"
COLUMNS_DEFAULT = 80
CHUNK_BYTES = 1 << 16
SENT_ENVIRONMENT = frozenset({"COLUMNS", "LANG", "LC_ALL", "OCF_ROOT", "PATH", "TZ"})
SENT_PREFIXES = ("PACELINE_",)


def ask_service(
    program: str, words: Sequence[str], *, sent_prefixes: tuple[str, ...] = SENT_PREFIXES
) -> int | None:
    """Let the node's service run the words; None where none answers, or it leaves them to us."""
    folder = os.environ.get("PACELINE_RUNTIME_DIR") or RUNTIME_DIR_DEFAULT
    link = RawSocket(AF_UNIX, SOCK_STREAM)
    try:
        link.connect(f"{folder}/api.sock")
    except OSError:
        link.close()
        return None
    try:
        _send(link, _request(program, words, sent_prefixes))
        return _show_answers(link)
    finally:
        link.close()


def _request(
    program: str, words: Sequence[str], sent_prefixes: tuple[str, ...]
) -> dict[str, object]:
    environment = {
        name: value
        for name, value in os.environ.items()
        if name in SENT_ENVIRONMENT or name.startswith(sent_prefixes)
    }
    return {
        "words": list(words),
        "program": program,
        "cwd": os.getcwd(),
        "environment": environment,
        "is_terminal": sys.stdin.isatty(),
        "columns": error_columns(),
    }


def error_columns() -> int:
    """Return the width of standard error; 0 where no line can be written over there."""
    if not os.isatty(2) or os.environ.get("TERM") == "dumb":
        return 0
    return os.get_terminal_size(2).columns or COLUMNS_DEFAULT


def _send(link: RawSocket, record: dict[str, object]) -> None:
    link.sendall(dumps(record).encode() + b"\n")


def _lines(link: RawSocket) -> Iterator[bytes]:
    """Yield complete lines as they come, until the service closes the connection."""
    rest = b""
    while True:
        chunk = link.recv(CHUNK_BYTES)
        if not chunk:
            return
        *lines, rest = (rest + chunk).split(b"\n")
        yield from lines


def _show_answers(link: RawSocket) -> int | None:
    """Show what the service says as it comes; return the exit status it names.

    None means that it did nothing, because the words need something of the user's own.
    """
    for line in _lines(link):
        answer = loads(line)
        if "out" in answer:
            sys.stdout.write(answer["out"])
            sys.stdout.flush()
        elif "err" in answer:
            sys.stderr.write(answer["err"])
            sys.stderr.flush()
        elif "ask" in answer:
            _send(link, {"answer": ask_user(answer["ask"], is_secret=bool(answer.get("secret")))})
        elif "exit" in answer:
            status: int = answer["exit"]
            return status
        elif "in_place" in answer:
            return None
    sys.stderr.write(
        "Error: the node service closed the connection before the command ended; whether it took "
        "effect is unknown\n"
    )
    return 1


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
