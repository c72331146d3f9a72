"""What DLM and DRBD are told of another node: they write on alone when they believe it."""

import pytest
from msgspec import to_builtins
from msgspec.structs import replace
from tests.commands.tools.tool_bench import CIB, NOW_MS, Bench

from paceline.cib.diff.write_status import cib_with_status
from paceline.commands.tools.contract import Said, Tool
from paceline.commands.tools.crmadmin import crmadmin
from paceline.commands.tools.dlm_stonith import HEAD_START_MS, POLL_MS, dlm_stonith
from paceline.model.identifiers import NodeId, NodeName
from paceline.model.status import ClusterStatus, FencingRecord, NodeStatus
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import AnswerLostError, Daemon

GONE = NodeStatus(name=NodeName("n2"), node_id=NodeId(2), boot_id="first")
WELL = replace(GONE, is_member=True, is_online=True)
LOST = replace(GONE, is_lost=True, is_unclean=True)
OFF = replace(GONE, is_fenced=True)
QUESTION = f"node=2\nfail_time={NOW_MS // 1000}\n"
ORDER = {"do": "fence", "node": "n2", "task": "reboot", "client": "dlm_stonith", "delay_ms": 0}
LONG = 3 * HEAD_START_MS // POLL_MS


def fencing(state: str, after_s: int = 0, action: str = "reboot", of: str = "n2") -> FencingRecord:
    return FencingRecord(
        target=NodeName(of), action=action, executor="n1", origin="n1", client="paceline",
        state=state, completed_ms=NOW_MS + after_s * 1000,
    )  # fmt: skip


def seen(node: NodeStatus, *fencings: FencingRecord, is_quorate: bool = True) -> ClusterStatus:
    return ClusterStatus(
        now_ms=NOW_MS, is_quorate=is_quorate, coordinator="n1", local_node="n1", nodes=(node,),
        fencing=fencings,
    )  # fmt: skip


class Story(Daemon):
    """A daemon whose status is the next one after each pause or request; the last one stays."""

    def __init__(self, *statuses: ClusterStatus) -> None:
        self.now, *self.later = statuses
        self.answer: JsonRecord | None = {"ok": True}
        self.asked: list[JsonRecord] = []
        self.bench = Bench()

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        if request["do"] == "state":
            status = to_builtins(self.now)
            return {"ok": True, "status": {**status, "nodes": list(status["nodes"])}}
        self.asked.append(request)
        self.go_on(0)
        if self.answer is None:
            raise AnswerLostError("timed out")
        return self.answer

    def go_on(self, _wait_ms: int) -> None:
        self.now = self.later.pop(0) if self.later else self.now

    def run(self, tool: Tool, *words: str, text: str = QUESTION) -> Said:
        bench = self.bench
        bench.ports = bench.ports._replace(daemon=self, pause=self.go_on, read_input=text.encode)
        return bench.run(tool, *words)


def test_dlm_waits_for_the_cluster_s_own_fencing_and_orders_none() -> None:
    story = Story(
        seen(WELL),
        *[seen(LOST, is_quorate=False)] * LONG,
        seen(LOST, fencing("failed", 1)),
        *[seen(LOST, fencing("pending"))] * LONG,
        seen(OFF, fencing("done", 60)),
    )
    assert (story.run(dlm_stonith), story.later, story.asked) == (Said(), [], [])


@pytest.mark.parametrize(
    "then",
    [
        pytest.param(seen(OFF, fencing("done", 1, "off")), id="confirmed by a person"),
        pytest.param(seen(OFF, fencing("done", -5)), id="fenced before it was missed"),
        pytest.param(seen(WELL, fencing("done", 1)), id="fenced and back"),
        pytest.param(seen(replace(WELL, boot_id="second")), id="booted by itself"),
    ],
)
def test_a_node_that_was_off_is_not_fenced_again(then: ClusterStatus) -> None:
    story = Story(seen(LOST), then)
    assert (story.run(dlm_stonith), story.later, story.asked) == (Said(), [], [])


