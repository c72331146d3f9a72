"""How a process that lives for a twentieth of a second begins and ends.

Of 107 ms of processor time that a small `paceline simulate --json` took, 8 went to garbage
collection and 15 to taking the interpreter apart at the end.
"""

import gc
import io
import os
import sys

from paceline.model.text.safe_output import safe_output

TYPE_CHECKING = False  # as in `typing`, which the thin client does without
if TYPE_CHECKING:
    from typing import NoReturn

EXIT_NOT_CONNECTED = 102
GARBAGE_THRESHOLD = 100_000
"""Objects more than were freed, before garbage is looked for: few commands ever have so many."""


def collect_garbage_rarely() -> None:
    """Keep the garbage collector from running while the libraries are imported."""
    gc.set_threshold(GARBAGE_THRESHOLD)


def open_closed_streams() -> None:
    """Put /dev/null in the place of a standard stream that the caller has closed (`2>&-`).

    Python has None for such a stream, and the next socket would get its number.
    """
    for name in ("stdin", "stdout", "stderr"):
        if getattr(sys, name) is None:
            number = os.open(os.devnull, os.O_RDWR)
            os.set_inheritable(number, True)
            setattr(sys, name, os.fdopen(number, "r" if name == "stdin" else "w", encoding="utf-8"))


def working_folder() -> str:
    """Return the current folder. If it was removed, return a path in which nothing is found."""
    try:
        return os.getcwd()
    except FileNotFoundError:
        return "/dev/null"


def escape_unprintable() -> None:
    """Let letters that the locale lacks be printed as escapes, as on standard error."""
    if isinstance(sys.stdout, io.TextIOWrapper) and sys.stdout.encoding != "utf-8":
        sys.stdout.reconfigure(errors="backslashreplace")


def write_output(text: str) -> None:
    """Write to standard output at once. On a terminal even exact values are escaped.

    Raises BrokenPipeError whatever the reason of a failure, so that callers end in one way.
    """
    try:
        sys.stdout.write(safe_output(text) if sys.stdout.isatty() else text)
        sys.stdout.flush()
    except OSError as error:
        report_failed_output(error)
        raise BrokenPipeError from error


def report_failed_output(error: OSError) -> None:
    """Say why output is lost, unless its reader has gone, as in `cibadmin -Q | head`."""
    if not isinstance(error, BrokenPipeError):
        _report(f"Error: cannot write the output: {error.strerror}")


def report_lost_call(program: str) -> int:
    """Say that the API service was lost during a tool's call; return the exit status for that."""
    _report(
        f"{program}: the API service stopped responding before the call finished; whether it took "
        "effect is unknown"
    )
    return EXIT_NOT_CONNECTED


def _report(line: str) -> None:
    try:
        os.write(2, f"{line}\n".encode())
    except OSError:  # There is no other place to say it.
        return


def leave(status: int) -> "NoReturn":
    """End this process at once, when all that it said is out; nothing else is taken apart.

    Not for programs that have threads, children or exit handlers to end.
    """
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except OSError:  # nobody reads it any more, or there is no room
            status = status or 1
    os._exit(status)
