"""A migration is still arriving, and its source no longer vouches for it."""

import pytest
from test_remote_doubts import DUMMY, NO_PARAMETERS, REMOTE, history, waits

from paceline.model.status import Reach


def row(task, call, source, target):
    status, rc = (-1, 193) if call < 0 else (0, 0)
    return f"""<lrm_rsc_op id="app_{task}_0" operation="{task}" interval="0" call-id="{call}"
        rc-code="{rc}" op-status="{status}" op-digest="{NO_PARAMETERS}" transition-key="1:1:0:k"
        migrate_source="{source}" migrate_target="{target}"/>"""


def with_app(others, *rows):
    app = f'<lrm_resource id="app" {DUMMY}>{"".join(rows)}</lrm_resource>'
    return history(**others).replace("</lrm_resources>", f"{app}</lrm_resources>")


@pytest.mark.parametrize("fencing", ["true", "false"])
def test_a_start_waits_for_the_target_after_the_source_was_stopped(fencing):
    sent, stopped = row("migrate_to", 1, "near", "far"), row("stop", 2, "near", "far")
    near = with_app({"far": "runs"}, sent, stopped)
    far = with_app({}, row("migrate_from", -1, "near", "far"))
    found = waits(REMOTE, Reach.HELD, near=near, far=far, fencing=fencing)
    assert "stop app" in found["start app"]


def test_without_fencing_the_target_counts_when_a_remote_source_is_lost():
    near = with_app({"far": "stopped"}, row("migrate_from", -1, "far", "near"))
    far = with_app({}, row("migrate_to", 1, "far", "near"))
    wish = 'score="INFINITY"'
    found = waits(REMOTE, Reach.LOST, near=near, far=far, wish=wish, fencing="false")
    assert "stop app" in found["start app"]
