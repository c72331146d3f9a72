"""The server's TLS: the node's certificate, the cluster's authority, always as they are on disk.

The user's own certificate is presented on the web port, and on the usual port only where the node's
would be refused anyway: to a client that asks for another name (SNI). Nodes ask for none. ADR 21.
"""

import logging
import ssl
from pathlib import Path

from paceline.adapters.auth.certificates import name_of
from paceline.adapters.auth.web_certificate import bundle, server_context
from paceline.adapters.node_paths import NodePaths
from paceline.model.secrecy.web_certificate import WebCertificate
from paceline.model.values.node_name import is_same_name

LOG = logging.getLogger("paceline.api")


class ServerTls:
    """A context whose certificate and authority follow the files, connection by connection.

    At each handshake the files are looked at (some stat calls); where one has changed, a new
    context is made. So a node that joins or leaves a cluster needs no restart of the service.
    """

    def __init__(self, paths: NodePaths) -> None:
        """Load the files. Raises OSError or ssl.SSLError where there is no usable certificate."""
        self._paths = paths
        self._seen = self._look()
        self._current, self._name = self._make()
        self.context, _ = self._make()
        self.context.sni_callback = self._choose
        self._web_seen: tuple[int, int] | None = None
        self._web: tuple[ssl.SSLContext | None, WebCertificate] = None, WebCertificate()

    def find_web_context(self) -> ssl.SSLContext | None:
        """Return the context with the user's certificate; None if there is no usable one."""
        path = self._paths.web_certificate
        if (seen := _stamp(path)) != self._web_seen:
            self._web_seen, self._web = seen, (None, WebCertificate())
            try:
                if seen is not None:
                    stored, certificate = bundle(path.read_bytes())
                    self._web = server_context(stored), certificate
            except (OSError, ValueError) as error:
                LOG.error("the web certificate %s is not used: %s", path, error)
        return self._web[0]

    def _choose(
        self, connection: ssl.SSLObject | ssl.SSLSocket, name: str | None, _context: ssl.SSLContext
    ) -> int | None:
        seen = self._look()
        if seen != self._seen:
            try:
                (self._current, self._name), self._seen = self._make(), seen
            except (OSError, ssl.SSLError):
                # Half-written files: the next handshake looks again.
                return None
        connection.context = self._current
        if name and not is_same_name(name, self._name):
            web = self.find_web_context()
            if web is not None and self._web[1].is_valid_for(name):
                connection.context = web
        return None

    def _look(self) -> tuple[tuple[int, int] | None, ...]:
        return tuple(_stamp(path) for path in (*self._pair(in_cluster=True), self._authority()))

    def _make(self) -> tuple[ssl.SSLContext, str]:
        """Return a context with the node's certificate, and the name in that."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        # A certificate may be shown, and then has to be the cluster's: hosts outside of it have
        # none. Which calls need one is decided by `node_calls`.
        context.verify_mode = ssl.CERT_OPTIONAL
        in_cluster = self._paths.cluster.joinpath("node.crt").exists()
        certificate, key = self._pair(in_cluster=in_cluster)
        context.load_cert_chain(certificate, key)
        if self._authority().exists():
            context.load_verify_locations(self._authority())
        return context, name_of(certificate.read_bytes())

    def _pair(self, *, in_cluster: bool) -> tuple[Path, Path]:
        own = self._paths.node_certificate
        return (self._paths.cluster / "node.crt" if in_cluster else own), self._paths.node_key

    def _authority(self) -> Path:
        return self._paths.cluster / "ca.crt"


def _stamp(path: Path) -> tuple[int, int] | None:
    try:
        found = path.stat()
    except FileNotFoundError:
        return None
    return found.st_ino, found.st_mtime_ns
