"""Debian's haproxy unit as a cloned resource, with an address that follows a working copy."""

import pytest
from real_things import need_programs
from two_systemd_nodes import ADDRESS, INSTALL, run, two_nodes, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

PREPARE = f"""set -e
cat >/etc/haproxy/haproxy.cfg <<END
frontend web
    mode http
    timeout client 10s
    bind :80
    http-request return status 200 content-type text/plain string "served by $(hostname)"
END
{INSTALL}
echo hacluster:secret | chpasswd
systemctl start paceline-api
"""
CLUSTER = (
    "host auth worker1 worker2 -u hacluster -p secret",
    "cluster setup web worker1 worker2 totem token=5000 --start --wait",
    "property set stonith-enabled=false",
    "resource create lb systemd:haproxy op monitor interval=2s clone",
    f"resource create address IPaddr2 ip={ADDRESS} cidr_netmask=24 --disabled",
    "constraint colocation add address with lb-clone INFINITY",
    "constraint location address prefers worker1=100",
    "resource enable address",
)
FETCH = f"curl -s --noproxy '*' -m 5 http://{ADDRESS}/"


def test_address_leaves_a_node_whose_haproxy_cannot_restart(
    tmp_path_factory: pytest.TempPathFactory,
) -> None:
    need_programs("/usr/sbin/haproxy")
    with two_nodes(tmp_path_factory) as (one, two):
        for node in (one, two):
            run(node, PREPARE)
        for line in CLUSTER:
            run(one, f"paceline {line}")
        wait_for(two, FETCH, "served by worker1")

        run(one, "cp /etc/haproxy/haproxy.cfg good; echo nonsense >>/etc/haproxy/haproxy.cfg")
        run(one, "systemctl kill -s KILL haproxy")
        wait_for(two, FETCH, "served by worker2")
        wait_for(two, "paceline why lb", "Its start on worker1 failed")

        run(one, "cp good /etc/haproxy/haproxy.cfg; paceline resource cleanup lb")
        wait_for(two, FETCH, "served by worker1")
