"""Whether a node can be fenced, by the configuration and the failures that are known."""

from msgspec.structs import replace

from paceline.cib.fencing.ability import UNANSWERED, Obstacle, Unfenceable, find_unfenceable
from paceline.cib.parse.document import read_configuration
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.status import ClusterStatus, FencingRecord, HistoryEntry, NodeStatus

CIB = """<cib epoch="1"><configuration><crm_config/><nodes/><resources>
<primitive id="ipmi" class="stonith" type="fence_ipmilan"><instance_attributes id="i">
<nvpair id="i-h" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>
</resources><constraints>{}</constraints></configuration></cib>"""
BAN = '<rsc_location id="ban-{0}" rsc="ipmi" node="{0}" score="-INFINITY"/>'
FAILED = Unfenceable(Obstacle.FAILED, ("ipmi",))


def row(task: str, rc: int, call_id: int, at_ms: int = 1000) -> HistoryEntry:
    return HistoryEntry(
        entry_id=f"ipmi_last_{'failure_' * bool(rc)}0", resource=ResourceId("ipmi"),
        agent_class="stonith", agent_type="fence_ipmilan", task=task, rc=rc, call_id=call_id,
        last_run_ms=at_ms,
    )  # fmt: skip


def status(**rows: tuple[HistoryEntry, ...]) -> ClusterStatus:
    def node(name: str) -> NodeStatus:
        history = rows.get(name, ())
        counts = tuple(("fail-count-ipmi#start_0", "INFINITY") for each in history if each.rc)
        return NodeStatus(name=NodeName(name), is_online=True, history=history, attributes=counts)

    return ClusterStatus(now_ms=9000, is_quorate=True, nodes=tuple(map(node, ("n1", "n2", "n3"))))


def find(now: ClusterStatus, target: str = "n1", bans: tuple[str, ...] = ()) -> Unfenceable | None:
    configuration = read_configuration(CIB.format("".join(map(BAN.format, bans))).encode())
    return find_unfenceable(configuration, now, NodeName(target), ())


FAILED_START = (row("start", 1, 1), row("stop", 0, 2))
STARTED = (row("start", 0, 3),)


def test_node_needs_a_device_that_another_member_may_use() -> None:
    assert find(status()) is None
    assert find(status(), "n2") == Unfenceable(Obstacle.NO_DEVICE)
    assert find(status(), bans=("n2",)) is None
    assert find(status(), bans=("n2", "n3")) == Unfenceable(Obstacle.BANNED, ("ipmi",))


def test_device_that_failed_and_runs_nowhere_fences_nobody() -> None:
    assert find(status(n2=FAILED_START)) == FAILED


def test_device_that_failed_on_one_member_works_from_another() -> None:
    assert find(status(n2=FAILED_START, n3=STARTED)) is None
    assert find(status(n2=FAILED_START, n3=FAILED_START, n1=STARTED)) == FAILED


def test_device_that_stops_with_a_standby_does_not_revive_old_failures() -> None:
    stopped = (row("stop", 0, 4, at_ms=6000),)
    assert find(status(n1=FAILED_START, n2=stopped), bans=("n3",)) is None
    assert find(status(n1=(row("start", 6, 1),))) == FAILED
    attempt = FencingRecord(
        target=NodeName("n1"), action="reboot", executor="n2", origin="n2", client="pcs",
        state="failed", completed_ms=5000,
    )  # fmt: skip
    assert find(replace(status(n2=stopped), fencing=(attempt,)), bans=("n3",)) is None


def test_device_works_again_once_it_has_started() -> None:
    assert find(status(n2=(FAILED_START[0], *STARTED)), bans=("n3",)) is None


def test_watchdog_stands_in_for_a_failed_device() -> None:
    assert find(replace(status(n2=FAILED_START), has_watchdog_fencing=True)) is None


def test_failed_attempt_counts_until_the_device_is_started_again() -> None:
    attempt = FencingRecord(
        target=NodeName("n1"), action="reboot", executor="n2", origin="n2", client="pcs",
        state="failed", completed_ms=5000,
    )  # fmt: skip
    before, after = (status(n2=(row("start", 0, 3, at_ms),)) for at_ms in (1000, 6000))
    assert find(replace(before, fencing=(attempt,)), bans=("n3",)) == FAILED
    assert find(replace(after, fencing=(attempt,)), bans=("n3",)) is None


def test_only_a_failed_command_still_counts_after_the_target_has_come_back() -> None:
    def find_after(task: str, *states: str) -> Unfenceable | None:
        records = tuple(
            FencingRecord(
                target=NodeName("n1"), action="reboot", executor="n2", origin="n2", client="pcs",
                state=state, completed_ms=5000, exit_reason=f"ipmi: {task} failed after 9.0 s (no)",
            )
            for state in states
        )  # fmt: skip
        return find(replace(status(n2=STARTED), fencing=records), bans=("n3",))

    assert find_after("status", "failed") == FAILED
    assert find_after("status", "failed", "cancelled") is None
    assert find_after("off", "failed", "cancelled") == FAILED


def test_command_to_a_silent_device_counts_only_while_the_target_is_down() -> None:
    record = FencingRecord(
        target=NodeName("n1"), action="reboot", executor="n2", origin="n2", client="pcs",
        state="failed", completed_ms=5000,
        exit_reason=f"ipmi: off failed after 20.0 s (no); {UNANSWERED}",
    )  # fmt: skip
    back = replace(status(n2=STARTED), fencing=(record,))
    down = replace(back, nodes=(replace(back.nodes[0], is_online=False), *back.nodes[1:]))
    assert (find(down, bans=("n3",)), find(back, bans=("n3",))) == (FAILED, None)
