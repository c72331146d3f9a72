"""Who fences a node: a member that may use its devices and can reach them; three nodes."""

import msgspec
import pytest
from replica_bus import Bus
from replica_stories import DEVICE, configure, options
from test_real_scheduler_stories import real

from paceline.cib.fencing.devices import order_fencers
from paceline.cib.parse.document import read_configuration
from paceline.model.identifiers import NodeName
from paceline.model.operation import FenceOperation
from paceline.model.status import FencingRecord
from paceline.replica.events import Departure
from paceline.replica.requests import FenceNode, Outcome

NAMES = ("worker1", "worker2", "worker3")
AVOIDS = (
    b'<constraints><rsc_location id="l" rsc="fence-all" node="worker1" score="-INFINITY"/>'
    b"</constraints>"
)
SERVICE = b'<primitive id="IP" class="ocf" provider="heartbeat" type="Dummy"/>'


def fencing_cluster(constraints: bytes = b"<constraints/>", device: bytes = DEVICE) -> Bus:
    """Start three nodes, of which worker1 coordinates, with one device for all."""
    bus = Bus(*NAMES, scheduler=real)
    bus.start(*NAMES)
    bus.settle()
    change = configure(
        bus, "worker1", resources=SERVICE + device, properties=options(stonith_enabled="true")
    )
    document = change.configuration.replace(b"<constraints/>", constraints)
    bus.ask("worker1", msgspec.structs.replace(change, configuration=document))
    bus.settle()
    bus.tick(1000)
    return bus


def who_fenced(bus: Bus) -> list[str]:
    return [name for name in NAMES if bus[name].fences]


def test_coordinator_fences_when_it_may_use_the_device() -> None:
    bus = fencing_cluster()
    bus.crash("worker3")
    bus.settle()
    assert who_fenced(bus) == ["worker1"]


def test_another_member_fences_when_the_device_must_avoid_the_coordinator() -> None:
    bus = fencing_cluster(AVOIDS)
    bus.crash("worker3")
    bus.settle()
    assert who_fenced(bus) == ["worker2"]
    assert bus.replica("worker1").status().fencing[-1].state == "done"


def test_person_is_answered_when_the_device_must_avoid_the_coordinator() -> None:
    bus = fencing_cluster(AVOIDS)
    answer = bus.ask("worker1", FenceNode(target=NodeName("worker3"), task="reboot", client="me"))
    bus.settle()
    assert who_fenced(bus) == ["worker2"]
    assert bus["worker1"].replies[answer].outcome is Outcome.ACKNOWLEDGED


def test_next_member_tries_at_once_when_the_first_cannot_reach_the_device() -> None:
    def cannot_be_reached_from_worker1(operation: FenceOperation) -> int:
        return 1 if operation.operation_id.startswith("worker1/") else 0

    bus = fencing_cluster()
    bus.fence_agent = cannot_be_reached_from_worker1
    bus.crash("worker3")
    bus.settle()
    records = bus.replica("worker1").status().fencing
    assert [(each.executor, each.state) for each in records] == [
        ("worker1", "failed"),
        ("worker2", "done"),
    ]


@pytest.mark.parametrize(
    ("cut_off", "outcome"), [(("worker1",), Outcome.ACKNOWLEDGED), (NAMES, Outcome.FAILED)]
)
def test_each_member_tries_once_when_a_person_asks(
    cut_off: tuple[str, ...], outcome: Outcome
) -> None:
    bus = fencing_cluster()
    bus.fence_agent = lambda operation: int(operation.operation_id.startswith(cut_off))
    answer = bus.ask("worker1", FenceNode(target=NodeName("worker3"), task="off", client="me"))
    bus.settle()
    assert bus["worker1"].replies[answer].outcome is outcome
    records = bus.replica("worker1").status().fencing
    assert [each.executor for each in records] == ["worker1", "worker2"]


def disk_device(name: str = "disk", agent: str = "fence_scsi", **parameters: str) -> bytes:
    words = {"pcmk_host_list": " ".join(NAMES), "devices": "/dev/a", **parameters}
    pairs = "".join(f'<nvpair id="{name}-{k}" name="{k}" value="{v}"/>' for k, v in words.items())
    return (
        f'<primitive id="{name}" class="stonith" type="{agent}">'
        f'<instance_attributes id="{name}-i">{pairs}</instance_attributes>'
        f'<meta_attributes id="{name}-m"><nvpair id="{name}-p" name="provides" value="unfencing"/>'
        "</meta_attributes></primitive>"
    ).encode()


