"""One command is one entry of the history, and a fault is never folded into it."""

import json
import re
from functools import partial

import pytest
from msgspec.structs import replace
from tests.commands.service.test_add import WEB, Cluster

from paceline.cib.access.history import Hidden
from paceline.display.history_entries import entry_line, is_worth_listing
from paceline.display.overview.happenings import happening_of
from paceline.display.overview.records import Level
from paceline.history.entries import own_entries
from paceline.model.history import Episode, HistoryEvent, Outage, ServiceEffect, StandbyChange

WHO = "root (paceline on node1)"


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path)


def listed(cluster, command):
    """Run a command, and return the lines that it adds to the history, without number and time."""
    before = cluster.run("paceline history").splitlines()
    cluster.run(command)
    cluster.replicas.rest()
    after = cluster.run("paceline history").splitlines()
    return [each.split("  ")[-1] for each in after[len(before) :]]


def test_each_command_is_one_line_that_speaks_of_the_service(cluster):
    down = r" Down for [\d.]+ m?s\."
    for command, told in (
        (WEB, r"added the web service web at [\d.]+\. web started on node1\."),
        ("paceline service move web node2", rf"asked to move web to node2\. web moved .*{down}"),
        ("paceline resource restart web", rf"asked to restart web\. web .*{down}"),
        ("paceline node standby node1", rf"put node1 in standby mode\. web moved from .*{down}"),
        ("paceline service remove web", r"removed the web service web\. web was stopped on \w+\."),
    ):
        (line,) = listed(cluster, command)
        assert re.fullmatch(f"{re.escape(WHO)} {told}", line)


def test_steps_of_a_command_stay_for_scripts_and_with_full(cluster):
    cluster.run(WEB)
    listed(cluster, "paceline service move web node2")
    moved, cleaned = json.loads(cluster.run("paceline history --json"))["episodes"][-2:]
    assert moved["entry"] == cleaned["entry"] == moved["name"] != cleaned["name"]
    assert "removed the temporary constraint" in cluster.run("paceline history --full")
    shown = cluster.run(f"paceline history show {moved['name']}")
    assert moved["summary"] in shown and "score" not in shown
    assert f"  {cleaned['name']}  " in shown
    assert "Why:" in cluster.run(f"paceline history show {moved['name']} --full")
    detail = json.loads(cluster.run(f"paceline overview incident {moved['name']} --json"))
    assert "web moved from node1 to node2" in detail["title"] and detail["level"] == "off"


def test_why_of_a_service_has_its_last_change_and_no_scores(cluster):
    cluster.run(WEB)
    listed(cluster, "paceline node standby node1")
    said = cluster.run("paceline why web")
    assert said.startswith("web stays on node2 because it is running there.\n")
    assert "node1 cannot run it: the node is in standby." in said
    assert "put node1 in standby mode. web moved from node1 to node2" in said
    assert not re.search("score|rule|marked", said)
    assert "was chosen, with score" in cluster.run("paceline why web --full")


def episodes(*causes):
    """Return one episode a minute, as release 0.6.0 has stored them."""
    found = []
    for number, (kind, text, *changes) in enumerate(causes, start=1):
        at_ms = number * 60_000
        event = HistoryEvent(time_ms=at_ms, kind=kind, text=text, changes=tuple(changes))
        found.append(
            Episode(number=number, kind=kind, began_ms=at_ms, ended_ms=at_ms + 9, causes=(event,))
        )
    return found


def changed(*changes):
    return ("configured", f"{WHO} changed the configuration", *changes)


PATCH = (
    changed("node a paceline-patch set", "node b paceline-patch set"),
    changed("node b standby=on"),
    ("node-left", "b left"),
    ("node-joined", "b joined"),
    changed("node b standby unset"),
    changed("node b paceline-patch changed"),
    changed("node a paceline-patch unset", "node b paceline-patch unset"),
)


def lines(*causes):
    return [entry_line(each) for each in own_entries(episodes(*causes))]


def test_stored_patch_run_is_one_entry():
    assert lines(*PATCH) == [f"{WHO} ran cluster patch for a, b"]
    assert len(lines(*PATCH, *PATCH)) == 2
    assert lines(*PATCH[:-1]) == [f"{WHO} ran cluster patch for a, b (not finished)"]


