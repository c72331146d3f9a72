"""When a node counts another node's observation as having arrived."""

from types import SimpleNamespace

from paceline.services.inbox import Inbox


def test_observation_that_returns_after_a_partition_keeps_its_age():
    inbox = Inbox("a")
    published = SimpleNamespace(published={"b": '{"sent_ms":5}'})
    inbox.receive(published, None, 1_000)
    inbox.receive(SimpleNamespace(published={}), None, 2_000)
    assert inbox.observations == {}
    inbox.receive(published, None, 30_000)
    assert inbox.observations["b"].sent_ms == 1_000
