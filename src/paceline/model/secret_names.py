"""Which names say that their value is secret, and texts without such values."""

import re
from collections.abc import Iterable

MASK = "********"
_SECRET_NAME = re.compile("passw|secret|credential|token|key$", re.IGNORECASE)
_WORD = rb"(?:passw[\w-]*|secret[\w-]*|credential[\w-]*|key|(token)[\w-]*)"
_VALUE = rb"""("[^"\n]*"|'[^'\n]*'|[^\s,;]+)"""
_NAMED = re.compile(_WORD + rb"""["']?[ \t]*[=:][ \t]*""" + _VALUE, re.IGNORECASE)
_OPTION = re.compile(rb"--[\w-]*" + _WORD + rb"[ \t]+" + _VALUE, re.IGNORECASE)


def is_secret_name(name: str) -> bool:
    """Say whether what is called so is not to be told (`passwd`, `db_credential`, `api_key`)."""
    return _SECRET_NAME.search(name) is not None


def mask_secrets(text: bytes) -> bytes:
    """Return a text without the values of such names: `NAME=VALUE`, `NAME: VALUE`, `--NAME VALUE`.

    A token that is a number is Corosync's time limit, and stays.
    """
    return _OPTION.sub(_mask, _NAMED.sub(_mask, text))


def without_values(text: str, secrets: Iterable[str]) -> str:
    """Return a text without these values, wherever they stand."""
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        text = text.replace(secret, MASK)
    return text


def _mask(match: re.Match[bytes]) -> bytes:
    is_time = match[1] is not None and match[2].isdigit()
    return match[0] if is_time else match[0].removesuffix(match[2]) + MASK.encode()
