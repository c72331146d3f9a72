"""The overview leads with one row for each service, and says each standing caveat once."""

import json

import msgspec
import pytest
from msgspec.structs import replace
from tests.commands.service.test_add import NODES, Cluster

from paceline.cli.top import FRAME_LINES
from paceline.commands.request.snapshots import cluster_of
from paceline.display.overview import text
from paceline.display.overview.records import Level, Overview
from paceline.display.status.view import view_of
from paceline.foresight.failover import foresee_failovers
from paceline.model.corosync.votes import Votes
from paceline.model.service.check_result import RESULT_PREFIX, CheckResult
from paceline.model.service.readiness import READINESS_PREFIX, Readiness
from paceline.replica.member.planning.copy_limits import read_limits
from paceline.services.records import read_services

UNITS = ("dns", "files", "mail", "mqtt", "proxy", "redis-server", "timesheets")
GROUP = """<group id="{name}"><meta_attributes id="{name}-m">
<nvpair id="{name}-1" name="paceline-service" value="{name}"/>
<nvpair id="{name}-2" name="paceline-service-kind" value="unit"/>
<nvpair id="{name}-3" name="paceline-check" value="tcp://{address}:53"/></meta_attributes>
<primitive id="{name}-ip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="{name}-i"><nvpair id="{name}-4" name="ip" value="{address}"/>
</instance_attributes><operations><op id="{name}-5" name="monitor" interval="10s"/></operations>
</primitive></group>"""
BMC = """<primitive id="bmc-{0}" class="stonith" type="fence_ipmilan">
<instance_attributes id="{0}-i"><nvpair id="{0}-1" name="pcmk_host_list" value="{0}"/>
<nvpair id="{0}-2" name="ip" value="b-{0}"/></instance_attributes>
<operations><op id="{0}-3" name="monitor" interval="60s"/></operations></primitive>"""


def fenced_pair(folder, names):
    """Return a healthy pair with BMCs. One change adds all services: `service add` is slow."""
    pair = Cluster(folder)
    addresses = {name: f"192.168.222.{number}" for number, name in enumerate(names, 140)}
    groups = (GROUP.format(name=name, address=address) for name, address in addresses.items())
    resources = "".join(("<resources>", *map(BMC.format, NODES), *groups, "</resources>"))
    pair.run(f"cibadmin --replace --scope resources --xml-text '{resources}'")
    pair.run("pcs property set stonith-enabled=true")
    for node in NODES:
        publish(pair, READINESS_PREFIX, [Readiness(resource=x, node=node) for x in names], node)
    shallow = {"node": "node2", "since_ms": 1, "outcome": "shallow", "caveat": "a TCP handshake"}
    results = [CheckResult(resource=x, url=f"tcp://{addresses[x]}:53", **shallow) for x in names]
    publish(pair, RESULT_PREFIX, results[:-1])
    pair.replicas.rest()
    return pair


def publish(pair, prefix, records, node="node2"):
    values = {prefix + each.resource: msgspec.json.encode(each).decode() for each in records}
    assert pair.set_attributes(values, node=node, private=True).is_ok


def said(pair, line="paceline overview"):
    return " ".join(pair.run(line).split())


@pytest.fixture(scope="module")
def eight(tmp_path_factory):
    return fenced_pair(tmp_path_factory.mktemp("eight"), (*UNITS, "web"))


@pytest.fixture
def pair(tmp_path):
    return fenced_pair(tmp_path, ("dns", "web"))


def test_eight_healthy_services_fit_on_one_screen(eight):
    lines = eight.run("paceline overview").splitlines()
    shown = " ".join(" ".join(lines).split())
    assert lines[0].endswith("No problems found")
    assert len(lines) < 24 and max(map(len, lines)) <= 80
    assert "+ dns 192.168.222.140 node1 passing node2" in shown
    assert "bmc-node1 started" in shown and "dns-ip" not in shown
    assert shown.endswith("paceline overview --full")


def test_eight_healthy_services_fit_into_top(eight):
    found = msgspec.json.decode(eight.run("paceline overview --json"), type=Overview)
    height = 24 - FRAME_LINES
    assert len(text.overview_lines(found, text.Shown(), 80, 0, height)) <= height


