"""Going on without nodes that are off: the user is asked first."""

from collections.abc import Mapping
from dataclasses import replace

import pytest
from tests.commands.nodes_in_memory import MemoryNetwork, ask, ports_of
from tests.commands.quorum.seen_nodes import LoneCib

from paceline.commands.quorum.votes import set_expected_votes, unblock
from paceline.commands.request.contract import Ports
from paceline.model.errors import InvalidRequestError
from paceline.ports.daemon import Daemon
from paceline.ports.node_calls import FileName

NODES = "".join(f"node {{\nname: worker{n}\nnodeid: {n}\n}}\n" for n in (1, 2, 3))
CONF = f"nodelist {{\n{NODES}}}\n"


class World(Daemon):
    """Corosync and the daemon of a node that waits for others."""

    def __init__(self) -> None:
        self.is_waiting, self.awaited, self.is_quorate = True, ["worker3"], False
        self.refusal = ""
        self.done: list[str] = []

    def is_waiting_for_all(self) -> bool:
        return self.is_waiting

    def cancel_waiting_for_all(self) -> None:
        self.done.append("cancel")

    def set_expected_votes(self, votes: int) -> None:
        self.done.append(f"expect {votes}")

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        match request["do"]:
            case "state":
                nodes = [{"name": f"worker{n}", "is_online": n == 1} for n in (1, 2)]
                return {
                    "status": {
                        "awaited": self.awaited, "nodes": nodes, "is_quorate": self.is_quorate,
                    }
                }  # fmt: skip
            case "confirm-off":
                self.done.append(f"{request['node']} is off")
                return {"ok": not self.refusal, "message": self.refusal}
        self.done.append(str(request["do"]))
        return {"ok": True}


@pytest.fixture
def world() -> World:
    """Return a node that waits for two others, and for the copy of one."""
    return World()


@pytest.fixture
def ports(world: World) -> Ports:
    """Return the ports of that node."""
    network = MemoryNetwork()
    network.add("worker1", "worker2", "worker3")
    network.silent.update(("worker2", "worker3"))
    network.nodes["worker1"].files[FileName.COROSYNC_CONF] = CONF.encode()
    cib = LoneCib(is_quorate=False, awaited=("worker3",))
    known = {"daemon": world, "open_engine_tools": lambda: world, "cib": cib}
    return replace(ports_of(network, "worker1"), **known)


def test_person_is_asked_about_every_node_that_is_not_seen(ports: Ports, world: World) -> None:
    asked = ask("quorum unblock", answers=["no"])
    with pytest.raises(InvalidRequestError, match="Canceled"):
        unblock(asked.request, ports)
    assert world.done == []
    assert "'worker2', 'worker3' must be powered off" in "".join(asked.shown)


def test_all_missing_nodes_count_as_off(ports: Ports, world: World) -> None:
    unblock(ask("quorum unblock", answers=["yes"]).request, ports)
    assert world.done == ["cancel", "worker2 is off", "worker3 is off"]
    world.done.clear()
    world.is_waiting = False
    unblock(ask("quorum unblock", force="").request, ports)
    assert world.done == ["worker2 is off", "worker3 is off"]
    world.refusal = "not now"
    with pytest.raises(InvalidRequestError, match="'worker2': not now"):
        unblock(ask("quorum unblock", yes="").request, ports)


def test_cluster_that_waits_for_nobody_is_left_alone(ports: Ports, world: World) -> None:
    world.is_waiting, world.awaited = False, []
    for is_quorate in (False, True):
        world.is_quorate = is_quorate
        with pytest.raises(InvalidRequestError, match="is not waiting") as refused:
            unblock(ask("quorum unblock", force="").request, ports)
        assert ("stonith confirm" in str(refused.value)) is not is_quorate
    assert world.done == []


def test_votes_are_a_number_that_corosync_takes(ports: Ports, world: World) -> None:
    for text in ("0", "65536", "-1", "many"):
        with pytest.raises(InvalidRequestError, match=r"use 1\.\.65535"):
            set_expected_votes(ask("quorum expected-votes", text).request, ports)
    set_expected_votes(ask("quorum expected-votes", "65535").request, ports)
    assert world.done == ["expect 65535"]
