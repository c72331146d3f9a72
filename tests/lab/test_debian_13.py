"""The README's commands, failovers and PostgreSQL on two nodes with Debian 13's root file system.

The tests share the nodes and run in order.
"""

import json
import shlex
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from debian_roots import get_root
from racks import FENCING_OPTIONS, Rack, make_rack, run_long, wait_until_whole
from real_things import need_programs
from tests.harness.waiting import wait_until
from two_systemd_nodes import ADDRESS, run, wait_for

from paceline.lab.machines import controller
from paceline.lab.systemd_node import SystemdNode
from paceline.lab.upgrade.history import Release
from paceline.lab.upgrade.packages import make_package
from paceline.ports.setup_calls import PowerAgent

pytestmark = [
    pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.in_order,
    pytest.mark.timeout(3600),
]  # fmt: skip

CHECKOUT = Path(__file__).resolve().parents[2]
DATABASE_ADDRESS = "192.168.77.29"
INIT = f"paceline init worker1 worker2 {FENCING_OPTIONS} --test-fencing"


def get_debian_13(package: Path) -> Path:
    """Return a minimal system, whose apt has downloaded what the tests install."""
    needs = [
        subprocess.check_output(["dpkg-deb", "--field", package, field], text=True).strip()
        for field in ("Depends", "Recommends")
    ]
    wanted = shlex.join([*needs, "apache2, curl, postgresql"])
    download = f"apt-get -qq --download-only --install-recommends satisfy {wanted}"
    options = (
        "--variant=apt",
        "--include=systemd-sysv,dbus,iproute2,openssh-server",
        "--skip=cleanup/apt/lists,cleanup/apt/cache",
        f'--customize-hook=chroot "$1" env -u APT_CONFIG {download}',
    )
    return get_root("node", options)


@pytest.fixture(scope="module")
def rack(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rack]:
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/dpkg-deb", "/usr/bin/psql")
    package = make_package(Release(folder=CHECKOUT), tmp_path_factory.mktemp("package"))
    with make_rack(Rack, tmp_path_factory, get_debian_13(package), package) as made:
        yield made


def install(rack: Rack, packages: str) -> None:
    line = f"DEBIAN_FRONTEND=noninteractive apt install -qq -y {packages}"
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: run_long(node, line), rack.nodes.values()))


def test_package_installs_without_pacemaker_and_without_the_clouds_libraries(rack: Rack) -> None:
    install(rack, "./paceline_*.deb apache2 curl")
    node = rack.nodes["worker1"]
    assert run(node, "cat /etc/debian_version").startswith("13.")
    assert run(node, "/opt/paceline/bin/python -V").startswith("Python 3.13.")
    installed = run(node, "dpkg-query --show --showformat '${Package} '").split()
    assert not {"pacemaker", "pacemaker-cli-utils", "fence-agents-all"} & {*installed}
    run(node, "which " + " ".join(agent.value for agent in PowerAgent))


@pytest.mark.expects("node loss")
def test_init_makes_a_cluster_and_proves_its_fencing(rack: Rack) -> None:
    one, two = rack.nodes.values()
    key = run(one, "ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/*.pub")
    run(two, f"echo '{key}' >~/.ssh/authorized_keys; systemctl enable --now ssh")
    run(one, f"ssh-keyscan worker2 >~/.ssh/known_hosts; echo {controller.PASSWORD} >/root/bmc")
    with ThreadPoolExecutor() as pool:
        init = pool.submit(run_long, one, INIT)
        wait_until(lambda: init.done() or rack.is_held(two), "the fencing test")
        if not init.done():
            rack.boot_fenced(two)
        assert "worker2: fencing works" in init.result()
    wait_until_whole(one)


@pytest.mark.expects("node loss")
def test_web_service_fails_over_after_a_power_cut_and_moves_back(rack: Rack) -> None:
    for node in rack.nodes.values():
        run(node, "hostname >/var/www/html/index.html")
    # On a terminal it would ask whether to stop the Apache that Debian has started.
    add = f"paceline service add web --address {ADDRESS}/24 --warm --take-over"
    run_long(rack.nodes["worker1"], add)
    fetch = f"curl -s -m 2 http://{ADDRESS}/"
    lost = rack.nodes[run(rack.client, fetch).strip()]
    other = rack.other(lost)
    rack.cut_power(lost)
    wait_for(rack.client, fetch, other.name)
    rack.boot_fenced(lost)
    wait_until_whole(other)
    run_long(other, f"pcs node standby {other.name} --wait")
    assert run(rack.client, fetch).strip() == lost.name
    run_long(other, f"pcs node unstandby {other.name} --wait")


@pytest.mark.expects("node loss")
def test_postgresql_keeps_its_commits_in_a_power_cut_and_a_switchover(rack: Rack) -> None:
    install(rack, "postgresql")
    one = rack.nodes["worker1"]
    options = f"--address {DATABASE_ADDRESS}/24 --mode adaptive --rejoin auto --take-over"
    run_long(one, f"paceline service add postgresql db {options}")
    lost = wait_for_replication(rack, one)
    other = rack.other(lost)
    run(lost, "runuser -u postgres -- psql -c \"create user app superuser password 'app'\"")
    psql = f"psql 'postgresql://app:app@{DATABASE_ADDRESS}/postgres?connect_timeout=2' -Atc"
    assert run(rack.client, f"{psql} 'show server_version'").startswith("17.")
    run(rack.client, f"{psql} 'create table t as select 1 as n'")

    rack.cut_power(lost)
    wait_for(rack.client, f"{psql} 'insert into t values (2)'", "INSERT")
    rack.boot_fenced(lost)
    assert wait_for_replication(rack, other) is other

    run_long(other, f"paceline service switchover db {lost.name}")
    assert wait_for_replication(rack, other) is lost
    assert run(rack.client, f"{psql} 'select n from t order by n'").split() == ["1", "2"]


def wait_for_replication(rack: Rack, asked: SystemdNode) -> SystemdNode:
    """Return the primary, once the standby streams from it."""
    show = "paceline service show db --output-format=json"
    wait_until_whole(asked)
    wait_for(asked, show, '"streaming"')
    return rack.nodes[json.loads(run(asked, show))["primary"]]


def test_doctor_finds_no_fault_and_the_package_is_removed(rack: Rack) -> None:
    one = rack.nodes["worker1"]
    run_long(one, "paceline service list && paceline history && paceline doctor")
    run_long(one, "pcs cluster stop --all")
    run_long(one, "apt purge -y paceline")
    assert one.run("ls /opt/paceline").returncode != 0
