"""The change before a failure: its values, its masks, and the command that undoes it."""

import pytest
from msgspec.structs import replace
from tests.commands.command_line import NOW_MS, CommandLine

from paceline.display.changes import change_lines, change_sentence, undo_remedies
from paceline.history.changes import ParsedVersion, change_between, changes_of, find_change_before
from paceline.model.config_change import ConfigChange
from paceline.model.state import FailedOperation


class Versions:
    """A configuration that is changed once a minute, and all its versions."""

    def __init__(self, *lines: str) -> None:
        self.pcs, self.documents = CommandLine(), []
        self.pcs.ok("stonith create power fence_lab ip=10.0.0.1 password=hunter2-old --force")
        self.pcs.ok("resource create other ocf:pacemaker:Dummy")
        for line in ("resource create web ocf:pacemaker:Dummy trace_file=/run/a", *lines):
            self.pcs.ok(line)
            stamp = f'cib-last-written="Mon Jun  1 12:{len(self.documents):02}:00 2026"'
            head = f'<cib {stamp} update-user="ann" update-client="pcs" update-origin="n1">'
            self.documents.append(f"{head}<configuration>{self.pcs.configured}".encode())

    @property
    def changes(self) -> list[ConfigChange]:
        return list(changes_of(reversed(list(enumerate(self.documents, start=1)))))


def failure(minute: float, task: str = "start", resource: str = "web") -> FailedOperation:
    return FailedOperation(
        resource=resource,
        node="n1",
        operation_key="",
        task=task,
        interval_ms=10_000 * (task == "monitor"),
        last_rc_change_ms=NOW_MS + round(minute * 60_000),
    )


@pytest.mark.parametrize(
    "line",
    [
        "resource update web trace_file='/run/it is $gone'",
        "resource update web trace_file=",
        "resource update web trace_ra=1 trace_file=/b meta priority=5",
        "resource update web op start timeout=1s",
        "resource update web op monitor interval=3s timeout=1s",
        "resource update web trace_ra=1 op stop timeout=2s",
        "resource op add web monitor interval=77s OCF_CHECK_LEVEL=10",
        "resource op delete web monitor",
        "resource disable web",
        "stonith update power ip=10.0.0.2 --force",
        "constraint colocation add web with other",
        "property set maintenance-mode=true",
        "node standby worker1",
    ],
)
def test_undo_command_brings_the_old_configuration_back(line: str) -> None:
    versions = Versions(line)
    (remedy,) = undo_remedies(versions.changes[0])
    assert "checkpoint" not in remedy.command
    versions.pcs.ok(remedy.command.removeprefix("pcs ") + " --force" * ("stonith" in line))
    first, last = ParsedVersion(versions.documents[0]), ParsedVersion(versions.pcs.cib.document)
    assert change_between(first, last).things == ()


def test_failure_is_connected_to_the_change_of_its_resource() -> None:
    changes = Versions(
        "resource update web trace_file=/run/b", "resource update other trace_ra=1"
    ).changes
    failed = failure(2.05)
    found = find_change_before(changes, replace(failed, resource="web:1"))
    assert change_sentence(found, failed.last_rc_change_ms).endswith(
        ", 63 s before the failure, ann (pcs on n1) changed the configuration:"
        " resource web trace_file: /run/a -> /run/b."
    )
    assert undo_remedies(found)[0].command == "pcs resource update web trace_file=/run/a"


@pytest.mark.parametrize(
    ("lines", "failed"),
    [
        (("resource update web trace_file=/b",), failure(0.5)),
        (("resource update web trace_file=/b",), failure(90)),
        (("resource update web trace_file=/b",), failure(10, "monitor")),
        (
            ("resource update web trace_file=/b", "resource update web trace_file=/run/a"),
            failure(1.5),
        ),
        (("resource update web op stop timeout=1s",), failure(1.1)),
        (("resource meta web priority=3",), failure(1.1)),
        (("resource create new ocf:pacemaker:Dummy",), failure(1.1, resource="new")),
    ],
)
def test_unrelated_change_is_not_blamed(lines: tuple[str, ...], failed: FailedOperation) -> None:
    assert find_change_before(Versions(*lines).changes, failed) is None


def test_secret_is_masked_and_comes_back_from_the_checkpoint() -> None:
    change = "stonith update power password=hunter2-new --force"
    found = find_change_before(Versions(change).changes, failure(1.1, resource="power"))
    assert "hunter2" not in repr(found)
    assert list(change_lines(found)) == ["resource power password changed (the values are secret)"]
    (remedy,) = undo_remedies(found)
    assert (remedy.command, remedy.warning) == ("pcs config checkpoint restore 1", "")
    changes = Versions(change, "resource disable web").changes
    (remedy,) = undo_remedies(find_change_before(changes, failure(1.1, resource="power")))
    assert "also undoes 1 later change" in remedy.warning


def test_value_that_cibsecret_took_over_later_is_masked() -> None:
    versions = Versions(
        "resource update web trace_file=sesame", "resource update web trace_file=lrm://"
    )
    assert "sesame" not in repr(versions.changes)
