"""Debian 13 with RHEL's layout and tools: dnf, sudo's path, `httpd`, firewalld and NetworkManager.

All programs are Debian's. dnf gets a repository of stand-ins with RHEL's package names, so this
proves nothing about RHEL's own packages, its kernel or SELinux.
"""

import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from debian_roots import get_root
from racks import Rack, run_long
from two_systemd_nodes import run

from paceline.lab.systemd_node import NAME, SystemdNode
from paceline.lab.webserver import httpd_conf

NETWORKS = {"ens33": "192.168.222", "ens37": "172.16.1"}
"""Those of the demo, by interface."""
HOST_NUMBERS = {NAME: 1, "worker1": 31, "worker2": 32}
_PACKAGES = (
    "systemd-sysv,dbus,iproute2,kmod,procps,psmisc,curl,python3,openssh-server,openssh-client,sudo",
    "dnf,rpm,createrepo-c,firewalld,network-manager",
    "corosync,resource-agents,fence-agents-ipmilan,ipmitool,apache2-bin,media-types",
)
_STAND_INS = """\
Name: base
Version: 9
Release: 1
Summary: what the node already has from Debian
License: none
BuildArch: noarch
AutoReqProv: no
Provides: /bin/sh, shadow-utils, iproute, kmod, procps-ng, psmisc, resource-agents
Provides: python3 = 3.9, python3.13, corosync = 3.1.9
Provides: libc.so.6(GLIBC_2.34)(64bit), libgcc_s.so.1()(64bit), libstdc++.so.6()(64bit)
%description
%files

%package -n httpd
Summary: the unit and the configuration for Debian's program
%description -n httpd
%files -n httpd
/etc/httpd
/usr/lib/systemd/system/httpd.service
/usr/lib/tmpfiles.d/httpd.conf
/var/log/httpd
/var/www/html
%post -n httpd
mv /usr/sbin/apache2 /usr/sbin/httpd
systemd-tmpfiles --create httpd.conf
systemctl daemon-reload

%package -n pacemaker-cli
Summary: Pacemaker's tools and agents
Recommends: pcmk-cluster-manager = 9-1
AutoReqProv: no
%description -n pacemaker-cli
%files -n pacemaker-cli
/usr/sbin/crm_mon

%package -n pacemaker
Summary: Pacemaker's daemons
Provides: pcmk-cluster-manager = 9-1
%description -n pacemaker
%files -n pacemaker

%package -n fence-agents-virsh
Summary: an agent that fence-agents-all does not bring
%description -n fence-agents-virsh
%files -n fence-agents-virsh

%install
cp -a /root/stand-ins/. %{buildroot}
"""
_HTTPD_UNIT = """\
[Unit]
Wants=httpd-init.service
After=network.target httpd-init.service
[Service]
Type=exec
ExecStart=/usr/sbin/httpd -f /etc/httpd/conf/httpd.conf -DFOREGROUND
ExecReload=/usr/sbin/httpd -f /etc/httpd/conf/httpd.conf -k graceful
KillSignal=SIGWINCH
KillMode=mixed
PrivateTmp=true
[Install]
WantedBy=multi-user.target
"""
_HOSTS_UNIT = """\
[Unit]
Description=Replace the names and the network that the node gets at each boot
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=cp /etc/hosts.own /etc/hosts
ExecStart=ip link delete service0
[Install]
WantedBy=sysinit.target
"""
_FILES = {
    "/etc/os-release": 'ID="look-alike"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9"\n',
    "/etc/sudoers.d/admin": (
        "Defaults secure_path = /sbin:/bin:/usr/sbin:/usr/bin\nadmin ALL=(ALL) NOPASSWD: ALL\n"
    ),
    "/etc/ssh/sshd_config.d/root.conf": "PermitRootLogin no\n",
    "/etc/rpm/macros": "%_dbpath /var/lib/rpm\n",
    "/etc/dnf/vars/releasever": "9\n",
    "/etc/yum.repos.d/stand-ins.repo": "[stand-ins]\nbaseurl=file:///root/RPMS\ngpgcheck=0\n",
    "/etc/NetworkManager/conf.d/node.conf": (
        "[main]\nno-auto-default=*\nhostname-mode=none\ndns=none\n"
    ),
    "/etc/hosts.own": "127.0.0.1 localhost\n"
    + "".join(f"{NETWORKS['ens33']}.{number} {name}\n" for name, number in HOST_NUMBERS.items()),
    "/etc/systemd/system/own-hosts.service": _HOSTS_UNIT,
    "/root/stand-ins.spec": _STAND_INS,
    "/root/stand-ins/usr/sbin/crm_mon": "echo stand-in\n",
    "/root/stand-ins/usr/lib/systemd/system/httpd.service": _HTTPD_UNIT,
    "/root/stand-ins/usr/lib/tmpfiles.d/httpd.conf": "d /run/httpd 710 root apache\n",
    "/root/stand-ins/etc/httpd/conf/httpd.conf": httpd_conf(user="apache", group="apache"),
}
_DISGUISE = """\
set -e
useradd --create-home admin
useradd --system apache
rm -rf /usr/bin/dpkg-divert /usr/bin/apt /usr/bin/apt-get /etc/debian_version /etc/apache2
rm -f /etc/corosync/corosync.conf /etc/init.d/*
cd /etc/pam.d
cat common-auth common-account >system-auth
sed -i -E 's/^@include common-(auth|account)$/\\1 include system-auth/' *
rm common-auth common-account
cd /root/stand-ins
mkdir -p etc/httpd/conf.d var/log/httpd var/www/html
ln -s /usr/lib/apache2/modules etc/httpd/modules
rpmbuild -bb --quiet -D '_topdir /root' -D '__os_install_post %{nil}' /root/stand-ins.spec
createrepo_c --quiet /root/RPMS
systemctl daemon-reload
systemctl enable --now own-hosts firewalld NetworkManager ssh
"""


