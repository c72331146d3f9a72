"""What a commit costs in each mode of a PostgreSQL pair, beside a single server.

./dev bench commits [--rounds N] [--seconds N] [--no-record]
"""

import argparse
import re
from collections import defaultdict
from pathlib import Path
from statistics import median

import msgspec
from alternatives import lab_name
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.lab import Lab
from paceline.lab.postgresql.database import (
    ADDRESS,
    DISK_MIB,
    SERVICE,
    Database,
    connection_string,
    wait_for,
)

KEPT = RESULTS / "commits.json"
SINGLE = "single server"
MODES = ("asynchronous", "adaptive", "synchronous")
CLIENTS = (1, 8)
_PROGRAMS = "/usr/lib/postgresql/*/bin"
_DATA, _PORT = "/var/lib/postgresql/single", 5433
_START_SINGLE = f"""set -e
install -d -o postgres {_DATA}
runuser -u postgres -- {{bin}}/initdb --no-sync --data-checksums --locale=C.UTF-8 {_DATA}
echo 'host all all all trust' >>{_DATA}/pg_hba.conf
runuser -u postgres -- {{bin}}/pg_ctl -D {_DATA} -l {_DATA}/log -o '-p {_PORT} -h 0.0.0.0' start
runuser -u postgres -- psql -p {_PORT} -c 'create role client login superuser'
"""
_TABLE = "create table bench (number int); grant all on bench to client"
_SCRIPT = "/root/commit.sql"
_WAITING = "select count(*) from pg_stat_replication where sync_state <> 'async'"


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """The commits a second of each round, by the number of clients and the server."""

    rates: dict[int, dict[str, list[float]]]
    origin: Origin


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench commits", description=__doc__.split("\n")[0])
    parser.add_argument("--rounds", type=positive, default=3, help="turns of each server")
    parser.add_argument("--seconds", type=positive, default=3, help="length of each measurement")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    programs = max(Path("/").glob(_PROGRAMS.removeprefix("/")))
    rates = {clients: defaultdict[str, list[float]](list) for clients in CLIENTS}
    with Lab(lab_name(), nodes=2, disk_mib=DISK_MIB) as lab:
        database = set_up(lab, programs)
        for _ in range(given.rounds):
            for server in (SINGLE, *MODES):
                target = prepare(database, server)
                for clients in CLIENTS:
                    pgbench = [f"{programs}/pgbench", f"-c{clients}", f"-T{given.seconds}"]
                    out = lab.client.run([*pgbench, "-n", "-f", _SCRIPT, target]).check().out
                    rates[clients][server].append(float(re.findall(r"tps = ([\d.]+)", out)[0]))
    measured = Measured(
        rates={clients: dict(found) for clients, found in rates.items()},
        origin=origin_now("bench", "commits", *words),
    )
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
        f"| {clients} | {server} | **{1000 * clients / median(found):.2f}** "
        f"| {median(found):,.0f} ({min(found):,.0f} to {max(found):,.0f}) "
        f"| {median(found) / median(servers[SINGLE]):.0%} |"
        for clients, servers in measured.rates.items()
        for server, found in servers.items()
    )
    return f"""## What a commit costs

A PostgreSQL pair in each mode, beside a single server. pgbench inserts one row for each commit.
The nodes share one machine's processors and disk, and their network has no delay. On real nodes,
add one round trip to each adaptive or synchronous commit.

| clients | server | ms for a commit | commits a second | of the single server |
| --- | --- | --- | --- | --- |
{rows}

Measured with {measured.origin.sentence}.
"""


def set_up(lab: Lab, programs: Path) -> Database:
    """Start the pair, and the single server on its primary's node."""
    database = Database(lab)
    database.set_up_cluster()
    database.add()
    primary = database.wait_until_whole()
    database.administer(primary, _TABLE)
    database.shell(primary, _START_SINGLE.format(bin=programs))
    database.shell(primary, f"runuser -u postgres -- psql -p {_PORT} -c '{_TABLE}'")
    lab.client.write_text(_SCRIPT, "insert into bench values (1);\n")
    return database


def prepare(database: Database, server: str) -> str:
    """Return how to connect to a server, once its mode is in effect. No client uses TLS."""
    if server != SINGLE:
        database.shell(database.names[0], f"paceline service update {SERVICE} --mode {server}")
        waiting = "0" if server == "asynchronous" else "1"
        wait_for(f"the mode {server}", lambda: database.ask(_WAITING) == waiting)
    port = f" port={_PORT}" if server == SINGLE else ""
    return f"{connection_string(ADDRESS)} sslmode=disable{port}"
