"""PostgreSQL under Patroni with etcd and under Paceline: switchovers, lost power, partitions.

    ./dev bench patroni [CONTENDER ...] [--pairs N] [--no-record]

Each contender has one lab of three machines for all its runs, and only one lab is up at a time.
"""

import json
import random
import shlex
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from functools import partial
from itertools import pairwise
from pathlib import Path

import stacks
from alternatives import UNPACKED, Comparison, Contender, isolate, lab_name, set_up_paceline
from readme_cluster import begin_as_bare_metal, pull_plug
from scenarios import Row

from paceline.lab import Lab, Member, pacemaker
from paceline.lab.lab import LabError
from paceline.lab.layout import controller_of
from paceline.lab.machines import controller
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
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_timers import read_timers

INTRODUCTION = """\
## PostgreSQL, compared with Patroni

The longest time in seconds without an acknowledged commit, for a client that tries one every 50 ms:
the **median** and the range. There are three machines, and the faults hit the primary unless a
column says otherwise.

- Patroni has an etcd member on each node, and no watchdog. The client tries all its nodes directly,
  so a load balancer's delay is not included. For Paceline only commits through the virtual IP end
  the downtime, and it fences with `fence_ipmilan` first.
- Patroni's *tightest* settings are the minimums in its manual: `ttl` 20, `loop_wait` 1 and
  `retry_timeout` 3. It waits that long so that it needs no fence device.
- Replication is asynchronous unless a row says otherwise. In synchronous mode both wait for one
  standby. Patroni's is not strict: a primary without a standby acknowledges commits alone.
- With a *witness*, the third machine has no database: only corosync-qnetd, or etcd. Paceline then
  has watchdogs, and its mode is `adaptive`, which matches Patroni's synchronous mode.
- *Power cut*: the BMC still works. *Plug*: it has lost power too, or there is none. Without a
  witness and watchdogs, Paceline then waits for a person.
- *Timeout*: Patroni's `ttl`, or Corosync's token plus consensus. Faults are spread over the time of
  Patroni's loop. The lab's BMC switches a node off at once; add the time that yours takes.
- *Partition*: the primary cannot reach the other nodes, but the client reaches all. Commits that
  are lost later also count as acknowledged.
- *Lost*: acknowledged commits that the new primary does not have, of 20 a second.
- *Two primaries*: how long the old primary acknowledged commits after the new one had begun to.
- *Repeated*: how often a run did not finish, and was made again in a new lab.
"""
NODES = 3
CLIENT = Path(__file__).with_name("commit_client.py")
COMMITS = "/root/commits"
GOLDEN_RATIO = 1.618034
"""Steps of this size spread any number of runs evenly over a loop."""
AFTERMATH_SECONDS = 2
"""How long the client goes on after the new primary's first commit and the old one's last."""
TRIES_MAX = 3
CONNECTIONS_MAX = 40
"""Commits that wait for a standby must not use up the server's connections."""
DEFAULTS = {"ttl": 30, "loop_wait": 10}
"""Patroni's own. They are not written into its configuration."""
TIGHTEST = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3}
_HOME, _CONFIGURATION = "/var/lib/postgresql", "/etc/patroni.yml"
_PYTHON = f"env PYTHONPATH={UNPACKED}/usr/lib/python3/dist-packages /usr/bin/python3"
_STANDBYS = "select count(*) from pg_stat_replication where state = 'streaming'"
_SYNCHRONOUS = "select count(*) from pg_stat_replication where sync_state in ('sync', 'quorum')"


