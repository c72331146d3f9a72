"""Two releases side by side: an older one, and the next one, which has a format of its own.

The next release says in its Hello a higher feature level, and that it reads both formats. Its own
it writes where a person allowed it (`paceline-format`): on the ring as far as all members read it,
in its journal always. What agrees on a view is always in the old one (`docs/guide/upgrading.md`).

Both run this release's replica; `tests/released/test_mixed_world.py` puts that of the last release
in the older one's place.
"""

from msgspec import structs

from paceline.replica.effects import WriteJournal
from paceline.replica.events import Delivered, Event
from paceline.replica.identity import Stored
from paceline.replica.log.entries import (
    FEATURE_LEVEL,
    FORMAT,
    MAGIC,
    Hello,
    Suspect,
    Vouched,
    decode_entry,
    encode_entry,
)
from paceline.replica.member.settings import read_settings

OLDER_VERSION = "0.1.0"
NEXT_LEVEL = FEATURE_LEVEL + 1
NEXT_FORMAT = FORMAT + 1
NEXT_VERSION = "0.2.0"
_FORMAT_AT = len(MAGIC)
_MARK = bytes((NEXT_FORMAT,))
"""What the next release's journal records begin with; older ones begin as zlib's streams do."""


class NextRelease:
    """What the next release does otherwise on its way to and from the ring and the disk."""

    def __init__(self, *, waits_for_the_upgrade: bool = True) -> None:
        """Write its own format where that is allowed, or (a plant) always."""
        self._waits = waits_for_the_upgrade
        self._read_of = b""
        self._allowed = FORMAT

    def write(self, payload: bytes, form: int) -> bytes:
        """Return an entry of this release's replica as it goes to the ring, which has a format."""
        entry = decode_entry(payload)
        if isinstance(entry, Hello):
            return encode_entry(structs.replace(entry, level=NEXT_LEVEL, format=NEXT_FORMAT))
        if isinstance(entry, Suspect | Vouched) or (self._waits and form < NEXT_FORMAT):
            return payload
        return _with_format(payload, NEXT_FORMAT)

    def read(self, event: Event) -> Event:
        """Return an event from the ring as this release's replica takes it."""
        if not isinstance(event, Delivered):
            return event
        payload = event.payload
        if len(payload) > _FORMAT_AT and payload[_FORMAT_AT] == NEXT_FORMAT:
            return structs.replace(event, payload=_with_format(payload, FORMAT))
        return event

    def store(self, write: WriteJournal, configuration: bytes) -> WriteJournal:
        """Return a write of this release's replica as it goes to the disk."""
        if self._read_of is not configuration:
            self._read_of, self._allowed = configuration, read_settings(configuration).format
        if self._allowed < NEXT_FORMAT:
            return write
        checkpoint = None if write.checkpoint is None else _MARK + write.checkpoint
        records = tuple(_MARK + record for record in write.records)
        return structs.replace(write, checkpoint=checkpoint, records=records)

    def load(self, stored: Stored) -> Stored:
        """Return what the disk held as this release's replica takes it."""
        checkpoint = stored.checkpoint and stored.checkpoint.removeprefix(_MARK)
        records = tuple(record.removeprefix(_MARK) for record in stored.records)
        return structs.replace(stored, checkpoint=checkpoint, records=records)


def _with_format(payload: bytes, number: int) -> bytes:
    return payload[:_FORMAT_AT] + bytes((number,)) + payload[_FORMAT_AT + 1 :]
