"""No stored value, however odd, keeps the cluster from planning or from showing its status."""

import random
from collections.abc import Callable, Iterator

import msgspec
import pytest
from lxml import etree
from tests.commands.command_line import NOW_MS, CommandLine

from paceline.cib.fencing.devices import devices_for
from paceline.cib.options import meta_attributes as meta
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.options.service_meta import (
    FAILOVER_AFTER,
    FAILOVER_CHOSEN,
    KIND,
    OPTIONS,
    RESOURCES,
    SERVICE,
    check_attributes,
)
from paceline.commands.request.snapshots import cluster_of
from paceline.display.status.health import health_of
from paceline.foresight.design.software import needs_of
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.finder import find_problems, known_from
from paceline.replica.member.planning.copy_limits import read_limits
from paceline.replica.member.settings import read_settings
from paceline.replica.packed_plans import pack_plan
from paceline.scheduler import schedule

VALUES = (
    "", " ", "x", "-1", "0", "1.5", "nan", "inf", "1e999", "²", "٣", "INFINITY", "-INFINITY",
    "9" * 12, "9" * 18, "9" * 30, "-" + "9" * 30, "9" * 5000, "9" * 30 + "us", "9" * 17 + "h",
    "P" + "9" * 12 + "Y", "P9000Y", "100%", "9" * 400 + "%", "nan%", "0000-00-00", "0001-01-01",
    "9999-12-31T23:59:59-23:59", "2026-02-30", "2026-W99-9", "2026-400", "25:61:61", "5-1",
    "1-" + "9" * 30, "(", "a{99999999999}", "%9", "\\", "a:b:c;;", "{0}", "[]", "a\nb",
)  # fmt: skip
"""A plausible count of copies or replicas is left out: planning that many just takes long."""

ROW = """<lrm_resource id="{0}" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="{0}_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"
 last-rc-change="1700000000" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/>
<lrm_rsc_op id="{0}_last_failure_0" operation="monitor" call-id="2" rc-code="1" op-status="0"
 interval="10000" last-rc-change="1700000001" transition-key="2:1:0:x"
 transition-magic="0:1;2:1:0:x"/></lrm_resource>"""
DUMMY = """<primitive id="{0}" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="{0}-meta"><nvpair id="{0}-ft" name="failure-timeout" value="9000d"/>
</meta_attributes><utilization id="{0}-use"/><operations><op id="{0}-start" name="start"
 interval="0"/><op id="{0}-monitor" name="monitor" interval="10s"/></operations></primitive>"""
STATE = """<node_state id="{0}" uname="n{0}" in_ccm="true" crmd="online" join="member"
 expected="member"><transient_attributes id="{0}"><instance_attributes id="status-{0}">
<nvpair id="s{0}-f" name="fail-count-A#monitor_10000" value="1"/>
<nvpair id="s{0}-m" name="master-P" value="5"/></instance_attributes></transient_attributes>
<lrm id="{0}"><lrm_resources>{1}</lrm_resources></lrm></node_state>"""
RULE = """<rule id="{0}" score="5" boolean-op="or">
<expression id="{0}-n" attribute="rack" operation="gt" value="1" type="number"/>
<expression id="{0}-i" attribute="rack" operation="gt" value="1" type="integer"/>
<expression id="{0}-v" attribute="rack" operation="gt" value="1" type="version"/>
<expression id="{0}-s" attribute="rack" operation="gt" value="1"/>
<date_expression id="{0}-g" operation="gt" start="2090-01-01"/>
<date_expression id="{0}-l" operation="lt" end="2000-01-01"/>
<date_expression id="{0}-r" operation="in_range" start="2000-01-01"><duration id="{0}-d" days="1"/>
</date_expression><date_expression id="{0}-e" operation="date_spec"><date_spec id="{0}-c"/>
</date_expression></rule>"""
CIB = f"""<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" dc-uuid="1"
 have-quorum="1"><configuration><crm_config><cluster_property_set id="options"/>
<cluster_property_set id="ruled">{RULE.format("r1")}</cluster_property_set></crm_config><nodes>
<node id="1" uname="n1"><instance_attributes id="node-1"><nvpair id="rack" name="rack" value="0"/>
</instance_attributes><utilization id="node-use"/></node><node id="2" uname="n2"/></nodes>
<resources>{DUMMY.format("A")}
<group id="G"><meta_attributes id="G-meta"/>{DUMMY.format("B")}</group>
<clone id="C"><meta_attributes id="C-meta"><nvpair id="C-p" name="promotable" value="true"/>
</meta_attributes>{DUMMY.format("P")}</clone><primitive id="F" class="stonith" type="fence_x">
<instance_attributes id="device"/></primitive><primitive id="far" class="ocf" provider="pacemaker"
 type="remote"><instance_attributes id="remote"/></primitive><bundle id="U"><podman image="i"/>
<network ip-range-start="192.0.2.1"><port-mapping id="port" port="80"/></network></bundle>
</resources><constraints><rsc_location id="l1" rsc="A" node="n1" score="5"/>
<rsc_location id="l2" rsc-pattern="(A|G)">{RULE.format("r2")}</rsc_location>
<rsc_location id="l3" rsc="G"><rule id="r3" score-attribute="rack">
<expression id="r3-e" attribute="rack" operation="defined"/></rule></rsc_location>
<rsc_colocation id="c1" rsc="A" with-rsc="C" score="5"/><rsc_order id="o1" first="C" then="A"/>
<rsc_order id="o2"><resource_set id="set"><resource_ref id="A"/><resource_ref id="G"/>
</resource_set></rsc_order><rsc_ticket id="t1" rsc="G" ticket="T"/></constraints>
<fencing-topology><fencing-level id="level" index="1" target-pattern="n." devices="F"/>
</fencing-topology><rsc_defaults><meta_attributes id="defaults"/></rsc_defaults>
<op_defaults><meta_attributes id="op-defaults"/></op_defaults></configuration><status>
{STATE.format(1, "".join(map(ROW.format, "ABP")))}{STATE.format(2, "")}
<tickets><ticket_state id="T" granted="true"/></tickets></status></cib>"""

