"""Process 1 of a machine's enclosure: it runs the kernel, and passes requests on to the attendant.

To the outside it is what `init` is for other members: the same socket, the same requests, the same
exit codes. A kernel that panicked leaves the machine on, and dead, until its power is taken.
"""

import contextlib
import ctypes
import fcntl
import os
import resource
import select
import signal
import socket
import sys
import termios
import threading
import time
import tty
from pathlib import Path

from paceline.lab import layout, wire
from paceline.lab.layout import EXIT_OFF, EXIT_REBOOT
from paceline.lab.machines import kernel, line
from paceline.lab.machines.line import Kind
from paceline.lab.netadmin import ip_batch
from paceline.lab.spawning import set_niceness
from paceline.lab.wire import Answer, Channel, Request, WireError

_NICENESS = -10
"""A machine that waits for its processor behind the host's other work loses Corosync's token."""
_ADDR_NO_RANDOMIZE = 0x0040000
_RETRY_S = 0.1
_LOOK_S = 0.5
"""How often the size of a terminal is looked at, and whether the kernel lives."""
_SIZE_BYTES = 8


class Board:
    """A running kernel, and those who want something of it."""

    def __init__(self, member: str) -> None:
        """Start the kernel, in a session of its own: one that panics ends all of its group."""
        self._member = member
        self._has_panicked = threading.Event()
        library = str(kernel.REGISTERS_LIBRARY)
        preload = {"LD_PRELOAD": library} if os.path.exists(library) else {}
        is_stoppable = (layout.NODE_RUN / layout.CLOCK_OFFSET).exists()
        arguments = kernel.arguments(member, has_stoppable_clock=is_stoppable)
        self._kernel = os.posix_spawn(
            kernel.PROGRAM, arguments, kernel.ENVIRONMENT | preload, setsid=True
        )
        set_niceness(self._kernel, _NICENESS)

    def wait(self) -> int:
        """Return the exit code for the keeper when the machine goes off or reboots."""
        while True:
            pid, status = os.wait()
            if pid == self._kernel:
                break
        code = os.waitstatus_to_exitcode(status)
        if code not in (EXIT_OFF, EXIT_REBOOT):
            self._has_panicked.set()
            threading.Event().wait()
        return code

    def serve(self, listener: socket.socket) -> None:
        """Answer requests, each in a thread."""
        while True:
            threading.Thread(target=self._attend, args=(listener.accept()[0],), daemon=True).start()

    def _attend(self, connection: socket.socket) -> None:
        with Channel(connection) as asker, contextlib.suppress(OSError, WireError):
            files = asker.receive_files()
            try:
                answer = self._answer(asker, wire.parse_request(asker.receive()), files)
            finally:
                for file in files:
                    os.close(file)
            asker.send(answer.line())

    def _answer(self, asker: Channel, request: Request, files: list[int]) -> Answer:
        if request.verb in ("hang", "resume"):
            os.kill(self._kernel, signal.SIGSTOP if request.verb == "hang" else signal.SIGCONT)
            return Answer()
        if request.verb == "thaw":
            os.kill(self._kernel, signal.SIGCONT)
        with self._connect(asker) as attendant:
            if request.verb == "panic":
                line.send(attendant, Kind.REQUEST, request.line())
                self._has_panicked.wait()
                return Answer()
            relay = _Relay(asker, attendant, files)
            relay.begin(request)
            while (answer := relay.turn()) is None:
                self._check_alive()
            return answer

    def _connect(self, asker: Channel) -> socket.socket:
        """Wait for a machine that boots, as long as the asker does."""
        gone = select.poll()
        gone.register(asker.socket, select.POLLRDHUP)
        while not gone.poll(0):
            self._check_alive()
            try:
                attendant = socket.create_connection((line.ATTENDANT_ADDRESS, line.PORT), _LOOK_S)
            except OSError:
                time.sleep(_RETRY_S)
                continue
            attendant.settimeout(None)
            attendant.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return attendant
        raise WireError("the client has disconnected")

    def _check_alive(self) -> None:
        if self._has_panicked.is_set():
            raise WireError(f"the kernel of {self._member} panicked")


class _Relay:
    """One request on its way. Without open files it has no input, and writes to the console."""

    def __init__(self, asker: Channel, attendant: socket.socket, files: list[int]) -> None:
        self._asker, self._attendant = asker, attendant
        self._input, self._out, self._err = files or (0, 1, 2)
        self._is_input_wanted = bool(files)
        self._is_terminal = os.isatty(self._input) and os.isatty(self._out)
        self._size = b""

    def begin(self, request: Request) -> None:
        if self._is_terminal:
            # Echo, line ends and Ctrl-C are the business of the terminal in the machine.
            tty.setraw(self._input, termios.TCSANOW)
            self._send_size()
        line.send(self._attendant, Kind.REQUEST, request.line())

    def turn(self) -> Answer | None:
        """Carry what there is in both directions; return the answer when it came."""
        asker, attendant = self._asker.socket.fileno(), self._attendant.fileno()
        watched = [asker, attendant, *([self._input] if self._is_input_wanted else [])]
        readable, _, _ = select.select(watched, [], [], _LOOK_S)
        if attendant in readable and (answer := self._take(*line.receive(self._attendant))):
            return answer
        if self._is_terminal:
            self._send_size()
        if self._input in readable:
            self._is_input_wanted = False
            line.send(self._attendant, Kind.INPUT, line.read_chunk(self._input))
        if asker in readable or self._asker.has_line:
            line.send(self._attendant, Kind.REQUEST, self._asker.receive())
        return None

    def _take(self, kind: Kind, content: bytes) -> Answer | None:
        if kind is Kind.ANSWER:
            return wire.parse_answer(content)
        if kind is Kind.TAKEN:
            self._is_input_wanted = True
        while content:
            content = content[os.write(self._out if kind is Kind.OUT else self._err, content) :]
        return None

    def _send_size(self) -> None:
        size = fcntl.ioctl(self._input, termios.TIOCGWINSZ, bytes(_SIZE_BYTES))
        if size != self._size:
            self._size = size
            line.send(self._attendant, Kind.SIZE, size)


def main() -> int:
    """Switch on: `board MEMBER READY_FILE_NUMBER`. SIGINT is the reset line, for the watchdog."""
    member, ready_file = sys.argv[1], int(sys.argv[2])
    os.set_inheritable(ready_file, False)
    os.environ["PATH"] = layout.SEARCH_PATH
    signal.signal(signal.SIGINT, lambda *_: os._exit(EXIT_REBOOT))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    # The kernel keeps each file of the host open that it has read; the usual 1024 are too few.
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    # The kernel takes the random gap before its heap as memory: up to 1 GiB more to set up.
    ctypes.CDLL(None).personality(_ADDR_NO_RANDOMIZE)
    ip_batch(kernel.board_commands())
    Path(wire.INIT_SOCKET).unlink(missing_ok=True)
    listener = socket.create_server(wire.INIT_SOCKET, family=socket.AF_UNIX)
    board = Board(member)
    threading.Thread(target=board.serve, args=(listener,), daemon=True).start()
    os.write(ready_file, b"1")
    os.close(ready_file)
    return board.wait()
