"""The situation takes its view from the scheduler's own reading of the state."""

from pathlib import Path

from paceline.commands.request.snapshots import cluster_of
from paceline.display.overview.situation import situation_of
from paceline.display.status.view import view_of
from paceline.ports.cib_store import CibSnapshot

CASES = Path(__file__).parents[1] / "scheduler" / "cases"
NOW_MS = 1_700_000_000_000


def test_view_is_that_of_the_status_in_every_scheduler_case() -> None:
    paths = sorted(CASES.glob("*/cib.xml"))
    assert paths
    for path in paths:
        snapshot = cluster_of(CibSnapshot(path.read_bytes(), ""), NOW_MS)
        view = view_of(snapshot, updated_ms=snapshot.status.now_ms)
        assert situation_of(snapshot).view == view, path.parent.name
