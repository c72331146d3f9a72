"""The simulator's servers, behind its ports."""

from collections.abc import Callable
from types import SimpleNamespace

from tests.ports.postgresql.nodes import NAMES, Commit, Node

from paceline.sim.postgresql.directory import new_directory
from paceline.sim.postgresql.network import Network
from paceline.sim.postgresql.server_ports import ModelInstance, ModelQueries, ModelWalReader
from paceline.sim.postgresql.storage_ports import ModelCopier, ModelFiles


class ModelSite:
    def __init__(self) -> None:
        self.network, self.commits = Network(NAMES), []
        initial = new_directory("1")
        for host in self.network.hosts.values():
            host.directory = new_directory(initial.system)
            host.directory.wal[:] = initial.wal


class ModelNode(Node):
    def __init__(self, site: ModelSite, name: str) -> None:
        network, kernel = site.network, site.network.kernel
        self._host, self._commits = network.hosts[name], site.commits
        self.name = self.address = name
        self.instance = ModelInstance(network, name)
        self.wal = ModelWalReader(network, name)
        self.queries = ModelQueries(network, name)
        self.files = ModelFiles(network, name)
        self.copier = ModelCopier(network, name)
        self.clock = SimpleNamespace(now_s=lambda: kernel.now_s, sleep=kernel.sleep)

    def commit(self) -> Commit:
        commit = self._host.server.commit()
        assert commit is not None
        self._commits.append(commit)
        return Commit(len(self._commits), lambda: commit.is_acknowledged)

    def numbers(self) -> set[int]:
        server = self._host.server
        assert server.is_open
        replayed = server.directory.wal[: server.replayed_count]
        return {number for number, x in enumerate(self._commits, start=1) if x.record in replayed}

    def write_much(self) -> None:
        self._host.server.commit(200_000)

    def pause_replay(self) -> None:
        self._host.server.is_paused = True

    def block_replay(self, primary: Node) -> None:
        self._host.runs_reports = self._host.server.has_query = True
        primary._host.server.alter_table()

    def fail_forks(self) -> None:
        self._host.cannot_fork = True

    def overflow_snapshot(self) -> None:
        self._host.server.begin_transaction(overflows=True)

    def lock_catalog(self) -> None:
        self._host.server.begin_transaction(locks=True)

    def freeze_sender(self, standby: Node) -> None:
        (sender,) = (x for x in self._host.server.senders if x.standby.host.name == standby.name)
        sender.is_stopped = True

    def alter_role(self, *, is_lowered: bool) -> None:
        self._host.server.alter_role(is_lowered=is_lowered)

    def open_session(self) -> Callable[[], bool]:
        session = self._host.server.open_session()
        return lambda: self._host.server.commit(session=session).is_acknowledged
