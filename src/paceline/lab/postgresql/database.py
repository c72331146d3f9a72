"""The PostgreSQL service in a lab, as its clients see it."""

import json
import shlex
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import TypeVar

from paceline.display.problems import ALL_IS_WELL
from paceline.lab import cluster
from paceline.lab.lab import Lab, LabError, Running
from paceline.lab.layout import NETWORKS, PUBLIC, address
from paceline.lab.postgresql.judge import Resumption, Term, find_silent, find_terms, find_violations

SERVICE = "db"
ADDRESS = "192.168.222.30"
TOKEN_MS = 5000
"""Long enough that a busy host does not add faults of its own."""
DATA = f"/var/lib/postgresql/*/{SERVICE}"
DISK_MIB = 3072
WAIT_S = 300
_PAIR_WARNING = "it cannot fail over: commits wait, because they need 2 nodes and 1 would be left"
_PASSWORD, _PASSWORD_FILE = "campaign", "/root/password"
_TCP = "connect_timeout=3 tcp_user_timeout=3000 keepalives_idle=2 keepalives_interval=1"
_SCHEMA = f"""
create role client login password '{_PASSWORD}' in role pg_monitor;
create table commits (id uuid primary key default gen_random_uuid(), at timestamptz default now());
grant all on commits to client;
"""
LOCAL_PSQL = "runuser -u postgres -- psql -qAtX -h /var/run/postgresql,/tmp"
"""Distributions put the server's socket into the first folder, and other builds into the second."""
_INSERT = "insert into commits default values returning id"
_WRITE = rf"{_INSERT} \watch 0.05"
_WATCH = (
    "select '{node}', pg_postmaster_start_time(), extract(epoch from clock_timestamp()),"
    r" not pg_is_in_recovery() \watch 0.1"
)
COMMIT_BYTES_MIN = 100
"""The WAL of one of the client's commits."""
ISOLATION_S = 2
"""Enough for a commit that does not wait, and too short for the check to move the primary."""
_EXTRA_WAL = """
set synchronous_commit = local;
select pg_logical_emit_message(true, 'campaign', repeat('x', 2000000));
"""
_STREAMING = (
    "select string_agg(application_name, ' ')"
    " from pg_stat_replication where state = 'streaming' and not pg_is_in_recovery()"
)

Found = TypeVar("Found")


def wait_for(what: str, look: Callable[[], Found | None]) -> Found:
    """Return the first true result of `look`. Raises LabError after `WAIT_S`."""
    deadline = time.monotonic() + WAIT_S
    while time.monotonic() < deadline:
        with suppress(LabError):  # A node is down.
            if found := look():
                return found
        time.sleep(1)
    raise LabError(f"waited {WAIT_S} s for {what} without success")


