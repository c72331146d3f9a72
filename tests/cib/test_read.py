"""Reading CIBs: references, templates, tags, dates, status; and writing the status back."""

import pytest

from paceline.cib.dates import add_calendar_ms, parse_date_ms
from paceline.cib.diff.write_status import cib_with_status
from paceline.cib.parse.document import (
    read_configuration,
    read_options,
    snapshot_of_file,
    snapshot_of_root,
)
from paceline.cib.parse.status import Histories
from paceline.cib.tree import parse_cib
from paceline.model.configuration import ColocationConstraint, LocationConstraint, Primitive
from paceline.model.errors import InvalidRequestError

CIB = b"""<cib admin_epoch="1" epoch="2" num_updates="3" have-quorum="1" dc-uuid="1">
<configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources>
 <template id="t" class="ocf" provider="heartbeat" type="Dummy">
  <operations><op id="t-m" name="monitor" interval="10s" timeout="5s"/></operations>
  <meta_attributes id="t-meta"><nvpair id="t-p" name="priority" value="5"/></meta_attributes>
 </template>
 <primitive id="a" template="t"><operations>
  <op id="a-m" name="monitor" interval="10s" timeout="7s"/></operations></primitive>
 <primitive id="b" template="t"><meta_attributes id-ref="t-meta"/></primitive>
</resources>
<constraints>
 <rsc_location id="l" rsc="both" node="n1" score="10"/>
 <rsc_colocation id="c" rsc="t" with-rsc="a" score="INFINITY"/>
</constraints>
<tags><tag id="both"><obj_ref id="a"/><obj_ref id="b"/></tag></tags>
</configuration>
<status>
 <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
  <transient_attributes id="1"><instance_attributes id="s1">
   <nvpair id="x" name="fail-count-a#monitor_10000" value="2"/></instance_attributes>
  </transient_attributes>
  <lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">
   <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" call-id="4" rc-code="0"
    op-status="0" interval="0" op-digest="d" transition-key="1:2:0:u" on_node="n1"
    last-rc-change="1700000000"/></lrm_resource></lrm_resources></lrm></node_state>
</status></cib>"""


def test_template_is_merged_when_primitive_names_it() -> None:
    """Own operations win over the template's; what it does not say comes from there."""
    first, second = read_configuration(CIB).resources
    assert isinstance(first, Primitive)
    assert isinstance(second, Primitive)
    assert first.agent.agent_type == "Dummy"
    assert [dict(each.attributes)["timeout"] for each in first.operations] == ["7s"]
    assert [dict(each.attributes)["timeout"] for each in second.operations] == ["5s"]
    assert second.meta[0].pairs == (("priority", "5"),)


@pytest.mark.parametrize(("of_template", "first"), [("1", "t-meta"), ("0", "b-meta")])
def test_set_of_a_template_comes_first_only_where_its_score_is_higher(
    of_template: str, first: str
) -> None:
    """Equal scores: the resource's own."""
    own = b'<meta_attributes id="b-meta"><nvpair id="b-p" name="priority" value="7"/>'
    scored = CIB.replace(b'id="t-meta"', b'id="t-meta" score="%s"' % of_template.encode())
    document = scored.replace(b'<meta_attributes id-ref="t-meta"/>', own + b"</meta_attributes>")
    resource = read_configuration(document).resources[1]
    assert isinstance(resource, Primitive)
    assert resource.meta[0].id == first


def test_tag_and_template_become_resources_when_constraint_names_them() -> None:
    """A location of a tag is one of each resource; a colocation becomes sets."""
    location, colocation = read_configuration(CIB).constraints
    assert isinstance(location, LocationConstraint)
    assert location.resources == ("a", "b")
    assert isinstance(colocation, ColocationConstraint)
    assert [each.resources for each in colocation.sets] == [("a", "b"), ("a",)]


def test_status_is_the_same_when_written_and_read_again() -> None:
    """What was read from a file is found again in the file that is written from it."""
    snapshot = snapshot_of_file(CIB, 5)
    again = snapshot_of_file(cib_with_status(CIB, snapshot.status), 5)
    before, after = snapshot.status.nodes[0], again.status.nodes[0]
    assert after.attributes == before.attributes
    assert after.history == before.history
    assert (after.is_member, after.is_online, after.is_expected) == (True, True, True)
    assert again.status.coordinator == "n1"


def test_refusal_names_the_reason_when_text_is_no_cib() -> None:
    """Broken XML and another root element are both refused."""
    for text in (b"<cib", b"<other/>"):
        with pytest.raises(InvalidRequestError):
            read_configuration(text)


@pytest.mark.parametrize(
    ("text", "moment_ms"),
    [
        ("1970-01-02", 86_400_000),
        ("1970-002", 86_400_000),
        ("1970-W01-5", 86_400_000),
        ("1970-01-01 01:00:00Z", 3_600_000),
        ("1970-01-01T01:00:00+01:00", 0),
    ],
)
def test_moment_is_found_when_date_is_iso_8601(text: str, moment_ms: int) -> None:
    """Calendar, ordinal and week dates, with times and zones."""
    assert parse_date_ms(text) == moment_ms


