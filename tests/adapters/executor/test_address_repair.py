"""A virtual IP that is removed behind the cluster's back, with the real IPaddr2 and kernel."""

import asyncio
from contextlib import asynccontextmanager, suppress

import pytest
from msgspec.structs import replace
from tests.harness.namespaces import hosts

from paceline.adapters.executor import address_repair
from paceline.adapters.executor.runner import AgentRunner
from paceline.adapters.interfaces import InterfaceWatch
from paceline.daemon.addresses import is_unanswered
from paceline.model.idle_monitors import ACTION_META
from paceline.model.plan import Agent

pytestmark = pytest.mark.lab

ADDRESS, ADD_OWN = "198.51.100.30", "ip address add 198.51.100.1/24 dev eth0"
FLUSH = "ip -4 address flush dev eth0"
AGENT = Agent(agent_class="ocf", provider="heartbeat", agent_type="IPaddr2")


class Node:
    def __init__(self, site, make_operation, host, other):
        self.other, self.may_repair = other, True
        self.given = {"ip": ADDRESS, "nic": "eth0", "cidr_netmask": "24", "arp_count": "1"}
        self.site, self.make, self.run = site, make_operation, host.run
        self.asked, self.allowed, self.restored = asyncio.Event(), asyncio.Queue(), asyncio.Queue()

    async def allows(self, _resource):
        self.asked.set()
        return await self.allowed.get()

    def execute(self, task, ip=None, **more):
        given = self.given | ({"ip": ip} if ip else {})
        made = self.make(task, parameters=tuple(given.items()), **more)
        self.executor.execute(replace(made, action=replace(made.action, agent=AGENT)))

    async def results(self, count):
        """Return the exit statuses after those of the start and the first monitor."""
        return [each.result.entry.rc for each in await self.site.wait_for(2 + count)][2:]

    @asynccontextmanager
    async def holding(self, **monitor):
        self.executor = self.site.executor()
        policy = address_repair.RepairPolicy(
            allows=self.allows, is_free=is_unanswered, on_restored=self.restored.put_nowait
        )
        follow = self.executor.addresses.follow(policy if self.may_repair else None)
        following = asyncio.create_task(follow)
        self.execute("start")
        self.execute("monitor", **{"interval_ms": 3_600_000, **monitor})
        await self.results(0)
        async with asyncio.timeout(60):
            yield
        following.cancel()
        await self.executor.close(wait_ms_max=5000)

    def play(self, story, **monitor):
        async def play():
            async with self.holding(**monitor):
                await story()

        asyncio.run(play())


@pytest.fixture
def node(site, make_operation):
    site.folders.ocf_root.symlink_to("/usr/lib/ocf")
    with hosts() as make_host:
        other, host = make_host(), make_host()
        other.connect("eth0", host)
        host.run(ADD_OWN)
        with host.entered():
            yield Node(site, make_operation, host, other)


def test_address_is_restored_at_once_and_fails_only_if_that_goes_on(node, monkeypatch):
    monkeypatch.setattr(address_repair, "REPAIRS_MAX", 2)

    async def story():
        for _ in range(2):
            node.allowed.put_nowait(True)
            node.run(f"{FLUSH}; {ADD_OWN}")
            await node.restored.get()
            assert ADDRESS in node.run("ip address")
        assert await node.results(0) == []
        node.run(f"{FLUSH}; {ADD_OWN}")
        assert await node.results(1) == [7]

    node.play(story)


def test_address_that_a_successor_has_taken_meanwhile_is_not_restored(node):
    async def story():
        node.allowed.put_nowait(True)
        node.other.run(f"ip address add {ADDRESS}/24 dev eth0")
        node.run(f"{FLUSH}; {ADD_OWN}")
        assert await node.results(1) == [7]

    node.play(story)
    assert ADDRESS not in node.run("ip address")


@pytest.mark.parametrize("task", ["stop", "monitor"])
def test_waiting_stop_or_probe_prevents_the_repair(node, task):
    async def story():
        node.run(f"{FLUSH}; {ADD_OWN}")
        await node.asked.wait()
        node.execute(task)
        node.allowed.put_nowait(True)
        await node.results(2)

    node.play(story)
    assert node.restored.empty()
    assert ADDRESS not in node.run("ip address")


@pytest.mark.parametrize(
    ("is_allowed", "on_fail", "change"),
    [(False, "restart", ADD_OWN), (True, "block", ADD_OWN), (True, "restart", "true")],
    ids=["not allowed", "other on-fail", "no own address"],
)
def test_monitor_fails_if_the_address_may_not_be_restored(node, is_allowed, on_fail, change):
    async def story():
        node.allowed.put_nowait(is_allowed)
        node.run(f"{FLUSH}; {change}")
        assert await node.results(1) == [7]

    node.play(story, on_fail=on_fail, interval_ms=1000)
    assert ADDRESS not in node.run("ip address")


def test_missing_interface_is_a_failure_of_this_node_alone_and_the_stop_succeeds(node):
    async def story():
        node.execute("start", ip="198.51.100.300", resource="invalid")
        await node.results(1)
        node.run("ip link delete eth0")
        for task in ("stop", "start", "stop", "monitor"):
            node.execute(task)
        assert await node.results(5) == [6, 0, 1, 0, 7]

    node.play(story)


RESTING = {"interval_ms": 50, "meta": ((ACTION_META, "3600000"),)}
IPV6 = {"ip": "2001:db8::30", "cidr_netmask": "64"}


