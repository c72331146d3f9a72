"""Commands that were pasted with continuation lines."""

import pytest

from paceline.model.text.command_line import split_command


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("meta \\\n    target-role=Stopped", ["meta", "target-role=Stopped"]),
        ("meta \\\r\n target-role=Stopped", ["meta", "target-role=Stopped"]),
        ("meta \\ target-role=Stopped", ["meta", "target-role=Stopped"]),
        ("fake=a\\ b", ["fake=a b"]),
        ("fake='a \\ b'", ["fake=a \\ b"]),
        ("fake=a\\\\ b", ["fake=a\\", "b"]),
    ],
)
def test_continuation_separates_arguments_and_other_backslashes_stay(line, words):
    assert split_command(line) == words
