"""The time of `service sync` beside plain rsync, and the processor time of watching the files.

    ./dev bench file_sync [COUNT ...] [--runs N] [--no-record]

Two nodes with systemd and nginx, with COUNT small files in the document root.
"""

import argparse
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import msgspec
import peer
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.lab.members import LabError
from paceline.lab.systemd_node import ADDRESSES
from paceline.lab.troubles.catalog import SERVERS
from paceline.lab.troubles.site import NAMES, Site, open_site
from paceline.model.service.readiness import INTERVAL_MS

KEPT = RESULTS / "file_sync.json"
ROOT, COPY = "/var/www/html", "/var/www/copy"
NEW_FILES_MAX = 1000
SETTLING_S = 15
"""After a sync, each node examines itself once."""
COMMAND_S_MAX = 1800
SOURCE, TARGET = NAMES
FILL = """python3 -c '
import os
for n in range({start}, {end}):
    os.makedirs(folder := f"{root}/{{n // 10000}}/{{n // 100}}", exist_ok=True)
    with open(f"{{folder}}/page-{{n}}.html", "w") as file:
        file.write(f"{{n}} " * 100)
    os.utime(file.name, (1e9, 1e9))
'"""
EXAMINE = f"""{sys.executable} -c '
import os, time
from paceline.api.warm_up import warm_up
warm_up(os.environ)
began_s = time.process_time()
from paceline.adapters.node_paths import node_paths
from paceline.adapters.service_files.store import Store
from paceline.adapters.service_files.summary import SUMMARY, Summary
from paceline.ports.file_calls import Examine, HandleFiles
from paceline.runtime.wiring import make_service_files
files, store = make_service_files(os.environ), Store(node_paths(os.environ).state, "web")
loading_s, declared = time.process_time() - began_s, store.load(SUMMARY, Summary).declared
def examine_s(is_periodic):
    request, began_s = Examine(declared=declared, is_periodic=is_periodic), time.process_time()
    files.handle(HandleFiles(service="web", request=request))
    return time.process_time() - began_s
print(examine_s(False), store.load(SUMMARY, Summary).rest_s, loading_s + examine_s(True))
'"""
"""Prints the processor time of a scan, the rest after it, and the time of an examination in it."""
RSYNC_DAEMON = f"""mkdir {COPY}
cat >/etc/copy.conf <<END
reverse lookup = no
[copy]
path = {COPY}
read only = no
uid = 0
gid = 0
END
systemd-run rsync --daemon --no-detach --config /etc/copy.conf"""
RSYNC = f"rsync -a --delete {ROOT}/ rsync://{ADDRESSES[TARGET]}/copy"
SYNC = "paceline service sync web --yes"


class Row(msgspec.Struct, frozen=True, kw_only=True):
    """Seconds for new files and for one change; watching is that of the busier node."""

    new_files: int
    new_sync_s: float
    new_rsync_s: float
    sync_s: float
    rsync_s: float
    scan_s: float
    scan_interval_s: float
    watching_percent: float


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """By the number of files."""

    rows: dict[int, Row]
    origin: Origin


def timed_s(site: Site, line: str, node: str = SOURCE) -> float:
    """Run a shell line, and return how long it took."""
    began_s = time.monotonic()
    done = site.nodes[node].run(line, timeout_s=COMMAND_S_MAX)
    if done.returncode:
        raise LabError(f"{line}\n{done.stdout}{done.stderr}")
    return time.monotonic() - began_s


def fill_all(site: Site, start: int, end: int) -> None:
    """Make the same files everywhere, so that the sync which follows only has to read them."""

    def fill(node: str, root: str) -> None:
        timed_s(site, FILL.format(start=start, end=end, root=root), node)

    with ThreadPoolExecutor() as pool:
        list(pool.map(fill, (SOURCE, TARGET, TARGET), (ROOT, ROOT, COPY)))
    timed_s(site, f"{RSYNC} && {SYNC} --overwrite")


