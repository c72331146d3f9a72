"""When the decision still knows that a service needs a default route."""

import pytest

from paceline.services.failover.memory import Stay


@pytest.mark.parametrize(
    ("holder", "members", "is_lost"),
    [
        pytest.param("one", ("one", "two"), True, id="restart in place"),
        pytest.param("two", ("two",), True, id="the node was lost"),
        pytest.param("two", ("one", "two"), False, id="an administrator's move"),
    ],
)
def test_missing_route_is_a_trouble_unless_somebody_chose_that_node(holder, members, is_lost):
    stopped = Stay(holder="one", had_route=True).begin_next("", members, 1)
    stay = stopped.begin_next(holder, members, 2).follow_route({holder: False, "other": True}, 3)
    assert (stay.unrouted_ms is not None) == is_lost
