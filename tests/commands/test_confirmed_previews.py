"""A confirmed preview does what it showed, or is refused."""

import shlex

import pytest
from tests.commands.examples import example_cluster
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.service.hosts_with_postgresql import install_postgresql

from paceline.api.command_server import _names_a_file
from paceline.commands.dispatch import previewed
from paceline.model.text.previews import AS_PREVIEWED, OUTDATED, preview_code

MOVE = "resource move website"


@pytest.fixture
def cluster(tmp_path):
    return ExampleCluster(tmp_path)


def confirmed(cluster, command, *options):
    """Show the preview now, and return the line that confirms it."""
    terminal, words = example_cluster.Terminal(None), ("--dry-run", *options, *shlex.split(command))
    session = example_cluster.Session(program="pcs", user="root", cwd="/", environment={})
    assert not example_cluster.run_words(
        words, session=session, terminal=terminal, make_ports=cluster._ports
    ), terminal.screen
    code = preview_code((terminal.shown_out + terminal.shown_err).splitlines())
    return f"pcs {AS_PREVIEWED}{code} {command}"


def place(cluster):
    return cluster.run("crm_resource --locate --resource website").split()[-1]


def test_move_is_refused_after_somebody_else_has_made_it(cluster):
    line = confirmed(cluster, MOVE)
    cluster.run(f"pcs {MOVE}")
    there = place(cluster)
    assert OUTDATED in cluster.run(line, 1)
    assert place(cluster) == there


def test_move_is_refused_if_another_one_comes_between_the_check_and_the_change(
    cluster, monkeypatch
):
    line, places = confirmed(cluster, MOVE), []

    def overtake(lines):
        cluster.run(f"pcs {MOVE}")
        places.append(place(cluster))
        return preview_code(lines)

    monkeypatch.setattr(previewed, "preview_code", overtake)
    assert "has moved to" in cluster.run(line, 1)
    assert [place(cluster)] == places


def test_standby_is_refused_if_it_would_now_move_more(cluster):
    other = next(each for each in example_cluster.NODES if each != place(cluster))
    line = confirmed(cluster, f"node standby {other}")
    cluster.run(f"pcs {MOVE} {other}")
    assert OUTDATED in cluster.run(line, 1)
    assert "standby" not in cluster.run("pcs status nodes").replace("Standby", "")


@pytest.mark.parametrize(
    "command",
    [
        "service add postgresql new --address 192.168.222.61/24 --port 5433",
        "service switchover pg node2",
        "service restart pg",
        "service remove pg",
        "service maintenance pg",
        "node standby node1 --lifetime=1h",
        "stonith fence node3",
        MOVE,
    ],
)
def test_time_attributes_and_other_resources_refuse_nothing(cluster, command):
    install_postgresql(cluster)
    cluster.run("paceline service add postgresql pg --address 192.168.222.60/24")
    line = confirmed(cluster, command)
    cluster.replicas.tick(61_000)
    cluster.run("pcs node attribute node1 agent-state=7")
    cluster.run("pcs resource create other ocf:pacemaker:Dummy --disabled")
    assert OUTDATED not in cluster.attempt(line)[1]


def test_undo_is_refused_only_for_what_it_would_now_do(cluster):
    cluster.run("pcs resource disable db")
    line = confirmed(cluster, "config undo", "--json")
    cluster.run("pcs resource disable website")
    assert OUTDATED in cluster.run(line, 1)
    line = confirmed(cluster, "config batch --json 'resource enable db'")
    cluster.run("pcs node attribute node1 agent-state=7")
    cluster.run(line)


def test_code_does_not_hide_a_file_from_the_api_service():
    assert _names_a_file((f"{AS_PREVIEWED}0", "resource", "disable", "db", "-f", "cib.xml"))


@pytest.mark.parametrize(("meanwhile", "is_refused"), [("move", True), ("attribute", False)])
def test_yes_to_a_fencing_test_holds_only_for_what_was_shown(
    cluster, monkeypatch, meanwhile, is_refused
):
    node = next(each for each in ("node2", "node3") if each != place(cluster))
    lines = {"move": f"pcs {MOVE} {node}", "attribute": "pcs node attribute node1 agent-state=7"}

    def think(*_, **__):
        cluster.run(lines[meanwhile])
        return "y"

    monkeypatch.setattr(example_cluster.Terminal, "ask", think)
    status, said = cluster.attempt(f"pcs stonith test {node}")
    assert (OUTDATED in said, status) == (is_refused, int(is_refused)), said


@pytest.mark.safety("0.8.0")
def test_node_that_answers_by_the_time_of_the_yes_is_not_confirmed_to_be_off(cluster, monkeypatch):
    cluster.run("pcs stonith disable ipmi3")
    cluster.lose("node3")

    def think(*_, **__):
        cluster.network.silent.clear()
        return "y"

    monkeypatch.setattr(example_cluster.Terminal, "ask", think)
    assert "node3 is not off" in cluster.run("pcs stonith confirm node3", 1)
