"""`status`, `why` and their kin, as a user types them."""

import dataclasses

import pytest
from msgspec.structs import replace
from tests.commands.command_line import CommandLine
from tests.commands.nodes_in_memory import ContentEngine, MemoryNetwork
from tests.commands.quorum_reports import report
from tests.commands.status_cib import CIB
from tests.commands.test_editing_rules import dummies

from paceline.cib.parse.document import read_status
from paceline.cib.tree import parse_cib
from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.errors import UnreachableError
from paceline.ports.cib_store import CibSnapshot


def shop(style: str = "") -> CommandLine:
    return CommandLine(CIB.decode(), style=style)


class NoCluster:
    """A live configuration where no cluster runs."""

    is_live = True

    def read(self) -> CibSnapshot:
        raise UnreachableError("no daemon answers at /run/paceline/daemon.sock")


class StoppedNode(CommandLine):
    """A prompt on a node whose cluster is stopped."""

    def _ports(self, places: Places) -> Ports:
        from dataclasses import replace

        return replace(super()._ports(places), cib=NoCluster())  # type: ignore[arg-type]  # never pushes


def test_status_begins_with_the_clusters_name_and_lists_everything() -> None:
    text = shop().ok("status")
    assert text.startswith("Cluster name: shop\nCluster Summary:\n  * Stack: corosync\n")
    assert "  * Old\t(ocf:heartbeat:Dummy):\t Stopped (disabled)\n" in text
    assert "Daemon Status" not in text


def test_status_in_the_notes_layout_has_their_headings() -> None:
    text = shop("classic").ok("status")
    assert text.startswith("Cluster name: shop\nStack: corosync\nCurrent DC: web1 (version ")
    assert "\n\nFull list of resources:\n\n Address\t(ocf::heartbeat:IPaddr2):\t" in text


def test_status_warns_when_fencing_has_no_device() -> None:
    document = CIB.decode().replace('<nvpair id="o4" name="stonith-enabled" value="false"/>', "")
    text = CommandLine(document, style="classic").ok("status")
    assert text.startswith(
        "Cluster name: shop\n\nWARNINGS:\nNo stonith devices and stonith-enabled is not false\n\n"
    )


def test_status_full_says_what_fencing_switched_off_risks() -> None:
    assert "Fencing is disabled: a node that stops responding" in shop().ok("status --full")


class LostCib:
    """A configuration and a status in which web2 went without a goodbye."""

    is_live = False

    def read(self) -> CibSnapshot:
        status = read_status(parse_cib(CIB))
        assert status is not None
        nodes = tuple(replace(node, is_lost=node.name == "web2") for node in status.nodes)
        return CibSnapshot(document=CIB, version="1", status=replace(status, nodes=nodes))


class SilentCib(LostCib):
    """The same where Corosync lives on web2, and its daemon does not answer."""

    def read(self) -> CibSnapshot:
        """Return it."""
        snapshot = super().read()
        assert snapshot.status is not None
        nodes = tuple(
            replace(node, is_lost=False, in_maintenance=node.name == "web2")
            for node in snapshot.status.nodes
        )
        return snapshot._replace(status=replace(snapshot.status, nodes=nodes))


class BlockedCib(LostCib):
    """The same while Corosync takes no messages."""

    def read(self) -> CibSnapshot:
        """Return it."""
        snapshot = super().read()
        assert snapshot.status is not None
        return snapshot._replace(status=replace(snapshot.status, is_engine_blocked=True))


class HungCib(LostCib):
    """The same while Corosync does not answer."""

    def read(self) -> CibSnapshot:
        """Return it."""
        snapshot = super().read()
        assert snapshot.status is not None
        status = replace(snapshot.status, is_engine_blocked=True, is_engine_hung=True)
        return snapshot._replace(status=status)


class LostNode(CommandLine):
    """A prompt in a cluster whose second node is lost, or as `store` says."""

    store = LostCib

    def _ports(self, places: Places) -> Ports:
        return dataclasses.replace(super()._ports(places), cib=self.store())  # type: ignore[arg-type]  # never pushes


