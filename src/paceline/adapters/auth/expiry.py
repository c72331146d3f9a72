"""Read when a certificate expires, without loading a cryptography library. Source: RFC 5280."""

import base64
import calendar

FIRST_RELEASE_S = 1_793_491_200
"""2026-11-01. Paceline stored no time before this, unless the clock was wrong."""
_VERSION, _UTC_TIME = 0xA0, 0x17
_LONG_LENGTH = 0x80
_FIRST_YEAR = 1950
"""A UTCTime has two digits for the year, and means 1950 to 2049."""


def expiry_ms(pem: bytes) -> int:
    """Return the end of the first certificate's validity; 0 if this is no certificate."""
    try:
        body = pem.split(b"-----BEGIN CERTIFICATE-----")[1].partition(b"-")[0]
        signed = _fields(_fields(base64.b64decode(body))[0][1])[0][1]
        # After the optional version: serial number, algorithm, issuer, validity.
        validity = [value for tag, value in _fields(signed) if tag != _VERSION][3]
        tag, text = _fields(validity)[1]
        year = int(text[:-11])
        if tag == _UTC_TIME:
            year = _FIRST_YEAR + (year - _FIRST_YEAR) % 100
        rest = [int(text[start : start + 2]) for start in range(-11, -1, 2)]
        return 1000 * calendar.timegm((year, *rest))
    except (IndexError, ValueError):
        return 0


def _fields(der: bytes) -> list[tuple[int, bytes]]:
    """Split DER into its tags and their contents."""
    fields = []
    while der:
        length, start = der[1], 2
        if length > _LONG_LENGTH:
            start += length - _LONG_LENGTH
            length = int.from_bytes(der[2:start])
        fields.append((der[0], der[start : start + length]))
        der = der[start + length :]
    return fields
