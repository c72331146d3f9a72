"""A suggested command is safe to paste, whatever the configuration calls a node."""

import re

from msgspec.structs import replace
from tests.commands.command_line import NOW_MS
from tests.commands.status_cib import CIB

from paceline.commands.request.snapshots import cluster_of
from paceline.model.identifiers import NodeName
from paceline.model.reports import Report
from paceline.model.status import FencingRecord
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.obstacles import obstacles

NAME = NodeName("gx;id")


def test_node_that_cannot_be_fenced_is_quoted() -> None:
    document = CIB.replace(b"web2", NAME.encode()).replace(b'expected="down"', b'expected="member"')
    document = document.replace(
        b'"stonith-enabled" value="false"', b'"stonith-enabled" value="true"'
    )
    device = b'<resources><primitive id="power" class="stonith" type="fence_x"/>'
    document = document.replace(b"<resources>", device)
    cluster = cluster_of(CibSnapshot(document=document, version=""), NOW_MS)
    failed = FencingRecord(
        target=NAME, action="reboot", executor="", origin="", client="", state="failed",
        completed_ms=cluster.status.now_ms,
    )  # fmt: skip
    cluster = replace(cluster, status=replace(cluster.status, fencing=(failed, failed)))
    (advice,) = (each.advice for each in obstacles(cluster) if isinstance(each, Report))
    assert not re.search(r":  .* gx;id", advice)
    assert "stonith confirm 'gx;id'" in advice
