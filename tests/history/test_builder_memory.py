"""A long fencing history does not multiply the memory that recording needs."""

import tracemalloc

import msgspec
from msgspec.structs import replace
from tests.history.kept_cluster import LIMITS

from paceline.adapters.history.reader import HistoryFileReader
from paceline.adapters.history.writer import HistoryFileWriter
from paceline.history.builder import HistoryBuilder
from paceline.model.status import ClusterStatus, FencingRecord
from paceline.replica.member.reporting.history_feed import Glance, Outline

RECORD = FencingRecord(
    target="node3", action="reboot", executor="node1", origin="node1", client="pcs", state="done"
)
EMPTY = b"<cib><configuration/></cib>"


def status_at(moment):
    fencing = tuple(replace(RECORD, completed_ms=moment + at) for at in range(500))
    return ClusterStatus(now_ms=moment, is_quorate=True, fencing=fencing)


def peak_bytes(folder, moments):
    writer = HistoryFileWriter(folder, LIMITS)
    builder = HistoryBuilder(writer.recall())
    tracemalloc.start()
    try:
        for moment in range(1, moments + 1):
            glance = Glance(
                time_ms=moment,
                position=moment,
                view="",
                wanted="",
                is_at_rest=True,
                outline=Outline(status=status_at(moment), with_history=()),
                configuration=EMPTY if moment == 1 else None,
            )
            builder.see(msgspec.msgpack.decode(msgspec.msgpack.encode(glance), type=Glance))
        assert writer.write(builder) == ""
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def test_moments_that_wait_for_the_disk_share_their_fencing_records(tmp_path):
    assert peak_bytes(tmp_path / "many", 40) < 2 * peak_bytes(tmp_path / "few", 2)
    assert HistoryFileReader(tmp_path / "many").moment(17).status == status_at(17)
