"""When it is proved that nothing runs on a node, by its own history."""

import pytest

from paceline.model.identifiers import ResourceId
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.member.fencing.emptiness import runs_nothing


def row(
    entry: str,
    task: str,
    rc: int,
    *,
    call: int = 1,
    interval_ms: int = 0,
    outcome: OperationOutcome = OperationOutcome.DONE,
    agent_class: str = "ocf",
) -> HistoryEntry:
    return HistoryEntry(
        entry_id=f"IP_{entry}",
        resource=ResourceId("IP"),
        agent_class=agent_class,
        agent_type="IPaddr2",
        task=task,
        call_id=call,
        interval_ms=interval_ms,
        outcome=outcome,
        rc=rc,
    )


@pytest.mark.parametrize(
    "rows",
    [
        (),
        (row("last_0", "monitor", 7),),
        (row("last_0", "stop", 0, call=3), row("last_failure_0", "start", 1, call=2)),
        (row("last_0", "stop", 0, call=3), row("migrate_to_0", "migrate_to", 0, call=2)),
        (row("last_0", "start", 0, agent_class="stonith"),),
    ],
)
def test_nothing_runs_when_the_last_word_is_stopped(rows: tuple[HistoryEntry, ...]) -> None:
    assert runs_nothing(rows)


@pytest.mark.parametrize(
    "rows",
    [
        (row("last_0", "start", 0),),
        (row("last_0", "monitor", 0),),
        (row("last_0", "stop", 1),),
        (row("last_0", "stop", 0, outcome=OperationOutcome.TIMED_OUT),),
        (row("last_0", "stop", 0, call=2), row("last_failure_0", "stop", 1, call=3)),
        (row("last_0", "monitor", 7), row("monitor_10000", "monitor", 0, interval_ms=10_000)),
    ],
)
def test_something_may_run_when_the_last_word_is_another(rows: tuple[HistoryEntry, ...]) -> None:
    assert not runs_nothing(rows)
