"""A check command and hooks on real nodes: moves, a takeover, a boot, restarts and rights."""

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.layout import CLIENT, PUBLIC, address

pytestmark = pytest.mark.long

ADDRESS = "192.168.222.30"
GATEWAY = f"ip route replace default via {address(CLIENT, PUBLIC)}"
CHECK = '#!/bin/sh\necho "$(id -un) finds it broken"\n[ ! -e /run/broken ]\n'
HOOK = f"""#!/bin/sh
while [ -e /run/slow ]; do sleep 0.2; done
[ "$PACELINE_SERVICE $PACELINE_ADDRESS $PACELINE_NODE" = "vip {ADDRESS} $(hostname)" ] || exit 5
echo $PACELINE_STATE >>/run/states
[ ! -e /run/failing ] || {{ echo no route; exit 3; }}
"""
ADD = (
    f"paceline service add address vip --address {ADDRESS}/24 --stateless --check-command"
    " /etc/check --check-timeout 20s --on-active /etc/hook --on-standby /etc/hook"
)


def wait_for_text(node, line, text):
    wait_until(lambda: text in " ".join(node.shell(line).out.split()), f"{node.name}: {text}")


def wait_for_hooks(node, states):
    wait_for_text(node, 'echo "<$(cat /run/states)>"', f"<{states}>")


def has_address(node):
    return f" {ADDRESS}/" in node.shell("ip -o address").out


@pytest.mark.expects("paceline", "node loss")
def test_commands_follow_the_address_through_faults():
    with CheckedLab("commands", nodes=2) as lab:
        set_up(lab, print)
        one, two = lab.nodes
        for node in lab.nodes:
            node.write_text("/etc/check", CHECK, mode="0755")
            node.write_text("/etc/hook", HOOK, mode="0775")
            node.shell(GATEWAY).check()
        one.shell("pcs property set stonith-enabled=false --force").check()
        assert "others than root can change /etc/hook" in one.shell(ADD).err
        lab.shell_everywhere("chmod 755 /etc/hook")
        assert "the check command passes" in one.shell(ADD).check().out
        wait_for_text(one, "cat /run/states", "active")
        wait_for_hooks(two, "standby")
        lab.shell_everywhere("rm /run/states")

        # It fails on the standby, and then everywhere.
        two.shell("touch /run/broken /run/failing").check()
        wait_for_text(one, "paceline service show vip", "no node could take it over")
        assert "nobody finds it broken" in one.shell("paceline service move vip").err
        one.shell("touch /run/broken /run/slow").check()
        wait_for_text(one, "paceline overview", "worker1 (exit status 1: nobody finds it broken)")
        assert has_address(one)

        # Neither a hook that hangs nor one that fails keeps the address from moving.
        two.shell("rm /run/broken").check()
        wait_for_text(one, "paceline overview", "failed on worker2 (exit status 3: no route)")
        assert (has_address(one), has_address(two)) == (False, True)
        wait_for_hooks(one, "")

        # The next daemon ends the hook that was left hanging, and repeats it.
        orphan = one.shell("pgrep -o -x hook").check().out.strip()
        one.shell("kill -KILL $(pgrep -o -f bin/paceline-daemon)").check()
        wait_until(lambda: not one.shell(f"kill -0 {orphan}").is_ok, "the end of the old hook")
        one.shell("rm /run/slow /run/broken").check()
        wait_for_hooks(one, "standby")

        # A takeover, a boot and a shutdown.
        wait_for_text(one, "paceline service show vip", "worker1 can take it over")
        wait_for_text(one, "paceline service show vip", "it can fail over to worker1")
        lab.crash(two.name)
        wait_for_hooks(one, "standby active")
        lab.boot(two.name)
        wait_until(lambda: two.shell(f"{GATEWAY} && pcs cluster start --wait").is_ok, "its start")
        wait_for_hooks(two, "standby")
        check_rights(one)
        one.shell("pcs cluster stop --force").check()
        wait_for_hooks(one, "standby active standby")
        wait_for_hooks(two, "standby active")


def check_rights(node):
    """A user who may write all resources can neither set a command nor bring one back."""
    node.shell(
        "set -e; umask 022; useradd -G haclient ann\n"
        "pcs acl role create some read xpath /cib write xpath //resources\n"
        "pcs acl user create ann some; pcs acl enable\n"
        "paceline service update vip --test-command true\n"
        "paceline cluster export >/tmp/with.yaml; cibadmin -Q -o resources >/tmp/with.xml\n"
        "paceline service update vip --test-command none"
    ).check()
    for line in (
        "paceline service update vip --test-command true",
        "pcs resource meta vip paceline-service-options=test-command=true",
        "cibadmin --replace -o resources -x /tmp/with.xml",
        "paceline cluster apply /tmp/with.yaml --yes",
        "paceline config undo",
    ):
        done = node.shell(f"cd /tmp; setpriv --reuid=ann --regid=haclient --init-groups {line}")
        assert "has no permission" in done.err, (line, done)
    assert "test-command" not in node.shell("cibadmin -Q").check().out
