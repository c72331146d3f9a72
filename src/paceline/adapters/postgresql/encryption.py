"""Turn TLS on for a server whose owner has not.

The certificate is self-signed, and nobody verifies it. The nodes know each other by their password
instead: SCRAM with channel binding fails if somebody relays the connection. Source: "SASL
Authentication" in PostgreSQL's manual.
"""

import re

from paceline.adapters.postgresql.instance import LocalInstance

KEY_FILE = "paceline.pem"
"""In the data directory. The certificate is in it too, so that one write replaces both."""
SETTINGS = {
    "ssl": "on",
    "ssl_cert_file": KEY_FILE,
    "ssl_key_file": KEY_FILE,
    # These had no effect while TLS was off, and may name files that do not exist.
    **dict.fromkeys(("ssl_ca_file", "ssl_crl_file", "ssl_crl_dir"), ""),
}
REQUIRED = "sslmode=require channel_binding=require gssencmode=disable sslrootcert=/dev/null/none"
"""Options of libpq. It would verify the server if the user postgres had a file `root.crt`."""
_DAYS = 36_500


def with_same_logins(rules: str) -> str:
    """Return a `pg_hba.conf` that admits with TLS those whom `rules` admit without it."""
    rules = re.sub(r"(?m)^[ \t]*hostssl\b", r"# Had no effect without TLS: hostssl", rules)
    return re.sub(r"(?m)^([ \t]*)hostnossl\b", r"\1host", rules)


def make_key(instance: LocalInstance) -> str:
    """Return a new key and its certificate. Raises AgentError, or OSError without `openssl`."""
    return instance.run(
        "/usr/bin/openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
        "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-", "-days", str(_DAYS), "-subj",
        "/CN=Paceline",
    )  # fmt: skip
