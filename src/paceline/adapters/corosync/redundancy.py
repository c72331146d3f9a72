"""Ask the local Corosync which links are broken, and whether the quorum device votes.

Source: cmap_keys(7), votequorum(5).
"""

from contextlib import ExitStack, closing

from paceline.adapters.corosync.cmap import Cmap
from paceline.adapters.corosync.nodelist import read_link_addresses, read_node_list
from paceline.adapters.corosync.ring_figures import RingFigures
from paceline.adapters.corosync.votequorum import VoteQuorum
from paceline.model.corosync.quorum_device import QNETD_PORT
from paceline.model.corosync.votes import DEVICE_VOTES_KEY
from paceline.model.health.node_report import Link, QuorumDevice
from paceline.model.identifiers import NodeId

_TRACKED = ("nodelist.", "quorum.device.", "totem.", "runtime.members.")
"""The prefixes of all keys whose change `has_changed` reports."""


class Redundancy:
    """Connections to Corosync. All methods wait for it, and raise CorosyncError."""

    def __init__(self) -> None:
        """Connect."""
        with ExitStack() as opened:
            self._ring = opened.enter_context(closing(RingFigures()))
            self._settings = opened.enter_context(closing(Cmap()))
            self._votes = opened.enter_context(closing(VoteQuorum()))
            for prefix in _TRACKED:
                self._settings.track(prefix, lambda _key: None, is_prefix=True)
            self._opened = opened.pop_all()
        self._others: list[int] | None = None
        self._is_device_suspended = False

    def close(self) -> None:
        """Close the connections."""
        self._opened.close()

    def has_changed(self) -> bool:
        """Say whether settings or members have changed since the last call; true at the first."""
        while self._settings.dispatch_one():
            self._others = None
        if self._others is not None:
            return False
        self._others = sorted(self._ring.others())
        self._is_device_suspended = self._settings.find(DEVICE_VOTES_KEY) == 0
        return True

    def link_addresses(self) -> dict[int, str]:
        """Return this node's address or host name on each link, by link number."""
        return read_link_addresses(self._settings)

    def broken_links(self, addresses: dict[int, str]) -> tuple[Link, ...]:
        """Return the links that do not reach some member, as of the last `has_changed`.

        A node that no link reaches is lost, and not listed.
        """
        unreachable: dict[int, list[int]] = {}
        for other in self._others if self._others and len(addresses) > 1 else ():
            down = [n for n in addresses if not self._ring.of_link(other, n, "connected")]
            for number in down if len(down) < len(addresses) else ():
                unreachable.setdefault(number, []).append(other)
        return tuple(
            Link(number=number, address=addresses[number], unreachable=tuple(others))
            for number, others in sorted(unreachable.items())
        )

    def has_device(self) -> bool:
        """Say whether a quorum device is configured."""
        return bool(self._settings.find("quorum.device.model"))

    def silent_device(self) -> QuorumDevice | None:
        """Return the configured quorum device if it gives this node no vote that it expects."""
        if self._is_device_suspended:
            return None
        votes = self._votes.find_votes(self._own_id())
        if votes is None or (votes.device_votes and votes.is_device_voting):
            return None
        host = self._settings.find("quorum.device.net.host") or ""
        given = str(self._settings.find("quorum.device.net.port"))
        port = int(given) if given.isdecimal() else QNETD_PORT
        return QuorumDevice(host=str(host), port=port, is_running=votes.device_votes > 0)

    def restore_device_setting(self) -> bool:
        """Undo what `suspend_device_votes` has left, once all nodes are back; say whether it did.

        Corosync counts the device again by itself, but its client does not run with that setting.
        Changing that resets the expected votes, so it waits until they are the full number anyway.
        """
        if not self._is_device_suspended:
            return False
        own = self._own_id()
        votes, nodes = self._votes.find_votes(own), read_node_list(self._settings, own, "")
        device = votes.expected_device_votes if votes else 0
        if not (votes and device) or votes.expected < device + sum(x for _, x in nodes.votes):
            return False
        self._settings.set_number(DEVICE_VOTES_KEY, device)
        return True

    def _own_id(self) -> NodeId:
        return NodeId(self._settings.number("runtime.votequorum.this_node_id"))

    def needs_key_file(self) -> bool:
        """Say whether Corosync cannot start without the key at its usual path."""
        is_signed = self._settings.find("totem.crypto_hash") not in (None, "none")
        return is_signed and not any(map(self._settings.find, ("totem.key", "totem.keyfile")))
