"""A cluster's life under a real systemd: `init` with sbd, two services, a patch run, a new machine.

The tests share one lab, and build on each other in this order.
"""

from collections.abc import Iterator

import pytest
from on_machines import LOAD_SOFTDOG, SOFTDOG, boots, done, machines, wait_for, wait_until

from paceline.lab.cluster import PASSWORD
from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.extra, pytest.mark.in_order]

WEB, PAGES = "192.168.222.30", "192.168.222.40"
AS_INSTALLED = f"""set -e
{LOAD_SOFTDOG}
echo hacluster:{PASSWORD} | chpasswd
echo {PASSWORD} >/root/password
hostname >/var/www/html/index.html
cat >/etc/systemd/system/pages.service <<END
[Service]
ExecStart=/usr/bin/python3 -m http.server -d /var/www/html 8000
# It prints a traceback if a slow machine lets it see the reset that ends a TCP check.
StandardError=null
[Install]
WantedBy=multi-user.target
END
systemctl enable --now nginx pages
sync"""
"""Debian enables and starts a server when it is installed."""
LOGIN = "--password-file /root/password"
UPDATE = (
    "echo $HOME $(cat /proc/self/cgroup) >>/root/updates; systemctl restart paceline-api; echo ok"
)
"""An update of Paceline restarts the API service, which must not end the command."""
ERASE = "mount /dev/ubda /mnt; mv /mnt/written /mnt/erased; sync"
"""A machine keeps all that it has written in this directory, and boots without it as new."""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with machines() as made:
        made.shell_everywhere(AS_INSTALLED)
        yield made


def wait_for_pages(lab: Lab, served_by: str) -> None:
    for place in (WEB, f"{PAGES}:8000"):
        wait_for(lab.client, f"curl -s -m 2 http://{place}/", f"^{served_by}$")


def check_healthy(node: Member) -> None:
    status = done(node, "paceline status wait; crm_mon -1")
    assert "Online: [ worker1 worker2 ]" in status
    assert "Failed" not in status


@pytest.mark.expects("node loss")
def test_init_sets_up_sbd_and_its_fencing_test_resets_the_machine(lab: Lab) -> None:
    sbd = f"--fencing sbd --watchdog {SOFTDOG} --sbd-disks /dev/vdb --overwrite-disks"
    sbd += " --reset-on-disk-outage"
    said = done(lab.nodes[0], f"paceline init worker1 worker2 {LOGIN} {sbd} --test-fencing 2>&1")
    print(said)
    assert "worker2: fencing works" in said
    assert (boots(lab, "worker1"), boots(lab, "worker2")) == (1, 2)


def test_web_server_and_unit_are_taken_over(lab: Lab) -> None:
    one, two = lab.nodes
    done(one, "pcs resource defaults update resource-stickiness=100")
    for words in (
        f"web --server nginx --address {WEB}/24",
        f"unit --unit pages --address {PAGES}/24 --port 8000",
    ):
        print(done(one, f"paceline service add {words} --take-over 2>&1"))
    wait_for_pages(lab, "worker.")
    assert two.shell("systemctl is-enabled nginx pages").out == "disabled\n" * 2


def test_patch_run_outlives_the_api_service_and_reboots_its_own_node(lab: Lab) -> None:
    one, two = lab.nodes
    before = [boots(lab, node.name) for node in lab.nodes]
    # Corosync is back long before sbd lets the daemon start, which must not count as rejoined.
    patch = f"paceline cluster patch --reboot --yes -- '{UPDATE}'"
    done(one, f"setsid --fork {patch} >/root/patch.out 2>&1")
    for node, count in zip((two, one), before[::-1], strict=True):
        wait_until(lambda n=node, c=count: boots(lab, n.name) > c, f"a reboot of {node.name}")
    assert "stopped" not in wait_for(two, "paceline cluster patch", "No patch run|stopped")
    print(one.read_text("/root/patch.out"), done(two, "cat /var/log/paceline-patch-run.log"))
    assert [boots(lab, node.name) - 1 for node in lab.nodes] == before
    for node in lab.nodes:
        assert done(node, "grep -c '^/root .*/system.slice/run-' /root/updates") == "1\n"
        assert node.read_text("/var/log/paceline-patch.log") == "ok\n"
    check_healthy(two)
    wait_for_pages(lab, "worker.")


def test_reinstalled_machine_gets_sbd_and_serves_both_services(lab: Lab) -> None:
    one, two = lab.nodes
    done(two, ERASE)
    lab.crash(two.name)
    wait_for(one, "crm_mon -1", r"OFFLINE: \[ worker2 \]")
    lab.boot(two.name)
    done(two, f"test ! -e /etc/corosync/authkey\n{lab.install_script}\n{AS_INSTALLED}")
    print(done(one, f"paceline cluster node replace worker2 {LOGIN} 2>&1"))
    assert two.shell("systemctl is-enabled nginx pages").out == "disabled\n" * 2
    assert "worker2: YES | YES | YES" in done(one, "pcs stonith sbd status")
    done(two, "systemctl stop paceline")  # Corosync alone does not make it a working node.
    assert "has rejoined" in done(one, f"paceline cluster node replace worker2 {LOGIN}")
    done(one, "pcs node standby worker1")
    wait_for_pages(lab, "worker2")
    done(one, "pcs node unstandby worker1")
    check_healthy(one)


def test_patch_run_without_reboots_ends_although_its_own_api_service_restarts(lab: Lab) -> None:
    one, two = lab.nodes
    said = one.shell(f"paceline cluster patch --yes --nodes worker1 -- '{UPDATE}'", timeout_s=600)
    assert "The run continues on worker2" in said.out
    assert "stopped" not in wait_for(two, "paceline cluster patch", "No patch run|stopped")
    check_healthy(two)
