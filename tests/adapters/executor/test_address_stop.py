"""A stop of a virtual IP ends its address wherever the real kernel has it, or fails."""

import asyncio
import subprocess

import pytest
from msgspec.structs import replace
from tests.harness.namespaces import hosts

from paceline.model.plan import Agent

pytestmark = pytest.mark.lab

AGENT = Agent(agent_class="ocf", provider="heartbeat", agent_type="IPaddr2")
DELETE = "ip address delete $OCF_RESKEY_ip/24 dev eth0"


@pytest.mark.parametrize("address", ["198.51.100.30", "fd00::30"])
@pytest.mark.parametrize(
    ("first", "later", "runs", "rc"),
    [
        pytest.param(DELETE, "false", 1, 0, id="removed"),
        pytest.param("true", DELETE, 2, 0, id="overlooked"),
        pytest.param(f"{DELETE}; false", "true", 2, 0, id="removed by another stop"),
        pytest.param("false", "true", 1, 1, id="failed"),
        pytest.param("true", f'[ "$run" = 2 ] || {DELETE}', 3, 0, id="overlooked twice"),
        pytest.param("true", "true", 4, 1, id="left", marks=pytest.mark.safety("0.8.0")),
    ],
)
def test_stop_is_repeated_if_the_kernel_contradicts_it(
    site, make_operation, tmp_path, address, first, later, runs, rc
):
    agent, log = site.folders.ocf_root / "resource.d/heartbeat/IPaddr2", tmp_path / "runs"
    agent.parent.mkdir(parents=True)
    agent.write_text(
        f'#!/bin/sh\n[ "$1" = stop ] || exit 0\necho >>{log}\n'
        f'run=$(wc -l <{log})\nif [ "$run" = 1 ]; then {first}; else {later}; fi\n'
    )
    agent.chmod(0o755)
    made = make_operation("stop", parameters=(("ip", address),))

    async def stop():
        executor = site.executor()
        executor.execute(replace(made, action=replace(made.action, agent=AGENT)))
        (finished,) = await site.wait_for(1)
        await executor.close(wait_ms_max=5000)
        return finished.result.entry.rc

    with hosts() as make_host:
        host = make_host()
        make_host().connect("eth0", host)
        host.run("ip address add 198.51.100.1/24 dev eth0; ip address add fd00::1/24 dev eth0")
        host.run("for v in 4 6; do echo 1 >/proc/sys/net/ipv$v/ip_nonlocal_bind; done")
        host.run(f"ip address add {address}/24 dev eth0")
        with host.entered():
            assert (asyncio.run(stop()), log.read_text().count("\n")) == (rc, runs)


def operate(site, make_operation, agent_type, steps):
    """Run the real agent. A step is a task with its resource and parameters, or a function."""
    folder = site.folders.ocf_root / "resource.d/heartbeat"
    folder.mkdir(parents=True)
    real = f"/usr/lib/ocf/resource.d/heartbeat/{agent_type}"
    (folder / agent_type).write_text(f'#!/bin/sh\nOCF_ROOT=/usr/lib/ocf exec {real} "$@"\n')
    (folder / agent_type).chmod(0o755)

    async def run(task, resource, given):
        """Each step has a daemon of its own."""
        made = make_operation(task, parameters=tuple(tuple(x.split("=")) for x in given.split()))
        agent = replace(AGENT, agent_type=agent_type)
        action = replace(made.action, agent=agent, resource=resource, timeout_ms=60_000)
        executor, count = site.executor(), len(site.events)
        executor.execute(replace(made, action=action))
        await site.wait_for(count + 1)
        await executor.close(wait_ms_max=5000)

    async def run_all():
        for step in steps:
            if callable(step):
                step()
            else:
                await run(*step)

    asyncio.run(run_all())
    return [each.result.entry.rc for each in site.events]


@pytest.fixture
def host():
    with hosts() as make_host:
        made = make_host()
        for nic in ("eth0", "eth1"):
            made.connect(nic, make_host())
        made.run("ip address add 198.51.100.1/24 dev eth0; ip address add fd00::1/64 dev eth0")
        made.run("echo 1 >/proc/sys/net/ipv6/conf/eth0/keep_addr_on_down")
        with made.entered():
            yield made


def holders(address):
    listed = subprocess.run(["ip", "-o", "address"], capture_output=True, text=True, check=True)
    return [line.split()[1] for line in listed.stdout.splitlines() if f" {address}/" in line]


RENAME = "ip link set eth0 down; ip link set eth0 name a-longer-name; ip link set a-longer-name up"
SWAP = f"{RENAME}; ip link set eth1 down; ip link set eth1 name eth0; ip link set eth0 up"
MOVE = "ip address delete 198.51.100.30/24 dev eth0; ip address add 198.51.100.30/25 dev eth1"


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    ("agent", "given", "change"),
    [
        ("IPaddr2", "ip=198.51.100.30 nic=eth0 cidr_netmask=24 iflabel=web", RENAME),
        ("IPaddr2", "ip=198.51.100.30 nic=eth0 cidr_netmask=255.255.255.0", SWAP),
        ("IPaddr2", "ip=198.51.100.30 nic=eth0", MOVE),
        ("IPaddr2", "ip=fd00::30 nic=eth0 cidr_netmask=64", RENAME),
        ("IPv6addr", "ipv6addr=fd00::30 nic=eth0 cidr_netmask=64", RENAME),
    ],
    ids=["renamed", "swapped", "moved", "IPv6", "IPv6addr"],
)
def test_address_is_stopped_on_the_interface_that_has_it(
    site, make_operation, host, agent, given, change
):
    steps = [("start", "A", given), lambda: host.run(change), ("stop", "A", given)]
    assert operate(site, make_operation, agent, steps) == [0, 0]
    assert holders(given.split()[0].partition("=")[2]) == []


@pytest.mark.safety("0.8.0")
def test_probe_finds_the_address_on_a_renamed_link(site, make_operation, host):
    given = "ip=198.51.100.30 nic=eth0 cidr_netmask=24"
    steps = [("start", "A", given), lambda: host.run(RENAME), ("monitor", "A", given)]
    assert operate(site, make_operation, "IPaddr2", steps) == [0, 0]


@pytest.mark.parametrize("place", ["eth1 cidr_netmask=24", "eth0 cidr_netmask=32", "eth9"])
def test_own_address_of_the_node_stays_and_fails_no_stop(site, make_operation, host, place):
    steps = [(task, "A", f"ip=198.51.100.1 nic={place}") for task in ("start", "stop")]
    assert operate(site, make_operation, "IPaddr2", steps)[-1] == 0
    assert holders("198.51.100.1") == ["eth0"]


def test_same_address_of_another_resource_stays(site, make_operation, host):
    one, two = (f"ip=198.51.100.30 nic={nic} cidr_netmask=24" for nic in ("eth0", "eth1"))
    steps = [("start", "A", one), ("start", "B", two), ("stop", "A", one)]
    assert operate(site, make_operation, "IPaddr2", steps) == [0, 0, 0]
    assert holders("198.51.100.30") == ["eth1"]
