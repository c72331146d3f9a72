"""PostgreSQL under Patroni with etcd and under Paceline: a switchover, a power cut, a partition.

    ./dev bench patroni [CONTENDER ...] [--pairs N] [--no-record]

Each run has a new lab of three nodes, and takes a few minutes.
"""

import json
import random
import shlex
import shutil
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import pairwise
from pathlib import Path

from alternatives import UNPACKED, Comparison, Contender, isolate, lab_name, set_up_paceline
from scenarios import Row

from paceline.lab import Lab, Member
from paceline.lab.members import member_python
from paceline.lab.postgresql.database import (
    ADDRESS,
    DISK_MIB,
    SERVICE,
    WAIT_S,
    Database,
    connection_string,
    wait_for,
)

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tools"))

from package_launcher import copy_with_launchers

INTRODUCTION = """\
## PostgreSQL, compared with Patroni

The longest time in seconds without an acknowledged commit, for a client that tries one every 50 ms:
the **median** and the range. There are three nodes, and the faults hit the primary.

- Patroni has an etcd member on each node, and no watchdog. The client tries all its nodes directly,
  so a load balancer's delay is not included. For Paceline only commits through the virtual IP end
  the downtime, and it fences with `fence_ipmilan` first. Its tools have the packages' launcher.
- Patroni's *tightest* settings are the minimums in its manual: `ttl` 20, `loop_wait` 1 and
  `retry_timeout` 3. Replication is asynchronous unless a row says otherwise.
- *Partition*: the primary cannot reach the other nodes, but the client reaches all.
- *Lost*: acknowledged commits that the new primary does not have, of 20 a second.
- *Two primaries*: how long the old primary acknowledged commits after the new one had begun to.
"""
CLIENT = Path(__file__).with_name("commit_client.py")
LAUNCHERS = Path(sys.prefix, "bench-launchers")
"""In the Python environment, which lab nodes see wherever the checkout is."""
COMMITS = "/root/commits"
LOOP_SECONDS = 10
"""Patroni's default `loop_wait`. A fault comes at a random moment of it."""
AFTERMATH_SECONDS = 5
"""How long the client goes on after the new primary's first commit."""
CONNECTIONS_MAX = 40
"""Commits that wait for a standby must not use up the server's connections."""
TIGHTEST = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3}
_HOME = "/var/lib/postgresql"
_PYTHON = f"env PYTHONPATH={UNPACKED}/usr/lib/python3/dist-packages /usr/bin/python3"
_STANDBYS = "select count(*) from pg_stat_replication where state = 'streaming'"
_SYNCHRONOUS = "select count(*) from pg_stat_replication where sync_state in ('sync', 'quorum')"


