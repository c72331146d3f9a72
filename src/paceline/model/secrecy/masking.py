"""Mask known secrets in any text, also where they are escaped for XML, JSON, a URL or a shell.

Masking every occurrence of a password such as `1`, `start` or a resource's id would ruin a log, and
the gaps would give the password away. So how a value is looked for depends on what it looks like:

    long, and not only letters    everywhere, also inside other words
    shorter, or only letters      as a whole word, and where a password is expected
    tiny, a common word or an id  only where a password is expected: `-pVALUE`, `passwd=VALUE`
"""

import re
from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import TypeVar, cast

from msgspec import Struct
from msgspec.structs import asdict, replace

from paceline.model.secrecy.secret_names import (
    MASK,
    Span,
    directive_spans,
    embedded_secrets,
    ends_with_label,
    is_secret_name,
    secret_spans,
)
from paceline.model.secrecy.secret_word import SECRET_WORD

WORD_LENGTH_MIN = 4
NUMBER_LENGTH_MIN = 6
"""Shorter numbers are years, ports, timeouts and process ids."""
DISTINCT_LENGTH_MIN = 8
LETTERS_DISTINCT_LENGTH_MIN = 12
ESCAPED_LENGTH_MAX = 1024
"""A longer secret is looked for as it is, and line by line: its pattern takes too long."""
VALUE_LENGTH_MAX = 64 * 1024
"""A longer value is masked whole instead of being searched. A remote node can send one."""
_COMMON_WORDS = """
    action active admin agent alert attribute block bundle call clone cluster config configuration
    connection corosync daemon data database debug default demote device disabled done down enabled
    error exit fail failed failure false fence fencing file from group hacluster heartbeat host
    ignore infinity info interval list local localhost login maintenance master member monitor name
    node nodes none notice null offline online operation output paceline pacemaker pass passwd
    password plan port position primary probe promote promoted quorum reason reboot remote resource
    restart root running secret server service slave standby start started state status stonith stop
    stopped system test that this time timeout token true type unknown unpromoted user value version
    warning with
"""
COMMON_WORDS = frozenset(_COMMON_WORDS.split())
"""The vocabulary of a cluster's logs and status."""

_PASSWORD_FOLLOWS = re.compile(
    r"""(?:(?<!\S)-[pwa] ?|(?:password|identified by) )["']?\Z""", re.IGNORECASE
)
_LOOK_BACK = len("identified by '")
_LABEL_LENGTH_MAX = 60
_BARE_LOGIN = re.compile(r"(?<=\w:)(?<!systemd:)(?<!service:)(?!//)\S{1,256}(?=@)")
"""nginx quotes a URL without its scheme. `systemd:postgresql@15-main` is an agent."""
_LETTERS_AND_DIGITS = re.compile("[A-Za-z0-9]+")
_ESCAPES = {
    "&": ("&amp;",), "<": ("&lt;",), ">": ("&gt;",), '"': ("&quot;",), " ": (r"\+",),
    "'": ("&apos;", r"'\\''", "'\"'\"'"), "\n": (r" \| ",),
}  # fmt: skip
_JSON_LETTERS = {"\n": "n", "\t": "t", "\r": "r", "\b": "b", "\f": "f"}
RecordT = TypeVar("RecordT")


class Secrets:
    """Secret values, ready to be masked."""

    def __init__(self, values: Iterable[str] = (), *, public: Iterable[str] = ()) -> None:
        """Mask `values`. `public` are names that must stay readable, such as ids and nodes."""
        found = {part for value in values for part in _parts(value)} - {"", MASK, SECRET_WORD}
        self._values = sorted(found)
        self._runs = [_longest_run(value) for value in self._values]
        self._public = {name.lower() for name in public} if found else set()
        self._public |= {part for name in self._public for part in re.split("[-_.:]", name)}

    def __bool__(self) -> bool:
        """Say whether there is any value to mask."""
        return bool(self._values)

    def mask(self, text: str) -> str:
        """Return the text without the known values."""
        return _masked(text, self._spans(text))

    def mask_bytes(self, content: bytes) -> bytes:
        """Return a file without the known values. It need not be valid UTF-8."""
        return self.mask(content.decode(errors="surrogateescape")).encode(errors="surrogateescape")

    def mask_all(self, content: bytes) -> bytes:
        """Return a file without the known values, and without any that is labelled as a secret."""
        text = content.decode(errors="surrogateescape")
        spans = (*self._spans(text), *secret_spans(text), *directive_spans(text))
        return _masked(text, spans).encode(errors="surrogateescape")

    def mask_value(self, name: str, value: str) -> str:
        """Return a parameter's or an attribute's value as it may be shown."""
        if is_secret_name(name) or len(value) > VALUE_LENGTH_MAX:
            return MASK
        if inside := list(embedded_secrets(value)):
            # Where it is labelled, even a value such as `1` is known to be the secret.
            spans = (
                *self._spans(value),
                *Secrets(inside)._spans(value, escaped=False),
                *secret_spans(value),
                *directive_spans(value),
            )
            return _masked(value, spans)
        return self.mask(value)

    def mask_record(self, record: RecordT) -> RecordT:
        """Return a record without the known values in its texts, however deep they are."""
        return cast("RecordT", self._mask_inside(record)) if self else record

    def _mask_inside(self, value: object) -> object:
        if type(value) is str:
            return self.mask(value)
        if type(value) is tuple:
            return tuple(map(self._mask_inside, value))
        if type(value) is list:
            return list(map(self._mask_inside, value))
        if type(value) is dict:
            return {
                name: MASK if self._is_labelled(name, each) else self._mask_inside(each)
                for name, each in value.items()
            }
        if isinstance(value, Struct):
            fields = {name: self._mask_inside(each) for name, each in asdict(value).items()}
            return replace(value, **fields)
        return value

    def _is_labelled(self, name: object, value: object) -> bool:
        return value in self._values and isinstance(name, str) and is_secret_name(name)

    def _spans(self, text: str, *, escaped: bool = True) -> Iterator[Span]:
        for value, run in zip(self._values, self._runs, strict=True):
            if run not in text or len(value) > len(text):
                continue
            is_ordinary = self._is_ordinary(value)
            is_distinct = not is_ordinary and _is_distinct(value)
            for start, end in _occurrences(value, text, escaped=escaped):
                if is_distinct or _is_masked_here(text, start, end, is_ordinary=is_ordinary):
                    yield start, end

    def _is_ordinary(self, value: str) -> bool:
        length_min = NUMBER_LENGTH_MIN if value.isdigit() else WORD_LENGTH_MIN
        word = value.lower()
        return len(value) < length_min or word in COMMON_WORDS or word in self._public


