"""What people are told of the past, after things whose times are known."""

import bz2
import json
import re
import tarfile
from datetime import datetime
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.commands.command_line import TerminalInMemory
from tests.history.kept_cluster import KeptCluster, Prompt

from paceline.cib.features.fence_tests import NOT_OVER, mark
from paceline.cib.tree import parse_cib, serialize
from paceline.commands.dispatch.run import Session, run_words
from paceline.commands.request.history import read_time_ms
from paceline.display.history import episode_line
from paceline.foresight.input import snapshot_of_input
from paceline.replica.requests import (
    ClearHistory,
    DeclareFailed,
    FenceNode,
    SetAttributes,
    Shutdown,
)
from paceline.scheduler import schedule


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    return KeptCluster(tmp_path)


@pytest.fixture(scope="module")
def night(tmp_path_factory: pytest.TempPathFactory) -> KeptCluster:
    """b lost its power (episode 5) and came back."""
    cluster = KeptCluster(tmp_path_factory.mktemp("night"))
    cluster.cut_power("b")
    cluster.settle()
    cluster.then = f"@{cluster.wall_ms / 1000}"
    cluster.said = {words: cluster.pcs.ok(f"why {words}") for words in ("web", "ip a", "b")}
    cluster.rest()
    cluster.start("b")
    cluster.rest()
    return cluster


def last_line(cluster: KeptCluster) -> str:
    return cluster.pcs.ok("history").splitlines()[-1].split("  ")[-1]


def test_fail_over_is_one_line(night: KeptCluster) -> None:
    told = "b was lost -> fenced b; started ip, web on c; web down for 3.8 s, ip for 3.5 s\n"
    assert told in night.pcs.ok("history")


def test_fail_over_is_drawn_to_scale(night: KeptCluster) -> None:
    lines = night.pcs.ok("history show 5").splitlines()
    assert lines[1:10] == [
        "      at     took  0                        3.8 s",
        "   0.000          |*                             | b was lost",
        "   0.000    2.2 s |#################             | detect the node failure (Corosync"
        " timeouts)",
        "   2.200     0 ms |                 #            | schedule actions (decision 5.1)",
        "   2.200    1.0 s |                 ########     | fence b",
        "   3.200   300 ms |                         ###  | start ip on c, after fence b",
        "   3.500   300 ms |                            ##| start web on c, after start ip",
        "   0.000    3.5 s |============================  | ip down, then running on c",
        "   0.000    3.8 s |==============================| web down, then running on c",
    ]
    assert "It will start once b is fenced" in lines[-2]
    phases = dict(json.loads(night.pcs.ok("history show 5 --json"))["phases"])
    assert phases == {"notice": 2200, "decide": 0, "fence": 1000, "start": 600}


@pytest.mark.parametrize("node", ["a", "b"])
def test_why_at_says_what_was_said_then_also_on_the_lost_node(
    night: KeptCluster, node: str
) -> None:
    pcs = Prompt(night, node)
    for words, said in night.said.items():
        assert pcs.ok(f"why {words} --at {night.then}") == said != pcs.ok(f"why {words}")


def test_why_at_a_time_of_probing_does_not_call_a_running_resource_stopped(tmp_path: Path) -> None:
    class SlowProbes(KeptCluster):
        is_slow = False

        def _run(self, operation):
            return None if self.is_slow else super()._run(operation)

    cluster = SlowProbes(tmp_path)
    cluster.is_slow = True
    cluster.ask("a", ClearHistory(only_failed=False, resources=("web",), user="ann", origin="a"))
    cluster.rest()
    assert "is started on b" in cluster.pcs.ok(f"why web --at @{cluster.wall_ms / 1000}")
    refresh = cluster.pcs.ok("history").splitlines()[-1].split()[0]
    assert "Next: probe on a, probe on b" in cluster.pcs.ok(f"why web --at {refresh}")