@pytest.mark.parametrize(
    "status",
    [
        pytest.param(seen(WELL), id="only its DLM died"),
        pytest.param(seen(GONE), id="left with a goodbye"),
        pytest.param(seen(WELL, fencing("done", -5)), id="fenced in its last life"),
        pytest.param(seen(LOST, fencing("done", 5)), id="lost again"),
        pytest.param(seen(OFF, fencing("done", -3600)), id="fenced long ago"),
        pytest.param(seen(WELL, fencing("failed", 1)), id="failed"),
        pytest.param(seen(WELL, fencing("done", 1, "on")), id="let in"),
        pytest.param(seen(WELL, fencing("done", 1, of="n3")), id="another node"),
    ],
)
def test_dlm_has_a_node_fenced_that_the_cluster_leaves_alone(status: ClusterStatus) -> None:
    story = Story(status)
    assert (story.run(dlm_stonith), story.asked) == (Said(), [ORDER])


def test_node_that_is_being_fenced_does_not_order_the_fencing_of_its_fencer() -> None:
    local = replace(WELL, name=NodeName("n1"), node_id=NodeId(1), is_unclean=True)
    story = Story(replace(seen(WELL), nodes=(local, WELL)))
    assert (story.run(dlm_stonith).status, story.asked) == (124, [])


@pytest.mark.parametrize(("local_id", "orders"), [(1, [ORDER]), (3, [])])
def test_lower_node_orders_first_if_two_miss_each_other(local_id: int, orders: list[str]) -> None:
    local = replace(WELL, name=NodeName("n1"), node_id=NodeId(local_id))
    merged = replace(seen(WELL), nodes=(local, WELL))
    story = Story(*[merged] * (HEAD_START_MS // POLL_MS + 3), seen(OFF, fencing("done", 12)))
    assert (story.run(dlm_stonith), story.asked) == (Said(), orders)


@pytest.mark.parametrize("words", ["-n 2", "-n 2 -t 0"])
def test_without_a_time_of_failure_no_earlier_fencing_counts(words: str) -> None:
    story = Story(seen(WELL, fencing("done", -5)))
    assert (story.run(dlm_stonith, *words.split(), text=""), story.asked) == (Said(), [ORDER])


def test_the_order_is_for_the_cluster_s_stonith_action() -> None:
    story = Story(seen(WELL))
    story.bench.store.document = CIB.replace(
        b"<crm_config/>",
        b'<crm_config><cluster_property_set id="s"><nvpair id="a" name="stonith-action" '
        b'value="off"/></cluster_property_set></crm_config>',
    )
    story.run(dlm_stonith)
    assert story.asked == [{**ORDER, "task": "off"}]


def test_dlm_hears_of_a_fencing_that_fails_or_never_ends_and_of_no_daemon() -> None:
    story = Story(seen(WELL))
    story.answer = {"ok": False, "message": "no device"}
    assert story.run(dlm_stonith) == Said("", 1, "dlm_stonith: no device")
    assert Story(seen(LOST, fencing("pending"))).run(dlm_stonith).status == 124
    assert Bench(is_up=False).run(dlm_stonith, "-n", "2").status == 102


@pytest.mark.parametrize("text", ["", "node=n2", "node=0", "node=9", "node=2\nfail_time=soon"])
def test_nobody_is_fenced_for_a_question_that_makes_no_sense(text: str) -> None:
    story = Story(seen(WELL))
    said = story.run(dlm_stonith, text=text)
    assert (said.status in (64, 105), "number" in said.err, story.asked) == (True, True, [])


def test_a_peer_is_ok_only_when_it_is_still_there_after_a_message_went_round() -> None:
    def word(*nodes: NodeStatus) -> str:
        return Story(*map(seen, nodes)).run(crmadmin, "-t", "3600ms", "-S", "n2").out.split()[-1]

    assert word(WELL) == "ok"
    assert word(WELL, WELL, LOST) == "lost"
    assert word(replace(WELL, in_maintenance=True)) == "lost"


@pytest.mark.parametrize(
    ("answer", "status"), [(None, 124), ({"code": "no-view"}, 124), ({"code": "not-permitted"}, 0)]
)
def test_a_ring_that_stands_still_is_a_timeout(answer: JsonRecord | None, status: int) -> None:
    story = Story(seen(WELL))
    story.answer = answer
    assert story.run(crmadmin, "-S", "n2").status == status


def test_a_node_that_was_never_seen_is_not_written_as_down_before_it_is_fenced() -> None:
    assert b'expected="member"' in cib_with_status(CIB, seen(replace(GONE, is_unclean=True)))
    assert b'expected="down"' in cib_with_status(CIB, seen(OFF))
