"""A permitted write is refused when its effect needs a higher right, and only then."""

import re
from pathlib import Path

import pytest

from paceline.cib.access.acl_status import with_results
from paceline.cib.access.effects import EFFECTS
from paceline.daemon.checking import check_configuration
from paceline.daemon.permissions import find_refusal, find_remote_effect, may_have_effect
from paceline.model.failures import DECLARED_TASK
from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, NodeKind, NodeStatus, TicketStatus
from paceline.ports.daemon_protocol import (
    Ask,
    AskClearHistory,
    AskConfigure,
    AskDeclareFailed,
    AskSetAttributes,
    AskSetTicket,
    AskState,
)

CIB = """<cib validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
 <nvpair id="e" name="enable-acl" value="true"/><!--property-->
 <nvpair id="q1" name="no-quorum-policy" value="stop"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><!--n1--></node><node id="2" uname="n2"/><!--nodes--></nodes>
<resources>
 <template id="T" class="ocf" provider="heartbeat" type="Dummy"/>
 <template id="TP" class="lsb" type="/srv/t.sh"/>
 <primitive id="A" class="ocf" provider="heartbeat" type="Dummy"><!--A--></primitive>
 <primitive id="B" template="T"><instance_attributes id="B-i">
  <nvpair id="B-yes" name="fake" value="true"/><nvpair id="B-t" name="terminate" value="1"/>
 </instance_attributes></primitive>
 <primitive id="C" template="T"><instance_attributes id-ref="B-i"/></primitive>
 <group id="G"><primitive id="V" class="ocf" provider="heartbeat" type="Dummy"/><!--G-->
  <primitive id="W" class="ocf" provider="heartbeat" type="Dummy"/></group>
 <primitive id="fs" class="ocf" provider="heartbeat" type="Dummy">
  <operations><op id="fs-m" name="monitor" interval="9" on-fail="fence"/></operations></primitive>
 <primitive id="app" class="lsb" type="/srv/app.sh"><!--app--></primitive>
 <group id="F"><!--F--><primitive id="power" class="stonith" type="fence_ipmilan"><!--power-->
  </primitive></group>
 <primitive id="far" class="ocf" provider="pacemaker" type="remote"><!--far--></primitive>
 <bundle id="box"><docker image="web" replicas="2"/><!--box--></bundle>
 <!--resources-->
</resources>
<constraints><rsc_ticket id="tk" rsc="guarded" ticket="site" loss-policy="fence"/>
 <!--constraints--></constraints>
<fencing-topology>
 <fencing-level id="l1" index="1" devices="power" target-attribute="rack" target-value="1"/>
</fencing-topology>
<rsc_defaults><!--rsc_defaults--></rsc_defaults><op_defaults><!--op_defaults--></op_defaults>
<alerts><alert id="tell" path="/srv/tell.sh"><!--tell--></alert>
 <alert id="hook" path="paceline:webhook"><!--hook--></alert><!--alerts--></alerts>
<tags><tag id="guarded"><obj_ref id="fs"/><!--guarded--></tag>
 <tag id="theirs"><obj_ref id="B"/><!--theirs--></tag></tags>
<acls><acl_target id="ann"><role id="own"/></acl_target>
 <acl_role id="own"><acl_permission id="r" kind="read" xpath="/cib"/><!--own--></acl_role>
 <acl_role id="other"><acl_permission id="hide" kind="deny" reference="G"/>
  <acl_permission id="tagged" kind="write"
   xpath="//primitive[@id=//tag[@id='theirs']/obj_ref/@id]"/><!--other--></acl_role>
</acls></configuration></cib>"""
STATUS = ClusterStatus(
    now_ms=0,
    is_quorate=True,
    local_node="n1",
    nodes=(
        NodeStatus(name=NodeName("far"), kind=NodeKind.REMOTE),
        NodeStatus(name=NodeName("n1"), attributes=(("#node-unfenced", "5"),)),
        NodeStatus(name=NodeName("n2")),
    ),
    tickets=tuple(TicketStatus(ticket=name, is_granted=True) for name in ("site", "mild")),
)
PARTS = "/cib/configuration/*[not(self::acls)] | /cib/status"
"""A role that may write every element but the ACLs, and so lacks the right to everything."""
Edit = tuple[str, str]


