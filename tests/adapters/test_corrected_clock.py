"""What was stored while a clock was wrong does no harm once the clock is corrected."""

import datetime
from pathlib import Path

import pytest
from cryptography import x509
from tests.history.kept_cluster import KeptCluster

from paceline.adapters.auth.certificates import NodeCertificates
from paceline.adapters.node_paths import node_paths
from paceline.model.service.check_settings import ServiceCheck
from paceline.model.service.decision import Condition
from paceline.model.service.observation import Answer, Outcome
from paceline.model.status import last_real_fencings
from paceline.replica.requests import SetAttributes
from paceline.services.checks.reporter import Reporter

DAY_MS = 86_400_000
YEAR_MS = 365 * DAY_MS
TODAY = datetime.datetime(2027, 3, 1, tzinfo=datetime.UTC)
TODAY_MS = int(TODAY.timestamp()) * 1000


@pytest.mark.parametrize("year", [1970, 2000, 2028, 2060])
def test_certificates_are_valid(tmp_path: Path, year: int) -> None:
    paths = node_paths({"PACELINE_STATE_DIR": str(tmp_path)})
    node = NodeCertificates(paths, name="one", now=lambda: TODAY.replace(year=year))
    authority, key = node.make_authority("demo")
    for pem in (authority, node.sign(node.request(), authority=authority, key=key, name="one")):
        certificate = x509.load_pem_x509_certificate(pem)
        assert certificate.not_valid_before_utc < TODAY
        assert certificate.not_valid_after_utc > TODAY.replace(year=2040)


def store_a_change(cluster: KeptCluster) -> None:
    cluster.ask("a", SetAttributes(node="a", values=(("x", str(cluster.wall_ms)),)))
    cluster.rest()
    assert cluster.keepers["a"].store() == ""


@pytest.mark.parametrize("years", [3, -3])
def test_history_is_kept_and_still_expires(tmp_path: Path, years: int) -> None:
    cluster = KeptCluster(tmp_path)
    cluster.cut_power("c")
    for step_ms in (0, 2 * DAY_MS, 0, years * YEAR_MS, 0, 2 * DAY_MS, 0, -years * YEAR_MS, 0):
        cluster.clock_ahead_ms += step_ms
        store_a_change(cluster)
    first = cluster.past().events()[0].number
    assert first == 1
    for _ in range(10):
        cluster.clock_ahead_ms += 5 * DAY_MS
        store_a_change(cluster)
    assert cluster.past().spans()[-1].ended_ms <= cluster.wall_ms
    assert cluster.past().episodes() == ()


def test_fencing_that_was_dated_ahead_does_not_postpone_the_next_test() -> None:
    known = {"a": TODAY_MS + YEAR_MS, "b": TODAY_MS + 60_000}
    assert last_real_fencings((), known, TODAY_MS) == {"b": TODAY_MS + 60_000}


def test_failing_check_is_dated_in_the_past() -> None:
    check = ServiceCheck(resource="web", url="tcp://192.0.2.1:80")
    reporter = Reporter("a", (check,), None)
    for at_ms in (TODAY_MS + YEAR_MS, TODAY_MS + YEAR_MS, TODAY_MS):
        reporter.see(check.key, Answer(outcome=Outcome.REFUSED, text="refused"), at_ms)
        result = reporter.result(
            lambda _: Condition.REFUSING,
            is_local=False,
            is_cut_off=False,
            now_ms=at_ms,
        )
    assert result is not None and result.since_ms == TODAY_MS
