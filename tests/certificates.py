"""A CA with an intermediate, as a company has one, for the tests of the web UI's certificate."""

from datetime import UTC, datetime, timedelta
from ipaddress import ip_address

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat


class Issued:
    """A certificate and its key. Without an issuer it is a root; without names, a CA."""

    def __init__(
        self,
        title: str,
        issuer: "Issued | None" = None,
        *names: str,
        days: tuple[int, int] = (-999, 300),
        now: datetime | None = None,
        key: object = None,
        usage: x509.ObjectIdentifier | None = None,
    ) -> None:
        self.private = key or ec.generate_private_key(ec.SECP256R1())
        self.name, signer = x509.Name.from_rfc4514_string(f"CN={title}"), issuer or self
        start, end = ((now or datetime.now(UTC)) + timedelta(days=each) for each in days)
        public, serial = self.private.public_key(), x509.random_serial_number()
        builder = x509.CertificateBuilder(signer.name, self.name, public, serial, start, end)
        extensions = [
            x509.BasicConstraints(ca=not names, path_length=None),
            x509.SubjectKeyIdentifier.from_public_key(public),
            x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.private.public_key()),
        ]
        if names:
            hosts = (
                x509.IPAddress(ip_address(each)) if each[0].isdigit() else x509.DNSName(each)
                for each in names
            )
            extensions.append(x509.SubjectAlternativeName(hosts))
            extensions.append(x509.ExtendedKeyUsage([usage or x509.OID_SERVER_AUTH]))
        else:
            extensions.append(x509.KeyUsage(*[False] * 5, True, True, False, False))
        for each in extensions:
            builder = builder.add_extension(each, isinstance(each, x509.BasicConstraints))
        self.pem = builder.sign(signer.private, hashes.SHA256()).public_bytes(Encoding.PEM).decode()
        self.chain = self.pem + issuer.chain if issuer else ""
        """Without the root."""
        form = Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()
        self.key = self.private.private_bytes(*form).decode()


ROOT = Issued("Test root", days=(-9999, 9999))
COMPANY = Issued("Test intermediate", ROOT, days=(-9999, 9999))


def issue(*names: str, **details: object) -> Issued:
    """Return a server's certificate from the intermediate."""
    return Issued("server", COMPANY, *names, **details)
