"""Tell hosts outside this machine from its own guests, which also answer while it is cut off."""

from collections.abc import Mapping

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.network_tables import Address, Device

GUEST_PORTS = ("tun", "veth")


class Uplinks:
    """The ports that lead out of this machine, if an interface is on a bridge.

    All methods raise OSError.
    """

    def __init__(self) -> None:
        """Know no bridge yet."""
        self._bridge = 0
        self._ports: set[int] = set()
        self._has_real_port = False

    def learn(self, device: Device) -> None:
        """Read the ports. An uplink that has left its bridge is remembered."""
        while device.kind in ("vlan", "macvlan") and device.lower:
            device = tables.read_device(device.lower)
        # Open vSwitch does not show its ports here, so only gateways count on it.
        self._bridge = device.index if device.kind in ("bridge", "openvswitch") else 0
        ports = tables.read_devices(bridge=self._bridge) if self._bridge else []
        real = {each.index for each in ports if each.kind not in GUEST_PORTS}
        # In a container the uplink looks like a guest's port.
        only = {each.index for each in ports if each.kind == "veth" and len(ports) == 1}
        self._ports, self._has_real_port = real or self._ports or only, bool(real)

    def note_outside(self, hardware: bytes) -> bool:
        """Say whether a gateway or another node is outside. Without a real uplink, its port is."""
        if not self._has_real_port and (port := self._read_ports().get(hardware)) is not None:
            self._ports.add(port)
        return not self._has_real_port or self.is_outside(hardware)

    def find_guests(self, hosts: Mapping[Address, bytes]) -> set[Address]:
        """Return the hosts that the bridge has last seen at another port than an uplink."""
        ports = self._read_ports()
        return {x for x, mac in hosts.items() if mac in ports and ports[mac] not in self._ports}

    def is_outside(self, hardware: bytes) -> bool:
        """Say whether the answer of a host has just come from outside."""
        return not self._bridge or self._read_ports().get(hardware) in self._ports

    def _read_ports(self) -> dict[bytes, int]:
        return tables.read_forwarding(self._bridge) if self._bridge else {}
