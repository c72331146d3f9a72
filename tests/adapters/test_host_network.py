"""Routes and connections, with the real kernel in a network namespace."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.lab

UNSHARE = ["unshare", "--map-root-user", "--net"]
SET_UP = """
import socket, subprocess, sys
own, virtual, network = sys.argv[1:]
def ip(line):
    subprocess.run(["ip", *line.split()], check=True)
ip("link set lo up")
for each in (own, virtual):
    ip(f"address add {each} dev lo" + " nodad" * (":" in each))
"""
ROUTES = """
from paceline.adapters.host.routes import count_default_routes
before = count_default_routes()
ip(f"route add {network} dev lo")
assert count_default_routes() == before
ip(f"-{6 if ':' in own else 4} route add default dev lo")
assert sum(count_default_routes()) == sum(before) + 1
"""
CONNECTIONS = """
from paceline.adapters.host.system import LocalSystem
is_dual = socket.has_dualstack_ipv6()  # Apache listens so.
family = socket.AF_INET6 if is_dual else socket.AF_INET
server = socket.create_server(("", 80), family=family, dualstack_ipv6=is_dual)
def connect(address):
    return socket.create_connection((address, 80), 60, (own, 0)), server.accept()[0]
def is_open(pair):
    return not pair[1].getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
trial = connect(own)
subprocess.run(["ss", "--kill", "--tcp", "--numeric"], check=False)
if is_open(trial):
    sys.exit(77)
other, dead = connect(own), connect(virtual)
for address in (virtual, "0.0.0.0", "::", "", "*"):
    LocalSystem({}).abort_connections(address)
assert is_open(other) and not is_open(dead) and is_open(connect(virtual))
"""


@pytest.fixture(params=["192.0.2.1 192.0.2.30 192.0.2.0/24", "fd00::1 fd00::30 fd00::/64"])
def run(request):
    def run_script(script):
        words = [*UNSHARE, sys.executable, "-c", SET_UP + script, *request.param.split()]
        return subprocess.run(words, check=False).returncode

    if run_script(""):
        pytest.skip("no network namespace with these addresses can be made")
    return run_script


def test_only_default_routes_are_counted(run):
    assert run(ROUTES) == 0


def test_only_the_connections_of_that_address_are_aborted(run):
    if (status := run(CONNECTIONS)) == 77:
        pytest.skip("this kernel cannot abort connections")
    assert status == 0
