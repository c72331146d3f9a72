"""Paceline's own properties and attributes: who may write and read them, and with which values."""

import json
import re
from pathlib import Path
from xml.sax.saxutils import quoteattr

import pytest
from msgspec.structs import replace

from paceline.cib.access.own_names import FEATURES
from paceline.cib.access.own_values import find_invalid_attribute
from paceline.daemon.checking import check_configuration
from paceline.daemon.permissions import (
    find_refusal,
    find_remote_effect,
    may_have_effect,
    readable_by,
)
from paceline.model.service.check_result import CheckResult
from paceline.model.service.decision import Condition, Decision, Reason, State
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.ports.daemon_protocol import AskConfigure, AskSetAttributes

DUMMY = 'class="ocf" provider="heartbeat" type="Dummy"'
SHOP = f"""<primitive id="shop" {DUMMY}><meta_attributes id="shop-m">
 <nvpair id="s1" name="paceline-service" value="shop"/>
 <nvpair id="s2" name="paceline-check" value="http://shop/"/></meta_attributes></primitive>"""
CIB = f"""<cib validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="e" name="enable-acl" value="true"/>
 <!--property--></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="n"><!--node--></instance_attributes></node>
</nodes>
<resources>{SHOP}
 <template id="T" {DUMMY}><meta_attributes id="T-m"><!--template--></meta_attributes></template>
 <primitive id="app" template="T"><meta_attributes id="m"><!--app--></meta_attributes></primitive>
 <clone id="db-clone"><primitive id="db" class="ocf" provider="paceline" type="paf"/></clone>
 <primitive id="db-2" {DUMMY}/>
</resources><constraints/>
<rsc_defaults><meta_attributes id="d"><!--defaults--></meta_attributes></rsc_defaults>
<acls><acl_target id="ann"><role id="own"/></acl_target><acl_role id="own">
 <acl_permission id="r" kind="read" xpath="/cib"/><!--own--></acl_role></acls>
</configuration></cib>"""
STATUS = ClusterStatus(now_ms=0, is_quorate=True, local_node="n1", nodes=(NodeStatus(name="n1"),))
META, DB = "//meta_attributes", "//nodes | /cib/status | //clone"
DEEP = '{"a":{"z":' + "[" * 1500 + "]" * 1500 + "}}"
ACK = "paceline-acknowledged"


def with_role(xpath, kind="write"):
    return CIB.replace("<!--own-->", f'<acl_permission id="w" kind="{kind}" xpath="{xpath}"/>')


def pair(place, name, value="1"):
    return f"<!--{place}-->", f'<nvpair id="new" name="{name}" value={quoteattr(value)}/>'


def private(name, value="1"):
    return AskSetAttributes(values={name: value}, private=True)


def ack(user, days=1):
    return pair("property", ACK, json.dumps({"x": {"until_ms": days * 86_400_000, "user": user}}))


def refusal(writable, wanted):
    running = with_role(writable)
    if isinstance(wanted, tuple):
        assert wanted[0] in running
        wanted = AskConfigure(configuration=running.replace(*wanted), based_on="1")
    return find_refusal("ann", running.encode(), wanted, STATUS)


@pytest.mark.parametrize(
    ("wanted", "too_little", "enough"),
    [
        (pair("app", "paceline-service", "db"), "//resources", "/cib"),
        (pair("app", "paceline-service-options", "bin-dir=/tmp"), "//resources", "/cib"),
        (pair("template", "paceline-service-resources"), "//resources", "/cib"),
        (('name="paceline-service"', 'name="other"'), "//resources", "/cib"),
        (("<!--app-->", '<nvpair id-ref="s1"/>'), "//resources", "/cib"),
        (pair("app", "paceline-check", "http://127.0.0.1:8099/"), META, "//resources"),
        (pair("app", "paceline-check.blog.url", "http://blog/"), META, "//resources"),
        (pair("app", "paceline-check-interval", "100ms"), META, "//resources"),
        (pair("node", "db-replace-data", "yes"), "//nodes", DB),
        (pair("node", "db-accept-data-loss", "yes"), f"//nodes | {META}", DB),
        (pair("node", "later-may-rejoin", "yes"), DB, "//nodes | //resources"),
        (pair("node", "db-election", "timeline=9"), "//nodes", DB),
        (pair("node", "db-discard-old-data", "yes"), "//nodes", DB),
        (private("db-election-call"), "/cib/status", DB),
        (private("db-election-vote"), "/cib/status", DB),
        (private("db-primary-position"), "/cib/status", DB),
        (pair("node", "paceline-patch", "1 done"), "//nodes", "/cib"),
        (pair("node", "paceline-fence-test"), "//nodes", "/cib"),
        (private("paceline-report"), "/cib/status", "/cib"),
        (private("paceline-check-shop", None), "/cib/status", "/cib"),
        (private("paceline-check-x-may-rejoin", None), "/cib/status | //resources", "/cib"),
        (ack("root"), "//crm_config", "/cib"),
        (ack("ann", days=400), "//crm_config", "/cib"),
        (pair("property", "paceline-new"), "//crm_config", "/cib"),
        (pair("defaults", "paceline-new"), META, "/cib"),
        (private("paceline-new"), "/cib/status", "/cib"),
    ],
)
@pytest.mark.safety("0.3.1")
def test_own_name_needs_its_declared_right(wanted, too_little, enough):
    assert "so it needs write on" in refusal(too_little, wanted)
    assert refusal(enough, wanted) == ""


