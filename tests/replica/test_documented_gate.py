"""The table of ADR 23 says when the real gate lets a command through."""

from itertools import count

import pytest
from tests.documented_tables import read_table

from paceline.cib.fencing.devices import FenceDevice
from paceline.model.client_network import Connection
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.replica.effects import ExecuteFence, ProbeNetwork, WaitFenceDelay
from paceline.replica.events import FenceDelayOver, FenceFinished, NetworkProbed
from paceline.replica.member.fencing.delays import Delays, Race, backoff_ms
from paceline.replica.member.fencing.gate import Gate, Verdict
from paceline.replica.member.fencing.incident import Incident

ROWS = read_table(23, "this node")
COLUMNS = ["the device answers", "reports the target off", "refuses at once", "hangs"]
DELAY_MS, TIMEOUT_MS, QUESTION_MS, END_MS = 5_000, 60_000, 20_000, 1_000_000
BMC = FenceDevice(id="bmc", agent_type="fence_ipmilan", parameters=(("ip", "bmc"),), special=())


def race(own_ms):
    return Race(
        own_ms=own_ms,
        other_ms=DELAY_MS - own_ms,
        priority_ms=0,
        has_priority_delay=False,
        has_higher_id=bool(own_ms),
    )


NODES = {
    "leads the race": {"race": race(0)},
    "comes second": {"race": race(DELAY_MS)},
    "leads, but has just stalled": {"race": race(0), "has_stalled": True},
    "comes second, and has just stalled": {"race": race(DELAY_MS), "has_stalled": True},
    "leads, but lacks the clients' network": {"race": race(0), "is_cut_off": True},
    "comes second, and lacks that network": {"race": race(DELAY_MS), "is_cut_off": True},
    "has quorum alone, so there is no race": {"race": None},
}


class Fencing:
    """Repeats the attempts of one incident, as `FenceRun` does. Only a hang takes time."""

    def __init__(self, device, *, race, has_stalled=False, is_cut_off=False):
        self.now_ms, self._device, self._race, self._ids = 0, device, race, map(str, count())
        self._connection = Connection.NO_GATEWAY if is_cut_off else Connection.CONNECTED
        self._incident = Incident(life=("boot", 1), began_ms=0, has_stalled=has_stalled)

    def find_command_s(self):
        while self.now_ms < END_MS:
            if self._attempt() in (Verdict.GO, Verdict.GO_UNANSWERED):
                return f"{self.now_ms // 1000} s"
            self._incident.failures += 1
        return "never"

    def _attempt(self):
        delays = Delays(
            usual_ms=self._race.own_ms if self._race else 0,
            timeout_ms=TIMEOUT_MS,
            patience_ms=backoff_ms(self._incident.failures),
            race=self._race,
        )
        gate = Gate(
            (BMC,),
            delays,
            self._incident,
            target="other",
            next_level=(),
            make_question=self._make_question,
            next_id=self._ids.__next__,
            now_ms=lambda: self.now_ms,
        )
        while gate.verdict is Verdict.WAIT and self.now_ms < END_MS:
            effects = list(gate.advance())
            while effects:
                if event := self._carry_out(effects.pop(0)):
                    effects += gate.handle(event)
        return gate.verdict

    def _make_question(self, device, task):
        return FenceOperation(
            operation_id=next(self._ids),
            device=device.id,
            agent_type=device.agent_type,
            task=task,
            target="other",
            parameters=(),
            timeout_ms=QUESTION_MS,
        )

    def _carry_out(self, effect):
        match effect:
            case ProbeNetwork():
                return NetworkProbed(operation_id=effect.operation_id, connection=self._connection)
            case WaitFenceDelay():
                self.now_ms += effect.delay_ms
                return FenceDelayOver(operation_id=effect.operation_id)
            case ExecuteFence():
                hangs = self._device == "hangs"
                self.now_ms += effect.operation.timeout_ms * hangs
                result = FenceResult(
                    operation_id=effect.operation.operation_id,
                    outcome=OperationOutcome.TIMED_OUT if hangs else OperationOutcome.DONE,
                    rc={COLUMNS[0]: 0, COLUMNS[1]: 2}.get(self._device, 1),
                )
                return FenceFinished(result=result)
        return None


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row["this node"])
def test_command_is_sent_when_the_table_says(row):
    found = [Fencing(each, **NODES[row["this node"]]).find_command_s() for each in COLUMNS]
    assert found == [row[each] for each in COLUMNS]
