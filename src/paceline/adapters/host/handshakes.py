"""Try whether TCP ports can be reached, also those at which nothing listens.

Sources: ip(7) for `IP_RECVERR`, and tcp(7) for `TCP_QUICKACK`.
"""

import errno
import select
import socket
import struct
import time
from collections.abc import Sequence
from contextlib import ExitStack
from ipaddress import ip_address

from paceline.ports.host_calls import Handshake

WAIT_S = 1.5
"""The kernel repeats a lost first packet after one second."""
_RECEIVE_ERRORS = {4: (socket.IPPROTO_IP, 11), 6: (socket.IPPROTO_IPV6, 25)}


def try_handshakes(places: Sequence[tuple[str, int]]) -> tuple[Handshake, ...]:
    """Return the answer of each IP address and port. All are tried at once."""
    found, poller = [Handshake.SILENT] * len(places), select.poll()
    waiting: dict[int, tuple[int, socket.socket]] = {}
    with ExitStack() as stack:
        for index, (address, port) in enumerate(places):
            try:
                link = _begin(stack, address, port)
            except (OSError, ValueError, OverflowError):
                found[index] = Handshake.UNSENT
                continue
            waiting[link.fileno()] = index, link
            poller.register(link, select.POLLOUT)
        end_s = time.monotonic() + WAIT_S
        while waiting and (ready := poller.poll(max(0, end_s - time.monotonic()) * 1000)):
            for descriptor, _ in ready:
                poller.unregister(descriptor)
                index, link = waiting.pop(descriptor)
                with link:
                    found[index] = _read_answer(link)
    return tuple(found)


def _begin(stack: ExitStack, address: str, port: int) -> socket.socket:
    version = ip_address(address).version
    link = stack.enter_context(socket.socket(socket.AF_INET6 if version == 6 else socket.AF_INET))
    link.setblocking(False)
    link.setsockopt(*_RECEIVE_ERRORS[version], 1)
    # A reset replaces the handshake's last packet, so the server neither logs nor counts a client.
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
    link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    if (error := link.connect_ex((address, port))) not in (0, errno.EINPROGRESS):
        raise OSError(error, "the connection could not begin")
    return link


def _read_answer(link: socket.socket) -> Handshake:
    error = link.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
    if error in (0, errno.ECONNRESET):
        return Handshake.ACCEPTED
    # A firewall's "port unreachable" gives the same error as a reset, but is also queued.
    try:
        link.recv(1, socket.MSG_ERRQUEUE)
    except BlockingIOError:
        return Handshake.RESET if error == errno.ECONNREFUSED else Handshake.REJECTED
    return Handshake.REJECTED
