"""Ask the fence devices regularly about the other members, for this node's report.

A device that has failed while its node was away gets another try when that node is back. So does
one that answers again after an outage of its own.
"""

import asyncio
import re
from collections.abc import Awaitable, Callable
from contextlib import suppress
from itertools import count

from msgspec.structs import replace

from paceline.adapters.executor.results import Answer
from paceline.cib.fencing.device_checks import (
    choose_device_checks,
    choose_retries,
    find_failed_devices,
)
from paceline.cib.parse.document import read_configuration
from paceline.daemon.answers import ANSWER_MS_MAX
from paceline.daemon.driver import Driver
from paceline.model.errors import InvalidRequestError
from paceline.model.health.node_report import DeviceFault
from paceline.model.identifiers import NodeName, RequestId
from paceline.model.operation import FenceOperation
from paceline.model.status import ClusterStatus, OperationOutcome
from paceline.replica.identity import Identity
from paceline.replica.member.fencing.summary import STATUS_OFF
from paceline.replica.member.settings import read_settings
from paceline.replica.requests import ClearHistory

LOOK_S = 15.0
LOOKS_PER_ROUND = 4
"""A device that works is asked once a minute, as by its monitor; one that failed, at each look."""
REASON_LENGTH_MAX = 200
_DEVICE = re.compile(rb"class=.stonith")

AskDevice = Callable[[FenceOperation], Awaitable[Answer]]


class DeviceChecks:
    """One failed question is no fault, because many devices take only one login at a time."""

    def __init__(self, ask: AskDevice, wall_ms: Callable[[], int]) -> None:
        """`ask` runs a fence agent."""
        self._ask, self._wall_ms = ask, wall_ms
        self._failed: dict[FenceOperation, DeviceFault] = {}
        self._faults: tuple[DeviceFault, ...] = ()

    def faults(self) -> tuple[DeviceFault, ...]:
        """Return what has failed twice in a row. Any thread."""
        return self._faults

    async def run(self, driver: Driver, me: Identity) -> None:
        """Check until cancelled."""
        for number in count():
            await asyncio.sleep(LOOK_S)
            await driver.wait_for_whole()
            document, is_round = driver.replica.configuration, number % LOOKS_PER_ROUND == 0
            if driver.is_leaving or not _DEVICE.search(document):
                await self.check([])
                continue
            status = driver.replica.status()
            if not (is_round or self._failed or find_failed_devices(status)):
                continue
            wanted, retries = await asyncio.to_thread(_choose, document, status)
            name = f"{me.node}/{me.boot_id}/{me.incarnation}/devices-{number}"
            await _clear_failures(driver, name, retries, (me.node,))
            back = await self.check([x for x in wanted if is_round or x in self._failed])
            failed = find_failed_devices(status, anywhere=True) if back else {}
            await _clear_failures(driver, f"{name}-back", tuple(x for x in back if x in failed), ())

    async def check(self, questions: list[FenceOperation]) -> list[str]:
        """Ask these questions, one after the other, and forget the answers to any others.

        Return the devices that had a fault, and now answer all of them.
        """
        failed, faults = {}, []
        for question in questions:
            if fault := await self._find_fault(question):
                before = self._failed.get(question)
                failed[question] = replace(fault, since_ms=before.since_ms) if before else fault
                faults += [failed[question]] if before else []
        working = {each.device for each in questions} - {each.device for each in failed}
        back = working & {each.device for each in self._faults}
        self._failed, self._faults = failed, tuple(faults)
        return sorted(back)

    async def _find_fault(self, question: FenceOperation) -> DeviceFault | None:
        answer = await self._ask(question)
        if answer.outcome is OperationOutcome.NOT_SUPPORTED:
            question = replace(question, task="monitor")
            answer = await self._ask(question)
        is_done = answer.outcome is OperationOutcome.DONE
        if is_done and answer.rc == 0:
            return None
        is_off = is_done and (question.task, answer.rc) == ("status", STATUS_OFF)
        reason = (
            "it timed out" if answer.outcome is OperationOutcome.TIMED_OUT else answer.exit_reason
        )
        return DeviceFault(
            device=question.device,
            target=question.target,
            is_off=is_off and "off" in answer.output.lower(),
            reason=_without_time(reason)[:REASON_LENGTH_MAX] or f"exit status {answer.rc}",
            since_ms=self._wall_ms(),
        )


async def _clear_failures(
    driver: Driver, name: str, devices: tuple[str, ...], nodes: tuple[NodeName, ...]
) -> None:
    """Without `nodes`, that is done on all."""
    if devices:
        request = ClearHistory(resources=devices, nodes=nodes, user="the cluster")
        await driver.submit(RequestId(name), request, timeout_ms=ANSWER_MS_MAX)


def _without_time(reason: str) -> str:
    """Fence agents begin an error with the time, which would make each report a new one."""
    return reason.partition("ERROR: ")[2] or reason


def _choose(document: bytes, status: ClusterStatus) -> tuple[list[FenceOperation], tuple[str, ...]]:
    """Return the questions to ask, and the devices whose failures are to be cleared."""
    settings = read_settings(document, status.now_ms)
    with suppress(InvalidRequestError):
        if settings.is_fencing_on and not settings.is_in_maintenance:
            configuration = read_configuration(document)
            questions = choose_device_checks(
                configuration,
                status,
                command=settings.fence_action,
                timeout_ms=settings.fence_timeout_ms,
            )
            return questions, choose_retries(configuration, status)
    return [], ()
