"""The real Pacemaker and pcs on the nodes of a lab, for comparisons and benchmarks.

A lab lays Paceline's programs over /usr/sbin. `take_over` removes that mount in one node, so every
command there is the distribution's until the node boots again.
"""

from paceline.lab.cluster import CLUSTER_NAME
from paceline.lab.lab import Lab, Member

COROSYNC_CONF = "/etc/corosync/corosync.conf"
LOG = "/var/log/pacemaker/pacemaker.log"
START_SECONDS_MAX = 180
_TAKE_OVER = """set -e
[ -e /usr/sbin/paceline-lab-init ] || exit 0
systemctl disable --now paceline-api
umount --lazy /usr/sbin
install -d -o hacluster -g haclient -m 750 /run/crm /var/log/pacemaker \\
    /var/lib/pacemaker/{blackbox,cib,cores,pengine}
"""
# As the lab sets it for Paceline's Corosync.
_SYSTEM = """
system {{
    sched_rr: {sched_rr}
    move_to_root_cgroup: no
    allow_knet_handle_fallback: yes
}}
"""


def set_up(lab: Lab, *, token_ms: int | None = None, is_real_time: bool = False) -> None:
    """Configure a cluster of all nodes as pcs does by default. `start_all` starts it."""
    first = lab.nodes[0]
    take_over(first)
    words = ["pcs", "cluster", "setup", CLUSTER_NAME, "--corosync_conf", COROSYNC_CONF]
    for node in lab.nodes:
        words += [node.name, *(f"addr={address}" for address in node.addresses)]
    if token_ms is not None:
        words += ["totem", f"token={token_ms}", "token_coefficient=0"]
    first.run(words).check()
    text = first.read_text(COROSYNC_CONF).replace("timestamp: on", "timestamp: hires")
    configure(lab, text + _SYSTEM.format(sched_rr="yes" if is_real_time else "no"))


def configure(lab: Lab, corosync_conf: str) -> None:
    """Give all nodes this corosync.conf and one new key."""
    key = lab.nodes[0].shell("head -c 192 /dev/urandom | base64 -w 0").check().out
    for node in lab.nodes:
        node.write_text(COROSYNC_CONF, corosync_conf)
        node.write_text("/etc/corosync/authkey", key, mode="0400")


def start_all(lab: Lab) -> None:
    """Start the cluster, and wait until it has a DC and all nodes are online."""
    for node in lab.nodes:
        take_over(node)
        start(node)
    count = "crm_mon -1 --output-as=xml | grep -c '<node .* online=\"true\"'"
    wait = f'until [ "$({count})" = {len(lab.nodes)} ]; do sleep 1; done'
    lab.nodes[0].shell(wait, timeout_s=START_SECONDS_MAX).check()


def take_over(node: Member) -> None:
    """Replace Paceline with the distribution's programs. Call it again after each boot."""
    node.shell(_TAKE_OVER).check()


def start(node: Member) -> None:
    """Start Corosync, then Pacemaker, as systemd would."""
    node.run(["systemctl", "start", "corosync"]).check()
    node.shell("setsid -f pacemakerd </dev/null >>/var/log/lab/pacemakerd.log 2>&1").check()


def stop(node: Member) -> None:
    """Stop Pacemaker, then Corosync."""
    stop_pacemaker(node)
    node.run(["systemctl", "stop", "corosync"]).check()


def stop_pacemaker(node: Member) -> None:
    """Stop Pacemaker and leave Corosync running."""
    node.shell("pkill -x pacemakerd; while pgrep -x pacemakerd; do sleep 0.1; done").check()