@pytest.mark.parametrize("node", ["a", "b"])
def test_why_of_a_node_that_is_back_says_why_it_was_fenced(night: KeptCluster, node: str) -> None:
    pcs = Prompt(night, node)
    assert re.match("b was last fenced at .* because it stopped responding", pcs.ok("why b"))
    incident = json.loads(pcs.ok("why b --json"))["last_fenced"]["incident"]
    assert "fence b" in pcs.ok(f"history show {incident}")
    assert "last fenced" not in pcs.ok("why c")


def test_fenced_node_says_why_by_incident_and_while_its_cluster_is_off(
    cluster: KeptCluster,
) -> None:
    cluster.failing.add(("stop", "b"))
    cluster.pcs.ok("node standby b")
    cluster.cut_power("b")
    cluster.rest()
    for said in (Prompt(cluster, "b").ok("why b"), cluster.pcs.ok("why b --at 5")):
        assert "because web failed to stop on b" in said.splitlines()[0]
    assert "b will be fenced (reboot)" in said and "paceline release" not in said
    assert "not currently running" in Prompt(cluster, "b")("why web")[2]


def test_terminal_is_told_what_another_nodes_number_means(night: KeptCluster) -> None:
    terminal = TerminalInMemory()
    session = Session(program="pcs", user="root", cwd="/", environment={}, is_terminal=True)
    run_words(["history"], session=session, terminal=terminal, make_ports=Prompt(night, "b")._ports)
    assert "a/5 is incident 5 in the history of a" in terminal.screen
    assert terminal.shown_out.split() == Prompt(night, "b").ok("history").split()


def test_node_that_was_away_lists_what_it_missed_once(night: KeptCluster) -> None:
    names = [line.split()[0] for line in Prompt(night, "b").ok("history").splitlines()]
    assert names == ["1", "2", "3", "4", "a/5", "5"]
    assert "fence b" in Prompt(night, "b").ok("history show a/5")


def test_node_that_is_back_before_the_fail_over_ends_lists_it_too(cluster: KeptCluster) -> None:
    cluster.cut_power("b")
    cluster.settle()
    cluster.tick(500)
    cluster.start("b")
    cluster.rest()
    assert "b was lost" in Prompt(cluster, "b").ok("history")


def test_outage_counts_from_the_fencing_of_a_node_that_is_back_before_it_is_missed(
    cluster: KeptCluster,
) -> None:
    cluster.ask("a", FenceNode(target="b", task="reboot", client="pcs"))
    cluster.settle()
    cluster.tick(700)
    cluster.reboot_unseen("b")
    cluster.rest()
    assert "web down for 1.6 s" in last_line(cluster)


def test_node_that_has_written_nothing_since_its_boot_asks_the_others(cluster: KeptCluster) -> None:
    cluster.cut_power("b")
    cluster.rest()
    before = cluster.keepers["b"]
    cluster.start("b")
    cluster.rest()
    cluster.keepers["b"] = before
    assert "b was lost" in Prompt(cluster, "b").ok("history")


def test_every_member_has_the_very_input_of_each_decision(night: KeptCluster) -> None:
    past = night.past("c")
    steps = [step for head in past.episodes() for step in past.episode(head.number).decisions]
    kept = [
        replace(past.decided_on(step.moment).status, now_ms=0, local_node="a") for step in steps
    ]
    given = [replace(status, now_ms=0) for status in night.inputs]
    assert len(kept) >= 6
    assert all(status in given for status in kept)


