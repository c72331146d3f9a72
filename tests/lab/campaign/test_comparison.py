"""The comparison with live Pacemaker: its sequences, its judge, and one short run."""

import os
import re
from pathlib import Path

import pytest
from tests.harness.labs import need_lab

from paceline.lab.campaign.copies import Copy
from paceline.lab.comparison.configuration import find_changes
from paceline.lab.comparison.judge import Effect, Harm, find_differences, observe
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


@pytest.mark.parametrize("seed", range(20))
def test_every_run_begins_with_the_loss_of_a_node(seed):
    losses = {Action.KILL_COROSYNC, Action.POWER_CUT, Action.HANG, Action.PARTITION}
    (first,) = draw_episodes(seed, NODES, 1)
    assert first[0].action in losses
    assert len(first[0].nodes) == 1


@pytest.mark.parametrize("seed", range(20))
def test_second_episode_loses_a_node_while_the_fence_devices_are_slow(seed):
    slow, loss, repair, _ = draw_episodes(seed, NODES, 4)[1]
    assert (slow.action, repair.action) == (Action.SLOW_FENCING, Action.REPAIR)
    assert int(slow.words) >= 3
    assert len(loss.nodes) == 1


def test_each_kind_of_harm_is_reported_for_the_product_that_did_it():
    harmful = [Effect(ended=("Alone",), fenced=("worker1",), error="refused")]
    harmless = [Effect(running=ON_1)]
    assert [text for _, text in differences(harmful, harmless)] == [
        "fenced: worker1",
        "interrupted: Alone",
        "left down: Alone",
        "failed: refused",
    ]
    assert differences(harmless, harmful) == [(0, "left running: Alone")]
    assert differences(harmful, harmful) == []


def test_second_copy_is_harm_even_if_the_other_product_has_one_too():
    both = [Effect(twice=("Data",))]
    assert differences(both, both) == [(0, "ran twice: Data")]


def test_endless_restarts_are_harm_only_if_the_other_product_settles():
    slow, fast = (Effect(ended=("Store",) * count, is_settled=False) for count in (3, 9))
    assert differences([fast, Effect(ended=("Store",))], [slow, Effect()]) == []
    assert (0, "did not settle: the cluster") in differences([fast], [Effect()])


def test_endless_restarts_of_one_service_excuse_no_harm_to_another():
    theirs = Effect(ended=("Store",) * 9, running=(*ON_1, ("Store", "worker1")), is_settled=False)
    assert differences([Effect(ended=("Alone", "Store"))], [theirs]) == [
        (0, "interrupted: Alone"),
        (0, "left down: Alone"),
    ]


def test_other_node_for_a_service_is_reported_once_while_it_lasts():
    here, there = Effect(running=ON_1), Effect(running=ON_2)
    assert differences([here] * 4, [there, there, here, there]) == [
        (0, "placed elsewhere: Alone"),
        (3, "placed elsewhere: Alone"),
    ]


def test_fencing_of_another_node_is_harm():
    ours, theirs = Effect(fenced=("worker1",)), Effect(fenced=("worker2",))
    assert differences([ours], [theirs]) == [(0, "fenced: worker1")]


def test_much_later_fencing_is_harm():
    def fencing(after_ms):
        return [Effect(fenced=("worker1",), fenced_after_ms={"worker1": after_ms})]

    assert differences(fencing(65_000), fencing(11_000)) == [(0, "fenced later: worker1")]
    assert differences(fencing(14_000), fencing(11_000)) == []


def test_second_fencing_of_a_node_is_harm():
    ours, theirs = Effect(fenced=("worker1",) * 2), Effect(fenced=("worker1",))
    assert differences([ours], [theirs]) == [(0, "fenced: worker1")]


def test_configuration_that_only_we_cannot_show_is_reported():
    (found,) = find_differences([Effect(changes=None)], [Effect()])
    assert found.harm is Harm.CONFIGURED


def test_second_copy_of_a_constraint_is_a_change():
    ban = '<rsc_location rsc="g" node="worker3" score="-INFINITY"/>'
    assert len(find_changes(configuration(ban), configuration(ban * 2))) == 1


def test_earlier_harm_of_the_other_product_excuses_nothing():
    harm = Effect(ended=("Alone",), fenced=("worker1",))
    assert differences([Effect(), harm], [harm, Effect()]) == [
        (1, "fenced: worker1"),
        (1, "interrupted: Alone"),
    ]


def test_much_longer_downtime_is_harm():
    def failover(downtime_ms):
        copies = [copy("Alone", "worker1", 1, 20), copy("Alone", "worker2", 20 + downtime_ms)]
        return [observe(copies, since_ms=10)]

    assert differences(failover(39_000), failover(8_000)) == [(0, "down for longer: Alone")]
    assert differences(failover(12_000), failover(8_000)) == []


def configuration(constraints="", meta="", members=("a", "b"), properties=""):
    first, second = members
    return f"""<configuration>
        <crm_config><cluster_property_set>{properties}</cluster_property_set></crm_config>
        <resources><group id="g">
            <primitive id="{first}"/><primitive id="{second}"/>{meta}
        </group></resources>
        <constraints>{constraints}</constraints>
    </configuration>"""


def test_ids_empty_sets_and_the_properties_of_a_product_are_no_change():
    ban = '<rsc_location id="{}" rsc="g" node="worker3" score="-INFINITY"/>'
    now = configuration(
        ban.format("two"),
        meta='<meta_attributes id="g-meta"/>',
        properties='<nvpair id="x" name="last-lrm-refresh" value="1"/>',
    )
    assert find_changes(configuration(ban.format("one")), now) == ()


@pytest.mark.parametrize(
    "changed",
    [
        configuration('<rsc_location id="ban" rsc="g" node="worker3" score="-INFINITY"/>'),
        configuration(
            meta='<meta_attributes><nvpair name="priority" value="1"/></meta_attributes>'
        ),
        configuration(members=("b", "a")),
    ],
)
def test_change_that_only_one_product_has_is_reported_for_both(changed):
    one, other = [Effect(changes=find_changes(configuration(), changed))], [Effect()]
    for ours, theirs in ((one, other), (other, one)):
        assert [found.harm for found in find_differences(ours, theirs)] == [Harm.CONFIGURED]
    assert differences(one, one) == differences(one, [Effect(changes=None)]) == []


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
    assert re.search(r"fencings by Paceline: [1-9]", told)
