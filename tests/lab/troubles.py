"""Everyday troubles: how each is caused, what the overview must say, and how it is cured by hand.

Unless a trouble says otherwise, the service `shop` may run only on worker2, while the overview is
read on worker1. All agents are the distribution's own, unchanged.
"""

from collections.abc import Callable
from dataclasses import dataclass

from paceline.lab.lab import Lab

Step = str | Callable[[Lab], object]
"""Shell lines for worker2, or something that is done to the lab from outside."""

DOWN = "shop is DOWN"
RUNS_HERE = "pcs resource debug-monitor shop"
RUNS_SOMEWHERE = "crm_resource --locate --resource shop | grep 'running on: worker'"
ANSWERS = "curl -s -o /dev/null http://worker2/"
LINKS_UP = "! corosync-cfgtool -s | grep disconnected"
ALL_ONLINE = "pcs status --classic | grep 'Online: . worker1 worker2 worker3 .'"
DUMMY = "ocf:heartbeat:Dummy"
APACHE = "apache configfile=/etc/httpd/conf/httpd.conf statusurl=http://localhost/server-status"
NGINX = "nginx configfile=/srv/t/nginx.conf op monitor interval=10s timeout=30s"
NGINX_FILES = """
    mkdir -p /var/lib/nginx /var/log/nginx
    printf '%s\\n' 'pid /run/nginx.pid;' 'error_log /srv/t/log;' \\
        'events {} http { server { listen 80; } }' >/srv/t/nginx.conf
"""
TMPFS = "Filesystem device=none directory=/srv/t/data fstype=tmpfs"
BUSY = f"{TMPFS} force_unmount=false op stop timeout=15s"
HOLD_MOUNT = "cd /srv/t/data; setsid -f sleep 600 >/dev/null 2>&1"
OWN_AGENT = "install -D /usr/lib/ocf/resource.d/heartbeat/Dummy /srv/agents/shop"
APP = "printf '#!/bin/sh\\nexec sleep 600\\n' >/srv/t/app"


@dataclass(frozen=True, kw_only=True)
class Trouble:
    """`before` is done, then `shop` is created as `service`, and once it runs `after` is done.

    `impact`, `cause` and `advice` are patterns. `by_hand` does what the first advice says, if that
    has no complete command; `{pid}` is the process that the advice names. `works` succeeds on the
    node `works_on` once the trouble is cured. With `is_fenced`, worker2 boots after the advice.
    """

    name: str
    is_in_long_suite: bool = False
    is_fenced: bool = False
    before: tuple[Step, ...] = ()
    service: str = ""
    is_pinned: bool = True
    after: tuple[Step, ...] = ()
    impact: str = DOWN
    cause: str
    advice: str
    by_hand: Step = ""
    works: str = RUNS_HERE
    works_on: str = "worker2"


def on(node: str, script: str) -> Step:
    return lambda lab: lab.node(node).shell(f"set -e\n{script}", timeout_s=120).check()


def device_runs(name: str) -> str:
    return f"crm_resource --locate --resource {name} | grep 'running on: worker'"


