"""A file's text is the same, however an editor has saved it."""

import pytest

from paceline.model.text.file_text import text_of


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_byte_order_mark_is_none_of_the_text(encoding: str) -> None:
    assert text_of("# Büro".encode(encoding)) == "# Büro"


@pytest.mark.parametrize("encoding", ["ISO-8859-1", "UTF-16", "UTF-8"])
def test_xml_is_read_as_it_declares(encoding: str) -> None:
    content = f"<?xml version='1.0' encoding='{encoding}'?><a>ü</a>".encode(encoding)
    assert text_of(content) == "<?xml version='1.0'?><a>ü</a>"


def test_an_encoding_is_not_guessed() -> None:
    with pytest.raises(ValueError, match="line 2 is not valid UTF-8"):
        text_of("a\nü".encode("latin-1"))
