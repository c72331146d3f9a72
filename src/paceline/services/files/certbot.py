"""Certbot's files, which it changes on each node by itself."""

import re

from paceline.model.service.file_tree import Entries, parent_of

CERTBOT = "/etc/letsencrypt"
"""Synced whole: `live` has only links, and any node should be able to renew."""
CERTBOT_SCRATCH = (".certbot.lock", f"{CERTBOT}/csr", f"{CERTBOT}/keys")
_VERSION = re.compile(rb"(.*/letsencrypt)/(?:archive|live)/([^/]+)/[^/]+\.pem")


def is_renewal_file(path: bytes) -> bool:
    """Say whether a path has the settings with which certbot renews a certificate.

    Since version 5, each run of its timer may note there when to ask the CA again. So a node's own
    change of such a file is neither a conflict nor worth a warning.
    """
    return parent_of(path).endswith(b"/letsencrypt/renewal")


def archive_of(path: bytes) -> bytes:
    """Return the folder with all versions of a certificate, chain or key; empty for other paths."""
    found = _VERSION.fullmatch(path)
    return b"%b/archive/%b" % found.groups() if found else b""


def is_renewed_later(path: bytes, one: Entries, other: Entries) -> bool:
    """Say whether a path belongs to a certificate that both sides have, and `one` renewed last.

    Two nodes give their renewals the same names. The answer is the same for all files of a
    certificate, so that it stays with its key.
    """
    if not (archive := archive_of(path)):
        return False
    ours, theirs = ([x.mtime_ns for x in side.names_in(archive).values()] for side in (one, other))
    return bool(ours and theirs) and max(ours) > max(theirs)
