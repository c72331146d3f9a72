"""The simulator of services has the real configuration, and each of its rules can be violated."""

import pytest
from tests.commands.service.test_add import WEB, Cluster

from paceline.cib.parse.document import read_configuration
from paceline.model.resource_tree import own_meta, with_inner
from paceline.services.questions import Publish
from paceline.services.survey import read_watched
from paceline.sim.failover.judge import TICK_MS, Judge, Rule
from paceline.sim.failover.layout import Layout, configure
from paceline.sim.failover.run import run_history
from paceline.sim.failover.site import Sample
from paceline.sim.failover.troubles import Kind, Trouble


class MarkOnce:
    """A watch that marks one node about 15 s into the history, whatever happens."""

    def __init__(self, marked):
        self._marked, self.due_ms = marked, None

    def follow(self, snapshot, now_ms):
        pass

    def follow_interfaces(self, interfaces, now_ms):
        self.due_ms = now_ms + 19_000

    def step(self, *, now_ms, wall_ms):
        if self.due_ms is None or now_ms < self.due_ms:
            return []
        self.due_ms, values = None, (("paceline-avoid-web", "failed"),)
        return [Publish(node=self._marked, values=values, is_private=False)]


@pytest.mark.parametrize(
    ("marked", "troubles", "rule"),
    [
        ("node1", [(Kind.SPIKE, "", 30)], Rule.NEEDLESS_MOVE),
        ("node1", [(Kind.MAINTENANCE, "node1", 30)], Rule.NEEDLESS_MOVE),
        ("node1", [(Kind.BACKEND, "node1", 20), (Kind.BACKEND, "node2", 25)], Rule.WORSE_OFF),
        ("node2", [(Kind.BACKEND, "node1", 61)], Rule.NOT_SERVED),
        ("node2", [(Kind.DEAF, "node1", 21)], Rule.NOT_SERVED),
    ],
)
def test_judge_finds_the_harm_of_a_blind_mark_that_stays(marked, troubles, rule):
    drawn = [Trouble(kind=kind, node=x, at_ms=0, until_ms=s * 1000) for kind, x, s in troubles]
    result = run_history(Layout(), drawn, 1, lambda *_: MarkOnce(marked))
    assert [each.rule for each in result.violations] == [rule, Rule.NOT_GREEN]


def test_judge_limits_the_trials_that_interrupt_clients():
    def judged(*holders):
        possible = {"node1": 50, "node2": 50}
        facts = {"served": 50, "intact": frozenset(), "troubles": (), "dropped": 0}
        samples = [
            Sample(holder=x, possible=possible, **facts) for x in holders for _ in range(250)
        ]
        return [each.rule for each in Judge(Layout(), samples).find_restlessness()]

    assert judged("node1", "node2", "node1") == []
    assert judged("node1", "node2", "node1", "node2") == [Rule.RESTLESS]


def samples_of(*phases):
    """Each phase has seconds, the holder, what each node would serve, and troubles with nodes."""
    found = []
    for seconds, holder, shares, *kinds in phases:
        at_ms, possible = len(found) * TICK_MS, dict(zip(("node1", "node2"), shares, strict=True))
        troubles = tuple(
            Trouble(kind=kind, node=node, at_ms=at_ms, until_ms=at_ms + seconds * 1000)
            for kind, node in kinds
        )
        intact = frozenset(node for node, share in possible.items() if share == 100)
        facts = {"possible": possible, "intact": intact, "troubles": troubles, "dropped": 0}
        sample = Sample(holder=holder, served=possible[holder], **facts)
        found += [sample] * (seconds * 1000 // TICK_MS)
    return found


def is_neglect(*phases, **layout):
    return any(Judge(Layout(**layout), samples_of(*phases)).find_neglect())


@pytest.mark.parametrize(
    ("other", "is_wanted"),
    [
        ((Kind.SPIKE, ""), True),
        ((Kind.API_DOWN, "node1"), True),
        ((Kind.API_DOWN, "node2"), True),
        ((Kind.DNS, ""), True),
        ((Kind.NOT_READY, "node2"), True),
        ((Kind.UNMANAGED, ""), False),
        ((Kind.MAINTENANCE, "node1"), False),
    ],
)
def test_only_the_administrator_can_excuse_an_outage_of_over_a_minute(other, is_wanted):
    assert is_neglect((61, "node1", (50, 100), (Kind.BACKEND, "node1"), other)) is is_wanted


def without_ids(value):
    if isinstance(value, tuple):
        return sorted(map(without_ids, value), key=repr)
    names = getattr(value, "__struct_fields__", None) or getattr(value, "__dataclass_fields__", ())
    return {x: without_ids(getattr(value, x)) for x in names if x != "id"} if names else value


def essence(configuration):
    (watched,) = read_watched(configuration)
    return (
        (watched.parts, watched.is_warm, watched.may_move),
        [(each.interval_ms, each.timeout_ms) for each in watched.checks],
        without_ids(configuration.constraints),
        {
            each.id: {k: v for k, v in own_meta(each).items() if not k.startswith("paceline-")}
            for each in with_inner(configuration.resources)
        },
    )


@pytest.mark.parametrize("is_warm", [pytest.param(False, marks=pytest.mark.long), True])
def test_configuration_is_the_one_that_service_add_makes(tmp_path, is_warm):
    cluster = Cluster(tmp_path)
    cluster.run(f"{WEB} --warm={'yes' if is_warm else 'no'}")
    real = read_configuration(cluster.replicas.pcs.read().document)
    assert essence(configure(Layout(is_warm=is_warm))) == essence(real)
