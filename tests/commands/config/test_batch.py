"""`config batch` and `config undo`: one change or none, and nobody's work is overwritten."""

import json
import shlex
from typing import Any

import pytest
from tests.commands.command_line import EMPTY, CibInMemory, CommandLine

from paceline.cib.diff.carry_over import settings_of
from paceline.cib.tree import parse_cib, serialize
from paceline.ports.cib_store import PushOutcome

PASSWORD = "Tr0ub4dor-3"
DEVICE = f"stonith create bmc fence_lab ip=a passwd={PASSWORD} --force"
RUNNING = """<status><node_state id="1" uname="worker1" in_ccm="true" crmd="online" join="member"
expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="A" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="A_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"
transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/>
</lrm_resource></lrm_resources></lrm></node_state></status>"""


class Cluster(CommandLine):
    """A live cluster that counts its changes and keeps checkpoints, as the daemon does."""

    def __init__(self, document: str = EMPTY, *, settles: bool = True) -> None:
        super().__init__(document, settles=settles)
        self.author = "root"
        self.cib.push = self._push

    def _push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        root, old, epoch = parse_cib(document), self.cib.document, self.epoch
        root.attrib.update({"epoch": str(epoch + 1), "update-user": self.author})
        outcome = CibInMemory.push(self.cib, serialize(root), based_on=based_on)
        self.checkpoints.documents[epoch + 100] = old
        return outcome

    @property
    def epoch(self) -> int:
        return int(parse_cib(self.cib.document).get("epoch"))

    def batch(self, *commands: str, options: str = "") -> tuple[int, Any]:
        status, out, err = self(f"config batch --json {options} {shlex.join(commands)}")
        assert PASSWORD not in out + err
        return status, json.loads(out)


@pytest.fixture
def pcs() -> Cluster:
    made = Cluster()
    made.ok("resource create A ocf:pacemaker:Dummy")
    made.ok("resource create IP IPaddr2 ip=10.0.0.1")
    made.cib.pushes = 0
    return made


def test_commands_are_one_change(pcs: Cluster) -> None:
    out = pcs.ok("config batch 'resource create B Dummy' 'pcs constraint order A then B'")
    assert pcs.cib.pushes == 1 and 'then="B"' in pcs.text
    assert "+ resource B" in out and f"pcs config undo {pcs.epoch}" in out


def test_dry_run_changes_nothing_and_masks_secrets(pcs: Cluster) -> None:
    hook = f"alert webhook https://chat.example.com/{PASSWORD}"
    status, result = pcs.batch(DEVICE, hook, options="--dry-run")
    assert (status, pcs.cib.pushes) == (0, 0)
    assert result["commands"][0]["line"].endswith("passwd=******** --force")
    assert {each["kind"] for each in result["differences"]} == {"resource", "alert"}
    assert result["forecast"]
    assert not pcs.batch(DEVICE, options="--dry-run --no-forecast")[1]["forecast"]


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("constraint location A prefers nowhere", "node-unknown"),
        ("resource create", "usage"),
        ("resource update A -f other.xml", "usage"),
        ("resource update IP ip=********", "masked-value"),
        ("resource move A", "not-an-edit"),
        ("resource disable A --wait", "not-an-edit"),
        ("cluster destroy", "not-an-edit"),
    ],
)
def test_nothing_is_applied_if_one_command_fails(pcs: Cluster, command: str, code: str) -> None:
    status, result = pcs.batch("resource create B Dummy", command)
    assert (status, pcs.cib.pushes) == (1, 0)
    assert [each["code"] for each in result["commands"][1]["reports"]] == [code]


def test_error_names_its_field(pcs: Cluster) -> None:
    *_, report = pcs.batch("resource create B IPaddr2")[1]["commands"][0]["reports"]
    assert report["facts"] == [["option", "ip"]] and report["is_forceable"]


def test_show_has_the_edits_and_no_secret(pcs: Cluster) -> None:
    _, shown = pcs.batch(DEVICE, options="--dry-run --show='stonith config'")
    assert "passwd=********" in shown["output"] and shown["epoch"] == pcs.epoch
    assert pcs.cib.pushes == 0


def test_change_since_the_preview_is_refused(pcs: Cluster) -> None:
    seen = pcs.epoch
    pcs.ok("node attribute worker1 rack=1")
    status, result = pcs.batch("resource disable A", options=f"--if-epoch={seen}")
    assert (status, result["reports"][0]["code"], pcs.cib.pushes) == (1, "epoch-moved", 1)


def test_only_a_change_of_the_same_setting_is_a_conflict(pcs: Cluster) -> None:
    seen, pcs.author = f"--based-on={pcs.epoch}", "alice"
    pcs.ok("resource update IP ip=10.0.0.2")
    pcs.author = "bob"
    assert pcs.batch("resource update IP cidr_netmask=24", options=seen)[0] == 0
    for command in ("resource update IP ip=10.0.0.3", "resource delete IP"):
        status, result = pcs.batch(command, options=seen)
        message = result["conflicts"][0]["message"]
        assert status == 1 and "alice" in message and "ip: 10.0.0.1 -> 10.0.0.2" in message
    assert "10.0.0.2" in pcs.text


