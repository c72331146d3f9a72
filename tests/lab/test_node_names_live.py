"""Hosts called by their whole names, in capitals: the README's steps on real nodes."""

import pytest
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.lab import Lab

pytestmark = pytest.mark.lab

NAMES = ("WORKER1.Example.com", "WORKER2.Example.com")


def test_a_cluster_is_made_driven_and_renewed_by_whole_names_in_capitals(lab: Lab) -> None:
    lab.wait_for_node_services()
    set_password(lab)
    hosts = "".join(f"192.168.222.3{n} {name}\n" for n, name in enumerate(NAMES, start=1))
    for number, name in enumerate(NAMES, start=1):
        node = lab.node(f"worker{number}")
        node.write_text("/etc/hosts", f"127.0.0.1 localhost\n{hosts}")
        node.run(["hostname", name]).check()
    first, second = lab.node("worker1"), lab.node("worker2")
    first.shell(f"pcs host auth {' '.join(NAMES)} -u hacluster -p {PASSWORD}").check()
    first.shell(
        f"pcs cluster setup shop {' '.join(NAMES)} totem token=5000 --start --wait=60"
    ).check()
    for node in (first, second):
        node.shell("pcs pcsd sync-certificates").check()
        assert node.shell("pcs pcsd status").out == "".join(f"{name}: Online\n" for name in NAMES)
    second.shell("pcs cluster stop --all && pcs cluster start --all --wait=60").check()
    first.shell("pcs node standby worker2.example.com").check()
    wait_until(
        lambda: f"Standby: {NAMES[1]}" in first.shell("pcs status nodes").out, "the standby node"
    )
    assert first.shell("paceline doctor").is_ok