def _running(writable: str, more: str = "") -> str:
    own = f'<acl_permission id="w" kind="write" xpath="{writable}"/>{more}'
    return CIB.replace("<!--own-->", own)


def _refusal(writable: str, wanted: Edit | Ask, more: str = "") -> str:
    running = _running(writable, more)
    if isinstance(wanted, tuple):
        assert wanted[0] in running
        wanted = AskConfigure(configuration=running.replace(*wanted), based_on="1")
    return find_refusal("ann", running.encode(), wanted, STATUS)


def _into(place: str, text: str) -> Edit:
    return f"<!--{place}-->", text


def _pair(name: str, value: str) -> str:
    return f'<nvpair id="new" name="{name}" value="{value}"/>'


def _parameter(place: str, name: str, value: str = "1") -> Edit:
    return _into(place, f'<instance_attributes id="s">{_pair(name, value)}</instance_attributes>')


def _meta(place: str, name: str, value: str = "1") -> Edit:
    return _into(place, f'<meta_attributes id="s">{_pair(name, value)}</meta_attributes>')


def _property(name: str, value: str) -> Edit:
    return _into("property", _pair(name, value))


def _resource(attributes: str) -> Edit:
    return _into("resources", f'<primitive id="N" {attributes}/>')


def _ban(what: str) -> Edit:
    return _into("constraints", f'<rsc_location id="N" {what} node="n1" score="-INFINITY"/>')


def _of_n1(inside: str) -> Edit:
    return _into("n1", f'<instance_attributes id="s">{inside}</instance_attributes>')