class Patroni:
    """Patroni and etcd on every node, and only etcd on a witness."""

    has_bmcs = has_watchdogs = False
    address = ""

    def __init__(
        self, timers: Mapping[str, int], *, is_synchronous: bool = False, has_witness: bool = False
    ) -> None:
        """Keep the settings that differ from the defaults."""
        self._timers, self.is_synchronous, self.has_witness = timers, is_synchronous, has_witness
        self.loop_s = {**DEFAULTS, **timers}["loop_wait"]

    def read_timeout_s(self, _lab: Lab) -> float:
        """Return how long a silent primary keeps its role, at most."""
        return {**DEFAULTS, **self._timers}["ttl"]

    def set_up(self, database: Database) -> None:
        """Start the cluster, and add the client's role and table."""
        lab = database.lab
        for node in database.nodes:
            node.write_text(_CONFIGURATION, json.dumps(self._configuration(lab, node)))
        for node in lab.nodes:
            self._start(lab, node)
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
        """Bring a node back after a fault. After a partition it returns by itself."""
        if lab.state.power(node.name) == "off":
            lab.boot(node.name)
            self._start(lab, node)

    def _start(self, lab: Lab, node: Member) -> None:
        node.shell("systemctl disable --now paceline-api").check()
        members = ",".join(f"{each.name}=http://{each.address}:2380" for each in lab.nodes)
        peers, clients = f"http://{node.address}:2380", f"http://{node.address}:2379"
        node.shell(
            f"set -e; install -d -o postgres -g postgres {_HOME} /run/postgresql\n"
            f"setsid -f {UNPACKED}/usr/bin/etcd --name {node.name} --data-dir /var/lib/etcd"
            f" --listen-peer-urls {peers} --initial-advertise-peer-urls {peers}"
            f" --listen-client-urls {clients} --advertise-client-urls {clients}"
            f" --initial-cluster {members} </dev/null >>/var/log/lab/etcd.log 2>&1\n"
            f"test -e {_CONFIGURATION} || exit 0\n"
            f"cd /; setsid -f runuser -u postgres -- {_PYTHON} {UNPACKED}/usr/bin/patroni"
            f" {_CONFIGURATION} </dev/null >>/var/log/lab/patroni.log 2>&1"
        ).check()

    def switch_over(self, database: Database, primary: str) -> None:
        """Hand the role to a standby of Patroni's choice."""
        database.lab.node(primary).shell(
            f"{_PYTHON} {UNPACKED}/usr/bin/patronictl -c {_CONFIGURATION} switchover --force"
        ).check()

    def is_ready(self, primary: Member) -> bool:
        """Say whether Patroni knows all members as running, and has chosen a synchronous one."""
        url = f"http://{primary.address}:8008/cluster"
        members = json.loads(primary.run(["curl", "-sf", "-m", "5", url]).check().out)["members"]
        running = [one for one in members if one["state"] in ("running", "streaming")]
        has_synchronous = any(one["role"] == "sync_standby" for one in running)
        return len(running) == NODES - self.has_witness and has_synchronous == self.is_synchronous


class Paceline:
    """`paceline service add postgresql`, with the same methods."""

    has_bmcs = True
    has_witness = has_watchdogs = False
    address = ADDRESS
    loop_s = 1
    """A failover waits for no loop. This covers the rounds of Corosync's token."""

    def __init__(self, *, is_tuned: bool, is_synchronous: bool = False) -> None:
        """Change nothing yet."""
        self._is_tuned, self.is_synchronous = is_tuned, is_synchronous

    def read_timeout_s(self, lab: Lab) -> float:
        """Return how long Corosync takes to declare a node lost, at most."""
        conf = parse_corosync_conf(lab.nodes[0].read_text(pacemaker.COROSYNC_CONF))
        return read_timers(conf).noticed_ms / 1000

    def set_up(self, database: Database) -> None:
        """Make the cluster and the service."""
        set_up_paceline(database.lab, is_tuned=self._is_tuned)
        mode = "synchronous" if self.is_synchronous else "asynchronous"
        database.add("--rejoin=auto", f"--mode={mode}")

    def rejoin(self, lab: Lab, node: Member) -> None:
        """Do nothing: fencing has rebooted the node, and the cluster starts at boot."""

    def switch_over(self, database: Database, primary: str) -> None:
        """Hand the role to the first standby."""
        target = next(name for name in database.names if name != primary)
        words = ["paceline", "service", "switchover", SERVICE, target]
        database.lab.node(primary).run(words, timeout_s=WAIT_S).check()

    def is_ready(self, primary: Member) -> bool:
        """Say whether a monitor has seen the standbys, and the cluster has nothing left to do."""
        shown = primary.shell(f"paceline service show {SERVICE} --output-format=json").check()
        states = [one["state"] for one in json.loads(shown.out)["members"]]
        is_whole = states.count("streaming") == NODES - 1 - self.has_witness
        return is_whole and primary.shell("pcs status wait 20").is_ok


class PacelineWithWitness(Paceline):
    """Two nodes with watchdogs and a witness, as `paceline init` makes them."""

    has_witness = has_watchdogs = True

    def __init__(
        self, *, is_bare_metal: bool = True, is_tuned: bool = False, has_bmcs: bool = False
    ) -> None:
        """Change nothing yet."""
        super().__init__(is_tuned=is_tuned, is_synchronous=True)
        self._is_bare_metal, self.has_bmcs = is_bare_metal, has_bmcs

    def set_up(self, database: Database) -> None:
        """Make the cluster and the service."""
        lab, fencing = database.lab, ["--fencing=watchdog"]
        if self.has_bmcs:
            lab.nodes[0].write_text("/root/bmc", controller.PASSWORD)
            fencing = [
                "--fencing=ipmi",
                f"--fence-address={','.join(f'{x}={controller_of(x)}' for x in database.names)}",
                f"--fence-user={controller.USER}",
                "--fence-password-file=/root/bmc",
                "--watchdog-fallback",
            ]
        if self._is_bare_metal:
            begin_as_bare_metal(lab, database.names)
        database.init(*fencing)
        if self._is_tuned:
            database.shell(database.names[0], f"{stacks.TUNE} --stop-time 4")
        database.add("--rejoin=auto", "--mode=adaptive")

    def rejoin(self, lab: Lab, node: Member) -> None:
        """Plug the node in again, with its BMC."""
        for name in (*[controller_of(node.name)] * self.has_bmcs, node.name):
            if lab.state.power(name) == "off":
                lab.boot(name)


