"""A stop of a virtual IP is repeated if the real kernel contradicts the agent."""

import asyncio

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
        pytest.param("true", "true", 4, 0, id="not the agent's"),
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
