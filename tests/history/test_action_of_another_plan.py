"""The history may see an action without the plan that it is part of."""

from types import SimpleNamespace

from paceline.history.episode import OpenEpisode
from paceline.model.plan import ActionKind, PlannedAction


def start(resource, after=()):
    return PlannedAction(
        id=1, kind=ActionKind.RESOURCE, task="start", resource=resource, after=after
    )


def test_action_is_not_taken_for_the_one_with_its_id_in_the_last_plan():
    episode = OpenEpisode(1, "key")
    episode.decide([start("web")], moment=1, wanted_ms=0, time_ms=1)
    episode.begin(SimpleNamespace(ref="a", action=start("db", after=(6,))), 2)
    assert [(step.resource, step.waited_for) for step in episode._steps[1:]] == [("db", 0)]
