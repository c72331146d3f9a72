"""A checking node blames the service only for a request during which its own network worked."""

from types import SimpleNamespace

import pytest

from paceline.api import service_checks
from paceline.model.service.check_settings import ServiceCheck
from paceline.services.checks.results import Observer

CHECK = ServiceCheck(resource="web", url="http://127.0.0.1/", interval_ms=1)


def run(monkeypatch, requests, holders, mark=""):
    """Return what node2 publishes. After a request that `fails`, the network answers."""
    todo, done, published = requests.split(), [], []

    def probe(*_, **__):
        if not todo:
            runner.stop()
        done.append(todo.pop(0) if todo else "ok")
        return "" if done[-1] == "ok" else "the connection timed out"

    def publish(_, result):
        state = "cut-off" if result.is_cut_off else "failing"
        published.append(state if result.problem else "passing")
        return True

    monkeypatch.setattr(service_checks, "probe", probe)
    neighbors = SimpleNamespace(is_cut_off_from=lambda _: done[-1] == "unplugged")
    runner = service_checks._Runner(CHECK, Observer(node="node2", check=CHECK), publish, neighbors)
    node = SimpleNamespace(name="node2", attributes=(("paceline-avoid-web", mark),))
    runner.follow(None, holders, SimpleNamespace(local_node="node2", nodes=(node,)))
    runner.thread.join()
    return " ".join(published)


@pytest.mark.parametrize(
    ("requests", "expected"),
    [
        ("ok fails fails ok", "passing failing passing"),
        ("ok unplugged fails ok", "passing"),
        ("ok unplugged unplugged fails ok", "passing cut-off passing"),
        ("ok unplugged unplugged fails fails ok", "passing cut-off failing passing"),
    ],
)
def test_cable_that_comes_back_raises_no_alarm(monkeypatch, requests, expected):
    assert run(monkeypatch, requests, [{"node1"}]) == expected


def test_node_without_a_carrier_does_not_blame_a_service_that_is_starting(monkeypatch):
    assert run(monkeypatch, "unplugged unplugged", [{"node1"}, set()], "no-carrier") == "cut-off"