@pytest.mark.parametrize("other", [("node-lost", "a was lost"), changed("resource x removed")])
def test_fault_or_other_change_during_a_patch_run_has_its_own_entry(other):
    assert lines(*PATCH[:3], other, *PATCH[3:]) == [*lines(*PATCH), *lines(other)]


def test_nodes_that_one_command_stops_are_one_entry():
    first, second = episodes(*(("node-leaving", f"{x} was asked to stop") for x in "ab"))
    first, second = (
        replace(each, causes=(replace(each.causes[0], node=node),))
        for each, node in ((first, "a"), (second, "b"))
    )
    assert len(own_entries([first, replace(second, began_ms=first.ended_ms)])) == 1
    assert len(own_entries([first, second])) == 2


def test_records_of_the_database_agent_are_not_listed():
    agent = changed("node a db-election set, master-db changed", "node b db-rejoined set")
    found = own_entries(episodes(agent, changed("node a rack set")))
    assert [is_worth_listing(each) for each in found] == [False, True]


def test_stored_move_by_a_mark_is_worded_and_has_no_tick():
    (old,) = episodes(("attribute", "paceline-avoid-db of b changed to failed"))
    outage = Outage(resource="db-ip", began_ms=1000, ended_ms=3000, node="a")
    (entry,) = own_entries([replace(old, deeds=("started db-ip on a",), outages=(outage,))])
    assert entry_line(entry).startswith("db failed its check on b -> ")
    assert happening_of(entry).level is Level.WARNING


def test_effect_on_a_hidden_resource_is_hidden():
    effect = ServiceEffect(service="db", resources=("db", "db-ip"), places=("a", "b"))
    episode = replace(episodes(("node-lost", "a was lost"))[0], effects=(effect,))
    assert Hidden(names=frozenset({"other"})).episode(episode).effects == (effect,)
    assert Hidden(names=frozenset({"db-ip"})).episode(episode).effects == ()


@pytest.mark.parametrize(("hidden", "count"), [("other", 1), ("web", 0), ("server", 0), ("b", 0)])
def test_change_of_a_hidden_standby_is_hidden(hidden, count):
    change = StandbyChange(service="web", resource="server", node="b", is_started=True)
    episode = replace(episodes(("node-joined", "b joined"))[0], standbys=(change,))
    assert len(Hidden(names=frozenset({hidden})).episode(episode).standbys) == count


def test_move_that_fails_is_one_line_and_why_says_so_plainly(cluster):
    cluster.run(WEB)
    cluster.replicas.failing = {("start", "node2")}
    cluster.attempt("paceline service move web node2")
    cluster.replicas.rest()
    last = cluster.run("paceline history").splitlines()[-1]
    assert "asked to move web to node2. web failed to start on node2" in last
    assert "node2 cannot run it: it has failed there." in cluster.run("paceline why web")


def test_restart_of_the_server_beside_the_address_is_downtime(cluster):
    cluster.run(f"{WEB} --warm")
    cluster.run("paceline constraint location web avoids node2")
    (line,) = listed(cluster, "crm_resource --fail --resource web-server --node node1")
    assert re.search(r"and was started again on node1\. Down for [\d.]+ m?s\.$", line)


def test_why_of_a_service_that_a_lost_node_keeps_down_names_the_service(tmp_path):
    cluster = Cluster(tmp_path, ("node1", "node2", "node3"))
    cluster.run(f"{WEB} --warm --nodes node1,node2")
    cluster.run("paceline stonith create power fence_dummy pcmk_host_list=node1,node2")
    cluster.run("paceline property set stonith-enabled=true")
    cluster.run("paceline service move web node2")
    cluster.replicas.failing = {("reboot", "node2")}
    cluster.replicas.crash("node2")
    cluster.replicas.rest()
    said = cluster.run("paceline why web")
    assert said.startswith("web is down. The cluster is going to start it on node1.\n")
    assert not re.search(r"web-server:\d|unclean|stickiness", said)


def test_services_of_a_lost_node_share_a_sentence():
    (lost,) = episodes(("node-lost", "a was lost"))
    taken = HistoryEvent(time_ms=1, kind="address-taken-over", text="b took x-ip", resource="x-ip")
    moved = partial(ServiceEffect, was_up=True, is_up=True, places=("a", "b"))
    effects = tuple(moved(service=each, resources=(each, f"{each}-ip")) for each in "wxyz")
    (entry,) = own_entries([replace(lost, causes=(*lost.causes, taken), effects=effects)])
    assert entry_line(entry) == "a was lost. w, x, y and z moved from a to b."


