"""What a bundle's container finds at /etc/pacemaker/authkey: the scheduler's starts are run."""

import asyncio
import re
from pathlib import Path

import pytest
from executor_site import Site

from paceline.cib.parse.document import snapshot_of_file
from paceline.model.identifiers import NodeName, OperationId
from paceline.model.operation import Operation
from paceline.model.secrecy.remote_keys import node_key_file
from paceline.model.status import OperationOutcome
from paceline.replica.events import OperationFinished
from paceline.scheduler import schedule

CLUSTER_KEY = bytes(range(256))
CASE = Path(__file__).parents[2] / "scheduler" / "cases" / "bundle-promotable-starts" / "cib.xml"


def _start_containers(site: Site) -> list[OperationFinished]:
    """Each agent writes down its options, in a file with its resource's name."""
    plan = schedule(snapshot_of_file(CASE.read_bytes(), 0))
    starts = [a for a in plan.actions if a.task == "start" and "run_opts" in dict(a.parameters)]
    agent = site.agent("any", f'echo "$OCF_RESKEY_run_opts" >{site.folder}/$OCF_RESOURCE_INSTANCE')
    agent.rename(agent.with_name("podman")).parent.rename(agent.parents[1] / "heartbeat")

    async def play() -> None:
        executor = site.executor()
        for number, action in enumerate(starts):
            executor.execute(
                Operation(
                    operation_id=OperationId(f"worker1/boot/1/{number}"),
                    action=action,
                    call_id=number,
                    node=NodeName("worker1"),
                )
            )
        await site.wait_for(len(starts))

    asyncio.run(play())
    return [event for event in site.events if isinstance(event, OperationFinished)]


def test_each_container_gets_the_key_of_its_node_and_not_the_clusters(site: Site) -> None:
    site.folders.remote_key.write_bytes(CLUSTER_KEY)
    results = [event.result for event in _start_containers(site)]
    assert len(results) > 1
    for result in results:
        container = result.entry.resource
        options = (site.folder / container).read_text()
        [key] = map(Path, re.findall(r"-v (\S+):/etc/pacemaker/authkey", options))
        assert key.read_bytes() == node_key_file(CLUSTER_KEY, container.replace("-podman", ""))
        assert key.stat().st_mode & 0o777 == 0o400


@pytest.mark.parametrize(
    ("key", "why"),
    [
        (None, "No such file"),
        (node_key_file(CLUSTER_KEY, "far1"), "the key of a single remote node"),
    ],
    ids=["none", "a remote node's"],
)
def test_no_container_starts_without_the_clusters_key(
    site: Site, key: bytes | None, why: str
) -> None:
    if key is not None:
        site.folders.remote_key.write_bytes(key)
    entry = _start_containers(site)[0].result.entry
    assert entry.outcome is OperationOutcome.NOT_INSTALLED
    assert why in entry.exit_reason
    assert not (site.folder / entry.resource).exists()