ATTRIBUTES = (
    "rack", "standby", "maintenance", "shutdown", "terminate", "master-P", "#health-disk",
    "fail-count-A", "fail-count-B#monitor_10000", "last-failure-A#monitor_10000", "last-failure-B",
    "#node-unfenced", "paceline-patch", "site-name", "resource-discovery-enabled",
)  # fmt: skip
DATE_PARTS = "years months weeks days hours minutes seconds weekdays yeardays monthdays moon"
XML_ATTRIBUTES = {
    "cib": "epoch admin_epoch num_updates cib-last-written crm_feature_set",
    "rule": "score boolean-op role",
    "expression": "value type operation value-source",
    "date_expression": "start end",
    "duration": DATE_PARTS,
    "date_spec": DATE_PARTS,
    "meta_attributes": "score",
    "node": "score",
    "rsc_location": "score rsc-pattern role resource-discovery",
    "rsc_colocation": "score rsc-role influence node-attribute",
    "rsc_order": "score kind first-action symmetrical",
    "resource_set": "score sequential action",
    "rsc_ticket": "loss-policy",
    "fencing-level": "index target-pattern",
    "podman": "replicas replicas-per-host promoted-max",
    "network": "ip-range-start control-port host-netmask",
    "port-mapping": "port range",
    "ticket_state": "granted last-granted",
}

Place = tuple[str, str]
"""An XPath, and the name of a pair in its elements or, with `@`, of their XML attribute."""


def names(options) -> list[str]:
    return [getattr(each, "name", each) for each in options]


def places() -> Iterator[Place]:
    of_services = {SERVICE, KIND, RESOURCES, OPTIONS, FAILOVER_CHOSEN, FAILOVER_AFTER}
    of_services |= {*check_attributes(), *check_attributes("blog")}
    of_resources = [*names(meta.RESOURCE_OPTIONS), *names(of_services)]
    sets = {
        "options": [*names(CLUSTER_OPTIONS), "paceline-fence-tests", "paceline-acknowledged"],
        "A-meta": of_resources,
        "G-meta": names(meta.GROUP_OPTIONS),
        "C-meta": names(meta.CLONE_OPTIONS),
        "defaults": ["resource-stickiness", "migration-threshold", "priority"],
        "op-defaults": ["timeout", "start-delay", "interval-origin"],
        "device": names(meta.DEVICE_OPTIONS),
        "remote": ["port", "reconnect_interval", "server"],
        "node-1": ATTRIBUTES,
        "status-1": ATTRIBUTES,
        "node-use": ["cpu"],
        "A-use": ["cpu"],
    }
    for set_id, its_names in sets.items():
        yield from ((f"//*[@id='{set_id}']", name) for name in its_names)
    yield from (("//op", f"@{name}") for name in names(meta.OPERATION_OPTIONS))
    for tag, its_names in XML_ATTRIBUTES.items():
        yield from ((f"//{tag}", f"@{name}") for name in its_names.split())


def with_value(chosen: list[Place], value: str) -> bytes:
    root = etree.fromstring(CIB)
    for number, (path, name) in enumerate(chosen):
        if name.lstrip("@").endswith(("clone-max", "replicas", "promoted-max")) and (
            value.isdecimal() or value == "INFINITY"
        ):
            continue
        for element in root.xpath(path):
            if name.startswith("@"):
                element.set(name[1:], value)
                continue
            for old in element.findall(f"nvpair[@name='{name}']"):
                element.remove(old)
            etree.SubElement(element, "nvpair", id=f"odd{number}", name=name, value=value)
    return etree.tostring(root)


def uses(document: bytes) -> Iterator[Callable[[], object]]:
    def snapshot():
        return cluster_of(CibSnapshot(document, ""), NOW_MS)

    def health():
        known = known_from(snapshot())
        health_of(known.view, "n1", find_problems(known))

    yield lambda: msgspec.msgpack.encode(pack_plan(schedule(snapshot())))
    yield lambda: msgspec.msgpack.encode(read_limits(document))
    yield lambda: read_settings(document, NOW_MS)
    yield lambda: (devices_for(found := snapshot().configuration, "n1"), needs_of(found))
    yield health
    for line in ("status --full", "status xml"):
        yield lambda line=line: CommandLine(document.decode()).ok(line)


def documents(value: str, at_once: int) -> Iterator[tuple[list[Place], bytes]]:
    """Put the value in every place, in a few at a time."""
    left = list(places())
    random.Random(value).shuffle(left)
    for start in range(0, len(left), at_once):
        yield left[start : start + at_once], with_value(left[start : start + at_once], value)


@pytest.mark.parametrize("at_once", [100, pytest.param(8, marks=pytest.mark.long)])
@pytest.mark.parametrize("value", VALUES, ids=lambda value: f"{value[:12]!a}-{len(value)}")
def test_odd_value_stops_neither_planning_nor_the_status(value: str, at_once: int) -> None:
    for _, document in documents(value, at_once):
        for use in uses(document):
            use()
