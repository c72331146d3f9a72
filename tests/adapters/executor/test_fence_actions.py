"""Fence agents that lack an action are not run for it: that is said."""

import asyncio
from pathlib import Path

import pytest
from executor_site import Site

from paceline.model.identifiers import NodeName, OperationId, ResourceId
from paceline.model.operation import FenceOperation
from paceline.model.status import OperationOutcome
from paceline.replica.events import FenceFinished

METADATA = (
    '<resource-agent name="fence_test"><parameters/><actions><action name="off"/>'
    '<action name="status"/></actions></resource-agent>'
)
"""Of an agent that shuts out, as those for disks."""


def operation(task: str) -> FenceOperation:
    return FenceOperation(
        operation_id=OperationId(task),
        device=ResourceId("dev"),
        agent_type="fence_test",
        task=task,
        target=NodeName("worker2"),
        parameters=(),
        timeout_ms=5000,
    )


def agent(site: Site, metadata: str) -> Path:
    """Write an agent that notes what it was asked, and return the notes."""
    notes = site.folder / "asked"
    site.agent(
        "fence_test",
        f"read -r action; echo $action >> {notes}\n"
        f"test $action != action=metadata || echo '{metadata}'",
        kind="fence",
    )
    return notes


@pytest.mark.parametrize(
    ("task", "outcome"),
    [
        ("reboot", OperationOutcome.NOT_SUPPORTED),
        ("list", OperationOutcome.NOT_SUPPORTED),
        ("status", OperationOutcome.DONE),
        ("off", OperationOutcome.DONE),
    ],
)
def test_agent_is_asked_only_for_what_it_has(
    site: Site, task: str, outcome: OperationOutcome
) -> None:
    notes = agent(site, METADATA)

    async def play() -> None:
        site.executor().fence(operation(task))
        event = (await site.wait_for(1))[0]
        assert isinstance(event, FenceFinished)
        assert event.result.outcome is outcome

    asyncio.run(play())
    assert (f"action={task}" in notes.read_text().splitlines()) == (
        outcome is OperationOutcome.DONE
    )


def test_agent_is_taken_to_know_every_action_when_it_says_nothing(site: Site) -> None:
    notes = agent(site, "no metadata")

    async def play() -> None:
        executor = site.executor()
        executor.fence(operation("reboot"))
        await site.wait_for(1)
        executor.fence(operation("list"))
        await site.wait_for(2)

    asyncio.run(play())
    assert notes.read_text().split() == ["action=metadata", "action=reboot", "action=list"]


def test_agent_is_asked_again_what_it_has_when_it_was_cut_off(site: Site) -> None:
    once = site.folder / "once"
    script = f"test -e {once} || {{ touch {once}; kill -9 $$; }}\necho '{METADATA}'"
    site.agent("fence_test", script, kind="fence")

    async def play() -> None:
        executor = site.executor()
        executor.fence(operation("status"))
        await site.wait_for(1)
        executor.fence(operation("reboot"))
        event = (await site.wait_for(2))[-1]
        assert isinstance(event, FenceFinished)
        assert event.result.outcome is OperationOutcome.NOT_SUPPORTED

    asyncio.run(play())


def test_agent_is_told_to_leave_time_limits_to_the_cluster(site: Site) -> None:
    site.agent("fence_test", 'test "$PCMK_service" = pacemaker-fenced', kind="fence")

    async def play() -> None:
        site.executor().fence(operation("off"))
        event = (await site.wait_for(1))[0]
        assert isinstance(event, FenceFinished)
        assert event.result.rc == 0

    asyncio.run(play())


def test_reason_is_what_the_agent_says_before_its_hint_at_the_usage(site: Site) -> None:
    script = """printf "ERROR: no such disk\\n\\nERROR: Please use '-h' for usage\\n" >&2; exit 1"""
    site.agent("fence_test", script, kind="fence")

    async def play() -> None:
        site.executor().fence(operation("off"))
        event = (await site.wait_for(1))[0]
        assert isinstance(event, FenceFinished)
        assert event.result.exit_reason == "ERROR: no such disk"

    asyncio.run(play())
