"""The release before this one, and a folder in which both do the same."""

import pytest
from msgspec.structs import replace
from old_release import Release, old_release

from paceline.model.status import ClusterStatus
from paceline.replica import Replica
from paceline.sim.invariants import Judge
from paceline.sim.machine import Machine


@pytest.fixture(scope="session")
def old() -> Release:
    """Return the first release; skipped where this checkout has no such history."""
    return old_release()


@pytest.fixture
def _common_status(monkeypatch: pytest.MonkeyPatch) -> None:
    """Compare the members' statuses without the two fields that no earlier release reports."""
    check_same, status = Judge.check_same, Replica.status

    def common(replica: Replica) -> ClusterStatus:
        return replace(status(replica), is_pair=False, is_quorum_exclusive=False)

    def check_common(judge: Judge, machines: list[Machine]) -> None:
        with monkeypatch.context() as patch:
            patch.setattr(Replica, "status", common)
            check_same(judge, machines)

    monkeypatch.setattr(Judge, "check_same", check_common)
