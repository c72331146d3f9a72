"""The user's own certificate for the web UI, without its key, and the names it is valid for."""

from msgspec import Struct

from paceline.model.values.node_name import is_address, is_host_name_of

WEB_PORT = 2225
"""Open only while a node has such a certificate. Every client gets it there (ADR 21)."""
WARNING_MS = 30 * 86_400_000
"""How long before it expires a certificate is reported."""


class WebCertificate(Struct, frozen=True, kw_only=True):
    """What anyone may know of it. One without a `fingerprint` stands for none.

    `names` are host names and addresses. The times are those in which its whole chain is valid.
    `fingerprint` is its SHA-256, as browsers show it. `problem` says why a stored one is not used.
    """

    names: tuple[str, ...] = ()
    issuer: str = ""
    starts_ms: int = 0
    ends_ms: int = 0
    fingerprint: str = ""
    is_self_signed: bool = False
    problem: str = ""

    def is_valid_for(self, host: str) -> bool:
        """Say whether a browser accepts it for this host name. Source: RFC 9525."""
        _, dot, domain = host.lower().partition(".")
        return host.lower() in self.names or (bool(dot) and f"*.{domain}" in self.names)

    def find_name_of(self, node: str) -> str:
        """Return its name for a node, with or without the node's domain; "" if it has none."""
        if is_address(node):
            return node if node in self.names else ""
        if self.is_valid_for(node):
            return node
        short = node.partition(".")[0]
        names = (f"{short}{each[1:]}" if each.startswith("*.") else each for each in self.names)
        return next((each for each in names if is_host_name_of(node, each)), "")
