"""A failover for each row of the README's table of set-ups, on nodes with a real systemd.

The rack's third node is the client, and also the witness.
"""

import json
import shlex
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from racks import FENCING_OPTIONS, Rack, make_rack, run_long, wait_until_whole
from real_things import need_programs
from tests.harness.waiting import wait_until
from two_systemd_nodes import ADDRESS, INSTALL, run, wait_for

from paceline.lab.machines import controller
from paceline.lab.systemd_node import NAME, SystemdNode

pytestmark = [
    pytest.mark.lab, pytest.mark.large, pytest.mark.smoke, pytest.mark.expects("node loss"),
]  # fmt: skip

FROM_CHECKOUT = f"set -e; {INSTALL}"
PREPARE = f"""
echo hacluster:secret | chpasswd
echo secret >/root/password
echo {controller.PASSWORD} >/root/bmc
mkdir -p /var/www/html /var/log/nginx /var/lib/nginx
hostname >/var/www/html/index.html
systemctl enable --now paceline-api
"""
INIT = "paceline init worker1 worker2 --password-file /root/password"
ADD_WEB = f"paceline service add web --server nginx --address {ADDRESS}/24"
FETCH = f"curl -s --noproxy '*' -m 2 http://{ADDRESS}/"
PSQL = f"psql 'postgresql://app:app@{ADDRESS}/postgres?connect_timeout=2' -qAtXc"
INSERT = f"timeout 10 {PSQL} 'insert into commits default values returning id'"
WATCHDOG = "/run/watchdog"
"""These nodes see this machine's /dev. A FIFO stands in for the device, and resets nothing."""
SERVE_WATCHDOG = f"""set -e
mkfifo {WATCHDOG}
systemd-run --quiet sh -c 'exec cat <>{WATCHDOG} >/run/fed'
"""


@pytest.fixture
def rack(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rack]:
    need_programs("/usr/sbin/nginx", "/usr/bin/ipmi_sim", "/usr/sbin/fence_ipmilan")
    with make_rack(Rack, tmp_path_factory) as made:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: run(node, FROM_CHECKOUT + PREPARE), made.nodes.values()))
        yield made


def add_web(rack: Rack, *options: str) -> SystemdNode:
    """Return the node that serves, once the other one can take over."""
    one = rack.nodes["worker1"]
    assert "systemd:nginx" in run_long(one, " ".join((ADD_WEB, *options)))
    wait_for(one, "paceline service list", "web can fail over to worker")
    return rack.nodes[run(rack.client, FETCH).strip()]


def test_stateless_address_moves_without_any_fencing(rack: Rack) -> None:
    fail_over_stateless_address(rack)


def fail_over_stateless_address(rack: Rack) -> None:
    run_long(rack.nodes["worker1"], f"{INIT} --fencing none")
    lost = add_web(rack, "--stateless")
    other = rack.other(lost)
    rack.cut_power(lost)
    wait_for(rack.client, FETCH, other.name)
    wait_for(other, "paceline history | xargs", f"web moved from {lost.name} to {other.name}")


def test_pair_with_a_witness_takes_over_when_the_watchdog_has_run_out(rack: Rack) -> None:
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    run(rack.client, FROM_CHECKOUT + PREPARE)
    for node in rack.nodes.values():
        run(node, SERVE_WATCHDOG)
    run_long(rack.nodes["worker1"], f"{INIT} --qdevice {NAME} --watchdog {WATCHDOG}")
    lost = add_web(rack)
    other = rack.other(lost)
    assert other.run("systemctl is-active nginx").stdout == "inactive\n"
    run(lost, "test -s /run/fed")
    rack.cut_power(lost)
    wait_for(rack.client, FETCH, other.name)
    assert "watchdog" in run(other, "pcs stonith history")


def test_fenced_postgresql_pair_keeps_every_commit_in_the_proposed_mode(rack: Rack) -> None:
    need_programs("/usr/bin/psql")
    one = rack.nodes["worker1"]
    run_long(one, f"{INIT} {FENCING_OPTIONS}")
    options = f"--address {ADDRESS}/24 --mode adaptive --rejoin auto"
    printed = run_long(one, f"paceline service add postgresql db {options}")
    password = run(one, "cibsecret get db replication_password").strip()
    assert password not in printed + run(one, "cibadmin -Q; paceline agent-log")
    lost = wait_for_replication(rack, one)
    other = rack.other(lost)
    run(lost, "runuser -u postgres -- psql -c \"create user app superuser password 'app'\"")
    run(rack.client, f"{PSQL} 'create table commits (id uuid default gen_random_uuid())'")

    def acknowledged() -> set[str]:
        return set(run(rack.client, "cat /root/acknowledged").split())

    def wait_for_commits() -> None:
        wanted = len(acknowledged()) + 5
        wait_until(lambda: len(acknowledged()) >= wanted, "new commits")

    run(rack.client, ": >/root/acknowledged")
    writer = f"while sleep 0.1; do {INSERT} >>/root/acknowledged 2>/dev/null; done"
    run(rack.client, f"systemd-run --quiet --unit writer sh -c {shlex.quote(writer)}")
    wait_for_commits()
    rack.cut_power(lost)
    wait_for_commits()
    # The node gets its power back only 2 s after the fencing, which may be after these commits.
    fencings = json.loads(run(other, "paceline stonith history --output-format=json"))["fencing"]
    assert [x["state"] for x in fencings] == ["done"], "the standby was promoted before the fencing"
    rack.boot_fenced(lost)
    assert wait_for_replication(rack, other) is other
    run_long(other, f"paceline service switchover db {lost.name}")
    wait_for_commits()
    run(rack.client, "systemctl stop writer")
    assert acknowledged() <= set(run(rack.client, f"{PSQL} 'select id from commits'").split())


def wait_for_replication(rack: Rack, asked: SystemdNode) -> SystemdNode:
    """Return the primary, once its commits wait for the standby."""
    wait_until_whole(asked)
    wait_for(asked, "pcs node attribute", "copies=2")
    show = "paceline service show db --output-format=json"
    wait_for(asked, show, '"streaming"')
    return rack.nodes[json.loads(run(asked, show))["primary"]]
