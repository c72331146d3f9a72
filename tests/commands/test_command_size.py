"""A command that is too long is refused before it is read, on every path."""

import shlex
from unittest.mock import Mock

import pytest
from tests.commands.command_line import CommandLine

from paceline.cib import tree
from paceline.cli.tools import run_once
from paceline.model.text.command_size import BYTES_MAX, TOO_LONG, WORDS_MAX

MANY = "node attribute worker1 " + " ".join(f"a{n}=1" for n in range(WORDS_MAX))


def test_command_with_too_many_arguments_changes_nothing() -> None:
    assert CommandLine()(MANY) == (1, "", f"Error: {TOO_LONG}\n")


def test_line_of_a_file_has_the_same_limit() -> None:
    pcs = CommandLine()
    pcs.files.texts["f"] = f"pcs {MANY}"
    status, _, err = pcs("cluster apply f")
    assert status == 1 and TOO_LONG in err and len(err) < 1000


def test_line_of_a_batch_has_the_same_limit() -> None:
    status, out, err = CommandLine(settles=True)(f"config batch {shlex.quote(MANY)}")
    assert status == 1 and TOO_LONG in err and len(out + err) < 1000


@pytest.mark.parametrize("words", [["-q"] * (WORDS_MAX + 1), ["-v", "\xe4" * (BYTES_MAX // 2)]])
def test_tool_has_the_same_limits(words, tmp_path, monkeypatch, capsys) -> None:
    monkeypatch.setenv("CIB_file", str(tmp_path / "cib.xml"))
    assert run_once("crm_attribute", words) == 64
    assert TOO_LONG in capsys.readouterr().err


@pytest.mark.parametrize(
    ("command", "argument"),
    [
        ("node attribute worker1", "a{}=1"),
        ("resource meta A", "a{}=1"),
        ("resource defaults update", "a{}=1"),
        ("resource create B ocf:pacemaker:Dummy --force meta", "a{}=1"),
        ("resource create B ocf:pacemaker:Dummy op", "monitor interval=1{}s"),
        ("constraint location A prefers", "n{}"),
        ("constraint location A rule defined a", "and defined a{}"),
        ("acl role create R", "read xpath /cib/a{}"),
    ],
)
def test_configuration_is_not_searched_for_each_argument(command, argument, monkeypatch) -> None:
    pcs = CommandLine()
    pcs.ok("resource create A ocf:pacemaker:Dummy")
    monkeypatch.setattr(tree, "iterate_ids", searches := Mock(wraps=tree.iterate_ids))
    pcs.ok(" ".join((command, *map(argument.format, range(100)))))
    assert searches.call_count < 20
