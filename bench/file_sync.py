"""The time of `service sync` beside plain rsync, and the processor time of watching the files.

    ./dev bench file_sync [COUNT ...] [--runs N] [--seconds N] [--no-record]

Two nodes with systemd and nginx, with COUNT small files in the document root.
"""

import argparse
import statistics
import time

import msgspec
from idle_services import processor_s
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.lab.members import LabError
from paceline.lab.systemd_node import ADDRESSES
from paceline.lab.troubles.catalog import SERVERS
from paceline.lab.troubles.site import NAMES, Site, open_site

KEPT = RESULTS / "file_sync.json"
ROOT = "/var/www/html"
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
'"""
RSYNC_DAEMON = """mkdir /var/www/copy
cat >/etc/copy.conf <<END
reverse lookup = no
[copy]
path = /var/www/copy
read only = no
uid = 0
gid = 0
END
systemd-run rsync --daemon --no-detach --config /etc/copy.conf"""
RSYNC = f"rsync -a --delete {ROOT}/ rsync://{ADDRESSES[TARGET]}/copy"
SYNC = "paceline service sync web --yes"


class Row(msgspec.Struct, frozen=True, kw_only=True):
    """Seconds for all new files and for one change; percent of a processor on the busier node."""

    first_sync_s: float
    first_rsync_s: float
    sync_s: float
    rsync_s: float
    watching_percent: float


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """By the number of files."""

    rows: dict[int, Row]
    origin: Origin


def timed_s(site: Site, line: str) -> float:
    """Run a shell line on the source, and return how long it took."""
    began_s = time.monotonic()
    done = site.nodes[SOURCE].run(line, timeout_s=COMMAND_S_MAX)
    if done.returncode:
        raise LabError(f"{line}\n{done.stdout}{done.stderr}")
    return time.monotonic() - began_s


def idle_percent(site: Site, seconds: int) -> list[float]:
    """Return the share of a processor that each node's API service takes."""
    time.sleep(SETTLING_S)
    before = processor_s(site)[: len(NAMES)]
    time.sleep(seconds)
    return [100 * (b - a) / seconds for a, b in zip(before, processor_s(site), strict=False)]


def one_change_s(site: Site, command: str) -> float:
    """Change a file, and return how long a command takes to copy it."""
    time.sleep(SETTLING_S)
    site.run(SOURCE, f"date +%s%N >>{ROOT}/0/0/page-0.html")
    return timed_s(site, command)


def measure(site: Site, runs: int, seconds: int, baseline: list[float]) -> Row:
    """Copy the new files, then one change at a time, and then leave the nodes alone."""
    first_sync_s, first_rsync_s = timed_s(site, SYNC), timed_s(site, RSYNC)
    pairs = [(one_change_s(site, RSYNC), one_change_s(site, SYNC)) for _ in range(runs)]
    if len({site.run(each, f"cat {ROOT}/0/0/page-0.html") for each in NAMES}) > 1:
        raise LabError("the change was not copied")
    shares = zip(idle_percent(site, seconds), baseline, strict=True)
    return Row(
        first_sync_s=round(first_sync_s, 1),
        first_rsync_s=round(first_rsync_s, 1),
        sync_s=round(statistics.median(ours for _, ours in pairs), 2),
        rsync_s=round(statistics.median(theirs for theirs, _ in pairs), 2),
        watching_percent=round(max(now - before for now, before in shares), 2),
    )


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench file_sync", description=__doc__)
    parser.add_argument("counts", nargs="*", type=positive, default=[10_000, 100_000])
    parser.add_argument("--runs", type=positive, default=3)
    parser.add_argument("--seconds", type=positive, default=400, help="of each idle period")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    rows: dict[int, Row] = {}
    with open_site(SERVERS["nginx"]) as site:
        site.run(TARGET, RSYNC_DAEMON)
        site.run(SOURCE, f"{SYNC} --overwrite")
        baseline = idle_percent(site, given.seconds)
        for count in sorted(set(given.counts)):
            timed_s(site, FILL.format(start=max(rows, default=0), end=count, root=ROOT))
            rows[count] = measure(site, given.runs, given.seconds, baseline)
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
        f"| {x.first_sync_s:.1f} | {x.first_rsync_s:.1f} | {x.watching_percent:.2f} |"
        for count, x in measured.rows.items()
    )
    return f"""## Syncing a service's files

Seconds, between two nodes with nginx. `service sync` also tests the configuration, runs the check
and records the generation. `rsync -a --delete` talks to an rsync daemon, without encryption. The
goal for one change is twice rsync's time plus a second. "New files" copies those that the row adds.
Watching is the API service's share of one processor on the busier node, minus its share without
these files; its goal is 1 %.

| files | one change | with rsync | goal | new files | with rsync | watching, % |
| --- | --- | --- | --- | --- | --- | --- |
{rows}

Measured with {measured.origin.sentence}.
"""
