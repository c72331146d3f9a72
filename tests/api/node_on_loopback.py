"""A node service on loopback with a folder of its own: real TLS, real files, real client."""

import asyncio
import socket
import threading
import time
from collections.abc import Coroutine
from contextlib import closing
from dataclasses import replace
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import cast
from urllib.parse import urlencode

from tests.commands.nodes_in_memory import MemoryNetwork, MemoryPeers, Stopped

from paceline.adapters.auth.certificates import NodeCertificates
from paceline.adapters.auth.token_store import FileTokenBook
from paceline.adapters.clients.peer_https import client_context
from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.node_paths import NodePaths
from paceline.api.listeners import listen_tcp
from paceline.api.node_calls import NodeCalls
from paceline.api.pcsd.contract import RoutePorts
from paceline.api.pcsd.routes import PcsdRoutes
from paceline.api.pcsd.tasks import PcsdTasks
from paceline.api.server import NodeServer
from paceline.api.tls import ServerTls
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.ports.cib_store import CibStore
from paceline.ports.daemon import Daemon
from paceline.ports.node import Node
from paceline.ports.node_calls import (
    Authenticate,
    Authenticated,
    CertificateRequested,
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    Hello,
    IssueTokens,
    MakeCertificateRequest,
    NodeAnswer,
    NodeRequest,
    PutFiles,
    RevokeTokens,
    SayHello,
    TokensIssued,
)
from paceline.runtime.peer_client import NodePeers

PASSWORD = "correct horse"


def post_to_socket(path: Path, body: str, route: str = "/api/v2/task/run") -> tuple[int, str]:
    """Send a request to pcsd's socket; return status and text."""
    with closing(HTTPConnection("here")) as link:
        link.sock = socket.socket(socket.AF_UNIX)
        link.sock.settimeout(20)
        link.sock.connect(str(path))
        link.request("POST", route, body)
        answer = link.getresponse()
        return answer.status, answer.read().decode()


class LoopbackNode:
    """One node: its folder, its server in a thread, its view of the others."""

    def __init__(
        self,
        name: str,
        folder: Path,
        *,
        idle_s_max: float = 15.0,
        body_s_max: float = 20.0,
        connections_max: int = 256,
    ) -> None:
        """Make the node's key; nothing listens yet."""
        self.name = name
        self.paths = NodePaths(
            state=folder / "state",
            runtime=folder / "run",
            corosync=folder / "corosync",
            uidgid=folder / "corosync" / "uidgid.d",
            booth=folder / "booth",
            sbd_config=folder / "default" / "sbd",
        )
        self.files = LocalNodeFiles(self.paths)
        self.tokens = FileTokenBook(self.paths)
        self.certificates = NodeCertificates(self.paths, name=name)
        self.certificates.ensure_own()
        self.calls: list[tuple[str, NodeRequest]] = []
        self.port = 0
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        node_calls = NodeCalls(
            self.tokens,
            self.perform,
            has_authority=lambda: self.files.read(FileName.CLUSTER_CA) is not None,
        )
        self.network = MemoryNetwork()
        self.network.add(name)
        self.node = self.make_node()
        ports = RoutePorts(
            node=self.node,
            cib=cast(CibStore, Stopped()),
            daemon=cast(Daemon, Stopped()),
            read_quorum=lambda: "votes",
            trade_tokens=lambda lent: self.peers.trade_tokens(lent),
        )
        self.server = NodeServer(
            node_calls,
            ServerTls(self.paths),
            pcsd_routes=PcsdRoutes(node_calls, ports),
            idle_s_max=idle_s_max,
            body_s_max=body_s_max,
            connections_max=connections_max,
        )
        self.peers: NodePeers = NodePeers(
            local_name=name,
            paths=self.paths,
            files=self.files,
            tokens=self.tokens,
            perform=lambda request: self.perform(request, "here"),
        )

    def make_node(self) -> Node:
        """Return the node behind pcsd's routes: real files and tokens, the rest in memory."""
        return replace(self.network.node(self.name), tokens=self.tokens, files=self.files)

    def serve_tasks(self, path: Path) -> None:
        """Listen for pcsd's tasks too, on a socket whose file lets everybody in."""
        listener = socket.create_server(str(path), family=socket.AF_UNIX)
        path.chmod(0o666)
        tasks = PcsdTasks(self.node, lambda: MemoryPeers(self.network, self.name))
        self._loop.call_soon_threadsafe(self.server.serve_tasks, listener, tasks)

    def call_route(self, name: str, cookies: str = "", /, **form: str) -> tuple[int, str]:
        """Call a route of pcsd as pcs does; return status and text."""
        link = HTTPSConnection("127.0.0.1", self.port, context=client_context(), timeout=20)
        with closing(link):
            method = "POST" if form else "GET"
            link.request(method, f"/remote/{name}", urlencode(form), {"Cookie": cookies})
            answer = link.getresponse()
            return answer.status, answer.read().decode()

    def start(self) -> None:
        """Listen on a free port of loopback."""
        self._thread.start()
        listeners = listen_tcp(("127.0.0.1",), 0)
        self.port = listeners[0].getsockname()[1]
        self._run(self.server.start(listeners))

    def stop(self) -> None:
        """End the server and its thread."""
        self._run(self.server.stop())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def stall(self, seconds: float) -> None:
        """Let connections wait, as they do while the server starts on an overloaded node."""
        self._loop.call_soon_threadsafe(time.sleep, seconds)

    def _run(self, work: Coroutine[object, object, int | None]) -> int:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(timeout=10) or 0

    def perform(self, request: NodeRequest, source: str) -> NodeAnswer:
        """Do a call as a node does, as far as these tests need."""
        self.calls.append((source, request))
        match request:
            case SayHello():
                return Hello(name=self.name, time_ms=0, version="1")
            case Authenticate(password=given, holder=holder, key=key) if given == PASSWORD:
                return Authenticated(token=self.tokens.issue(holder, key))
            case Authenticate():
                raise InvalidRequestError(Report(code="wrong-password", message="wrong"))
            case IssueTokens(holders=holders):
                return TokensIssued(tokens=tuple((h, self.tokens.issue(h)) for h in holders))
            case PutFiles(files=files):
                for file in files:
                    self.files.write(file.name, file.content)
                return Done()
            case GetFiles(names=(name,)):
                return FilesRead(files=(File(name=name, content=self.files.read(name) or b""),))
            case RevokeTokens():
                return Done(detail="revoked")
            case MakeCertificateRequest():
                return CertificateRequested(request=self.certificates.request().decode())
            case _:
                raise AssertionError(f"unexpected call: {request}")