@pytest.fixture
def runs(monkeypatch):
    """Collect the runs of recurring monitors."""
    found, run = asyncio.Queue(), AgentRunner.run

    def counting(self, operation, on_answer):
        if operation.action.interval_ms:
            found.put_nowait(operation)
        run(self, operation, on_answer)

    monkeypatch.setattr(AgentRunner, "run", counting)
    return found


async def wait_for_rest(runs):
    """Return when the monitor has left out ten runs."""
    with suppress(TimeoutError):
        while True:
            await asyncio.wait_for(runs.get(), 0.5)


@pytest.mark.parametrize(
    ("given", "fault"),
    [
        ({}, f"ip address delete {ADDRESS}/24 dev eth0"),
        pytest.param({}, FLUSH, marks=pytest.mark.smoke),
        ({}, "ip link delete eth0"),
        ({}, "ip link set eth0 down; ip link set eth0 name other"),
        (IPV6, "ip address delete 2001:db8::30/64 dev eth0"),
        (IPV6, "ip link set eth0 down"),
    ],
)
def test_resting_monitor_notices_each_fault(node, runs, given, fault):
    node.run("ip address add 2001:db8::1/64 dev eth0 nodad")
    node.given, node.may_repair = node.given | given, False

    async def story():
        await wait_for_rest(runs)
        node.run(fault)
        assert await node.results(1) != [0]

    node.play(story, **RESTING)


def test_monitor_runs_at_once_if_the_prefix_length_changes(node):
    node.may_repair = False

    async def story():
        node.run(f"ip address add {ADDRESS}/16 dev eth0; ip address delete {ADDRESS}/24 dev eth0")
        assert await node.results(1) == [7]

    node.play(story)


def test_flapping_carrier_and_renewed_lifetimes_run_no_agent(node, runs):
    async def story():
        await wait_for_rest(runs)
        for state in ("down", "up") * 3:
            node.other.run(f"ip link set eth0 {state}")
            node.run(f"ip address change {ADDRESS}/24 dev eth0 valid_lft 80 preferred_lft 80")
            await asyncio.sleep(0.1)
        assert runs.empty()

    node.play(story, **RESTING | {"interval_ms": 100_000})


@pytest.mark.parametrize(
    ("given", "meta"),
    [
        ({}, ()),
        ({}, ((ACTION_META, "300"),)),
        ({"nic": ""}, RESTING["meta"]),
        ({"arp_count_refresh": "1"}, RESTING["meta"]),
    ],
    ids=["no idle interval", "idle interval is over", "depends on a route", "sends ARP"],
)
def test_other_monitors_go_on(node, runs, given, meta):
    node.given |= given

    async def story():
        for _ in range(6):
            await runs.get()

    node.play(story, interval_ms=50, meta=meta)


def test_monitor_does_not_rest_while_the_interfaces_cannot_be_read(node, runs, monkeypatch):
    def fail(_watch):
        raise OSError("too many open files")

    async def story():
        await wait_for_rest(runs)
        with monkeypatch.context() as patch:
            patch.setattr(InterfaceWatch, "read_if_changed", fail)
            node.run("ip address add 198.51.100.2/24 dev eth0")
            for _ in range(3):
                await runs.get()
        await wait_for_rest(runs)

    node.play(story, **RESTING)


@pytest.mark.parametrize(
    ("task", "fault", "monitor", "rc", "run_count"),
    [
        ("start", "true", {}, 0, 0),
        ("monitor", "true", {}, 0, 0),
        ("start", "true", {"meta": ()}, 0, 1),
        ("start", "true", {"ip": "198.51.100.1"}, 0, 1),
        ("start", f"ip address delete {ADDRESS}/24 dev eth0", {}, 7, 1),
        ("validate-all", "true", {}, 0, 1),
    ],
    ids=["started", "probed", "no idle interval", "other parameters", "gone", "not started"],
)
def test_first_monitor_runs_the_agent_only_if_its_result_is_unknown(
    node, runs, task, fault, monitor, rc, run_count
):
    node.may_repair, rarely = False, RESTING | {"interval_ms": 3_600_000}

    async def story():
        runs.get_nowait()
        node.execute("cancel", cancels="monitor", interval_ms=3_600_000)
        node.execute(task)
        await node.results(2)
        node.run(fault)
        await asyncio.sleep(0.5)
        node.execute("monitor", **rarely | monitor)
        assert ((await node.results(3))[-1], runs.qsize()) == (rc, run_count)
        if not run_count:
            node.run(f"ip address delete {ADDRESS}/24 dev eth0")
            assert (await node.results(4))[-1] == 7

    node.play(story)


def test_first_monitor_runs_the_agent_after_a_start_that_has_failed(node, runs):
    async def story():
        runs.get_nowait()
        node.given |= {"arp_interval": "0"}  # The agent refuses this, whatever the kernel shows.
        node.execute("start")
        node.execute("monitor", **RESTING)
        assert await node.results(2) == [6, 6]

    node.play(story)


def test_news_that_a_resting_monitor_takes_from_the_kernel_is_still_followed(node, runs):
    node.may_repair = False

    async def story():
        await wait_for_rest(runs)
        node.run(f"ip address delete {ADDRESS}/24 dev eth0")
        (monitor,) = node.executor._recurring.values()
        assert not node.executor.addresses.is_in_place(monitor)  # Before the loop has turned.
        assert await node.results(1) == [7]

    node.play(story, **RESTING | {"interval_ms": 3_600_000})
