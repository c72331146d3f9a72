"""The daemon's hooks, with real processes and made-up interfaces."""

import asyncio
import os
from ipaddress import ip_address

import pytest
from tests.commands.service.pairs import ADDRESS, Pair

from paceline.adapters.clock import SystemClock
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.host.hook_runner import HookRunner
from paceline.adapters.interfaces import Interface, InterfaceWatch
from paceline.daemon.hooks import Hooks

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="hooks run as root")


def test_node_that_leaves_runs_its_standby_hook_after_the_one_that_runs(tmp_path, monkeypatch):
    pair = Pair(tmp_path)
    for system in pair.systems:
        system.programs |= {"sleep", "false"}
    pair.run(f"{ADDRESS} --on-active 'sleep 0.3' --on-standby false")
    document, said = pair.replicas.pcs.read().document, []
    address = ip_address("192.168.222.30").packed, bytes((255, 255, 255, 0))
    held = Interface(is_enabled=True, has_carrier=True, addresses=frozenset({address}))
    folders = AgentFolders(tools=tmp_path, runtime=tmp_path, diagnosis=tmp_path / "diagnosis")

    async def run():
        has_looked = asyncio.Event()

        def read(_watch):
            found = {} if has_looked.is_set() else {"eth0": held}
            has_looked.set()
            return found

        monkeypatch.setattr(InterfaceWatch, "read_if_changed", read)
        runner = HookRunner(folders, SystemClock(), 1)
        hooks = Hooks("node1", runner, lambda: document, lambda *note: said.append(note[-1]))
        await asyncio.wait_for(has_looked.wait(), 60)
        await hooks.close(waits=True)
        return [each.option for each in hooks.faults()]

    assert asyncio.run(run()) == ["on-standby"]
    assert said == [
        "--on-active of vip has finished",
        "--on-standby of vip has failed (exit status 1)",
    ]
