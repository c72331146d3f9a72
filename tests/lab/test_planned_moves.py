"""A planned move fails only requests whose connection was open on the old node.

While no node has the address, a new connection must get no answer at all. The client's TCP then
tries again, and reaches the new node. A refusal or an ICMP error would fail the request.
"""

import json
from contextlib import ExitStack, contextmanager
from datetime import datetime

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.layout import CLIENT, PUBLIC, address
from paceline.lab.members import member_python

pytestmark = [pytest.mark.lab, pytest.mark.long]

ADDRESS = "192.168.222.30"
MOVES, PATCH_RUNS = 50, 10
TIMEOUT_S = 10
"""Long enough for several tries of TCP, so that a slow move on a busy machine fails nothing."""
REQUESTS = f"""
import json, select, socket, sys, threading, time

def request():
    began, is_connected, error = time.time(), False, ""
    try:
        with socket.create_connection(("{ADDRESS}", 80), {TIMEOUT_S}) as server:
            is_connected = True
            server.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
            answer = server.makefile("rb").read()
            error = "" if answer.startswith(b"HTTP/1.1 200") else repr(answer[:40])
    except OSError as problem:
        error = str(problem)
    results.append((began, is_connected, error))

results = []
while not select.select([sys.stdin], [], [], 0.01)[0]:
    threading.Thread(target=request).start()
for each in threading.enumerate()[1:]:
    each.join()
json.dump(results, open("/root/results", "w"))
"""


@pytest.fixture(scope="module")
def lab():
    with CheckedLab("moves", nodes=2) as made:
        made.shell_everywhere(f"ip route replace default via {address(CLIENT, PUBLIC)}")
        for node in made.nodes:
            node.write_text("/var/www/html/index.html", node.name)
        set_up(made, print)
        run(made, "pcs stonith create power fence_lab --wait")
        run(made, f"paceline service add web --address {ADDRESS}/24 --warm")
        yield made


def run(lab, line):
    lab.nodes[0].shell(line, timeout_s=600).check()


def served_by(lab):
    return lab.client.run(["curl", "-s", "-m", "2", f"http://{ADDRESS}/"]).out


def read_removals(lab):
    """Return when a node has given the address up, in seconds since 1970."""
    lines = (x for node in lab.nodes for x in node.read_text("/root/addresses").splitlines())
    stamps = (x[1:].partition("]")[0] for x in lines if "Deleted" in x and f" {ADDRESS}/" in x)
    return [datetime.fromisoformat(f"{each}Z").timestamp() for each in stamps]


@contextmanager
def losing_only_open_connections(lab, moves_min):
    watch = "TZ=UTC exec ip -tshort -oneline monitor address >/root/addresses"
    with ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(node.start(["sh", "-c", watch]))
        client = stack.enter_context(lab.client.start([*member_python(), "-c", REQUESTS]))
        yield
        client.communicate("", timeout_s=6 * TIMEOUT_S).check()
    results, removals = json.loads(lab.client.read_text("/root/results")), read_removals(lab)
    failed = [each for each in results if each[2]]
    lost = [
        (began, error)
        for began, is_connected, error in failed
        if not (is_connected and any(0 < each - began < 1 for each in removals))
    ]
    print(f"{len(removals)} moves, {len(results)} requests, failed: {failed}")
    assert lost == []
    assert len(removals) >= moves_min
    assert sum(min(removals) < began < max(removals) for began, *_ in results) > len(removals)


@pytest.mark.timeout(1800)
def test_moves_of_a_warm_service_lose_only_open_connections(lab):
    order = sorted(lab.spec.node_names, key=wait_until(lambda: served_by(lab), "the page").__eq__)
    with losing_only_open_connections(lab, MOVES):
        for target in order * (MOVES // 2):
            run(lab, f"paceline service move web {target}")


@pytest.mark.timeout(3600)
def test_patch_runs_of_a_stateless_service_lose_only_open_connections(lab):
    run(lab, "paceline service update web --stateless")
    with losing_only_open_connections(lab, PATCH_RUNS):
        for _ in range(PATCH_RUNS):
            run(lab, "paceline cluster patch --yes -- true")
