"""Debian's MariaDB on machines, with the two partitions that `docs/guide/wordpress.md` expects.

The packages are unpacked aside on the host (`tools/install-packages.sh`), and `INSTALL_MARIADB`
does what their scripts would.
"""

import re
from collections.abc import Sequence
from pathlib import Path

from on_machines import done, wait_for
from tests.guide_pages import Block

from paceline.lab.lab import Lab, Member

PACKAGES = Path("/usr/local/lib/paceline-wordpress")
INSTALL_MARIADB = f"""set -e
tar -cC {PACKAGES} --exclude=doc --exclude=man --exclude='pebble*' . |
    tar -xC / --keep-directory-symlink --no-overwrite-dir
# By default MariaDB reserves more address space than User-Mode Linux has.
printf '[mysqld]\\nloose-innodb-buffer-pool-size-max=128M\\n' >/etc/mysql/conf.d/small.cnf
echo 'global {{ usage-count no; }}' >/etc/drbd.d/global_common.conf
printf ',350M\\n,\\n' | sfdisk -q /dev/vdc
printf 'L /dev/vdc%s - - - - ubdc%s\\n' 1 1 2 2 >/etc/tmpfiles.d/partitions.conf
systemd-tmpfiles --create partitions.conf
systemctl daemon-reload
"""
SLOW_DOWN = r"""pcs cluster cib --config | sed -E '/<op /{s/timeout="[^"]*"/timeout="400s"/
    /name="monitor"/s/interval="([0-9]{2})s?"/interval="9\1s"/}' >/root/slow.xml
pcs cluster cib-push /root/slow.xml --config
paceline service check failover {service} off"""
"""An agent's monitor takes a machine 5 s, and all of them together more than it has."""


def follow(pair: Sequence[Member], blocks: list[Block], one: Member) -> None:
    """Run each block on both nodes, or on this one."""
    for block in blocks:
        for node in pair if len(block.places) > 1 else (one,):
            print(done(node, f"exec 2>&1\n{block.text}"))


def active_node(lab: Lab, service: str) -> Member:
    shown = wait_for(lab.nodes[0], f"paceline service show {service}", "running on worker")
    return lab.node(re.findall(r"running on (worker\d)", shown)[0])
