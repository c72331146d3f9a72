"""The change before a failure: its values, its masks, and the command that undoes it."""

import pytest
from msgspec.structs import replace
from tests.commands.command_line import NOW_MS, CommandLine

from paceline.cib.parse.document import read_configuration
from paceline.display.changes import change_lines, change_sentence, undo_remedies
from paceline.history.changes import ParsedVersion, change_between, changes_of, find_change_before
from paceline.model.config_change import ConfigChange
from paceline.model.state import FailedOperation

NEW = "resource create new ocf:pacemaker:Dummy"
GROUP = "resource group add grp web"
DEFAULTS = "resource op defaults update timeout=1s"
TEMPLATE = (
    '<resources> => <resources><template id="base" class="ocf" provider="pacemaker" type="Dummy">'
    '<instance_attributes id="a"><nvpair id="b" name="state" value="/run/old"/>'
    '</instance_attributes></template><primitive id="child" template="base"/>'
)


def of_parent(name: str, parameter: str, value: str) -> str:
    pair = f'<nvpair id="p" name="{parameter}" value="{value}"/>'
    return f' id="{name}"> =>  id="{name}"><instance_attributes id="i">{pair}</instance_attributes>'


class Versions:
    """A configuration that is changed once a minute, and all its versions."""

    def __init__(self, *lines: str) -> None:
        self.pcs, self.documents = CommandLine(), []
        self.pcs.ok("stonith create power fence_lab ip=10.0.0.1 password=hunter2-old --force")
        self.pcs.ok("resource create other ocf:pacemaker:Dummy")
        for line in ("resource create web ocf:pacemaker:Dummy trace_file=/run/a", *lines):
            self.do(line)
            stamp = f'cib-last-written="Mon Jun  1 12:{len(self.documents):02}:00 2026"'
            head = f'<cib {stamp} update-user="ann" update-client="pcs" update-origin="n1">'
            self.documents.append(f"{head}<configuration>{self.pcs.configured}".encode())

    def do(self, line: str) -> None:
        """Run a command, or replace `OLD => NEW` in the XML."""
        old, is_edit, new = line.encode().partition(b" => ")
        if is_edit:
            assert old in self.pcs.cib.document
            self.pcs.cib.document = self.pcs.cib.document.replace(old, new)
        else:
            self.pcs.ok(line.removeprefix("pcs "))

    @property
    def changes(self) -> list[ConfigChange]:
        return list(changes_of(reversed(list(enumerate(self.documents, start=1)))))

    def before(self, failed: FailedOperation) -> ConfigChange | None:
        return find_change_before(self.changes, failed, read_configuration(self.pcs.cib.document))


def failure(minute: float, task: str = "start", resource: str = "web") -> FailedOperation:
    return FailedOperation(
        resource=resource,
        node="n1",
        operation_key="",
        task=task,
        interval_ms=10_000 * (task == "monitor"),
        last_rc_change_ms=NOW_MS + round(minute * 60_000),
    )


def timed_out(minute: float, task: str = "start") -> FailedOperation:
    return replace(failure(minute, task), outcome="timed-out")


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
    versions = Versions("resource update web trace_file=/run/b", "resource update other trace_ra=1")
    failed = failure(2.05)
    found = versions.before(replace(failed, resource="web:1"))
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
        (("resource update web op start timeout=90s",), timed_out(1.1)),
        ((NEW,), failure(9, resource="new")),
        ((NEW,), failure(1.1, "monitor", "new")),
        ((GROUP, of_parent("grp", "trace_file", "/b")), failure(2.1)),
        ((GROUP, of_parent("grp", "trace_ra", "1")), failure(2.1, resource="other")),
        ((DEFAULTS,), timed_out(1.1)),
        (("resource op defaults update timeout=90s",), timed_out(1.1, "promote")),
        ((DEFAULTS,), failure(1.1, "promote")),
        (("stonith update power pcmk_delay_base=n1:3s --force",), failure(1.1, resource="power")),
    ],
)
def test_unrelated_change_is_not_blamed(lines: tuple[str, ...], failed: FailedOperation) -> None:
    assert Versions(*lines).before(failed) is None


