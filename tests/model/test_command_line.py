"""Commands are split as a shell splits them, also if they were pasted with continuation lines."""

import itertools
import subprocess

import pytest

from paceline.commands.cluster.declarative.script import read_commands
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


def test_quotes_and_backslashes_are_read_as_by_a_real_shell():
    escapes = ("\\\n", "\\\\", "\\$", "\\`", '\\"', "\\'", "\\n", "\\ ", "a")
    pieces = [
        *escapes,
        *(f'"a{each}b"' for each in (*escapes, "\n", "'", "\\\\\n", " \\ ")),
        *(f"'a{each}b'" for each in ("\\\n", "\\$", '"', "\\", "\n")),
    ]
    lines = [f"x{one}{other} y" for one, other in itertools.product(pieces, repeat=2)]
    script = "".join(f"printf '%s\\0' {line}; printf '\\1'\n" for line in lines)
    shell = subprocess.run(["/bin/sh"], input=script, capture_output=True, text=True, check=True)
    for line, printed in zip(lines, shell.stdout.split("\1")[:-1], strict=True):
        expected = printed.split("\0")[:-1]
        assert split_command(line) == expected, line
        assert read_commands(f"pcs {line}\n") == [expected], line


def test_continuation_in_double_quotes_may_have_a_windows_line_end():
    assert split_command('fake="a\\\r\nb"') == ["fake=ab"]