class Database:
    """All methods raise LabError."""

    def __init__(self, lab: Lab, *, has_witness: bool = False) -> None:
        """Change nothing yet. The witness is the lab's last machine."""
        self.lab = lab
        self.witness = lab.spec.node_names[-1] if has_witness else ""
        self.nodes = tuple(each for each in lab.nodes if each.name != self.witness)
        self.names = tuple(each.name for each in self.nodes)
        self.mode = "synchronous"
        self.may_lose = False
        """Since the last verdict, a primary was lost with its data or its power."""
        self.resumptions: list[Resumption] = []
        self._forgiven: set[str] = set()

    def set_up_cluster(self) -> None:
        """Make a cluster with fencing: by watchdogs if it has a witness, and else by a device."""
        if self.witness:
            self.init("--fencing=watchdog")
            return
        cluster.set_up(self.lab, lambda _line: None)
        hosts = f"pcmk_host_list={' '.join(self.names)}"
        # Two nodes would fence each other at the same moment.
        delay = ["pcmk_delay_base=worker1:3"] if len(self.nodes) == 2 else []
        words = ["pcs", "stonith", "create", "power", "fence_lab", hosts, *delay]
        self.nodes[0].run(words).check()

    def init(self, *options: str) -> None:
        """Make a cluster that has a witness. With two links, replication can be cut alone."""
        self.lab.wait_for_node_services()
        cluster.set_password(self.lab)
        self.nodes[0].write_text(_PASSWORD_FILE, cluster.PASSWORD)
        nodes = (x for n in self.names for x in (n, *(f"addr={address(n, y)}" for y in NETWORKS)))
        words = ["paceline", "init", *nodes, f"--password-file={_PASSWORD_FILE}"]
        self.nodes[0].run([*words, f"--qdevice={self.witness}", *options], timeout_s=WAIT_S).check()

    def add(self, *options: str) -> str:
        """Add the service, and the clients' role and table. Return what the command printed."""
        first = self.nodes[0]
        words = ["paceline", "service", "add", "postgresql", SERVICE]
        done = first.run([*words, f"--address={ADDRESS}/24", *options], timeout_s=2 * WAIT_S)
        done.check()
        shown = first.run(["paceline", "service", "show", SERVICE, "--output-format=json"]).check()
        self.mode = json.loads(shown.out).get("mode", self.mode)
        self.create_schema(json.loads(shown.out)["primary"])
        return done.out + done.err

    def create_schema(self, primary: str) -> None:
        """Add the clients' role and table."""
        self.administer(primary, _SCHEMA)

    def administer(self, node: str, sql: str) -> str:
        """Run SQL on a node as the user postgres."""
        psql = [*LOCAL_PSQL.split(), "-v", "ON_ERROR_STOP=1"]
        return self.lab.node(node).run(psql, text=sql, folder="/").check().out.strip()

    def shell(self, node: str, line: str) -> str:
        """Run a shell line on a node."""
        return self.lab.node(node).shell(f"cd /; {line}", timeout_s=WAIT_S).check().out

    def postmasters(self, data: str = DATA) -> dict[str, str]:
        """Return the pid of each node's server, or ""."""
        return {node: self.postmaster(node, data) for node in self.names}

    def postmaster(self, node: str, data: str = DATA) -> str:
        """Return the pid of a node's server, or ""."""
        return self.shell(node, f"head -n 1 {data}/postmaster.pid 2>/dev/null || true").strip()

    def resets(self) -> Counter[str]:
        """Return how often each node was reset by its watchdog or by itself."""
        return Counter(self.lab.watchdog_resets()) + Counter(dict(self.lab.state.self_resets))

    def strike(self, fault: Callable[[], object]) -> None:
        """Inject a fault, wait until a node is fenced, and repair the network.

        A fence device also switches the node on again. Without one, this does.
        """
        known, self.may_lose = len(self.lab.ledger()), True
        fault()
        if self.witness:
            wait_for("a fencing", lambda: any(map(self.is_left_alone, self.names)))
        else:
            wait_for("a fencing", lambda: any(each.is_done for each in self.lab.ledger()[known:]))
        self.lab.heal()
        for node in self.names if self.witness else ():
            self.boot(node)

    def is_left_alone(self, node: str) -> bool:
        """Say whether a node has quorum, and counts its partner as off."""
        with suppress(LabError):
            shown = self.shell(node, "crm_mon -1")
            return "partition with quorum" in shown and "OFFLINE: [" in shown
        return False

    def boot(self, node: str, *, after_s: float = 0) -> None:
        """Switch a machine on after some time, unless a fence device does so first."""
        deadline = time.monotonic() + after_s
        while self.lab.state.power(node) == "off" and time.monotonic() < deadline:
            time.sleep(0.5)
        with suppress(LabError):  # It is on already.
            self.lab.boot(node)
        wait_for(f"{node} to boot", lambda: self.lab.state.power(node) == "on")

    def delete_old_data(self) -> None:
        """Delete what rebuilds have kept, which also ends the warnings about lost WAL."""
        for node in self.names:
            self.shell(node, f"rm -rf {DATA}.diverged-* {DATA}.replaced-*")

    def is_green(self, node: str) -> bool:
        """Say whether a node's overview has no problem, apart from a synchronous pair's warning."""
        try:
            shown = json.loads(self.lab.node(node).shell("paceline overview --json").out)
        except ValueError:
            return False
        titles = [each["title"] for each in shown["concerns"] if each["level"] != "off"]
        is_strict_pair = self.mode == "synchronous" and len(self.nodes) == 2
        return ALL_IS_WELL in shown["headline"] or (is_strict_pair and titles == [_PAIR_WARNING])

    def judge_overview(self, primary: str) -> list[str]:
        """Return a violation if the overview is green, and a commit reaches no standby."""
        if not self.is_green(primary):
            return []
        with suppress(LabError):
            row = self.lab.client.run(["timeout", "10", *_psql(ADDRESS), "-c", _INSERT]).check().out
            query = f"select count(*) from commits where id = '{row.strip()}'"
            for _ in range(10):
                if any(self.ask(query, x.address) == "1" for x in self.nodes if x.name != primary):
                    return []
                time.sleep(0.5)
        return ["the overview is green, and a commit fails or reaches no standby"]

    def cut_replication(self, primary: str) -> None:
        """Cut the primary off from its standbys. The client and Corosync still reach it."""
        for node in set(self.names) - {primary}:
            self.lab.cut(primary, node, device=PUBLIC.device)

    def write_ahead(self, primary: str) -> None:
        """Write more WAL than the client does in minutes, without waiting for a standby."""
        self.administer(primary, _EXTRA_WAL)

    def acknowledges_commit(self) -> bool:
        """Say whether a new commit is acknowledged within `ISOLATION_S`."""
        words = ["timeout", str(ISOLATION_S), *_psql(ADDRESS), "-c", _INSERT]
        return self.lab.client.run(words).is_ok

    def judge_isolated(self, primary: str) -> list[str]:
        """Return a violation if the primary commits without standbys, and its mode forbids that."""
        if self.mode == "asynchronous":
            return []
        self.cut_replication(primary)
        is_violated = self.acknowledges_commit()
        if is_violated and self.mode == "adaptive":  # It must have recorded that it is alone.
            shown = self.shell(primary, f"paceline service show {SERVICE} --output-format=json")
            is_violated = json.loads(shown)["guarantee"]["nodes"] != [primary]
        self.lab.heal()
        return [f"{primary} acknowledged a commit that no standby has"] if is_violated else []

    def ask(self, sql: str, host: str = ADDRESS) -> str:
        """Run SQL from the client."""
        return self.lab.client.run([*_psql(host), "-c", sql]).check().out.strip()

    def find_primary(self, standbys: int) -> str | None:
        """Return the node that answers at the address, if it streams to so many standbys."""
        names = set(self.ask(_STREAMING).split()) & set(self.names)
        if len(names) != standbys:
            return None
        others = [node for node in self.nodes if node.name not in names]
        primaries = [node.name for node in others if self.is_primary(node.name)]
        return primaries[0] if len(primaries) == 1 else None

    def is_primary(self, node: str) -> bool:
        """Say whether a node's server answers the client as a primary."""
        with suppress(LabError):
            return self.ask("select pg_is_in_recovery()", self.lab.node(node).address) == "f"
        return False

    def wait_until_whole(self) -> str:
        """Wait until all other nodes stream from the primary and the cluster rests; return it."""

        def look() -> str | None:
            standbys = len(self.nodes) - 1
            primary = self.find_primary(standbys)
            if primary is None or not self.lab.node(primary).shell("pcs status wait 20").is_ok:
                return None
            return primary if self.find_primary(standbys) == primary else None

        return wait_for("a primary with all its standbys", look)

    @contextmanager
    def clients(self) -> Iterator[None]:
        """Write through the address, and ask every server for its role, until the block ends."""
        with ExitStack() as stack:
            stack.enter_context(self.writer(ADDRESS))
            for node in self.nodes:
                sql = _WATCH.format(node=node.name)
                stack.enter_context(self._repeat(node.address, sql, f"role-{node.name}"))
            yield

    def writer(self, host: str) -> Running:
        """Start a client that commits at this host, for a `with`."""
        return self._repeat(host, _WRITE, "acknowledged")

    def _repeat(self, host: str, sql: str, file: str) -> Running:
        once = f"{shlex.join(_psql(host))} <<<{shlex.quote(sql)} >>/root/{file} 2>/dev/null"
        return self.lab.client.start(["bash", "-c", f"while true; do {once}; sleep 0.5; done"])

    def acknowledged(self) -> list[str]:
        """Return the ids of the rows that the client saw committed."""
        return self._lines("acknowledged")

    def wait_for_commits(self) -> None:
        """Wait until the client has seen some more commits."""
        wanted = len(self.acknowledged()) + 5
        wait_for("new commits", lambda: len(self.acknowledged()) >= wanted)

    def terms(self) -> list[Term]:
        """Return when each server was a primary."""
        return find_terms(self._roles(), self.resumptions)

    def judge(self, lag_bytes_max: int = 0) -> list[str]:
        """Return all violations so far. Every node must be up, and the client must be writing.

        The loss of a primary may cost as many commits as fit into `lag_bytes_max`. That is less
        than the mode allows, but the client writes far less than that before a fencing.
        """
        acknowledged, now_s = self.acknowledged(), time.time()
        written = wait_for("the end of the WAL", lambda: self.ask("select pg_current_wal_lsn()"))
        replayed = f"select not pg_is_in_recovery() or pg_last_wal_replay_lsn() >= '{written}'"
        wait_for(
            "the standbys to replay",
            lambda: all(self.ask(replayed, node.address) == "t" for node in self.nodes),
        )
        stored = wait_for("the rows of every server", self._read_rows)
        # A server that nobody watches would pass the check for two primaries.
        wait_for(
            "a new answer of every server", lambda: not find_silent(stored, self._roles(), now_s)
        )
        lost = set(acknowledged) - self._forgiven - set[str]().union(*stored.values())
        if self.may_lose and len(lost) * COMMIT_BYTES_MIN <= lag_bytes_max:
            self._forgiven |= lost
        self.may_lose = False
        return find_violations(set(acknowledged) - self._forgiven, stored, self.terms())

    def judge_primary(self, acknowledged: set[str]) -> list[str]:
        """Return a violation if the server at the address lacks any of these commits."""
        stored = wait_for("the primary's rows", lambda: self.ask("select id from commits").split())
        return find_violations(acknowledged - self._forgiven, {"the primary": set(stored)}, ())

    @property
    def lost_count(self) -> int:
        """How many commits were lost within the limit."""
        return len(self._forgiven)

    def _read_rows(self) -> dict[str, set[str]]:
        sql = "select id from commits"
        return {node.name: set(self.ask(sql, node.address).split()) for node in self.nodes}

    def _roles(self) -> list[str]:
        return self._lines("role-*")

    def _lines(self, files: str) -> list[str]:
        """Return the complete lines: a client may be in the middle of one."""
        script = f'for file in /root/{files}; do head -n "$(wc -l <$file)" $file; done'
        return [line for line in self.lab.client.shell(script).out.splitlines() if line]


def connection_string(host: str) -> str:
    """Return how the client connects to a server."""
    return f"host={host} dbname=postgres user=client password={_PASSWORD} {_TCP}"


def _psql(host: str) -> list[str]:
    return ["psql", "-qAtX", connection_string(host)]
