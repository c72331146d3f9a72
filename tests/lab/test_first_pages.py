"""The guide's first three pages, typed on bare nodes whose BMCs share their power."""

from pathlib import Path

import pytest
from guide_reader import Reader
from real_things import need_programs, run, settle, status
from tests.guide_pages import section
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.lab import Lab
from paceline.lab.layout import BmcSpec

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.smoke]

FETCH = "curl -sm 2 http://192.168.222.30/"
OVERVIEW = "paceline overview | xargs -d '\\n' | tr -s ' '"
PATCH = "paceline cluster patch --reboot --yes -- true"
BOOT = "cut -d' ' -f22 /proc/1/stat"


def wait_for(lab: Lab, node: str, line: str, text: str) -> None:
    wait_until(lambda: text in lab.node(node).shell(f"sleep 1; {line}").out, lambda: status(lab))


def make_cluster(lab: CheckedLab, reader: Reader) -> None:
    reader.follow(section("first-cluster", "2. Prepare both nodes"))
    with lab.booting_at_once():
        printed = reader.follow(section("first-cluster", "3. Create the cluster"))
    assert "worker2: fencing works" in printed
    reader.follow(section("first-cluster", "4. Add the web service"))
    wait_for(lab, "worker1", "paceline service list", "passing")
    printed = reader.follow(section("first-cluster", "5. Check that it works"))
    assert "Version 1" in printed and "web can fail over to worker" in printed


def pull_plug(lab: CheckedLab, reader: Reader) -> None:
    def crash() -> None:
        lab.crash("worker1")
        wait_for(lab, "client", FETCH, "Version 1")

    if "running on worker1" not in run(lab.node("worker2"), "paceline service show web"):
        run(lab.node("worker2"), "paceline service move web worker1")
    wait_for(lab, "worker2", OVERVIEW, "No problems found")
    reader.follow(section("first-failover", "1. Look at the healthy cluster"))
    assert "Version 1" in reader.follow(section("first-failover", "2. Pull the plug"), crash)
    wait_for(lab, "worker2", OVERVIEW, "stonith confirm worker1")
    assert "DANGER" in reader.follow(section("first-failover", "3. Read the overview"))
    reader.follow(section("first-failover", "4. Confirm that the node is off"))
    lab.boot("worker1")
    wait_for(lab, "worker2", "paceline service list", "web can fail over to worker1")
    settle(lab.node("worker2"))
    reader.follow(section("first-failover", "6. See what happened"))
    wait_for(lab, "worker2", OVERVIEW, "No problems found")


def change_and_patch(lab: CheckedLab, reader: Reader) -> None:
    def patch() -> None:
        boots = {node.name: run(node, BOOT).strip() for node in lab.nodes}
        run(lab.node("worker2"), f"setsid --fork {PATCH} >/root/patch.out 2>&1")
        for node in reversed(lab.nodes):  # The standby is patched first.
            wait_for(lab, node.name, f"[ $({BOOT}) = {boots[node.name]} ] || echo new", "new")
        wait_for(lab, "worker2", "paceline cluster patch", "No patch run")

    reader.follow(section("first-changes", "1. Change the site"))
    assert "Version 2" in reader.follow(section("first-changes", "2. Move the service"))
    with lab.booting_at_once():
        printed = reader.follow(section("first-changes", "3. Patch both nodes"), patch)
    assert "No patch run is unfinished." in printed
    wait_for(lab, "client", FETCH, "Version 2")


@pytest.mark.expects("node loss")
def test_first_cluster_survives_a_pulled_plug_a_change_and_a_patch_run(tmp_path: Path) -> None:
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/ipmitool", "/usr/sbin/fence_ipmilan")
    with CheckedLab("first", nodes=2, controllers=True, bmcs=BmcSpec(shares_power=True)) as lab:
        reader = Reader(tmp_path, lab)
        make_cluster(lab, reader)
        pull_plug(lab, reader)
        change_and_patch(lab, reader)
