"""The limits of one command. Every client loads this module, so it must start fast."""

from collections.abc import Sequence

WORDS_MAX = 10_000
BYTES_MAX = 1 << 20
TOO_LONG = (
    f"the command is too long: it may have up to {WORDS_MAX} arguments and "
    f"{BYTES_MAX >> 20} MiB; split it into several commands"
)


def is_too_long(words: Sequence[str]) -> bool:
    """Say whether a command must be refused before its arguments are read."""
    return len(words) > WORDS_MAX or len(" ".join(words).encode(errors="replace")) > BYTES_MAX
