"""A backup brings a cluster back on real nodes that have lost everything."""

import pytest
from tests.harness.labs import CheckedLab

from paceline.lab.cluster import PASSWORD, set_up

pytestmark = pytest.mark.lab

INIT_SCRIPT = """#!/bin/sh
case $1 in
start) touch /run/app ;;
stop) rm -f /run/app ;;
status) [ -e /run/app ] || exit 3 ;;
esac
"""
CONFIGURE = """set -e
pcs property set stonith-enabled=false
pcs resource create B ocf:heartbeat:Dummy --disabled
cibsecret set B state /run/secret-name
pcs resource enable B
pcs resource create app lsb:/root/app.sh
pcs resource create other ocf:heartbeat:../pacemaker/Dummy
pcs resource group add all B app other
pcs constraint location all prefers worker2
umask 0; pcs config backup /root/kept
"""
ERASE = """set -e
systemctl stop paceline-api
rm -rf /var/lib/paceline/* /etc/paceline/paceline.conf
systemctl start paceline-api
"""
SETTINGS = "/etc/paceline/paceline.conf"


def test_cluster_comes_back_with_its_secrets_settings_and_agents_by_path() -> None:
    with CheckedLab("backup", nodes=2) as lab:
        set_up(lab, lambda line: None)
        one, two = lab.nodes
        for node in lab.nodes:
            node.write_text("/root/app.sh", INIT_SCRIPT)
            node.shell(f"chmod 755 /root/app.sh; echo '# {node.name}' >> {SETTINGS}").check()
        assert "lacks" not in one.shell(CONFIGURE, timeout_s=180).check().err
        assert one.shell("stat -c %a /root/kept.tar.bz2").out == "600\n"
        one.shell("pcs cluster destroy --all --force", timeout_s=180).check()
        lab.shell_everywhere(ERASE)
        lab.wait_for_node_services()
        assert not two.shell("ls /run/secret-name || ls /run/app").is_ok

        for line in (
            f"pcs host auth worker1 worker2 -u hacluster -p {PASSWORD}",
            "pcs config restore /root/kept.tar.bz2",
            "pcs cluster start --all --wait=120",
            "pcs status wait 120",
            "pcs config restore /root/kept.tar.bz2",
            "pcs status wait 120",
        ):
            said = one.shell(line, timeout_s=180).check().err
            assert "The backup" not in said
            assert "Unable" not in said
        one.shell("pcs status query resource other is-state started").check()
        two.shell("ls /run/secret-name /run/app && systemctl is-enabled paceline").check()
        assert two.shell(f"tail -1 {SETTINGS}").out == "# worker2\n"
        # Only a member with a certificate of the cluster may fetch another member's secret.
        two.shell("cibsecret check B state").check()