def masked_output(output: str, configuration: str = "") -> str:
    """Return what another program printed, as it may be shown, stored and sent in an alert.

    A server may quote a part of its `configuration` without the label that marks it as a secret.
    """
    known = Secrets(embedded_secrets(configuration))
    return _BARE_LOGIN.sub(MASK, known.mask_all(output.encode(errors="replace")).decode())


def _parts(value: str) -> Iterator[str]:
    """Yield the value, and each long line of it: a key may be printed line by line."""
    yield value.strip()
    yield from (line for line in map(str.strip, value.splitlines()) if _is_distinct(line))


def _is_distinct(value: str) -> bool:
    return len(value) >= (LETTERS_DISTINCT_LENGTH_MIN if value.isalpha() else DISTINCT_LENGTH_MIN)


def _is_masked_here(text: str, start: int, end: int, *, is_ordinary: bool) -> bool:
    before, after = text[start - 1 : start], text[end : end + 1]
    if after.isalnum():
        return False
    if (before, after) == (":", "@"):
        return True
    if _PASSWORD_FOLLOWS.search(text, max(0, start - _LOOK_BACK), start):
        return True
    if ends_with_label(text[max(0, start - _LABEL_LENGTH_MAX) : start]):
        return True
    return not is_ordinary and not before.isalnum()


def _occurrences(value: str, text: str, *, escaped: bool) -> Iterator[Span]:
    if escaped and len(value) <= ESCAPED_LENGTH_MAX:
        yield from (match.span() for match in re.finditer(_any_spelling(value), text))
        return
    end = 0
    while (start := text.find(value, end)) >= 0:
        end = start + len(value)
        yield start, end


def _longest_run(value: str) -> str:
    """Return the longest part that no escaping changes."""
    runs: list[str] = _LETTERS_AND_DIGITS.findall(value)
    return max(runs, key=len, default="")


def _any_spelling(value: str) -> str:
    """Return a pattern for the value in which each character may be escaped in its own way."""
    # A run of backslashes is matched as one, with those that escape the next character. Otherwise
    # the ways to split them would grow exponentially.
    characters = re.sub(r"\\+", r"\\", value)
    return "".join(
        _spellings(each, follows_backslash=before == "\\")
        for before, each in pairwise(f" {characters}")
    )


def _spellings(character: str, *, follows_backslash: bool) -> str:
    if character.isascii() and character.isalnum():
        return character
    if character == "\\":
        return r"(?:\\|%5[cC]){1,67}"
    escape, quotes = (r"\\", "") if follows_backslash else (r"\\{1,2}", r"\\{0,3}")
    code = ord(character)
    in_url = "".join(f"%{byte:02x}" for byte in character.encode(errors="surrogatepass"))
    units = character.encode("utf-16-be", errors="surrogatepass").hex(" ", 2).split()
    in_json = escape + r"\\{1,2}".join(f"u{unit}" for unit in units)
    numbered = rf"(?i:{in_url}|{in_json}|\\x{code:02x}|&#0*{code};|&#x0*{code:x};)"
    lettered = [escape + letter for letter in _JSON_LETTERS.get(character, "")]
    plain = quotes + re.escape(character)
    return f"(?:{'|'.join((*lettered, *_ESCAPES.get(character, ()), numbered, plain))})"


def _masked(text: str, spans: Iterable[Span]) -> str:
    """Return the text with one mask for each span, or for each group of spans that overlap."""
    pieces: list[str] = []
    done = 0
    for start, end in sorted(spans):
        if start >= done:
            pieces += (text[done:start], MASK)
        done = max(done, end)
    return "".join(pieces) + text[done:]
