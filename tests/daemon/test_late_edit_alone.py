"""An edit that was made while the node was stopped may be a stop, so a lone node waits for it."""

from unittest.mock import Mock

import pytest

from paceline.daemon.late_edit import LateEdit
from paceline.model.status import ClusterStatus
from paceline.replica.effects import ComputePlan


@pytest.mark.parametrize(("edit", "may_start"), [(None, True), (Mock(), False)])
def test_lone_node_plans_its_stateless_services_only_if_no_edit_waits(edit, may_start):
    status, asked = ClusterStatus(now_ms=0, is_quorate=False, is_pair=True), []
    late = LateEdit(Mock(find_edit=lambda: edit), Mock(compute=asked.append), Mock())
    late.compute(ComputePlan(token=1, version="", configuration=b"", status=status))
    assert [each.status.is_pair for each in asked] == [may_start]
