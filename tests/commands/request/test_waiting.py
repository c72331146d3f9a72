"""Who waits for the cluster is told for what, when it takes long."""

import pytest
from msgspec.structs import replace
from tests.commands.command_line import NOW_MS, CommandLine
from tests.commands.status_cib import CIB

from paceline.commands.request.snapshots import cluster_of
from paceline.model.identifiers import NodeName
from paceline.model.reports import Report
from paceline.model.status import FencingRecord
from paceline.model.values.json import JsonRecord
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.daemon import Daemon
from paceline.problems.obstacles import obstacles

STOP_FAILED = CIB.decode().replace(
    '<lrm_rsc_op id="Web_last_0" operation="start" call-id="9" rc-code="0"',
    '<lrm_rsc_op id="Web_last_0" operation="stop" call-id="9" rc-code="1"',
)
"""Web could not be stopped, and without fencing nobody may touch it."""


class SlowDaemon(Daemon):
    """Its cluster settles when it was asked so often."""

    def __init__(self, times: int) -> None:
        self._left = times
        self.waited_ms = 0

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        assert request["do"] == "wait" and request["waited_ms"] == self.waited_ms
        self.waited_ms += timeout_ms
        self._left -= 1
        return {"ok": True} if not self._left else {"ok": False, "code": "timeout", "message": "no"}


def _wait(daemon: SlowDaemon, line: str) -> tuple[int, str, str]:
    pcs = CommandLine(STOP_FAILED, settles=True)
    pcs.daemon = daemon  # type: ignore[assignment]  # of the same protocol
    return pcs(line)


def _obstacles(document: str) -> tuple[str | Report, ...]:
    return obstacles(cluster_of(CibSnapshot(document.encode(), "1"), NOW_MS))


def test_blocked_resource_is_endless_only_for_a_node_that_leaves() -> None:
    told = _obstacles(STOP_FAILED)
    assert all(isinstance(each, str) for each in told)
    assert "Web: It is blocked: its stop failed on web1" in str(told)
    first = _obstacles(STOP_FAILED.replace('name="pingd"', 'name="shutdown"'))[0]
    assert isinstance(first, Report) and first.advice.endswith("pcs resource cleanup Web")


def test_node_that_leaves_last_is_not_told_to_unblock() -> None:
    def told(document: bytes) -> str:
        whole = cluster_of(CibSnapshot(document, "1"), NOW_MS)
        status = replace(whole.status, is_quorate=False, local_node="web1")
        return str(obstacles(replace(whole, status=status)))

    assert (
        "no quorum" in told(CIB)
        and "cluster start web2" in told(CIB)
        and "unblock" not in told(CIB)
    )
    assert "start web2" not in told(CIB.replace(b'name="pingd"', b'name="shutdown"'))


def test_wait_ends_when_its_time_is_over() -> None:
    daemon = SlowDaemon(99)
    status, _out, err = _wait(daemon, "status wait 25")
    assert (status, daemon.waited_ms) == (1, 25_000)
    assert err.splitlines()[-1] == "Error: waiting timeout: no"


def test_who_need_not_wait_is_told_nothing() -> None:
    assert _wait(SlowDaemon(1), "status wait") == (0, "", "")


@pytest.mark.parametrize(
    ("ages_ms", "is_endless"), [((9,), False), ((9, 5), True), ((10**9, 5), False)]
)
def test_fencing_is_endless_when_it_fails_again(ages_ms: tuple[int, ...], is_endless: bool) -> None:
    document = CIB.replace(b'expected="down"', b'expected="member"').replace(
        b"stonith-enabled", b"x"
    )
    device = b'<resources><primitive id="F" class="stonith" type="fence_lab"/>'
    whole = cluster_of(CibSnapshot(document.replace(b"<resources>", device), "1"), NOW_MS)
    failed = FencingRecord(
        target=NodeName("web2"), action="off", executor="", origin="", client="", state="failed"
    )
    tries = tuple(replace(failed, completed_ms=NOW_MS - age_ms) for age_ms in ages_ms)
    first = obstacles(replace(whole, status=replace(whole.status, fencing=tries)))[0]
    assert "web2" in str(first) and ("pcs stonith confirm web2" in str(first)) == is_endless
