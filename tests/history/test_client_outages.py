"""Which failures of an end-to-end check are downtime."""

import pytest

from paceline.history.client_outages import Began, ClientOutages, Doubted, Ended
from paceline.model.service.check_result import CheckResult
from paceline.model.service.decision import Condition
from paceline.model.service.observation import Outcome


def failure(**fields):
    return [CheckResult(resource="web", node="n2", url="", since_ms=0, problem="x", **fields)]


@pytest.mark.parametrize(
    ("outcome", "later_ms", "expected"),
    [
        (Outcome.NO_ANSWER, 2_000, [Doubted]),
        (Outcome.NO_ANSWER, 60_000, [Ended, Doubted]),
        (Outcome.REFUSED, 2_000, [Ended, Doubted]),
    ],
)
def test_overload_takes_back_only_the_failure_that_it_explains(outcome, later_ms, expected):
    outages = ClientOutages()
    assert list(map(type, outages.follow(failure(outcome=outcome), 0))) == [Began]
    overload = failure(outcome=Outcome.NO_ANSWER, doubt=Condition.OVERLOADED)
    assert list(map(type, outages.follow(overload, later_ms))) == expected
    assert list(map(type, outages.follow(failure(outcome=outcome), 90_000))) == [Began]


def test_checker_that_stays_cut_off_records_nothing():
    outages = ClientOutages()
    for now_ms in (0, 100_000):
        assert list(outages.follow(failure(is_cut_off=True), now_ms)) == []
