"""Read integers that users, agents and remote nodes wrote, however long they are."""

INTEGER_MAX = 2**63 - 1
_DIGITS_MAX = len(str(INTEGER_MAX))


def clamped_int(text: str) -> int:
    """Return the integer in `text`, limited to 64 bits. Raises ValueError if it is no integer.

    Use it after `isdecimal()` or a pattern: plain `int()` refuses more than 4300 digits.
    """
    word = text.strip()
    sign = word[:1] if word.startswith(("+", "-")) else ""
    digits = word.removeprefix(sign)
    if len(digits) > _DIGITS_MAX and digits.isdecimal():
        word = sign + (digits.lstrip("0") or "0")[: _DIGITS_MAX + 1]
    return max(-INTEGER_MAX, min(INTEGER_MAX, int(word)))
