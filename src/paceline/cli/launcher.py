"""Hand a call to a warm worker of the API service, before any of the tool is imported.

This knows nothing about any tool: `api.quick_calls` decides everything, and describes the protocol.
"""

import os
import socket
import sys

from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.cli.short_life import open_closed_streams, report_failed_output, report_lost_call
from paceline.model.host.quick_programs import LAUNCHER_PROTOCOL, QUICK_PROGRAMS

PATIENCE_S = 0.25
"""Until a worker takes the call. Each call loses this much to a service that hangs."""
EXIT_INTERRUPTED = 130
NUMBER_BYTES = 4


def main() -> None:
    """Run the tool that this program is called as, and end the process."""
    hand_over(os.path.basename(sys.argv[0]), sys.argv[1:])
    from paceline.cli import tools

    tools.main()


def hand_over(program: str, words: list[str]) -> None:
    """Let a worker answer the call, and end the process. Return if the call has had no effect."""
    open_closed_streams()
    if program not in QUICK_PROGRAMS:
        return
    if QUICK_PROGRAMS[program] and words[:1] != [QUICK_PROGRAMS[program]]:
        return
    link = socket.socket(socket.AF_UNIX)
    try:
        status = _follow(link, program) if _send_call(link, program, words) else None
    except KeyboardInterrupt:
        status = EXIT_INTERRUPTED
    finally:
        link.close()  # Now the worker can no longer commit.
    if status is not None:
        os._exit(status)


def _send_call(link: socket.socket, program: str, words: list[str]) -> bool:
    columns = os.get_terminal_size(2).columns if os.isatty(2) else 0
    facts = f"{os.isatty(0):d} {os.isatty(1):d} {os.isatty(2):d} {columns} {len(words)}"
    variables = (f"{name}={value}" for name, value in os.environ.items())
    request = os.fsencode("\0".join((LAUNCHER_PROTOCOL, program, facts, *words, *variables, "")))
    try:
        link.settimeout(PATIENCE_S)
        link.connect(f"{runtime_dir(os.environ)}/calls.sock")
        link.sendall(len(request).to_bytes(NUMBER_BYTES, sys.byteorder) + request)
    except OSError:
        return False
    return True


def _follow(link: socket.socket, program: str) -> int | None:
    """Obey the worker. Return the exit status, or None if the call has had no effect."""
    is_committed = False
    try:
        while True:
            kind, number = chr(_receive_number(link)), _receive_number(link)
            is_committed |= kind in "CO"
            if kind == "W":
                link.settimeout(number / 1000)
            elif kind == "C":
                link.sendall(b"C")
            elif kind in "OE":
                _show(1 if kind == "O" else 2, _receive(link, number))
            elif kind == "X":
                return number
            else:
                break
    except OSError:
        pass  # The worker has declined the call, is gone, or is silent for too long.
    return report_lost_call(program) if is_committed else None


def _receive_number(link: socket.socket) -> int:
    return int.from_bytes(_receive(link, NUMBER_BYTES), sys.byteorder)


def _receive(link: socket.socket, size: int) -> bytearray:
    content = bytearray()
    while len(content) < size:
        if not (part := link.recv(size - len(content))):
            raise ConnectionError
        content += part
    return content


def _show(stream: int, content: bytes | bytearray) -> None:
    rest = memoryview(content)
    try:
        while rest:
            rest = rest[os.write(stream, rest) :]
    except OSError as error:
        report_failed_output(error)
        os._exit(1)
