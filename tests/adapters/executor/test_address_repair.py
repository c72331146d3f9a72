"""A virtual IP that is removed behind the cluster's back, with the real IPaddr2 and kernel."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from msgspec.structs import replace
from tests.harness.namespaces import hosts

from paceline.adapters.executor import address_repair
from paceline.daemon.addresses import is_unanswered
from paceline.model.plan import Agent

pytestmark = pytest.mark.lab

ADDRESS, ADD_OWN = "198.51.100.30", "ip address add 198.51.100.1/24 dev eth0"
FLUSH = "ip -4 address flush dev eth0"
AGENT = Agent(agent_class="ocf", provider="heartbeat", agent_type="IPaddr2")


class Node:
    def __init__(self, site, make_operation, host, other):
        self.other = other
        self.site, self.make, self.run = site, make_operation, host.run
        self.asked, self.allowed, self.restored = asyncio.Event(), asyncio.Queue(), asyncio.Queue()

    async def allows(self, _resource):
        self.asked.set()
        return await self.allowed.get()

    def execute(self, task, ip=ADDRESS, **more):
        given = {"ip": ip, "nic": "eth0", "cidr_netmask": "24", "arp_count": "1"}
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
        following = asyncio.create_task(self.executor.addresses.follow(policy))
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
