"""The history process ends while nothing happens, and the history is the same as without that."""

import asyncio
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.history.kept_cluster import LIMITS, NOTICE_MS, Keeper, KeptCluster

from paceline.adapters.history import recorder
from paceline.adapters.history.marks import DAMAGE_MARK, QUIET_MARK
from paceline.adapters.history.reader import HistoryFileReader
from paceline.adapters.history.writer import HistoryFileWriter
from paceline.model.history import SIGN_MS


class RealKeeper:
    """The daemon's recorder with its process, in place of the cluster's own keeper."""

    def __init__(self, cluster: KeptCluster, loop: asyncio.AbstractEventLoop) -> None:
        self.replica, self._cluster, self._loop = cluster.keepers["a"].replica, cluster, loop
        self.problems: list[str] = []
        self.recorder = recorder.Recorder(
            cluster.folder / "a",
            LIMITS,
            make_feed=self.replica.make_history_feed,
            notice_ms=lambda: NOTICE_MS,
            clock=self,
            on_problem=self.problems.append,
            loop=loop,
        )

    def wall_ms(self) -> int:
        return self._cluster.wall_ms

    def look(self, _wall_ms: int) -> None:
        list(self.recorder.look())

    def store(self) -> None:
        """Run the loop until the recorder has nothing left to do."""
        own = self.recorder
        while True:
            self._loop.run_until_complete(asyncio.sleep(0.01))
            is_marking = own._marking is not None and not own._marking.done()
            self._loop.run_until_complete(asyncio.sleep(0))
            if not (is_marking or own._waiting) and own._is_free.is_set():
                return

    @property
    def has_process(self) -> bool:
        return self.recorder._worker is not None


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[KeptCluster]:
    monkeypatch.setattr(recorder, "GATHER_SECONDS", 0)
    monkeypatch.setattr(recorder, "FIRST_GATHER_SECONDS", 0)
    loop, cluster = asyncio.new_event_loop(), KeptCluster(tmp_path / "real")
    keeper = cluster.keepers["a"] = RealKeeper(cluster, loop)
    yield cluster
    loop.run_until_complete(keeper.recorder.close())
    loop.close()


def pass_minutes(cluster: KeptCluster, count: int) -> None:
    for _ in range(count):
        cluster.clock_ahead_ms += SIGN_MS
        cluster.keepers["a"].look(cluster.wall_ms)
        cluster.keepers["a"].store()


def test_failovers_around_a_rest_are_told_as_without_it(cluster, tmp_path):
    plain = KeptCluster(tmp_path / "plain")
    plain.keepers["a"] = Keeper(plain.keepers["a"].replica, plain.folder / "a")
    for each in (cluster, plain):
        pass_minutes(each, 1)
        each.pcs.ok("resource disable web")
        pass_minutes(each, 4)
        assert each is plain or not each.keepers["a"].has_process
        each.cut_power("b")
        each.rest()
        each.pcs.ok("resource enable web")
    real, wanted = cluster.past(), plain.past()
    assert len(wanted.episodes()) == 4
    assert real.episodes() == wanted.episodes()
    assert real.events() == wanted.events()
    assert real.spans() == wanted.spans()
    assert real.moment(cluster.wall_ms) == wanted.moment(plain.wall_ms)
    assert cluster.keepers["a"].problems == []


def test_the_time_of_a_rest_is_covered_also_after_a_power_cut(cluster):
    pass_minutes(cluster, 10)
    folder = cluster.folder / "a"
    assert not cluster.keepers["a"].has_process
    assert [span.ended_ms for span in cluster.past().spans()] == [cluster.wall_ms]
    HistoryFileWriter(folder, LIMITS).recall()
    assert not (folder / QUIET_MARK).exists()
    assert [span.ended_ms for span in HistoryFileReader(folder).spans()] == [cluster.wall_ms]


def test_the_process_returns_once_an_hour_and_rests_again(cluster):
    pass_minutes(cluster, 3)
    numbers = cluster.folder / "a" / "numbers"
    before = numbers.read_bytes()
    pass_minutes(cluster, recorder.SIGNS_HELD_MAX)
    assert numbers.read_bytes() == before
    pass_minutes(cluster, 1)
    assert numbers.read_bytes() != before
    assert not cluster.keepers["a"].has_process


@pytest.mark.parametrize("harm", [lambda folder: (folder / DAMAGE_MARK).touch(), shutil.rmtree])
def test_damage_during_a_rest_is_repaired_within_two_minutes(cluster, harm):
    pass_minutes(cluster, 3)
    harm(cluster.folder / "a")
    pass_minutes(cluster, 2)
    assert not (cluster.folder / "a" / DAMAGE_MARK).exists()
    assert cluster.past().moment(cluster.wall_ms) is not None
