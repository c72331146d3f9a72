"""Who is who on port 3121: Ed25519 keys that follow from the cluster's one key, by HKDF.

There is a key of all members, and one for each remote node. `/etc/pacemaker/authkey` of a remote
node holds its own and the members' certificate: with that it can pose as nobody else. Where the
cluster's key itself was copied there, the node shows the key of `ANY_NODE`. To Pacemaker's
`pacemaker-remoted` either file is a pre-shared key, byte for byte.

Source: RFC 5869, RFC 8410.
"""

from dataclasses import dataclass, field
from datetime import UTC, datetime

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

KEY_BYTES_MIN = 32
MEMBER, ANY_NODE, ONE_NODE = "member", "any remote node", "remote node"
_OWN, _TRUSTED = b"# Paceline: the key of one remote node\n", b"# It obeys:\n"


@dataclass(frozen=True, slots=True, kw_only=True)
class Credentials:
    """One side's key with its certificate, and the certificates that it accepts; PEM."""

    own: bytes = field(repr=False)
    trusted: bytes


def member_credentials(cluster_key: bytes, node: str) -> Credentials:
    """Return what a member dials a node with. Raises ValueError for a key that is too short."""
    return Credentials(
        own=b"".join(_derive(cluster_key, MEMBER)),
        trusted=_derive(cluster_key, ONE_NODE, node)[1] + _derive(cluster_key, ANY_NODE)[1],
    )


def node_key_file(cluster_key: bytes, node: str) -> bytes:
    """Return the key file for one remote node. Raises ValueError for what is no cluster's key."""
    if cluster_key.startswith(_OWN):
        raise ValueError("it is the key of a single remote node, not the cluster key")
    own = _derive(cluster_key, ONE_NODE, node)
    return b"".join((_OWN, *own, _TRUSTED, _derive(cluster_key, MEMBER)[1]))


def node_credentials(key_file: bytes) -> Credentials:
    """Return what a remote node answers with. Raises ValueError for a key that is none."""
    if key_file.startswith(_OWN):
        own, _, trusted = key_file.partition(_TRUSTED)
        return Credentials(own=own, trusted=trusted)
    return Credentials(
        own=b"".join(_derive(key_file, ANY_NODE)), trusted=_derive(key_file, MEMBER)[1]
    )


def _derive(cluster_key: bytes, role: str, node: str = "") -> tuple[bytes, bytes]:
    """Return a key and its self-signed certificate: the same on every machine, valid for ever."""
    if len(cluster_key) < KEY_BYTES_MIN:
        raise ValueError(
            f"it is {len(cluster_key)} bytes long, but at least {KEY_BYTES_MIN} random bytes are"
            " required"
        )
    purpose = f"paceline 3121/{role}/{node}".encode()
    key = Ed25519PrivateKey.from_private_bytes(
        HKDF(SHA256(), 32, None, purpose).derive(cluster_key)
    )
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, role)])
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(1)
        .not_valid_before(datetime(1970, 1, 1, tzinfo=UTC))
        .not_valid_after(datetime(9999, 12, 31, tzinfo=UTC))
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .sign(key, None)
    )
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    return private, certificate.public_bytes(Encoding.PEM)
