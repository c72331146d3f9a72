"""Choose the checksum of the entries that this member sends.

It is BLAKE2b, or SHA-256 while some member lacks BLAKE2 (FIPS mode). Its frames say so.
"""

from paceline.adapters.corosync.framing import FLAG_LACKS_BLAKE2, flags_of
from paceline.replica.events import MemberAddress


class ChecksumChoice:
    """What the members of the group have said about checksums."""

    def __init__(self) -> None:
        """Begin outside any group."""
        self._flags: dict[MemberAddress, int] = {}

    def group_changed(
        self, members: tuple[MemberAddress, ...], joined: tuple[MemberAddress, ...]
    ) -> None:
        """Follow the group. Nothing is known of a member that joins."""
        self._flags = {each: 0 if each in joined else self._flags.get(each, 0) for each in members}

    def hear(self, sender: MemberAddress, frame: bytes) -> None:
        """Note what a frame says about its sender."""
        if sender in self._flags:
            self._flags[sender] = flags_of(frame)

    @property
    def is_sha256(self) -> bool:
        """Say whether the next entry gets SHA-256."""
        return any(flags & FLAG_LACKS_BLAKE2 for flags in self._flags.values())