LATER = '<rule id="x" score="1"><date_expression id="y" operation="gt" start="2099-01-01"/></rule>'
V = '<primitive id="V" class="ocf" provider="heartbeat" type="Dummy"/>'
APP = '<primitive id="app" class="lsb" type="/srv/app.sh"><!--app--></primitive>'
GUARDED: list[tuple[Edit | Ask, str]] = [
    (_into("alerts", '<alert id="N" path="/home/ann/x"/>'), "the alert 'N'"),
    (('path="paceline:webhook"', 'path="/home/ann/x"'), "the alert 'hook'"),
    (_parameter("tell", "LD_PRELOAD"), "the alert 'tell'"),
    (_into("tell", '<recipient id="N" value="x"/>'), "the recipient 'N'"),
    (_resource('class="lsb" type="/home/ann/x"'), "the resource 'N'"),
    (_resource('class="ocf" provider="heartbeat" type="../../x"'), "the resource 'N'"),
    (_resource('template="TP"'), "the resource 'N'"),
    (('id="T" class="ocf" provider="heartbeat"', 'id="T" class="ocf" provider=".."'), "'B'"),
    (_into("resources", '<template id="N" class="lsb" type="/x"/>'), "the template 'N'"),
    (_parameter("app", "a"), "the resource 'app'"),
    (('image="web"', 'image="web" options="--privileged"'), "the bundle 'box'"),
    (_into("box", '<storage><storage-mapping id="N" source-dir="/"/></storage>'), "'box'"),
    (_parameter("A", "trace_file", "/etc/passwd"), "trace_file of 'A'"),
    (_parameter("G", "trace_dir", "/etc"), "trace_dir of 'V'"),
    (_parameter("n1", "terminate", "true"), "'terminate' of n1"),
    (_parameter("n1", "shutdown"), "'shutdown' of n1"),
    (_of_n1('<nvpair id-ref="B-yes" name="terminate"/>'), "'terminate' of n1"),
    (_into("n1", '<instance_attributes id-ref="B-i"/>'), "'terminate' of n1"),
    (_of_n1(LATER + _pair("terminate", "1")), "'terminate' of n1"),
    (AskSetAttributes(node="N2", values={"terminate": "true"}), "'terminate' of n2"),
    (AskSetAttributes(values={"terminate": "++"}), "'terminate' of n1"),
    (AskSetAttributes(values={"shutdown": "5"}), "'shutdown' of n1"),
    (AskSetAttributes(values={"#node-unfenced": None}), "'#node-unfenced' of n1"),
    (AskSetAttributes(values={"rack": "1"}), "'rack' of n1"),
    (_resource('class="stonith" type="fence_ipmilan"'), "the fence device 'N'"),
    (_parameter("power", "pcmk_monitor_action", "off"), "the fence device 'power'"),
    (_parameter("F", "plug"), "the fence device 'power'"),
    (_meta("F", "target-role", "Stopped"), "the fence device 'power'"),
    (('index="1"', 'index="2"'), "the fencing level 'l1'"),
    (_ban('rsc="power"'), "keep n1 from using the fence device 'power'"),
    (_ban('rsc="F"'), "keep n1 from using the fence device 'power'"),
    (_ban('rsc-pattern="."'), "keep n1 from using the fence device 'power'"),
    (_property("symmetric-cluster", "false"), "keep n1 from using the fence device 'power'"),
    (AskDeclareFailed(resource="box-docker-0", node="n1"), "declare 'box-docker-0' failed"),
    (_meta("rsc_defaults", "provides", "unfencing"), "provides of the resource defaults"),
    (_property("stonith-enabled", "false"), "'stonith-enabled'"),
    (_property("fencing-watchdog-timeout", "10"), "'fencing-watchdog-timeout'"),
    (_property("no-quorum-policy", "suicide"), "'no-quorum-policy'"),
    (_property("paceline-fence-tests", "every=1d"), "'paceline-fence-tests'"),
    (
        _into("A", '<operations><op id="N" name="start" on-fail="fence"/></operations>'),
        "on-fail=fence for start of 'A'",
    ),
    (_meta("op_defaults", "on-fail", "fence"), "on-fail=fence in the operation defaults"),
    (_into("constraints", '<rsc_ticket id="N" rsc="A" ticket="x" loss-policy="fence"/>'), "'N'"),
    (_into("guarded", '<obj_ref id="A"/>'), "the constraint 'tk'"),
    (AskSetTicket(ticket="site", values={"granted": "false"}), "revoke the ticket 'site'"),
    (AskSetTicket(ticket="site", remove=True), "revoke the ticket 'site'"),
    (AskDeclareFailed(resource="fs", node="n1"), "declare 'fs' failed"),
    (AskDeclareFailed(resource="far", node="n1"), "declare 'far' failed"),
    (_into("nodes", '<node id="3" uname="n3"/>'), "the node 'n3'"),
    (('<node id="2" uname="n2"/>', ""), "the node 'n2'"),
    (('uname="n2"', 'uname="n2" type="remote"'), "the node 'n2'"),
    (_parameter("far", "server", "192.0.2.1"), "the remote node 'far'"),
    (_resource('class="ocf" provider="pacemaker" type="remote"'), "the remote node 'N'"),
    (_meta("A", "remote-node", "guest"), "remote-node of 'A'"),
    (_meta("rsc_defaults", "remote-addr", "192.0.2.1"), "remote-addr of the resource defaults"),
    (_property("paceline-monitoring-from", "0.0.0.0/0"), "'paceline-monitoring-from'"),
    (_property("paceline-format", "2"), "'paceline-format'"),
    (_into("n1", '<utilization id="B-i"/>'), "the id-ref 'B-i'"),
]
ORDINARY: list[tuple[str, Edit | Ask]] = [
    ("//primitive[@id='A']", _parameter("A", "fake")),
    ("//primitive[@id='A']", _parameter("A", "trace_ra")),
    ("//primitive[@id='A']", _meta("A", "target-role", "Stopped")),
    ("//primitive[@id='app']", _meta("app", "target-role", "Stopped")),
    ("//primitive[@id='far']", _meta("far", "target-role", "Stopped")),
    ("//primitive[@id='fs']", ('interval="9"', 'interval="8"')),
    ("//bundle", ('replicas="2"', 'replicas="3"')),
    ("//resources", _resource('class="ocf" provider="heartbeat" type="Dummy"')),
    ("//resources", ('type="Dummy"><!--A', 'type="Delay"><!--A')),
    ("//resources", (APP, "")),
    ("//resources", (V, "")),
    ("//nodes", _parameter("n1", "standby", "on")),
    ("//nodes", _into("nodes", '<node id="far" uname="far" type="remote"/>')),
    ("//nodes", _into("nodes", '<node id="box-1" uname="box-1" type="remote"/>')),
    ("//crm_config", _property("maintenance-mode", "true")),
    ("//crm_config", ('value="stop"', 'value="freeze"')),
    ("//constraints", _into("constraints", '<rsc_location id="N" rsc="A" node="n1" score="1"/>')),
    ("//constraints", _into("constraints", '<rsc_location id="N" rsc="F" node="n1" score="1"/>')),
    ("//alerts", _into("hook", '<recipient id="N" value="https://example.com/x"/>')),
    ("//alerts", ('<alert id="tell" path="/srv/tell.sh"><!--tell--></alert>', "")),
    ("//tags | //primitive[@id='A']", _into("theirs", '<obj_ref id="A"/>')),
    ("/cib/status", AskClearHistory()),
    ("/cib/status", AskSetAttributes(values={"standby": "on", "#health-disk": "red"})),
    ("/cib/status", AskSetTicket(ticket="mild", values={"granted": "false"})),
    ("/cib/status", AskDeclareFailed(resource="A", node="n1")),
]  # fmt: skip


