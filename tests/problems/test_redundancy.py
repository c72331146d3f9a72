"""What the members report about their hosts becomes one problem with its cause and its cure."""

from collections.abc import Sequence

import pytest
from msgspec.structs import replace

from paceline.cib.fencing.ability import find_unfenceable
from paceline.cib.parse.document import read_configuration
from paceline.display.problems import headline
from paceline.display.status.view import view_of
from paceline.model.health.node_report import (
    COROSYNC_KEY,
    REMOTE_KEY,
    DeadInterface,
    DeviceFault,
    Disk,
    Link,
    NodeReport,
    QuorumDevice,
    SharedFile,
)
from paceline.model.health.problem import Problem
from paceline.model.health.reset import Reset
from paceline.model.service.readiness import Obstacle, Readiness
from paceline.model.snapshot import Snapshot
from paceline.model.status import (
    ClusterStatus,
    FencingRecord,
    HistoryEntry,
    NodeStatus,
    OperationOutcome,
)
from paceline.problems.finder import find_problems
from paceline.problems.known import Known

NOW_MS, DAY_MS = 1_800_000_000_000, 86_400_000
CLIENTS, PRIVATE = ("192.0.2.0/24",), ("10.0.0.0/24",)
CIB = """<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes>{}</nodes><resources>
<primitive id="power" class="stonith" type="fence_dummy"><instance_attributes id="p">
<nvpair id="p1" name="pcmk_host_list" value="n1 n2 n3"/></instance_attributes></primitive>
<group id="shop"><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="v"><nvpair id="v1" name="ip" value="192.0.2.30"/></instance_attributes>
</primitive></group></resources><constraints>
<rsc_location id="a" rsc="shop" node="n1" score="9"/>
<rsc_location id="b" rsc="power" node="n1" score="9"/></constraints></configuration></cib>"""
AGENTS = {
    "power": {"agent_class": "stonith", "agent_type": "fence_dummy"},
    "vip": {"agent_class": "ocf", "provider": "heartbeat", "agent_type": "IPaddr2"},
}


def member(number: int, *more: HistoryEntry) -> NodeStatus:
    """Return a node. Everything runs on n1."""
    task, rc = ("start", 0) if number == 1 else ("monitor", 7)
    history = tuple(
        HistoryEntry(
            entry_id=f"{name}_last_0", resource=name, task=task, call_id=1, rc=rc, target_rc=rc, **a
        )
        for name, a in AGENTS.items()
    )
    return NodeStatus(
        name=f"n{number}",
        node_id=number,
        is_member=True,
        is_online=True,
        is_expected=True,
        is_seen=True,
        history=history + more,
    )


def problems_of(found: Sequence[dict], cib: str = CIB, **status: object) -> tuple[Problem, ...]:
    """Return the problems of a cluster with one node for each entry, which is its report."""
    numbers = range(1, len(found) + 1)
    nodes = "".join(f'<node id="{n}" uname="n{n}"/>' for n in numbers)
    whole = ClusterStatus(
        now_ms=NOW_MS,
        is_quorate=True,
        coordinator="n1",
        local_node="n1",
        nodes=tuple(map(member, numbers)),
        reports=tuple(NodeReport(node=f"n{n}", link_count=2, **found[n - 1]) for n in numbers),
    )
    configuration = read_configuration(cib.format(nodes).encode())
    snapshot = Snapshot(configuration=configuration, status=replace(whole, **status))
    return find_problems(Known(snapshot=snapshot, view=view_of(snapshot, updated_ms=NOW_MS)))


def cut(number: int, *unreachable: int) -> dict:
    name, networks = ("eth1", PRIVATE) if number else ("eth0", CLIENTS)
    link = Link(number=number, interface=name, networks=networks, unreachable=unreachable)
    return {"broken_links": (link,)}


def dead(name: str, networks: tuple[str, ...], **state: bool) -> dict:
    interface = DeadInterface(name=name, networks=networks, **state)
    return {"dead_interfaces": (interface,)}


