"""Certbot's files, and the one kind of them that each node rewrites by itself."""

from paceline.model.service.file_tree import parent_of

CERTBOT = "/etc/letsencrypt"
"""Synced whole: `live` has only links, and any node should be able to renew."""
CERTBOT_SCRATCH = (".certbot.lock", f"{CERTBOT}/csr", f"{CERTBOT}/keys")


def is_renewal_file(path: bytes) -> bool:
    """Say whether a path has the settings with which certbot renews a certificate.

    Since version 5, each run of its timer may note there when to ask the CA again. So a node's own
    change of such a file is neither a conflict nor worth a warning.
    """
    return parent_of(path).endswith(b"/letsencrypt/renewal")
