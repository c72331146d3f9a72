"""What a confirmation says about a database's commits, in each mode."""

import pytest

from paceline.display.databases import loss_without
from paceline.model.postgresql.election import Election
from paceline.model.postgresql.guarantee import Guarantee, read_policy
from paceline.services.databases import Database

ASYNCHRONOUS = {"synchronous": "false", "max_lag": "1048576"}
ADAPTIVE = {"synchronous": "adaptive"}
BOTH = Guarantee(timeline=1, nodes=("a", "b"), copies=2)
LAGGING = Guarantee(timeline=1, nodes=("a", "b"), copies=2, is_exact=False)


def alone(node):
    return Guarantee(timeline=1, nodes=(node,))


@pytest.mark.parametrize(
    ("parameters", "former", "guarantee", "is_uninformed", "expected"),
    [
        (ASYNCHRONOUS, "a", LAGGING, False, "a failover can lose the lag, at most 1"),
        (ASYNCHRONOUS, "a", LAGGING, True, "switchover db b --accept-data-loss"),
        (ASYNCHRONOUS, "b", LAGGING, False, "no commit is lost"),
        ({"synchronous": "false"}, "a", LAGGING, True, "are lost, however many"),
        (ADAPTIVE, "a", BOTH, False, "no acknowledged commit is lost"),
        (ADAPTIVE, "a", alone("a"), False, "switchover db b --accept-data-loss"),
        (ADAPTIVE, "b", BOTH, True, "switchover db b --accept-data-loss"),
        (ADAPTIVE, "b", alone("b"), True, "no commit is lost, unless"),
        ({"synchronous": "true"}, "a", BOTH, False, "update db --mode adaptive"),
    ],
)
def test_loss_depends_on_the_mode_and_on_what_the_survivor_knows(
    parameters, former, guarantee, is_uninformed, expected
):
    parameters = {"nodes": "a=10.0.0.1 b=10.0.0.2", **parameters}
    database = Database(
        name="db", top="db-clone", parameters=parameters, policy=read_policy(parameters),
        election=Election(node=former, timeline=1, system="1", time_s=1, reason=""),
        guarantee=guarantee, primary="", running=frozenset(), reports={}, now_s=0,
    )  # fmt: skip
    assert expected in " ".join(loss_without(database, ["a"], is_uninformed=is_uninformed))