TROUBLES = (
    Trouble(
        name="typo in a parameter, just changed",
        is_in_long_suite=True,
        service=APACHE,
        after=("pcs resource update shop configfile=/etc/httpd/conf/htpd.conf",),
        cause=r"configfile=/etc/httpd/conf/htpd.conf does not exist.*httpd.conf -> /etc/httpd/",
        advice="Undo the change",
        works=ANSWERS,
    ),
    Trouble(
        name="program missing on the node",
        before=(NGINX_FILES, "mount --bind /dev/null /usr/sbin/nginx"),
        service=NGINX,
        cause="nginx is not installed on worker2",
        advice="On worker2, install nginx",
        by_hand="umount /usr/sbin/nginx",
        works=ANSWERS,
    ),
    Trouble(
        name="port in use",
        is_in_long_suite=True,
        before=(
            "setsid -f python3 -m http.server 80 --directory /srv/t >/dev/null 2>&1",
            f"until {ANSWERS}; do sleep 0.2; done",
        ),
        service=f"{APACHE} op start timeout=20s",
        cause="port 80 is already in use on worker2",
        advice=r"On worker2, stop python3 \(pid \d+\)",
        by_hand="kill {pid}; while [ -e /proc/{pid}/fd/0 ]; do sleep 0.1; done",
    ),
    Trouble(
        name="gateway does not answer ping",
        before=(
            "pcs resource create gw ocf:pacemaker:ping host_list=client dampen=0 attempts=1"
            " timeout=1"
            " op monitor interval=2s timeout=60s clone",
        ),
        service=DUMMY,
        after=(
            "pcs constraint location shop rule score=-INFINITY not_defined pingd or pingd lt 1",
            "nft add table inet t",
            "nft 'add chain inet t in { type filter hook input priority 0; }'",
            "nft add rule inet t in icmp type echo-reply drop",
        ),
        cause="worker2 cannot ping client",
        advice="Repair the network to client",
        by_hand="nft delete table inet t",
    ),
    Trouble(
        name="colocation that cannot hold",
        before=(
            f"pcs resource create db {DUMMY}",
            "pcs constraint location db avoids worker2",
        ),
        service=DUMMY,
        after=("pcs constraint colocation add shop with db",),
        cause="colocation-shop-db-INFINITY",
        advice="constraint",
        works=RUNS_SOMEWHERE,
    ),
    Trouble(
        name="leftover ban",
        service=DUMMY,
        after=("pcs resource ban shop worker2",),
        cause=r"\bban(ned)?\b",
        advice="paceline resource clear shop",
    ),
    Trouble(
        name="busy mount, blocked",
        is_in_long_suite=True,
        service=f"{BUSY} on-fail=block",
        after=(HOLD_MOUNT, "pcs resource disable shop"),
        impact="shop failed to stop",
        cause="/srv/t/data is busy on worker2",
        advice=r"On worker2, stop sleep \(pid \d+\)",
        by_hand="kill {pid}",
        works="! mountpoint /srv/t/data",
    ),
    Trouble(
        name="agent timeout",
        service="Delay startdelay=3 stopdelay=0 mondelay=0 op start timeout=1s",
        cause="start took longer than the timeout of 1s",
        advice="raise the start timeout",
    ),
    Trouble(
        name="syntax error in the server's file",
        before=(NGINX_FILES, "echo 'lisen 81;' >>/srv/t/nginx.conf"),
        service=NGINX,
        cause='/srv/t/nginx.conf, line 4, has a syntax error.*unknown directive "lisen"',
        advice="On worker2, correct /srv/t/nginx.conf, line 4",
        by_hand="sed -i 4d /srv/t/nginx.conf",
        works=ANSWERS,
    ),
    Trouble(
        name="malformed address",
        service="IPaddr2 ip=192.168.222.300 cidr_netmask=24",
        cause="ip=192.168.222.300",
        advice="paceline resource update shop ip=",
        by_hand="pcs resource update shop ip=192.168.222.30",
    ),
    Trouble(
        name="no such interface",
        service="IPaddr2 ip=192.168.222.30 cidr_netmask=24 nic=eth7",
        cause="interface nic=eth7 does not exist on worker2",
        advice="paceline resource update shop nic=",
        by_hand="pcs resource update shop nic=ens33",
    ),
    Trouble(
        name="address outside every subnet",
        service="IPaddr2 ip=192.168.22.30",
        cause="no network interface of worker2 is in the subnet of ip=192.168.22.30",
        advice="paceline resource update shop ip=",
        by_hand="pcs resource update shop ip=192.168.222.30",
    ),
    Trouble(
        name="wrong mount option",
        service=f"{TMPFS} options=sise=1m",
        cause="cannot be mounted with fstype=tmpfs options=sise=1m",
        advice="paceline resource update shop fstype=TYPE options=",
        by_hand="pcs resource update shop options=size=1m",
    ),
    Trouble(
        name="missing directory",
        service="symlink link=/srv/t/site/current target=/etc",
        cause="the directory for link=/srv/t/site/current does not exist on worker2",
        advice="On worker2, create .*/srv/t/site",
        by_hand="mkdir /srv/t/site",
    ),
    Trouble(
        name="read-only file system",
        before=("mkdir /srv/t/data; mount -t tmpfs -o ro none /srv/t/data",),
        service=f"{DUMMY} state=/srv/t/data/state",
        cause="state=/srv/t/data/state is on a read-only file system on worker2",
        advice="On worker2, make the file system writable",
        by_hand="mount -o remount,rw /srv/t/data",
    ),
    Trouble(
        name="no space for the service",
        before=(
            "mkdir /srv/t/data; mount -t tmpfs -o nr_inodes=2 x /srv/t/data; >/srv/t/data/old",
        ),
        service=f"{DUMMY} state=/srv/t/data/state",
        cause="no space is left for /srv/t/data/state on worker2",
        advice="On worker2, free some space",
        by_hand="rm /srv/t/data/old",
    ),
    Trouble(
        name="program not executable",
        before=(APP,),
        service="anything binfile=/srv/t/app",
        cause="permission denied for /srv/t/app on worker2",
        advice="On worker2, correct the owner and mode of /srv/t/app",
        by_hand="chmod +x /srv/t/app",
    ),
    Trouble(
        name="process killed",
        before=(APP, "chmod +x /srv/t/app"),
        service="anything binfile=/srv/t/app pidfile=/run/app.pid"
        " op monitor interval=1s timeout=20s meta migration-threshold=1",
        after=("kill -9 $(cat /run/app.pid)",),
        cause="died or stopped working on worker2",
        advice="Find out why",
    ),
    Trouble(
        name="agent missing on the node",
        before=(on("worker1", OWN_AGENT), on("worker3", OWN_AGENT)),
        service="ocf:own:shop",
        cause="agent ocf:own:shop is not installed on worker2",
        advice="On worker2, install the agent",
        by_hand=OWN_AGENT,
    ),
    Trouble(
        name="the only node in standby",
        service=DUMMY,
        after=("pcs node standby worker2",),
        cause="worker2 is in standby",
        advice="paceline node unstandby worker2",
    ),
    Trouble(
        name="fencing disabled",
        service=DUMMY,
        after=("pcs property set stonith-enabled=false",),
        impact="two nodes at once",
        cause="fencing is disabled",
        advice="Enable fencing",
        works="pcs property config | grep 'stonith-enabled.*true'",
    ),
    Trouble(
        name="wrong fence password",
        is_in_long_suite=True,
        service=DUMMY,
        after=("pcs stonith update ipmi-worker2 password=not-this-one",),
        impact="shop is at risk: worker2 cannot be fenced",
        cause="cannot log in to bmc2.*changed the configuration: resource ipmi-worker2 password",
        advice="Undo the change",
        works=device_runs("ipmi-worker2"),
    ),
    Trouble(
        name="BMC unreachable",
        after=(
            "pcs stonith disable ipmi-worker3 --wait=100",
            lambda lab: lab.cut("bmc3"),
            "pcs stonith enable ipmi-worker3",
        ),
        impact="worker3 cannot be fenced",
        cause="bmc3 does not answer",
        advice="Check the power and network of bmc3",
        by_hand=lambda lab: lab.heal("bmc3"),
        works=device_runs("ipmi-worker3"),
    ),
    Trouble(
        name="one link cut",
        is_in_long_suite=True,
        after=(lambda lab: lab.cut("worker2", device="ens37"),),
        impact="only one link left",
        cause="Corosync link 1 of worker2 is down",
        advice="Check the cables?, .*ens37 on worker2",
        by_hand=lambda lab: lab.heal("worker2"),
        works=LINKS_UP,
    ),
    Trouble(
        name="full disk",
        is_in_long_suite=True,
        after=(lambda lab: lab.fill("worker2"),),
        impact="services there may fail to start",
        cause="the disk /var of worker2 is full",
        advice="Free some space on worker2",
        by_hand=lambda lab: lab.heal("worker2"),
        works="head -c 1M /dev/zero >/srv/t/room",
    ),
    Trouble(
        name="not enabled at boot",
        after=("pcs cluster disable worker2",),
        impact="worker2 will not",
        cause="boot",
        advice="paceline cluster enable worker2",
        works="systemctl is-enabled corosync paceline",
    ),
    Trouble(
        name="address and server on different nodes",
        before=(
            "pcs resource create vip IPaddr2 ip=192.168.222.30 cidr_netmask=24 --disabled",
            "pcs constraint location vip prefers worker3=50",
        ),
        service=APACHE,
        after=("pcs resource enable vip",),
        cause="nothing keeps the address vip on the same node as shop",
        advice="paceline constraint colocation add shop with vip",
        works="curl -s -o /dev/null http://192.168.222.30/",
    ),
    Trouble(
        name="status page not served",
        service=APACHE.replace("server-status", "status"),
        cause="statusurl=http://localhost/status does not answer",
        advice="On worker2, make the server answer there",
        by_hand="cd /etc/httpd/conf.d; sed s,/server-status,/status, status.conf >more.conf",
    ),
    Trouble(
        name="configuration file deleted",
        before=(NGINX_FILES, "mv /srv/t/nginx.conf /srv/t/saved"),
        service=NGINX,
        cause="configfile=/srv/t/nginx.conf does not exist on worker2",
        advice="On worker2, create or restore /srv/t/nginx.conf",
        by_hand="mv /srv/t/saved /srv/t/nginx.conf",
        works=ANSWERS,
    ),
    Trouble(
        name="log directory missing",
        before=(NGINX_FILES, "sed -i s,/srv/t/log,/srv/t/logs/error, /srv/t/nginx.conf"),
        service=NGINX,
        cause="/srv/t/logs.* does not exist on worker2",
        advice="On worker2, create .*/srv/t/logs",
        by_hand="mkdir /srv/t/logs",
        works=ANSWERS,
    ),
    Trouble(
        name="listens on an address that the node lacks",
        before=(NGINX_FILES, "sed -i 's/listen 80/listen 192.168.222.77:80/' /srv/t/nginx.conf"),
        service=NGINX,
        cause="the address 192.168.222.77 that it listens on is not on worker2",
        advice="Correct the address",
        by_hand="sed -i s/192.168.222.77:// /srv/t/nginx.conf",
        works=ANSWERS,
    ),
    Trouble(
        name="no such user",
        before=(APP, "chmod +x /srv/t/app"),
        service="anything binfile=/srv/t/app user=shopper",
        cause="the user shopper does not exist on worker2",
        advice="On worker2, create the user shopper",
        by_hand="useradd shopper",
    ),
    Trouble(
        name="disk not attached",
        service="Filesystem device=/dev/sdx1 directory=/srv/t/data fstype=ext4",
        cause="device=/dev/sdx1 does not exist on worker2",
        advice="On worker2, attach the device",
        by_hand="pcs resource update shop device=none fstype=tmpfs",
    ),
    Trouble(
        name="agent with DOS line ends",
        before=(
            *(on(each, OWN_AGENT) for each in ("worker1", "worker2", "worker3")),
            r"sed -i 's/$/\r/' /srv/agents/shop",
        ),
        service="ocf:own:shop",
        cause="ocf:own:shop cannot run on worker2: it has Windows line endings",
        advice="On worker2, repair it: sed",
        by_hand=r"sed -i 's/\r$//' /srv/agents/shop",
    ),
    Trouble(
        name="agent not executable",
        before=(
            *(on(each, OWN_AGENT) for each in ("worker1", "worker2", "worker3")),
            "chmod -x /srv/agents/shop",
        ),
        service="ocf:own:shop",
        cause="ocf:own:shop cannot run on worker2: it is not executable",
        advice="On worker2, repair it: chmod",
        by_hand="chmod +x /srv/agents/shop",
    ),
    Trouble(
        name="wrong parameter of the group",
        service=f"{DUMMY} --group site",
        after=("crm_resource -r site -p state -v /srv/t/none/state",),
        impact="site is DOWN",
        cause="state=/srv/t/none/state does not exist.*resource site state: .not set. ->",
        advice="Undo the change",
    ),
    Trouble(
        name="default timeout lowered",
        service="Delay startdelay=2 stopdelay=0 mondelay=0"
        " --no-default-ops op stop timeout=30s monitor timeout=30s",
        after=(
            "pcs resource disable shop --wait=100",
            "pcs resource op defaults update timeout=1s",
            "pcs resource enable shop",
        ),
        cause="longer than the timeout of 1s.*operation defaults .* timeout: .not set. -> 1s",
        advice="Undo the change",
    ),
    Trouble(
        name="interface of the address disabled",
        service="IPaddr2 ip=192.168.222.30 cidr_netmask=24",
        after=("ip link set ens33 down",),
        cause="ens33",
        advice="ip link set ens33 up",
        works=f"{LINKS_UP} && {RUNS_HERE}",
    ),
    Trouble(
        name="wrong port of the fence device",
        after=("pcs stonith update ipmi-worker3 ipport=624",),
        impact="worker3 cannot be fenced",
        cause="bmc3 does not answer.*ipport: .* -> 624",
        advice="Undo the change",
        works=device_runs("ipmi-worker3"),
    ),
    Trouble(
        name="no quorum",
        service=DUMMY,
        after=(on("worker1", "pcs cluster stop worker2 worker3 --force"),),
        cause="no quorum",
        advice="paceline cluster start",
    ),
    Trouble(
        name="node crashed, and its fence password is wrong",
        is_fenced=True,
        service=DUMMY,
        is_pinned=False,
        after=(
            "pcs stonith update ipmi-worker2 password=not-this-one",
            on("worker1", "crm_resource --wait"),
            lambda lab: lab.crash("worker2"),
        ),
        cause=r"worker2 stopped responding, and fencing it fails \(ipmi-worker2: cannot log in",
        advice="Undo the change",
        works=f"{RUNS_SOMEWHERE} && {ALL_ONLINE}",
        works_on="worker1",
    ),
    Trouble(
        name="busy mount, fenced and left off",
        is_fenced=True,
        before=("pcs property set stonith-action=off",),
        service=BUSY,
        after=(HOLD_MOUNT, on("worker1", "pcs resource update shop device=other")),
        cause="worker2 was fenced.*shop failed to stop.*/srv/t/data: target is busy",
        advice="Power worker2 on",
    ),
)
