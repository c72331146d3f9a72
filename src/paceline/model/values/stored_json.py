"""Read JSON that was stored in a property or an attribute, where anybody may have changed it."""

from typing import TypeVar

import msgspec

RecordT = TypeVar("RecordT")


def parse_stored(text: str, kind: type[RecordT]) -> RecordT:
    """Return the record. Raises ValueError with the reason, whatever is wrong with the text."""
    try:
        return msgspec.json.decode(text, type=kind)
    except msgspec.DecodeError as error:
        raise ValueError(str(error)) from error
    except RecursionError as error:
        raise ValueError("it is nested too deeply") from error