def key(digest: str, since_ms: int = 0, name: str = COROSYNC_KEY) -> dict:
    return {"files": (SharedFile(name=name, digest=digest, since_ms=since_ms),)}


def device(*, is_running: bool, found: str = "") -> dict:
    return {"quorum_device": QuorumDevice(host="arbiter", is_running=is_running, found=found)}


SEND_KEY = "pcs cluster authkey corosync /etc/corosync/authkey"
TROUBLES: dict[str, tuple[list[dict], str, str]] = {
    "the common end of a link": (
        [cut(1, 2), cut(1, 1, 3), cut(1, 2)],
        "Corosync link 1 of n2 is down: eth1 reaches no other node",
        "Check the cable, switch port and VLAN of eth1 on n2",
    ),
    "one path of a link": (
        [cut(1, 2), cut(1, 1), {}],
        "Corosync link 1 is down between n1 and n2",
        "Check the cables, switch and VLAN of eth1 on n1, eth1 on n2",
    ),
    "a dead switch": (
        [cut(1, 2, 3), cut(1, 1, 3), cut(1, 1, 2)],
        "Corosync link 1 is down between all nodes",
        "Check the cables, switch and VLAN of eth1 on n1, eth1 on n2, eth1 on n3",
    ),
    "two nodes, one with a disabled interface": (
        [cut(1, 2), cut(1, 1) | dead("eth1", PRIVATE, is_disabled=True)],
        "Corosync link 1 of n2 is down: eth1 is disabled",
        "ip link set eth1 up",
    ),
    "the active node is cut off from the clients": (
        [cut(0, 2, 3), cut(0, 1), cut(0, 1)],
        "shop is DOWN or out of reach: Corosync link 0 of n1 is down: eth0 reaches no other node",
        "pcs node standby n1",
    ),
    "one of two nodes is cut off from the clients": (
        [cut(0, 2), cut(0, 1)],
        "shop is at risk: Corosync link 0 is down between n1 and n2, and clients may not reach"
        " 192.0.2.30",
        "Check the cables, switch and VLAN of eth0 on n1, eth0 on n2",
    ),
    "no carrier under the address": (
        [cut(0, 2) | dead("eth0", CLIENTS), cut(0, 1)],
        "shop is DOWN: network interface eth0 of n1 has no carrier",
        "pcs node standby n1",
    ),
    "no carrier on the other node": (
        [{}, dead("eth0", CLIENTS)],
        "shop is at risk: network interface eth0 of n2 has no carrier",
        "Check the cable, switch port and VLAN of eth0 on n2",
    ),
    "a deleted interface": (
        [{}, dead("eth0", CLIENTS, is_missing=True)],
        "shop is at risk: network interface eth0 of n2 does not exist",
        "On n2, bring eth0 back with ifup or 'nmcli connection up'",
    ),
    "a dead quorum device": (
        [device(is_running=True, found="port-closed")] * 2,
        "the quorum device on arbiter does not vote for any node",
        "systemctl start corosync-qnetd",
    ),
    "a quorum device that rejects the certificates": (
        [device(is_running=True, found="answers")] * 3,
        "the quorum device on arbiter does not vote for any node",
        "paceline init n1 n2 n3 --qdevice arbiter",
    ),
    "a quorum device as 0.7.0 reports it": (
        [device(is_running=True)] * 2,
        "the quorum device on arbiter does not vote for any node",
        "pcs quorum device status",
    ),
    "a stopped quorum device client": (
        [{}, device(is_running=False)],
        "the quorum device client, corosync-qdevice, is not running on n2",
        "systemctl start corosync-qdevice",
    ),
    "a full disk": (
        [{}, {"disks": (Disk(folder="/var/lib/paceline", mount="/var", is_full=True),)}],
        "the disk /var of n2 is full",
        "du -xh -d 2 /var | sort -h | tail",
    ),
    "not enabled": (
        [{}, {"not_at_boot": ("paceline", "corosync-qdevice")}],
        "n2 will not start the cluster at boot",
        "pcs cluster enable n2",
    ),
    "a missing key": ([key("a"), key("")], "the Corosync key is missing on n2", SEND_KEY),
    "a changed key": (
        [key("b", NOW_MS - 9000), key("a")],
        "the Corosync key on n1 differs from that on n2",
        SEND_KEY,
    ),
    "a clock that is behind": (
        [{}, {"clocks_ahead": (("n1", 300), ("n3", 300))}, {}],
        "the clock of n2 is 5 min 0 s behind n1's",
        "timedatectl set-ntp true",
    ),
    "no API service": (
        [{}, {"api_down_since_ms": 1}],
        "the API service is not running on n2",
        "systemctl start paceline-api",
    ),
}


