"""Text of others steers no terminal and fits into XML."""

import msgspec
from hypothesis import example, given
from hypothesis import strategies as st
from lxml import etree

from paceline.model.text.plain_text import (
    as_plain_json,
    as_plain_record,
    as_plain_text,
    is_plain_text,
    one_line,
    without_colours,
)

TEXTS = st.text(st.characters(exclude_categories=("Cs",)))


@given(TEXTS)
@example("\x1b\b\f\r\n\t\\u001b\x7f\x9b\ufffe")
def test_any_text_fits_into_xml_and_stays_so(text: str) -> None:
    plain = as_plain_text(text)
    etree.Element("a").text = plain
    assert is_plain_text(plain)
    assert as_plain_text(plain) == plain
    assert (plain == text) is is_plain_text(text)


@given(st.lists(TEXTS))
@example(["\x1b\b\f\r\n\t\\u001b\x7f\x9b\ufffe", '"\\"'])
def test_text_in_json_becomes_the_same(texts: list[str]) -> None:
    plain = msgspec.json.decode(as_plain_json(msgspec.json.encode(texts)))
    assert plain == [as_plain_text(text) for text in texts]


class Told(msgspec.Struct, frozen=True):
    """A record with text in it."""

    pairs: tuple[tuple[str, str], ...]


def test_record_is_kept_unless_something_in_it_has_to_be_shown() -> None:
    told = Told((("a", "b"),))
    assert as_plain_record(told) is told
    assert as_plain_record(Told((("a", "\x1b"),))) == Told((("a", "\\x1b"),))


def test_colours_of_a_program_are_left_out_and_what_else_steers_is_shown() -> None:
    assert without_colours("\x1b[1;31mbad\x1b[0m disk\x07") == "bad disk\\x07"
    assert one_line("a\nb\tc") == "a\\x0ab\\x09c"