class SilentNode(LostNode):
    """A prompt there."""

    store = SilentCib


class BlockedNode(LostNode):
    """A prompt there."""

    store = BlockedCib


class WaitingCib(LostCib):
    """A live cluster without quorum."""

    is_live = True

    def read(self) -> CibSnapshot:
        """Return it."""
        snapshot = super().read()
        assert snapshot.status is not None
        return snapshot._replace(status=replace(snapshot.status, is_quorate=False))


class WaitingEngine(ContentEngine):
    """Corosync's tools where all nodes have to be seen first."""

    needed = 1

    def is_waiting_for_all(self) -> bool:
        return True

    def quorum_text(self) -> str:
        return report({1: 1}, expected=3, needed=self.needed, flags="WaitForAll")


class WaitingNode(LostNode):
    """A prompt there."""

    store = WaitingCib

    def _ports(self, places: Places) -> Ports:
        network = MemoryNetwork()
        network.add("web1")
        return dataclasses.replace(
            super()._ports(places),
            open_node=lambda: network.node("web1"),
            open_engine_tools=WaitingEngine,  # type: ignore[arg-type]  # all that is asked
        )


def test_status_says_how_to_go_on_when_quorum_waits_for_nodes_that_were_never_seen() -> None:
    text = WaitingNode(CIB.decode()).ok("status")
    assert "WARNINGS:\nThere is no quorum until all nodes have been seen once" in text
    assert "stonith confirm" in text


