"""People call a host what they like: all of a cluster's commands work with that name."""

import pytest
from tests.commands.cluster_line import ClusterLine
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork

from paceline.model.corosync.corosync_conf import read_names
from paceline.ports.node_calls import FileName

HOSTS = ("worker1", "worker2")


def _network(names: tuple[str, ...]) -> MemoryNetwork:
    """Return two hosts that people call so."""
    network = MemoryNetwork()
    network.add(*HOSTS)
    network.aliases = {name: host for name, host in zip(names, HOSTS, strict=True) if name != host}
    return network


@pytest.mark.parametrize(
    "names",
    [
        ("worker1.example.com", "worker2.example.com"),
        ("worker1", "worker2.example.com"),
        ("WORKER1", "Worker2"),
        ("alpha", "beta"),
        ("192.168.222.31", "192.168.222.32"),
    ],
)
def test_a_cluster_is_set_up_and_driven_by_the_names_that_people_give(
    names: tuple[str, str],
) -> None:
    network = _network(names)
    first, second = (ClusterLine(network, host) for host in HOSTS)
    said = first.ok(f"host auth {' '.join(names)} -u hacluster -p '{PASSWORD}'")
    assert said == f"{names[0]}: Authorized\n{names[1]}: Authorized\n"
    first.ok(f"cluster setup shop {' '.join(names)} --start")
    for host in HOSTS:
        files = network.nodes[host].files
        assert read_names(files[FileName.COROSYNC_CONF].decode()) == ("shop", names)
    for pcs in (first, second, first):
        pcs.ok("cluster stop --all")
        pcs.ok("pcsd sync-certificates")
        assert pcs.ok("pcsd status") == f"{names[0]}: Online\n{names[1]}: Online\n"
        pcs.ok("cluster start --all")
        assert "FAIL" not in pcs.ok("doctor")
    assert "a node cannot remove itself" in second.refused(f"cluster node remove {names[1]}")


def test_a_host_is_authenticated_again_by_another_name() -> None:
    network = _network(("alpha", "beta"))
    first, second = (ClusterLine(network, host) for host in HOSTS)
    first.ok(f"host auth worker1 worker2 -u hacluster -p '{PASSWORD}'")
    first.ok("cluster setup shop worker1 worker2")
    second.ok(f"host auth alpha beta -u hacluster -p '{PASSWORD}'")
    for pcs in (first, second):
        assert pcs.ok("pcsd status alpha worker2") == "alpha: Online\nworker2: Online\n"


def test_names_with_addresses_need_lead_nowhere() -> None:
    network = MemoryNetwork()
    network.add(*HOSTS)
    pcs = ClusterLine(network, "worker1")
    words = "alpha addr=192.168.222.31 beta addr=192.168.222.32"
    pcs.ok(f"host auth {words} -u hacluster -p '{PASSWORD}'")
    pcs.ok(f"cluster setup shop {words} --start")
    assert "FAIL" not in pcs.ok("doctor")


def test_two_names_of_one_machine_make_no_cluster() -> None:
    network = _network(("worker1", "beta"))
    network.aliases = {"beta": "worker1"}
    pcs = ClusterLine(network, "worker1")
    pcs.ok(f"host auth worker1 beta -u hacluster -p '{PASSWORD}'")
    assert "'worker1' and 'beta' resolve to the same machine" in pcs.refused(
        "cluster setup shop worker1 beta"
    )
    assert network.log == []


@pytest.mark.parametrize("addresses", [(), ("10.9.0.31",)])
def test_name_that_leads_elsewhere_on_one_node_is_taken_by_force_only(
    addresses: tuple[str, ...],
) -> None:
    network = _network(HOSTS)
    pcs = ClusterLine(network, "worker1")
    pcs.ok(f"host auth worker1 worker2 -u hacluster -p '{PASSWORD}'")
    network.nodes["worker2"].resolves["worker1"] = addresses
    assert "the name 'worker1'" in pcs.refused("cluster setup shop worker1 worker2")
    assert not network.nodes["worker2"].files
    pcs.ok("cluster setup shop worker1 worker2 --force")
    assert FileName.COROSYNC_CONF in network.nodes["worker2"].files