def watching(site: Site, node: str) -> tuple[float, float, float]:
    """Return the percent of a processor, from the time of a scan and the interval of scans.

    Whole cycles would take minutes each. This takes the shortest interval that the node allows.
    """
    site.run(node, "paceline service verify web --local || true")
    runs = [map(float, site.run(node, EXAMINE).split()) for _ in range(3)]
    scan_s, rest_s, resting_s = map(statistics.median, zip(*runs, strict=True))
    interval_s = max(rest_s, INTERVAL_MS / 1000)
    return 100 * (scan_s / interval_s + resting_s / (INTERVAL_MS / 1000)), scan_s, interval_s


def one_change_s(site: Site) -> tuple[float, float]:
    """Change a file, and return how long rsync and `service sync` take to copy it."""
    time.sleep(SETTLING_S)
    site.run(SOURCE, f"date +%s%N >>{ROOT}/0/0/page-0.html")
    times = timed_s(site, RSYNC), timed_s(site, SYNC)
    places = ((SOURCE, ROOT), (TARGET, ROOT), (TARGET, COPY))
    if len({site.run(node, f"cat {root}/0/0/page-0.html") for node, root in places}) > 1:
        raise LabError("the change was not copied")
    return times


def measure(site: Site, start: int, end: int, runs: int) -> Row:
    """Add files up to `end`, of which the last are copied. Then change one at a time."""
    new_files = min(NEW_FILES_MAX, (end - start) // 2)
    fill_all(site, start, end - new_files)
    timed_s(site, FILL.format(start=end - new_files, end=end, root=ROOT))
    new_rsync_s, new_sync_s = timed_s(site, RSYNC), timed_s(site, SYNC)
    pairs = [one_change_s(site) for _ in range(runs)]
    percent, scan_s, interval_s = max(watching(site, each) for each in NAMES)
    return Row(
        new_files=new_files,
        new_sync_s=round(new_sync_s, 1),
        new_rsync_s=round(new_rsync_s, 1),
        sync_s=round(statistics.median(ours for _, ours in pairs), 2),
        rsync_s=round(statistics.median(theirs for theirs, _ in pairs), 2),
        scan_s=round(scan_s, 2),
        scan_interval_s=round(interval_s),
        watching_percent=round(percent, 2),
    )


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench file_sync", description=__doc__)
    parser.add_argument("counts", nargs="*", type=positive, default=[10_000, 100_000])
    parser.add_argument("--runs", type=positive, default=3)
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    peer.install("--tests --alternatives")
    rows: dict[int, Row] = {}
    with open_site(SERVERS["nginx"]) as site:
        site.run(TARGET, RSYNC_DAEMON)
        for count in sorted(set(given.counts)):
            rows[count] = measure(site, max(rows, default=0), count, given.runs)
            print(f"{count} files: {rows[count]}", flush=True)
    measured = Measured(rows=rows, origin=origin_now("bench", "file_sync", *words))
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
        f"| {count:,} | {x.sync_s:.2f} | {x.rsync_s:.2f} | {2 * x.rsync_s + 1:.2f} "
        f"| {x.new_files:,} in {x.new_sync_s:.1f} | {x.new_rsync_s:.1f} "
        f"| {x.scan_s:.2f} every {x.scan_interval_s:.0f} | {x.watching_percent:.2f} |"
        for count, x in measured.rows.items()
    )
    return f"""## Syncing a service's files

Seconds, between two nodes with nginx. `service sync` also tests the configuration, runs the check
and records the generation. `rsync -a --delete` talks to an rsync daemon, without encryption. The
goal for one change is twice rsync's time plus a second. Watching is a share of one processor on
the busier node, while no file changes; its goal is 1 %. It is calculated from the measured
processor time of a scan, the interval that the node then chooses, and the cost of the examinations
between scans.

| files | one change | with rsync | goal | new files | with rsync | scan | watching, % |
| --- | --- | --- | --- | --- | --- | --- | --- |
{rows}

Measured with {measured.origin.sentence}.
"""
