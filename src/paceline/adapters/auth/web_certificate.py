"""Check the user's certificate for the web UI, and put it into one file with its chain and key."""

import os
import re
import ssl
from itertools import pairwise

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes
from cryptography.x509.oid import ExtendedKeyUsageOID

from paceline.model.secrecy.web_certificate import WebCertificate

_KEY = re.compile(rb"-----BEGIN ([A-Z ]*PRIVATE KEY)-----.*?-----END \1-----", re.DOTALL)
_FOR_SERVERS = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE}


def bundle(pem: bytes) -> tuple[bytes, WebCertificate]:
    """Return the chain and the key in `pem` as they are stored, and what they say.

    Raises ValueError with the reason why browsers or this node could not use them.
    """
    try:
        chain = list(dict.fromkeys(x509.load_pem_x509_certificates(pem)))
    except ValueError as error:
        raise ValueError("no valid certificate in PEM format was found") from error
    own, key = chain[0], _read_key(pem)
    if own.public_key() != key.public_key():
        if any(each.public_key() == key.public_key() for each in chain):
            raise ValueError("the server's certificate must come first, before those of its CAs")
        raise ValueError("the key does not belong to the certificate")
    for one, issuer in pairwise(chain):
        if not _is_issued_by(one, issuer):
            raise ValueError(
                f"the chain is broken: '{one.subject.rfc4514_string()}' was not issued by the "
                f"next certificate, '{issuer.subject.rfc4514_string()}'"
            )
    encoding, form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    stored = b"".join(each.public_bytes(encoding) for each in chain)
    stored += key.private_bytes(encoding, form, serialization.NoEncryption())
    described = _describe(chain)
    server_context(stored)
    return stored, described


def server_context(stored: bytes) -> ssl.SSLContext:
    """Return a context that presents this chain. Raises ValueError, for example for a weak key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    # `ssl` reads a key only from a file. This one is on no disk.
    with os.fdopen(os.memfd_create("key"), "wb", buffering=0) as file:
        file.write(stored)
        try:
            context.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
        except ssl.SSLError as error:
            reason = (error.reason or "unknown reason").lower().replace("_", " ")
            raise ValueError(f"OpenSSL refuses the certificate: {reason}") from error
    return context


def _read_key(pem: bytes) -> PrivateKeyTypes:
    keys = {found[0] for found in _KEY.finditer(pem)}
    if len(keys) != 1:
        raise ValueError(f"{'more than one' if keys else 'no'} private key in PEM format was found")
    try:
        return serialization.load_pem_private_key(keys.pop(), password=None)
    except TypeError as error:
        raise ValueError(
            "the key has a passphrase; remove it with 'openssl pkey -in KEY -out NEW_KEY'"
        ) from error
    except (ValueError, UnsupportedAlgorithm) as error:
        raise ValueError("the private key is damaged, or of an unknown kind") from error


def _is_issued_by(certificate: x509.Certificate, issuer: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except (ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm):
        return False
    return True


def _describe(chain: list[x509.Certificate]) -> WebCertificate:
    own, names = chain[0], list[str]()
    for extension in (each.value for each in own.extensions):
        if isinstance(extension, x509.SubjectAlternativeName):
            names += (each.lower() for each in extension.get_values_for_type(x509.DNSName))
            names += map(str, extension.get_values_for_type(x509.IPAddress))
        elif isinstance(extension, x509.ExtendedKeyUsage) and _FOR_SERVERS.isdisjoint(extension):
            raise ValueError("the certificate is not for servers: its usage lacks serverAuth")
    if not names:
        raise ValueError("the certificate has no subjectAltName, so browsers would refuse it")
    # Browsers use their own copy of a root.
    needed = [own, *(each for each in chain[1:] if each.subject != each.issuer)]
    return WebCertificate(
        names=tuple(names),
        issuer=own.issuer.rfc4514_string(),
        starts_ms=1000 * int(max(each.not_valid_before_utc for each in needed).timestamp()),
        ends_ms=1000 * int(min(each.not_valid_after_utc for each in needed).timestamp()),
        fingerprint=own.fingerprint(hashes.SHA256()).hex(),
        is_self_signed=own.subject == own.issuer,
    )
