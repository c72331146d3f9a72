"""When the executor runs an operation, with a runner whose agents end when the test says so."""

import asyncio
from functools import partial

import pytest

from paceline.adapters.executor import executor as executor_module
from paceline.adapters.executor.executor import AgentExecutor
from paceline.adapters.executor.lanes import Lanes, Turn
from paceline.adapters.executor.results import Answer
from paceline.model.operation import FenceOperation, Operation
from paceline.model.status import OperationOutcome


class Rig:
    """An executor whose loop, clock and agents are moved by hand."""

    def __init__(self, site, monkeypatch, slots):
        self.site = site
        self.ms = 1_000_000
        self.running = []
        """The operations that were begun and have not ended, each with its handler."""
        self._due = []
        monkeypatch.setattr(executor_module, "AgentRunner", lambda **_: self)
        self.executor = AgentExecutor(
            site.events.append,
            folders=site.folders,
            clock=self,
            incarnation=1,
            loop=self,
            turns=self,
            slots=slots,
        )

    # As the clock, the loop and the runner

    def now_ms(self):
        return self.ms

    wall_ms = now_ms

    def time(self):
        return self.ms / 1000

    def call_later(self, seconds, function, *arguments):
        self._due.append((self.ms + round(seconds * 1000), partial(function, *arguments)))

    def call(self, function, *arguments):
        self.call_later(0, function, *arguments)

    call_soon = call

    def run(self, operation, on_answer):
        self.running.append((operation, on_answer))

    fence = run

    async def close(self, *, wait_ms_max):
        pass

    # For the test

    def wait(self, ms=0):
        until_ms = self.ms + ms
        while due := [each for each in self._due if each[0] <= until_ms]:
            first = min(due, key=lambda each: each[0])
            self._due.remove(first)
            self.ms = max(self.ms, first[0])
            first[1]()
        self.ms = max(self.ms, until_ms)

    def execute(self, *operations, **options):
        for operation in operations:
            self.executor.execute(operation, **options)
        self.wait()

    def end(self, rc=0):
        """End the operation that has run longest."""
        self.running.pop(0)[1](Answer(outcome=OperationOutcome.DONE, rc=rc))
        self.wait()

    def tasks(self):
        return [
            f"{each.action.task} {each.action.resource}"
            for each, _ in self.running
            if isinstance(each, Operation)
        ]

    def entries(self):
        return [event.result.entry for event in self.site.events]


@pytest.fixture
def rig(site, monkeypatch):
    """Return an executor with four slots, one of them reserved."""
    return Rig(site, monkeypatch, slots=4)


@pytest.mark.parametrize("interval_ms", [0, 60_000])
def test_start_delay_is_waited_once(rig, make_operation, interval_ms):
    """A member puts the action's `start-delay` into `first_after_ms`."""
    rig.execute(
        make_operation("monitor", interval_ms=interval_ms, start_delay_ms=5000, first_after_ms=5000)
    )
    rig.wait(4999)
    assert rig.tasks() == []
    rig.wait(1)
    assert rig.tasks() == ["monitor R"]


@pytest.mark.parametrize("interval_ms", [0, 60_000])
def test_result_says_how_long_the_operation_waited_and_when_it_ran(
    rig, make_operation, interval_ms
):
    rig.execute(make_operation("start"), make_operation("monitor", interval_ms=interval_ms))
    rig.wait(300)
    rig.end()
    began_ms = rig.ms
    rig.wait(50)
    rig.end()
    entry = rig.entries()[-1]
    assert (entry.queue_ms, entry.last_run_ms, entry.last_rc_change_ms) == (300, began_ms, began_ms)
    assert (entry.agent_class, entry.provider, entry.agent_type) == ("ocf", "test", "agent")


def test_node_action_limit_holds_back_actions_and_not_monitors(rig, make_operation):
    rig.execute(
        *(make_operation("start", resource=name) for name in "AB"),
        make_operation("monitor", interval_ms=1000),
        at_once=1,
    )
    assert rig.tasks() == ["start A", "monitor R"]
    rig.end()
    assert rig.tasks() == ["monitor R", "start B"]


def test_start_of_a_claimed_address_overtakes_probes_and_no_stop(rig, make_operation):
    rig.execute(
        *(make_operation("monitor", resource=name) for name in "AB"),
        make_operation("start", resource="C"),
        make_operation("demote", resource="D"),
        make_operation("stop", resource="E"),
        make_operation("start", resource="F", probed_address="192.0.2.1"),
        at_once=1,
    )
    order = []
    while rig.running:
        order += rig.tasks()
        rig.end()
    assert order == ["monitor A", "demote D", "stop E", "start F", "monitor B", "start C"]


