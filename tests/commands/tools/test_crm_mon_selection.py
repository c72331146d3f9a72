"""`crm_mon`: selecting nodes and resources, and the attributes of the current XML API."""

from pathlib import Path

import pytest
from lxml import etree
from tests.commands.tools.tool_bench import Bench

from paceline.cib.tree import Element
from paceline.commands.tools.crm_mon import crm_mon
from paceline.runtime.installed_schema import PCS_ARGUMENTS, answer_pcs_in_its_version


def primitive(name: str, more: str = "") -> str:
    return f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy" {more}/>'


def history(name: str, rc: int = 0) -> str:
    return (
        f'<lrm_resource id="{name}" class="ocf" provider="pacemaker" type="Dummy">'
        f'<lrm_rsc_op id="{name}_last_0" operation_key="{name}_start_0" operation="start" '
        f'call-id="2" rc-code="{rc}" op-status="0" interval="0" exit-reason="" '
        'transition-key="1:1:0:x"/></lrm_resource>'
    )


def node_state(number: int, name: str, resources: str) -> str:
    return (
        f'<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" join="member" '
        f'expected="member"><lrm><lrm_resources>{resources}</lrm_resources></lrm></node_state>'
    )


CLUSTER = f"""<cib validate-with="pacemaker-3.9" epoch="3" num_updates="0" admin_epoch="0"
have-quorum="1" dc-uuid="2"><configuration><crm_config/>
<nodes><node id="1" uname="oak"/><node id="2" uname="elm"/></nodes>
<resources>{primitive("web", 'description="the web server"')}
<group id="shop"><meta_attributes id="m"><nvpair id="m1" name="maintenance" value="true"/>
</meta_attributes>{primitive("ip")}{primitive("db")}</group></resources>
<constraints><rsc_location id="not-oak" rsc="web" node="oak" score="-INFINITY"/></constraints>
<tags><tag id="odd"><obj_ref id="1"/></tag>
<tag id="front"><obj_ref id="web"/><obj_ref id="ip"/></tag></tags></configuration>
<status>{node_state(1, "oak", history("ip") + history("db"))}
{node_state(2, "elm", history("web", rc=1))}
<tickets><ticket_state id="sales" granted="true" owner="7"/></tickets></status></cib>""".encode()


def bench_of(environment: dict[str, str] | None = None) -> Bench:
    bench = Bench(environment)
    bench.store.document = CLUSTER
    return bench


def status(*words: str, environment: dict[str, str] | None = None) -> Element:
    return etree.fromstring(bench_of(environment).run(crm_mon, "--output-as=xml", *words).out)


def ids(root: Element, path: str, name: str = "id") -> list[str]:
    return [each.get(name, "") for each in root.iterfind(path)]


@pytest.mark.parametrize("option", ["--node=oak", "--node=odd", "--resource=db", "--node=none"])
def test_summary_describes_the_whole_cluster_whatever_is_selected(option: str) -> None:
    summary = etree.tostring(status(option)[0], with_tail=False)
    assert summary == etree.tostring(status()[0], with_tail=False)
    assert b'name="elm" id="2" with_quorum="true"' in summary


@pytest.mark.parametrize("name", ["oak", "odd"])
def test_node_is_selected_by_name_or_tag(name: str) -> None:
    root = status(f"--node={name}")
    assert ids(root, "nodes/node", "name") == ids(root, "node_history/node", "name") == ["oak"]
    assert ids(root, "resources//resource") == ["ip", "db"]
    assert root.find("failures") is None


def test_member_is_selected_without_the_rest_of_its_group() -> None:
    root = status("--resource=db")
    assert ids(root, "resources/group/resource") == ids(root, ".//resource_history") == ["db"]
    assert (root.find("failures"), root.find("bans")) == (None, None)


def test_group_keeps_its_size_when_one_member_is_selected() -> None:
    assert ids(status("--resource=db"), "resources/group", "number_resources") == ["2"]


def test_policy_that_needs_fencing_is_shown_as_stop_without_it() -> None:
    bench = bench_of()
    bench.store.document = CLUSTER.replace(
        b"<crm_config/>",
        b'<crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" '
        b'value="false"/><nvpair id="q" name="no-quorum-policy" value="suicide"/>'
        b"</cluster_property_set></crm_config>",
    )
    assert 'no-quorum-policy="stop"' in bench.run(crm_mon, "--output-as=xml").out


def test_remote_node_is_shutting_down_while_its_disabled_connection_still_runs() -> None:
    bench = bench_of()
    remote = (
        b'<primitive id="web" class="ocf" provider="pacemaker" type="remote"><meta_attributes '
        b'id="w"><nvpair id="w1" name="target-role" value="Stopped"/></meta_attributes></primitive>'
    )
    bench.store.document = CLUSTER.replace(
        primitive("web", 'description="the web server"').encode(), remote
    ).replace(
        b'id="web" class="ocf" provider="pacemaker" type="Dummy"',
        b'id="web" class="ocf" provider="pacemaker" type="remote"',
    )
    bench.store.document = bench.store.document.replace(b'rc-code="1"', b'rc-code="0"')
    root = etree.fromstring(bench.run(crm_mon, "--output-as=xml").out)
    assert ids(root, "nodes/node[@shutdown='true']", "name") == ["web"]


