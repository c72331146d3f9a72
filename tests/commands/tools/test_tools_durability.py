"""A tool ends with status 0 only if its change is durable, or as durable as it can become."""

import shlex

import pytest
from tests.commands.tools.tool_bench import CIB, STATUS, Bench

from paceline.adapters.clients.live_cib import LiveCib
from paceline.commands.tools.contract import Said
from paceline.commands.tools.table import load_tool
from paceline.daemon.answers import to_record
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import Daemon
from paceline.replica.requests import Outcome, RequestAnswer

WRITERS = [
    'cibadmin -C -o constraints -X \'<rsc_location id="l" rsc="A" node="n2" score="-1"/>\'',
    "cibadmin --bump",
    "crm_attribute -N n2 -l forever -n pg-data-status -v DISCONNECT",
    "crm_attribute -n maintenance-mode -v true",
    "crm_master -r A -N n1 -v 5",
    "crm_standby -N n1 -v on",
    "crm_resource -r A --meta -p is-managed -v false",
    "crm_resource -r A --ban -N n1",
    "crm_ticket -t site --grant --force",
    "crm_shadow --commit copy --force",
]


class DaemonWithoutItsPeer(Daemon):
    """Takes every change, and answers that it is not yet safe."""

    def __init__(self, code: str) -> None:
        self._answer = RequestAnswer(outcome=Outcome.NOT_YET_SAFE, code=code, detail="n2")
        self._state: JsonRecord = {"ok": True, "configuration": CIB.decode(), "status": STATUS}

    def ask(self, request: JsonRecord, *, timeout_ms: int = 60_000) -> JsonRecord:
        if request["do"] == "state":
            return self._state
        if request["do"] == "configure":
            changed = {"configuration": request["configuration"], "is_pending": True}
            self._state = {**self._state, **changed}
        return to_record(self._answer)  # type: ignore[return-value]  # it is JSON


def run(code: str, *lines: str) -> tuple[Said, list[str]]:
    """Return what the last tool said, and the warnings."""
    bench, daemon = Bench({"CIB_shadow_dir": "/shadows"}), DaemonWithoutItsPeer(code)
    bench.files["/shadows/shadow.copy"] = CIB
    warnings: list[str] = []
    cib = LiveCib(daemon, user="root", client="test")
    bench.ports = bench.ports._replace(daemon=daemon, cib=cib, write_err=warnings.append)
    said = [bench.run(load_tool(name), *words) for name, *words in map(shlex.split, lines)]
    return said[-1], warnings


@pytest.mark.parametrize("line", WRITERS)
def test_tool_ends_with_a_timeout_when_its_change_is_not_safe(line: str) -> None:
    said, _ = run("not-on-enough-disks", line)
    assert said.status == 124
    assert "may be lost. It waits for n2." in said.err


@pytest.mark.parametrize("line", WRITERS)
def test_tool_succeeds_with_a_warning_when_waiting_cannot_help(line: str) -> None:
    said, warnings = run("on-survivors-only", line)
    assert said.status == 0
    assert any("not yet safe" in each for each in warnings)


def test_repeated_call_does_not_succeed_while_the_first_change_is_not_safe() -> None:
    line = "crm_standby -N n1 -v on"
    assert run("not-on-enough-disks", line, line)[0].status == 124


@pytest.mark.parametrize(
    ("code", "is_ok"), [("not-on-enough-disks", False), ("on-survivors-only", True)]
)
def test_remote_nodes_tools_are_told_of_a_failure_unless_waiting_cannot_help(
    code: str, is_ok: bool
) -> None:
    answer = RequestAnswer(outcome=Outcome.NOT_YET_SAFE, code=code, detail="n2")
    assert to_record(answer, must_be_durable=True)["ok"] is is_ok