@pytest.mark.parametrize(("reports", "line", "remedy"), TROUBLES.values(), ids=TROUBLES)
def test_trouble_is_one_problem_with_its_cure(reports: list[dict], line: str, remedy: str) -> None:
    (problem,) = problems = problems_of(reports)
    first = problem.remedies[0]
    assert (headline(problems), first.command or first.text) == (line, remedy)


SOUND: dict[str, list[dict]] = {
    "nothing": [{}, {}],
    "an unused bridge": [dead("docker0", ("172.17.0.0/16",)), {}],
    "a key on its way to all nodes": [key("b", NOW_MS - 1000), key("a")],
    "no key for remote nodes, and no such nodes": [key("a", 0, REMOTE_KEY), key("", 0, REMOTE_KEY)],
    "a link to a node that has left": [cut(1, 3), {}],
    "a certificate for another year": [{"certificate_ends_ms": NOW_MS + 365 * DAY_MS}, {}],
}


@pytest.mark.parametrize("reports", SOUND.values(), ids=SOUND)
def test_sound_cluster_has_no_problem(reports: list[dict]) -> None:
    assert problems_of(reports) == ()


def test_certificate_is_reported_a_month_before_it_expires() -> None:
    (problem,) = problems_of([{"certificate_ends_ms": NOW_MS + 29 * DAY_MS}, {}])
    assert problem.id == "certificate-expiring:n1"


def test_failed_address_is_listed_under_its_dead_interface() -> None:
    failure = HistoryEntry(
        entry_id="vip_last_failure_0", resource="vip", task="start", rc=1, **AGENTS["vip"]
    )
    (problem,) = problems_of([{}, dead("eth0", CLIENTS)], nodes=(member(1), member(2, failure)))
    assert problem.id == "interface-down:n2:eth0"
    assert "resource-failed:vip" in [each.id for each in problem.consequences]


START_BEGUN = HistoryEntry(
    entry_id="vip_last_0", resource="vip", task="start", call_id=-1,
    outcome=OperationOutcome.PENDING, **AGENTS["vip"],
)  # fmt: skip
OTHER_NODE = {
    "has started it": (member(1), True),
    "is starting it": (replace(member(1), history=(START_BEGUN,)), False),
    "is lost": (replace(member(1), is_member=False, is_online=False), False),
}


@pytest.mark.parametrize(("other", "is_running"), OTHER_NODE.values(), ids=OTHER_NODE)
def test_failed_resource_is_called_running_only_if_it_serves(other, is_running) -> None:
    failure = HistoryEntry(
        entry_id="vip_last_failure_0", resource="vip", task="start", call_id=2, rc=1,
        **AGENTS["vip"],
    )  # fmt: skip
    stop = replace(failure, entry_id="vip_last_0", task="stop", call_id=3, rc=0)
    nodes = (other, replace(member(2), history=(failure, stop)))
    found = [x for root in problems_of([{}, {}], nodes=nodes) for x in (root, *root.consequences)]
    (problem,) = (each for each in found if each.id == "resource-failed:vip")
    assert ("It is running now." in problem.cause) == is_running


