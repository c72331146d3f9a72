"""Send ARP requests and neighbor solicitations, and read the answers. Source: RFC 826 and 4861.

The kernel's neighbor table has no part in this, so a static or stale entry changes nothing.
"""

import contextlib
import select
import socket
import struct
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path

from paceline.adapters.host.network_tables import Address, Device

PACKETS_MAX = 1_000
"""How many are read at once, so that a flood cannot keep the caller beyond its deadline."""
BUFFER_BYTES = 4 * 2**20
"""The default holds fewer than 300 packets, and an answer that is dropped looks like silence."""
_SO_RCVBUFFORCE = 33
_ETHERTYPE_ARP, _BROADCAST = 0x0806, b"\xff" * 6
_ARP_REQUEST, _ARP_REPLY = (struct.pack("!HHBBH", 1, 0x0800, 6, 4, code) for code in (1, 2))
_ARP = struct.Struct("8s6s4s6x4s")
_SOLICITATION, _ADVERTISEMENT = 135, 136
_DISCOVERY = struct.Struct("B3xB3x16s")
_ROUTER, _OVERRIDE = 0x80, 0x20
_ALL_NODES = IPv6Address("ff02::1")
_SOURCE_HARDWARE, _TARGET_HARDWARE = b"\x01\x01", b"\x02\x01"
_OPTION_BYTES = 8
_SOLICITED_NODES = IPv6Address("ff02::1:ff00:0").packed[:13]
_HOPS = 255
"""Hosts ignore a solicitation with any other hop limit."""


class Solicitor:
    """A socket that asks on one interface who has an address."""

    def __init__(self, device: Device, version: int) -> None:
        """Raises OSError, for example without CAP_NET_RAW."""
        self._device = device
        self.claims: dict[Address, bytes] = {}
        """The IPv4 addresses for which another host has sent a probe, with that host's MAC."""
        self.askers: dict[Address, bytes] = {}
        """Some hosts whose own requests were heard, with their MACs."""
        self._parse = _parse_arp if version == 4 else _parse_advertisement
        self._socket = link = (
            socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
            if version == 4
            else socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
        )
        try:
            link.setblocking(False)
            link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER_BYTES)
            with contextlib.suppress(PermissionError):  # In a container, `rmem_max` is the limit.
                link.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, BUFFER_BYTES)
            if version == 4:
                link.bind((device.name, _ETHERTYPE_ARP))
            else:
                link.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device.name.encode())
                link.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, _HOPS)
                link.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, 0)
        except OSError:
            link.close()
            raise

    def ask(self, target: Address, sender: Address) -> None:
        """Send one request. Its receivers learn that `sender` is on this machine."""
        device = self._device
        with contextlib.suppress(OSError):  # On an interface that is down, nobody answers.
            if target.version == 4:
                request = _ARP.pack(_ARP_REQUEST, device.hardware, sender.packed, target.packed)
                self._socket.sendto(request, (device.name, _ETHERTYPE_ARP, 0, 0, _BROADCAST))
                return
            message = _DISCOVERY.pack(_SOLICITATION, 0, target.packed) + _SOURCE_HARDWARE
            self._send_to_group(message, sender, IPv6Address(_SOLICITED_NODES + target.packed[13:]))

    def listen_for(self, address: Address) -> None:
        """Also receive other hosts' requests for an address. Those of ARP reach everyone anyway."""
        if address.version == 6:
            group = struct.pack("16si", _SOLICITED_NODES + address.packed[13:], self._device.index)
            with contextlib.suppress(OSError):
                self._socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, group)

    def announce(self, address: Address) -> None:
        """Make all hosts that know this machine's address replace its MAC. Raises OSError."""
        if address.version == 4:
            self.ask(address, address)
        else:
            # Without the flag, hosts would stop using a router (RFC 4861, 7.2.5).
            forwarding = Path("/proc/sys/net/ipv6/conf", self._device.name, "forwarding")
            flags = _OVERRIDE | (_ROUTER if int(forwarding.read_bytes()) else 0)
            message = _DISCOVERY.pack(_ADVERTISEMENT, flags, address.packed) + _TARGET_HARDWARE
            self._send_to_group(message, address, _ALL_NODES)

    def _send_to_group(self, message: bytes, sender: Address, group: IPv6Address) -> None:
        """Send a message whose last option takes this interface's MAC address."""
        device = self._device
        source = struct.pack("16si", sender.packed, device.index)
        self._socket.sendmsg(
            (message, device.hardware),
            ((socket.IPPROTO_IPV6, socket.IPV6_PKTINFO, source),),
            0,
            (str(group), 0, 0, device.index),
        )

    def receive(self, timeout_s: float) -> dict[Address, bytes]:
        """Wait for any packet. Return the hardware address of each host that has answered."""
        waiting, answers = select.poll(), {}
        waiting.register(self._socket, select.POLLIN)
        waiting.poll(max(timeout_s, 0) * 1000)
        with contextlib.suppress(OSError):
            for _ in range(PACKETS_MAX):
                packet, origin = self._socket.recvfrom(256)
                # A trunk also delivers the frames of VLANs that this machine is not in.
                if self._socket.family != socket.AF_PACKET or (
                    origin[0] == self._device.name and origin[2] != socket.PACKET_OTHERHOST
                ):
                    answers.update(self._parse(packet))
                    self._note_request(packet, origin[0])
        return answers

    def _note_request(self, packet: bytes, source: str) -> None:
        if len(packet) >= _ARP.size and packet.startswith(_ARP_REQUEST):
            _, hardware, sender, target = _ARP.unpack_from(packet)
            if not any(sender) and hardware != self._device.hardware:
                self.claims[IPv4Address(target)] = hardware
            elif any(sender) and len(self.askers) < PACKETS_MAX:
                self.askers[IPv4Address(sender)] = hardware
        elif self._socket.family == socket.AF_INET6 and len(self.askers) < PACKETS_MAX:
            hardware = _find_hardware(packet, _SOLICITATION, _SOURCE_HARDWARE)
            if hardware:
                self.askers[IPv6Address(source.partition("%")[0])] = hardware

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()


def _parse_arp(packet: bytes) -> dict[Address, bytes]:
    if len(packet) < _ARP.size or not packet.startswith(_ARP_REPLY):
        return {}
    _, hardware, sender, _ = _ARP.unpack_from(packet)
    return {IPv4Address(sender): hardware}


def _parse_advertisement(packet: bytes) -> dict[Address, bytes]:
    hardware = _find_hardware(packet, _ADVERTISEMENT, _TARGET_HARDWARE)
    return {IPv6Address(_DISCOVERY.unpack_from(packet)[2]): hardware} if hardware else {}


def _find_hardware(packet: bytes, kind: int, option: bytes) -> bytes:
    """Return the MAC in an option of a neighbor discovery message of this kind, or nothing."""
    options = packet[_DISCOVERY.size :]
    while len(options) >= _OPTION_BYTES and options[1] and packet[0] == kind:
        if options.startswith(option):
            return options[len(option) : _OPTION_BYTES]
        options = options[options[1] * _OPTION_BYTES :]
    return b""
