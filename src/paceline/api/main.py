"""`paceline-api`: the node service. HTTPS on 2224 for nodes, a unix socket for the command line."""

import asyncio
import contextlib
import gc
import grp
import logging
import os
import signal
import socket
import sys
from collections.abc import Mapping
from pathlib import Path

from paceline.adapters.auth.accounts import CLUSTER_GROUP
from paceline.adapters.auth.certificates import NodeCertificates
from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.live_cib import LiveCib
from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.node_paths import node_paths
from paceline.adapters.process.free_memory import return_large_blocks
from paceline.adapters.programs.quorumtool import QuorumTool
from paceline.api.command_server import serve_commands, warm_up
from paceline.api.fence_schedule import start_fence_schedule
from paceline.api.monitoring.wiring import make_monitoring
from paceline.api.node_calls import NodeCalls
from paceline.api.pcsd.contract import RoutePorts
from paceline.api.pcsd.routes import PcsdRoutes
from paceline.api.pcsd.tasks import PcsdTasks
from paceline.api.server import NodeServer
from paceline.api.service_checks import start_service_checks
from paceline.api.tls import ServerTls
from paceline.api.web.site import make_page
from paceline.model.plain_text import as_plain_text
from paceline.model.web_certificate import WEB_PORT
from paceline.ports.node import Node
from paceline.ports.node_calls import FileName
from paceline.ports.peers import PORT
from paceline.runtime.node_actions import perform
from paceline.runtime.wiring import make_node, make_peers

LOG = logging.getLogger("paceline.api")

SOCKET_BACKLOG = 128
LOG_FORMAT = "%(levelname)s %(message)s"


class _PlainFormatter(logging.Formatter):
    """Escapes control characters: log lines quote the configuration and other hosts."""

    def format(self, record: logging.LogRecord) -> str:
        """Return the line."""
        return as_plain_text(super().format(record))


def main() -> int:
    """Run the node service until SIGTERM; return the exit status."""
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(_PlainFormatter(LOG_FORMAT))
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    environment = dict(os.environ)
    paths = node_paths(environment)
    try:
        for opened in LocalNodeFiles(paths).close_secrets():
            LOG.warning(
                "%s was accessible to other users: its contents may have been exposed", opened
            )
        NodeCertificates(paths, name=socket.gethostname().partition(".")[0]).ensure_own()
        listener = _listen(paths.command_socket)
        tls = ServerTls(paths)
    except OSError as error:
        LOG.error("the API service cannot start: %s", error)
        return 1
    # The two processes share what is loaded before the fork, until one of them writes to it. A
    # garbage collection writes to every object that is not frozen.
    warm_up(environment)
    gc.collect()
    gc.freeze()
    # Before any thread or loop is there.
    child = os.fork()
    if child == 0:
        serve_commands(listener, environment)
    listener.close()
    return_large_blocks()
    try:
        return asyncio.run(_serve(environment, tls, child))
    except OSError as error:
        LOG.error("cannot listen on port %d: %s", PORT, error.strerror or error)
        return 1
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(child, signal.SIGTERM)


def _listen(path: Path) -> socket.socket:
    """Return a socket for root and haclient only, from its first moment on."""
    path.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    os.fchmod(listener.fileno(), 0o600)  # the file gets it; a umask would count for all threads
    listener.bind(str(path))
    with contextlib.suppress(KeyError, OSError):
        os.chown(path, -1, grp.getgrnam(CLUSTER_GROUP).gr_gid)
        path.chmod(0o660)
    listener.listen(SOCKET_BACKLOG)
    return listener


def _make_server(node: Node, tls: ServerTls, environment: Mapping[str, str]) -> NodeServer:
    calls = NodeCalls(
        node.tokens,
        lambda request, source: perform(request, node, source=source),
        has_authority=lambda: node.files.read(FileName.CLUSTER_CA) is not None,
        remote_hosts=node.rights.remote_hosts,
    )
    ports = RoutePorts(
        node=node,
        cib=LiveCib(DaemonClient(environment), user="root", client="pcsd"),
        read_quorum=QuorumTool(environment).quorum_text_for_programs,
        trade_tokens=lambda lent: make_peers(environment).trade_tokens(lent),
    )
    return NodeServer(calls, tls, pcsd_routes=PcsdRoutes(calls, ports))


def _serve_tasks(server: NodeServer, node: Node, environment: Mapping[str, str]) -> None:
    """Serve pcsd's socket, unless a real pcsd does. Nothing of ours needs it."""
    path = node_paths(environment).pcsd_socket
    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as link:
            if link.connect_ex(str(path)) == 0:
                LOG.warning("%s is in use by another program", path)
                return
        server.serve_tasks(_listen(path), PcsdTasks(node, lambda: make_peers(environment)))
    except OSError as error:
        LOG.warning("cannot listen on %s: %s", path, error.strerror or error)


async def _serve(environment: Mapping[str, str], tls: ServerTls, child: int) -> int:
    """Serve the nodes until told to stop, or until the command line's process ends."""
    node = make_node(environment)
    server = _make_server(node, tls, environment)
    server.serve_site(make_page(node, environment))
    monitoring, alerts = make_monitoring(environment)
    server.serve_site(monitoring)
    watching = asyncio.create_task(alerts.run())
    ended = asyncio.Event()
    status = 0
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, ended.set)

    def child_ended() -> None:
        nonlocal status
        LOG.error("the command server process has exited")
        status = 1
        ended.set()

    child_handle = os.pidfd_open(child)
    loop.add_reader(child_handle, child_ended)
    await server.start(hosts=(), port=PORT)
    server.serve_web_port(hosts=(), port=WEB_PORT)
    _serve_tasks(server, node, environment)
    start_fence_schedule(environment)
    start_service_checks(environment)
    _tell_ready(environment)
    LOG.info("listening on port %d", PORT)
    await ended.wait()
    watching.cancel()
    loop.remove_reader(child_handle)
    os.close(child_handle)
    await server.stop()
    return status


def _tell_ready(environment: Mapping[str, str]) -> None:
    """Tell systemd (sd_notify) that we serve; nothing where nobody wants to know."""
    address = environment.get("NOTIFY_SOCKET", "").replace("@", "\0", 1)
    if not address:
        return
    flags = socket.SOCK_DGRAM | socket.SOCK_CLOEXEC | socket.SOCK_NONBLOCK
    with socket.socket(socket.AF_UNIX, flags) as link, contextlib.suppress(OSError):
        link.sendto(b"READY=1", address)


if __name__ == "__main__":
    sys.exit(main())