def test_history_is_cut_to_the_screen_only_while_all_is_well(eight):
    found = msgspec.json.decode(eight.run("paceline overview --json"), type=Overview)
    assert found.happenings
    for level in (Level.WELL, Level.WARNING):
        lines = text.overview_lines(replace(found, level=level), text.Shown(), 80, 0, height=1)
        assert ("Recent history" in str(lines)) == (level is Level.WARNING)


def test_resources_of_services_are_in_the_full_overview_and_in_json(eight):
    assert "dns-ip started" in said(eight, "paceline overview --full")
    found = json.loads(eight.run("paceline overview --json"))
    assert "dns-ip" in [item["name"] for each in found["columns"] for item in each["items"]]
    assert len(found["failovers"]) == len(found["services"]) == 8


@pytest.mark.parametrize("line", ["paceline overview", "paceline service list"])
def test_each_caveat_appears_once_with_its_services(eight, line):
    shown = said(eight, line)
    assert shown.count("loses power") == shown.count("TCP handshake") == 1
    assert "All services: If a node loses power, so does its fence device" in shown
    assert f"{', '.join(UNITS)}: The check gets only a TCP handshake" in shown


def test_resource_of_no_service_stays_visible(pair):
    pair.run("pcs resource create notes ocf:heartbeat:Dummy")
    assert "+ notes started" in said(pair)


def test_resource_in_trouble_is_shown_below_its_service(pair):
    pair.run("pcs resource unmanage web-ip")
    shown = said(pair)
    assert "! web (address) started, unmanaged" in shown and "dns (address)" not in shown


def test_resource_with_a_fail_count_is_shown_below_its_service(pair):
    assert pair.set_attributes({"fail-count-web-ip#monitor_10000": "1"}, node="node1").is_ok
    assert "web (address) started" in said(pair)


def test_row_of_a_service_that_does_not_answer_is_an_error(pair):
    failed = CheckResult(
        resource="web", node="node1", url="tcp://192.168.222.141:53", since_ms=1, problem="refused"
    )
    publish(pair, RESULT_PREFIX, [failed], "node1")
    assert "X web 192.168.222.141 node2 failing" in said(pair)


def test_disabled_service_is_only_its_row(pair):
    pair.run("pcs resource disable web")
    shown = said(pair)
    assert "- web 192.168.222.141 disabled - -" in shown and "Not running" not in shown


def test_service_that_is_down_shows_its_stopped_resources(pair):
    pair.run("pcs constraint location web avoids node1 node2")
    shown = said(pair)
    assert "X web 192.168.222.141 down - -" in shown and "X web (address) stopped" in shown


def test_reason_against_a_failover_is_given_in_full_once(pair):
    pair.run("pcs node standby node2")
    shown = said(pair)
    assert "! dns, web cannot fail over: no other node may run it" in shown
    assert "! dns 192.168.222.140 node1 passing none" in shown


def test_partner_that_reboots_is_named_instead_of_the_quorum(pair):
    now = cluster_of(pair.replicas.pcs.read(), 0)
    one, two = now.status.nodes
    joining = replace(two, is_online=False, is_expected=False, history=(), activations=())
    now = replace(now, status=replace(now.status, nodes=(one, joining)))
    votes = Votes(
        votes=dict.fromkeys(NODES, 1), expected_votes=2, needed_votes=1, members=("node1",)
    )
    services = list(read_services(now.configuration).values())
    limits = read_limits(pair.replicas.pcs.read().document)
    found = foresee_failovers(now, view_of(now, updated_ms=0), services, votes, limits)
    assert found["dns"].text == "cannot fail over: node2 is joining"


def test_top_shows_the_services_before_the_problems(tmp_path):
    eight = fenced_pair(tmp_path, (*UNITS, "web"))
    eight.run("pcs property set stonith-enabled=false --force")
    found = msgspec.json.decode(eight.run("paceline overview --json"), type=Overview)
    lines = text.overview_lines(found, text.Shown(is_watched=True), 80, 0, 24 - FRAME_LINES)
    head, *rest = text.as_text(lines).splitlines()
    assert head.split()[0] == "SERVICE" and rest[8] == ""
    assert any("stonith-enabled=true" in each for each in rest[: 24 - FRAME_LINES - 1])
