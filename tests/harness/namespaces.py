"""Network namespaces that the test's own thread enters, with its sockets and child processes."""

import ctypes
import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

import pytest

_CLONE_NEWNET = 0x40000000
_LIBC = ctypes.CDLL(None)
_CURRENT = "/proc/thread-self/ns/net"


@contextmanager
def _returning() -> Iterator[None]:
    with open(_CURRENT, "rb") as before:
        try:
            yield
        finally:
            _LIBC.setns(before.fileno(), _CLONE_NEWNET)


class Host:
    """One namespace. `path` names it for `ip`."""

    def __init__(self, stack: ExitStack) -> None:
        with _returning():
            if _LIBC.unshare(_CLONE_NEWNET):
                pytest.skip("a network namespace needs root")
            self._descriptor = os.open(_CURRENT, os.O_RDONLY)
        stack.callback(os.close, self._descriptor)
        self.path = f"/proc/{os.getpid()}/fd/{self._descriptor}"
        self.run("ip link set lo up; echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad")

    @contextmanager
    def entered(self) -> Iterator[None]:
        with _returning():
            assert _LIBC.setns(self._descriptor, _CLONE_NEWNET) == 0
            yield

    def run(self, script: str) -> str:
        with self.entered():
            return subprocess.check_output(["sh", "-ec", script], text=True)

    def connect(self, port: str, other: "Host") -> None:
        """Lay a cable from a new interface of this host to `eth0` of the other."""
        self.run(f"ip link add {port} up type veth peer name eth0 netns {other.path}")
        other.run("ip link set eth0 up; ip link show eth0")
        self.run(f"ip link show {port}")  # The kernel then notices the carrier without delay.


@contextmanager
def hosts() -> Iterator[Callable[[], Host]]:
    """Yield a function that makes a host. All are removed afterwards."""
    with ExitStack() as stack:
        yield lambda: Host(stack)
