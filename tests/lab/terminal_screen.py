"""A program of a node on a real pseudo-terminal, and what a person would see on it."""

import os
import re
import select
import termios

import pyte
from tests.harness.waiting import wait_until

from paceline.lab.lab import Member

DOWN = "\x1bOB"


class Terminal:
    """80 x 24. `sent` is all that went over the line. Its shell tells how the program ended."""

    def __init__(self, node: Member, command: str, term: str) -> None:
        self._line, theirs = os.openpty()
        self._screen = pyte.Screen(80, 24)
        self._stream = pyte.ByteStream(self._screen)
        self.resize(80, 24)
        self.sent = b""
        script = f"{command}; echo ended $? $(stty -a | grep -o -- '-*icanon'); read"
        words = ["setsid", "--ctty", "--wait", "bash", "-c", script]
        self._channel = node.begin(words, files=(theirs,) * 3, environment={"TERM": term})
        os.close(theirs)

    def close(self) -> None:
        os.close(self._line)
        self._channel.close()

    def resize(self, width: int, height: int) -> None:
        self._screen.resize(height, width)
        termios.tcsetwinsize(self._line, (height, width))

    def press(self, keys: str) -> None:
        os.write(self._line, keys.encode())

    def sees(self, pattern: str, *, but_not: str = "\0") -> str:
        """Wait until the screen stands still with this on it; return all of it."""

        def find() -> str:
            shown = self._read()
            return shown if re.search(pattern, shown, re.DOTALL) and but_not not in shown else ""

        return wait_until(find, lambda: f"{pattern!r} in:\n{self._read()}")

    def _read(self) -> str:
        while select.select([self._line], [], [], 0.05)[0]:
            chunk = os.read(self._line, 65536)
            self.sent += chunk
            self._stream.feed(chunk)
        return "\n".join(line.rstrip() for line in self._screen.display)
