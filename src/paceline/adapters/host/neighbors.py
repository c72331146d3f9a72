"""Read this machine's addresses, and find the hosts beside it that have certain others."""

from collections.abc import Iterable
from contextlib import suppress

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.places import find_all_answers, group_by_place


def read_interfaces() -> dict[str, str]:
    """Return the enabled interface of each global address, which has its prefix length."""
    with suppress(OSError):
        found = [*tables.read_addresses(4), *tables.read_addresses(6)]
        return {
            f"{each.address}/{each.network.prefixlen}": device.name
            for device in tables.read_devices()
            for each in found
            if device.is_enabled and each.device == device.index and each.is_global
        }
    return {}


def find_hardware(addresses: Iterable[Address]) -> dict[Address, str]:
    """Ask for all addresses at once. Return the MAC of each that another host has."""
    found: dict[Address, str] = {}
    with suppress(OSError):
        for place, near in group_by_place(addresses, set()):
            with suppress(OSError):
                if place is not None and near[0] not in place.local:
                    found |= {x: mac.hex(":") for x, mac in find_all_answers(place, near).items()}
    return found
