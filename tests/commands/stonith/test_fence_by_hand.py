"""Fencing by hand, and the word of a person that a node is off."""

from collections.abc import Mapping
from dataclasses import replace

import msgspec
import pytest
from tests.commands.nodes_in_memory import MemoryNetwork, ask, ports_of
from tests.commands.quorum.seen_nodes import LoneCib

from paceline.commands.request.contract import Ports, UsageError
from paceline.commands.stonith.fence import confirm, fence, forget_history
from paceline.display.reasons.fencing import last_tries, record_line
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import NodeName
from paceline.model.status import FencingRecord
from paceline.ports.daemon import Daemon as DaemonPort


class Daemon(DaemonPort):
    """Keeps what it is asked; it does it, or says why not."""

    def __init__(self) -> None:
        self.asked: list[dict[str, object]] = []
        self.refusal = ""

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        self.asked.append(dict(request))
        return {"ok": not self.refusal, "message": self.refusal}


@pytest.fixture
def daemon() -> Daemon:
    """Return a daemon that does what it is asked."""
    return Daemon()


@pytest.fixture
def ports(daemon: Daemon) -> Ports:
    """Return the ports of a node with this daemon."""
    network = MemoryNetwork()
    network.add("worker1", "worker2")
    network.silent.add("worker2")
    cib = LoneCib(is_quorate=True)
    return replace(ports_of(network, "worker1"), daemon=daemon, cib=cib)  # type: ignore[arg-type]  # all it asks


def test_node_is_rebooted_or_switched_off(ports: Ports, daemon: Daemon) -> None:
    assert fence(ask("stonith fence", "worker2").request, ports).text == "Node: worker2 fenced"
    fence(ask("stonith fence", "worker2", off="").request, ports)
    assert [one["task"] for one in daemon.asked] == ["reboot", "off"]
    daemon.refusal = "no device"
    with pytest.raises(InvalidRequestError, match="unable to fence 'worker2': no device"):
        fence(ask("stonith fence", "worker2").request, ports)


@pytest.mark.parametrize("answer", ["", "n", "no", "yesterday", "Y", " yes "])
def test_node_counts_as_off_only_when_a_person_says_yes(
    ports: Ports, daemon: Daemon, answer: str
) -> None:
    asked = ask("stonith confirm", "worker2", answers=[answer])
    if answer.strip().lower() in ("y", "yes"):
        assert confirm(asked.request, ports).text == "Node: worker2 confirmed fenced"
        assert [one["do"] for one in daemon.asked] == ["confirm-off"]
    else:
        with pytest.raises(InvalidRequestError, match="canceled"):
            confirm(asked.request, ports)
        assert daemon.asked == []
    assert "data corruption" in "".join(asked.shown)


@pytest.mark.parametrize("option", ["force", "yes"])
def test_script_that_has_made_sure_is_warned_and_not_asked(
    ports: Ports, daemon: Daemon, option: str
) -> None:
    asked = ask("stonith confirm", "worker2", **{option: ""})
    confirm(asked.request, ports)
    assert [one.code for one in asked.request.findings.reports] == ["confirm-is-final"]
    assert daemon.asked == [{"do": "confirm-off", "node": "worker2", "user": asked.request.user}]


def test_one_node_is_fenced_at_a_time(ports: Ports, daemon: Daemon) -> None:
    for names in ((), ("worker1", "worker2")):
        with pytest.raises(UsageError, match="must specify one"):
            fence(ask("stonith fence", *names).request, ports)
    with pytest.raises(UsageError, match="must specify one"):
        confirm(ask("stonith confirm").request, ports)
    with pytest.raises(UsageError):
        forget_history(ask("stonith history cleanup", "worker1", "worker2").request, ports)
    assert daemon.asked == []


def test_record_is_dropped_of_one_node_or_all(ports: Ports, daemon: Daemon) -> None:
    for names, shown in ((("worker2",), "worker2"), ((), "*")):
        found = forget_history(ask("stonith history cleanup", *names).request, ports)
        assert found.text == f"cleaning up fencing-history for node {shown}"
    assert [one["node"] for one in daemon.asked] == ["worker2", ""]
    daemon.refusal = "not now"
    with pytest.raises(InvalidRequestError, match="not now"):
        forget_history(ask("stonith history cleanup").request, ports)


def test_record_says_who_fenced_whom_and_how_it_ended() -> None:
    record = FencingRecord(
        target=NodeName("n2"),
        action="reboot",
        state="pending",
        origin="n1",
        executor="",
        client="",
    )
    assert record_line(record) == (
        "the cluster will reboot node n2 on behalf of the cluster from n1"
    )
    record = msgspec.structs.replace(record, completed_ms=1_700_000_000_000)
    done = msgspec.structs.replace(record, state="done", executor="n3", client="pcs")
    before, _, when = record_line(done).partition(" at ")
    assert before == "n3 was able to reboot node n2 on behalf of pcs from n1"
    assert when.endswith(" 2023")
    failed = msgspec.structs.replace(record, state="failed", exit_reason="no link")
    assert "was NOT able to" in record_line(failed)
    assert record_line(failed).endswith(": no link")


def test_only_the_newest_tries_for_a_node_are_told() -> None:
    records = [
        FencingRecord(
            target=NodeName("n0"),
            action="off",
            state="failed",
            origin="n1",
            executor=f"n{n}",
            client="",
        )
        for n in range(1, 8)
    ]
    assert [line.split()[0] for line in last_tries(records, "n0")[1:]] == [
        "n3",
        "n4",
        "n5",
        "n6",
        "n7",
    ]
    assert last_tries(records, "n1") == ()
