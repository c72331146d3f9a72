"""The addresses of a service start and stop together, in their place among its other members."""

import random

import pytest
from lxml import etree
from scenes import begin, plan_of

from paceline.model.plan import ActionKind
from paceline.model.service.retries import STREAK_PREFIX, Streak
from paceline.sim.generators.scene import DUMMY, Scene

ADDRESS = ("ocf", "heartbeat", "IPaddr2")
ADDRESSES = ("web-ip", "web-ip-192.0.2.2", "web-ip-192.0.2.3")
MEMBERS = ("disk", *ADDRESSES, "server")


def make_scene(members=MEMBERS, *, is_service=True):
    scene = Scene(random.Random(0), nodes=2)
    group = scene.collective("group", "web", **({"paceline_service": "web"} if is_service else {}))
    for name in members:
        scene.primitive(name, ADDRESS if "ip" in name else DUMMY, parent=group)
    scene.constraint("location", rsc="web", node="n1", score="1")
    return scene


def moving(scene):
    scene.settle()
    scene.constraint("location", rsc="web", node="n2", score="INFINITY")
    return scene


def find_waits(scene, task, first_task=""):
    """Return each resource that has the task, with those that it waits for, also indirectly."""
    actions = {each.id: each for each in plan_of(scene).actions}

    def firsts(action):
        return {x for each in action.after for x in (each, *firsts(actions[each]))}

    return {
        action.resource: {
            actions[x].resource for x in firsts(action) if actions[x].task == (first_task or task)
        }
        - {"web"}
        for action in actions.values()
        if action.task == task and action.resource != "web"
    }


def test_addresses_move_together_between_the_disk_and_the_server():
    scene = moving(make_scene())
    for task, first, last in (("start", "disk", "server"), ("stop", "server", "disk")):
        together = dict.fromkeys(ADDRESSES, frozenset({first}))
        assert find_waits(scene, task) == {first: set(), **together, last: {first, *ADDRESSES}}


@pytest.mark.parametrize(
    ("members", "is_service"),
    [
        (ADDRESSES, False),
        (("web-ip", "own-ip", "web-ip-2"), True),
        (("web-ip", "x", "web-ip-2"), True),
    ],
    ids=["no service", "added by hand", "not adjacent"],
)
def test_other_addresses_keep_their_order(members, is_service):
    waits = find_waits(moving(make_scene(members, is_service=is_service)), "start")
    assert waits == {name: set(members[:index]) for index, name in enumerate(members)}


@pytest.mark.parametrize("name", ADDRESSES)
def test_failed_address_restarts_the_server_and_no_other_address(name):
    scene = make_scene()
    scene.settle()
    scene.ran(name, "n1", "monitor", interval_ms=10_000, rc=1, status=0)
    assert find_waits(scene, "start") == {name: set(), "server": {name}}
    assert find_waits(scene, "stop") == {"server": set(), name: {"server"}}


def test_unmanaged_address_keeps_those_before_it():
    scene = moving(make_scene())
    meta = scene.root.find(f".//primitive[@id='{ADDRESSES[1]}']")
    scene.pairs(meta, "meta_attributes", {"is-managed": "false"})
    assert not {"disk", "web-ip"} & find_waits(scene, "stop").keys()


def test_address_does_not_wait_for_the_start_of_another_that_is_in_flight():
    scene = make_scene(ADDRESSES)
    for name in ADDRESSES:
        for node in scene.names:
            scene.ran(name, node, "monitor", rc=7, wanted=7)
    begin(scene, ADDRESSES[0], "n1", "start")
    assert find_waits(scene, "start")[ADDRESSES[2]] == set()


@pytest.mark.parametrize(
    ("unknown", "waiting"), [("server", {"disk", *ADDRESSES}), (ADDRESSES[2], {"disk"})]
)
def test_stops_wait_for_the_probe_of_a_later_member(unknown, waiting):
    scene = moving(make_scene())
    etree.strip_elements(scene.states["n1"].find(f".//lrm_resource[@id='{unknown}']"), "*")
    waits = find_waits(scene, "stop", "monitor")
    assert waiting <= {name for name, probes in waits.items() if unknown in probes}


def with_failed_stop(stuck, *, is_stateless=True, has_fencing=False, **meta):
    """All addresses were told to leave n1, and one has failed to stop there a minute ago."""
    scene = Scene(random.Random(0), nodes=3)
    scene.options(stonith_enabled=str(has_fencing).lower())
    group = scene.collective("group", "web", paceline_stateless=str(is_stateless).lower(), **meta)
    for number, name in enumerate(ADDRESSES, start=1):
        address = scene.primitive(name, ADDRESS, parent=group)
        scene.pairs(address, "instance_attributes", {"ip": f"192.0.2.{number}"})
    scene.constraint("location", rsc="web", node="n1", score="1")
    scene.settle()
    scene.constraint("location", rsc="web", node="n3", score="100")
    for name in ADDRESSES:
        scene.ran(name, "n1", "stop", rc=int(name == stuck), status=0)
    scene.failed(stuck, "n1", "stop", "INFINITY")
    scene.attribute("n1", STREAK_PREFIX + stuck, Streak().text)
    real = (each for each in plan_of(scene).actions if each.kind is ActionKind.RESOURCE)
    return [(each.task, each.resource, each.node) for each in real if each.resource in ADDRESSES]


@pytest.mark.parametrize("stuck", ADDRESSES)
def test_stateless_addresses_go_on_together_without_one_that_is_blocked(stuck):
    starts = {(name, node) for task, name, node in with_failed_stop(stuck) if task == "start"}
    assert starts == {(name, "n3") for name in ADDRESSES if name != stuck}


def test_other_groups_do_not_go_on_without_a_blocked_member():
    actions = with_failed_stop(ADDRESSES[1], is_stateless=False, ordered="false")
    assert ("start", ADDRESSES[2], "n1") in actions


@pytest.mark.parametrize(
    ("options", "is_early"),
    [
        ({"failure_timeout": "2h"}, True),
        ({}, False),
        ({"failure_timeout": "2h", "is_stateless": False}, False),
        ({"failure_timeout": "2h", "has_fencing": True}, False),
    ],
    ids=["stateless", "no failure-timeout", "not stateless", "fencing"],
)
def test_only_the_block_of_a_stateless_address_expires_early(options, is_early):
    actions = with_failed_stop(ADDRESSES[2], **options)
    assert (("stop", ADDRESSES[2], "n1") in actions) == is_early
