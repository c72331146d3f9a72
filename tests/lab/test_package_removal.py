"""The guide's removal, with the real .deb and nginx on nodes with systemd."""

import pytest
from real_things import need_programs
from test_package import package  # noqa: F401 - a fixture
from tests.guide_pages import parse, read
from two_systemd_nodes import ADDRESS, run, two_nodes

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

PREPARE = """set -e
: >/var/lib/dpkg/triggers/File
dpkg --force-unsafe-io --install {}
systemctl enable --now paceline-api nginx
echo hacluster:secret | chpasswd
echo mine >/var/www/html/index.html
"""
FILES = "find /etc /var/lib /var/log /var/cache /run /opt /usr/local /usr/sbin -xdev"
LEFT = f"""{FILES} -ipath '*paceline*' ! -path '/run/systemd/*' ! -path '/var/lib/systemd/*'
ls /etc/corosync/authkey /var/lib/pcsd/known-hosts /var/lib/pacemaker/cib/* 2>/dev/null
getent shadow hacluster | grep -F '$'; true"""
STATES = "systemctl is-enabled {0}; systemctl is-active {0}; true"


@pytest.mark.parametrize("follows_guide", [True, False], ids=["guide", "only-stopped"])
def test_removal_leaves_the_application_and_no_secret(tmp_path_factory, package, follows_guide):  # noqa: F811 - the fixture
    need_programs("/usr/sbin/nginx")
    blocks = (each for each in parse(read("install")) if each.heading == "Remove Paceline")
    hand_back, destroy, purge = (each.text for each in blocks)
    with two_nodes(tmp_path_factory) as nodes:
        before = [run(node, LEFT) for node in nodes]
        for node in nodes:
            run(node, PREPARE.format(package))
        run(
            nodes[0], "echo secret | paceline init worker1 worker2 --fencing none --password-file -"
        )
        run(nodes[0], f"paceline service add web --address {ADDRESS}/24 --take-over")
        if follows_guide:
            print(run(nodes[0], f"{hand_back.strip()} && {destroy.strip()} --yes"))
        else:
            run(nodes[0], "paceline cluster stop --all")
            assert "with its passwords" in run(nodes[0], "dpkg --remove paceline")
            run(nodes[0], "ls /var/lib/paceline/cluster/ca.key /etc/corosync/authkey")
        for node, earlier in zip(nodes, before, strict=True):
            said = run(node, f"{purge.strip()} --yes")
            print(said)
            assert set(run(node, LEFT).split()) <= set(earlier.split())
            assert run(node, STATES.format("corosync")).split() == ["disabled", "inactive"]
            assert ("stopped and disabled: nginx" in said) != follows_guide
            if not follows_guide:
                run(node, "systemctl enable --now nginx")
            assert run(node, STATES.format("nginx")).split() == ["enabled", "active"]
            assert "paceline" not in run(node, "systemctl cat nginx")
            assert run(node, "curl -s http://127.0.0.1/") == "mine\n"
