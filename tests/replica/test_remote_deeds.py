"""What a member believes of the past operations that a remote node reports."""

import pytest

from paceline.model.identifiers import ActionId, NodeName, OperationId, ResourceId
from paceline.model.operation import Operation
from paceline.model.plan import ActionKind, Agent, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.replica.member.remotes.remote_results import is_plausible
from paceline.replica.remote.messages import Deed, plain_result


@pytest.mark.parametrize(
    ("agent_type", "task", "target", "is_believed"),
    [
        ("/srv/app.sh", "start", "", True),
        ("app", "migrate_to", "n1", True),
        ("/srv/app.sh", "migrate_to", "n1", False),
    ],
)
def test_remote_node_cannot_claim_that_a_path_migrated_to_another_node(
    agent_type: str, task: str, target: str, is_believed: bool
) -> None:
    far = NodeName("far")
    action = PlannedAction(
        id=ActionId(1), kind=ActionKind.RESOURCE, task=task, node=far, resource=ResourceId("A"),
        agent=Agent(agent_class="lsb", agent_type=agent_type), migrate_target=NodeName(target),
    )  # fmt: skip
    operation = Operation(operation_id=OperationId("1"), action=action, call_id=1, node=far)
    result = plain_result(operation, OperationOutcome.DONE, 0, wall_ms=0)
    assert is_plausible(Deed(action=action, result=result)) is is_believed