def test_reader_of_events_goes_on_where_he_stopped(night: KeptCluster) -> None:
    whole = json.loads(night.pcs.ok("events --after 0 --json"))
    lost = next(event for event in whole["events"] if event["kind"] == "node-lost")
    rest = json.loads(night.pcs.ok(f"events --after {lost['number']} --json"))["events"]
    assert rest == whole["events"][lost["number"] :]
    fenced = next(event for event in rest if event["kind"] == "fenced")
    assert (fenced["cause"], fenced["episode"], fenced["node"]) == ("b was lost", 5, "b")
    assert night.pcs.ok(f"events --after {whole['last']}") == ""


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("why web --at soon", "is not a valid time"),
        ("why web --at 25:00", "is not a valid time"),
        ("why web --at @inf", "is not a valid time"),
        ("why web --at 2999-01-01", "is in the future"),
        ("why web --at '2d ago'", "the history has no record of"),
        ("why web --at 5.9", "no scheduler input for decision 5.9"),
        ("why web --at 1", "no resource 'web'"),
        ("history show 99", "incident 99 is not in the history"),
        ("history show x", "is not a valid incident number"),
        ("history export ..", "not a valid file name"),
        ("events --after=-1", "not a valid event number"),
        ("events --after 9999", "comes from another node"),
    ],
)
def test_bad_input_is_refused_in_words(night: KeptCluster, line: str, words: str) -> None:
    status, out, err = night.pcs(line)
    assert (status, out) == (1, "")
    assert words in err


@pytest.mark.parametrize(
    ("text", "meant"),
    [
        ("3:12", "2026-06-02 03:12"),
        ("23:50:10.250", "2026-06-01 23:50:10.250"),
        ("yesterday 03:12", "2026-06-01 03:12"),
        ("90m ago", "2026-06-02 06:30"),
    ],
)
def test_time_is_the_last_that_fits(text: str, meant: str) -> None:
    now, then = (datetime.fromisoformat(each).timestamp() for each in ("2026-06-02 08:00", meant))
    assert read_time_ms(text, round(now * 1000)) == round(then * 1000)


def test_dry_run_tells_the_outage_and_history_what_came_of_it(cluster: KeptCluster) -> None:
    assert "web: more than 600 ms; no timing data" in cluster.pcs.ok("node standby b --dry-run")
    cluster.pcs.ok("node standby b")
    assert "expected" not in last_line(cluster)
    told = cluster.pcs.ok("node standby c --dry-run")
    assert "Expected outage:\n  web: about 800 ms\n  ip: about 400 ms\n" in told
    assert "  web: stays down\nWhy" in cluster.pcs.ok("resource disable web --dry-run")
    cluster.takes_ms["start"] = 1000
    cluster.pcs.ok("node standby c")
    assert last_line(cluster) == (
        "root (pcs on a) put c in standby mode -> started ip, web on a;"
        " web down for 2.2 s (expected 800 ms), ip for 1.1 s"
    )