def test_base_without_a_checkpoint_is_a_conflict(pcs: Cluster) -> None:
    pcs.checkpoints.documents.clear()
    assert "cannot be ruled out" in pcs("config batch --based-on=1 'resource disable A'")[2]
    assert pcs.cib.pushes == 0


def test_change_during_the_push_is_kept_or_refused(pcs: Cluster) -> None:
    pcs.cib.rivals = [pcs.cib.document.replace(b"10.0.0.1", b"10.0.0.2")]
    assert pcs.batch("resource disable A")[0] == 0
    assert "10.0.0.2" in pcs.text and "Stopped" in pcs.text
    pcs.cib.rivals = [pcs.cib.document.replace(b"10.0.0.2", b"10.0.0.3")]
    assert pcs.batch("resource update IP ip=10.0.0.4")[0] == 1
    assert "10.0.0.3" in pcs.text


def running(*, settles: bool) -> Cluster:
    pcs = Cluster(EMPTY.replace("<status/>", RUNNING), settles=settles)
    pcs.ok("resource create A ocf:pacemaker:Dummy --group G")
    return pcs


def test_running_resource_is_stopped_before_it_is_deleted_and_undo_starts_it() -> None:
    pcs = running(settles=True)
    before = pcs.configured
    _, result = pcs.batch("resource delete A", "property set batch-limit=3")
    assert "Stopped" in pcs.daemon.seen[0] and "batch-limit" not in pcs.daemon.seen[0]
    assert result["stopped_first"] == ["A"] and "<primitive" not in pcs.text
    pcs.ok(f"config undo {' '.join(map(str, result['epochs']))}")
    assert pcs.configured == before


def test_nothing_remains_of_a_batch_whose_resource_does_not_stop() -> None:
    pcs = running(settles=False)
    before = pcs.configured
    assert pcs.batch("resource delete A", "property set batch-limit=3")[0] == 1
    assert pcs.configured == before


@pytest.mark.parametrize(
    ("tie", "release"),
    [
        ("constraint order A then B id=tie", "constraint delete tie"),
        ("resource group add G B", "resource group remove G A"),
    ],
)
def test_what_an_earlier_command_detaches_is_not_stopped_too(tie: str, release: str) -> None:
    pcs = running(settles=True)
    pcs.ok("resource create B Dummy")
    pcs.ok(tie)
    assert pcs.batch(release, "resource delete A")[0] == 0
    stopping = parse_cib(pcs.daemon.seen[0].encode())
    assert not stopping.xpath("//rsc_order | //group[primitive/@id='A'][primitive/@id='B']")


def test_dissolved_group_is_not_stopped() -> None:
    pcs = running(settles=True)
    assert pcs.batch("resource ungroup G")[0] == 0
    assert not pcs.daemon.seen


@pytest.mark.parametrize(
    ("first", "later"),
    [
        ("property set batch-limit=3", "property set maintenance-mode=true"),
        ("resource meta A priority=1", "resource meta A target-role=Stopped"),
        ("resource defaults update priority=1", "resource defaults update is-managed=true"),
        ("node attribute worker1 a=1", "node attribute worker1 b=2"),
        ("resource delete A --no-stop", "resource create B Dummy"),
        ("resource group add G A IP", "constraint location A prefers worker1"),
        ("resource update IP ip=10.0.0.2", "resource update IP cidr_netmask=24"),
        ("tag create one A", "tag create two IP"),
    ],
)
def test_undo_keeps_a_later_unrelated_change(pcs: Cluster, first: str, later: str) -> None:
    alone = Cluster(pcs.text)
    alone.ok(later)
    pcs.ok(first)
    epoch = pcs.epoch
    pcs.ok(later)
    pcs.ok(f"config undo {epoch}")
    assert settings_of(parse_cib(pcs.cib.document)) == settings_of(parse_cib(alone.cib.document))


@pytest.mark.parametrize(
    ("first", "later", "why"),
    [
        ("resource update IP ip=10.0.0.2", "resource update IP ip=10.0.0.3", "-> 10.0.0.3"),
        ("resource create B Dummy", "resource meta B priority=1", "meta priority"),
        ("resource create B Dummy", "constraint order A then B", "depends on"),
        ("resource update IP ip=10.0.0.2", "resource delete IP", "resource IP removed"),
    ],
)
def test_undo_is_refused_with_the_reason(pcs: Cluster, first: str, later: str, why: str) -> None:
    pcs.ok(first)
    epoch = pcs.epoch
    pcs.ok(later)
    before = pcs.text
    status, _, err = pcs(f"config undo {epoch}")
    assert (status, pcs.text) == (1, before) and why in err


def test_undo_restores_a_password_without_showing_it(pcs: Cluster) -> None:
    pcs.ok(DEVICE)
    pcs.ok("stonith update bmc passwd=other-0ne --force")
    assert PASSWORD not in pcs.ok("config undo") and PASSWORD in pcs.text
