"""Real servers behind the real adapters, each in a network namespace with no way out."""

import ctypes
import functools
import itertools
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from tests.ports.postgresql.nodes import NAMES, WAIT_S, Commit, Node

from paceline.adapters.postgresql.clock import SystemClock
from paceline.adapters.postgresql.copier import LocalCopier
from paceline.adapters.postgresql.files import DataDirectory
from paceline.adapters.postgresql.instance import SOCKETS, LocalInstance
from paceline.adapters.postgresql.queries import Psql
from paceline.adapters.postgresql.wal_reader import LocalWalReader
from paceline.adapters.process.user_ids import ids_of
from paceline.ports.postgresql.settings import read_settings

BINDIR_VARIABLE = "PACELINE_TEST_POSTGRESQL_BINDIR"
ADDRESSES = {name: f"192.0.2.{number}" for number, name in enumerate(NAMES, start=1)}
VIRTUAL_IP, PORT = "192.0.2.100", 5432
SEGMENT_BYTES, PAGE_BYTES = 1 << 20, 8192
"""Small segments are quick to copy and to fill."""
_MEMORY, _ROOM_BYTES = "/dev/shm", 1 << 30
_CLONE_NEWNET = 0x40000000
_SOCKET = "@postgresql"
"""An abstract socket belongs to its network namespace, so all servers can use this name."""
_CONFIGURATION = f"""
unix_socket_directories = '{_SOCKET}'
shared_buffers = 4MB
max_connections = 20
dynamic_shared_memory_type = mmap
autovacuum = off
max_standby_streaming_delay = -1
max_standby_archive_delay = -1
logging_collector = off
wal_retrieve_retry_interval = 200ms
"""


def need_postgresql() -> Path:
    """Return the folder of the programs, or skip the test."""
    newest = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    bindir = os.environ.get(BINDIR_VARIABLE) or (newest and newest.parent)
    if not bindir or ids_of("postgres") is None:
        pytest.skip("PostgreSQL is not installed")
    if os.geteuid() or subprocess.run(["unshare", "--net", "true"], check=False).returncode:
        pytest.skip("needs root, and the right to make network namespaces")
    return Path(bindir)


def _call_libc(name: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments):
        raise OSError(ctypes.get_errno(), f"{name} failed")


@contextmanager
def _returning() -> Iterator[None]:
    with Path("/proc/thread-self/ns/net").open() as before:
        try:
            yield
        finally:
            _call_libc("setns", before.fileno(), _CLONE_NEWNET)


class Namespace:
    def __init__(self, stack: ExitStack) -> None:
        with _returning():
            _call_libc("unshare", _CLONE_NEWNET)
            self._file = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        stack.callback(os.close, self._file)
        self.path = f"/proc/{os.getpid()}/fd/{self._file}"

    def call(self, function: Callable, *arguments: object, **keywords: object):
        with _returning():
            _call_libc("setns", self._file, _CLONE_NEWNET)
            return function(*arguments, **keywords)

    def ip(self, *lines: str) -> None:
        self.call(
            subprocess.run, ["ip", "-batch", "-"], input="\n".join(lines).encode(), check=True
        )


class _Inside:
    """A port whose methods run in a namespace."""

    def __init__(self, namespace: Namespace, port: object) -> None:
        self._namespace, self._port = namespace, port

    def __getattr__(self, name: str) -> Callable:
        return functools.partial(self._namespace.call, getattr(self._port, name))


class Site:
    """The network, the folder and the initial database, which all tests share."""

    def __init__(self, stack: ExitStack) -> None:
        self.bindir, self.resource = need_postgresql(), f"contract{os.getpid()}"
        # After a crash, PostgreSQL flushes each of its files, which takes seconds on a disk.
        parent = _MEMORY if shutil.disk_usage(_MEMORY).free > _ROOM_BYTES else None
        self.folder = Path(
            stack.enter_context(tempfile.TemporaryDirectory("-contract", dir=parent))
        )
        shutil.chown(self.folder, "postgres")
        self.numbers = itertools.count(1)
        self.switch, self.namespaces = Namespace(stack), {x: Namespace(stack) for x in NAMES}
        self.switch.ip("link add name lan up type bridge", f"address add {VIRTUAL_IP}/24 dev lan")
        for name, each in self.namespaces.items():
            self.switch.ip(
                f"link add name {name} up master lan type veth peer name eth0 netns {each.path}"
            )
            each.ip("link set lo up", "link set eth0 up", f"addr add {ADDRESSES[name]}/24 dev eth0")
        stack.callback(self._remove_run_files)
        first = RealNode(self, NAMES[0], self.folder / "initial")
        first.create_database(SEGMENT_BYTES)
        self._initial = first.path

    def _remove_run_files(self) -> None:
        for path in SOCKETS.glob(f"*paceline-{self.resource}.*"):
            path.unlink()

    @contextmanager
    def node(self, name: str) -> Iterator["RealNode"]:
        node = RealNode(self, name, self.folder / name)
        subprocess.run(["cp", "-a", self._initial, node.path], check=True)
        try:
            yield node
        finally:
            node.remove()


