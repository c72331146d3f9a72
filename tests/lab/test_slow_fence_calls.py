"""`Lab.slow_fencing`: fence devices whose time per call changes while the lab runs."""

import time

import pytest
from tests.harness.labs import CheckedLab

from paceline.lab.machines.controller import SLOW_OPTION, fence_options

pytestmark = pytest.mark.lab

IPMI = " ".join((*fence_options("worker1"), SLOW_OPTION))


@pytest.mark.parametrize("agent", ["fence_lab", "fence_ipmilan"])
def test_status_takes_the_time_that_was_set_last(agent):
    has_bmcs = agent == "fence_ipmilan"
    with CheckedLab("slow", nodes=1, controllers=has_bmcs) as lab:
        node = lab.node("worker1")
        ask = f"printf '%s\\n' action=status {IPMI if has_bmcs else 'plug=worker1'} | {agent}"
        assert "Status: ON" in node.shell(ask).check().out
        lab.slow_fencing(3600)
        lab.slow_fencing(2)
        begun = time.monotonic()
        assert "Status: ON" in node.shell(ask).check().out
        assert time.monotonic() - begun >= 2
