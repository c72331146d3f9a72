"""A copy that had failed when its history was cleared is not presumed to be running."""

import pytest
from replica_ledger import Ledger
from replica_plans import action

from paceline.replica.log.interlock import Allowance, Limits


@pytest.mark.parametrize(("failed", "working"), [("A", "B"), ("A:0", "A:1")])
def test_failed_copy_is_listed_from_the_refresh_until_its_probe(failed, working):
    ledger = Ledger()
    for resource, rc in ((working, 0), (failed, 1)):
        ledger.plan(action(1, "start", resource, "n2"), limits=Limits(default=Allowance(copies=2)))
        ledger.finish("start", rc=rc)
    ledger.clear(only_failed=False)
    assert ledger.rows("n2") == []
    assert ledger.log.cleared_failures.copies == {("n2", failed)}
    ledger.run("monitor", failed, "n2")
    assert not ledger.log.cleared_failures.copies
