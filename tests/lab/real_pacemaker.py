"""The real Pacemaker on two systemd nodes, and a watched migration from it and back."""

from collections.abc import Iterator
from contextlib import contextmanager

from two_systemd_nodes import run, wait_for

from paceline.lab.systemd_node import SystemdNode

START_PACEMAKER = """set -e
cat >/etc/corosync/corosync.conf <<END
totem {
  version: 2
  cluster_name: old
  token: 10000
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
nodelist {
  node {
    name: worker1
    nodeid: 1
    ring0_addr: 192.168.77.31
  }
  node {
    name: worker2
    nodeid: 2
    ring0_addr: 192.168.77.32
  }
}
END
printf 'https_proxy=http://127.0.0.1:3128\\nPCMK_logpriority=info\\n' >>/etc/default/pacemaker
rm -f /var/lib/pacemaker/cib/*
systemctl enable --now corosync pacemaker"""
CLIENT = """
while [ ! -e /tmp/stop ]; do
    {request} && echo ok || echo failed
    sleep 0.5
done >/tmp/answers 2>&1
echo ended >>/tmp/answers
"""
SETTLE = "crm_resource --wait --timeout 110s"
COMMAND_TO = {"Paceline": "paceline adopt node", "Pacemaker": "paceline adopt back"}


def start_pacemaker(one: SystemdNode, two: SystemdNode) -> None:
    """Start a cluster that has only a fence device."""
    for node in (one, two):
        run(node, START_PACEMAKER)
    wait_for(one, "crm_mon -1", "Online: [ worker1 worker2 ]")
    run(one, "pcs stonith create power fence_dummy pcmk_host_list=worker1,worker2")


@contextmanager
def watching(client: SystemdNode, request: str) -> Iterator[list[str]]:
    """Repeat a silent shell command. Afterwards, the list has "ok" or "failed" for each time."""
    script, answers = CLIENT.format(request=request), []
    run(client, f"cat >client <<'END'\n{script}END\nsetsid -f sh client >/dev/null 2>&1")
    yield answers
    run(client, "touch stop")
    wait_for(client, "cat /tmp/answers", "ended")
    answers += run(client, "cat answers").splitlines()[:-1]


def migrate(one: SystemdNode, two: SystemdNode, manager: str) -> str:
    """Hand both nodes to this cluster manager. Return its status, in which all must be well."""
    for node in (one, two):
        run(node, COMMAND_TO[manager])
    assert f"{manager} manages the cluster" in run(one, "paceline adopt finish")
    status = run(one, f"{SETTLE}; crm_mon -1 -r")
    assert not any(word in status for word in ("Stopped", "unmanaged", "FAILED", "Failed")), status
    return status
