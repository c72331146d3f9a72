"""booth is given the right words, and its own are passed on."""

from pathlib import Path

import pytest
from programs_of_others import Programs

from paceline.adapters.programs import booth as booth_tools
from paceline.adapters.programs.booth import BoothProgram
from paceline.model.errors import UnreachableError


def test_ticket_and_site_are_named_where_they_are_wanted(programs: Programs) -> None:
    programs.make("booth", says="ticket: T")
    booth = BoothProgram(programs.environment)
    assert booth.ask("list", "booth") == "ticket: T\n"
    booth.ask("grant", "east", ticket="T", site="10.0.0.1")
    assert programs.given() == [
        ["list", "-c", "booth"],
        ["grant", "-c", "east", "-s", "10.0.0.1", "T"],
    ]
    assert programs.names_known() == {"LC_ALL", "PATH"}


def test_what_went_wrong_is_told_in_its_own_words(
    programs: Programs, monkeypatch: pytest.MonkeyPatch
) -> None:
    programs.make("booth", says="no ticket", status=1)
    with pytest.raises(UnreachableError, match=r"^no ticket"):
        BoothProgram(programs.environment).ask("grant", "booth")
    programs.make("booth", says="usage", errors="first\nsecond", status=1)
    with pytest.raises(UnreachableError, match=r"^first\nsecond$"):
        BoothProgram(programs.environment).ask("grant", "booth")
    monkeypatch.setattr(booth_tools, "SEARCH_PATH", "/nowhere")
    with pytest.raises(UnreachableError, match="booth is not installed"):
        BoothProgram({}).ask("grant", "booth")


def test_booth_knows_the_options_that_stand_in_its_program(tmp_path: Path) -> None:
    (tmp_path / "booth").write_bytes(b"\0authfile\0")
    (tmp_path / "booth").chmod(0o755)
    booth = BoothProgram({"PATH": str(tmp_path)})
    assert (booth.knows("authfile"), booth.knows("enable-authfile")) == (True, False)


def test_status_is_no_error_on_a_node_where_booth_does_not_run(programs: Programs) -> None:
    programs.make("booth", status=7)
    assert BoothProgram(programs.environment).ask("status", "booth").strip() == ""


def test_booth_that_hangs_is_said_to_time_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "booth").write_text("#!/bin/sh\nexec sleep 60\n")
    (tmp_path / "booth").chmod(0o755)
    monkeypatch.setattr(booth_tools, "LOOK_MS_MAX", 50)
    with pytest.raises(UnreachableError, match="`booth list` timed out"):
        BoothProgram({"PATH": str(tmp_path)}).ask("list", "booth")
