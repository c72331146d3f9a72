"""The demo on two real nodes, with pcs and as in the README. It checks every step itself."""

import os
import re

import pytest
from real_things import need_programs
from tests.harness.labs import need_lab
from tests.harness.waiting import wait_until

from paceline.lab.demo.main import main
from paceline.lab.demo.scene import VIRTUAL_ADDRESS
from paceline.lab.lab import Lab

pytestmark = pytest.mark.lab


@pytest.mark.smoke
def test_every_step_of_the_walk_through_holds(capfd: pytest.CaptureFixture[str]) -> None:
    need_lab()
    status = main(["--down", "--name", f"demo-{os.getpid()}", "--part", "pcs"])
    told = capfd.readouterr()
    assert status == 0, told.out[-6000:] + told.err
    assert "steps passed" in told.out
    assert "[your machine]$ paceline lab crash worker2" in told.out


@pytest.mark.smoke
def test_readme_part_leaves_a_cluster_that_survives_the_next_crash(capfd) -> None:
    need_lab()
    need_programs("/usr/sbin/fence_ipmilan", "/usr/bin/ipmi_sim")
    name = f"readme-{os.getpid()}"
    try:
        status = main(["--name", name, "--part", "readme"])
        told = capfd.readouterr()
        assert status == 0, told.out[-6000:] + told.err
        assert re.search(r"pulled plug on worker\d and its BMC.* [1-9]?\d\.\d\d s", told.out)
        lab = Lab(name)
        overview = "sleep 1; paceline overview"
        wait_until(lambda: "No problems" in lab.nodes[0].shell(overview).out, "a healthy cluster")

        def page() -> str:
            return lab.client.shell(f"curl -s -m 2 http://{VIRTUAL_ADDRESS}/").out

        before = page()
        lab.crash(before.split()[-1])
        wait_until(lambda: page() not in ("", before), "the other node's page")
    finally:
        Lab(name).down()