Product = Patroni | Paceline


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Commit:
    """A commit that the client saw acknowledged, by a node or through the virtual IP."""

    at: float
    host: str
    row: str


class Runs:
    """Makes the runs, and keeps a product's lab from one run to the next."""

    def __init__(self) -> None:
        """Begin without a lab."""
        self._lab: Lab | None = None
        self._product: Product | None = None
        self._first_phase = random.random()

    def measure(self, product: Product, number: int) -> Row:
        """Measure each event once. Raises LabError if that fails in several labs."""
        phase = (self._first_phase + number * GOLDEN_RATIO) % 1
        for repeated in range(TRIES_MAX):
            try:
                database = Database(self._provide_lab(product), has_witness=product.has_witness)
                row = _measure(database, product, phase)
            except LabError as error:
                print(f"The run did not finish: {error}", file=sys.stderr, flush=True)
                self.close()
            else:
                return {**row, "repeated": repeated}
        raise LabError(f"a run failed {TRIES_MAX} times")

    def _provide_lab(self, product: Product) -> Lab:
        if self._lab is not None and self._product is product:
            return self._lab
        self.close()
        lab = Lab(
            lab_name(),
            nodes=NODES,
            disk_mib=DISK_MIB,
            controllers=product.has_bmcs,
            watchdogs=product.has_watchdogs,
        )
        self._lab, self._product = lab, product
        lab.up()
        product.set_up(database := Database(lab, has_witness=product.has_witness))
        limit = f"alter role client connection limit {CONNECTIONS_MAX}"
        database.administer(wait_for("a primary", lambda: _find_primary(database)), limit)
        lab.client.write_text(f"/root/{CLIENT.name}", CLIENT.read_text(encoding="utf-8"))
        return lab

    def close(self) -> None:
        """Take the lab down, if there is one."""
        if self._lab is not None:
            self._lab.down()
        self._lab = None


def _measure(database: Database, product: Product, phase: float) -> Row:
    """Measure each event, `phase` of the product's loop after the cluster is whole."""
    lab, row = database.lab, {"timeout": product.read_timeout_s(database.lab)}
    events: dict[str, Callable[[str], object]] = {
        "switchover": partial(product.switch_over, database),
        "partition": partial(isolate, lab),
    }
    if product.has_bmcs or not product.has_witness:
        events["power_cut"] = lab.crash
    if product.has_witness:
        events["plug"] = partial(pull_plug, lab)
    for name, event in events.items():
        old = _wait_until_whole(database, product)
        # Paceline's copies of rewound data would fill the disk.
        lab.node(old).shell(f"rm -rf {_HOME}/*/{SERVICE}.diverged-*").check()
        row |= _observe(database, product, old, name, event, phase * product.loop_s)
        if name != "switchover":
            lab.heal()
            product.rejoin(lab, lab.node(old))
    if product.has_witness:
        row["standby_plug"] = _observe_lost_standby(database, product, phase * product.loop_s)
    return row


def _find_primary(database: Database) -> str | None:
    """Return the node that streams to all others."""
    names = database.names
    wanted = str(len(names) - 1)
    return next((name for name in names if database.administer(name, _STANDBYS) == wanted), None)


def _wait_until_whole(database: Database, product: Product) -> str:
    """Wait until the cluster could survive the loss of its primary; return that node."""

    def look() -> str | None:
        primary = _find_primary(database)
        if primary is None or not product.is_ready(database.lab.node(primary)):
            return None
        if product.is_synchronous and database.administer(primary, _SYNCHRONOUS) == "0":
            return None
        return primary if _find_primary(database) == primary else None

    return wait_for("a primary with all its standbys", look)


