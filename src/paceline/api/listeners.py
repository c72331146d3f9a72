"""The API service's listening sockets. The main process opens them, and its parts serve them."""

import contextlib
import grp
import os
import socket
from pathlib import Path

from paceline.adapters.auth.accounts import CLUSTER_GROUP

TCP_BACKLOG, UNIX_BACKLOG = 256, 128


def listen_tcp(hosts: tuple[str, ...], port: int) -> list[socket.socket]:
    """Listen on the addresses, or on all if none is given. Raises OSError if the port is taken."""
    found = [socket.create_server((host, port), backlog=TCP_BACKLOG) for host in hosts or ("",)]
    if not hosts and socket.has_ipv6:
        with contextlib.suppress(OSError):  # A system without IPv6.
            found.append(
                socket.create_server(("", port), family=socket.AF_INET6, backlog=TCP_BACKLOG)
            )
    return found


def listen_unix(path: Path) -> socket.socket:
    """Return a socket that only root and the group haclient can ever connect to."""
    path.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    os.fchmod(listener.fileno(), 0o600)  # The file gets this mode.
    listener.bind(str(path))
    with contextlib.suppress(KeyError, OSError):
        os.chown(path, -1, grp.getgrnam(CLUSTER_GROUP).gr_gid)
        path.chmod(0o660)
    listener.listen(UNIX_BACKLOG)
    return listener


def is_served(path: Path) -> bool:
    """Say whether a program listens on a unix socket."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as link:
        return link.connect_ex(str(path)) == 0
