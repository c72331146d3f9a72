"""Find the secrets in a command's arguments, and show the command without them."""

import shlex
from collections.abc import Iterator, Sequence
from itertools import pairwise

from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import (
    MASK,
    holds_secret,
    is_web_url,
    secret_values,
    webhook_secrets,
)
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.text.command_size import is_too_long

_SHOWN_MAX = 20


def command_secrets(words: Sequence[str]) -> Iterator[str]:
    """Yield the values that must be masked wherever the command's output repeats them."""
    for word in words:
        name, value = _split(word)
        if _is_webhook(words, value):
            yield from webhook_secrets(value)
        yield from secret_values([(name, value)])


def masked_command(words: Sequence[str], program: str = "pcs") -> str:
    """Return a command as it can be typed, with its passwords, keys and webhook URLs masked.

    Of one that is too long to run, only the beginning is shown.
    """
    words = (*(each[:_SHOWN_MAX] for each in words[:2]), "...") if is_too_long(words) else words
    return " ".join((program, *(_masked(words, word) for word in words)))


def masked_program(argv: Sequence[str]) -> str:
    """Return the command line of any program, in which `--password VALUE` is masked too."""
    return " ".join(
        MASK
        if before.startswith("--") and "=" not in before and holds_secret(before)
        else _masked(argv, word)
        for before, word in pairwise(("", *argv))
    )


def _masked(words: Sequence[str], word: str) -> str:
    name, value = _split(word)
    label, found = word.removesuffix(value), set(secret_values([(name, value)]))
    if value != SECRET_WORD and (value in found or _is_webhook(words, value)):
        return f"{label and shlex.quote(label)}{MASK}"
    return shlex.quote(label + Secrets().mask_value("", value) if found else word)


def _split(word: str) -> tuple[str, str]:
    """Return the name and the value of `NAME=VALUE`. Any other argument is a value."""
    name, equals, value = word.partition("=")
    return (name, value) if equals and not set(name) & set(":/ ") else ("", word)


def _is_webhook(words: Sequence[str], value: str) -> bool:
    """Say whether an alert posts to this value: its URL is its password."""
    return is_web_url(value) and "alert" in words