def test_status_advises_the_same_confirmation_where_votes_are_lacking(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(WaitingEngine, "needed", 2)
    text = WaitingNode(CIB.decode()).ok("status")
    assert "1 of the 2 votes" in text and "stonith confirm" in text


@pytest.mark.parametrize("style", ["", "classic"])
def test_status_says_what_a_lost_node_risks_when_fencing_is_off(style: str) -> None:
    text = LostNode(CIB.decode(), style=style).ok("status")
    assert text.startswith("Cluster name: shop\n\nWARNINGS:\nNot responding, and assumed to be")
    assert "disabled: web2. If such a node" in text
    assert "WARNINGS" not in shop(style).ok("status")
    assert "Not responding, and assumed to be down" in LostNode(CIB.decode(), style=style).ok(
        "status --full"
    )


def test_status_names_the_node_whose_daemon_is_silent() -> None:
    text = SilentNode(CIB.decode()).ok("status")
    assert "WARNINGS:\nThe Paceline daemon on web2 is not responding" in text


def test_status_says_that_nothing_can_be_changed_when_corosync_takes_no_messages() -> None:
    assert "WARNINGS:\nCorosync is not accepting messages" in BlockedNode(CIB.decode()).ok("status")


def test_status_claims_no_quorum_while_corosync_hangs() -> None:
    pcs = LostNode(CIB.decode())
    pcs.store = HungCib
    said = pcs.ok("status")
    assert "does not answer, so this status is out of date" in said and "with quorum" not in said


def test_status_is_one_error_when_the_cluster_is_stopped_here() -> None:
    assert StoppedNode()("status") == (
        1,
        "",
        "Error: cluster is not currently running on this node\n",
    )


def test_resources_are_listed_without_a_heading() -> None:
    text = shop().ok("resource status")
    assert text.startswith("  * Address\t(ocf:heartbeat:IPaddr2):\t Started web1\n")
    assert shop().ok("resource status Web") == (
        "  * Resource Group: Shop:\n    * Web\t(ocf:heartbeat:apache):\t Started web1\n"
    )
    assert shop("classic").ok("resource status Web") == (
        " Resource Group: Shop\n     Web\t(ocf::heartbeat:apache):\tStarted web1\n"
    )


@pytest.mark.parametrize(("rc", "why"), [(5, "not installed"), (2, "invalid parameter")])
def test_resource_that_no_node_can_run_says_why_it_is_stopped(rc: int, why: str) -> None:
    probe = (
        '<lrm_resource id="Lost" class="ocf" provider="heartbeat" type="Dummy">'
        '<lrm_rsc_op id="Lost_last_0" operation_key="Lost_monitor_0" operation="monitor" '
        f'transition-magic="0:{rc};1:1:7:x" transition-key="1:1:7:x" call-id="90" rc-code="{rc}" '
        'op-status="0" interval="0" last-rc-change="1700000000"/></lrm_resource></lrm_resources>'
    )
    lost = '<primitive id="Lost" class="ocf" provider="heartbeat" type="Dummy"/>'
    document = (
        CIB.decode()
        .replace("<resources>", f"<resources>{lost}", 1)
        .replace("</lrm_resources>", probe, 1)
    )
    shown = CommandLine(document).ok("status resources")
    assert f"  * Lost\t(ocf:heartbeat:Dummy):\t Stopped ({why})\n" in shown


def test_service_that_runs_degraded_is_listed_with_what_failed() -> None:
    watch = (
        '<lrm_resource id="Weak" class="ocf" provider="heartbeat" type="Dummy">'
        '<lrm_rsc_op id="Weak_monitor_9000" operation_key="Weak_monitor_9000" operation="monitor" '
        'transition-magic="0:190;1:1:0:x" transition-key="1:1:0:x" call-id="90" rc-code="190" '
        'op-status="0" interval="9000" last-rc-change="1700000000"/></lrm_resource></lrm_resources>'
    )
    weak = '<primitive id="Weak" class="ocf" provider="heartbeat" type="Dummy"/>'
    document = (
        CIB.decode()
        .replace("<resources>", f"<resources>{weak}", 1)
        .replace("</lrm_resources>", watch, 1)
    )
    shown = CommandLine(document).ok("status")
    assert "  * Weak\t(ocf:heartbeat:Dummy):\t Started " in shown
    assert "  * Weak 9s-interval monitor on web1 returned 'degraded' at " in shown


def test_unknown_resource_is_named() -> None:
    status, _out, err = shop()("resource status Ghost")
    assert (status, err) == (1, "Error: resource or tag id 'Ghost' not found\n")


def test_nothing_configured_is_said_in_words() -> None:
    empty = CommandLine()
    assert empty.ok("resource status") == "NO resources configured\n"
    assert empty.ok("stonith status") == "NO stonith devices configured\n"


def test_nodes_are_listed_by_state() -> None:
    lines = shop().ok("status nodes").splitlines()
    assert lines[:6] == [
        "Pacemaker Nodes:",
        " Online: web1",
        " Standby:",
        " Standby with resource(s) running:",
        " Maintenance:",
        " Offline: web2",
    ]


def test_failcounts_are_listed_by_resource_and_node() -> None:
    assert shop().ok("resource failcount show") == ("Failcounts for resource 'Web'\n  web1: 2\n")
    assert shop().ok("resource failcount show Disk") == "No failcounts for resource 'Disk'\n"


def test_why_names_the_place_and_the_agents_own_words() -> None:
    text = shop().ok("why Web")
    assert text.startswith("Web is started on web1")
    assert "the agent's exit status was 7 (not running)" in text
    assert "the agent said: no pid file" in text
    assert "pcs resource cleanup Web" in text


def _after(rows: str) -> CommandLine:
    """Return a cluster of one node, with these rows of the only resource's history."""
    return CommandLine(
        '<cib epoch="1" have-quorum="1"><configuration><crm_config><cluster_property_set id="o">'
        '<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>'
        '<nodes><node id="1" uname="web1"/></nodes><resources>'
        '<primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>'
        '<constraints/></configuration><status><node_state id="1" uname="web1" in_ccm="true" '
        'crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>'
        '<lrm_resource id="A" class="ocf" provider="pacemaker" type="Dummy">'
        f"{rows}</lrm_resource></lrm_resources></lrm></node_state></status></cib>"
    )


def _row(entry: str, *, rc: int, status: int, said: str = "") -> str:
    return (
        f'<lrm_rsc_op id="A_{entry}" operation_key="A_start_0" operation="start" call-id="5" '
        f'rc-code="{rc}" op-status="{status}" interval="0" exit-reason="{said}" '
        'transition-key="1:0:0:x" last-rc-change="1780315200" '
        'op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>'
    )


def test_why_says_starting_while_a_start_is_pending() -> None:
    text = _after(_row("last_0", rc=193, status=-1)).ok("why A")
    assert text.startswith("A is starting on web1.")


def test_why_names_a_failure_once_when_the_history_has_it_twice() -> None:
    rows = [
        _row(entry, rc=5, status=0, said="no program") for entry in ("last_failure_0", "last_0")
    ]
    text = _after("".join(rows)).ok("why A")
    assert text.count("the agent reported that it cannot run there") == 1
    assert "the agent said: no program" in text


def test_why_does_not_put_words_into_the_mouth_of_an_agent_that_was_killed() -> None:
    row = _row("last_failure_0", rc=1, status=2, said="no answer within 3s")
    text = _after(row).ok("why A")
    assert "reason: no answer within 3s" in text
    assert "the agent said" not in text


def test_why_says_what_keeps_a_resource_stopped() -> None:
    text = shop().ok("why Old")
    assert "target-role=Stopped is set" in text


def test_why_refuses_what_does_not_exist() -> None:
    assert shop()("why Ghost")[0] == 1
    assert shop()("why Web nowhere")[0] == 1


def test_status_of_one_resource_shows_it_where_it_is() -> None:
    pcs = dummies("A", "B", "C")
    pcs.ok("resource group add G A B")
    pcs.ok("resource clone C")
    pcs.ok("tag create both B C")
    assert pcs.ok("resource status B").splitlines()[0].strip() == "* Resource Group: G:"
    assert "* A" not in pcs.ok("resource status B")
    assert "Clone Set: C-clone [C]:" in pcs.ok("resource status C")
    assert len(pcs.ok("resource status both").splitlines()) == 4
    assert pcs("resource status nosuch")[0] == 1


def test_nodes_are_written_as_commands_by_kind() -> None:
    pcs = dummies()
    pcs.ok("node attribute worker1 a=b c=d")
    pcs.ok("node utilization worker2 cpu=4")
    wanted = "pcs -- node attribute worker1 a=b c=d"
    assert pcs.ok("node attribute --output-format=cmd").strip() == wanted
    wanted = "pcs -- node utilization worker2 cpu=4"
    assert pcs.ok("node utilization --output-format=cmd").strip() == wanted
    assert pcs("node attribute worker1 --output-format=cmd")[0] == 1


def test_status_names_what_a_ban_still_holds() -> None:
    pcs = shop()
    pcs.ok("resource ban Old web1")
    assert "A ban or move constraint still applies to 'Old'." in pcs.ok("status")
    assert "WARNINGS" not in pcs.ok("status --classic")
    pcs.ok("resource clear Old")
    assert "WARNINGS" not in pcs.ok("status")


def test_clone_by_name_is_not_stopped_on_nodes_that_bundles_make() -> None:
    pcs = CommandLine()
    pcs.ok("resource create A ocf:pacemaker:Dummy clone")
    pcs.ok("resource bundle create B container docker image=i network control-port=9")
    pcs.ok("resource create Inside ocf:pacemaker:Dummy bundle B")
    assert "Stopped: [ worker1 worker2 ]" in pcs.ok("resource status A-clone")


def test_fail_counts_have_no_heading_where_no_node_is_online() -> None:
    assert "Migration Summary" in shop().ok("status --full")
    assert "Migration Summary" not in CommandLine().ok("status --full")


def test_verify_looks_at_fencing_levels() -> None:
    pcs = CommandLine()
    pcs.ok("stonith level add 1 gone nosuch --force")
    status, _out, err = pcs("cluster verify")
    assert status == 1
    assert "Stonith resource(s) 'nosuch' do not exist" in err
    assert "Node 'gone' does not appear to exist" in err


def test_remote_nodes_are_not_listed_as_pacemaker_nodes() -> None:
    pcs = CommandLine()
    pcs.files.texts["corosync.conf"] = "totem {\n cluster_name: shop\n}\n"
    pcs.ok("cluster node add-remote far 192.0.2.9 --force")
    pcs.ok("node attribute far rack=1")
    assert "Pacemaker Nodes:\n worker1 worker2\n" in pcs.ok("config")