def test_timeline_of_a_service_has_no_internal_attributes(cluster):
    cluster.run(WEB)
    cluster.set_attributes({"paceline-avoid-web": "failed"}, node="node1")
    cluster.replicas.rest()
    name = cluster.run("paceline history").splitlines()[-1].split()[0]
    assert "paceline-avoid" not in cluster.run(f"paceline history show {name}")
    assert "paceline-avoid" in cluster.run(f"paceline history show {name} --full")


def test_why_proposes_no_move_during_a_maintenance(cluster):
    cluster.run(f"{WEB} --warm")
    cluster.run("pcs property set maintenance-mode=true")
    said = cluster.run("paceline why web node2")
    assert "node2 is its standby." in said
    assert "To move it there" not in said


def test_why_of_a_service_and_a_node_has_no_scores(cluster):
    cluster.run(f"{WEB} --warm")
    stays = "web stays on node1 because it is running there.\n"
    said = cluster.run("paceline why web node2")
    assert said.startswith(f"{stays}node2 is its standby.\nTo move it there:  ")
    assert "node2" not in cluster.run("paceline why web node1")
    assert "could run it, with score" in cluster.run(said.rpartition("details:")[2])
    cluster.run("paceline constraint location web avoids node2")
    said = cluster.run("paceline why web node2")
    assert said.startswith(f"{stays}node2 cannot run it: location constraint location-web-node2")
    cluster.run("paceline constraint location web avoids node1")
    cluster.replicas.rest()
    for line, nodes in (("why web", ["node1", "node2"]), ("why web node2", ["node2"])):
        said = cluster.run(f"paceline {line}").partition("Problem:")[0]
        assert re.findall(r"(\w+) cannot run it: location constraint", said) == nodes
        assert "score" not in said


def test_standby_that_leaves_and_returns_is_told_by_its_service(cluster):
    cluster.run(f"{WEB} --warm")
    (left,) = listed(cluster, "paceline node standby node2")
    assert left.endswith("put node2 in standby mode. web stopped as a standby on node2.")
    (back,) = listed(cluster, "paceline node unstandby node2")
    assert back.endswith("out of standby mode. web started as a standby on node2.")
    assert "added the web service web" in cluster.run("paceline why web")


def test_trouble_of_a_node_is_told_once_for_all_its_services():
    (marked,) = episodes(("attribute", "paceline-avoid-x of a changed to cut-off"))
    trouble = "lost its network on a (the default route is gone)"
    moved = partial(ServiceEffect, was_up=True, is_up=True, places=("a", "b"), troubles=(trouble,))
    effects = tuple(moved(service=each, resources=(each,)) for each in "xy")
    (entry,) = own_entries([replace(marked, effects=effects)])
    told = "x and y lost their network on a (the default route is gone) and moved to b."
    assert entry_line(entry) == told


def test_start_without_quorum_has_no_tick():
    (alone,) = episodes(("began", "a joined the cluster"))
    (entry,) = own_entries([replace(alone, deeds=("started x on a",), had_quorum=False)])
    assert happening_of(entry).level is Level.OFF


def test_init_is_one_entry_and_later_changes_have_their_own():
    devices = changed("resource fence-a added", "resource fence-b added")
    first = ("node a added", "node b added", "properties added")
    found = episodes(
        ("began", "a joined the cluster"),
        ("configured", "hacluster (crmd on a) changed the configuration", *first),
        ("node-joined", "b joined"),
        devices,
        changed("properties stonith-timeout set"),
    )
    found[1] = replace(found[1], causes=(replace(found[1].causes[0], user="hacluster"),))
    created, later = map(entry_line, own_entries(found))
    assert created.startswith(f"the cluster of a, b was created; {WHO} changed the configuration")
    assert "fence-b" in created and "stonith-timeout" in later


