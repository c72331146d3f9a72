"""The guide's commands, on the cluster of its tutorial: two nodes with IPMI, and a spare."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from guide_reader import COPY, Reader
from real_things import need_programs, run, settle, status
from tests.guide_pages import Block, section, without_own_test
from tests.harness.labs import CheckedLab, need_lab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.large]

OTHER_BLOCKS = without_own_test()
LOGIN = f"-u hacluster -p {PASSWORD}"
SAVED = "/root/tutorial.xml"
RESTORE = f"""set -e
rm -f {COPY}
pcs cluster cib-push {SAVED} --config
crm_mon -1 | grep -q 'Failed Resource' && pcs resource cleanup
pcs stonith history cleanup
pcs status wait
pcs status query resource web is-state started on-node worker1 || pcs resource move web worker1
"""
REINSTALL = """systemctl stop paceline-api
systemctl disable paceline corosync
rm -rf /var/lib/paceline/* /etc/corosync/authkey /etc/corosync/*.conf /etc/pacemaker/authkey
systemctl start paceline-api
"""


def wait_for(lab: Lab, node: str, line: str, text: str) -> None:
    wait_until(lambda: text in lab.node(node).shell(f"sleep 1; {line}").out, lambda: status(lab))


def wait_for_page(lab: Lab, served_by: str = "worker") -> None:
    wait_for(lab, "client", "curl -sm 2 http://192.168.222.30/", f"Hello from {served_by}")


def wait_for_nodes(lab: Lab, names: str = "worker1 worker2") -> None:
    wait_for(lab, "worker1", "crm_mon -1", f"Online: [ {names} ]")
    settle(lab.node("worker1"))


def with_value(blocks: list[Block], example: str, actual: str) -> list[Block]:
    """Return the blocks with a reader's own name or number in place of the example."""
    word = re.compile(rf"(?<= ){example}\b")
    return [replace(block, text=word.sub(actual, block.text)) for block in blocks]


def boots(lab: Lab, node: str) -> int:
    return dict(lab.state.boots)[node]


def power_on(lab: Lab, node: str) -> None:
    lab.boot(node)
    run(lab.node(node), "systemctl start paceline-api")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """The tutorial, up to its tests. worker3 is prepared in the same way, and is in no cluster."""
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/ipmitool", "/usr/sbin/fence_ipmilan")
    with CheckedLab("guide", nodes=3, controllers=True) as lab:
        follow = Reader(tmp_path_factory.mktemp("tutorial"), lab).follow
        follow(section("tutorial", "1. Prepare both hosts"))
        follow(section("tutorial", "3. Start the API service"))
        assert "Online: [ worker1 worker2 ]" in follow(section("tutorial", "4. Create the cluster"))
        follow(section("tutorial", "5. Configure fencing"))
        apache = section("tutorial", "6. Prepare Apache")
        follow(apache)
        follow(section("tutorial", "7. Create the virtual IP"))
        assert "Hello from worker1" in follow(section("tutorial", "8. Create the web server"))
        set_password(lab)
        run(lab.node("worker3"), "".join(block.text for block in apache))
        run(lab.node("worker1"), f"rm {COPY}; pcs cluster cib {SAVED}")
        yield lab


@pytest.fixture
def guide(cluster: Lab, tmp_path: Path) -> Iterator[Reader]:
    """A reader of that cluster. Afterwards it must serve, and is reset to the tutorial's state."""
    reader = Reader(tmp_path, cluster)
    yield reader
    reader.own_lab.down()
    wait_for_nodes(cluster)
    cluster.node("worker1").shell(RESTORE, timeout_s=600).check()
    wait_for_page(cluster, "worker1")


def test_tune_shows_what_a_new_cluster_has_measured(guide: Reader) -> None:
    """This comes before any crash: a lab's node reboots so fast that `tune` would see a stall."""
    blocks = section("tuning", "Choose the timers with `paceline tune`")
    assert "tolerated stall" in guide.follow(blocks)


def test_tutorial_moves_the_service_and_survives_a_crash(
    cluster: CheckedLab, guide: Reader
) -> None:
    assert "Hello from worker2" in guide.follow(section("tutorial", "9. Test a planned move"))
    wait_for_page(cluster, "worker2")
    before = boots(cluster, "worker2")

    def crash() -> None:
        cluster.crash("worker2")
        wait_for_page(cluster, "worker1")

    printed = guide.follow(section("tutorial", "10. Test a crash"), instead=crash)
    assert "Hello from worker1" in printed
    assert "was able to reboot node worker2" in printed
    cluster.boot_fenced("worker2")
    wait_for_nodes(cluster)
    assert boots(cluster, "worker2") == before + 1


FENCES = {"fencing": pytest.mark.expects("node loss")}


@pytest.mark.parametrize("page", [pytest.param(x, marks=FENCES.get(x, ())) for x in OTHER_BLOCKS])
def test_blocks_that_need_no_special_situation_succeed(
    page: str, cluster: CheckedLab, guide: Reader
) -> None:
    with cluster.booting_at_once():
        guide.follow(OTHER_BLOCKS[page])


def test_history_explains_a_move(cluster: Lab, guide: Reader) -> None:
    one, move = cluster.node("worker1"), "location-web-worker2-INFINITY added"
    run(one, "pcs constraint location web prefers worker2 --wait")
    wait_for(cluster, "worker1", "paceline history", move)
    [number] = re.findall(rf"^ *(\d+) .*{move}", run(one, "paceline history"), re.MULTILINE)
    blocks = section("history", "History: what happened, and why")
    assert "location-web-worker2" in guide.follow(with_value(blocks, "2", number))


def test_patched_node_reboots_in_standby_and_is_not_fenced(cluster: Lab, guide: Reader) -> None:
    def reboot() -> None:
        wait_for_page(cluster, "worker2")
        cluster.crash("worker1")
        power_on(cluster, "worker1")
        wait_for(cluster, "worker2", "crm_mon -1", "Node worker1: standby")

    guide.follow(section("patching", "Patch one node at a time"), instead=reboot)
    wait_for_page(cluster, "worker2")
    assert "able to" not in run(cluster.node("worker2"), "pcs stonith history")


def test_troubleshooting_fixes_a_wrong_path_and_a_ban(cluster: Lab, guide: Reader) -> None:
    one = cluster.node("worker1")
    run(one, "pcs resource update WebService configfile=/etc/httpd/conf/typo.conf")
    settle(one)
    printed = guide.follow(section("troubleshooting", "A resource does not start"))
    assert "/etc/httpd/conf/typo.conf not found" in printed
    wait_for_page(cluster)

    run(one, "pcs resource ban web worker1; pcs resource ban web worker2")
    settle(one)
    assert "cli-ban-web" in guide.follow(
        section("troubleshooting", "A resource is not allowed to run")
    )
    wait_for_page(cluster)


def test_troubleshooting_fixes_a_wrong_bmc_password(cluster: CheckedLab, guide: Reader) -> None:
    one = cluster.node("worker1")
    run(one, "pcs resource move web worker2; pcs stonith update ipmi2 password=wrong")
    settle(one)
    cluster.crash("worker2")
    wait_for(cluster, "worker1", "pcs stonith history", "NOT able to reboot node worker2")
    printed = guide.follow(section("troubleshooting", "A node is UNCLEAN"))
    assert "Unable to obtain correct plug status" in printed
    assert "Unable to obtain correct plug status" in run(one, "paceline agent-log ipmi2")
    guide.follow(section("troubleshooting", "A fence device fails"))
    wait_for_page(cluster, "worker1")
    cluster.boot_fenced("worker2")


def test_release_lets_a_resource_start_that_a_stopped_node_left(
    cluster: Lab, guide: Reader
) -> None:
    one, two = cluster.nodes[:2]
    run(one, "pcs resource create left ocf:heartbeat:Dummy --disabled")
    run(one, "pcs constraint location left prefers worker2; pcs resource enable left --wait")
    run(one, "pcs resource unmanage left; pcs cluster stop worker2")
    run(two, "rm /run/resource-agents/Dummy-left.state")
    blocks = section("troubleshooting", "A resource may still be running")
    guide.follow(with_value(blocks, "WebService", "left"))
    run(one, "pcs resource manage left --wait")
    run(one, "pcs status query resource left is-state started on-node worker1")
    assert "able to" not in run(one, "pcs stonith history")
    run(one, "pcs cluster start worker2 --wait")


def test_one_of_two_nodes_starts_alone_and_the_other_rejoins(cluster: Lab, guide: Reader) -> None:
    one = cluster.node("worker1")
    run(one, "pcs cluster stop --all")
    cluster.crash("worker2")
    run(one, "pcs cluster start")
    wait_for(cluster, "worker1", "pcs status", "partition WITHOUT quorum")
    guide.follow(section("split-brain", "Start with one of two nodes"))
    wait_for_page(cluster, "worker1")
    power_on(cluster, "worker2")
    wait_for_nodes(cluster)
    run(one, "pcs cluster stop worker2")
    guide.follow(section("split-brain", "Recover from a split brain"))


def test_quorum_device_is_added_and_removed(cluster: Lab, guide: Reader) -> None:
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    guide.follow(section("witness", "Add a quorum device by hand"))
    wait_for(cluster, "worker1", "pcs quorum status", "Total votes:      3")
    guide.follow(section("witness", "Remove a quorum device"))
    wait_for(cluster, "worker1", "pcs quorum status", "2Node")


def test_node_is_added_replaced_and_removed(cluster: Lab, guide: Reader) -> None:
    one, three = cluster.node("worker1"), cluster.node("worker3")
    guide.follow(section("nodes", "Add a node"))
    run(one, "pcs cluster stop worker3")
    run(three, REINSTALL)
    guide.follow(section("nodes", "Replace a node"))
    run(one, "pcs resource move web worker3")
    wait_for_page(cluster, "worker3")
    guide.follow(section("nodes", "Remove a node"))
    wait_for_page(cluster)
    assert "worker3" not in run(one, "pcs status nodes; pcs cluster corosync")


def test_last_of_three_nodes_gets_quorum_and_a_dead_node_is_removed(
    cluster: CheckedLab, guide: Reader
) -> None:
    one = cluster.node("worker1")
    run(one, f"pcs host auth worker3 {LOGIN}; pcs cluster node add worker3 --start --wait")
    wait_for_nodes(cluster, "worker1 worker2 worker3")
    cluster.crash("worker2")
    cluster.crash("worker3")
    wait_for(cluster, "worker1", "pcs status", "partition WITHOUT quorum")
    settle(one)
    assert not cluster.client.shell("curl -sm 2 http://192.168.222.30/").is_ok
    guide.follow(section("split-brain", "Lost quorum"))
    wait_for_page(cluster)
    power_on(cluster, "worker2")
    wait_for_nodes(cluster)
    remove, destroy = section("nodes", "Remove a dead node")
    guide.follow([remove])
    power_on(cluster, "worker3")
    guide.follow([destroy])
    assert "worker3" not in run(one, "pcs status nodes; pcs cluster corosync")


def test_remote_node_is_added_and_removed(cluster: Lab, guide: Reader) -> None:
    guide.follow(section("remote-nodes", "Add a remote node"))
    wait_for(cluster, "worker1", "crm_mon -1", "RemoteOnline: [ worker3 ]")
    guide.follow(section("remote-nodes", "Remove a remote node"))
    assert "worker3" not in run(cluster.node("worker1"), "pcs status nodes")


def test_checkpoint_and_saved_cib_bring_back_a_deleted_resource(
    cluster: Lab, guide: Reader
) -> None:
    one = cluster.node("worker1")
    run(one, f"cp {SAVED} /root/old.xml; pcs resource delete WebService")
    guide.follow(section("migration-from-pacemaker", "Migrate with downtime"))
    wait_for_page(cluster)

    run(one, "pcs resource disable web --wait")
    last = run(one, "pcs config checkpoint").splitlines()[-1].split()[1].rstrip(":")
    blocks = section("backup-and-restore", "Undo a change")
    guide.follow(with_value(blocks, "5", last))
    wait_for_page(cluster)


def test_backup_restores_reinstalled_nodes(cluster: Lab, guide: Reader) -> None:
    guide.follow(section("backup-and-restore", "Make a backup"))
    run(cluster.node("worker1"), "pcs cluster stop --all")
    for node in cluster.nodes[:2]:
        run(node, REINSTALL)
    guide.follow(section("backup-and-restore", "Restore a backup"))
    wait_for_page(cluster)


def test_tutorial_starts_in_a_bare_lab(tmp_path: Path) -> None:
    need_lab()
    reader = Reader(tmp_path)
    try:
        reader.follow(section("tutorial", "Follow the tutorial in the lab"))
        assert "fence_lab" in run(reader.own_lab.node("worker2"), "pcs stonith describe fence_lab")
    finally:
        reader.own_lab.down()