class Patroni:
    """Patroni and etcd on every node."""

    has_fencing = False
    address = ""

    def __init__(self, timers: Mapping[str, int], *, is_synchronous: bool = False) -> None:
        """Keep the settings that differ from the defaults."""
        self._timers, self.is_synchronous = timers, is_synchronous

    def set_up(self, database: Database) -> None:
        """Start the cluster, and add the client's role and table."""
        lab = database.lab
        for node in lab.nodes:
            node.write_text("/etc/patroni.yml", json.dumps(self._configuration(lab, node)))
            node.shell("systemctl disable --now paceline-api").check()
            self.rejoin(lab, node)
        database.create_schema(wait_for("a primary", lambda: _find_primary(database)))

    def _configuration(self, lab: Lab, node: Member) -> dict[str, object]:
        programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
        access = [
            "local all all trust",
            *(f"host {name} all all scram-sha-256" for name in ("all", "replication")),
        ]
        return {
            "scope": SERVICE,
            "name": node.name,
            "restapi": dict.fromkeys(("listen", "connect_address"), f"{node.address}:8008"),
            "etcd3": {"hosts": [f"{each.address}:2379" for each in lab.nodes]},
            "bootstrap": {
                "dcs": {
                    **self._timers,
                    "synchronous_mode": self.is_synchronous,
                    "postgresql": {"use_pg_rewind": True, "pg_hba": access},
                },
                "initdb": ["data-checksums"],
            },
            "postgresql": {
                "listen": "*:5432",
                "connect_address": f"{node.address}:5432",
                "bin_dir": str(programs),
                "data_dir": f"{_HOME}/data",
                "authentication": {
                    "superuser": {"username": "postgres", "password": "bench"},
                    "replication": {"username": "replicator", "password": "bench"},
                },
            },
            "watchdog": {"mode": "off"},
        }

    def rejoin(self, lab: Lab, node: Member) -> None:
        """Start etcd and Patroni on a node that has booted."""
        members = ",".join(f"{each.name}=http://{each.address}:2380" for each in lab.nodes)
        peers, clients = f"http://{node.address}:2380", f"http://{node.address}:2379"
        node.shell(
            f"set -e; install -d -o postgres -g postgres {_HOME} /run/postgresql\n"
            f"setsid -f {UNPACKED}/usr/bin/etcd --name {node.name} --data-dir /var/lib/etcd"
            f" --listen-peer-urls {peers} --initial-advertise-peer-urls {peers}"
            f" --listen-client-urls {clients} --advertise-client-urls {clients}"
            f" --initial-cluster {members} </dev/null >>/var/log/lab/etcd.log 2>&1\n"
            f"cd /; setsid -f runuser -u postgres -- {_PYTHON} {UNPACKED}/usr/bin/patroni"
            " /etc/patroni.yml </dev/null >>/var/log/lab/patroni.log 2>&1"
        ).check()

    def switch_over(self, database: Database, primary: str) -> None:
        """Hand the role to a standby of Patroni's choice."""
        database.lab.node(primary).shell(
            f"{_PYTHON} {UNPACKED}/usr/bin/patronictl -c /etc/patroni.yml switchover --force"
        ).check()

    def is_idle(self, node: Member) -> bool:
        """Say whether the node's Patroni knows all members as running."""
        done = node.run(["curl", "-sf", "-m", "5", f"http://{node.address}:8008/cluster"]).check()
        return all(
            one["state"] in ("running", "streaming") for one in json.loads(done.out)["members"]
        )


class Paceline:
    """`paceline service add postgresql`, with the same methods."""

    has_fencing = True
    address = ADDRESS

    def __init__(self, *, is_tuned: bool, is_synchronous: bool = False) -> None:
        """Change nothing yet."""
        self._is_tuned, self.is_synchronous = is_tuned, is_synchronous

    def set_up(self, database: Database) -> None:
        """Make the cluster and the service."""
        set_up_paceline(database.lab, is_tuned=self._is_tuned)
        shutil.rmtree(LAUNCHERS, ignore_errors=True)
        copy_with_launchers(LAUNCHERS)
        for node in database.lab.nodes:
            self.rejoin(database.lab, node)
        database.add("--rejoin=auto", *(["--synchronous"] if self.is_synchronous else []))

    def rejoin(self, lab: Lab, node: Member) -> None:
        """Give a node that has booted the tools of the packages. The cluster starts by itself."""
        wait_for(f"{node.name} to boot", lambda: node.run(["true"]).is_ok)
        for program in (LAUNCHERS / "bin").iterdir():
            node.run(["mount", "--bind", str(program), f"/usr/sbin/{program.name}"]).check()

    def switch_over(self, database: Database, primary: str) -> None:
        """Hand the role to the first standby."""
        target = next(name for name in database.lab.spec.node_names if name != primary)
        words = ["paceline", "service", "switchover", SERVICE, target]
        database.lab.node(primary).run(words, timeout_s=WAIT_S).check()

    def is_idle(self, node: Member) -> bool:
        """Say whether the cluster has nothing left to do."""
        return node.shell("pcs status wait 20").is_ok


Product = Patroni | Paceline


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Commit:
    """A commit that the client saw acknowledged, by a node or through the virtual IP."""

    at: float
    host: str
    row: str


def measure(product: Product, _number: int) -> Row:
    """Make a cluster, and measure each event once."""
    with Lab(lab_name(), nodes=3, disk_mib=DISK_MIB, controllers=product.has_fencing) as lab:
        database = Database(lab)
        product.set_up(database)
        primary = _wait_until_whole(database, product)
        database.administer(primary, f"alter role client connection limit {CONNECTIONS_MAX}")
        lab.client.write_text(f"/root/{CLIENT.name}", CLIENT.read_text(encoding="utf-8"))
        row = _observe(database, product, "switchover", partial(product.switch_over, database))
        victim = lab.node(_wait_until_whole(database, product))
        row |= _observe(database, product, "power_cut", lab.crash)
        if not product.has_fencing:
            lab.boot(victim.name)
        product.rejoin(lab, victim)
        return row | _observe(database, product, "partition", partial(isolate, lab))