def test_service_that_is_still_down_has_no_downtime_although_one_part_is_back():
    (episode,) = episodes(("quorum-gained", "quorum was gained"))
    effect = ServiceEffect(service="db", resources=("db-clone", "db", "db-ip"))
    standby = Outage(resource="db", began_ms=1000, ended_ms=episode.ended_ms, node="a")
    (entry,) = own_entries([replace(episode, effects=(effect,), outages=(standby,))])
    assert entry_line(entry) == "quorum was gained. db did not come up in this incident."
    (entry,) = own_entries([replace(episode, effects=(effect,), deeds=("started db on a",))])
    assert happening_of(entry).level is Level.WARNING


def test_end_of_a_maintenance_is_one_entry(cluster):
    cluster.run(WEB)
    cluster.run("paceline service maintenance web")
    cluster.run("paceline service unmaintenance web")
    *_, began, ended = cluster.run("paceline history").splitlines()
    assert began.endswith("put web in maintenance")
    assert ended.endswith("  root (paceline on node1) ended the maintenance of web")


def test_refresh_long_before_the_end_of_a_maintenance_is_its_own_entry(cluster):
    cluster.run(WEB)
    cluster.run("paceline service maintenance web")
    cluster.run("paceline resource refresh web")
    cluster.replicas.rest()
    cluster.replicas.tick(60_000)
    cluster.run("paceline service unmaintenance web")
    assert cluster.run("paceline history").count("ran a refresh") == 1


@pytest.mark.parametrize("step", [1, -1])
def test_confirmation_that_regains_quorum_is_one_entry(step):
    causes = (("quorum-gained", "quorum was gained"), ("node-confirmed", "b is down, confirmed"))
    first, second = episodes(*causes[::step])
    (entry,) = own_entries([replace(first, ended_ms=second.began_ms - 500), second])
    assert entry_line(entry) == "b is down, confirmed"


def of_web(number, at_ms, *causes, **fields):
    """Return an episode. `causes` are kinds with texts, and the other fields are of its effect."""
    outages, had_quorum = fields.pop("outages", ()), fields.pop("had_quorum", True)
    events = tuple(
        HistoryEvent(time_ms=at_ms, kind=kind, text=text, node="a", resource=resource)
        for kind, text in causes
        for resource in ["web-server" * (kind == "resource-failed")]
    )
    return Episode(
        number=number,
        kind=events[0].kind,
        began_ms=at_ms,
        ended_ms=at_ms + 9,
        causes=events,
        outages=outages,
        had_quorum=had_quorum,
        effects=(ServiceEffect(service="web", resources=("web", "web-server"), **fields),),
    )


DOWN = Outage(resource="web-server", began_ms=1000)
FAILED = ("resource-failed", "web-server failed to start on a")
RETRY = ("reconsidered", "web-server is tried again on a, because no other node can run it")
FAILS = {"troubles": ("failed to start on a",), "is_fault": True}


def test_retries_belong_to_the_entry_of_their_fault():
    back = (replace(DOWN, ended_ms=9000),)
    found = [
        of_web(1, 1000, FAILED, outages=(DOWN,), was_up=True, places=("a",), **FAILS),
        of_web(2, 3000, RETRY, FAILED, **FAILS),
        of_web(3, 9000, RETRY, outages=back, is_up=True, places=("a",)),
    ]
    (down,), (over,) = (map(entry_line, own_entries(each)) for each in (found[:2], found))
    assert down == "web failed to start on a and stayed down."
    assert over == "web failed to start on a and was started again on a. Down for 8.0 s."
    lost = of_web(2, 3000, RETRY, ("node-lost", "b was lost"), **FAILS)
    assert len(own_entries([found[0], lost])) == 2


@pytest.mark.parametrize("order", [1, -1])
def test_crash_of_corosync_and_its_return_are_one_entry(order):
    lost = (("corosync-lost", "Corosync crashed"), ("quorum-lost", "quorum was lost"))
    crash = of_web(1, 1000, *lost, outages=(DOWN,), had_quorum=False, was_up=True, places=("a",))
    joined = (("node-joined", "b joined"), ("quorum-gained", "quorum was gained"))
    over = (replace(DOWN, ended_ms=3000),)
    back = of_web(2, 3000, *joined, outages=over, is_up=True, places=("b",))
    (line,) = map(entry_line, own_entries([crash, back][::order]))
    assert line == "Corosync crashed. web moved from a to b. Down for 2.0 s."
    assert len(own_entries([crash, of_web(2, 60_000, *joined)])) == 2
