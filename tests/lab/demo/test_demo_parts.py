"""The demo plays what it can on a machine without the programs for BMCs."""

import pytest

from paceline.lab.demo import readme
from paceline.lab.demo.main import choose_parts
from paceline.lab.lab import LabError


def test_both_parts_are_played_if_nothing_is_missing(monkeypatch):
    monkeypatch.setattr(readme, "PROGRAMS", ("sh",))
    assert (choose_parts(None), choose_parts("readme")) == (("pcs", "readme"), ("readme",))


def test_missing_program_is_an_error_only_for_the_part_that_needs_it(monkeypatch, capsys):
    monkeypatch.setattr(readme, "PROGRAMS", ("sh", "no-such-bmc"))
    assert (choose_parts("pcs"), capsys.readouterr().err) == (("pcs",), "")
    assert choose_parts(None) == ("pcs",)
    assert "BMCs: no-such-bmc\n" in capsys.readouterr().err
    with pytest.raises(LabError, match="no-such-bmc"):
        choose_parts("readme")
