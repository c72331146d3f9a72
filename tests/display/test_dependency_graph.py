"""`paceline graph` shows the relations that the scheduler uses, and only its reasons."""

import json
from itertools import combinations, permutations, product
from pathlib import Path
from typing import Any

import pytest
from lxml import etree
from tests.commands.command_line import NOW_MS, CommandLine
from tests.history.kept_cluster import KeptCluster

from paceline.commands.request.snapshots import cluster_of
from paceline.display.graph.build import graph_of
from paceline.display.graph.records import Frame, RelationKind
from paceline.display.graph.svg import graph_svg
from paceline.display.overview.situation import situation_of, situation_without_reasons
from paceline.model.identifiers import base_name
from paceline.ports.cib_store import CibSnapshot
from paceline.scheduler.run import run

CASES = sorted((Path(__file__).parents[1] / "scheduler/cases").glob("*/cib.xml"))
ODD_TICKET = 'a"<b>&\\N'


def create(pcs: CommandLine, names: str, *commands: str) -> CommandLine:
    for name in names.split():
        pcs.ok(f"resource create {name} ocf:pacemaker:Dummy")
    for command in commands:
        pcs.ok(command)
    return pcs


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    """It has the group site, of ip and web."""
    return KeptCluster(tmp_path)


def graph(pcs: CommandLine, focus: str = "") -> dict[str, Any]:
    return json.loads(pcs.ok(f"graph --json {focus}"))


def relations(pcs: CommandLine, **wanted: object) -> list[str]:
    every = (one for each in graph(pcs)["components"] for one in each["relations"])
    return [each["text"] for each in every if wanted.items() <= each.items()]


def paths(cluster: KeptCluster) -> list[str]:
    cluster.rest()
    return [" ".join(path) for each in graph(cluster.pcs)["blockages"] for path in each["paths"]]


@pytest.mark.parametrize(
    ("constraint", "texts"),
    [
        ("colocation add a with b", ["a must run with b"]),
        ("colocation add a with b score=50", ["a should run with b (score 50)"]),
        ("colocation add a with b score=-INFINITY", ["a must run apart from b"]),
        ("colocation add a with b score=0", []),
        ("colocation add a with b node-attribute=site", ["a must run with b (by site)"]),
        ("colocation add a with Promoted c-clone", ["a must run with promoted c-clone"]),
        ("colocation set a b d", ["b must run with a", "d must run with b"]),
        (
            "colocation set a b d setoptions score=-INFINITY",
            ["a, b, d must run apart from each other"],
        ),
        ("order a then b", ["b will start after a"]),
        ("order a then b kind=Optional", ["b will start after a (optional)"]),
        ("order promote c-clone then start a", ["a will start after c-clone is promoted"]),
        ("order stop a then stop b", ["b will be stopped after a is stopped"]),
        ("order a then b kind=Serialize", ["a, b start and stop one at a time"]),
        (
            "order set a b sequential=false require-all=false set d",
            ["d will start after any of a, b"],
        ),
        ("ticket add east Promoted c-clone", ["promoted c-clone can run only with ticket east"]),
    ],
)
def test_constraint_is_said_in_words(constraint: str, texts: list[str]) -> None:
    pcs = create(CommandLine(), "a b c d", "resource promotable c --force")
    pcs.ok(f"constraint {constraint}")
    assert relations(pcs) == texts


def test_tags_make_one_link_and_not_one_for_each_pair() -> None:
    pcs = create(CommandLine(), "a b c d e f", "tag create low a b c", "tag create high d e f")
    order = b'<constraints><rsc_order id="o" first="low" then="high"/></constraints>'
    pcs.cib.document = pcs.cib.document.replace(b"<constraints/>", order)
    (component,) = graph(pcs)["components"]
    (link,) = component["drawing"]["links"]
    assert [leg["box"] for leg in link["legs"] if leg["is_target"]] == ["a", "b", "c"]
    assert len(link["legs"]) == 6


def test_group_says_only_what_its_options_demand() -> None:
    pcs = create(CommandLine(), "a b", "resource group add g a b")
    assert relations(pcs) == ["b runs with and starts after a"]
    pcs.ok("resource meta g ordered=false")
    assert relations(pcs) == ["b runs with a"]


def test_focus_has_what_is_needed_and_what_needs_it_but_no_siblings() -> None:
    orders = (f"constraint order {pair}" for pair in ("a then b", "b then c", "a then sibling"))
    apart = "constraint colocation add rival with b score=-INFINITY"
    pcs = create(CommandLine(), "a b c sibling rival alone", *orders, apart)
    (component,) = graph(pcs, "b")["components"]
    assert [each["id"] for each in component["entries"]] == ["a", "b", "c", "rival"]
    assert pcs("graph typo") == (1, "", "Error: there is no resource 'typo'\n")


def test_path_leads_over_groups_and_constraints_to_the_disabled_resource(
    cluster: KeptCluster,
) -> None:
    orders = "constraint order disk then site", "constraint order site then mail kind=Optional"
    create(cluster.pcs, "disk job mail", *orders, "constraint colocation add job with site")
    assert paths(cluster) == []
    cluster.pcs.ok("resource disable disk")
    assert paths(cluster) == ["web disk", "job ip disk"]
    blocking = ["site will start after disk", "job must run with site"]
    assert relations(cluster.pcs, is_blocking=True) == blocking
    assert "`pcs resource enable disk`" in graph(cluster.pcs)["blockages"][0]["reason"]


