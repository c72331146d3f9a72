"""Availability, from made-up incidents and from the history of real replicas."""

import json
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

import pytest
from tests.history.kept_cluster import KeptCluster, Prompt

from paceline.history.availability import FREE_LOOKUPS, Period, Recording, Sample, State
from paceline.history.service_availability import Subject, availability_of, joined_ms, percent_text
from paceline.model.history import Episode, HistoryEvent, Outage, Span
from paceline.model.serving import Service

WINDOW = Span(began_ms=0, ended_ms=1000)
WEB = Subject(needs=(frozenset({Service("web")}),), ids=frozenset({"web"}))
RUNNING = Sample(serving={Service("web")}, enabled={"web"}, disabled=())


def incident(kind: str, began_ms: int, ended_ms: int, **more: Any) -> tuple[str, Episode]:
    cause = HistoryEvent(time_ms=began_ms, kind=kind, text="", changes=more.pop("changes", ()))
    times = {"began_ms": began_ms, "ended_ms": ended_ms}
    return str(began_ms), Episode(number=began_ms, kind=kind, causes=(cause,), **times, **more)


def outage(began_ms: int, ended_ms: int = 0, resource: str = "web") -> tuple[Outage, ...]:
    return (Outage(resource=resource, began_ms=began_ms, ended_ms=ended_ms),)


def timeline(
    incidents: Sequence[tuple[str, Episode]],
    *,
    subject: Subject = WEB,
    sample: Sample | None = RUNNING,
    span: Span = WINDOW,
) -> list[tuple[object, ...]]:
    recording = Recording(span, incidents, lambda _: sample)
    periods = availability_of({"it": subject}, [recording], WINDOW)["it"]
    return [(each.began_ms, each.state, *filter(None, [each.incident])) for each in periods]


def test_time_outside_the_recording_is_no_data() -> None:
    found = timeline([], span=Span(began_ms=200, ended_ms=700))
    assert found == [(0, "no-data"), (200, "up"), (700, "no-data")]


def test_service_is_not_up_if_its_state_cannot_be_read() -> None:
    assert timeline([], sample=None) == [(0, "no-data")]


@pytest.mark.parametrize(
    ("sample", "state"),
    [
        (Sample(serving=(), enabled={"web"}, disabled=()), "unplanned"),
        (Sample(serving=(), enabled=(), disabled={"web"}), "planned"),
        (Sample(serving=(), enabled=(), disabled=()), "no-data"),
    ],
)
def test_service_that_was_stopped_before_the_recording_is_not_up(
    sample: Sample, state: str
) -> None:
    assert timeline([], sample=sample) == [(0, state)]


def test_outage_that_outlasts_its_incident_belongs_to_the_one_that_began_it() -> None:
    found = timeline(
        [
            incident("node-lost", 100, 150, outages=outage(100)),
            incident("configured", 600, 650, outages=outage(100, 640)),
        ]
    )
    assert found == [(0, "up"), (100, "unplanned", "100"), (640, "up")]


def test_failed_check_lengthens_an_outage_and_is_one_by_itself() -> None:
    found = timeline(
        [
            incident(
                "configured", 100, 150, outages=outage(110, 140), client_outages=outage(120, 160)
            ),
            incident("check-failed", 500, 600, client_outages=outage(500, 600)),
        ],
        subject=WEB._replace(failing_since_ms=900),
    )
    assert found == [
        (0, "up"), (110, "planned", "100"), (160, "up"), (500, "unplanned", "500"), (600, "up"),
        (900, "unplanned"),
    ]  # fmt: skip


def test_outage_that_a_command_ends_was_not_planned() -> None:
    window = Span(began_ms=0, ended_ms=60_000)
    ended = {"outages": outage(45_000, 46_000), "client_outages": outage(5_000, 47_000)}
    recording = Recording(
        window, [incident("configured", 45_000, 46_000, **ended)], lambda _: RUNNING
    )
    periods = availability_of({"it": WEB}, [recording], window)["it"]
    assert [(each.began_ms, each.state) for each in periods] == [
        (0, "up"), (5_000, "unplanned"), (45_000, "planned"), (47_000, "up"),
    ]  # fmt: skip