def _observe(
    database: Database,
    product: Product,
    old: str,
    name: str,
    event: Callable[[str], object],
    delay_s: float,
) -> dict[str, float]:
    """Do something to the primary `old` while the client writes; return the event's figures."""
    read = partial(_read_commits, database, product)

    def find_successor() -> str | None:
        recent = read("20")
        new = next((one for one in recent if one.host not in (old, product.address)), None)
        is_served = new and any(one.at >= new.at for one in _served(recent, product.address))
        return new.host if new and is_served else None

    def is_old_silent() -> bool:
        return all(one.at < time.time() - AFTERMATH_SECONDS for one in read() if one.host == old)

    with _writing(database, product):
        time.sleep(delay_s)
        began = time.time()
        event(old)
        new = wait_for("commits on a new primary", find_successor)
        time.sleep(AFTERMATH_SECONDS)
        wait_for(f"the last commit on {old}", is_old_silent)
    commits = read()
    stored = set(database.administer(new, "select id from commits").split())
    served = _served(commits, product.address)
    first_new = min(one.at for one in commits if one.host == new)
    last_old = max((one.at for one in commits if one.host == old), default=began)
    return {
        name: _longest_gap_s(served, began),
        f"{name}_lost": sum(one.row not in stored for one in served),
        f"{name}_two_primaries": max(0.0, last_old - first_new),
    }


def _observe_lost_standby(database: Database, product: Product, delay_s: float) -> float:
    """Pull the only standby's plug while the client writes; return the downtime."""
    lab, primary = database.lab, _wait_until_whole(database, product)
    standby = next(each for each in database.nodes if each.name != primary)
    timeout_s = product.read_timeout_s(lab)

    def is_over() -> bool:
        served = _served(_read_commits(database, product, "20"), product.address)
        return any(each.at > began + timeout_s + AFTERMATH_SECONDS for each in served)

    with _writing(database, product):
        time.sleep(delay_s)
        began = time.time()
        pull_plug(lab, standby.name)
        wait_for("commits without the standby", is_over)
    product.rejoin(lab, standby)
    return _longest_gap_s(_served(_read_commits(database, product), product.address), began)


def _hosts(database: Database, product: Product) -> dict[str, str]:
    """Return the addresses that the client uses, each with its name in a `Commit`."""
    own = {node.address: node.name for node in database.nodes}
    return own | {product.address: product.address} if product.address else own


@contextmanager
def _writing(database: Database, product: Product) -> Iterator[None]:
    servers = map(connection_string, _hosts(database, product))
    line = shlex.join((*member_python(), f"/root/{CLIENT.name}", *servers))
    database.lab.client.write_text(COMMITS, "")
    with database.lab.client.start(["bash", "-c", f"exec {line} >>{COMMITS}"]):
        wait_for(
            "the first commits",
            lambda: _served(_read_commits(database, product, "20"), product.address),
        )
        yield


def _read_commits(database: Database, product: Product, last: str = "+1") -> list[Commit]:
    hosts = list(_hosts(database, product).values())
    lines = database.lab.client.run(["tail", "-n", last, COMMITS]).check().out.split("\n")[:-1]
    return sorted(
        Commit(at=float(at), host=hosts[int(number)], row=row)
        for number, at, row in map(str.split, lines)
    )


def _longest_gap_s(served: Sequence[Commit], began: float) -> float:
    return max(after.at - before.at for before, after in pairwise(served) if after.at > began)


def _served(commits: Sequence[Commit], address: str) -> list[Commit]:
    """Return the commits of a client that uses the virtual IP, if there is one."""
    return [one for one in commits if not address or one.host == address]


RUNS = Runs()
COMPARISON = Comparison(
    name="patroni",
    introduction=INTRODUCTION,
    contenders=tuple(
        Contender(name=name, title=title, measure=partial(RUNS.measure, product))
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
            ("paceline-witness", "Paceline with a witness, defaults", PacelineWithWitness()),
            (
                "paceline-witness-bmcs",
                "Paceline with a witness and BMCs, defaults",
                PacelineWithWitness(has_bmcs=True),
            ),
            (
                "paceline-witness-virtual",
                "Paceline with a witness, defaults for virtual machines",
                PacelineWithWitness(is_bare_metal=False),
            ),
            (
                "patroni-witness",
                "Patroni with a witness, defaults, synchronous",
                Patroni({}, is_synchronous=True, has_witness=True),
            ),
            (
                "paceline-witness-tuned",
                "Paceline with a witness, after `tune --stop-time 4`",
                PacelineWithWitness(is_tuned=True),
            ),
            (
                "patroni-witness-tuned",
                "Patroni with a witness, tightest, synchronous",
                Patroni(TIGHTEST, is_synchronous=True, has_witness=True),
            ),
        )
    ),
    is_alternating=False,
    columns=(
        ("timeout", "timeout", 1),
        ("switchover", "switchover", 1),
        ("switchover_lost", "lost", 0),
        ("power_cut", "power cut", 1),
        ("power_cut_lost", "lost", 0),
        ("plug", "plug", 1),
        ("plug_lost", "lost", 0),
        ("standby_plug", "standby's plug", 1),
        ("partition", "partition", 1),
        ("partition_lost", "lost", 0),
        ("partition_two_primaries", "two primaries", 1),
        ("repeated", "repeated", 0),
    ),
)
section = COMPARISON.section


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    with closing(RUNS):
        return COMPARISON.main(words)
