"""TLS 1.3 on port 3121: each side accepts the other's one certificate, and no authority."""

import os
import ssl

from paceline.model.secrecy.remote_keys import Credentials, member_credentials, node_credentials

PROTOCOLS = ("paceline-remote/1",)
"""The formats of a line that this release speaks, the newest first; TLS agrees on one (ALPN)."""


def member_context(cluster_key: bytes, node: str) -> ssl.SSLContext:
    """Return what a member dials one node with. Raises ValueError, OSError."""
    return _context(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), member_credentials(cluster_key, node))


def node_context(key_file: bytes) -> ssl.SSLContext:
    """Return what a remote node listens with. Raises ValueError, OSError."""
    return _context(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), node_credentials(key_file))


def _context(context: ssl.SSLContext, credentials: Credentials) -> ssl.SSLContext:
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.set_alpn_protocols(PROTOCOLS)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(cadata=credentials.trusted.decode())
    # `ssl` reads a key from a file only: this one is on no disk.
    with os.fdopen(os.memfd_create("key"), "wb", buffering=0) as file:
        file.write(credentials.own)
        context.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
    return context
