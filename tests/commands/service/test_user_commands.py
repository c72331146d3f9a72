"""The options for a service's own commands, as the administrator sees them."""

import json
import shlex
from itertools import cycle

import pytest
from tests.commands.service.test_add import NODES, Cluster
from tests.commands.service.test_own_answers import publish_watched
from tests.services.still_cluster import StillCluster

from paceline.api.web.commands import find_action
from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.observation import Answer, Outcome
from paceline.model.service.user_commands import parse_command
from paceline.model.snapshot import Snapshot
from paceline.ports.host_calls import HostChanged, RunProgram
from paceline.problems.finder import find_problems, known_from
from paceline.services.questions import Publish

ADDRESS = "paceline service add address vip --address 192.168.222.30/24 --stateless"
UNIT = "paceline service add unit vip --unit redis-server --address 192.168.222.30/24 --warm"
CHECK, TEST = "--check-command 'ask \"a b\"'", "--test-command 'lint all'"
UPDATE = "paceline service update vip"


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    for node in NODES:
        cluster.system(node).programs |= {"ask", "lint", "tell"}
        fail(cluster, node, "")
    return cluster


def fail(cluster, node, program, when=lambda: True):
    def run(asked):
        if asked.argv[0] == program and when():
            return HostChanged(status=9, err="first line\nlast line\n")
        return HostChanged(out="CanReload=yes\n" * ("--property=CanReload" in asked.argv))

    cluster.system(node).run = run


def shown(cluster):
    return json.loads(cluster.run("paceline service show vip --json"))


@pytest.mark.parametrize(
    "text",
    ["", "a | b", "a >x", "a && b", "a; b", "a $X", "a 'b", "./a", "X=1 a", "a\nb", "a" * 2001],
)
def test_text_that_is_no_plain_command_is_refused(text):
    with pytest.raises(ValueError, match="command"):
        parse_command(text)


def test_quoted_operators_are_arguments():
    assert parse_command("sh -c 'a | b' ^x$ /?a&b") == ("sh", "-c", "a | b", "^x$", "/?a&b")


def test_bad_options_change_nothing(cluster):
    cluster.system("node2").programs.discard("tell")
    for options, message in (
        ("--on-active 'tell a|b'", "without a shell"),
        ("--on-standby tell", "--on-standby cannot be run on node2"),
        ("--check-user root", "--check-user needs --check-command"),
        (f"{CHECK} --check-interval 1ms", "not a duration"),
    ):
        assert message in cluster.refused(f"{ADDRESS} {options}")


def test_variable_that_no_shell_expands_gets_a_warning_whose_advice_works(cluster):
    cluster.system("node1").programs.add("sh")
    cluster.system("node2").programs.add("sh")
    assert "sh -c 'tell $STATE'" in cluster.refused(f"{ADDRESS} --on-active 'tell $STATE'")
    advice = """sh -c 'tell "$STATE"'"""
    assert advice in cluster.run(f"""{ADDRESS} --on-active 'tell "$STATE"'""")
    assert "without a shell" not in cluster.run(f"{UPDATE} --on-active {shlex.quote(advice)}")


def test_verify_names_the_cause_if_a_command_can_no_longer_start(cluster):
    cluster.run(f"{ADDRESS} {CHECK} {TEST} --on-active tell")
    for option, program in (("on-active", "tell"), ("test-command", "lint")):
        fail(cluster, "node2", program)
        cluster.system("node2").programs.remove(program)
        assert f"--{option} cannot be run on node2" in cluster.run("paceline service verify vip", 1)
        cluster.system("node2").programs.add(program)


def test_commands_are_changed_removed_and_survive_an_export(cluster):
    line = f"{ADDRESS} {CHECK} --on-active 'tell it'"
    cluster.run(line)
    assert "already configured" in cluster.run(line)
    assert "as the user nobody" in cluster.run("paceline service show vip")
    before = shown(cluster)["options"]
    cluster.run("paceline cluster export > saved.yaml")
    assert "--check-command none" in cluster.refused("paceline service check remove vip")
    fail(cluster, "node1", "lint")
    assert "fails on node1 (exit status 9" in cluster.run(f"{UPDATE} --check-command 'lint x'", 1)
    cluster.run(f"{UPDATE} --check-command none --on-active none")
    assert shown(cluster)["check"] is None
    cluster.run("paceline cluster apply saved.yaml --yes")
    assert shown(cluster)["options"] == before
    assert shown(cluster)["check"]["command"]["argv"] == ["ask", "a b"]
    by_hand = "pcs resource meta vip paceline-service-options=on-active=./x"
    assert "invalid --on-active" in cluster.refused(by_hand)
    assert find_action(["service", "update", "--on-active=tell", "vip"])


