"""Is all well? What the page and the terminal are told, of clusters in files."""

import re
import shlex
from pathlib import Path

import msgspec
import pytest
from tests.commands.command_line import NOW_MS, CommandLine
from tests.commands.status_cib import CIB

from paceline.api.web.commands import find_action
from paceline.cib.tree import parse_cib
from paceline.commands.request.snapshots import cluster_of
from paceline.display.overview import text
from paceline.display.overview.details import cluster_detail, find_resource_detail, node_detail
from paceline.display.overview.pane import Pane
from paceline.display.overview.records import Detail, Kind, Level, Overview, Subject
from paceline.display.overview.summary import overview_of
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.finder import find_problems, known_from

NO_PARAMETERS = 'op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"'
CASES = sorted((Path(__file__).parents[1] / "scheduler" / "cases").glob("*/cib.xml"))


def shop(*commands: str) -> CommandLine:
    pcs = CommandLine(CIB.decode().replace("<lrm_rsc_op", f"<lrm_rsc_op {NO_PARAMETERS}"))
    for each in commands:
        pcs.ok(each)
    return pcs


def first_look(pcs: CommandLine) -> Overview:
    return msgspec.json.decode(pcs.ok("overview --json"), type=Overview)


def closer_look(pcs: CommandLine, words: str) -> Detail:
    return msgspec.json.decode(pcs.ok(f"overview {words} --json"), type=Detail)


def test_failure_is_told_with_its_time_the_agents_words_and_what_to_type() -> None:
    found = first_look(shop())
    offline, failed, unfenced = found.concerns[:3]
    assert found.headline == "web2 is offline"
    assert (offline.what, offline.command) == ("web2 is offline.", "pcs cluster start web2")
    assert (failed.since_ms, failed.id) == (1780315200000, "resource-failed:Web")
    assert failed.remedies[-1].command.startswith("pcs resource cleanup Web")
    assert "no pid file" in " ".join((failed.what, *failed.evidence))
    assert unfenced.code == "fencing-disabled"


def test_neither_what_is_disabled_nor_a_spare_instance_is_missed() -> None:
    found = first_look(shop())
    assert [(each.name, each.level) for each in found.inactive] == [("Old", Level.OFF)]
    assert [each.name for each in found.columns[0].items] == ["Address", "Disk", "Web", "Ping"]


def test_service_that_is_down_is_the_headline_and_its_cure_follows() -> None:
    pcs = shop("resource enable Old", "constraint location Old avoids web1 web2")
    assert pcs.ok("overview").splitlines()[:5] == [
        "X shop: Old is DOWN: location constraints ban Old from every available node",
        "    Not on web1: location constraint location-Old-web1--INFINITY. Not on web2:",
        "    the node is offline.",
        "    Delete one of the constraints:",
        "       # pcs constraint delete location-Old-web1--INFINITY",
    ]


def test_what_is_about_to_start_is_no_problem() -> None:
    assert first_look(shop("resource enable Old")).level is Level.BUSY


def test_clone_that_is_promoted_nowhere_is_a_problem() -> None:
    pcs = shop("resource meta Ping-clone promotable=true --force")
    assert first_look(pcs).concerns[0].title == "Ping-clone has no promoted instance"


def test_maintenance_is_told_once_with_its_end_and_then_no_more() -> None:
    pcs = shop("node maintenance web1 lifetime=1h")
    found = first_look(pcs)
    assert found.columns[0].until_ms == NOW_MS + 3_600_000
    ids = [each.id for root in found.concerns for each in (root, *root.consequences)]
    assert [each for each in ids if "maintenance" in each or "managed" in each] == [
        "node-maintenance:web1"
    ]
    pcs.now_ms += 3_601_000
    assert first_look(pcs).columns[0].state == "online"


def test_member_of_a_disabled_group_is_started_with_its_group() -> None:
    offers = closer_look(shop("resource disable Shop"), "resource Web").offers
    assert offers[0].choices[0].command == "pcs resource enable Shop"


def test_secrets_are_masked() -> None:
    pcs = shop("resource meta Web 'password=a b'", "node attribute web1 api_key=hush")
    assert "password=********\n" in pcs.ok("overview resource Shop")
    assert "api_key=********\n" in pcs.ok("overview node web1")