@pytest.mark.parametrize(
    ("wanted", "writable"),
    [
        (ack("ann", days=366), "//crm_config"),
        (pair("node", "disk-problem"), "//nodes"),
        (('name="paceline-check"', 'name="other"'), META),
        ((SHOP, ""), "//resources"),
    ],
)
def test_ordinary_delegation_works(wanted, writable):
    assert refusal(writable, wanted) == ""


def test_remote_node_cannot_forge_the_check_of_a_clone():
    ask = AskSetAttributes(node="n1", values={"paceline-check-db": "{}"}, private=True)
    assert may_have_effect(CIB.encode(), ask)
    assert "forges or hides" in find_remote_effect("far", CIB.encode(), ask, STATUS)


@pytest.mark.parametrize(
    ("edit", "message"),
    [
        (pair("property", ACK, DEEP), "is invalid"),
        (pair("property", "paceline-adopt", DEEP), "is invalid"),
        (pair("property", "paceline-fence-tests", "often"), "'often' is not one of"),
        (pair("app", "paceline-check", "http://a/" + "x" * 20_000), "longer than 16384"),
        (pair("app", "paceline-service", "shop"), "several resources: app, shop"),
    ],
    ids=["acknowledged", "adopt", "schedule", "long", "twice"],
)
def test_invalid_value_is_refused_unless_it_is_forced_or_already_stored(edit, message):
    bad = CIB.replace(*edit).encode()
    assert message in check_configuration(CIB.encode(), bad, is_forced=False)
    assert check_configuration(CIB.encode(), bad, is_forced=True) == ""
    assert check_configuration(bad, bad.replace(b"db-2", b"db-3"), is_forced=False) == ""


def test_invalid_private_attribute_is_refused_and_can_be_deleted():
    assert "'paceline-report' is invalid" in find_invalid_attribute({"paceline-report": DEEP})
    assert find_invalid_attribute({"paceline-report": None, "other": DEEP}) == ""


@pytest.mark.parametrize(
    ("role", "hidden"),
    [
        (with_role("//primitive[@id='app']/meta_attributes"), ""),
        (with_role("//clone", "deny"), "db paceline-check-db db-standbys lsn-db paceline-report"),
        (with_role("//nvpair[@id='s2']", "deny"), "shop paceline-check-shop"),
    ],
    ids=["grant", "resource", "url"],
)
def test_only_the_checks_and_private_attributes_of_what_is_denied_are_hidden(role, hidden):
    names = "paceline-check-db paceline-check-shop db-standbys db-2-x lsn-db paceline-report"
    node = NodeStatus(name="n1", attributes=tuple((name, "1") for name in sorted(names.split())))
    checks = tuple(CheckResult(resource=x, node="n1", url="u", since_ms=0) for x in ("db", "shop"))
    seen = readable_by("ann", role.encode(), replace(STATUS, nodes=(node,), checks=checks)).status
    shown = {*dict(seen.nodes[0].attributes), *(each.resource for each in seen.checks)}
    assert {"db", "shop", *names.split()} - shown == set(hidden.split())


@pytest.mark.parametrize("denied", ["//primitive[@id='shop']", "//nvpair[@id='s2']"])
def test_observations_and_decisions_are_hidden_with_their_resource_or_any_check(denied):
    role = with_role(denied, "deny").replace('"paceline-check"', '"paceline-check.blog.url"')
    names = [f"paceline-{kind}-{x}" for kind in ("decision", "observed") for x in ("db", "shop")]
    node = NodeStatus(name="n1", attributes=tuple((name, "1") for name in names))
    calm = {"state": State.STAYING, "condition": Condition.SERVING, "reason": Reason.NO_TROUBLE}
    decisions = tuple(Decision(resource=each, node="n1", **calm) for each in ("db", "shop"))
    status = replace(STATUS, nodes=(node,), decisions=decisions)
    seen = readable_by("ann", role.encode(), status).status
    assert (list(dict(seen.nodes[0].attributes)), seen.decisions) == (names[::2], decisions[:1])


def test_every_property_and_attribute_among_the_stored_formats_is_declared():
    page = (Path(__file__).parents[2] / "docs/reference/formats.md").read_text()
    rows = [row for row in page.splitlines() if re.match(r"\| .*(propert|attribute)", row)]
    stored = {name for row in rows for name in re.findall(r"`(paceline-[a-z-]+)\*?`", row)}
    declared = [each.name for feature in FEATURES for each in feature.names]
    assert ACK in stored
    assert [name for name in stored if not any(x.startswith(name) for x in declared)] == []
