"""TCP handshakes against a real packet filter, in a network namespace of their own."""

import os
import shutil
import subprocess
import sys

import pytest

RULES = """table inet f { chain i { type filter hook input priority 0
    tcp dport 3 reject; tcp dport 4 reject with icmpx admin-prohibited; tcp dport 5 drop; }; }"""
TRY = """
import socket
from paceline.adapters.host.handshakes import try_handshakes
with socket.create_server(("::", 1), family=socket.AF_INET6, dualstack_ipv6=True):
    print(*try_handshakes([(ip, port) for ip in ("127.0.0.1", "::1") for port in range(1, 6)]))
"""


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nft")
def test_firewall_is_told_from_a_port_at_which_nothing_listens():
    line = 'ip link set lo up && nft "$1" && exec "$0" -c "$2"'
    said = subprocess.check_output(["unshare", "-n", "sh", "-c", line, sys.executable, RULES, TRY])
    assert said.decode().split() == ["accepted", "reset", "rejected", "rejected", "silent"] * 2