def test_text_of_others_steers_no_terminal() -> None:
    pcs = CommandLine(CIB.decode().replace("no pid file", "&#x9b;2J").replace("shop", "&#13;x"))
    for words in ("overview", "overview --json", "overview resource Web", "overview cluster"):
        assert pcs.ok(words).replace("\n", "").isprintable()


@pytest.mark.parametrize("words", ["resource X", "node X", "node", "cluster X", "X", "episode X"])
def test_what_is_not_there_is_refused(words: str) -> None:
    assert shop()(f"overview {words}")[:2] == (1, "")


@pytest.mark.parametrize("step", [25, pytest.param(1, marks=pytest.mark.long)])
def test_schedulers_cases_are_shown_and_all_offers_are_taken_by_the_page(step: int) -> None:
    for path in CASES[::step]:
        known = known_from(cluster_of(CibSnapshot(document=path.read_bytes(), version=""), NOW_MS))
        now = known.situation
        found, root = overview_of(now, find_problems(known)), parse_cib(path.read_bytes())
        if any(node.is_unclean for node in now.view.nodes) or not now.view.is_quorate:
            assert found.level is Level.BROKEN, path
        assert text.overview_lines(found, text.Shown(), 80, NOW_MS)
        items = (*found.inactive, *(item for each in found.columns for item in each.items))
        names = {name for item in items for name in (item.name, item.parent) if name}
        details = [cluster_detail(now, found)]
        details += [node_detail(now, found, node, ()) for node in now.view.nodes]
        details += [find_resource_detail(now, found, root, name) for name in names]
        assert all(details), path
        offers = [offer for each in details for offer in each.offers]
        offers += [each.offer for each in found.concerns if each.offer]
        for command in (choice.command for offer in offers for choice in offer.choices):
            assert find_action(shlex.split(command)[1:])


def test_choice_stays_with_its_thing_and_passes_to_no_other() -> None:
    def lines(names: str) -> list[text.Line]:
        return [(text.Span(name, subject=Subject(Kind.NODE, name)),) for name in names]

    pane = Pane()
    pane.frame(lines("abcd"), 3)
    for _ in range(3):
        pane.press("down")
    assert text.as_text(pane.frame(lines("abcd"), 3)) == "b\nc\n-- lines 2 to 3 of 4 --"
    pane.frame(lines("cabd"), 3)
    assert pane.chosen == Subject(Kind.NODE, "c")
    pane.frame(lines("abd"), 3)
    assert pane.chosen is None


@pytest.mark.parametrize(("absent", "told"), [(0, "Start Web"), (1, "would have no quorum")])
def test_death_of_a_node_is_foreseen_with_the_votes_that_are_left(absent: int, told: str) -> None:
    assert "It is the last online node" in shop().ok("overview node web1")
    up = 'in_ccm="true" crmd="online" join="member" expected="member"'
    both = CIB.decode().replace('in_ccm="false" crmd="offline" join="down" expected="down"', up)
    pcs = CommandLine(both.replace("</nodes>", '<node id="3" uname="web3"/>' * absent + "</nodes>"))
    assert told in " ".join(pcs.ok("overview node web1").split())
    assert ("no quorum" in pcs.ok("stonith fence web2 --dry-run")) == bool(absent)


def test_copy_of_a_clone_on_a_lost_node_is_not_counted_as_active() -> None:
    document = shop().ok("cluster cib").replace('enabled" value="false"', 'enabled" value="true"')
    lost = f"""expected="member"><lrm id="2"><lrm_resources>
     <lrm_resource id="Ping" class="ocf" provider="pacemaker" type="ping">
      <lrm_rsc_op id="Ping_last_0" operation="start" call-id="7" rc-code="0" op-status="0"
       interval="0" transition-key="6:1:0:x" {NO_PARAMETERS}/>
     </lrm_resource></lrm_resources></lrm></node_state>"""
    found = first_look(CommandLine(re.sub('expected="down" ?/>', lost, document)))
    assert [each.state for each in found.columns[1].items] == ["DOWN (node lost)"]
    assert found.facts[1] == "4 of 6 resources active"
