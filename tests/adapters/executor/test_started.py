"""The book of what runs here: what is noted when, and what takes a note away."""

from pathlib import Path

import pytest
from executor_site import OperationMaker

from paceline.adapters.executor.started import StartedBook
from paceline.adapters.storage.boot_files import BootFiles
from paceline.model.status import OperationOutcome

OLD, NEW = (("ip", "10.0.0.1"),), (("ip", "10.0.0.2"),)


@pytest.mark.parametrize(
    ("task", "outcome", "rc", "runs"),
    [
        ("stop", OperationOutcome.DONE, 0, False),
        ("stop", OperationOutcome.DONE, 1, True),
        ("stop", OperationOutcome.TIMED_OUT, 0, True),
        ("stop", OperationOutcome.UNKNOWN, 7, True),
        ("monitor", OperationOutcome.DONE, 7, False),
        ("monitor", OperationOutcome.DONE, 0, True),
        ("start", OperationOutcome.DONE, 1, True),
        ("start", OperationOutcome.DONE, 7, True),
    ],
)
def test_resource_runs_until_it_is_certain_that_it_does_not(
    tmp_path: Path, make_operation: OperationMaker, task: str, outcome: OperationOutcome, rc: int,
    runs: bool,
) -> None:  # fmt: skip
    book = StartedBook(BootFiles(tmp_path))
    start = make_operation("start", parameters=OLD).action
    book.begins(start)
    book.ended(start, OperationOutcome.DONE, 0)
    book.ended(book.as_started(make_operation(task, parameters=NEW)).action, outcome, rc)
    for each in (book, StartedBook(BootFiles(tmp_path))):
        assert [one.resource for one in each.started()] == (["R"] if runs else [])


@pytest.mark.parametrize("task", ["start", "stop", "promote", "demote", "migrate_to"])
def test_next_daemon_knows_of_an_operation_without_a_result(
    tmp_path: Path, make_operation: OperationMaker, task: str
) -> None:
    book, start = StartedBook(BootFiles(tmp_path)), make_operation("start").action
    book.begins(start)
    book.ended(start, OperationOutcome.DONE, 0)
    book.begins(make_operation(task).action)
    after = StartedBook(BootFiles(tmp_path))
    after.ended(make_operation("monitor").action, OperationOutcome.DONE, 7)
    assert [one.interrupted for one in after.started()] == [task]


@pytest.mark.parametrize(
    ("task", "expected"),
    [("stop", OLD), ("demote", OLD), ("migrate_to", OLD), ("monitor", OLD), ("start", NEW)],
)
def test_what_runs_is_ended_as_it_was_started(
    tmp_path: Path, make_operation: OperationMaker, task: str, expected: tuple[tuple[str, str], ...]
) -> None:
    book = StartedBook(BootFiles(tmp_path))
    book.begins(make_operation("migrate_from", parameters=OLD).action)
    wanted = make_operation(task, parameters=NEW)
    assert book.as_started(wanted).action.parameters == expected
    book.ended(make_operation("reload-agent", parameters=NEW).action, OperationOutcome.DONE, 1)
    assert book.as_started(wanted).action.parameters == expected, "it has not taken them over"
    book.ended(make_operation("reload-agent", parameters=NEW).action, OperationOutcome.DONE, 0)
    assert book.as_started(wanted).action.parameters == NEW


def test_a_check_with_other_parameters_does_not_end_the_record(
    tmp_path: Path, make_operation: OperationMaker
) -> None:
    book = StartedBook(BootFiles(tmp_path))
    book.begins(make_operation("start", parameters=OLD).action)
    book.ended(make_operation("monitor", parameters=NEW).action, OperationOutcome.DONE, 7)
    assert [one.parameters for one in StartedBook(BootFiles(tmp_path)).started()] == [OLD]


def test_note_that_was_torn_is_of_nothing_that_runs(
    tmp_path: Path, make_operation: OperationMaker
) -> None:
    StartedBook(BootFiles(tmp_path)).begins(make_operation("start", resource="a/b").action)
    (tmp_path / "torn.json").write_text('{"resource":')
    assert [one.resource for one in StartedBook(BootFiles(tmp_path)).started()] == ["a/b"]
    assert [path.name for path in tmp_path.iterdir()] == ["a_b.json"]
    assert (tmp_path / "a_b.json").stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("rc", [0, 8])
def test_what_another_started_is_ended_as_it_was_found(
    tmp_path: Path, make_operation: OperationMaker, rc: int
) -> None:
    book = StartedBook(BootFiles(tmp_path))
    for parameters in (OLD, NEW):
        found = make_operation("monitor", parameters=parameters)
        book.ended(found.action, OperationOutcome.DONE, rc)
    assert book.as_started(make_operation("stop", parameters=NEW)).action.parameters == OLD
