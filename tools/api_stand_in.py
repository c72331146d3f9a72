"""The API service of 0.4.0, while a package replaces its files (`package_scripts`).

This file runs beside a copy of that release, and uses its modules. It loads them before it takes
the running service's place, and gives the port to the next one as `paceline.api.handover` does.
"""

import os
import signal
import socket
import subprocess
import sys
import threading
from importlib import import_module
from pathlib import Path


def hand_over(path: Path, listeners: list[socket.socket]) -> None:
    """Give the sockets to each new service that asks, and end when one is ready."""
    path.unlink(missing_ok=True)
    with socket.socket(socket.AF_UNIX) as server:
        os.fchmod(server.fileno(), 0o600)  # The file gets this mode.
        server.bind(str(path))
        server.listen()
        while True:
            with server.accept()[0] as link:
                socket.send_fds(link, [b"s"], [each.fileno() for each in listeners])
                if link.recv(1) == b"d":
                    os.kill(os.getpid(), signal.SIGTERM)
                    return


def stand_in() -> int:
    """Serve until the new service is ready; return the exit status."""
    sys.path.insert(0, str(Path(__file__).parent))
    main = import_module("paceline.api.main")
    for name in ("https", "watching"):
        import_module(f"paceline.api.{name}")
    import_module("paceline.api.warm_up").warm_up(os.environ)
    subprocess.run(["systemctl", "stop", "paceline-api.service"], check=True)
    paths = main.node_paths(os.environ)
    port, tasks = main.listen_tcp((), main.PORT), main._listen_for_tasks(paths.pcsd_socket)
    vars(main).update(listen_tcp=lambda *_: port, _listen_for_tasks=lambda _: tasks)
    arguments = (paths.runtime / "handover.sock", [*port, *filter(None, [tasks])])
    threading.Thread(target=hand_over, args=arguments, daemon=True).start()
    return int(main.main())


if __name__ == "__main__":
    sys.exit(stand_in())
