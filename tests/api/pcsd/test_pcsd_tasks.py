"""The tasks of pcsd's socket. Who may run them is in the table of `test_roles`."""

import json

import pytest
from tests.commands.nodes_in_memory import MemoryNetwork, MemoryPeers

from paceline.api.node_calls import Answer, Caller
from paceline.api.pcsd.tasks import PcsdTasks
from paceline.ports.node_calls import KnownHost

ROOT = Caller(address="", authorization="", certified_name="", user="root")
CHECK, SET_UP = (f"quorum.device_net_certificate_{verb}_local" for verb in ("check", "setup"))
DESTROY = "qdevice.client_net_destroy"
SHOP = {"qnetd_host": "arbiter", "cluster_name": "shop"}


@pytest.fixture
def tasks() -> PcsdTasks:
    """Those of a node that may drive an arbiter."""
    network = MemoryNetwork()
    network.add("n1", "arbiter")
    node, arbiter = network.nodes.values()
    arbiter.set_up_arbiter()
    token = arbiter.issue("n1")
    node.remember((KnownHost(name="arbiter", address="", port=1, token=token, fingerprint=""),))
    node.weak_users.add("reader")
    return PcsdTasks(network.node("n1"), lambda: MemoryPeers(network, "n1"))


def run(tasks: PcsdTasks, name: object, **more: object) -> Answer:
    return tasks.answer("run", json.dumps({"command_name": name, **more}).encode(), ROOT)


def test_certificates_are_made_found_and_removed(tasks: PcsdTasks) -> None:
    names = (CHECK, SET_UP, CHECK, DESTROY, CHECK)
    done = [json.loads(run(tasks, name, params=SHOP).body) for name in names]
    assert [one["result"] for one in done] == [False, None, True, None, False]
    assert {one["task_finish_type"] for one in done} == {"SUCCESS"}


@pytest.mark.parametrize(
    ("name", "params", "words"),
    [
        ("resource.create", {}, DESTROY),
        (SET_UP, {**SHOP, "cluster_name": 1}, "'cluster_name'"),
        (SET_UP, {**SHOP, "qnetd_host": "stranger"}, "host auth"),
    ],
)
def test_task_that_fails_says_why(tasks: PcsdTasks, name: str, params: object, words: str) -> None:
    done = json.loads(run(tasks, name, params=params).body)
    assert done["task_finish_type"] == "FAIL"
    assert words in done["reports"][0]["message"]["message"]


def test_what_is_no_task_is_refused(tasks: PcsdTasks) -> None:
    assert run(tasks, 5).status == 400


def test_task_for_another_user_needs_his_right_too(tasks: PcsdTasks) -> None:
    assert run(tasks, DESTROY, options={"effective_username": "reader"}).status == 403
