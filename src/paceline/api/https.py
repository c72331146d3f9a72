"""The part of the API service that answers HTTPS: other nodes, the web UI, monitoring and pcsd.

Most nodes get no request for days, and its libraries need much memory. So it ends when nobody has
used it for a while, and the main process starts it again for the next connection.
"""

import asyncio
import contextlib
import logging
import signal
import socket
from collections.abc import Mapping, Sequence
from functools import partial

from paceline.adapters.auth.certificates import NodeCertificates
from paceline.adapters.auth.pam_login import FAILURES_WINDOW_S
from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.live_cib import LiveCib
from paceline.adapters.node_paths import node_paths
from paceline.adapters.process.free_memory import (
    return_free_pages,
    return_large_blocks,
    share_one_heap,
)
from paceline.adapters.programs.quorumtool import QuorumTool
from paceline.api.monitoring.wiring import make_monitoring_site
from paceline.api.node_calls import NodeCalls
from paceline.api.parts import Lifeline
from paceline.api.pcsd.contract import RoutePorts
from paceline.api.pcsd.routes import PcsdRoutes
from paceline.api.pcsd.tasks import PcsdTasks
from paceline.api.server import NodeServer
from paceline.api.tls import ServerTls
from paceline.api.web.site import make_page
from paceline.model.secrecy.web_certificate import WEB_PORT
from paceline.ports.node import Node
from paceline.ports.node_calls import FileName
from paceline.runtime.node_actions import perform
from paceline.runtime.outsiders import find_outsider, revoke_outsiders
from paceline.runtime.wiring import make_node, make_peers

LOG = logging.getLogger("paceline.api")

UNUSED_S_MAX = FAILURES_WINDOW_S + 30
"""Longer than failed logins are remembered, and than the usual intervals of metrics scrapes."""


def serve_https(
    environment: Mapping[str, str],
    listeners: Sequence[socket.socket],
    tasks: socket.socket | None,
    lifeline: Lifeline,
) -> bool:
    """Serve the port, and pcsd's socket if given, until unused. Return False if it cannot start."""
    paths = node_paths(environment)
    try:
        NodeCertificates(paths, name=socket.gethostname().partition(".")[0]).ensure_own()
        tls = ServerTls(paths)
    except OSError as error:
        LOG.error("the API service cannot start: %s", error)
        return False
    return_large_blocks()
    share_one_heap()
    node = make_node(environment)
    with contextlib.suppress(OSError):  # On a full disk the tokens stay, and are still refused.
        revoke_outsiders(node)
    server, page = _make_server(node, tls, environment), make_page(node, environment)
    server.serve_site(page)
    server.serve_site(make_monitoring_site(environment))

    def seconds_left() -> float:
        is_needed = page.is_in_use() or paths.web_certificate.exists()
        return UNUSED_S_MAX - (0 if is_needed else server.unused_s())

    async def serve() -> None:
        loop, ended = asyncio.get_running_loop(), asyncio.Event()
        loop.add_reader(lifeline, ended.set)
        loop.add_signal_handler(signal.SIGTERM, ended.set)
        await server.start(listeners)
        server.serve_web_port(hosts=(), port=WEB_PORT)
        if tasks is not None:
            server.serve_tasks(tasks, PcsdTasks(node, lambda: make_peers(environment)))
        lifeline.report_ready()
        while not ended.is_set() and (left_s := seconds_left()) > 0:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(ended.wait(), left_s)
            return_free_pages()
        loop.remove_reader(lifeline)
        await server.drain()
        await server.stop()

    asyncio.run(serve())
    return True


def _make_server(node: Node, tls: ServerTls, environment: Mapping[str, str]) -> NodeServer:
    calls = NodeCalls(
        node.tokens,
        lambda request, source: perform(request, node, source=source),
        has_authority=lambda: node.files.read(FileName.CLUSTER_CA) is not None,
        find_outsider=partial(find_outsider, node),
    )
    ports = RoutePorts(
        node=node,
        cib=LiveCib(DaemonClient(environment), user="root", client="pcsd"),
        daemon=DaemonClient(environment),
        read_quorum=QuorumTool(environment).quorum_text_for_programs,
        trade_tokens=lambda lent: make_peers(environment).trade_tokens(lent),
    )
    return NodeServer(calls, tls, pcsd_routes=PcsdRoutes(calls, ports))
