"""One run of an agent by `pacemaker-remoted`, which runs those of one resource in turn."""

import asyncio
import os

from paceline.adapters.executor.ocf import CHECK_LEVEL, FEATURE_SET, meta_parameters
from paceline.adapters.executor.results import (
    GENERIC_ERROR,
    Answer,
    not_installed,
    not_run,
    not_runnable_here,
)
from paceline.adapters.pacemaker_remoted.wire import Wire, element, is_refusal
from paceline.adapters.storage.secret_values import Pairs, secrets_of_run
from paceline.cib.parse.attributes import number_or
from paceline.cib.parse.status import STATUS_CODES
from paceline.cib.tree import Element
from paceline.model.operation import Operation
from paceline.model.plan import Agent
from paceline.model.status import OperationOutcome
from paceline.model.values.durations import format_duration

QUEUED_MS_MAX = 600_000
"""How long a run may wait there behind another of its resource; it keeps the time limit itself."""


class Operations:
    """The runs that were asked for on one wire."""

    def __init__(self, wire: Wire) -> None:
        """Begin with none."""
        self._wire = wire
        self._agents: dict[str, Agent] = {}
        self._awaited: dict[str, asyncio.Future[Element]] = {}

    async def run(self, operation: Operation, secrets: Pairs) -> Answer:
        """Run it once, also a recurring one: then none outlives the member that wanted it."""
        action, agent = operation.action, operation.action.agent
        if agent is None:
            return not_run("the operation names no agent")
        parameters = element("attributes")
        given = _parameters(operation) | dict(secrets)
        for parameter, value in given.items():
            try:
                parameters.set(parameter, value)
            except ValueError:
                if action.task == "start":  # All else has to be tried, a stop above all.
                    return not_runnable_here(
                        f"'{parameter}' cannot be encoded in XML for pacemaker-remoted"
                    )
        if self._agents.get(action.resource) != agent:
            self._agents[action.resource] = agent
            self._wire.register(action.resource, agent)
        name = os.urandom(12).hex()  # Results go to all its clients.
        ended = self._awaited[name] = asyncio.Future()
        try:
            reply = await self._wire.command(
                "lrmd_rsc_exec",
                action.resource,
                parameters,
                lrmd_rsc_action=action.task,
                lrmd_rsc_userdata_str=name,
                lrmd_rsc_interval="0",
                lrmd_rsc_start_delay="0",
                lrmd_timeout=str(action.timeout_ms),
            )
            if is_refusal(reply):
                return not_run(
                    f"pacemaker-remoted rejected the operation (error {reply.get('lrmd_rc')})"
                )
            async with asyncio.timeout((action.timeout_ms + QUEUED_MS_MAX) / 1000):
                answer = _answer(await ended, agent, action.timeout_ms)
            names = (action.resource, operation.node, agent.agent_type)
            masked = secrets_of_run(action.parameters, tuple(given.items()), names)
            return masked.mask_record(answer)
        except TimeoutError:
            why = "pacemaker-remoted never reported the result"
            return Answer(outcome=OperationOutcome.UNKNOWN, rc=GENERIC_ERROR, exit_reason=why)
        finally:
            del self._awaited[name]

    def hear(self, notice: Element) -> None:
        """Take a notice, which may be the end of a run."""
        ended = self._awaited.get(notice.get("lrmd_rsc_userdata_str", ""))
        if ended is not None and not ended.done():
            ended.set_result(notice)


def _parameters(operation: Operation) -> dict[str, str]:
    return {
        "crm_feature_set": FEATURE_SET,
        **dict(operation.action.parameters),
        **meta_parameters(operation),
        **{name: value for name, value in operation.action.meta if name == CHECK_LEVEL},
    }


def _answer(notice: Element, agent: Agent, timeout_ms: int) -> Answer:
    outcome = STATUS_CODES.get(number_or(notice.get("lrmd_exec_op_status"), -1))
    reason = notice.get("lrmd_rsc_exit_reason", "")
    if outcome is OperationOutcome.NOT_INSTALLED:
        parts = (agent.agent_class, agent.provider, agent.agent_type)
        return not_installed(f"agent {':'.join(filter(None, parts))}")
    if outcome is OperationOutcome.TIMED_OUT:
        reason = f"no answer within {format_duration(timeout_ms)}"
    return Answer(
        outcome=outcome or OperationOutcome.UNKNOWN,
        rc=number_or(notice.get("lrmd_exec_rc"), GENERIC_ERROR),
        exit_reason=reason,
        output=notice.get("lrmd_rsc_output", ""),
        exec_ms=number_or(notice.get("lrmd_exec_time"), 0),
    )
