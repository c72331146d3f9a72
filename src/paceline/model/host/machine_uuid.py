"""Compare the UUID that a machine sees with the one that its BMC or hypervisor reports.

SMBIOS 2.6 stores the first three fields little-endian, and not all firmware agrees. A VMware guest
from hardware version 13 on sees them swapped against vCenter's `bios_uuid`. IPMI's own format has
all 16 bytes reversed.
"""

import re

_UUID_BYTES = 16
_DISTINCT_BYTES_MIN = 3
"""Firmware without a UUID reports all zeros or all ones."""


def is_same_uuid(one: str, other: str) -> bool:
    """Say whether two texts are the same valid UUID, in any of the known byte orders."""
    first, second = _bytes_of(one), _bytes_of(other)
    if not first or not second:
        return False
    orders = (second, second[::-1])
    return any(each in orders or _swapped(each) in orders for each in (first, first[::-1]))


def is_uuid(text: str) -> bool:
    """Say whether a text is a UUID that can identify a machine."""
    return bool(_bytes_of(text))


def _bytes_of(text: str) -> bytes:
    digits = re.sub(r"[-\s]", "", text)
    found = bytes.fromhex(digits) if re.fullmatch(r"[0-9a-fA-F]{32}", digits) else b""
    return found if len(found) == _UUID_BYTES and len(set(found)) >= _DISTINCT_BYTES_MIN else b""


def _swapped(uuid: bytes) -> bytes:
    return uuid[3::-1] + uuid[5:3:-1] + uuid[7:5:-1] + uuid[8:]
