"""The web UI while its node does not answer: what stays, and which nodes it offers instead."""

from contextlib import closing
from pathlib import Path

import pytest
from browser import OPTIONS, Browser
from web_ui import web_lab

from paceline.lab import cluster
from paceline.lab.page import PageDoors

pytestmark = [pytest.mark.lab, pytest.mark.long]

SCRIPT = """
pcs stonith create power fence_lab pcmk_host_list=worker1,worker2
paceline service add web --address 192.168.222.30/24 --prefer worker1 --take-over
"""
BY_NAME = [each.replace("MAP * ", "MAP worker2 127.0.0.1, MAP * ") for each in OPTIONS]
"""At 127.0.0.1 the UI takes itself for the end of a tunnel, and offers no other node."""


def test_outage_stays_in_view_and_its_dead_node_is_not_offered(tmp_path: Path) -> None:
    with (
        web_lab("late", nodes=2, script=SCRIPT) as lab,
        PageDoors(lab, 0) as doors,
        closing(Browser(tmp_path, BY_NAME)) as page,
    ):
        page.call("Page.navigate", url=doors.urls["worker2"].replace("127.0.0.1", "worker2"))
        page.sign_in("hacluster", cluster.PASSWORD)
        page.sees(".node[aria-label=worker1]", "web.*running")
        assert "power" not in page.sees("#nodes")
        lab.cut("worker2", "client")
        page.sees("#lost", "Connect to worker1")
        lab.heal()
        page.sees("#link", "^live")

        lab.break_power("worker1")
        lab.crash("worker1")
        page.sees(".node[aria-label=worker1]", r"must be fenced.*web \(address\)")
        lab.cut("worker2", "client")
        assert "Connect" not in page.sees("#lost", "No updates")
        page.sees("#verdict", "web.* DOWN")
        assert not page.faults