def test_full_clone_shows_one_surplus_instance_however_many_nodes_probed_it() -> None:
    probed = history("web", rc=7).replace("start", "monitor").replace("1:1:0:x", "1:1:7:x")
    states = [node_state(n, f"n{n}", history("web") if n == 1 else probed) for n in (1, 2, 3)]
    nodes = "".join(f'<node id="{n}" uname="n{n}"/>' for n in (1, 2, 3))
    bench = Bench()
    bench.store.document = (
        f'<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes>{nodes}</nodes>'
        '<resources><clone id="c"><meta_attributes id="m"><nvpair id="x" name="clone-max" '
        f'value="1"/></meta_attributes>{primitive("web")}</clone></resources><constraints/>'
        f"</configuration><status>{''.join(states)}</status></cib>"
    ).encode()
    root = etree.fromstring(bench.run(crm_mon, "--output-as=xml").out)
    assert ids(root, "resources/clone/resource", "orphaned") == ["false", "true"]


def test_resources_are_selected_by_tag() -> None:
    root = status("--resource=front")
    assert ids(root, "resources//resource") == ["web", "ip"]
    assert ids(root, "bans/ban") == ["not-oak"]
    assert ids(root, "failures/failure", "exitreason") == [""]


def test_xml_has_maintenance_and_ticket_attributes() -> None:
    root = status()
    assert ids(root, "resources//*[@maintenance='true']") == ["shop", "ip", "db"]
    assert ids(root, "tickets/ticket", "owner") == ["7"]


@pytest.mark.parametrize(("api", "is_shown"), [("", True), ("2.42", True), ("2.41", False)])
def test_fencing_options_have_their_new_names_too_unless_the_api_is_older(
    api: str, is_shown: bool
) -> None:
    [options] = status(environment={"PACELINE_XML_API": api}).iter("cluster_options")
    for name in ("enabled", "timeout-ms"):
        old = options.attrib[f"stonith-{name}"]
        assert options.get(f"fencing-{name}") == (old if is_shown else None)


@pytest.mark.parametrize(("tag", "old"), [("resource", "orphaned"), ("resource_history", "orphan")])
def test_orphans_are_also_called_removed_unless_the_api_is_older(tag: str, old: str) -> None:
    root = status()
    assert ids(root, f".//{tag}", "removed") == ids(root, f".//{tag}", old) != []
    assert ids(status(environment={"PACELINE_XML_API": "2.40"}), f".//{tag}[@removed]") == []


def test_descriptions_are_shown_on_request() -> None:
    assert ids(status(), ".//*[@description]") == []
    assert ids(status("--show-description"), ".//*[@description='the web server']") == ["web"]
    assert "elm (the web server)" in bench_of().run(crm_mon, "-1", "--show-description").out


def test_pcs_gets_the_api_version_of_the_installed_schema(tmp_path: Path) -> None:
    for name in ("api-result-2.9.rng", "api-result-2.25.rng", "api-result.rng"):
        (tmp_path / name).touch()
    environment: dict[str, str] = {}
    answer_pcs_in_its_version(["--output-as=xml"], environment, str(tmp_path))
    assert environment == {}
    answer_pcs_in_its_version(PCS_ARGUMENTS, environment, str(tmp_path))
    root = status(environment=environment)
    assert root.get("api-version") == "2.25"
    assert ids(root, "resources//*[@maintenance]") == ids(root, "tickets/*[@owner]") == []


def test_xml_file_is_shown_instead_of_the_cluster() -> None:
    bench = Bench()
    bench.files["other.xml"] = CLUSTER
    assert "Current DC: elm" in bench.run(crm_mon, "--xml-file", "other.xml").out
    assert bench.run(crm_mon, "-x", "missing.xml").status == 105


def test_quiet_leaves_out_the_times() -> None:
    assert "Last updated" in bench_of().run(crm_mon, "-1").out
    assert "Last updated" not in bench_of().run(crm_mon, "-1", "--quiet").out


@pytest.mark.parametrize("option", ["--external-agent=x", "--external-recipient=x", "-W"])
def test_notifications_are_refused_with_the_alternative(option: str) -> None:
    said = bench_of().run(crm_mon, "-1", option)
    assert (said.status, "pcs alert" in said.err) == (3, True)


def test_page_takes_title_stylesheet_and_cgi_header() -> None:
    options = ("--html-cgi", "--html-title=A & B", "--html-stylesheet=/s.css")
    page = bench_of().run(crm_mon, "--output-as=html", *options).out
    assert page.startswith("Content-Type: text/html\n\n<!DOCTYPE")
    assert "<title>A &amp; B</title>" in page
    assert '<link rel="stylesheet" href="/s.css">' in page
    assert bench_of().run(crm_mon, "-1", "--html-cgi").status == 64


def test_resource_in_a_bundle_whose_probe_failed_is_failed() -> None:
    bundle = (
        '<bundle id="box"><docker image="i"/><network control-port="3121"/>'
        f"{primitive('app')}</bundle>"
    )
    host = history("box-docker-0").replace('"pacemaker" type="Dummy"', '"heartbeat" type="docker"')
    host += history("box-0").replace("Dummy", "remote")
    probe = history("app", rc=2).replace("start", "monitor").replace("1:1:0:x", "1:1:7:x")
    guest = (
        '<node_state id="box-0" uname="box-0" remote_node="true">'
        f"<lrm><lrm_resources>{probe}</lrm_resources></lrm></node_state>"
    )
    bench = Bench()
    bench.store.document = (
        CLUSTER.decode()
        .replace("</resources>", f"{bundle}</resources>")
        .replace(history("db"), history("db") + host)
        .replace("<tickets>", f"{guest}<tickets>")
        .encode()
    )
    root = etree.fromstring(bench.run(crm_mon, "--output-as=xml").out)
    assert ids(root, "resources/bundle//resource[@failed='true']") == ["app"]
