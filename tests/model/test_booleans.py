"""The words for true and false, as Pacemaker 2.1.5 reads them in `maintenance-mode`."""

import pytest

from paceline.model.values.booleans import is_false, is_true, parse_flag


@pytest.mark.parametrize(
    ("text", "meaning"),
    [
        *((word, True) for word in ("true", "Yes", "ON", "y", "1")),
        *((word, False) for word in ("False", "no", "off", "N", "0")),
        *((word, None) for word in ("", "2", "maybe", None)),
    ],
)
def test_text_is_true_false_or_neither(text: str | None, meaning: bool | None) -> None:
    assert (is_true(text), is_false(text)) == (meaning is True, meaning is False)
    for default in (True, False):
        assert parse_flag(text, default) is (default if meaning is None else meaning)
