"""Real programs before a daemon that answers one kind of request only when the test lets it."""

import json
import os
import queue
import socketserver
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.commands.status_cib import CIB

PATIENCE_S = 60
"""For what must happen; no test waits that long unless it fails."""
SERVICE = """
import os, socket, sys
from paceline.api.command_server import CommandServer, warm_up
parent = os.getpid()
if os.fork() == 0:
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(os.environ["PACELINE_RUNTIME_DIR"] + "/api.sock")
    listener.listen()
    warm_up(os.environ)
    print("ready", flush=True)
    server = CommandServer(listener, dict(os.environ), ())
    server.serve(until=lambda: os.getppid() != parent)
sys.stdin.read()
"""


class SlowNode:
    """`changes` has each configuration taken; requests of the kind `held` wait for `go`."""

    def __init__(self, folder: Path, held: str) -> None:
        self.environment = {**os.environ, "PACELINE_RUNTIME_DIR": str(folder)}
        self.go = threading.Event()
        self.changes: queue.Queue[str] = queue.Queue()
        self._held, self._document = held, CIB.decode()

    def answer(self, request: dict[str, str]) -> dict[str, object]:
        if request["do"] == self._held:
            self.go.wait(PATIENCE_S)
        if request["do"] == "identify":
            return {"ok": True, "node": "web1", "pid": 4711, "stamp": "9f3a1c22"}
        if request["do"] == "configure":
            self._document = request["configuration"]
            self.changes.put(self._document)
        return {"ok": True, "version": "1", "configuration": self._document}

    def start(self, line: str) -> "subprocess.Popen[str]":
        name, *words = line.split()
        return subprocess.Popen(
            [Path(sys.executable).with_name(name), *words], env=self.environment, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip


@contextmanager
def slow_node(folder: Path, held: str, *, is_served: bool = False) -> Iterator[SlowNode]:
    """Serve the daemon's socket in `folder`, and the node service's if that is wanted."""
    node = SlowNode(folder, held)

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            answer = node.answer(json.loads(self.rfile.readline()))
            self.wfile.write(json.dumps(answer).encode() + b"\n")

    with ExitStack() as stack:
        daemon = socketserver.ThreadingUnixStreamServer(str(folder / "daemon.sock"), Handler)
        stack.enter_context(daemon)
        threading.Thread(target=daemon.serve_forever, args=(0.02,)).start()
        stack.callback(daemon.shutdown)
        stack.callback(node.go.set)
        if is_served:
            service = subprocess.Popen(
                [sys.executable, "-c", SERVICE], env=node.environment,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            )  # fmt: skip
            stack.enter_context(service)
            assert service.stdout is not None and service.stdout.readline() == b"ready\n"
        yield node
