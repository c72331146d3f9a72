"""The processor time that idle services cost on a node.

    ./dev bench idle_services [COUNT ...] [--seconds N] [--no-record]

Two nodes with systemd. One service is nginx, and each other one a unit with an address and a port.
"""

import argparse
import shlex
import time
from pathlib import Path

import msgspec
import peer
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.lab.postgresql.database import wait_for
from paceline.lab.troubles.catalog import SERVERS
from paceline.lab.troubles.site import NAMES, Site, open_site

KEPT = RESULTS / "idle_services.json"
SERVICES_MAX = 150
"""Their addresses must fit into the site's network."""
SETTLING_S = 30
UNITS = ("paceline-api", "paceline")
INSTALL = """cat >/etc/systemd/system/idle@.service <<END
[Service]
ExecStart=/usr/bin/python3 -S -c 'import socket; s = socket.create_server(("", %i)); \
any(s.accept()[0].close() for _ in iter(int, 1))'
END"""
EXAMPLE = "251"
PLAN = f"service add unit --unit idle@9{EXAMPLE} --port 9{EXAMPLE} --address 10.20.0.{EXAMPLE}/24"


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """By the number of services: percent of a processor, for each of `UNITS` on each node."""

    rows: dict[int, list[float]]
    origin: Origin


def processor_s(site: Site) -> list[float]:
    """Return the time of the units' control groups, which includes all child processes."""
    files = (
        Path(f"/proc/{node.pid}/root/sys/fs/cgroup/system.slice/{unit}.service/cpu.stat")
        for unit in UNITS
        for node in site.nodes.values()
    )
    return [int(each.read_text().partition("usage_usec")[2].split()[0]) / 1e6 for each in files]


def add_services(site: Site, numbers: range) -> None:
    """Apply the commands of `service add` for all at once, which saves minutes."""
    lines = site.run(NAMES[0], f"paceline {PLAN} --dry-run").splitlines()
    commands = [
        line.removeprefix("+ pcs ").replace(EXAMPLE, str(100 + number))
        for number in numbers
        for line in lines
        if line.startswith("+ pcs ")
    ]
    if commands:
        site.run(NAMES[0], f"paceline config batch {shlex.join(commands)}")


def measure(site: Site, count: int, seconds: int) -> list[float]:
    """Return the percentages, once all services pass their checks and can fail over."""

    def is_healthy() -> bool:
        listed = site.run(NAMES[0], "paceline service list")
        return listed.count(" passing") == listed.count("can fail over") == count

    wait_for("all services", is_healthy)
    time.sleep(SETTLING_S)
    before = processor_s(site)
    time.sleep(seconds)
    pairs = zip(before, processor_s(site), strict=True)
    return [round(100 * (last - first) / seconds, 2) for first, last in pairs]


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench idle_services", description=__doc__)
    parser.add_argument("counts", nargs="*", type=positive, default=[1, 10, 20, 30])
    parser.add_argument("--seconds", type=positive, default=60)
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    if max(given.counts) > SERVICES_MAX:
        parser.error(f"at most {SERVICES_MAX} services")
    peer.install("--tests")
    rows: dict[int, list[float]] = {}
    with open_site(SERVERS["nginx"]) as site:
        for name in NAMES:
            site.run(name, INSTALL)
        for count in sorted(set(given.counts)):
            add_services(site, range(max(rows, default=1), count))
            rows[count] = measure(site, count, given.seconds)
            print(f"{count} services: {rows[count]}", flush=True)
    measured = Measured(rows=rows, origin=origin_now("bench", "idle_services", *words))
    print(_section_of(measured))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(measured), indent=1) + b"\n")
    return 0


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    return _section_of(msgspec.json.decode(KEPT.read_bytes(), type=Measured))


def _section_of(measured: Measured) -> str:
    rows = "\n".join(
        f"| {count} | {' | '.join(f'{each:.1f}' for each in shares)} |"
        for count, shares in measured.rows.items()
    )
    return f"""## Cost of idle services

Percent of one processor on each of two nodes, with all child processes. One service is nginx, and
each other one a systemd unit with an address and a port. The API service runs the end-to-end
checks and examines the node. On the first node it also decides about failovers.

| services | API service, first node | second node | daemon and agents, first node | second node |
| --- | --- | --- | --- | --- |
{rows}

Measured with {measured.origin.sentence}.
"""
