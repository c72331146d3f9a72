"""The check of the conformance kits fails for a case that agreed before, and for no other."""

from pathlib import Path

import pytest
from conformance import check, read_known, write_known

KNOWN = {("placement", "old")}


def test_known_difference_passes() -> None:
    assert check({"placement": {"old": False, "good": True}}, KNOWN) == 0


def test_new_difference_fails_although_the_total_is_the_same(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert check({"placement": {"old": True, "good": False}}, KNOWN) == 1
    assert "NO LONGER AGREES: placement: good" in capsys.readouterr().out


def test_known_case_fails_when_it_differs_in_something_else() -> None:
    assert check({"placement": {"old": False}, "scores": {"old": False}}, KNOWN) == 1


def test_record_replaces_only_what_was_compared(tmp_path: Path) -> None:
    path = tmp_path / "known.tsv"
    path.write_text("placement\told\nstdout\tcreate #1\n")
    write_known(path, {"placement": {"old": True, "new": False}})
    assert read_known(path) == {("placement", "new"), ("stdout", "create #1")}
