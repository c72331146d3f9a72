"""The typed client sends what the daemon's parser expects, and reads what the daemon answers."""

import inspect
import json
from collections.abc import Callable
from typing import get_args

import pytest

from paceline.daemon.answers import refusal, to_record
from paceline.model.values.json import JsonRecord
from paceline.ports import daemon_protocol as wire
from paceline.ports.daemon import ChangeAnswer, Daemon, GoalName, PartName
from paceline.replica.requests import Outcome, RequestAnswer

# Every argument differs from the daemon's default, so a misspelled field changes the request.
CALLS: dict[str, tuple[Callable[[Daemon], object], wire.Ask]] = {
    "state": (
        lambda daemon: daemon.state("status", with_private=True, with_history=False),
        wire.AskState(parts=(wire.Part.STATUS,), with_private=True, with_history=False),
    ),
    "state with conditions": (
        lambda daemon: daemon.state(conditions_of="db"), wire.AskState(parts=(), conditions_of="db")
    ),
    "store_attributes": (
        lambda daemon: daemon.store_attributes({"a": None}),
        wire.AskStoreAttributes(values={"a": None}),
    ),
    "internals": (Daemon.internals, wire.AskInternals()),
    "identify": (Daemon.identify, wire.AskIdentify()),
    "hear": (lambda daemon: daemon.hear("192.0.2.1"), wire.AskHear(address="192.0.2.1")),
    "wait": (
        lambda daemon: daemon.wait("quorate", timeout_ms=5, waited_ms=7, slack_ms=9),
        wire.AskWait(until=wire.Goal.QUORATE, timeout_ms=5, waited_ms=7),
    ),
    "watch": (
        lambda daemon: daemon.watch("m", timeout_ms=5), wire.AskWatch(seen="m", timeout_ms=5)
    ),
    "configure": (
        lambda daemon: daemon.configure(
            b"<cib/>", based_on="7", user="ann", client="pcs", request_id="r", force=True,
            durable=True, repeated=True,
        ),
        wire.AskConfigure(
            configuration="<cib/>", based_on="7", user="ann", client="pcs", request_id="r",
            force=True, durable=True, repeated=True,
        ),
    ),
    "try_configure": (
        lambda daemon: daemon.try_configure(b"<cib/>", based_on="7"),
        wire.AskTryConfigure(configuration="<cib/>", based_on="7"),
    ),
    "set_attributes": (
        lambda daemon: daemon.set_attributes({"a": None}, node="n1", delay_ms=5, private=True),
        wire.AskSetAttributes(values={"a": None}, node="n1", delay_ms=5, private=True),
    ),
    "clear_history": (
        lambda daemon: daemon.clear_history(
            ["A"], ["n1"], only_failed=False, task="monitor", interval_ms=5
        ),
        wire.AskClearHistory(
            resources=("A",), nodes=("n1",), only_failed=False, task="monitor", interval_ms=5
        ),
    ),
    "declare_failed": (
        lambda daemon: daemon.declare_failed("A", "n1"),
        wire.AskDeclareFailed(resource="A", node="n1"),
    ),
    "set_ticket": (
        lambda daemon: daemon.set_ticket("T", {"granted": "true"}, durable=True),
        wire.AskSetTicket(ticket="T", values={"granted": "true"}, durable=True),
    ),
    "set_ticket removes": (
        lambda daemon: daemon.set_ticket("T", None), wire.AskSetTicket(ticket="T", remove=True)
    ),
    "fence": (
        lambda daemon: daemon.fence("n1", "off", client="pcs", delay_ms=5, timeout_ms=9),
        wire.AskFence(node="n1", task="off", client="pcs", delay_ms=5),
    ),
    "confirm_off": (
        lambda daemon: daemon.confirm_off("n1", user="ann"),
        wire.AskConfirmOff(node="n1", user="ann"),
    ),
    "forget_fencing": (
        lambda daemon: daemon.forget_fencing("n1", user="ann"),
        wire.AskForgetFencing(node="n1", user="ann"),
    ),
    "forget_node": (
        lambda daemon: daemon.forget_node("n1", is_off=True, is_trial=True),
        wire.AskForgetNode(node="n1", is_off=True, is_trial=True),
    ),
    "release": (
        lambda daemon: daemon.release("A", "n1", user="ann"),
        wire.AskRelease(resource="A", node="n1", user="ann"),
    ),
}  # fmt: skip
WITHOUT_METHOD = {wire.AskShutdown, wire.AskSubscribe}
"""No command sends these: systemd stops the daemon by a signal, and a subscription is a stream."""


class RecordingDaemon(Daemon):
    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        self.request = request
        return {"ok": True}


@pytest.mark.parametrize("name", CALLS)
def test_method_sends_the_request_that_the_daemon_expects(name: str) -> None:
    (call, expected), daemon = CALLS[name], RecordingDaemon()
    call(daemon)
    assert wire.parse_request(json.dumps(daemon.request).encode()) == expected
    assert set(daemon.request) <= {"do", *expected.__struct_fields__}


def test_every_method_and_every_request_is_covered() -> None:
    methods = {name for name, _ in inspect.getmembers(Daemon) if not name.startswith("_")}
    assert methods == {"ask", *(name.split()[0] for name in CALLS)}
    assert set(get_args(wire.Ask)) == {type(ask) for _, ask in CALLS.values()} | WITHOUT_METHOD
    assert set(get_args(PartName)) == set(wire.Part)
    assert set(get_args(GoalName)) == set(wire.Goal)


@pytest.mark.parametrize("outcome", Outcome)
def test_outcome_of_a_change_is_read_as_the_daemon_writes_it(outcome: Outcome) -> None:
    answer = ChangeAnswer(to_record(RequestAnswer(outcome=outcome, code="c", detail="n2")))
    assert answer.is_ok == (outcome in (Outcome.ACKNOWLEDGED, Outcome.NOT_YET_SAFE))
    assert answer.is_unknown == (outcome is Outcome.UNKNOWN)
    assert answer.is_not_yet_safe == (outcome is Outcome.NOT_YET_SAFE) == (answer.waits_for == "n2")
    assert (answer.code, answer.message) == ("c", "n2")


def test_missing_permission_is_recognized() -> None:
    assert ChangeAnswer(refusal("not-permitted", "no")).is_denied
    assert not ChangeAnswer(refusal("invalid", "no")).is_denied