@pytest.mark.parametrize(("wanted", "thing"), GUARDED)
def test_effect_needs_the_right_to_everything(wanted: Edit | Ask, thing: str) -> None:
    said = _refusal(PARTS, wanted)
    assert thing in said
    assert said.endswith("so it needs write on everything (`write xpath /cib`, no denial)")
    assert _refusal("/cib", wanted) == ""


@pytest.mark.parametrize(("writable", "wanted"), ORDINARY)
def test_ordinary_delegation_works(writable: str, wanted: Edit | Ask) -> None:
    assert _refusal(writable, wanted) == ""


def test_owner_of_one_resource_cannot_choose_another_agent() -> None:
    said = _refusal("//primitive[@id='A']", ('type="Dummy"><!--A', 'type="anything"><!--A'))
    assert "change the agent of 'A'" in said
    assert "/cib/configuration/resources" in said


def test_denial_that_matches_nothing_yet_takes_the_right_to_everything_away() -> None:
    denial = '<acl_permission id="d" kind="deny" xpath="/cib/status/node_state[@uname=\'n9\']"/>'
    assert "'terminate' of n1" in _refusal("/cib", _parameter("n1", "terminate"), denial)


def test_webhook_cannot_carry_away_what_its_author_may_not_read() -> None:
    denial = '<acl_permission id="d" kind="deny" xpath="/cib/status/tickets"/>'
    wanted = _into("hook", '<recipient id="N" value="https://example.com/x"/>')
    assert "needs read on everything" in _refusal("//alerts", wanted, denial)


@pytest.mark.parametrize(
    ("writable", "wanted", "words"),
    [
        ("//tags", _into("theirs", '<obj_ref id="A"/>'), "'tagged' apply differently"),
        ("//resources", (f'<group id="G">{V}', f'{V}<group id="G">'), "'hide' apply differently"),
        ("//resources", ('<group id="G">', '<group id="H">'), "'hide' apply differently"),
        ("//crm_config", ('name="enable-acl"', 'name="x"'), "turn access control lists off"),
    ],
)  # fmt: skip
def test_change_of_who_may_do_what_needs_write_on_the_acls(
    writable: str, wanted: Edit, words: str
) -> None:
    assert words in _refusal(writable, wanted)
    assert _refusal(f"{writable} | //acls", wanted) == ""