def _find_primary(database: Database) -> str | None:
    """Return the node that streams to all others."""
    names = database.lab.spec.node_names
    wanted = str(len(names) - 1)
    return next((name for name in names if database.administer(name, _STANDBYS) == wanted), None)


def _wait_until_whole(database: Database, product: Product) -> str:
    """Wait until the cluster could survive the loss of its primary; return that node."""

    def look() -> str | None:
        primary = _find_primary(database)
        if primary is None or not product.is_idle(database.lab.node(primary)):
            return None
        if product.is_synchronous and database.administer(primary, _SYNCHRONOUS) == "0":
            return None
        return primary if _find_primary(database) == primary else None

    return wait_for("a primary with all its standbys", look)


def _observe(
    database: Database, product: Product, name: str, event: Callable[[str], object]
) -> dict[str, float]:
    """Do something to the primary while the client writes, and return the event's figures."""
    lab, old = database.lab, _wait_until_whole(database, product)
    nodes = {node.address: node.name for node in lab.nodes}
    hosts = [*nodes, *filter(None, [product.address])]
    client = [*member_python(), f"/root/{CLIENT.name}", *map(connection_string, hosts)]

    def read(last: str = "+1") -> list[Commit]:
        lines = lab.client.run(["tail", "-n", last, COMMITS]).check().out.split("\n")[:-1]
        return sorted(
            Commit(at=float(at), host=nodes.get(host := hosts[int(number)], host), row=row)
            for number, at, row in map(str.split, lines)
        )

    def find_successor() -> str | None:
        recent = read("20")
        new = next((one for one in recent if one.host not in (old, product.address)), None)
        is_served = new and any(one.at >= new.at for one in _served(recent, product.address))
        return new.host if new and is_served else None

    lab.client.write_text(COMMITS, "")
    with lab.client.start(["bash", "-c", f"exec {shlex.join(client)} >>{COMMITS}"]):
        # Long enough for a monitor or a loop of either product to see the standbys.
        time.sleep(LOOP_SECONDS * (1.5 + random.random()))
        began = time.time()
        event(old)
        new = wait_for("commits on a new primary", find_successor)
        time.sleep(AFTERMATH_SECONDS)
    commits = read()
    stored = set(database.administer(new, "select id from commits").split())
    served = _served(commits, product.address)
    if not served or served[0].at > began:
        raise RuntimeError(f"the client made no commit before the {name}")
    first_new = min(one.at for one in commits if one.host == new)
    last_old = max(one.at for one in commits if one.host == old)
    return {
        name: max(after.at - before.at for before, after in pairwise(served) if after.at > began),
        f"{name}_lost": sum(one.row not in stored for one in served),
        f"{name}_two_primaries": max(0.0, last_old - first_new),
    }


def _served(commits: Sequence[Commit], address: str) -> list[Commit]:
    """Return the commits of a client that uses the virtual IP, if there is one."""
    return [one for one in commits if not address or one.host == address]


COMPARISON = Comparison(
    name="patroni",
    introduction=INTRODUCTION,
    contenders=tuple(
        Contender(name=name, title=title, measure=partial(measure, product))
        for name, title, product in (
            ("paceline", "Paceline, defaults", Paceline(is_tuned=False)),
            ("patroni", "Patroni, defaults", Patroni({})),
            ("paceline-tuned", "Paceline, after `tune`", Paceline(is_tuned=True)),
            ("patroni-tuned", "Patroni, tightest", Patroni(TIGHTEST)),
            (
                "paceline-synchronous",
                "Paceline, after `tune`, synchronous",
                Paceline(is_tuned=True, is_synchronous=True),
            ),
            (
                "patroni-synchronous",
                "Patroni, tightest, synchronous",
                Patroni(TIGHTEST, is_synchronous=True),
            ),
        )
    ),
    columns=(
        ("switchover", "switchover", 1),
        ("switchover_lost", "lost", 0),
        ("power_cut", "power cut", 1),
        ("power_cut_lost", "lost", 0),
        ("partition", "partition", 1),
        ("partition_lost", "lost", 0),
        ("partition_two_primaries", "two primaries", 1),
    ),
)
main = COMPARISON.main
section = COMPARISON.section
