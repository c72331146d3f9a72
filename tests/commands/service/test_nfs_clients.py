"""NFS is exported to a public network only if the user names the clients."""

import pytest
from tests.commands.service.hosts_with_servers import DISK
from tests.commands.service.test_add import NODES, Cluster

ADD = f"paceline service add nfs --device {DISK} --format xfs --without-fencing --address"


def in_network(folder, prefix, length):
    cluster = Cluster(folder)
    for number, system in enumerate(map(cluster.system, NODES), 1):
        system.addresses = (*system.addresses, f"{prefix}{number}/{length}")
    return cluster, f"{ADD} {prefix}50/{length}"


@pytest.mark.parametrize(
    ("prefix", "length"), [("203.0.113.", 24), ("100.64.0.", 24), ("2001:db8::", 64)]
)
def test_public_network_needs_clients_which_can_be_changed(tmp_path, prefix, length):
    cluster, add = in_network(tmp_path, prefix, length)
    assert "--clients HOST-OR-NETWORK" in cluster.refused(add)
    cluster.run(f"{add} --export-options rw,sec=krb5p --dry-run")
    cluster.run(f"{add} --clients {prefix}7")
    cluster.run(f"paceline service update nfs --clients {prefix}8")
    assert f"clientspec={prefix}8" in cluster.run("paceline resource config nfs-export")


@pytest.mark.parametrize(("prefix", "length"), [("172.20.0.", 16), ("fd00::", 64)])
def test_private_network_is_the_default(tmp_path, prefix, length):
    cluster, add = in_network(tmp_path, prefix, length)
    assert f"on a client in {prefix}" in cluster.run(add)