class RealNode(Node):
    def __init__(self, site: Site, name: str, folder: Path) -> None:
        self.site, self.path, self.has_plain_server = site, folder / "data", False
        self._clients: list[subprocess.Popen[str]] = []
        parameters = {
            "bindir": site.bindir,
            "pgdata": self.path,
            "address": VIRTUAL_IP,
            "nodes": " ".join(f"{node}={address}" for node, address in ADDRESSES.items()),
            "initial_primary": NAMES[0],
            "replication_password": "for-this-test",
            "consumer_timeout": 2,
        }
        environment = {f"OCF_RESKEY_{key}": str(value) for key, value in parameters.items()}
        environment |= {"OCF_RESOURCE_INSTANCE": site.resource, "HA_RSCTMP": str(folder)}
        self.settings = read_settings(environment, name)
        self.name, self.address, self.clock = name, ADDRESSES[name], SystemClock()
        instance, namespace = LocalInstance(self.settings), site.namespaces[name]
        queries = Psql(instance, lambda: self.has_plain_server)
        self.instance, self.queries = _Inside(namespace, instance), _Inside(namespace, queries)
        self.wal = _Inside(namespace, LocalWalReader(instance))
        self.files = _Inside(namespace, DataDirectory(instance, queries))
        self.copier = _Inside(namespace, LocalCopier(instance, queries))
        self.files.prepare_node()

    def create_database(self, segment_bytes: int) -> None:
        shutil.rmtree(self.path, ignore_errors=True)
        size = f"--wal-segsize={segment_bytes >> 20}"
        self.instance.run(
            "initdb", "--no-sync", "--auth-local=peer", "--auth-host=reject", size, self.path
        )
        self.add_settings(_CONFIGURATION)
        self.files.initialize()
        table = "create table numbers (number int)"
        self.instance.run("postgres", "--single", "-D", self.path, "postgres", text=table)

    def add_settings(self, text: str) -> None:
        self.files.write("postgresql.conf", f"{self.files.read('postgresql.conf')}{text}\n")

    def remove(self) -> None:
        for client in self._clients:
            with client:
                client.kill()
        self.instance.kill()
        # A killed server leaves its System V segment behind.
        for line in self.files.read("postmaster.pid").splitlines()[6:7]:
            subprocess.run(["ipcrm", "-m", *line.split()[1:]], check=False, capture_output=True)
        print(f"The log of {self.name}:\n{self.files.read('startup.log')[-3000:]}")
        shutil.rmtree(self.path.parent)

    def client(self, program: str, *arguments: str) -> "subprocess.Popen[str]":
        self._clients.append(self.instance.spawn(program, f"--host={_SOCKET}", *arguments))
        return self._clients[-1]

    def session(self, sql: str, options: str = "") -> "subprocess.Popen[str]":
        """Run SQL that prints nothing, and keep the connection."""
        client = self.client("psql", "-qAtX", "-vON_ERROR_STOP=1", f"dbname=postgres {options}")
        print(f"{sql};\n\\echo done", file=client.stdin, flush=True)
        assert client.stdout.readline() == "done\n", client.communicate()
        return client

    def sql(self, sql: str) -> str:
        client = self.client("psql", "-qAtX", "-vON_ERROR_STOP=1")
        out, errors = client.communicate(sql, timeout=WAIT_S)
        assert client.returncode == 0, errors
        return out.strip()

    def commit(self) -> Commit:
        number = next(self.site.numbers)
        insert = f"insert into numbers values ({number})"
        client = self.client("psql", "-qXc", insert)
        waits = (
            f"select 1 from pg_stat_activity where query = '{insert}' and wait_event = 'SyncRep'"
        )
        self.wait_until(lambda: self.sql(waits) or client.poll() is not None, "the commit")
        assert not client.poll(), client.communicate()
        return Commit(number, lambda: client.poll() == 0)

    def numbers(self) -> set[int]:
        return set(map(int, self.sql("select number from numbers").split()))

    def write_much(self) -> None:
        self.sql("select pg_logical_emit_message(true, '', repeat('x', 200000))")

    def pause_replay(self) -> None:
        self.sql("select pg_wal_replay_pause()")
        state = "select pg_get_wal_replay_pause_state()"
        self.wait_until(lambda: self.sql(state) == "paused", "the pause")

    def block_replay(self, primary: Node) -> None:
        self.session("begin; lock numbers in access share mode")
        primary.sql("alter table numbers add remark text")

    def fail_forks(self) -> None:
        pid = self.files.read("postmaster.pid").split()[0]
        self.instance.run("/usr/bin/prlimit", f"--pid={pid}", "--nproc=1:")

    def overflow_snapshot(self) -> None:
        self.session("begin" + "; savepoint s; insert into numbers values (0)" * 70)

    def lock_catalog(self) -> None:
        # The switch flushes the lock's record, which nobody could log in to do.
        self.session("begin; lock pg_authid; select pg_switch_wal() \\gset\n")

    def freeze_sender(self, standby: Node) -> None:
        senders = f"select pid from pg_stat_replication where application_name = '{standby.name}'"
        os.kill(int(self.sql(senders)), signal.SIGSTOP)

    def alter_role(self, *, is_lowered: bool) -> None:
        level = "local" if is_lowered else "default"
        self.sql(f"alter role postgres set synchronous_commit = {level}")

    def open_session(self) -> Callable[[], bool]:
        client = self.session("")

        def commit() -> bool:
            insert = f"insert into numbers values ({next(self.site.numbers)});"
            print(insert, file=client.stdin, flush=True)
            event = f"select wait_event from pg_stat_activity where query = '{insert}'"
            event += " and wait_event in ('SyncRep', 'ClientRead')"
            return self.wait_until(lambda: self.sql(event), "the commit") == "ClientRead"

        return commit
