"""Serve the command line as the node service of the release that PYTHONPATH names does.

`serve_words.py SOCKET` says "ready" and ends with its standard input.
"""

import os
import socket
import sys

from places import find


def main() -> None:
    """Serve in a child, which does not outlive us."""
    server, parent = find("paceline.api", "CommandServer"), os.getpid()
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(sys.argv[1])
    listener.listen()
    if os.fork() == 0:
        server(listener, dict(os.environ), ()).serve(until=lambda: os.getppid() != parent)
    listener.close()
    print("ready", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