@pytest.mark.parametrize("own", ["resource disable job", "constraint location job avoids a b c"])
def test_resource_that_is_stopped_for_its_own_reason_is_not_called_blocked(
    cluster: KeptCluster, own: str
) -> None:
    create(cluster.pcs, "disk job", "constraint colocation add job with disk")
    cluster.pcs.ok("resource disable disk")
    assert paths(cluster) == ["job disk"]
    cluster.pcs.ok(own)
    assert paths(cluster) == []


def test_running_rival_blocks_and_the_reason_is_that_of_the_stopped_resource(
    cluster: KeptCluster,
) -> None:
    apart = "constraint colocation add job with site score=-INFINITY id=apart"
    create(cluster.pcs, "job", "node standby a c", apart)
    assert paths(cluster) == ["job ip"]
    reason = graph(cluster.pcs)["blockages"][0]["reason"]
    assert reason.startswith("job is stopped.") and "colocation apart" in reason


def test_missing_ticket_is_a_root_cause(cluster: KeptCluster) -> None:
    create(cluster.pcs, "job", "constraint ticket add east job")
    assert paths(cluster) == ["job ticket east"]
    assert cluster.pcs.ok("graph").startswith("The ticket east is not granted.")


def test_reason_that_many_resources_share_is_said_once(cluster: KeptCluster) -> None:
    create(cluster.pcs, "disk job", "node standby --all")
    cluster.rest()
    said = cluster.pcs.ok("graph disk job")
    assert said.count("a cannot run it") == 1 and "The same goes for job." in said


def test_states_move_nothing_and_problems_come_first(cluster: KeptCluster) -> None:
    create(cluster.pcs, "disk job", "constraint order disk then job")

    def frames() -> dict[str, object]:
        cluster.rest()
        drawings = {each["id"]: each["drawing"] for each in graph(cluster.pcs)["components"]}
        return {
            name: (each["boxes"], [leg["path"] for e in each["links"] for leg in e["legs"]])
            for name, each in drawings.items()
        }

    before = frames()
    cluster.pcs.ok("resource disable disk")
    after = frames()
    assert before == after and next(iter(before)) != "disk" == next(iter(after))


def odd_cluster() -> CommandLine:
    """Make a cycle, opposite links, a link within one box, and a name that needs quoting."""
    orders = (f"constraint order {pair}" for pair in ("a then b", "b then c", "c then a"))
    pcs = create(CommandLine(), "a b c d e", *orders, "constraint colocation add a with b")
    create(pcs, "", "constraint colocation add d with e", "resource group add g d e")
    pcs.ok("constraint ticket add ODD a id=odd")
    pcs.cib.document = pcs.cib.document.replace(b"ODD", rb"a&quot;&lt;b>&amp;\N")
    return pcs


def test_svg_keeps_names_as_text() -> None:
    picture = etree.fromstring(odd_cluster().ok("graph --output-format=svg"))
    assert f"ticket {ODD_TICKET}" in [each.text for each in picture.iter("{*}text")]


def test_dot_keeps_names_as_text() -> None:
    dot = odd_cluster().ok("graph --output-format=dot")
    assert r'"ticket a\"<b>&\\N" [label=<' in dot
    assert r"<b>ticket a&quot;&lt;b&gt;&amp;\\N</b>" in dot


def overlap(a: Frame, b: Frame) -> bool:
    is_beside = a.x + a.width <= b.x or b.x + b.width <= a.x
    return not (is_beside or a.y + a.height <= b.y or b.y + b.height <= a.y)


def test_every_scheduler_case_has_the_schedulers_colocations_and_nothing_overlaps() -> None:
    for case in CASES:
        snapshot = cluster_of(CibSnapshot(case.read_bytes(), ""), NOW_MS)
        found = graph_of(situation_of(snapshot))
        graph_svg(found)
        for each in found.components:
            frames = [one.frame for one in (*each.drawing.boxes, *each.drawing.links)]
            assert not any(overlap(*pair) for pair in combinations(frames, 2)), case
        box = {one.id: one.box for each in found.components for one in each.entries}
        shown = {
            frozenset(map(box.get, pair))
            for each in found.components
            for one in each.relations
            if one.kind in (RelationKind.WITH, RelationKind.APART)
            for pair in (*product(one.subjects, one.targets), *permutations(one.subjects, 2))
            if pair[1] in (one.targets or one.subjects)
        }
        used = {
            frozenset(box[base_name(one.id)] for one in (each.dependent, each.primary))
            for each in run(snapshot).colocations
            if ":" not in each.id  # Those of groups and bundles are no constraints.
        }
        assert shown == used or snapshot.configuration.lifetimes, case


def test_user_who_reads_only_a_part_is_given_no_cause(cluster: KeptCluster) -> None:
    cluster.pcs.ok("constraint location site avoids a b c")
    cluster.rest()
    now = situation_of(cluster_of(cluster.pcs.read(), cluster.wall_ms))
    assert graph_of(now).blockages
    assert not graph_of(situation_without_reasons(now.snapshot, now.view)).blockages
