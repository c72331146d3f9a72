"""A failed take-over is undone at any moment of the cluster's retries."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.commands.service.test_add import WEB, Cluster

from paceline.commands.service.state import has_given_up
from paceline.model.status import OperationOutcome

NOW_S = 1_800_000_000


@pytest.fixture(scope="module")
def read(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("site"))
    cluster.run(WEB)
    return cluster.replicas.pcs.read()


@pytest.mark.parametrize(
    ("failed_on", "age_s", "is_undone"),
    [("node1", 3, True), ("node2", 3, False), ("node1", 600, False)],
    ids=["retry", "first start on the other node", "failure of an earlier service"],
)
def test_start_in_progress_counts_only_if_it_is_no_retry(read, failed_on, age_s, is_undone):
    def changed(node):
        streak = (("#failing-web-server", f"1 {NOW_S - age_s}"),) * (node.name == failed_on)
        history = tuple(
            replace(row, outcome=OperationOutcome.PENDING) if row.task == "start" else row
            for row in node.history
        )
        return replace(node, attributes=(*node.attributes, *streak), history=history)

    status = replace(read.status, nodes=tuple(map(changed, read.status.nodes)))
    cib = SimpleNamespace(read=lambda: read._replace(status=status))
    job = SimpleNamespace(ports=SimpleNamespace(cib=cib, now_ms=lambda: NOW_S * 1000))
    assert has_given_up(job, ["web"]) is is_undone