@pytest.mark.parametrize(
    ("devices", "asked", "restarts"),
    [
        pytest.param(disk_device() + disk_device("second"), ["disk", "second"], 1, id="one more"),
        pytest.param(disk_device("other"), ["other"], 1, id="replaced"),
        pytest.param(disk_device(agent="fence_mpath"), ["disk"], 1, id="another agent"),
        pytest.param(disk_device(aptpl="1"), ["disk"], 1, id="a parameter"),
        pytest.param(disk_device(devices="/dev/a,/dev/b"), ["disk"], 0, id="one more disk"),
        pytest.param(disk_device(pcmk_off_timeout="9s"), [], 0, id="nothing that the agent sees"),
    ],
)
def test_every_running_node_lets_itself_in_again_when_the_devices_change(
    devices: bytes, asked: list[str], restarts: int
) -> None:
    bus = fencing_cluster(device=disk_device())
    for name in NAMES:
        bus[name].fences.clear()
        bus[name].executed.clear()
    change = configure(bus, "worker1", properties=options(stonith_enabled="true"))
    document = change.configuration.replace(disk_device(), devices)
    assert document != change.configuration
    bus.ask("worker1", msgspec.structs.replace(change, configuration=document))
    bus.settle()
    bus.tick(1000)
    for name in NAMES:
        assert [(each.device, each.target) for each in bus[name].fences] == [
            (device, name) for device in asked
        ]
    actions = [each.action for name in NAMES for each in bus[name].executed]
    done = [each.task for each in actions if each.resource == "IP"]
    assert (done.count("stop"), done.count("start")) == (restarts, restarts)


def shut_out() -> Bus:
    """Return a cluster whose worker3 was shut out of a disk; its Corosync runs on."""
    bus = fencing_cluster(device=disk_device())
    bus.ask("worker1", FenceNode(target=NodeName("worker3"), task="off", client="me"))
    bus.settle()
    bus.tick(1000)
    return bus


def test_node_that_was_shut_out_is_not_planned_to_be_let_in() -> None:
    records = shut_out().replica("worker1").status().fencing
    assert [each.action for each in records if each.target == "worker3"] == ["on", "off"]


def test_no_other_member_lets_a_node_in_when_a_person_asks() -> None:
    bus = shut_out()
    before = len(bus["worker1"].fences)
    answer = bus.ask("worker1", FenceNode(target=NodeName("worker3"), task="on", client="me"))
    bus.settle()
    assert bus["worker1"].replies[answer].outcome is Outcome.FAILED
    assert len(bus["worker1"].fences) == before


def test_members_take_turns_whatever_failed_in_an_earlier_incident() -> None:
    configuration = read_configuration(fencing_cluster().replica("worker1").configuration)
    target, members = NodeName("worker3"), (NodeName("worker1"), NodeName("worker2"))

    def first_after(*attempts: tuple[str, str]) -> str:
        records = [
            FencingRecord(target=target, action="off", executor=by, origin=by, client="", state=end)
            for by, end in attempts
        ]
        return order_fencers(configuration, target, (), members, records)[0]

    old = [("worker1", "failed")] * 5
    assert first_after(*old) == "worker2"
    assert first_after(*old, ("worker2", "failed")) == "worker1"
    assert first_after(*old, ("worker2", "cancelled")) == "worker1"


def test_client_is_told_in_plain_words_that_the_executor_has_restarted() -> None:
    bus = fencing_cluster(AVOIDS)
    bus.fence_agent = lambda _operation: None
    answer = bus.ask("worker1", FenceNode(target=NodeName("worker3"), task="off", client="me"))
    bus.settle()
    bus.crash("worker2", why=Departure.PROCESS_DOWN)
    bus.start("worker2")
    bus.settle()
    reply = bus["worker1"].replies[answer]
    assert (reply.outcome, reply.detail) == (
        Outcome.UNKNOWN,
        "the node that was executing the fencing has restarted its daemon or was cut off",
    )
