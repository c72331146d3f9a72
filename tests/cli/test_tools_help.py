"""The tools as programs: all are installed, and `--help` needs no daemon."""

import tomllib
from pathlib import Path

import pytest

from paceline.cli.tools import run_tool
from paceline.commands.tools.help import help_text
from paceline.commands.tools.table import TOOLS

PROJECT = Path(__file__).parents[2] / "pyproject.toml"


@pytest.mark.parametrize("name", sorted(TOOLS))
def test_help_is_printed_where_no_cluster_runs(
    name: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.setenv("PACELINE_RUNTIME_DIR", str(tmp_path))
    assert run_tool(name, ["--help"]) == 0
    assert capsys.readouterr() == (f"{help_text(name)}\n", "")


def test_every_tool_of_the_table_is_installed_as_a_program() -> None:
    project = tomllib.loads(PROJECT.read_text(encoding="utf-8"))["project"]
    entries = ("paceline.cli.tools:main", "paceline.cli.launcher:main")
    programs = {name for name, at in project["scripts"].items() if at in entries}
    assert programs == set(TOOLS)