@pytest.mark.parametrize(
    ("lines", "said", "undo"),
    [
        (
            (GROUP, of_parent("grp", "state", "/a")),
            "resource grp state: (not set) -> /a",
            "crm_resource --resource grp --delete-parameter state",
        ),
        (
            ("resource clone web", of_parent("web-clone", "state", "/a"), '"/a" => "/b"'),
            "resource web-clone state: /a -> /b",
            "crm_resource --resource web-clone --set-parameter state --parameter-value /a",
        ),
    ],
)
def test_parameter_of_a_parent_is_blamed(lines: tuple[str, ...], said: str, undo: str) -> None:
    found = Versions(*lines).before(failure(3.1))
    assert list(change_lines(found)) == [said]
    assert [each.command for each in undo_remedies(found)] == [undo]


@pytest.mark.parametrize("old", ["", "1min"])
def test_default_timeout_is_blamed_and_can_be_undone(old: str) -> None:
    versions = Versions(*[f"resource op defaults update timeout={old}"] * bool(old), DEFAULTS)
    found = versions.before(timed_out(2.1, "promote"))
    assert f"timeout: {old or '(not set)'} -> 1s" in change_sentence(found)
    (remedy,) = undo_remedies(found)
    versions.do(remedy.command)
    sets = read_configuration(versions.pcs.cib.document).operation_defaults
    assert [value for each in sets for _, value in each.pairs] == [old] * bool(old)


def test_change_of_a_template_is_blamed() -> None:
    found = Versions(TEMPLATE, "/run/old => /run/new").before(failure(2.1, resource="child"))
    assert list(change_lines(found)) == ["template base state: /run/old -> /run/new"]
    assert undo_remedies(found)[0].command == "pcs config checkpoint restore 2"


def test_first_start_is_connected_to_the_creation() -> None:
    found = Versions(NEW).before(failure(1.1, resource="new"))
    assert list(change_lines(found)) == ["resource new added"]


def test_secret_is_masked_and_comes_back_from_the_checkpoint() -> None:
    change = "stonith update power password=hunter2-new --force"
    found = Versions(change).before(failure(1.1, resource="power"))
    assert "hunter2" not in repr(found)
    assert list(change_lines(found)) == ["resource power password changed (the values are secret)"]
    (remedy,) = undo_remedies(found)
    assert (remedy.command, remedy.warning) == ("pcs config checkpoint restore 1", "")
    versions = Versions(change, "resource disable web")
    (remedy,) = undo_remedies(versions.before(failure(1.1, resource="power")))
    assert "also undoes 1 later change" in remedy.warning


def test_checkpoint_that_lacks_a_new_resource_is_not_offered() -> None:
    versions = Versions("stonith update power password=hunter2-new --force", NEW)
    assert undo_remedies(versions.before(failure(1.1, resource="power"))) == ()


def test_value_that_cibsecret_took_over_later_is_masked() -> None:
    versions = Versions(
        "resource update web trace_file=sesame", "resource update web trace_file=lrm://"
    )
    assert "sesame" not in repr(versions.changes)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (("tag create T web", "tag update T add other"), "tag T members: web -> web other"),
        (
            (
                "alert create id=A path=/bin/true",
                "alert recipient add A id=R value=ann options token=hunter2-token",
                "alert recipient update R value=bob",
            ),
            "alert A recipient R value: ann -> bob",
        ),
        (
            (
                "acl role create R read id web read id other",
                "acl permission delete R-read",
            ),
            "acl role R permission for reference web: read -> (not set)",
        ),
    ],
)
def test_only_the_changed_part_is_named(lines: tuple[str, ...], expected: str) -> None:
    assert list(change_lines(Versions(*lines).changes[0])) == [expected]