def test_last_day_is_taken_when_month_is_shorter() -> None:
    """A month after 31 January is the last of February."""
    start = parse_date_ms("2026-01-31")
    end = add_calendar_ms(start, years=0, months=1, days=0, seconds=0)
    assert end == parse_date_ms("2026-02-28")


OPTIONS = (
    b'<cluster_property_set id="a"><nvpair id="a-1" name="no-quorum-policy" value="ignore"/>'
    b"</cluster_property_set>"
)
REFERRED = (
    b'<instance_attributes id="far"><nvpair id="far-1" name="no-quorum-policy" value="demote"/>'
    b"</instance_attributes>"
)


@pytest.mark.parametrize(
    ("options", "wanted"),
    [
        (OPTIONS, "ignore"),
        (b"<!-- <crm_config>old</crm_config> -->" + OPTIONS, "ignore"),
        (OPTIONS.replace(b'name="no-quorum-policy" value="ignore"', b'id-ref="far-1"'), "demote"),
    ],
)
def test_options_are_those_of_the_whole_configuration(options: bytes, wanted: str) -> None:
    document = (
        b"<cib><!-- <crm_config/> --><configuration><crm_config>" + options + b"</crm_config>"
        b'<resources><primitive id="P" class="ocf" provider="pacemaker" type="Dummy">'
        + REFERRED
        + b"</primitive></resources></configuration></cib>"
    )
    [found] = read_options(document)
    assert found == read_configuration(document).options[0]
    assert found.pairs == (("no-quorum-policy", wanted),)


@pytest.mark.parametrize(
    "document",
    [
        b"<cib><configuration><crm_config>",
        b"<other><crm_config/></other>",
        b"<!DOCTYPE cib []><cib><configuration><crm_config/></configuration></cib>",
        b"",
    ],
)
def test_options_of_what_is_no_cib_are_refused(document: bytes) -> None:
    with pytest.raises(InvalidRequestError):
        read_options(document)


def _in_history(text: bytes) -> bytes:
    return CIB.replace(b"</lrm_resource>", text + b"</lrm_resource>")


def _nested(depth: int) -> bytes:
    return b"<x>" * depth + b"</x>" * depth


@pytest.mark.parametrize(
    "document",
    [
        CIB,
        CIB.replace(b'value="5"', b'value="a&amp;b &amp;#38; &lt;&#10;"'),
        _in_history(
            b'<lrm_rsc_op exit-reason="a&amp;b" rc-code="x" transition-magic="0;1:2:7:u"/>'
        ),
        _in_history(b'<!-- <lrm_rsc_op/> --><?x y?><other><lrm_rsc_op id="deep"/></other>text'),
        CIB.replace(b"<lrm_resources>", b'<lrm_resources><other><lrm_rsc_op id="x"/></other>'),
        CIB.replace(b'<lrm_resource id="a"', b'<lrm_resource shutdown-lock="17" id="a"'),
        CIB.replace(b'value="2"', 'value="\xe4"'.encode()).decode().encode("utf-16"),
    ],
    ids=["plain", "escapes", "odd row", "unknown content", "no resource", "lock", "utf-16"],
)
def test_histories_are_read_the_same_when_left_out_of_the_tree(document: bytes) -> None:
    histories = Histories()
    root = parse_cib(document, take_history=histories.take)
    snapshot = snapshot_of_root(root, 0, histories)
    assert root.find(".//lrm_resource") is None
    assert snapshot.status.nodes[0].history
    assert snapshot == snapshot_of_root(parse_cib(document), 0)


def test_elements_keep_their_line_numbers_when_histories_are_left_out() -> None:
    pruned, whole = parse_cib(CIB, take_history=Histories().take), parse_cib(CIB)
    lines = [each.sourceline for each in whole[0].iter()]
    assert [each.sourceline for each in pruned[0].iter()] == lines


def test_history_is_read_once_when_the_text_is_unusual_but_allowed() -> None:
    assert snapshot_of_file(_in_history(_nested(100)), 0) == snapshot_of_file(CIB, 0)


REFUSED = {
    "empty": b"",
    "cut": CIB[:-10],
    "type": b"<!DOCTYPE cib []>" + CIB,
    "type without status": b"<!DOCTYPE cib []><cib/>",
    "other root": b"<other><status><node_state/></status></other>",
    "undefined entity": _in_history(b"&undefined;"),
    "defined entity": b'<!DOCTYPE cib [<!ENTITY e "x">]>' + _in_history(b'<x y="&e;">&e;</x>'),
    "unknown prefix": _in_history(b"<x:y/>"),
    "repeated xml:id": _in_history(b'<x xml:id="a"/><x xml:id="a"/>'),
    "deep history": _in_history(_nested(300)),
    "deep configuration": CIB.replace(b"<crm_config/>", _nested(300)),
    "long text": _in_history(b"x" * 11_000_000),
}


@pytest.mark.parametrize("name", REFUSED)
def test_refusal_is_the_same_when_histories_are_left_out(name: str) -> None:
    with pytest.raises(InvalidRequestError) as whole:
        parse_cib(REFUSED[name])
    with pytest.raises(InvalidRequestError) as pruned:
        snapshot_of_file(REFUSED[name], 0)
    assert pruned.value.reports == whole.value.reports
