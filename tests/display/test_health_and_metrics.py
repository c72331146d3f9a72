"""What load balancers and Prometheus are told of a status."""

import math

import pytest
from prometheus_client.parser import text_string_to_metric_families
from tests.commands.command_line import NOW_MS
from tests.commands.status_cib import CIB

from paceline.commands.request.snapshots import cluster_of
from paceline.display.metrics.exporter import pacemaker_families
from paceline.display.metrics.families import metric_lines
from paceline.display.metrics.own import daemon_families, fail_over_families
from paceline.display.status.health import health_of
from paceline.display.status.view import view_of
from paceline.model.history import Episode, HistoryEvent, Outage
from paceline.model.snapshot import Snapshot
from paceline.model.values.histogram import Histogram
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.finder import find_problems, known_from

ALL = "Address Disk Ping Ping-clone Shop Web"
NO_QUORUM = ('have-quorum="1"', 'have-quorum="0"')
FREEZE = ('"dc-version" value="paceline-0.1.0"', '"no-quorum-policy" value="freeze"')
STARTED = 'operation="start" call-id="9" rc-code="0" op-status="0"'
WEB_FAILED = (STARTED, 'operation="start" call-id="9" rc-code="1" op-status="0"')
WEB_STOPS = (STARTED, 'operation="stop" call-id="10" rc-code="193" op-status="-1"')


def changed(*changes: tuple[str, str]) -> Snapshot:
    text = CIB.decode()
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    return cluster_of(CibSnapshot(text.encode(), "1"), NOW_MS)


@pytest.mark.parametrize(
    ("node", "changes", "problem", "running"),
    [
        ("web1", (), "", ALL),
        ("web2", (), "this node has not joined the cluster", ""),
        ("web1", (NO_QUORUM,), "there is no quorum", ""),
        ("web1", (NO_QUORUM, FREEZE), "there is no quorum", ALL),
        ("web1", (WEB_FAILED,), "", "Address Disk Ping Ping-clone"),
        ("web1", (WEB_STOPS,), "", "Address Disk Ping Ping-clone"),
    ],
)
def test_health(
    node: str, changes: tuple[tuple[str, str], ...], problem: str, running: str
) -> None:
    known = known_from(changed(*changes))
    found = health_of(known.view, node, find_problems(known))
    assert (found.problem, " ".join(found.running), found.promoted) == (problem, running, ())


@pytest.mark.parametrize(("value", "expected"), [("true", 1), ("false", 0)])
def test_maintenance_mode_has_a_series(value: str, expected: int) -> None:
    whole = changed((FREEZE[0], f'"maintenance-mode" value="{value}"'))
    families = pacemaker_families(view_of(whole, updated_ms=NOW_MS), whole.configuration)
    assert f"ha_cluster_pacemaker_maintenance_mode_enabled {expected}" in metric_lines(families)


def test_parser_reads_odd_values_and_no_secret() -> None:
    odd = 'value="a&quot;\\n&#10;}"/><nvpair id="p" name="password" value="hush"'
    whole = changed(('value="100"', odd), ('value="2"', 'value="INFINITY"'))
    turns = Histogram()
    for took_ms in (1, 2, 9000):
        turns.add(took_ms)
    families = (
        *pacemaker_families(view_of(whole, updated_ms=NOW_MS), whole.configuration),
        *daemon_families({"loop-turns-ms": turns.in_words()}),
    )
    text = "\n".join(metric_lines(families))
    read = {
        (one.name, *one.labels.values()): one.value
        for family in text_string_to_metric_families(text)
        for one in family.samples
    }
    assert "hush" not in text
    assert read["ha_cluster_pacemaker_node_attributes", "pingd", "web1", 'a"\\n\n}'] == 1
    assert read["ha_cluster_pacemaker_fail_count", "web1", "Web"] == math.inf
    bucket = "paceline_loop_turn_seconds_bucket"
    assert [read[bucket, bound] for bound in ("0.001", "5.0", "+Inf")] == [1, 2, 3]
    assert read[("paceline_loop_turn_seconds_sum",)] == 9.003


def test_a_loss_right_after_a_change_is_counted_as_a_loss() -> None:
    episode = Episode(
        number=1,
        kind="configured",
        began_ms=1000,
        ended_ms=5000,
        causes=tuple(
            HistoryEvent(time_ms=1000, kind=kind, text="") for kind in ("configured", "node-lost")
        ),
        outages=(Outage(resource="Web", began_ms=1000, ended_ms=4000),),
        phases=(("fence", 2000),),
    )
    lines = list(metric_lines(fail_over_families([episode])))
    assert 'paceline_last_failover_step_seconds{cause="node-lost",step="fence"} 2' in lines