class RhelRack(Rack):
    """Each node has a cable to each of the demo's networks, and NetworkManager sets it up."""

    def connect(self, node: SystemdNode) -> None:
        for interface, network in NETWORKS.items():
            if self.client.run(f"ip link add {interface} type bridge").returncode == 0:
                # A bridge takes the lowest hardware address of its ports, unless it has its own.
                run(self.client, f"ip link set {interface} address 02:00:00:00:00:02 up")
                run(
                    self.client, f"ip address add {network}.{HOST_NUMBERS[NAME]}/24 dev {interface}"
                )
            port = f"{interface}-{node.pid:x}"
            peer = f"name {interface} netns {node.pid}"
            ends = f"name {port} netns {self.client.pid} type veth peer {peer}"
            subprocess.run(["ip", "link", "add", *ends.split()], check=True)
            run(self.client, f"ip link set dev {port} master {interface} up")


def get_debian_with_rhels_tools() -> Path:
    return get_root("rhel", ("--variant=apt", f"--include={','.join(_PACKAGES)}"))


def give_rhels_layout(rack: Rack) -> None:
    """Make both nodes resemble a fresh RHEL, with the user admin and a closed firewall."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(_disguise, rack.nodes.values()))


def _disguise(node: SystemdNode) -> None:
    for path, text in _FILES.items():
        run(node, f"printf %s {shlex.quote(text)} | install -D -m 644 /dev/stdin {path}")
    run_long(node, _DISGUISE)
    for interface, network in NETWORKS.items():
        address = f"ipv4.method manual ipv4.addresses {network}.{HOST_NUMBERS[node.name]}/24"
        profile = f"type ethernet con-name {interface} ifname {interface}"
        run(node, f"nmcli connection add {profile} {address} ipv6.method disabled")
        run(node, f"nmcli connection up {interface}")


def as_admin(line: str) -> str:
    """Return a line that runs `line` in the login shell of the user admin."""
    return f"runuser --login admin --shell /bin/bash --command {shlex.quote(line)}"