@pytest.mark.parametrize(("ip", "at_risk"), [("10.0.0.1", ["gw"]), ("192.0.2.1", ["shop", "gw"])])
def test_dead_interface_puts_only_the_services_on_it_at_risk(ip: str, at_risk: list[str]) -> None:
    gateway = f"""<primitive id="gw" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="g"><nvpair id="g1" name="ip" value="{ip}"/></instance_attributes>
    </primitive><group id="shop"><meta_attributes id="s">
    <nvpair id="s1" name="paceline-service" value="shop"/></meta_attributes>"""
    missing = Obstacle(code="path", text="/srv/www is missing on n2")
    problems = problems_of(
        [{}, dead("eth1", CLIENTS if "shop" in at_risk else PRIVATE)],
        CIB.replace('<group id="shop">', gateway),
        readiness=(Readiness(resource="shop", node="n2", obstacles=(missing,)),),
    )
    (down,) = (each for each in problems if each.code == "interface-down")
    assert {each.service for each in down.affected} == set(at_risk)
    assert ("not-ready" in [each.code for each in down.consequences]) == ("shop" in at_risk)


@pytest.mark.parametrize(
    ("age_ms", "client", "ids"),
    [(60_000, "", ["recently-fenced:n2"]), (2 * DAY_MS, "", []), (60_000, "stonith test", [])],
)
def test_fencing_is_shown_for_a_day_unless_a_test(age_ms: int, client: str, ids: list[str]) -> None:
    record = FencingRecord(
        target="n2",
        action="reboot",
        executor="n1",
        origin="n1",
        client=client,
        state="done",
        device="power",
        completed_ms=NOW_MS - age_ms,
    )
    assert [each.id for each in problems_of([{}, {}], fencing=(record,))] == ids


@pytest.mark.parametrize(
    ("is_off", "code"), [(False, "fence-device-unreachable"), (True, "plug-off")]
)
def test_device_that_fails_from_the_node_that_needs_it_is_a_problem(is_off, code) -> None:
    fault = DeviceFault(device="power", target="n1", is_off=is_off, reason="no route")
    assert [each.code for each in problems_of([{}, {"device_faults": (fault,)}])] == [code]


def test_device_that_does_not_know_the_plug_leads_to_the_host_map() -> None:
    reason = "Failed: Unable to obtain correct plug status or plug is not available"
    fault = DeviceFault(device="power", target="n1", reason=reason)
    (problem,) = problems_of([{}, {"device_faults": (fault,)}])
    assert "put n1:PLUG into pcmk_host_map" in problem.remedies[0].text


@pytest.mark.parametrize(("nodes", "can_fence"), [(2, False), (3, True)])
def test_node_is_unfenceable_once_no_other_can_use_its_device(nodes, can_fence) -> None:
    report = NodeReport(node="n2", device_faults=(DeviceFault(device="power", target="n1"),))
    members = tuple(map(member, range(1, nodes + 1)))
    status = ClusterStatus(now_ms=NOW_MS, is_quorate=True, nodes=members, reports=(report,))
    found = find_unfenceable(read_configuration(CIB.format("").encode()), status, "n1", ())
    assert (found is None) == can_fence


@pytest.mark.parametrize(
    ("age_ms", "client", "ids"),
    [
        (60_000, None, ["recently-reset:n2"]),
        (60_000, "", ["recently-fenced:n2"]),
        (60_000, "stonith test", []),
        (2 * DAY_MS, None, []),
    ],
)
def test_reset_is_shown_once_with_its_reason(
    age_ms: int, client: str | None, ids: list[str]
) -> None:
    reset = Reset(time_ms=NOW_MS - age_ms, why="its Paceline daemon hung")
    record = FencingRecord(
        target="n2",
        action="reboot",
        executor="n1",
        origin="n1",
        client=client or "",
        state="done",
        device="watchdog",
        completed_ms=reset.time_ms + 3000,
    )
    found = problems_of([{}, {"reset": reset}], fencing=() if client is None else (record,))
    assert [each.id for each in found] == ids
    assert all("n2 was reset by its watchdog at" in each.cause for each in found)