def test_hanging_monitors_leave_a_slot_for_a_stop_and_no_more(rig, make_operation):
    rig.execute(*(make_operation("monitor", resource=name, interval_ms=1000) for name in "ABCD"))
    rig.execute(*(make_operation("stop", resource=name) for name in "EF"))
    assert rig.tasks() == ["monitor A", "monitor B", "monitor C", "stop E"]


def test_stop_overtakes_a_monitor_that_waits_for_a_slot(rig, make_operation):
    rig.execute(*(make_operation("monitor", resource=name, interval_ms=60_000) for name in "ABCD"))
    rig.execute(make_operation("stop", resource="D"))
    for _ in "ABC":
        rig.end()
    assert rig.tasks() == ["stop D"]
    rig.end()
    assert rig.tasks() == ["monitor D"]
    rig.end()
    assert rig.executor.internals() == {"operations-running": "0", "recurring-operations": "4"}


def test_operations_of_one_resource_run_in_order_when_slots_are_short(rig, make_operation):
    rig.execute(
        make_operation("start", resource="other"),
        make_operation("demote"),
        make_operation("stop", priority=9),
        make_operation("start", resource="last"),
        at_once=1,
    )
    for _ in range(4):
        rig.end()
    assert [entry.task for entry in rig.entries()] == ["start", "demote", "stop", "start"]
    assert rig.executor._lanes._lanes == {}, "a daemon runs for years"


def test_monitors_of_one_resource_take_turns(rig, make_operation):
    rig.execute(
        make_operation("start"),
        *(make_operation("monitor", interval_ms=ms) for ms in (60_000, 70_000)),
    )
    for _ in range(3):
        rig.end()
    assert [entry.interval_ms for entry in rig.entries()] == [0, 60_000, 70_000]


def test_monitor_that_is_ordered_again_replaces_the_old_one(rig, make_operation):
    old, new = (make_operation("monitor", interval_ms=1000) for _ in range(2))
    rig.execute(old)
    rig.end()
    rig.execute(new)
    for _ in range(3):
        assert [each for each, _ in rig.running] == [new]
        rig.end()
        rig.wait(1500)


@pytest.mark.parametrize("is_closed", [False, True])
def test_queued_monitor_does_not_run_after_a_cancel_or_a_close(rig, make_operation, is_closed):
    rig.execute(make_operation("start"), make_operation("monitor", interval_ms=1000))
    if is_closed:
        asyncio.run(rig.executor.close(wait_ms_max=0))
        rig.execute(make_operation("monitor", resource="late", interval_ms=1000))
    else:
        rig.executor.cancel_recurring("R", "monitor", 1000)
    rig.end()
    assert (rig.tasks(), rig.executor.internals()["operations-running"]) == ([], "0")


@pytest.mark.parametrize(("spawn_ms", "in_one_turn"), [(0, 3), (2, 1)])
def test_slow_process_starts_let_the_loop_turn_between_them(
    rig, make_operation, spawn_ms, in_one_turn
):
    def spawn(operation, on_answer):
        rig.ms += spawn_ms
        rig.running.append((operation, on_answer))

    rig.run = spawn
    seen = []
    for name in "ABC":
        rig.executor.execute(make_operation("start", resource=name))
    rig.call(lambda: seen.append(len(rig.running)))
    rig.wait(10)
    assert (seen, len(rig.running)) == ([in_one_turn], 3)


def fencing(name):
    return FenceOperation(
        operation_id=name,
        device="dev",
        agent_type="fence_test",
        task="off",
        target="n2",
        parameters=(),
        timeout_ms=1000,
        at_once=1,
    )


def test_checks_of_a_fence_device_wait_for_a_fencing_and_its_probe_and_stop_do_not(
    rig, make_operation
):
    rig.executor.fence(fencing("first"))
    for task, interval_ms in (("start", 0), ("monitor", 60_000), ("monitor", 0), ("stop", 0)):
        rig.execute(
            make_operation(
                task,
                agent_class="stonith",
                resource=f"{task}-{interval_ms}",
                interval_ms=interval_ms,
            )
        )
    assert rig.tasks() == ["monitor monitor-0", "stop stop-0"]


def test_fence_device_is_free_again_after_a_fencing(rig):
    for name in ("first", "second"):
        rig.executor.fence(fencing(name))
        assert len(rig.running) == 1
        rig.end()


def test_many_turns_that_end_at_once_do_not_nest():
    lanes, began = Lanes(slots=1, reserved=0), []
    first = Turn("first", False, 0, began.append)
    lanes.ask(first)
    for number in range(2000):
        lanes.ask(Turn(f"R{number}", False, 0, lambda turn: (began.append(turn), lanes.done(turn))))
    lanes.done(first)
    assert (len(began), lanes.running) == (2001, 0)