@pytest.mark.parametrize(
    ("wanted", "is_refused"),
    [
        (AskSetAttributes(values={"terminate": "1"}), True),
        (AskSetAttributes(values={"rack": "1"}), True),
        (AskSetAttributes(values={"pingd": "1"}), False),
        ("terminate", True),
        ("standby", False),
    ],
)
def test_remote_node_meets_the_same_check(wanted: str | Ask, is_refused: bool) -> None:
    if isinstance(wanted, str):
        entry = f'<node id="far" uname="far" type="remote">{_parameter("", wanted)[1]}</node>'
        wanted = AskConfigure(configuration=CIB.replace(*_into("nodes", entry)), based_on="1")
    assert may_have_effect(CIB.encode(), wanted)
    said = find_remote_effect(NodeName("far"), CIB.encode(), wanted, STATUS)
    assert (" of far: " in said) is is_refused
    assert bool(said) is is_refused


UNENFORCEABLE = [
    'kind="deny" xpath="//[["',
    'kind="deny" xpath="//nvpair[@name=password]"',
    'kind="deny" xpath="count(//primitive)"',
    'kind="deny" xpath="//rsc_order[matches(@id, \'a\')]"',
    'kind="deny" xpath="//rsc_order[@id=$name]"',
    'kind="deny" xpath="//primitive[@id=//lrm_resource/@id]"',
    'kind="Deny" reference="A"',
    'kind="deny" object-type="a b"',
    'kind="deny"',
]


@pytest.mark.parametrize("attributes", UNENFORCEABLE)
def test_unenforceable_permission_is_refused_even_when_forced(attributes: str) -> None:
    broken = CIB.replace(*_into("other", f'<acl_permission id="bad" {attributes}/>'))
    said = check_configuration(CIB.encode(), broken.encode(), is_forced=True)
    assert "ACL permission 'bad' cannot be enforced" in said


@pytest.mark.parametrize("attributes", UNENFORCEABLE)
def test_stored_unenforceable_permission_fails_closed_and_blocks_nobody_else(
    attributes: str,
) -> None:
    permission = f'<acl_permission id="bad" {attributes}/>'
    assert "ACL permission 'bad' cannot be enforced" in _refusal("/cib", AskState(), permission)
    running = _running("//nodes").replace(*_into("other", permission))
    changed = running.replace(*_parameter("n1", "standby"))
    assert check_configuration(running.encode(), changed.encode(), is_forced=False) == ""
    ask = AskConfigure(configuration=changed, based_on="1")
    assert find_refusal("ann", running.encode(), ask, STATUS) == ""


def test_manual_shows_the_table_of_effects() -> None:
    manual = (Path(__file__).parents[2] / "docs/reference/security.md").read_text()
    table = re.search(r"^\| write \| effect \| needs \|\n\|[-|]+\n((?:\|.*\n)+)", manual, re.M)
    # The manual explains each right once, above the table, and not in parentheses in every row.
    rows = "".join(
        f"| {row.write} | {row.effect} | {row.need.value.partition(' (')[0]} |\n" for row in EFFECTS
    )
    assert table is not None
    assert table[1] == rows, f"replace the table's rows by:\n{rows}"


def test_resource_that_was_declared_failed_can_be_deleted() -> None:
    running = _running("//resources")
    without = running.replace(V, "")
    failed = with_results(STATUS, NodeName("n1"), ["V"], DECLARED_TASK)
    ask = AskConfigure(configuration=without, based_on="1")
    assert find_refusal("ann", running.encode(), ask, failed) == ""