def test_clone_is_away_only_as_promoted_while_another_instance_runs(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource create db ocf:pacemaker:Dummy promotable --force")
    for node, score in (("c", "10"), ("a", "5")):
        cluster.ask("a", SetAttributes(node=node, values=(("master-db", score),)))
        cluster.rest()
    assert last_line(cluster) == "master-db of c changed to 10 -> promoted db on c"
    assert "outage:\n  db (promoted): " in cluster.pcs.ok("node standby c --dry-run")
    cluster.cut_power("c")
    cluster.rest()
    assert last_line(cluster).endswith("promoted db on a; db (promoted) down for 3.4 s")


def test_failure_is_an_outage_and_its_cleanup_is_none(cluster: KeptCluster) -> None:
    cluster.ask("a", DeclareFailed(resource="web", node="b"))
    cluster.rest()
    assert last_line(cluster) == (
        "web failed on b (declared as failed) -> started web on b; web down for 400 ms"
    )
    cluster.ask("a", ClearHistory(only_failed=False, resources=("web",), user="ann", origin="a"))
    cluster.rest()
    assert last_line(cluster) == "ann (on a) ran a refresh of web"


def test_fencing_that_fails_is_shown_while_it_goes_on(cluster: KeptCluster) -> None:
    cluster.failing.add(("reboot", "b"))
    cluster.cut_power("b")
    for _ in range(5):
        cluster.rest()
    assert "fence b: FAILED, power" in cluster.pcs.ok("history show 5")
    assert last_line(cluster) == "b was lost -> could not fence b; ip, web down; still in progress"


def test_episode_is_over_for_a_node_that_has_left(cluster: KeptCluster) -> None:
    for node in cluster.nodes:
        cluster.ask(node, Shutdown())
    cluster.rest()
    for node in cluster.nodes:
        last = cluster.past(node).episodes()[-1]
        assert (last.causes[-1].text, last.ended_ms > 0) == (f"{node} left", True)


def test_node_that_was_stopped_tells_the_same_story_as_the_others(cluster: KeptCluster) -> None:
    cluster.ask("b", Shutdown())
    cluster.rest()
    own = episode_line(cluster.past("b").episodes()[-1])
    assert "stayed down" not in own and own.endswith("not recorded, because the node stopped")
    cluster.crash("b")
    cluster.rest()
    told = last_line(cluster)
    assert told.endswith("started ip, web on c; web down for 800 ms, ip for 400 ms")
    cluster.start("b")
    cluster.rest()
    on_b = Prompt(cluster, "b")
    assert on_b.ok("history").count("b was asked to stop") == 1 and told in on_b.ok("history")
    assert "web down, then running on c" in on_b.ok("history show 5")


def test_outage_that_a_later_incident_ends_did_not_stay(cluster: KeptCluster) -> None:
    for verb in ("disable", "enable", "disable"):
        cluster.pcs.ok(f"resource {verb} web")
    first, _, last = cluster.pcs.ok("history").splitlines()[-3:]
    assert first.endswith("web down until incident 6") and last.endswith("web stayed down")


def test_changes_are_shown_with_their_values_except_secrets(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource update web trace_file=/a password=sesame-1 --force")
    cluster.pcs.ok("resource update web trace_file=/b password=sesame-2 --force")
    shown = cluster.pcs.ok("history show 6")
    assert (
        "Changed by root (pcs on a):\n  resource web password changed (the values are secret)\n"
        "  resource web trace_file: /a -> /b\n"
    ) in shown
    _, listed, live = cluster.pcs("config checkpoint")
    assert re.fullmatch(
        r"checkpoint 5: date .* UTC  after a change by root \(pcs on a\): .*\(not set\) -> /a",
        listed.splitlines()[-1],
    )
    assert live.endswith("trace_file: /a -> /b\n")
    records = cluster.pcs.ok("history show 6 --json") + cluster.pcs.ok("config checkpoint --json")
    assert '"/b"' in records and "sesame" not in shown + listed + live + records


def test_fencing_test_is_told_as_a_test(cluster: KeptCluster) -> None:
    def set_marks(problem: str, until_ms: int = 0) -> None:
        read = cluster.pcs.read()
        root = parse_cib(read.document)
        mark(root, "c", problem=problem, standby_until_ms=until_ms)
        cluster.pcs.push(serialize(root), based_on=read.version)

    set_marks(NOT_OVER, cluster.wall_ms + 60_000)
    cluster.ask("a", FenceNode(target="c", task="reboot", client="stonith test"))
    cluster.settle()
    cluster.tick(300)
    cluster.crash("c")
    cluster.rest()
    set_marks("")
    told = cluster.pcs.ok("history")
    assert re.search("test of c started.*c went down as it was fenced.*of c ended", told, re.DOTALL)
    assert "was lost" not in told and "standby" not in told


def test_exported_input_has_no_password_and_gives_the_same_decision(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource update ip password=sesame --force")
    cluster.pcs.ok("resource disable web")
    cluster.pcs.ok(f"history export {cluster.folder}/night")
    with tarfile.open(cluster.folder / "night.tar.bz2") as archive:
        files = {each.name: archive.extractfile(each).read() for each in archive if each.isfile()}
    inputs = [bz2.decompress(content) for name, content in files.items() if "pe-input" in name]
    assert not any(b"sesame" in content for content in (*inputs, *files.values()))
    plans = [schedule(snapshot_of_input(content, 0)) for content in inputs]
    done = [[(each.task, each.resource) for each in plan.actions if each.agent] for plan in plans]
    assert list(filter(None, done))[-1] == [("stop", "web")]
    assert "already exists" in cluster.pcs(f"history export {cluster.folder}/night")[2]
