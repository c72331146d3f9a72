"""The comparison with live Pacemaker: its sequences, its judge, and one short run."""

import os
from pathlib import Path

import pytest
from tests.harness.labs import need_lab

from paceline.lab.campaign.copies import Copy
from paceline.lab.comparison.judge import Effect, find_differences, observe
from paceline.lab.comparison.procedures import Action, draw_episodes
from paceline.lab.main import main

NODES = ("worker1", "worker2", "worker3")
ON_1, ON_2 = (("Alone", "worker1"),), (("Alone", "worker2"),)


def differences(ours, theirs):
    return [(found.index, str(found)) for found in find_differences(ours, theirs)]


def copy(service, node, begun_ms, ended_ms=None, *, is_promoted=False):
    return Copy(
        node=node,
        resource=service,
        service=f"Service:{service}",
        is_promoted=is_promoted,
        begun_ms=begun_ms,
        ended_ms=ended_ms,
    )


def test_longer_run_begins_as_a_shorter_one_and_has_every_kind_of_step():
    short, long = draw_episodes(1, NODES, 30), draw_episodes(1, NODES, 1000)
    assert sum(map(len, short)) >= 30
    assert long[: len(short)] == short != draw_episodes(2, NODES, 30)
    assert {step.action for episode in long for step in episode} == set(Action)


def test_each_kind_of_harm_is_reported_for_the_product_that_did_it():
    harmful = [Effect(ended=("Alone",), twice=("Data",), fenced=("worker1",), error="refused")]
    harmless = [Effect(running=ON_1)]
    assert [text for _, text in differences(harmful, harmless)] == [
        "ran twice: Data",
        "fenced: worker1",
        "interrupted: Alone",
        "left down: Alone",
        "failed: refused",
    ]
    assert differences(harmless, harmful) == differences(harmful, harmful) == []


def test_endless_restarts_are_harm_only_if_the_other_product_settles():
    slow, fast = (Effect(ended=("Store",) * count, is_settled=False) for count in (3, 9))
    assert differences([fast, Effect(ended=("Store",))], [slow, Effect()]) == []
    assert (0, "did not settle: the cluster") in differences([fast], [Effect()])


def test_other_node_for_a_service_is_no_harm():
    assert differences([Effect(running=ON_1)], [Effect(running=ON_2)]) == []


def test_move_is_no_harm_if_the_other_product_made_it_earlier():
    moved = Effect(ended=("Alone",), running=ON_2, fenced=("worker1",))
    early, late = [moved, Effect(running=ON_2)], [Effect(running=ON_1), moved]
    assert differences(late, early) == []
    assert differences(early, late) == [(0, "fenced: worker1"), (0, "interrupted: Alone")]


def test_instances_of_a_clone_are_no_second_copy_but_two_primaries_are():
    copies = [
        copy("Alone", "worker1", 1, 5),
        copy("Store", "worker1", 2),
        copy("Store", "worker1", 3, 30, is_promoted=True),
        copy("Store", "worker2", 11),
        copy("Store", "worker2", 20, is_promoted=True),
    ]
    assert observe(copies, since_ms=10) == Effect(
        ended=("promoted Store",),
        running=(("Store", "worker1"), ("Store", "worker2"), ("promoted Store", "worker2")),
        twice=("promoted Store",),
    )


@pytest.mark.lab
@pytest.mark.long
@pytest.mark.large
def test_paceline_does_no_more_harm_than_pacemaker(tmp_path, capsys):
    need_lab()
    if not Path("/usr/sbin/pacemakerd").exists():
        pytest.skip("Pacemaker is not installed (./dev test --all installs it)")
    words = ["--name", f"beside-{os.getpid()}", "--seed", "5701", "--output", str(tmp_path)]
    status = main(["campaign", "--beside-pacemaker", "--nodes", "3", "--steps", "8", *words])
    told = capsys.readouterr().out
    assert status == 0, told
    for record in tmp_path.glob("*/*.jsonl"):
        assert '"fenced":["worker2"]' in record.read_text()
    assert "Paceline 2.2: kill Corosync on worker2" in told
