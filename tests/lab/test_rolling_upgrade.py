"""Three real nodes of a33746a are upgraded one by one while a client looks; one goes back."""

import os

import pytest
from lab_needs import need_lab
from tests.released.old_release import old_release

from paceline.lab.main import main

pytestmark = [pytest.mark.lab, pytest.mark.long]


def test_page_is_dark_only_in_planned_moves_while_nodes_are_upgraded(
    capsys: pytest.CaptureFixture[str],
) -> None:
    need_lab()
    old_release()
    status = main(["upgrade", "--short", "--name", f"up-{os.getpid()}"])
    told = capsys.readouterr().out
    assert status == 0, told
    assert "worker3 gets this release in place" in told
    assert "worker1 gets the older release back" in told
