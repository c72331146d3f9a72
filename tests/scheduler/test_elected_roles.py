"""Recorded elections overrule promotion scores, for Paceline's own agents only."""

import pytest
from checked import schedule
from msgspec.structs import replace
from situations import NOW_MS

from paceline.cib.parse.document import snapshot_of_file
from paceline.foresight.rounds import play_plan
from paceline.model.plan import ActionKind

pytestmark = pytest.mark.safety("0.8.0")

ORDERS = [("n1", "n2"), ("n2", "n1")]
NO_PARAMETERS = "f2317cad3d54cec5d7d7aa7d0bf35cf8"
FIRST = "timeline=1 time=1 follows=none"
FORCED = "timeline=2 time=3 follows=none"


def successor_of(node):
    return f"timeline=2 time=2 follows={node}:1"


def cluster(elections, promoted, *, provider="paceline", prefers="", more=None):
    """Each node has the score of a primary, and those that are `promoted` have the address."""
    agent = f'class="ocf" provider="{provider}" type="postgresql"'
    address = 'class="ocf" provider="heartbeat" type="IPaddr2"'

    def entry(node):
        values = {"master-db": "1001", "db-election": elections[node], **(more or {}).get(node, {})}
        pairs = (f'<nvpair id="{node}-{x}" name="{x}" value="{y}"/>' for x, y in values.items())
        nvset = f'<instance_attributes id="of-{node}">{"".join(pairs)}</instance_attributes>'
        return f'<node id="{node}" uname="{node}">{nvset}</node>'

    def result(resource, kind, task, rc):
        return (
            f'<lrm_resource id="{resource}" {kind}><lrm_rsc_op id="{resource}_last_0" call-id="1" '
            f'operation="{task}" rc-code="{rc}" op-status="0" interval="0" '
            f'transition-key="1:1:{rc}:x" op-digest="{NO_PARAMETERS}"/></lrm_resource>'
        )

    def state(node):
        rows = result("db", agent, "promote" if node in promoted else "start", 0)
        rows += result("ip", address, *(("start", 0) if node in promoted else ("monitor", 7)))
        return (
            f'<node_state id="{node}" uname="{node}" in_ccm="true" crmd="online" join="member" '
            f'expected="member"><lrm><lrm_resources>{rows}</lrm_resources></lrm></node_state>'
        )

    wish = f'<rsc_location id="l" rsc="db-clone" role="Promoted" node="{prefers}" score="500"/>'
    document = f"""<cib have-quorum="1" dc-uuid="n1"><configuration>
      <crm_config><cluster_property_set id="o">
        <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
      <nodes>{entry("n1")}{entry("n2")}</nodes>
      <resources><primitive id="ip" {address}/><clone id="db-clone"><primitive id="db" {agent}/>
        <meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
      </clone></resources>
      <constraints>{wish if prefers else ""}
        <rsc_colocation id="c" rsc="ip" with-rsc="db-clone" with-rsc-role="Promoted"
          score="INFINITY"/></constraints>
      </configuration><status>{state("n1")}{state("n2")}</status></cib>"""
    snapshot = snapshot_of_file(document.encode(), NOW_MS)
    nodes = tuple(replace(each, boot_id="live") for each in snapshot.status.nodes)
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


def planned(snapshot):
    actions = (each for each in schedule(snapshot).actions if each.kind is ActionKind.RESOURCE)
    return {(each.task, each.node) for each in actions}


@pytest.mark.parametrize(("stale", "elected"), ORDERS)
@pytest.mark.parametrize("is_preferred", [False, True])
def test_primary_that_has_lost_an_election_is_demoted_and_loses_the_address(
    stale, elected, is_preferred
):
    elections = {stale: FIRST, elected: successor_of(stale)}
    snapshot = cluster(elections, (stale, elected), prefers=stale * is_preferred)
    assert planned(snapshot) == {
        ("demote", stale), ("stop", stale), ("stop", elected), ("start", elected),
    }  # fmt: skip


@pytest.mark.parametrize(("stale", "elected"), ORDERS)
def test_it_is_demoted_also_if_its_successor_is_not_promoted(stale, elected):
    elections = {stale: FIRST, elected: successor_of(stale)}
    snapshot = cluster(elections, (stale,), prefers=stale)
    assert {("demote", stale), ("stop", stale)} <= planned(snapshot)


@pytest.mark.parametrize(("stale", "elected"), ORDERS)
def test_successor_stays_although_the_stale_node_is_in_maintenance(stale, elected):
    elections, more = {stale: FIRST, elected: successor_of(stale)}, {stale: {"maintenance": "on"}}
    assert ("demote", elected) not in planned(cluster(elections, (stale, elected), more=more))


def test_another_agent_ignores_records_of_its_name():
    elections = {"n1": FIRST, "n2": successor_of("n1")}
    assert not planned(cluster(elections, ("n1",), provider="heartbeat"))


@pytest.mark.parametrize(("serving", "rival"), ORDERS)
def test_no_role_changes_among_rivals(serving, rival):
    elections = {serving: FORCED, rival: successor_of(serving)}
    assert not planned(cluster(elections, (serving,), prefers=rival))
    assert not planned(cluster(elections, ()))


def test_forecast_of_a_switchover_to_a_former_primary_comes_to_rest():
    snapshot = cluster({"n1": FIRST, "n2": successor_of("n1")}, ("n2",), prefers="n1")
    assert ("promote", "n1") in planned(snapshot)
    assert not planned(play_plan(snapshot, schedule(snapshot), ()).snapshot)
