"""`crm_resource` on a cluster that runs: what it deletes, forgets and starts again."""

import pytest
from lxml import etree
from tests.commands.tools.test_crm_resource import CIB
from tests.commands.tools.tool_bench import Bench, FakeDaemon, FakeStore

from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_TIMEOUT
from paceline.model.values.json import JsonRecord
from paceline.ports.cib_store import PushOutcome

STATUS = CIB[CIB.index(b"<status>") :]


class WorkingDaemon(FakeDaemon):
    """Stops what is to be stopped, and starts it again, while somebody waits for it."""

    def __init__(self, bench: Bench, *, is_stuck: bool = False) -> None:
        super().__init__()
        self.roles: list[str | None] = []
        self._bench, self._is_stuck = bench, is_stuck

    def ask(self, request: JsonRecord, *, timeout_ms: int = 60_000) -> JsonRecord:
        if request["do"] == "wait":
            store = self._bench.store
            document = store.document[: store.document.index(b"<status")]
            root = etree.fromstring(document + b"</cib>")
            role = root.find(".//primitive[@id='A']/meta_attributes/nvpair[@name='target-role']")
            self.roles.append(None if role is None else role.get("value"))
            is_off = self.roles[-1] == "Stopped" and not self._is_stuck
            store.document = document + (b"<status/></cib>" if is_off else STATUS)
        return super().ask(request, timeout_ms=timeout_ms)


def live(*, is_stuck: bool = False) -> Bench:
    """Return a running cluster."""
    made = Bench()
    made.store.document = CIB
    made.daemon = WorkingDaemon(made, is_stuck=is_stuck)
    made.ports = made.ports._replace(daemon=made.daemon, now_ms=lambda: 1_700_000_100_000)
    return made


def roles(made: Bench) -> list[str | None]:
    assert isinstance(made.daemon, WorkingDaemon)
    return made.daemon.roles


def test_restart_stops_and_then_starts_and_leaves_no_trace() -> None:
    made = live()
    said = made.run(crm_resource, "--restart", "-r", "A")
    assert (said.status, said.out) == (0, "A successfully restarted")
    assert roles(made) == ["Stopped", None]


def test_restart_that_gets_stuck_lets_the_resource_run() -> None:
    made = live(is_stuck=True)
    said = made.run(crm_resource, "--restart", "-r", "A")
    assert said.status == EXIT_TIMEOUT
    assert "Could not complete shutdown of A" in said.err
    assert b"Stopped" not in made.store.document.partition(b'id="G"')[0]


def test_what_does_not_run_is_not_restarted() -> None:
    made = live()
    assert made.run(crm_resource, "--restart", "-r", "D").status == EXIT_NO_SUCH
    assert roles(made) == []


@pytest.mark.parametrize(
    ("words", "asked", "said"),
    [
        ("--cleanup", {"resources": [], "nodes": [], "only_failed": True}, "all resources on all"),
        (
            "--refresh -r C-clone -N n2",
            {"resources": ["C"], "nodes": ["n2"], "only_failed": False},
            "C on n2",
        ),
        (
            "--cleanup -r A -n monitor -I 10s",
            {"resources": ["A"], "task": "monitor", "interval_ms": 10_000},
            "A on all nodes",
        ),
    ],
)
def test_histories_are_forgotten_and_then_waited_for(
    words: str, asked: JsonRecord, said: str
) -> None:
    made = live()
    assert f"Cleaned up {said}" in made.run(crm_resource, *words.split()).out
    first, then = made.daemon.asked
    assert {name: first[name] for name in asked} == asked
    assert (first["do"], then["do"]) == ("clear-history", "wait")


def test_resource_is_deleted_with_its_type_only() -> None:
    made = live()
    assert made.run(crm_resource, "--delete", "-r", "C-clone").status == EXIT_NO_SUCH
    assert made.run(crm_resource, "--delete", "-r", "C-clone", "-t", "group").status == 0
    assert b'id="C-clone"' in made.store.document
    assert made.run(crm_resource, "--delete", "-r", "C-clone", "-t", "clone").status == 0
    assert b'id="C-clone"' not in made.store.document
    said = made.run(crm_resource, "--delete", "-r", "D", "-t", "primitive")
    assert "<rsc_colocation id='with'>: there is no resource 'D'" in said.err
    assert b'<primitive id="D"' in made.store.document


def test_waiting_asks_the_cluster_and_never_a_file() -> None:
    made = live()
    assert made.run(crm_resource, "--wait", "-T", "5s").status == 0
    assert [each["timeout_ms"] for each in made.daemon.asked] == [5000]
    made.store.is_live = False
    assert made.run(crm_resource, "--wait").status == 0
    assert len(made.daemon.asked) == 1


class UnsafeStore(FakeStore):
    """Takes every change, and none becomes durable."""

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        super().push(document, based_on=based_on)
        return PushOutcome(is_safe=False, waits_for="n2")


def test_restart_whose_stop_is_not_durable_lets_the_resource_run() -> None:
    made, store = live(), UnsafeStore()
    store.document = CIB
    made.ports = made.ports._replace(cib=store)
    assert made.run(crm_resource, "--restart", "-r", "A").status == EXIT_TIMEOUT
    assert b"Stopped" not in store.document.partition(b'id="G"')[0]