@pytest.mark.parametrize("add", [ADDRESS, f"{UNIT} --stateless"])
def test_node_on_which_the_check_fails_gets_no_address(cluster, add):
    cluster.run(f"{add} {CHECK}")
    fail(cluster, "node2", "ask")
    for target in ("", "node2"):
        said = cluster.run(f"paceline service move vip {target}", 1)
        assert "the check command fails on node2 (exit status 9: last line)" in said
    assert shown(cluster)["stateless"]["successor"] == "node2"
    cluster.run("attrd_updater -N node2 -n paceline-avoid-vip -U check-fails")
    assert shown(cluster)["stateless"]["successor"] is None


def test_only_two_failed_runs_in_a_row_count(cluster):
    cluster.run(f"{ADDRESS} {CHECK}")
    fail(cluster, "node2", "ask", cycle((True, False)).__next__)
    cluster.run("paceline service verify vip")
    still = StillCluster(cluster_of(cluster.replicas.pcs.read(), 0)).wait(3)
    still.effects.clear()
    runs = {node: cycle((Outcome.ERROR, Outcome.SERVED)) for node in NODES}
    still.answer = lambda node, _: next(runs[node])
    assert not [each for _, each in still.wait(10).effects if isinstance(each, Publish)]
    runs["node1"] = cycle((Outcome.ERROR,))
    assert still.seconds_until_marked(5)
    assert not still.mark("node2")


def test_node_on_which_the_check_fails_is_marked_while_failover_is_off(cluster):
    cluster.run(f"{ADDRESS} {CHECK}")
    cluster.run("paceline service check failover vip off")
    still = StillCluster(cluster_of(cluster.replicas.pcs.read(), 0)).wait(3)
    usual, still.answer = still.answer, lambda *_: Outcome.ERROR
    assert (still.wait(4).mark("node1"), still.mark("node2")) == ("", "check-fails")
    cluster.run("attrd_updater -N node2 -n paceline-avoid-vip -U check-fails")
    assert shown(cluster)["stateless"]["successor"] is None
    still.answer = usual
    assert not still.wait(4).mark("node2")


@pytest.mark.parametrize(
    ("passes_s", "outcome", "code", "mark"),
    [
        (3, Outcome.ERROR, "check-failed", "check-fails"),
        (0, Outcome.ERROR, "check-never-passed", ""),
        (3, Outcome.CHECKER, "checker-failed", "check-fails"),
    ],
)
def test_failure_on_all_nodes_is_reported_with_its_last_line(
    cluster, passes_s, outcome, code, mark
):
    cluster.run(f"{ADDRESS} {CHECK}")
    still = StillCluster(cluster_of(cluster.replicas.pcs.read(), 0)).wait(passes_s)
    still.answer = lambda *_: Answer(outcome=outcome, text="last line")
    now = Snapshot(configuration=still.snapshot.configuration, status=still.wait(6).status)
    titles = {each.code: each.title for each in find_problems(known_from(now))}
    assert titles[code] == "the check command of vip fails on node1 (last line)"
    assert (still.mark("node1"), still.mark("node2")) == ("", mark)


def test_ready_says_when_nothing_was_tested_and_a_failed_test_prevents_a_restart(cluster):
    cluster.run(UNIT)
    assert "configuration was not tested" in cluster.run("paceline service verify vip")
    cluster.run(f"{UPDATE} {TEST}")
    assert "not tested" not in cluster.run("paceline service verify vip")
    fail(cluster, "node1", "lint")
    said = cluster.run("paceline service restart vip", 1)
    assert "nothing was restarted, because the test command fails on node1" in said
    assert "last line" in said


@pytest.mark.parametrize("failing", ["lint", "ask"])
def test_sync_reloads_the_unit_and_is_taken_back_if_a_command_fails(cluster, tmp_path, failing):
    source, copy = (tmp_path / node / "root/etc/app/app.conf" for node in NODES)
    for node, path in zip(NODES, (source, copy), strict=True):
        cluster.system(node).folder = tmp_path / node
        path.parent.mkdir(parents=True)
    source.write_text("good")
    cluster.run(f"{UNIT} {TEST} {CHECK}")
    cluster.run("paceline service files add vip /etc/app")
    cluster.run("paceline service sync vip")
    assert (
        RunProgram(argv=("systemctl", "reload", "redis-server")) in cluster.system("node2").changes
    )
    source.write_text("broken")
    fail(cluster, "node2", failing, lambda: copy.read_text() == "broken")
    assert "last line" in cluster.run("paceline service sync vip", 1)
    assert copy.read_text() == "good"


def test_periodic_examination_repeats_the_check_only_if_the_watch_has_seen_it_fail(cluster):
    cluster.run(f"{ADDRESS} {CHECK}")
    fail(cluster, "node1", "ask")
    for outcome, status in ((Outcome.SERVED, 0), (Outcome.ERROR, 1)):
        publish_watched(cluster, "vip", {"node1": outcome, "node2": Outcome.SERVED})
        cluster.run("paceline service verify --local --routine", status)
        cluster.run("paceline service verify", 1)
