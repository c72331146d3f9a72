"""A member that was reinstalled gets back all that it needs, by the steps of the manual."""

from types import SimpleNamespace

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork, MemoryNode
from tests.commands.quorum_reports import ReportingEngine

from paceline.ports.node_calls import FileName, Service

AUTH = f"host auth n3 -u hacluster -p '{PASSWORD}'"


def prompt(network: MemoryNetwork, name: str = "n1", key: bytes = b"") -> ClusterLine:
    return ClusterLine(
        network,
        name,
        open_engine_tools=lambda: ReportingEngine(""),
        open_report_files=lambda: SimpleNamespace(read=lambda path, bytes_max: key),
    )


def reinstall(network: MemoryNetwork) -> MemoryNode:
    old = network.nodes["n3"]
    prompt(network).ok("host deauth n3")
    new = MemoryNode(name="n3", addresses=old.addresses, network=network, disks=old.disks)
    network.nodes["n3"] = new
    return new


@pytest.fixture
def network() -> MemoryNetwork:
    return make_cluster("n1", "n2", "n3", others=("arbiter",))


def test_host_auth_introduces_a_reinstalled_member_to_all_members(network: MemoryNetwork) -> None:
    reinstall(network)
    prompt(network).ok(AUTH)
    assert "n3: Online" in prompt(network, "n2").ok("pcsd status")


def test_host_auth_warns_of_a_member_that_it_cannot_tell(network: MemoryNetwork) -> None:
    reinstall(network)
    network.silent.add("n2")
    status, _, err = prompt(network)(AUTH)
    assert (status, "Unable to authenticate n2" in err) == (0, True)


def test_sync_brings_keys_certificates_and_the_settings_of_sbd(network: MemoryNetwork) -> None:
    pcs = prompt(network)
    for node in network.nodes.values():
        node.disks = {"/dev/sdb": "", "/dev/watchdog": ""}
    network.nodes["arbiter"].serve_as_witness()
    pcs.ok("stonith sbd enable device=/dev/sdb")
    pcs.ok("quorum device add model net host=arbiter algorithm=lms")
    old, new = network.nodes["n3"], reinstall(network)
    pcs.ok(AUTH)
    pcs.ok("cluster sync")
    assert (new.files, new.device_keys) == (old.files, old.device_keys)
    assert new.enabled == {Service.SBD: True, Service.QDEVICE: True}
    assert "Offline" not in prompt(network, "n3").ok("pcsd status")


def test_doctor_names_the_missing_key_and_its_advice_brings_it(network: MemoryNetwork) -> None:
    key = network.nodes["n3"].files.pop(FileName.REMOTE_AUTHKEY)
    status, out, _ = prompt(network)("doctor")
    assert (status, out.count("FAIL  remote key    the key for remote nodes is missing")) == (1, 1)
    assert "pcs cluster sync" in out
    prompt(network).ok("cluster sync")
    assert network.nodes["n3"].files[FileName.REMOTE_AUTHKEY] == key
    assert "FAIL" not in prompt(network).ok("doctor")


def test_other_key_is_reported_and_never_overwritten(network: MemoryNetwork) -> None:
    network.nodes["n1"].files[FileName.REMOTE_AUTHKEY] = b"other"
    prompt(network).ok("cluster sync")
    assert network.nodes["n3"].files[FileName.REMOTE_AUTHKEY] != b"other"
    assert "the key for remote nodes on n1 differs from that on n2" in prompt(network)("doctor")[1]


def test_key_in_use_may_be_sent_to_a_running_cluster(network: MemoryNetwork) -> None:
    key = network.nodes["n3"].files.pop(FileName.COROSYNC_AUTHKEY)
    prompt(network).ok("cluster start n1 n2")
    assert "would split" in prompt(network, key=b"k" * 256).refused("cluster authkey corosync new")
    prompt(network, key=key).ok("cluster authkey corosync /etc/corosync/authkey")
    assert network.nodes["n3"].files[FileName.COROSYNC_AUTHKEY] == key


def test_adding_a_member_again_says_how_to_replace_it(network: MemoryNetwork) -> None:
    assert "pcs cluster node replace n3" in prompt(network).refused("cluster node add n3")
