"""What load balancers and Prometheus cost a node.

    ./dev bench monitoring [--seconds N]

A lab of one node with 20 resources. Another host asks `/resource/NAME` 100 times a second: over
connections that stay, then with a whole TLS handshake each time. Metrics, events and the page
are fetched once, and the service's memory is read. Exit status 1 where an answer is wrong.
"""

import argparse
import os

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

ASKS_A_SECOND = 100
SETUP = """set -e
pcs property set stonith-enabled=false
for n in $(seq 20); do pcs resource create R$n ocf:lab:Witness op monitor interval=1h; done
pcs monitoring allow 192.168.222.1 --wait
"""
ASKER = """
import concurrent.futures, http.client, ssl, sys, time
count, rate, way = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
context, began, took = ssl._create_unverified_context(), time.monotonic(), []
def ask(first):
    link = http.client.HTTPSConnection("worker1", 2224, context=context)
    for number in range(first, count, 20):
        time.sleep(max(0, began + number / rate - time.monotonic()))
        asked = time.monotonic()
        link.request("GET", "/resource/R1", headers={"Connection": way})
        assert link.getresponse().read() == b"running here\\n"
        took.append((time.monotonic() - asked) * 1000)
list(concurrent.futures.ThreadPoolExecutor(20).map(ask, range(20)))
took.sort()
print(f"{count / (time.monotonic() - began):.0f} asks a second,", end=" ")
print(f"median {took[count // 2]:.1f} ms, longest {took[-1]:.0f} ms")
"""
SERVICE = "$(pgrep -f 'paceline.ap[i]' | head -n 2)"


def processor_ms(node: Member) -> int:
    """Return what the service's two processes, and their children that ended, have used."""
    lines = node.shell(f"for p in {SERVICE}; do cut -d' ' -f14-17 /proc/$p/stat; done").check().out
    return sum(map(int, lines.split())) * 1000 // os.sysconf("SC_CLK_TCK")


def memory(node: Member) -> str:
    """Return the resident memory of the two."""
    sizes = node.shell(f"ps -o rss= {SERVICE}").check().out.split()
    return " + ".join(f"{int(size) / 1024:.1f}" for size in sizes) + " MiB"


def main(arguments: list[str]) -> int:
    """Measure, and print the figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=10)
    count = parser.parse_args(arguments).seconds * ASKS_A_SECOND
    with Lab(f"monitoring-{os.getpid()}", nodes=1) as lab:
        set_up(lab, lambda _: None)
        (node,) = lab.nodes
        node.shell(SETUP).check()
        print(f"memory before: {memory(node)}")
        for way in ("keep-alive", "close"):
            before_ms = processor_ms(node)
            asker = ["python3", "-c", ASKER, str(count), str(ASKS_A_SECOND), way]
            said = lab.client.run(asker, timeout_s=count).check().out.strip()
            print(f"{way}: {said}, {(processor_ms(node) - before_ms) / count:.2f} ms of processor")
        node.shell("curl -fsk https://localhost:2224/{metrics,events,}").check()
        print(f"memory after: {memory(node)}")
    return 0