def test_unique_clone_is_down_only_without_any_instance() -> None:
    parts = frozenset({Service("ip:0"), Service("ip:1")})
    found = timeline(
        [
            incident(
                "node-lost", 100, 500, outages=outage(100, 500, "ip:0") + outage(300, 400, "ip:1")
            )
        ],
        subject=Subject(needs=(parts,), ids=frozenset()),
        sample=Sample(serving=parts, enabled={"ip"}, disabled=()),
    )
    assert found == [(0, "up"), (300, "unplanned", "100"), (400, "up")]


def test_record_of_a_starting_node_counts_only_once_it_has_joined() -> None:
    """Its first moments show nothing running, which would look like an outage."""
    episodes = [incident("began", 10, 20)[1], incident("began", 504, 520)[1]]
    assert joined_ms(Span(began_ms=500, ended_ms=900), episodes) == 520
    assert joined_ms(Span(began_ms=100, ended_ms=400), episodes) == 100


def test_few_moments_are_read_of_a_long_history_but_always_the_last() -> None:
    read: list[int] = []

    def find_sample(time_ms: int) -> Sample:
        read.append(time_ms)
        return RUNNING

    added = ("resource web added",)
    incidents = [incident("configured", n * 5000, n * 5000 + 9, changes=added) for n in range(999)]
    span = Span(began_ms=0, ended_ms=5_000_000)
    periods = availability_of({"web": WEB}, [Recording(span, incidents, find_sample)], span)["web"]
    assert len(read) < 2 * FREE_LOOKUPS
    assert [each.state for each in periods[-2:]] == ["no-data", "up"]


@pytest.mark.parametrize(
    ("lengths_ms", "text"),
    [((10**9, 1, 0), "99.999 %"), ((5, 0, 7), "100 %"), ((0, 5, 0), "0 %"), ((0, 0, 5), "")],
)
def test_share_is_rounded_down_and_leaves_out_planned_stops(
    lengths_ms: Iterable[int], text: str
) -> None:
    states = (State.UP, State.UNPLANNED, State.PLANNED)
    assert percent_text([Period(0, *each) for each in zip(lengths_ms, states, strict=True)]) == text


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    return KeptCluster(tmp_path)


def states(cluster: KeptCluster, name: str) -> list[str]:
    cluster.rest()
    (service,) = json.loads(cluster.pcs.ok(f"service availability {name} --json"))["services"]
    return [each["state"] for each in service["periods"]]


def test_group_made_by_hand_has_its_stop_and_its_failover(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource disable site")
    cluster.pcs.ok("resource enable site")
    cluster.cut_power("b")
    assert states(cluster, "site")[-5:] == ["up", "planned", "up", "unplanned", "up"]
    text = cluster.pcs.ok("service availability site")
    assert " planned " in text
    assert " unplanned " in text


def test_resource_that_never_started_was_never_up(cluster: KeptCluster) -> None:
    cluster.failing = {("start", node) for node in "abc"}
    cluster.pcs.ok("resource create app ocf:pacemaker:Dummy")
    assert states(cluster, "app") == ["no-data", "unplanned"]
    cluster.failing = set()
    cluster.pcs.ok("resource create spare ocf:pacemaker:Dummy --disabled")
    assert states(cluster, "spare") == ["no-data", "planned"]
    cluster.pcs.ok("resource enable spare")
    assert states(cluster, "spare") == ["no-data", "planned", "up"]


def test_stop_is_no_longer_planned_once_the_service_should_run(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource disable site")
    cluster.pcs.ok("constraint location site avoids a b c")
    cluster.pcs.ok("resource enable site")
    assert states(cluster, "site")[-3:] == ["up", "planned", "unplanned"]


def test_other_nodes_fill_in_the_time_in_which_this_one_was_down(cluster: KeptCluster) -> None:
    cluster.cut_power("a")
    cluster.rest()
    other = Prompt(cluster, "c")
    other.ok("resource disable site")
    other.ok("resource enable site")
    cluster.start("a")
    found = states(cluster, "site")
    assert found[-5:] == ["up", "unplanned", "up", "planned", "up"]


def test_clone_is_up_while_one_instance_is_left(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource create cache ocf:pacemaker:Dummy clone")
    cluster.cut_power("b")
    assert states(cluster, "cache-clone") == ["no-data", "up"]
